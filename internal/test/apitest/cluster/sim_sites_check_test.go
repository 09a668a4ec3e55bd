package cluster_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
)

type siteViolations []string

func (v *siteViolations) addf(format string, args ...any) {
	*v = append(*v, fmt.Sprintf(format, args...))
}

// await adds what pending still returns after the clusters have had time to recover.
func (v *siteViolations) await(limit time.Duration, pending func() siteViolations) {
	for began := time.Now(); time.Since(began) < limit; {
		time.Sleep(15 * time.Second)
		if len(pending()) == 0 {
			return
		}
	}
	*v = append(*v, pending()...)
}

func (c *simCluster) view(v *siteViolations, read func(*store.State)) {
	p := c.leader().process
	if !p.ready() || !p.raft().Leading() {
		v.addf("%s has no leader", c.name)
		return
	}
	p.raft().View(read)
}

func (w *siteSimulation) pendingCancels() (v siteViolations) {
	w.hub.view(&v, func(st *store.State) {
		for r := range st.ScanRuns() {
			if r.AtSite() && r.More.Site.Cancel != "" {
				v.addf("run %v: its site did not respond to the request to cancel it", r.ID)
			}
		}
	})
	return v
}

func (w *siteSimulation) unfinishedWork() (v siteViolations) {
	for _, c := range w.clusters() {
		c.view(&v, func(st *store.State) {
			for r := range st.ScanRuns() {
				v.addf("run %v: still %v at %s", r.ID, r.State, c.name)
			}
			for l := range st.HubLeases() {
				v.addf("run %v: %s still stores its lease", l.Run, c.name)
			}
		})
	}
	return v
}

// A runSpan is the true time for which the hub leased a run to a site, or for which a site's
// copy was unfinished.
type runSpan struct {
	site     string
	from, to time.Time
	final    *store.Run // nil while the span is open
	finished time.Time  // final.Finished, without the clock's skew
}

func (s *runSpan) String() string {
	return fmt.Sprintf("%s from %v to %v", s.site, s.from.Sub(apitest.Epoch), s.to.Sub(apitest.Epoch))
}

func (s *runSpan) includes(site string, t time.Time) bool {
	return site == s.site && !t.Before(s.from) && !t.After(s.to)
}

// replay applies a cluster's committed log to an empty state.
func (w *siteSimulation) replay(c *simCluster) *sim.Trace {
	leader := c.leader()
	applied := leader.process.raft().Applied()
	entries := make(map[uint64]raft.Log)
	for _, n := range append(slices.Clone(c.nodes), leader) { // the leader may have skipped some with a snapshot
		maps.Copy(entries, n.disk.Archive())
	}

	var history sim.History
	for i := uint64(1); i <= applied; i++ {
		e := sim.CommittedEntry{Index: i, Term: entries[i].Term, Config: entries[i].Type == raft.LogConfiguration}
		if entries[i].Type == raft.LogCommand {
			e.Data = entries[i].Data
		}
		history.Log = append(history.Log, e)
	}
	trace, err := sim.Replay(&history)
	apitest.NoError(w.t, err)
	return trace
}

// spans returns the leases in the hub's log, or the copies in a site's. Every run has a key.
func (w *siteSimulation) spans(c *simCluster) map[store.RunID][]*runSpan {
	trace := w.replay(c)
	all := make(map[store.RunID][]*runSpan)
	open := make(map[store.RunID]*runSpan)
	for _, entry := range trace.Applied {
		now := time.Unix(0, entry.Batch.Wall).Add(-c.skew)
		for _, e := range entry.Events {
			r := e.Run
			if r == nil {
				continue
			}
			site, held := c.name, !r.State.Final()
			if c == w.hub {
				session, _ := trace.State.Session(r.Session)
				site, held = session.Node, r.State == store.Running
			}

			spans := all[r.ID]
			switch span := open[r.ID]; {
			case held && span == nil:
				open[r.ID] = &runSpan{site: site, from: now, to: time.Now()}
				spans = append(spans, open[r.ID])
			case !held && span != nil:
				span.to, span.final = now, r
				span.finished = time.Unix(0, r.Finished).Add(-c.skew)
				delete(open, r.ID)
			}
			all[r.ID] = spans
		}
	}
	return all
}

// check compares the logs of all clusters with each other and with the handlers' records.
// It counts the cases that occurred.
func (w *siteSimulation) check(v *siteViolations) (coverage map[string]int) {
	leases := w.spans(w.hub)
	copies := make(map[store.RunID][]*runSpan)
	for _, site := range w.sites {
		for id, spans := range w.spans(site) {
			copies[id] = append(copies[id], spans...)
			if len(leases[id]) == 0 {
				v.addf("run %v: %s has a copy without a lease", id, site.name)
			}
		}
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	for _, id := range w.enqueued {
		if _, ok := leases[store.RunID(id)]; !ok {
			v.addf("run %v: acknowledged, but not in the hub's log", id)
		}
	}

	coverage = map[string]int{"succeeded": 0, "failed": 0, "canceled": 0, "retried": 0, "held for 30 days": 0}
	for _, id := range slices.SortedFunc(maps.Keys(leases), store.RunID.Compare) {
		run := delegatedRun{leases[id], copies[id], w.executions[scheduler.RunID(id)], w.retries[scheduler.RunID(id)]}
		slices.SortStableFunc(run.copies, func(a, b *runSpan) int { return a.from.Compare(b.from) })
		problem := run.checkOwnership()
		if problem == "" {
			problem = cmp.Or(run.checkExecutions(), run.checkOutcomes())
			run.count(coverage)
		}
		if problem != "" {
			v.addf("run %v: %s; leases %v, copies %v", id, problem, run.leases, run.copies)
		}
	}
	for name, n := range coverage {
		if n == 0 {
			v.addf("insufficient coverage: no run %s", name)
		}
	}
	return coverage
}

// A delegatedRun is the history of one run, in chronological order.
type delegatedRun struct {
	leases, copies []*runSpan
	executions     []siteExecution
	retries        int
}

// checkOwnership requires exactly one copy within each lease. Leases never overlap, so no
// two sites then hold the run at once. The other checks rely on this pairing.
func (r *delegatedRun) checkOwnership() string {
	if len(r.leases) > 1+r.retries {
		return fmt.Sprintf("leased %d times, with %d manual retries", len(r.leases), r.retries)
	}
	if len(r.copies) != len(r.leases) {
		return "want one copy per lease"
	}
	for i, local := range r.copies {
		lease := r.leases[i]
		if !lease.includes(local.site, local.from) || !lease.includes(local.site, local.to) {
			return "a site held it outside its lease"
		}
		if lease.final == nil || local.final == nil {
			return "it did not finish"
		}
	}
	return ""
}

func (r *delegatedRun) checkExecutions() string {
	counts := make([]int, len(r.leases))
	for _, e := range r.executions {
		i := slices.IndexFunc(r.leases, func(s *runSpan) bool { return s.includes(e.site, e.started) })
		if i < 0 {
			return fmt.Sprintf("%s executed it at %v without a lease", e.site, e.started.Sub(apitest.Epoch))
		}
		counts[i]++
	}
	for i, lease := range r.leases {
		if counts[i] > 1 && lease.final.Spec.AtMostOnce {
			return fmt.Sprintf("at-most-once run executed %d times", counts[i])
		}
		if counts[i] == 0 && lease.final.State == store.Succeeded {
			return "it succeeded without an execution"
		}
	}
	return ""
}

func (r *delegatedRun) checkOutcomes() string {
	// The estimate of the clock offset includes the delay of one heartbeat.
	const tolerance = 30 * time.Second

	for i, lease := range r.leases {
		hub, site := describeOutcome(lease.final), describeOutcome(r.copies[i].final)
		if hub != site {
			return fmt.Sprintf("the hub recorded %s, and the site %s", hub, site)
		}
		if off := lease.finished.Sub(r.copies[i].finished); off.Abs() > tolerance {
			return fmt.Sprintf("the hub's finish time of %s is off by %v", hub, off)
		}
		missedDeadline := lease.final.State == store.Expired || lease.final.More.TimedOut
		if missedDeadline && lease.to.Sub(time.Unix(0, lease.final.Created)) < siteDeadline {
			return "it ended before its deadline"
		}
	}
	return ""
}

func describeOutcome(r *store.Run) string {
	detail := r.More.Error
	if r.State == store.Succeeded {
		detail = string(r.More.Result)
	}
	return fmt.Sprintf("%v (%q, unknown: %v)", r.State, detail, r.OutcomeUnknown())
}

func (r *delegatedRun) count(coverage map[string]int) {
	for i, lease := range r.leases {
		coverage[lease.final.State.String()]++
		for name, occurred := range map[string]bool{
			"retried":           i > 0,
			"retried elsewhere": i > 0 && lease.site != r.leases[i-1].site,
			"unknown":           lease.final.OutcomeUnknown(),
			"held for 30 days":  lease.to.Sub(lease.from) > 30*24*time.Hour,
		} {
			if occurred {
				coverage[name]++
			}
		}
	}
}
