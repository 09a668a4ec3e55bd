package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// asOf enqueues a caller-chosen ID that was found unused at index.
func asOf(index uint64, run store.RunID) store.Command {
	c := enqueue(mail, store.NewRun{ID: run})
	c.Enqueue.AsOf, c.Enqueue.Named = index, true
	return c
}

func cancel(run store.RunID) store.Command {
	return store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: run}}
}

// A stale read is detected even if the run has finished, for both generated and
// caller-chosen IDs.
func TestEnqueue_RejectsIDUsedSinceAsOf(t *testing.T) {
	m := newMachine(t)
	const runs = 1000 // several pages
	created := make([]uint64, runs)
	for i := range created {
		c := enqueue(mail, store.NewRun{ID: id(uint64(i))})
		c.Enqueue.AsOf, c.Enqueue.Named = m.index, i%2 == 0
		m.mustApply(c)
		created[i] = m.index
		m.mustApply(cancel(id(uint64(i))))
	}
	for i, at := range created {
		run := id(uint64(i))
		for _, readAt := range []uint64{0, at - 1} {
			if res := m.do(asOf(readAt, run)); res.Code != store.CodeConflict || res.Run != run {
				t.Fatalf("run %d created at %d, AsOf %d: %+v, want CodeConflict", i, at, readAt, res)
			}
		}
		if i%100 == 0 { // as if its history was pruned
			m.mustApply(asOf(at, run))
		}
	}
}

// The caller retried with the generated ID, and that run has already finished.
func TestEnqueue_RejectsRequestOvertakenByItsRetry(t *testing.T) {
	m := newMachine(t)
	late := enqueue(mail, store.NewRun{ID: id(1)})
	late.Enqueue.AsOf = m.index
	m.mustApply(asOf(m.index, id(1)))
	m.mustApply(cancel(id(1)))
	if res := m.do(late); res.Code != store.CodeConflict {
		t.Errorf("delayed request: %+v, want CodeConflict", res)
	}
}

func TestLongEnqueue_ReportsOutdatedAsOf(t *testing.T) {
	m := newMachine(t)
	m.mustApply(asOf(m.index, id(1)))
	m.mustApply(cancel(id(1)))
	readAt := m.index - 2
	bulk := make([]store.NewRun, 1<<13)
	for n := uint64(2); m.s.Meta().Forgotten <= readAt; {
		if n > 1<<20 {
			t.Fatal("no page was evicted")
		}
		for i := range bulk {
			bulk[i].ID = id(n)
			n++
		}
		c := enqueue(mail, bulk...)
		c.Enqueue.AsOf = m.index
		m.mustApply(c)
	}
	if res := m.do(asOf(readAt, id(1))); res.Code != store.CodeOutdated {
		t.Errorf("enqueue: %+v, want CodeOutdated", res)
	}
	if res := m.do(store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{
		ID: id(1), Row: &store.Run{ID: id(1), Spec: &mail, State: store.Canceled}, AsOf: readAt,
	}}); res.Code != store.CodeOutdated {
		t.Errorf("retry: %+v, want CodeOutdated", res)
	}
	m.mustApply(asOf(m.index, id(0)))
}

// The first try commits after the retry has checked that its ID is unused.
func TestEnqueue_ConcurrentRetryReturnsMergedRun(t *testing.T) {
	m := newMachineAt(t, store.Level2)
	call := func(run store.RunID) store.Command {
		c := asOf(m.index, run)
		c.Enqueue.SkipDuplicates = true
		c.Enqueue.Runs[0].Debounce = &store.Debounce{Key: "k", Delay: 1e9, Redelivered: true}
		return c
	}
	m.mustApply(call(id(1)))
	first, retry := call(id(2)), call(id(2))
	m.mustApply(first)
	res := m.do(retry)
	if got, _ := res.Existing(0); got != id(1) {
		t.Errorf("retry returned run %v, want %v", got, id(1))
	}
}
