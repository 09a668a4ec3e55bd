package sim

import (
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// startsWithin is how long a due run may wait in the calm once every gate is open for it.
const startsWithin = 50 * time.Millisecond

// patrol looks, for as long as the calm lasts, for runs that are left behind: they are due, every gate says that it is open, and still they
// do not start. It notes which gates are said to hold the others: see checkGates.
func (w *world) patrol(ctx context.Context, calm time.Duration) {
	end := time.Now().Add(calm)
	for time.Now().Before(end) && clock.Sleep(ctx, min(time.Second, time.Until(end))) {
		leader := w.leader()
		if leader == nil || w.o.Idle {
			continue
		}
		l := leader.current()
		free := l.unheld(ctx, nil)
		for _, pause := range [...]time.Duration{startsWithin, time.Millisecond} { // the last one since a rate may open for others just when we look
			if len(free) > 0 && clock.Sleep(ctx, pause) && w.leader() == leader {
				free = l.unheld(ctx, free)
			} else {
				free = nil
			}
		}
		for id := range free {
			w.rec.wrong(leader.id, "run %v is left behind: it is due, and nothing holds it", id)
		}
	}
}

// unheld returns the due runs that no gate holds, and how many attempts each has had; if some are named, only those of them that have had no more
// since.
func (l *life) unheld(ctx context.Context, of map[scheduler.RunID]int) map[scheduler.RunID]int {
	free := make(map[scheduler.RunID]int)
	for r, err := range l.s.Runs(ctx, scheduler.RunFilter{States: []scheduler.RunState{scheduler.Ready}}) {
		if err != nil {
			return nil
		}
		if had, named := of[r.ID]; of != nil && (!named || had != r.Attempt) {
			continue
		}
		claim := Claim{Run: store.RunID(r.ID), Index: l.world.o.Inside(l.s).Status().Applied, At: time.Now()}
		e, err := l.s.Explain(ctx, r.ID)
		if err != nil || len(e.Gates) < 2 { // it has started, or waits for something else of its own
			continue
		}
		closed := slices.IndexFunc(e.Gates, func(g scheduler.Gate) bool { return !g.Open })
		if closed < 0 {
			free[r.ID] = r.Attempt
			continue
		}
		claim.Gate = e.Gates[closed].Name
		l.world.rec.claim(claim)
	}
	return free
}
