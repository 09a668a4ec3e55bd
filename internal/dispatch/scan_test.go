package dispatch_test

import (
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

func ownTenant(s *store.Spec, _ *store.NewRun, name string) { s.Tenant = name }

func ignoreWork(int) {}

func TestLongScan_BoundsWorkPerHold(t *testing.T) {
	n := 3 * dispatch.SliceSize()
	for _, shape := range backlogShapes {
		w := newLargeBacklog(t, n, shape.run)
		for _, r := range backlogReads {
			var most, total int
			w.d.ObserveScans(func(work int) { most, total = max(most, work), total+work }, func() {})
			r.read(w)

			if limit := dispatch.SliceSize() * 3 / 2; most > limit {
				t.Errorf("%s with many %s: visited %d items in one hold, want at most %d", r.name, shape.name, most, limit)
			}
			// A loop that does not account for its items would pass the check above.
			switch visitsAll := !r.ofTenant || shape.name != "tenants"; {
			case visitsAll && total < n && r.name != "Explain": // which stops at its first match
				t.Errorf("%s with many %s: accounted for %d items, want at least %d", r.name, shape.name, total, n)
			case !visitsAll && total > 100:
				t.Errorf("%s with many %s: visited %d items, want only the run's tenant", r.name, shape.name, total)
			}
		}
	}
}

func TestLongScan_CountsEachLastingRunOnce(t *testing.T) {
	w := newLargeBacklog(t, 1, ownTenant)
	passing := func(s *store.Spec, _ *store.NewRun, name string) { s.Tenant, s.Queue = name, "passing" }
	var doomed []store.RunID
	for range 24 {
		doomed = append(doomed, w.add(500, passing)...)
		w.add(500, ownTenant)
	}
	const want = 1 + 24*500

	// Runs leave on both sides of the cursor, also while a second scan is in progress.
	depth, changes := 0, 0
	w.d.ObserveScans(ignoreWork, func() {
		if len(doomed) < 200 {
			return
		}
		w.cancel(slices.Concat(doomed[:100], doomed[len(doomed)-100:])...)
		doomed = doomed[100 : len(doomed)-100]
		w.add(50, passing)
		changes++
		if depth == 0 && changes%4 == 3 {
			depth++
			if got := w.d.Waits(dispatch.BacklogQuery{})["default"].Runs; got != want {
				t.Errorf("Waits during another scan: got %d runs, want %d", got, want)
			}
			depth--
		}
	})
	if got := w.d.Demand()["default"].Runs; got != want || changes < 10 {
		t.Errorf("Demand: got %d runs after %d changes, want %d after at least 10", got, changes, want)
	}
}

func TestLongScan_SurvivesRebuilds(t *testing.T) {
	n := 2 * dispatch.SliceSize()
	w := newLargeBacklog(t, n, ownTenant)
	inPartitions := false
	between := func(change func()) {
		w.d.ObserveScans(func(work int) { inPartitions = work >= dispatch.SliceSize() }, func() {
			if inPartitions {
				change()
			}
		})
	}

	between(func() { w.d.Dropped(w.st) })
	if got := w.d.Waits(dispatch.BacklogQuery{})["default"].Runs; got != n {
		t.Errorf("with a rebuild after each slice: got %d runs, want %d", got, n)
	}

	w.d.ObserveScans(ignoreWork, func() { w.d.Dropped(w.st) })
	waits, demand := w.d.Waits(dispatch.BacklogQuery{})["default"].Runs, w.d.Demand()["default"].Runs
	if first := w.d.Backlog(dispatch.BacklogQuery{}).Queues["default"].First; waits != n || demand != n || first.ID != w.runs[0] {
		t.Errorf("with a rebuild whenever the lock is free: got %d and %d runs from %v, want %d from %v", waits, demand, first.ID, n, w.runs[0])
	}

	for _, r := range backlogReads {
		w.d.Lead(w.st, true)
		between(func() { w.d.Lead(w.st, false) })
		r.read(w) // a fault fails the test
	}
	w.d.Lead(w.st, true)
	if got := w.d.Demand(); got != nil {
		t.Errorf("after losing the leadership: got %v, want nil", got)
	}
}

// The alert about a backlog loads and explains that run.
func TestLongBacklog_NamesRunThatStillWaits(t *testing.T) {
	w := newLargeBacklog(t, 3*dispatch.SliceSize(), ownTenant)
	w.d.ObserveScans(ignoreWork, func() {
		w.cancel(w.runs[:20]...)
		w.runs = w.runs[20:]
	})
	queue := w.d.Backlog(dispatch.BacklogQuery{Queues: []string{"default"}, Limit: 1}).Queues["default"]
	if g := queue.Gates[0]; queue.First.ID != w.runs[0] || g.First != queue.First || g.Holder == "" {
		t.Errorf("got %+v, want the run %v and its holder", queue, w.runs[0])
	}
}

func TestLongSweep_DropsIdleStateInSlices(t *testing.T) {
	n := 2 * dispatch.SliceSize()
	w := newLargeBacklog(t, 1, ownTenant)
	w.prepare()
	inUse := w.d.Tracked()
	w.cancel(w.add(n, func(s *store.Spec, _ *store.NewRun, name string) { s.Tenant, s.Queue = name, name })...)
	w.advance(time.Minute)

	for range 5 {
		before := w.d.Tracked()
		w.prepare()
		if dropped := before - w.d.Tracked(); dropped > dispatch.SliceSize() {
			t.Errorf("one entry dropped %d queues and tenants, want at most %d", dropped, dispatch.SliceSize())
		}
		next := w.d.Next()
		if w.d.Tracked() > inUse && next > 10*time.Millisecond {
			t.Fatalf("the sweep resumes in %v", next)
		}
		w.advance(next)
	}
	if got := w.d.Tracked(); got != inUse {
		t.Errorf("got %d queues and tenants, want the %d in use", got, inUse)
	}
}
