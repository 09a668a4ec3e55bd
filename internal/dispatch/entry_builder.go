package dispatch

import (
	"time"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// A clockReading is a reading of the wall and monotonic clocks, in ns.
type clockReading struct{ wall, elapsed int64 }

func (c *Config) now() clockReading {
	wall, elapsed := c.Now()
	return clockReading{wall, elapsed}
}

// appliedAt returns the time of the last applied log entry.
func appliedAt(st *store.State) clockReading { return clockReading{st.Meta().Wall, st.Meta().Elapsed} }

func (m clockReading) on(c store.Clock) int64 {
	if c == store.Wall {
		return m.wall
	}
	return m.elapsed
}

// elapsedAt converts time t on clock c to the cluster's monotonic clock.
func (m clockReading) elapsedAt(c store.Clock, t int64) int64 { return m.elapsed + t - m.on(c) }

// until returns the time until a run is due, which is ≤ 0 if it already is.
func (m clockReading) until(r *store.Run) time.Duration { return time.Duration(r.Due - m.on(r.Clock)) }

// These limits keep each Raft log entry small. Excess work waits for the next entry.
var (
	maxGrants    = threshold.New(2048, 1)
	maxDecisions = threshold.New(1024, 1) // ticks and starts
	maxPopped    = threshold.New(8192, 1)
	maxOrphans   = threshold.New(1024, 1)
	maxExpired   = threshold.New(4096, 1)
)

// A logEntryBuilder is a log entry under construction: the callers' commands, followed
// by the leader's.
type logEntryBuilder struct {
	clockReading // the entry's timestamp
	b            *store.Batch
	st           *store.State

	decisions int // see maxDecisions
	fresh     []uncommittedRun
	tickOrder tickOrder
}

// An uncommittedRun is a run that will be created or unblocked by the log entry
// under construction. The dispatcher can lease it in that same entry, which saves a
// second commit.
type uncommittedRun struct {
	id     store.RunID
	spec   *store.Spec
	key    store.KeyID
	clock  store.Clock
	due    int64
	origin lineKind
}

func (e *logEntryBuilder) add(c store.Command) { e.b.Commands = append(e.b.Commands, c) }
