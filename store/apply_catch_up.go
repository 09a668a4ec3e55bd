package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// Under OverlapQueue, a tick that becomes due during an unpaced catch-up joins its end. The tick
// takes a place in the queue only until the next start, which would have been its own had it gone
// first. So the order causes no skips, and QueueMax still bounds the backlog of a slow job.

// followsCatchUp reports whether the tick t of schedule n must wait for missed ticks.
func (s *scheduledRunCreator) followsCatchUp(n *Schedule, t *TickCommand) bool {
	if n.Overlap != OverlapQueue || n.CatchUp != CatchUpAll || n.Pace != 0 || !format.OrderedCatchUp.Open(s) {
		return false
	}
	last := n.lastMissed()
	return last >= 0 && n.Waiting[last].Pace == 0 && (len(n.Waiting) < maxWaiting || n.continues(&n.Waiting[last], t))
}

func (s *scheduledRunCreator) queueBehindCatchUp(n *Schedule, t *TickCommand) {
	if last := n.lastMissed(); n.continues(&n.Waiting[last], t) {
		n.Waiting = slices.Clone(n.Waiting)
		n.Waiting[last].To = t.Nominal
		n.Waiting[last].Queued++
	} else {
		n.queueStart(Wait{Kind: WaitMissed, From: t.Nominal, To: t.Nominal, Queued: 1})
	}
	s.tickRecorder.reserve(n, t.Nominal, t.Nominal)
}

// lastMissed returns the index in sc.Waiting of the last range of missed ticks, or -1.
func (sc *Schedule) lastMissed() int {
	for i, w := range slices.Backward(sc.Waiting) {
		if w.Kind == WaitMissed {
			return i
		}
	}
	return -1
}

// continues reports whether the trigger certainly yields t's tick right after the range w, so that
// one range can hold both.
func (sc *Schedule) continues(w *Wait, t *TickCommand) bool {
	if w.Since != 0 || t.Nominal != t.Armed || t.Nominal <= w.To {
		return false
	}
	if sc.Trigger.Kind == TriggerEvery {
		return t.Nominal-w.To == sc.Trigger.Every
	}

	fixed := sc.Trigger.Kind == TriggerCron && sc.Trigger.OncePer == 0 && t.Calendars == 0
	droppedSince := slices.ContainsFunc(sc.Loose, func(l Tick) bool { return l.To > w.To })
	return fixed && !droppedSince && !sc.anyDecided(w.To+1, t.Nominal)
}

// freeQueuePlace is called when a catch-up tick starts. It decrements the first nonzero [Wait].Queued.
func (sc *Schedule) freeQueuePlace() {
	if i := slices.IndexFunc(sc.Waiting, func(w Wait) bool { return w.Queued > 0 }); i >= 0 {
		sc.Waiting = slices.Clone(sc.Waiting)
		sc.Waiting[i].Queued--
	}
}

// applyPace gives the missed ticks that n has queued its current pace. Other policies than
// CatchUpAll have no pace, and switching to one must not release those ticks all at once.
func (h *scheduleCommandHandler) applyPace(n *Schedule) {
	if n.CatchUp != CatchUpAll || !format.ScheduleCorrections.Open(h) {
		return
	}
	n.Waiting = slices.Clone(n.Waiting)
	for i := range n.Waiting {
		w := &n.Waiting[i]
		if w.Kind != WaitMissed || w.Pace == n.Pace {
			continue
		}
		if left := w.At - h.meta.Elapsed; left > 0 {
			waited := max(w.Pace-left, 0)
			w.At = h.after(max(n.Pace-waited, 0))
		}
		w.Pace = n.Pace
	}
}
