package sim

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

const removeTimeout = 10 * time.Second

// injectMembershipFault crashes node n and erases its disk. If b.fault is [Leave], the
// node first removes itself from the cluster. If it is [Expel], the leader removes it.
// undo restarts the node. impaired is always true: n cannot count toward a quorum.
func (w *simulation) injectMembershipFault(ctx context.Context, n *node, b faultEvent) (undo func(), impaired bool) {
	odd := b.lasts%2 == 1
	switch l := n.live; {
	case b.fault == Wipe:
	case b.fault == Leave:
		w.remove(ctx, n, n)
		_, _ = w.shutdown(n, 5*time.Second) //nolint:contextcheck // a process has its own context
	default: // Expel
		l.leaving.Store(true)
		if odd {
			w.crash(n, false) //nolint:contextcheck // a process has its own context
			clock.Sleep(ctx, 4*time.Second)
		}
		w.remove(ctx, w.leader(), n)
		if !odd {
			clock.Sleep(ctx, b.lasts) // let it detect its removal
		}
	}
	w.crash(n, true) //nolint:contextcheck // a process has its own context
	n.disk.Wipe()
	n.joins = odd
	n.rejoining = true
	w.rec.logf(n.id, "--- disk wiped")
	return func() { w.start(ctx, n) }, true
}

// remove removes n from the cluster by calling RemoveNode on the node by, which may
// be n itself. Errors are only logged.
func (w *simulation) remove(ctx context.Context, by, n *node) {
	var l *nodeProcess
	if by != nil {
		l = by.current()
	}
	if l == nil {
		return
	}
	if own := n.current(); own != nil {
		own.leaving.Store(true)
	}
	ctx, cancel := context.WithTimeout(ctx, removeTimeout)
	defer cancel()
	err := l.s.RemoveNode(ctx, n.id)
	w.rec.logf(by.id, "--- removes %s: %v", n.id, err)
	if err == nil {
		w.removals++
	}
}

// impaired reports whether n cannot count toward a quorum because it has a fault or
// is not a voter yet.
func (w *simulation) impaired(n *node) bool {
	if n.rejoining && n.impairments == 0 && w.votes(n) {
		n.rejoining = false
		w.joins++
	}
	return n.impairments > 0 || n.rejoining
}

// votes reports whether n is running and the leader sees it as a reachable voter.
func (w *simulation) votes(n *node) bool {
	leader := w.leader()
	if leader == nil || n.current() == nil {
		return false
	}
	return slices.ContainsFunc(w.o.ClusterNode(leader.current().s).Members(), func(m cluster.Member) bool {
		return m.ID == n.id && m.Voter && m.Contact >= 0 && m.Contact < time.Second
	})
}

// checkSessions verifies that no run is leased to a worker session after that
// session's node has restarted or was removed from the cluster.
func checkSessions(s *Trace) (b Violations) {
	open := make(map[uint64]string) // node by session
	end := func(node string) {
		maps.DeleteFunc(open, func(_ uint64, of string) bool { return of == node })
	}

	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Batch.Commands {
			switch c := &a.Batch.Commands[j]; c.Kind {
			case store.KindOpenSession:
				if a.Results[j].Code == store.OK {
					end(c.Open.Node)
					open[a.Results[j].N] = c.Open.Node
				}
			case store.KindSetCluster:
				for _, node := range c.Cluster.Remove {
					end(node)
				}
			case store.KindLease:
				if _, ok := open[c.Lease.Session]; ok {
					continue
				}
				for _, run := range c.Lease.Runs {
					if leases(a, run) {
						b.add("entry %d leases run %v to session %d, which has ended", a.Index, run, c.Lease.Session)
					}
				}
			default:
			}
		}
	}
	return b
}

func leases(a *AppliedEntry, run store.RunID) bool {
	return slices.ContainsFunc(a.Events, func(e store.Event) bool { return e.Kind == store.EventLeased && e.Run.ID == run })
}
