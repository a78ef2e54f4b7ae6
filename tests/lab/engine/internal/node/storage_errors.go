// SPDX-License-Identifier: GPL-3.0-or-later

package node

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
)

// The errors in this file have the texts of the product's relational storage, which is RocksDB.

// StoreLocked says that another process has the store open.
type StoreLocked struct{ Dir string }

func (e StoreLocked) Error() string {
	temporary := filepath.Join(e.Dir, "kwbase-temp1")
	return fmt.Sprintf("could not cleanup temporary directories from record file: could not lock temporary directory %s, "+
		"may still be in use: IO error: While lock file: %s/TEMP_DIR.LOCK: Resource temporarily unavailable", temporary, temporary)
}

// DiskFull says that a node which was running could not write. The product ends with a fatal line of its log then.
type DiskFull struct{ Dir string }

func (e DiskFull) Error() string { return "while committing batch: " + noSpace(e.Dir, "000006.log") }

// explainStart gives the error of a start on a full disk the product's text, and returns others as they are.
func explainStart(dir string, err error) error {
	if !isDiskFull(err) {
		return err
	}
	return errors.New("failed to create engines: could not open rocksdb instance: " + noSpace(dir, "000041.sst"))
}

func noSpace(dir, file string) string {
	return fmt.Sprintf("IO error: No space left on deviceWhile appending to file: %s: No space left on device", filepath.Join(dir, file))
}

// isDiskFull compares texts, because bbolt does not wrap all of its errors.
func isDiskFull(err error) bool {
	return err != nil && strings.Contains(err.Error(), syscall.ENOSPC.Error())
}
