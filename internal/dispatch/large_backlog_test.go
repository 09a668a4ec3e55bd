package dispatch_test

import (
	"log/slog"
	"strconv"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// backlogShapes give each run of a backlog its own partition.
var backlogShapes = []struct {
	name string
	run  func(s *store.Spec, r *store.NewRun, name string)
}{
	{"tenants", func(s *store.Spec, _ *store.NewRun, name string) { s.Tenant = name }},
	{"queues", func(s *store.Spec, _ *store.NewRun, name string) { s.Queue = name }},
	{"keys", func(_ *store.Spec, r *store.NewRun, name string) { r.Key = name }},
}

// A largeBacklog is a leader whose only slot has been taken for an hour, while many runs wait.
type largeBacklog struct {
	*fixture
	tb   testing.TB
	runs []store.RunID // oldest first
}

func newLargeBacklog(tb testing.TB, n int, shape func(*store.Spec, *store.NewRun, string)) *largeBacklog {
	tb.Helper()
	w := &largeBacklog{fixture: &fixture{st: store.NewState(), wall: noon, elapsed: noon}, tb: tb}
	w.d = dispatch.New(dispatch.Config{Now: func() (int64, int64) { return w.wall, w.elapsed }, Logger: slog.New(slog.DiscardHandler), LostAfter: 24 * time.Hour})
	w.d.Lead(w.st, true)
	w.session = w.commit(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n", Tasks: []string{"work", "other"}, Slots: 1}}).N
	w.commit(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", KeyLimit: 1, Routing: store.RouteByKey}})
	w.d.Attach(w.session, &w.worker, []string{"work"}, 1)
	w.d.SetCapacity(w.session, 1, 0)

	w.add(1, func(s *store.Spec, _ *store.NewRun, _ string) { s.Queue = "slow" })
	w.runs = w.add(n, shape)
	w.add(1, func(s *store.Spec, _ *store.NewRun, _ string) { s.Task, s.Queue = "other", "unhandled" })
	w.advance(time.Hour)
	return w
}

func (w *largeBacklog) advance(d time.Duration) {
	w.wall += int64(d)
	w.elapsed += int64(d)
}

// commit applies an entry with the commands, all of which must succeed, and returns the first result.
func (w *largeBacklog) commit(commands ...store.Command) store.Result {
	w.tb.Helper()
	b := w.prepare(commands...)
	w.index++
	results, events := w.st.Apply(w.index, 1, b)
	w.d.Applied(w.st, b, results, events)
	for _, res := range results[:len(commands)] {
		if res.Code != store.OK {
			w.tb.Fatalf("got %+v, want OK", res)
		}
	}
	return results[0]
}

func (w *largeBacklog) add(n int, shape func(*store.Spec, *store.NewRun, string)) (ids []store.RunID) {
	w.tb.Helper()
	for len(ids) < n {
		e := new(store.Enqueue)
		for i := range min(n-len(ids), 1000) {
			s, r := spec(), store.NewRun{ID: w.id(), Spec: uint32(i)}
			shape(s, &r, "n"+strconv.FormatUint(w.minted, 10))
			e.Specs, e.Runs, ids = append(e.Specs, s.Encode()), append(e.Runs, r), append(ids, r.ID)
		}
		w.commit(store.Command{Kind: store.KindEnqueue, Enqueue: e})
	}
	return ids
}

func (w *largeBacklog) cancel(ids ...store.RunID) {
	w.tb.Helper()
	var commands []store.Command
	for _, id := range ids {
		commands = append(commands, store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id}})
	}
	w.commit(commands...)
}

func (w *largeBacklog) newest() *store.Run { return w.st.LiveRun(w.runs[len(w.runs)-1]) }

// backlogReads are the reads that visit the backlog. One that is ofTenant visits a run's tenant.
var backlogReads = []struct {
	name     string
	ofTenant bool
	read     func(*largeBacklog)
}{
	{"Demand", false, func(w *largeBacklog) { w.d.Demand() }},
	{"Waits", false, func(w *largeBacklog) { w.d.Waits(dispatch.BacklogQuery{}) }},
	{"Backlog", false, func(w *largeBacklog) { w.d.Backlog(dispatch.BacklogQuery{Limit: 1000}) }},
	{"Ready", false, func(w *largeBacklog) { w.d.Ready() }},
	{"Unschedulable", false, func(w *largeBacklog) { w.d.Unschedulable() }},
	{"OccupiedWorkers", false, func(w *largeBacklog) { w.d.OccupiedWorkers(w.view, time.Minute) }},
	{"TenantBacklog", true, func(w *largeBacklog) { w.d.Backlog(dispatch.BacklogQuery{Tenants: []string{w.newest().Spec.Tenant}}) }},
	{"Explain", true, func(w *largeBacklog) { w.d.Explain(w.newest()) }},
	{"Ahead", true, func(w *largeBacklog) { w.d.Ahead(w.st.LiveRun(w.runs[0])) }},
}
