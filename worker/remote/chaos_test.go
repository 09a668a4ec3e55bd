package remote_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

var chaosTask = scheduler.NewTask[time.Duration, int]("chaos", apitest.ExactBackoff(0, 100))

// A chaosRun injects random faults into a cluster and records handler activity.
type chaosRun struct {
	*clusterFixture
	rng     *rand.Rand
	workers map[string]*runningWorker

	mu        sync.Mutex
	starts    map[uint64]time.Time     // by fence
	exclusive map[scheduler.RunID]bool // exclusive runs in progress
}

// Under network, node and worker faults, no lease starts twice or after it ended,
// no worker exceeds its slots, exclusive attempts never overlap, and every run finishes.
func TestLongWorker_InvariantsHoldUnderFaults(t *testing.T) {
	for seed := range thorough.Rounds(t, 1, 8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *clusterFixture) {
				s := &chaosRun{
					clusterFixture: w, rng: rand.New(rand.NewPCG(uint64(seed), 0)), workers: make(map[string]*runningWorker),
					starts: make(map[uint64]time.Time), exclusive: make(map[scheduler.RunID]bool),
				}
				s.run(t)
			})
		})
	}
}

func (w *chaosRun) run(t *testing.T) {
	names := []string{"north", "south", "east"}
	for _, name := range names {
		w.startChaosWorker(t, name)
	}
	client := w.client(w.IDs...)
	var runs []scheduler.Future[int]
	for range 60 {
		var opts []scheduler.RunOption
		if w.rng.IntN(2) == 0 {
			opts = append(opts, scheduler.Exclusive(), scheduler.Meta("exclusive", "yes"))
		}
		runs = append(runs, w.enqueue(t, client, time.Duration(w.rng.IntN(20_000))*time.Millisecond, opts...))

		name := names[w.rng.IntN(len(names))]
		switch w.rng.IntN(12) {
		case 0, 1, 2, 3: // partition the worker, sometimes in one direction only
			for _, node := range w.IDs {
				w.partition(name, node, true)
				if w.rng.IntN(3) == 0 {
					w.net.SetCut(name, node+"-rpc", false)
				}
			}
		case 4:
			_ = w.workers[name].stop() // gracefully, if possible
			w.startChaosWorker(t, name)
		case 5: // replace the worker without stopping it
			w.startChaosWorker(t, name)
		case 6:
			w.Isolate(w.Leader())
		case 7, 8, 9:
			w.net.Heal()
		}
		time.Sleep(time.Duration(w.rng.IntN(4000)) * time.Millisecond)
	}

	w.net.Heal()
	for _, f := range runs {
		run, err := client.Await(w.Timeout(time.Hour), f.ID())
		lost := run.State == scheduler.Failed && run.Crashes >= 3 // these faults can exhaust the crash limit; shared crashes are extra
		if err != nil || run.State != scheduler.Succeeded && !lost {
			t.Errorf("run %v: %+v, %v", f.ID(), run, err)
		}
		w.checkAttempts(t, run)
	}
}

// enqueue enqueues a run, retrying with the same ID if the outcome is unknown.
func (w *chaosRun) enqueue(t *testing.T, client scheduler.Client, d time.Duration, opts ...scheduler.RunOption) scheduler.Future[int] {
	t.Helper()
	id := scheduler.NewRunID()
	opts = append(opts, scheduler.WithID(id))
	_, err := chaosTask.Enqueue(w.Timeout(time.Minute), client, d, opts...)
	if errors.Is(err, scheduler.ErrOutcomeUnknown) || errors.Is(err, scheduler.ErrNoLeader) {
		w.net.Heal()
		_, err = chaosTask.Enqueue(w.Timeout(time.Minute), client, d, opts...)
	}
	if err != nil && !errors.Is(err, scheduler.ErrConflict) {
		t.Fatal(err)
	}
	return chaosTask.Future(client, id)
}

// startChaosWorker starts a worker, replacing any with the same name.
func (w *chaosRun) startChaosWorker(t *testing.T, name string) {
	const slots = 2
	executing := 0
	w.workers[name] = w.startWorker(w.config(name, w.IDs...), scheduler.WithConcurrency(slots), scheduler.WithDrainTimeout(3*time.Second),
		scheduler.WithHandler(chaosTask, func(ctx context.Context, d time.Duration) (int, error) {
			x := scheduler.Current(ctx)
			w.mu.Lock()
			if _, twice := w.starts[x.Fence()]; twice {
				t.Errorf("%v was started twice", x)
			}
			w.starts[x.Fence()] = time.Now()
			if executing++; executing > slots {
				t.Errorf("worker %s executes %d runs", name, executing)
			}
			exclusive := x.Run().Meta["exclusive"] != ""
			if exclusive && w.exclusive[x.ID()] {
				t.Errorf("%v overlapped another attempt", x)
			}
			w.exclusive[x.ID()] = exclusive
			w.mu.Unlock()

			defer func() {
				w.mu.Lock()
				defer w.mu.Unlock()
				executing--
				delete(w.exclusive, x.ID())
			}()

			select {
			case <-time.After(d):
				return 1, nil
			case <-ctx.Done():
				return 0, ctx.Err()
			}
		}))
}

// checkAttempts verifies that no attempt started after its lease ended.
func (w *chaosRun) checkAttempts(t *testing.T, run scheduler.Run) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, a := range run.Attempts {
		if late := w.starts[a.Fence].Sub(a.Finished); late > 10*time.Millisecond {
			t.Errorf("run %v: attempt %d was started %v after its lease had ended", run.ID, a.Number, late)
		}
	}
}
