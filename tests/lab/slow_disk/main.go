// SPDX-License-Identifier: GPL-3.0-or-later

// slow-disk SOURCE TARGET DELAY shows the directory SOURCE at TARGET, where each fsync takes DELAY. A loop device on a
// file there is a disk whose flushes take that long. The program ends when TARGET is unmounted.
package main

import (
	"log"
	"os"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

type slowSyncs struct {
	fuse.RawFileSystem
	delay syscall.Timespec
}

// Fsync only waits, so that the real disk adds nothing. time.Sleep would be up to a millisecond late.
func (s slowSyncs) Fsync(<-chan struct{}, *fuse.FsyncIn) fuse.Status {
	for syscall.Nanosleep(&s.delay, &s.delay) == syscall.EINTR {
	}
	return fuse.OK
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: slow-disk SOURCE TARGET DELAY")
	}
	files := fs.NewNodeFS(must(fs.NewLoopbackRoot(os.Args[1])), &fs.Options{})
	delay := syscall.NsecToTimespec(must(time.ParseDuration(os.Args[3])).Nanoseconds())
	options := &fuse.MountOptions{DirectMountStrict: true, AllowOther: true, DisableXAttrs: true}
	must(fuse.NewServer(slowSyncs{files, delay}, os.Args[2], options)).Serve()
}
