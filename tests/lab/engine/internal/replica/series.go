// SPDX-License-Identifier: GPL-3.0-or-later

package replica

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"kwdbstandin/internal/build"
	"kwdbstandin/internal/kv"
)

// Series is the node's time series engine, as far as an operator sees it: its log, its checkpoints, and its two faults that let replicas differ.
//
//  1. A node that cannot write a range which it receives goes on without its rows.
//  2. A node that is killed after devices have gone, and before its next checkpoint, gives a device the values of another one.
//
// The rows themselves are in the ranges, like all others.
type Series struct {
	Store       string
	FailsWrites func() bool // whether a test wants received ranges to be lost
}

// The SQL layer stores a device as devicePrefix + its key, and each of its rows as rowPrefix + its key + the time. Both values are JSON arrays of texts
// by column: a device has only tags, and a row begins with its time.
const devicePrefix, rowPrefix = "u", "r"

// departure is a record in the write-ahead log: devices of a table have gone since the last checkpoint.
type departure struct {
	Table       uint64
	Deleted     int  // devices; 0 if their range has left
	UnsavedRows bool // whether they have written since that checkpoint
}

func (s *Series) walFile() string  { return filepath.Join(s.Store, "tsdb", "wal") }
func (s *Series) rowsFile() string { return filepath.Join(s.Store, "tsdb", "vg_001", "block") }

func (s *Series) noteDeparture(d departure) {
	record, _ := json.Marshal(d)
	appendToFile(s.walFile(), string(record)+"\n")
}

// recoverSeries replays the write-ahead log at a start.
func (e *Engine) recoverSeries() {
	s := e.series
	_ = os.MkdirAll(filepath.Dir(s.rowsFile()), 0o750)
	s.log(logRecoverStart)
	records, _ := os.ReadFile(s.walFile())
	mixed := map[uint64]bool{}
	for record := range bytes.Lines(records) {
		var d departure
		_ = json.Unmarshal(record, &d) // one that a full disk has cut stays empty
		for range d.Deleted {
			s.log(logDeviceGone, d.Table)
		}
		if d.UnsavedRows && build.MixesDevices() {
			mixed[d.Table] = true
		}
	}
	for _, g := range e.groups {
		g.saved = g.state.applied
		if span, ok := g.state.span(); ok && mixed[span.Table] {
			g.state.mixDevices()
			g.dirty, g.wholeDirty = true, true
		}
	}
	_ = os.Remove(s.walFile())
	s.log(logRecoverSuccess)
}

// Checkpoint ends the risk that comes from the devices which have gone so far.
func (e *Engine) Checkpoint() { _ = e.do(e.checkpoint) }

func (e *Engine) checkpoint() {
	e.series.log(logCheckpointStart)
	for _, g := range e.groups {
		g.saved = g.state.applied
	}
	_ = os.Remove(e.series.walFile())
	e.series.log(logCheckpointEnd)
}

// CountRows counts the rows of a time series in this node's own replica, without those before oldest.
func (e *Engine) CountRows(id kv.RangeID, oldest time.Time) (count int, err error) {
	err = ErrNotHere
	if stopped := e.do(func() {
		if g := e.groups[id]; g != nil {
			count, err = g.state.countRows(oldest), nil
		}
	}); stopped != nil {
		return 0, stopped
	}
	return count, err
}

// noteSending logs that a copy of this replica goes to another node.
func (g *group) noteSending() {
	if span, ok := g.state.span(); ok {
		g.series.log(logSending, span.Table, hashes(span), g.state.countRows(time.Time{}))
	}
}

// storeReceivedRows writes the rows of a copy of this size that has just arrived. If that fails, it is logged as a success all the same.
func (g *group) storeReceivedRows(size int) {
	span, ok := g.state.span()
	if !ok {
		return
	}
	s, rows := g.series, g.state.countRows(time.Time{})
	g.saved = g.state.applied
	s.logDeletion(span)
	s.log(logReceiving, span.Table, hashes(span))
	if rows > 0 {
		if err := s.tryWrite(2 * size); err != nil { // the product needs the room twice
			s.log(logCannotOpen, s.rowsFile(), describeErrno(err))
			s.log(logWriteFailed, span.Table)
			g.state.dropRows()
		}
	}
	s.log(logReceived, span.Table, hashes(span), rows)
	s.log(logKept, span.Table, hashes(span), g.state.countRows(time.Time{}))
}

// tryWrite finds out whether the store can take a file of this size.
func (s *Series) tryWrite(size int) error {
	if s.FailsWrites() {
		return syscall.ENOSPC
	}
	defer os.Remove(s.rowsFile())
	return os.WriteFile(s.rowsFile(), make([]byte, size), 0o640)
}

// describeErrno returns the text that the C library has for an error of the operating system.
func describeErrno(err error) string {
	var number syscall.Errno
	if errors.As(err, &number) {
		err = number
	}
	return strings.ToUpper(err.Error()[:1]) + err.Error()[1:]
}

func (s *Series) logDeletion(span kv.Span) {
	s.log(logDeleteStart, span.Table, hashes(span))
	s.log(logDeleteEnd, span.Table, hashes(span))
}

// noteLeaving records that this replica has moved to another node.
func (g *group) noteLeaving() {
	span, ok := g.state.span()
	if !ok {
		return
	}
	gone := departure{Table: span.Table}
	for key := range g.state.values {
		gone.UnsavedRows = gone.UnsavedRows || g.isUnsavedRow(key)
	}
	g.series.logDeletion(span)
	g.series.noteDeparture(gone)
}

// noteDeletedDevices records the devices that a command is about to delete.
func (g *group) noteDeletedDevices(c command) {
	var gone departure
	for _, w := range c.writes {
		if _, exists := g.state.values[w.Key]; !exists || w.Value != nil {
			continue
		}
		if strings.HasPrefix(w.Key, devicePrefix) {
			gone.Deleted++
		}
		gone.UnsavedRows = gone.UnsavedRows || g.isUnsavedRow(w.Key)
	}
	if gone.Deleted == 0 {
		return
	}
	if span, ok := g.state.span(); ok {
		gone.Table = span.Table
		g.series.noteDeparture(gone)
	}
}

func (g *group) isUnsavedRow(key string) bool {
	return strings.HasPrefix(key, rowPrefix) && g.state.values[key].version > g.saved
}

// span returns what the range holds of a time series; false for other ranges.
func (s *state) span() (span kv.Span, ok bool) {
	return span, json.Unmarshal(s.values[kv.SeriesSpan].data, &span) == nil
}

func (s *state) countRows(oldest time.Time) (count int) {
	for key, v := range s.values {
		if strings.HasPrefix(key, rowPrefix) && (oldest.IsZero() || !rowTime(v.data).Before(oldest)) {
			count++
		}
	}
	return count
}

func rowTime(row []byte) time.Time {
	text, _, _ := bytes.Cut(bytes.TrimPrefix(row, []byte(`["`)), []byte(`"`))
	at, _ := time.Parse("2006-01-02 15:04:05-07:00", string(text))
	return at
}

// dropRows leaves only the devices with their tags. The past of the rows goes too.
func (s *state) dropRows() {
	for key := range s.values {
		if strings.HasPrefix(key, rowPrefix) {
			s.put(key, nil, 0)
		}
	}
	s.history = slices.DeleteFunc(s.history, func(name string) bool {
		isRow := strings.HasPrefix(name[len(past)+8:], rowPrefix)
		if isRow {
			delete(s.values, name)
		}
		return isRow
	})
	s.markDamaged()
}

// mixDevices gives the newest row of the first device the values of the second device's newest row. The number of rows stays.
func (s *state) mixDevices() {
	var devices []string
	for key := range s.values {
		if device, ok := strings.CutPrefix(key, devicePrefix); ok {
			devices = append(devices, device)
		}
	}
	if len(devices) < 2 {
		return
	}
	slices.Sort(devices)
	key := s.newestRow(devices[0])
	tags, row, other := s.columns(devicePrefix+devices[0]), s.columns(key), s.columns(s.newestRow(devices[1]))
	if row == nil || other == nil {
		return
	}
	for i := 1; i < min(len(row), len(other)); i++ {
		if i >= len(tags) || tags[i] == nil {
			row[i] = other[i]
		}
	}
	data, _ := json.Marshal(row)
	s.put(key, data, s.values[key].version)
	s.markDamaged()
}

// newestRow returns the key of a device's last row; "" if it has none.
func (s *state) newestRow(device string) (newest string) {
	for key := range s.values {
		if strings.HasPrefix(key, rowPrefix+device) {
			newest = max(newest, key)
		}
	}
	return newest
}

func (s *state) columns(key string) (texts []*string) {
	_ = json.Unmarshal(s.values[key].data, &texts)
	return texts
}

func (s *state) markDamaged() { s.put(kv.Damaged, fmt.Append(nil, rand.Uint64()), s.applied) }
