package cluster_test

import (
	"context"
	"errors"
	"iter"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

func squares(string) []scheduler.Option {
	return []scheduler.Option{scheduler.WithHandler(square, func(_ context.Context, n int) (int, error) { return n * n, nil })}
}

// removalOffsets yields times spread across a removal, which takes about 10 ms.
func removalOffsets(t *testing.T) iter.Seq[time.Duration] {
	t.Helper()
	n := thorough.Rounds(t, 4, 12)
	return func(yield func(time.Duration) bool) {
		for i := range n {
			if !yield(time.Duration(i*12/n) * time.Millisecond) {
				return
			}
		}
	}
}

// A canceled removal must not leave a member that executes nothing and fails every call.
func TestLongRemoveNode_AtomicWhenCanceled(t *testing.T) {
	for after := range removalOffsets(t) {
		apitest.RunSimCluster(t, squares, func(w *apitest.SimCluster) {
			t := w.T
			time.Sleep(3 * time.Second) // let all nodes connect
			id := w.Followers()[0]
			_ = w.Nodes[w.Leader()].RemoveNode(w.Timeout(after), id) // either outcome is valid
			time.Sleep(5 * time.Second)

			s := w.Nodes[id]
			nodes, err := w.Nodes[w.Leader()].Nodes(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			f, err := square.Enqueue(w.Timeout(10*time.Second), s, 3)
			if err == nil {
				_, err = f.Wait(w.Timeout(10 * time.Second))
			}
			if member := len(nodes) == 3; member != (err == nil) || member != s.Health(t.Context()).OK || !member && !errors.Is(err, scheduler.ErrParked) {
				t.Errorf("canceled after %v: %d nodes, call: %v, health %+v", after, len(nodes), err, s.Health(t.Context()))
			}
		})
	}
}

func TestLongRemoveNode_SucceedsDespiteLostResponse(t *testing.T) {
	for after := range removalOffsets(t) {
		apitest.RunSimCluster(t, squares, func(w *apitest.SimCluster) {
			t := w.T
			time.Sleep(3 * time.Second) // let all nodes connect
			leader, others := w.Leader(), w.Followers()
			removed := make(chan error, 1)
			go func() { removed <- w.Nodes[others[0]].RemoveNode(t.Context(), others[1]) }()
			time.Sleep(after)
			w.Net.Reset(others[0], leader)
			if err := <-removed; err != nil {
				t.Errorf("connection lost after %v: %v", after, err)
			}
		})
	}
}

func TestLongRemoveNode_AuditedFromAnyNode(t *testing.T) {
	for caller := range 2 {
		for removed := range 2 {
			apitest.RunSimCluster(t, squares, func(w *apitest.SimCluster) {
				t := w.T
				time.Sleep(3 * time.Second) // let all nodes connect
				ids := append([]string{w.Leader()}, w.Followers()...)
				ctx := scheduler.By(w.Timeout(time.Minute), "operator", "disk replaced")
				apitest.NoError(t, w.Nodes[ids[caller]].RemoveNode(ctx, ids[removed]))

				var got []string
				filter := scheduler.EventFilter{Kinds: []string{"changed"}}
				for e, err := range w.Nodes[ids[2]].Events(scheduler.Linearizable(t.Context()), filter) {
					if err != nil {
						t.Fatal(err)
					}
					got = append(got, e.Author, e.Action, e.Target)
				}
				if want := []string{"operator", "remove node", ids[removed]}; !slices.Equal(got, want) {
					t.Errorf("leader %s, called on %s: audit log = %q, want %q", ids[0], ids[caller], got, want)
				}
			})
		}
	}
}

func TestRemoveNode_FailsWaitingCallers(t *testing.T) {
	apitest.RunSimCluster(t, squares, func(w *apitest.SimCluster) {
		t := w.T
		id := w.Followers()[0]
		f := apitest.Enqueue(t, w.Nodes[id], square, 3, scheduler.In(time.Hour))
		waited := make(chan error, 1)
		go func() {
			_, err := f.Wait(w.Timeout(time.Minute))
			waited <- err
		}()
		apitest.NoError(t, w.Nodes[w.Leader()].RemoveNode(t.Context(), id))
		apitest.WantErr(t, "Wait", <-waited, scheduler.ErrParked)
	})
}

// Other nodes retry a removed node's runs, so its handlers must stop.
func TestLongRemoveNode_LeaderCancelsItsHandlers(t *testing.T) {
	causes := make(map[string]chan error) // handler cancellation causes, by node
	var free chan struct{}
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		if free == nil {
			free = make(chan struct{})
		}
		ended := make(chan error, 3) // one slot per run
		causes[id] = ended
		return []scheduler.Option{scheduler.WithConcurrency(1), scheduler.WithHandler(square, func(ctx context.Context, n int) (int, error) {
			select {
			case <-free:
			case <-ctx.Done():
				ended <- context.Cause(ctx)
			}
			return n * n, ctx.Err()
		})}
	}, func(w *apitest.SimCluster) {
		t := w.T
		leader := w.Leader()
		time.Sleep(3 * time.Second) // let all nodes connect
		futures, err := square.EnqueueMany(t.Context(), w.Nodes[leader], []int{1, 2, 3})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // until each node executes one run
		apitest.NoError(t, w.Nodes[leader].RemoveNode(t.Context(), leader))
		time.Sleep(10 * time.Second)
		select {
		case cause := <-causes[leader]:
			if !errors.Is(cause, scheduler.ErrLeaseLost) {
				t.Errorf("handler canceled with %v, want %v", cause, scheduler.ErrLeaseLost)
			}
		default:
			t.Error("handler is still running")
		}
		close(free)
		for _, f := range futures {
			if _, err := square.Future(w.Nodes[w.Leader()], f.ID()).Wait(w.Timeout(time.Minute)); err != nil {
				t.Error(err)
			}
		}
	})
}
