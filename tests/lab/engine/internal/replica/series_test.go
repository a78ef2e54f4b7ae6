// SPDX-License-Identifier: GPL-3.0-or-later

package replica

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
	pb "go.etcd.io/raft/v3/raftpb"

	"kwdbstandin/internal/build"
	"kwdbstandin/internal/kv"
)

// These ranges belong to one table.
const firstRange, secondRange kv.RangeID = 20, 21

// testNodes are engines in one process. Node 1 has made both ranges, and leads them.
type testNodes struct {
	*testing.T
	root    string
	engines sync.Map // by node id
	failing int      // the node that cannot write what it receives
}

func newTestNodes(t *testing.T, release string) *testNodes {
	before := build.Tag
	build.Tag = release
	t.Cleanup(func() { build.Tag = before })
	n := &testNodes{T: t, root: t.TempDir()}
	n.start(1)
	for i, id := range []kv.RangeID{firstRange, secondRange} {
		n.must(n.engine(1).Create(id, []int{1}, &kv.Span{Table: 78, First: 400 * i, Last: 400*i + 399}))
		n.engine(1).Campaign(id)
		n.until(1, id, func(s Status) bool { return s.Leading })
	}
	return n
}

func (n *testNodes) must(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

func (n *testNodes) store(node int) string { return filepath.Join(n.root, fmt.Sprint(node)) }

func (n *testNodes) engine(node int) *Engine {
	e, _ := n.engines.Load(node)
	return e.(*Engine)
}

func (n *testNodes) start(node int) {
	n.must(os.MkdirAll(filepath.Join(n.store(node), "logs"), 0o750))
	db, err := bolt.Open(filepath.Join(n.store(node), "ranges.db"), 0o640, &bolt.Options{NoSync: true})
	n.must(err)
	send := func(to int, id kv.RangeID, m *pb.Message) bool { n.engine(to).Step(id, m); return true }
	series := &Series{Store: n.store(node), FailsWrites: func() bool { return node == n.failing }}
	e, err := Open(db, node, series, send, func() {}, func(err error) { n.Error(err) })
	n.must(err)
	n.engines.Store(node, e)
	n.Cleanup(func() { e.Close(); db.Close() })
}

// restart ends a node and starts it again. One that is killed writes no checkpoint.
func (n *testNodes) restart(node int, killed bool) {
	e := n.engine(node)
	n.must(e.do(func() { e.failed = killed }))
	e.Close()
	n.must(e.db.Close())
	n.start(node)
}

func (n *testNodes) until(node int, id kv.RangeID, holds func(Status) bool) {
	n.Helper()
	for end := time.Now().Add(20 * time.Second); ; time.Sleep(5 * time.Millisecond) {
		if s, ok := n.engine(node).Status(id); ok && holds(s) {
			return
		}
		if time.Now().After(end) {
			n.Fatalf("node %d, range %d: not in time", node, id)
		}
	}
}

// copyRange makes another node a voter of the first range.
func (n *testNodes) copyRange(from, to int) {
	n.start(to)
	n.until(from, firstRange, func(s Status) bool {
		_ = n.engine(from).Change(firstRange, Change{AddLearner: to})
		return s.CaughtUp[to]
	})
	n.until(from, firstRange, func(s Status) bool {
		_ = n.engine(from).Change(firstRange, Change{Promote: to})
		return slices.Contains(s.Voters, to)
	})
}

func (n *testNodes) write(id kv.RangeID, writes ...kv.Write) {
	n.Helper()
	_, err := n.engine(1).Propose(context.Background(), id, rand.Uint64(), writes)
	n.must(err)
}

// insert writes one row of each device in this year. Its value is the device's number.
func (n *testNodes) insert(id kv.RangeID, year int, devices ...int) {
	for _, d := range devices {
		n.write(id, kv.Write{Key: fmt.Sprint("u", d), Value: fmt.Appendf(nil, `[null,null,"%d"]`, d), Expect: kv.Any},
			kv.Write{Key: fmt.Sprint("r", d, "/", year), Value: fmt.Appendf(nil, `["%d-01-01 00:00:00.5+00:00","%d","%d"]`, year, d, d), Expect: kv.Any})
	}
}

func (n *testNodes) wantRows(node, want int) {
	n.Helper()
	n.until(node, firstRange, func(Status) bool {
		count, _ := n.engine(node).CountRows(firstRange, time.Time{})
		return count == want
	})
}

// wantLog checks that a node's log matches these patterns, in lines that follow each other.
func (n *testNodes) wantLog(node int, lines ...string) {
	n.Helper()
	if log := n.log(node); !regexp.MustCompile(strings.Join(lines, ".*\n.*")).MatchString(log) {
		n.Errorf("no %q in the log of node %d:\n%s", lines, node, log)
	}
}

func (n *testNodes) log(node int) string {
	files, _ := filepath.Glob(filepath.Join(n.store(node), "logs", "TsEngine.*.log"))
	if len(files) != 1 {
		n.Fatalf("logs of node %d: %v", node, files)
	}
	text, err := os.ReadFile(files[0])
	n.must(err)
	return string(text)
}

func TestLineHasTheFormatOfTheProduct(t *testing.T) {
	got := logRecoverStart.render(time.Date(2027, 1, 3, 1, 2, 3, 4000, time.UTC))
	if want := fmt.Sprintf("I2701 3 01:02:03.000004 %d ts_engine.cpp:2280 Recover start.\n", os.Getpid()); got != want {
		t.Fatalf("%q, not %q", got, want)
	}
}

func TestCountLeavesOutExpiredRows(t *testing.T) {
	n := newTestNodes(t, "V3.2.1")
	n.insert(firstRange, 2020, 1, 2)
	n.insert(firstRange, 2026, 1, 2, 3)
	n.wantRows(1, 5)
	if count, _ := n.engine(1).CountRows(firstRange, time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)); count != 3 {
		t.Errorf("%d rows, not 3", count)
	}
}

func TestMoveIsLoggedByEachOfItsNodes(t *testing.T) {
	n := newTestNodes(t, "V3.2.2")
	n.insert(firstRange, 2026, 1, 2, 3)
	n.copyRange(1, 2)
	n.wantRows(2, 3)
	n.wantLog(1, `CreateSnapshotForRead \[78\] .* hash\[0 ~ 399\].* rows\[3\]`)
	n.wantLog(2, `DeleteTotalRange begin. table\[78\] hash\[0 ~ 399\]`, "DeleteTotalRange end", "CreateSnapshotForWrite",
		`WriteSnapshotSuccess .* count\[3\]`, `DeleteSnapshot \[1\] .* count\[3\]`)
	n.must(n.engine(1).Destroy(secondRange, Dropped))
	if strings.Contains(n.log(1), "DeleteTotalRange") {
		t.Error("a dropped table is logged as a range that has left")
	}
	n.must(n.engine(1).Destroy(firstRange, 1))
	n.wantLog(1, `DeleteTotalRange begin. table\[78\] hash\[0 ~ 399\]`)
}

func TestEmptyReplicaStaysShortAndSendsShortCopies(t *testing.T) {
	n := newTestNodes(t, "V3.2.1")
	n.failing = 2
	n.insert(firstRange, 2025, 1, 2, 3)
	n.copyRange(1, 2)
	n.wantLog(2, "CreateSnapshotForWrite", "reason: No space left on device", `WriteBatchData failed, table_id\[78\]`,
		`WriteSnapshotSuccess .* count\[3\]`, `DeleteSnapshot \[1\] .* count\[0\]`)
	n.insert(firstRange, 2026, 1)
	n.wantRows(2, 1)
	n.restart(2, false)
	n.wantRows(2, 1)
	n.until(2, firstRange, func(s Status) bool { n.engine(1).Transfer(firstRange, 2); return s.Leading })
	n.copyRange(2, 3)
	n.wantRows(3, 1)
	n.wantRows(1, 4)
}

func TestStoreThatTakesNoFileLosesTheReceivedRows(t *testing.T) {
	n := newTestNodes(t, "V3.2.1")
	n.insert(firstRange, 2025, 1)
	n.must(os.MkdirAll((&Series{Store: n.store(2)}).rowsFile(), 0o750))
	n.copyRange(1, 2)
	n.wantLog(2, "reason: Is a directory", "WriteBatchData failed")
	n.wantRows(2, 0)
}

func TestKillAfterDevicesHaveGoneMixesUpOthers(t *testing.T) {
	deleteDevice := func(n *testNodes) {
		n.write(secondRange, kv.Write{Key: "u3", Expect: kv.Any}, kv.Write{Key: "r3/2026", Expect: kv.Any})
	}
	moveRange := func(n *testNodes) { n.must(n.engine(1).Destroy(secondRange, 1)) }
	deleteRow := func(n *testNodes) { n.write(secondRange, kv.Write{Key: "r3/2026", Expect: kv.Any}) }
	checkpoint := func(n *testNodes) { n.engine(1).Checkpoint() }
	type steps []func(*testNodes)
	for _, c := range []struct {
		name, release         string
		steps                 steps
		killed, logged, mixed bool
	}{
		{name: "deleted", release: "V3.2.2", steps: steps{deleteDevice}, killed: true, logged: true, mixed: true},
		{name: "moved", release: "V3.2.2", steps: steps{moveRange}, killed: true, mixed: true},
		{name: "earlier release", release: "V3.2.1", steps: steps{deleteDevice}, killed: true, logged: true},
		{name: "clean stop", release: "V3.2.2", steps: steps{deleteDevice}},
		{name: "checkpoint after it", release: "V3.2.2", steps: steps{deleteDevice, checkpoint}, killed: true},
		{name: "no rows since the checkpoint", release: "V3.2.2", steps: steps{checkpoint, deleteDevice}, killed: true, logged: true},
		{name: "only a row deleted", release: "V3.2.2", steps: steps{deleteRow}, killed: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := newTestNodes(t, c.release)
			n.insert(firstRange, 2026, 1, 2)
			n.insert(secondRange, 2026, 3)
			for _, step := range c.steps {
				step(n)
			}
			n.restart(1, c.killed)
			if logged := strings.Contains(n.log(1), "getEntityIdByPTag failed, table id[78]"); logged != c.logged {
				t.Errorf("the log:\n%s", n.log(1))
			}
			d, _ := n.engine(1).Local(firstRange)
			if mixed := slices.ContainsFunc(d.Entries, func(e kv.Entry) bool { return strings.HasSuffix(string(e.Value), `"2","1"]`) }); mixed != c.mixed {
				t.Errorf("device 1 has the value of device 2: %t", mixed)
			}
			n.wantRows(1, 2)
		})
	}
}
