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

var storm = scheduler.NewTask[time.Duration, int]("storm", apitest.Exact(0, 100))

// A weather is what happens to a town, by chance, and what its handlers have seen of it.
type weather struct {
	*town
	chance  *rand.Rand
	workers map[string]*process

	mu     sync.Mutex               // guards all below
	starts map[uint64]time.Time     // by fence
	alone  map[scheduler.RunID]bool // exclusive runs that execute
}

// Whatever happens to the network, to nodes and to workers: no lease is started twice, or after it was taken back; no worker executes more
// than it has slots for; of an exclusive run no two attempts execute at a time; and in the end each run has one result.
func TestWorkers_in_a_storm(t *testing.T) {
	for seed := range thorough.Rounds(t, 1, 8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inTown(t, func(t *testing.T, w *town) {
				s := &weather{
					town: w, chance: rand.New(rand.NewPCG(uint64(seed), 0)), workers: make(map[string]*process),
					starts: make(map[uint64]time.Time), alone: make(map[scheduler.RunID]bool),
				}
				s.pass(t)
			})
		})
	}
}

func (w *weather) pass(t *testing.T) {
	names := []string{"north", "south", "east"}
	for _, name := range names {
		w.begin(t, name)
	}
	client := w.client(w.Ids...)
	var runs []scheduler.Future[int]
	for range 60 {
		var opts []scheduler.RunOption
		if w.chance.IntN(2) == 0 {
			opts = append(opts, scheduler.Exclusive(), scheduler.Meta("alone", "yes"))
		}
		runs = append(runs, w.ask(t, client, time.Duration(w.chance.IntN(20_000))*time.Millisecond, opts...))

		name := names[w.chance.IntN(len(names))]
		switch w.chance.IntN(12) {
		case 0, 1, 2, 3: // its network fails for a while, or one way of it
			for _, node := range w.Ids {
				w.cut(name, node, true)
				if w.chance.IntN(3) == 0 {
					w.net.SetCut(name, node+"-rpc", false)
				}
			}
		case 4:
			_ = w.workers[name].stop() // in good order, if it can
			w.begin(t, name)
		case 5: // another process takes its name, while it may live on
			w.begin(t, name)
		case 6:
			w.CutOff(w.Leader())
		case 7, 8, 9:
			w.net.Heal()
		}
		time.Sleep(time.Duration(w.chance.IntN(4000)) * time.Millisecond)
	}

	w.net.Heal()
	for _, f := range runs {
		run, err := client.Await(w.Soon(time.Hour), f.ID())
		lost := run.State == scheduler.Failed && run.Crashes == 3 // workers are lost more often here than a run may lose them
		if err != nil || run.State != scheduler.Succeeded && !lost {
			t.Errorf("run %v: %+v, %v", f.ID(), run, err)
		}
		w.judge(t, run)
	}
}

// ask asks for a run. Where no node has answered for a minute, nobody knows whether there is one: it is asked for again under its ID.
func (w *weather) ask(t *testing.T, client scheduler.Client, d time.Duration, opts ...scheduler.RunOption) scheduler.Future[int] {
	t.Helper()
	id := scheduler.NewRunID()
	opts = append(opts, scheduler.WithID(id))
	_, err := storm.Enqueue(w.Soon(time.Minute), client, d, opts...)
	if errors.Is(err, scheduler.ErrOutcomeUnknown) || errors.Is(err, scheduler.ErrNoLeader) {
		w.net.Heal()
		_, err = storm.Enqueue(w.Soon(time.Minute), client, d, opts...)
	}
	if err != nil && !errors.Is(err, scheduler.ErrConflict) {
		t.Fatal(err)
	}
	return storm.Future(client, id)
}

// begin starts a worker. One of its name that is left has to find out.
func (w *weather) begin(t *testing.T, name string) {
	const slots = 2
	executing := 0
	w.workers[name] = w.work(w.config(name, w.Ids...), scheduler.WithConcurrency(slots), scheduler.WithDrainTimeout(3*time.Second),
		scheduler.WithHandler(storm, func(ctx context.Context, d time.Duration) (int, error) {
			x := scheduler.Current(ctx)
			w.mu.Lock()
			if _, twice := w.starts[x.Fence()]; twice {
				t.Errorf("%v was started twice", x)
			}
			w.starts[x.Fence()] = time.Now()
			if executing++; executing > slots {
				t.Errorf("worker %s executes %d runs", name, executing)
			}
			exclusive := x.Run().Meta["alone"] != ""
			if exclusive && w.alone[x.ID()] {
				t.Errorf("%v began while another one was executed", x)
			}
			w.alone[x.ID()] = exclusive
			w.mu.Unlock()

			defer func() {
				w.mu.Lock()
				defer w.mu.Unlock()
				executing--
				delete(w.alone, x.ID())
			}()

			select {
			case <-time.After(d):
				return 1, nil
			case <-ctx.Done():
				return 0, ctx.Err()
			}
		}))
}

// judge compares the attempts of a run with what the handlers have seen.
func (w *weather) judge(t *testing.T, run scheduler.Run) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, a := range run.Attempts {
		if late := w.starts[a.Fence].Sub(a.Finished); late > 10*time.Millisecond {
			t.Errorf("run %v: attempt %d was started %v after its lease had ended", run.ID, a.Number, late)
		}
	}
}
