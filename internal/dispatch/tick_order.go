package dispatch

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A tickOrder puts the ticks of a log entry in the order of their times if one of them was missed.
// An ordered queue executes their runs in the order of the commands, and other queues in that of
// the runs' IDs, which embed those times.
//
// The timers cannot give that order. They are in several lanes, and are set for a schedule's first
// missed tick, whereas its last one usually runs. The zero value is empty.
type tickOrder struct {
	ticks  []orderedTick
	missed bool
}

type orderedTick struct {
	command *store.TickCommand
	index   int   // in the entry's commands
	at      int64 // of its first run, elapsed ns
}

// add notes t, which becomes the next command of e. queued is the result of [tickBurst.delay].
func (o *tickOrder) add(e *logEntryBuilder, t *store.TickCommand, clock store.Clock, queued int64) {
	at := cmp.Or(t.Nominal, t.Armed)
	if len(t.Waits) > 0 {
		at = t.Waits[0].From
	}
	o.ticks = append(o.ticks, orderedTick{t, len(e.b.Commands), e.elapsedAt(clock, at)})
	o.missed = o.missed || e.on(clock)-queued-t.Armed > missedAfter
}

// matters reports whether a missed tick shares the entry with another.
func (o *tickOrder) matters() bool { return o.missed && len(o.ticks) > 1 }

// sort reorders the tick commands of e. Its other commands keep their places.
func (o *tickOrder) sort(e *logEntryBuilder) {
	sorted := slices.Clone(o.ticks)
	slices.SortFunc(sorted, func(a, b orderedTick) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.index, b.index)) })
	for i, t := range sorted {
		e.b.Commands[o.ticks[i].index].Tick = t.command
	}
}
