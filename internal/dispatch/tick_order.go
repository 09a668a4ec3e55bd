package dispatch

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A tickOrder sorts the ticks of a log entry by time if one of them was missed. An ordered queue
// executes their runs in command order. Other queues execute them in the order of their run IDs,
// which embed the tick times.
//
// The timers cannot give that order. They are in several lanes, and are set for a schedule's first
// missed tick, whereas its last one usually runs. The zero value is empty.
type tickOrder struct {
	commands []orderedCommand
	missed   bool
	onTime   bool // a full queue would block one of the ticks, not delay it
}

// An orderedCommand decides a schedule's ticks, or starts one of its catch-up ticks.
type orderedCommand struct {
	index int   // in the entry's commands
	at    int64 // of its first run, elapsed ns
}

// add notes t, which becomes the next command of e. queued is the result of [tickBurst.delay].
func (o *tickOrder) add(e *logEntryBuilder, t *store.TickCommand, clock store.Clock, queued int64) {
	at := cmp.Or(t.Nominal, t.Armed)
	if len(t.Waits) > 0 {
		at = t.Waits[0].From
	}
	o.placeNext(e, clock, at)
	o.missed = o.missed || e.on(clock)-queued-t.Armed > missedAfter
	o.onTime = o.onTime || t.Nominal != 0 && e.on(clock)-t.Nominal <= missedAfter
}

// placeNext gives the next command of e the place of a tick.
func (o *tickOrder) placeNext(e *logEntryBuilder, clock store.Clock, tick int64) {
	o.commands = append(o.commands, orderedCommand{len(e.b.Commands), e.elapsedAt(clock, tick)})
}

// admits reports whether the catch-up ticks of sc may precede the ticks of e. They must not use the
// queue or tenant capacity that an on-time tick needs.
func (o *tickOrder) admits(e *logEntryBuilder, sc *store.Schedule) bool {
	if !o.onTime {
		return true
	}
	spec := e.st.RunOptions(sc.Spec, e.elapsed)
	return e.st.Bounds(spec.Queue).MaxWaiting == 0 && e.st.Bounds(store.TenantQueue(spec.Tenant)).MaxWaiting == 0
}

// matters reports whether a missed tick shares the entry with another.
func (o *tickOrder) matters() bool { return o.missed && len(o.commands) > 1 }

// sort reorders the commands that o has noted. The other commands of e keep their places.
func (o *tickOrder) sort(e *logEntryBuilder) {
	sorted := slices.Clone(o.commands)
	slices.SortFunc(sorted, func(a, b orderedCommand) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.index, b.index)) })
	moved := make([]store.Command, len(sorted))
	for i, c := range sorted {
		moved[i] = e.b.Commands[c.index]
	}
	for i, c := range o.commands {
		e.b.Commands[c.index] = moved[i]
	}
}

// startMadeUp starts the catch-up ticks that e queues, unless they have to wait. If that were left
// to the next entry, they would start after the later ticks of other schedules.
func (a *timerQueue) startMadeUp(e *logEntryBuilder) {
	ticks := e.tickOrder.commands
	for _, c := range ticks {
		if t := e.b.Commands[c.index].Tick; len(t.Waits) > 0 {
			a.startFirst(e, t, max(maxDecisions.Get()/len(ticks), 1))
		}
	}
}

// startFirst adds a command for each of the first ticks that t queues, up to limit. If the
// backlog turns out differently, State.Apply rejects them, and its timer starts it as usual.
func (a *timerQueue) startFirst(e *logEntryBuilder, t *store.TickCommand, limit int) {
	sc := *e.st.Schedule(t.Schedule)
	held := a.returning.of(&sc)
	awaitsPut := a.startup.exempt[sc.Number] || held != nil && held.replacement != nil // which may bring another pace or overlap policy
	if len(sc.Waiting) > 0 || awaitsPut || a.triggers.isCustom(&sc) || !e.tickOrder.admits(e, &sc) {
		return
	}

	wait := store.Wait{Kind: store.WaitMissed, From: t.Waits[0].From, To: t.Waits[0].To, At: e.elapsed, Pace: sc.Pace}
	sc.Waiting = []store.Wait{wait}
	rule, _ := a.startRule(e, &sc)
	if rule == nil || !mayStart(e.st, &sc) {
		return
	}

	all := a.startCommand(e, rule, &sc)
	for i, tick := range all.Ticks[:min(len(all.Ticks), limit)] {
		one := &store.StartCommand{Schedule: sc.ID, Wait: wait, Ticks: all.Ticks[i : i+1], Left: all.Left}
		if i+1 < len(all.Ticks) {
			one.Left = all.Ticks[i+1].Nominal
		}
		e.tickOrder.placeNext(e, sc.Trigger.TickClock(), tick.Nominal)
		e.add(store.Command{Kind: store.KindStart, Start: one})
		wait.From = one.Left
	}
}
