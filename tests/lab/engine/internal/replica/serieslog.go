// SPDX-License-Identifier: GPL-3.0-or-later

package replica

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"time"

	"kwdbstandin/internal/build"
	"kwdbstandin/internal/kv"
)

// message is a kind of line in the log of the product's time series engine. Each line names its place in the source, which differs by release.
type message struct {
	severity     byte
	file         string
	line, line22 int // in 3.2.1 and in 3.2.2
	format       string
}

var allTimes = fmt.Sprintf("ts[%d ~ %d]", int64(math.MinInt64), int64(math.MaxInt64))

var (
	logRecoverStart    = message{'I', "ts_engine.cpp", 2280, 2337, "Recover start."}
	logDeviceGone      = message{'I', "ts_vgroup.cpp", 1876, 1856, "getEntityIdByPTag failed, table id[%d]"}
	logRecoverSuccess  = message{'I', "ts_engine.cpp", 2370, 2445, "Recover success."}
	logCheckpointStart = message{'I', "ts_engine.cpp", 1362, 1427, "WAL Checkpoint Start."}
	logCheckpointEnd   = message{'I', "ts_engine.cpp", 1364, 1429, "WAL Checkpoint Complete."}
	logClose           = message{'I', "db.cpp", 1289, 1294, "TSClose"}
	logSending         = message{'I', "ts_engine.cpp", 2481, 2554, "CreateSnapshotForRead [%d] version[1] range %s, " + allTimes + " need imgrating rows[%d]."}
	logDeleteStart     = message{'I', "ts_table_v2_impl.cpp", 603, 580, "DeleteTotalRange begin. table[%d] %s."}
	logDeleteEnd       = message{'I', "ts_table_v2_impl.cpp", 670, 647, "DeleteTotalRange end. table[%d] %s, entity_rows[0], metric_rows[0-->0]."}
	logReceiving       = message{'I', "ts_engine.cpp", 2521, 2594, "CreateSnapshotForWrite [%d] succeeded. range %s, " + allTimes + "."}
	logCannotOpen      = message{'E', "ts_io.cpp", 431, 431, "can not open file %s, reason: %s"}
	logWriteFailed     = message{'E', "ts_batch_data_worker.cpp", 603, 675, "WriteBatchData failed, table_id[%d], entity_id[1]"}
	logReceived        = message{'I', "ts_engine.cpp", 2715, 2788, "WriteSnapshotSuccess [1] table[%d] range %s, " + allTimes + " row count[%d]."}
	logKept            = message{'I', "ts_engine.cpp", 2786, 2859, "DeleteSnapshot [1] table[%d] range %s row count[%d]."}
)

func hashes(span kv.Span) string { return fmt.Sprintf("hash[%d ~ %d]", span.First, span.Last) }

// render returns a whole line. The product pads the day with a blank.
func (m message) render(at time.Time, args ...any) string {
	line := m.line
	if build.MixesDevices() {
		line = m.line22
	}
	return fmt.Sprintf("%c%s%2d %s %d %s:%d %s\n", m.severity, at.Format("0601"), at.Day(), at.Format("15:04:05.000000"), os.Getpid(),
		m.file, line, fmt.Sprintf(m.format, args...))
}

// log appends a line to the file that logs/TsEngine.log points to, also after a restart. It begins a new one if that is gone.
func (s *Series) log(m message, args ...any) {
	now := time.Now().UTC()
	link := filepath.Join(s.Store, "logs", "TsEngine.log")
	if _, err := os.Stat(link); err != nil {
		_ = os.Remove(link)
		if os.Symlink(now.Format("TsEngine.2006-01-02T15_04_05.log"), link) != nil {
			return
		}
	}
	appendToFile(link, m.render(now, args...))
}

// appendToFile ignores errors, because a node goes on when it cannot write these files.
func appendToFile(path, text string) {
	if f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o640); err == nil {
		_, _ = f.WriteString(text)
		f.Close()
	}
}
