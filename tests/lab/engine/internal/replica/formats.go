// SPDX-License-Identifier: GPL-3.0-or-later

package replica

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"kwdbstandin/internal/build"
	"kwdbstandin/internal/kv"
)

// The product writes a checkpoint of its time series once a minute. What is newer is only in its log, in the format of the release that wrote it.
const checkpointInterval = time.Minute

var errNewRows = errors.New("unable to put data: non-deterministic failure: unable to put data: could not PutData: PutData Error!")

// checkFormat ends a node before 3.2.2 that has to apply rows of a later release. The entry stays in its log, so it ends again at each start.
// After a downgrade, the rows from before its start are dropped instead.
func (g *group) checkFormat(c *command) error {
	switch {
	case build.NewRows() || !slices.ContainsFunc(c.writes, func(w kv.Write) bool { return w.Key == kv.NewRows }):
		return nil
	case c.at < g.downgraded:
		c.writes = nil
		return nil
	}
	return errNewRows
}

// dropUnreadableRows lets a node before 3.2.2 lose, without a word, what a later release has written in its last minute on this store.
func (e *Engine) dropUnreadableRows() {
	var stopped int64
	for _, g := range e.groups {
		stopped = max(stopped, g.state.clock)
	}
	for _, g := range e.groups {
		if _, written := g.state.values[kv.NewRows]; written && !build.NewRows() {
			g.state.undoSince(stopped - int64(checkpointInterval))
			g.state.put(kv.NewRows, nil, 0)
			g.dirty, g.wholeDirty, g.downgraded = true, true, time.Now().UnixNano()
		}
	}
}

// undoSince takes back all writes after a moment.
func (s *state) undoSince(at int64) {
	for _, name := range slices.Backward(s.history) {
		key, old := name[len(past)+8:], s.values[name].data
		switch {
		case moment(name) <= at:
			return
		case key == "":
		case old[0] == 0:
			s.put(key, nil, 0)
		default:
			s.put(key, old[9:], binary.BigEndian.Uint64(old[1:]))
		}
	}
}
