package dispatch

import (
	"time"

	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// A placementReviewer tells regions from a restart: it confirms that a task's tenant or labels
// vary by process only if workers that disagree on them are attached at the same time.
type placementReviewer struct {
	disputed bool  // sessions disagree, and that is not confirmed
	pending  bool  // a review is scheduled
	at       int64 // of that review, elapsed ns
}

// follow must be called when sessions or their task defaults have changed.
func (p *placementReviewer) follow(st *store.State) {
	verdicts, _ := storeops.Table.ReviewPlacements(st, func(uint64) storebridge.Presence { return storebridge.Connected })
	p.disputed = len(verdicts) > 0
	p.reviewSoon()
}

func (p *placementReviewer) reviewSoon() { p.pending, p.at = p.disputed, 0 }

func (p *placementReviewer) sleep(elapsed, sleep int64) int64 {
	if !p.pending {
		return sleep
	}
	return min(sleep, p.at-elapsed)
}

func (p *placementReviewer) propose(e *logEntryBuilder, tracker *leaseTracker) {
	if !p.pending || p.at > e.elapsed {
		return
	}
	verdicts, unsettled := storeops.Table.ReviewPlacements(e.st, func(session uint64) storebridge.Presence { return tracker.presence(e, session) })
	for _, v := range verdicts {
		e.add(store.Command{Kind: store.KindSettleVarying, Varying: &store.SettleVarying{Task: v.Task, Confirmed: v.Confirmed, Withdrawn: v.Withdrawn}})
	}
	p.pending, p.at = unsettled || len(verdicts) > 0, e.elapsed+int64(time.Second)
}

func (r *leaseTracker) presence(e *logEntryBuilder, session uint64) storebridge.Presence {
	if r.workers[session] != nil {
		return storebridge.Connected
	}
	ses, _ := e.st.Session(session)
	due := ses.Opened + r.lostAfter(&ses) // if it has never attached
	if a := r.losses.absent[session]; a != nil {
		due = a.due
	}
	if due > e.elapsed {
		return storebridge.Expected
	}
	return storebridge.Gone
}
