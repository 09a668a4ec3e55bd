package replay

import (
	"cmp"

	"github.com/escapement-go/scheduler/store"
)

// contacts learns from a log when workers were lost. No entry says so: the leader gives such a worker nothing any more, takes its leases
// back after some time, and forgets its session later.
type contacts struct {
	story    *Story
	patience int64 // ns, of sessions that do not say it
	lost     map[uint64]bool
}

// before looks at an entry that is about to be applied.
func (c *contacts) before(st *store.State, b *store.Batch, leases map[uint64]*try) {
	for i := range b.Commands {
		switch x := &b.Commands[i]; {
		case x.Kind == store.KindEndLease && x.EndLease.Reason == store.WorkerLost:
			if t := leases[x.EndLease.Fence]; t != nil {
				const after = 1_000_000 // ns: what was recorded comes before what is decided again
				ses, _ := st.Session(t.session)
				c.loses(&ses, b.Elapsed-cmp.Or(ses.Patience, c.patience)+after)
			}
		case x.Kind == store.KindEndSession:
			ses, _ := st.Session(x.End.ID)
			c.loses(&ses, 0)
		}
	}
}

// loses notes that a worker was lost at a time, and not before it has said anything last. One that has stopped, or whose process has begun
// again, was not lost.
func (c *contacts) loses(ses *store.Session, at int64) {
	if ses.ID == 0 || ses.Ended || ses.Stops || c.lost[ses.ID] {
		return
	}
	c.lost[ses.ID] = true
	c.story.calls = append(c.story.calls, call{at: max(at, ses.Seen), session: ses.ID})
}

// after takes in what an entry has changed: a worker that gets a run again is back.
func (c *contacts) after(events []store.Event, now int64) {
	for i := range events {
		if e := &events[i]; e.Kind == store.EventLeased && c.lost[e.Session] {
			delete(c.lost, e.Session)
			c.story.calls = append(c.story.calls, call{at: now, session: e.Session, back: true})
		}
	}
}
