//go:build unix

package soak_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
)

const (
	countFinished = "acknowledged runs that ended as "
	countDeleted  = "sampled runs that retention deleted"
)

// A tracker follows the runs whose enqueue was acknowledged, until they finish.
type tracker struct {
	p        *process
	finished atomic.Int64

	mu      sync.Mutex
	pending map[scheduler.RunID]trackedRun
	recent  []scheduler.RunID // the last acknowledged runs of the mix, finished or not
}

type trackedRun struct {
	queue        string
	acknowledged time.Time
	unfinished   time.Time // the run had not finished before this time
}

// add tracks a run whose enqueue call began at the given time. A zero time means that
// the call returned an existing run, which may have finished long ago.
func (t *tracker) add(id scheduler.RunID, queue string, began time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, ok := t.pending[id]; !ok {
		t.pending[id] = trackedRun{queue, time.Now(), began}
	}
	if slices.Contains(queues, queue) {
		t.recent = append(t.recent[max(0, len(t.recent)-3):], id)
	}
}

// backlog returns the number of tracked runs that were enqueued into a queue.
func (t *tracker) backlog(queue string) (n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range t.pending {
		if r.queue == queue {
			n++
		}
	}
	return n
}

func (t *tracker) idle() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.pending) == 0
}

// pick returns a recently acknowledged run, or an unknown ID if there is none.
func (t *tracker) pick(rnd *rand.Rand) scheduler.RunID {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.recent) == 0 {
		return scheduler.NewRunID()
	}
	return pick(rnd, t.recent...)
}

// check looks up every tracked run, and reports those that are lost or overdue.
func (t *tracker) check(ctx context.Context) {
	t.mu.Lock()
	pending := maps.Clone(t.pending)
	t.mu.Unlock()

	for id, r := range pending {
		began := time.Now()
		run, err := t.get(ctx, id)
		done := true
		switch {
		case err == nil && run.State.Final():
			t.finished.Add(1)
			t.p.count(countFinished + run.State.String())
			if run.Worker == lostSite {
				t.p.count(countDelegated)
			}
			if run.Task == paymentJob.Name() {
				t.p.checkPayment(ctx, run)
			}
		case errors.Is(err, scheduler.ErrNotFound):
			if time.Since(r.unfinished) < retention {
				t.p.fail("acknowledged run %v is lost: %v", id, err)
			}
			t.p.count("acknowledged runs that outlived their retention before a lookup")
		case time.Since(r.acknowledged) > patience:
			t.p.fail("run %v has not finished in %v (lookup error: %v): %s", id, patience, err, explain(ctx, t.p.node, run))
		default:
			if done = false; err == nil {
				r.unfinished = began
			}
		}

		t.mu.Lock()
		if t.pending[id] = r; done {
			delete(t.pending, id)
		}
		t.mu.Unlock()
	}
}

// get reads a run. It pays for a linearizable read only if the local replica lacks it.
func (t *tracker) get(ctx context.Context, id scheduler.RunID) (scheduler.Run, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	run, err := t.p.client.Get(ctx, id)
	if errors.Is(err, scheduler.ErrNotFound) {
		return t.p.client.Get(scheduler.Linearizable(ctx), id)
	}
	return run, err
}

// awaitNoLiveRuns waits for the runs that no tracker follows: steps, retries and ticks.
func awaitNoLiveRuns(ctx context.Context, s *scheduler.Scheduler) error {
	ctx = scheduler.Linearizable(ctx)
	err := eventually(ctx, func() error {
		stats, err := s.Stats(ctx)
		if err == nil && stats.Live > 0 {
			err = fmt.Errorf("%d runs have not finished", stats.Live)
		}
		return err
	})
	if err == nil {
		return nil
	}
	for run, listErr := range s.Runs(ctx, scheduler.RunFilter{States: liveStates, Limit: 10}) {
		err = errors.Join(err, listErr, errors.New(explain(ctx, s, run)))
	}
	return err
}

var liveStates = []scheduler.RunState{scheduler.Scheduled, scheduler.Ready, scheduler.Assigned, scheduler.Running, scheduler.Blocked}

// explain describes a run and, if s is not nil, what it waits for and its queue.
func explain(ctx context.Context, s *scheduler.Scheduler, run scheduler.Run) string {
	run.Input = nil
	details := []any{run}
	if s != nil {
		e, err := s.Explain(ctx, run.ID)
		stats, statsErr := s.Stats(ctx)
		details = append(details, e.Reason, e.Gates, fmt.Sprint(errors.Join(err, statsErr)),
			slices.DeleteFunc(stats.Queues, func(q scheduler.QueueStats) bool { return q.Name != run.Queue }))
	}
	data, _ := json.Marshal(details) // these types always encode
	return string(data)
}
