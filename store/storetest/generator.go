package storetest

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// A Generator produces random command batches for a State. Most commands are valid,
// and some are stale, duplicated or invalid, but all pass DecodeBatch. The output
// depends only on the seed, provided that every batch is applied and observed:
//
//	g := storetest.NewGenerator(seed)
//	for index := uint64(1); index < 1000; index++ {
//		b := g.Next(s)
//		_, events := s.Apply(index, 1, b)
//		g.Observe(index, events)
//	}
type Generator struct {
	// Clock enables wall clock steps, and Prune enables pruning. Default: true.
	Clock, Prune bool

	// Leaps enables full cluster outages, and Steps enables workflows. Default: false.
	Leaps, Steps bool

	// Level is the format level that the first batch activates. Default: [store.FormatLevel].
	Level uint16

	rng                *rand.Rand
	index              uint64
	wall, elapsed      int64
	unverifiedDowntime int64 // ns; see [store.Leap]

	ids          []store.RunID // recent IDs, oldest first
	rows         map[store.RunID]finishedRunRow
	lost         []finishedRunRow // runs, pending or not, that remote workers have lost
	schedules    []string
	sessions     []*clientSession
	clockSetBack bool // the wall clock was set back for this batch
}

// finishedRunRow is a finished run and the log index at which it was read.
type finishedRunRow struct {
	run  *store.Run
	asOf uint64
}

type clientSession struct {
	id, seq, acked uint64
	last           *store.Command
}

// maxRecentIDs limits how many recent run IDs generated commands choose from.
const maxRecentIDs = 400

// NewGenerator returns a generator with the given seed.
func NewGenerator(seed uint64) *Generator {
	start := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC).UnixNano()
	return &Generator{
		Clock: true, Prune: true, Level: store.FormatLevel,
		rng:  rand.New(rand.NewPCG(seed, 0)),
		wall: start, elapsed: start,
		rows: make(map[store.RunID]finishedRunRow),
	}
}

// Next returns random commands for the log entry after the last one observed.
func (g *Generator) Next(s *store.State) *store.Batch {
	g.clockSetBack = false
	g.advanceClocks()
	b := &store.Batch{Level: s.Meta().Level}
	if g.Leaps {
		g.simulateOutage(b)
	}
	b.Wall, b.Elapsed = g.wall, g.elapsed
	g.dropSessions(s)
	if len(g.sessions) == 0 {
		b.Commands = append(b.Commands, g.openSession())
		if !s.AtLevel(g.Level) {
			b.Commands = append(b.Commands, store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: g.Level}})
		}
		return b
	}
	if g.clockSetBack {
		b.Commands = append(b.Commands, g.rearm(s))
	}
	for range 1 + g.rng.IntN(4) {
		b.Commands = append(b.Commands, g.sessionCommand(s))
	}
	return b
}

// dropSessions forgets ended worker sessions. It sometimes keeps one, so that commands
// that use it are rejected.
func (g *Generator) dropSessions(s *store.State) {
	keep := g.oneIn(4)
	g.sessions = slices.DeleteFunc(g.sessions, func(c *clientSession) bool {
		ses, ok := s.Session(c.id)
		if ok && !ses.Ended {
			return false
		}
		kept := keep
		keep = false
		return !kept
	})
}

// Observe updates the generator with the events from applying its last commands.
func (g *Generator) Observe(index uint64, events []store.Event) {
	g.index = index
	for i := range events {
		e := &events[i]
		if e.Kind == store.EventFinished || e.Kind == store.EventSteps && isRewrittenRow(e.Run) {
			g.rows[e.Run.ID] = finishedRunRow{e.Run, index}
		}
		if e.Fence != 0 && e.Run.More != nil && e.Run.More.LostFence == e.Fence && !e.Run.Evicted() {
			g.lost = append(g.lost, finishedRunRow{e.Run, index})
		}
		if e.Kind == store.EventScheduleSet && !slices.Contains(g.schedules, e.Schedule.ID) {
			g.schedules = append(g.schedules, e.Schedule.ID)
		}
		if e.Kind == store.EventSessionOpened && !slices.ContainsFunc(g.sessions, func(s *clientSession) bool { return s.id == e.Session }) {
			g.sessions = append(g.sessions, &clientSession{id: e.Session})
		}
	}
}

// isRewrittenRow reports whether r has replaced the record of a finished run.
func isRewrittenRow(r *store.Run) bool {
	changed := r.State.Final() && r.More != nil && r.More.Overridden != 0
	return changed || r.Resolution() != nil || r.State == store.Failed
}

// simulateOutage occasionally simulates cluster downtime (see [store.Leap]).
func (g *Generator) simulateOutage(b *store.Batch) {
	switch {
	case g.unverifiedDowntime == 0 && g.oneIn(60):
		// Advance the clocks by an unverified estimate of the downtime.
		g.unverifiedDowntime = 1 + g.rng.Int64N(int64(20*24*time.Hour))
		g.wall += g.unverifiedDowntime
		g.elapsed += g.unverifiedDowntime
		b.Leap = store.LeapInDoubt
	case g.unverifiedDowntime != 0 && g.oneIn(10):
		// In a later batch, settle the estimate with a random correction.
		b.Leap, b.False = store.LeapSettled, g.rng.Int64N(2*g.unverifiedDowntime)
		g.unverifiedDowntime = 0
	}
}

// advanceClocks advances both clocks, and may also jump the wall clock forward or back.
func (g *Generator) advanceClocks() {
	step := g.rng.Int64N(int64(2 * time.Second))
	if g.oneIn(60) {
		step = g.rng.Int64N(int64(5 * time.Hour))
	}
	g.wall += step
	g.elapsed += step
	if !g.Clock || !g.oneIn(80) {
		return
	}
	jump := g.rng.Int64N(int64(3 * time.Hour))
	if g.oneIn(2) {
		g.wall += jump
		return
	}
	g.wall -= jump
	g.clockSetBack = true
}

func (g *Generator) oneIn(n int) bool { return g.rng.IntN(n) == 0 }

func pick[T any](g *Generator, from []T) (T, bool) {
	if len(from) == 0 {
		var none T
		return none, false
	}
	return from[g.rng.IntN(len(from))], true
}

// sessionCommand generates a command, usually with a session and sequence number. Some
// are duplicates or use an ended session.
func (g *Generator) sessionCommand(s *store.State) store.Command {
	c, ok := pick(g, g.sessions)
	if !ok || g.oneIn(4) {
		return g.command(s)
	}
	if c.last != nil && g.oneIn(15) {
		return *c.last
	}
	cmd := g.command(s)
	c.seq++
	if g.oneIn(4) {
		cmd.By = &store.Author{Name: pickOf(g.rng, "ann", "bob"), Note: "why"}
		if s.AtLevel(store.Level2) { // mix in routine calls and bulk operations
			cmd.By.Note, cmd.By.Operation = []string{"", "why"}[c.seq%2], c.seq%3
		}
		if format.AuditRedaction.Open(s) && c.seq%4 == 0 {
			cmd.By.Filter = "task=a text=secret"
		}
	}
	if g.oneIn(3) {
		c.acked = c.seq - min(c.seq, uint64(g.rng.IntN(4)))
	}
	cmd.Session, cmd.Seq, cmd.Ack = c.id, c.seq, c.acked
	c.last = &cmd
	return cmd
}

func (g *Generator) command(s *store.State) store.Command {
	if g.Steps && g.oneIn(6) {
		return g.addSteps(s)
	}
	if s.AtLevel(store.Level2) && g.oneIn(12) {
		return g.debounceOrReschedule(s)
	}
	if format.Erasure.Open(s) && g.Prune && g.oneIn(30) {
		return g.deleteOrPurge(s)
	}
	if format.Resolve.Open(s) && g.oneIn(40) {
		return g.resolve()
	}
	if format.RunChanges.Open(s) && g.oneIn(30) {
		return g.changeRun(s)
	}
	if format.LateResults.Open(s) && len(g.lost) > 0 && g.oneIn(10) {
		return g.lateResult(s)
	}
	if format.Streams.Open(s) && g.oneIn(30) {
		return g.appendItems(s)
	}
	if format.TaskDefaults.Open(s) && g.oneIn(50) {
		return g.setDefaults(s)
	}
	if format.RetentionClasses.Open(s) && g.oneIn(30) {
		return g.withRetention(g.enqueue())
	}
	switch n := g.rng.IntN(100); {
	case n < 30:
		return g.enqueue()
	case n < 46:
		return g.lease(s)
	case n < 62:
		return g.complete(s)
	case n < 65:
		return g.endLease(s)
	case n < 67:
		return g.checkpoint(s)
	case n < 71:
		return g.yield(s)
	case n < 74:
		return g.runCommand(store.KindCancel)
	case n < 76:
		if c, ok := g.retryPaused(s); ok && g.oneIn(2) {
			return c
		}
		return g.runCommand(pickOf(g.rng, store.KindRetryNow, store.KindRetryNow, store.KindPauseRun, store.KindResumeRun))
	case n < 77:
		return g.expire(s)
	case n < 80:
		return g.putSchedule(s)
	case n < 82:
		return g.pause(s)
	case n < 83:
		return g.deleteSchedule(s)
	case n < 90:
		return g.tick(s)
	case n < 92:
		return g.start(s)
	case n < 93:
		switch g.rng.IntN(7) {
		case 6:
			return g.putRecord(s)
		case 0:
			return g.putCalendar()
		case 1:
			return g.endCanary()
		case 2, 3:
			return g.backfill(s)
		}
		return g.runNow()
	case n < 95:
		return g.putQueue(s)
	case n < 96:
		return g.openSession()
	case n < 97:
		return g.endSession(s)
	case n < 98 && g.Prune:
		return g.prune(s)
	}
	return g.lease(s)
}
