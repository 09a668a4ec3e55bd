package cluster_test

import (
	"context"
	"errors"
	"iter"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

func squares(string) []scheduler.Option {
	return []scheduler.Option{scheduler.WithHandler(square, func(_ context.Context, n int) (int, error) { return n * n, nil })}
}

// moments are those at which something may meet a removal, which takes some ten milliseconds.
func moments(t *testing.T) iter.Seq[time.Duration] {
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

// A removal whose context ends in the middle must not leave a member that executes nothing
// and whose calls all fail.
func TestSeveral_a_removal_that_is_cut_short_is_done_or_not(t *testing.T) {
	for after := range moments(t) {
		apitest.InBubble(t, squares, func(w *apitest.World) {
			t := w.T
			time.Sleep(3 * time.Second) // all are in contact
			id := w.Followers()[0]
			_ = w.Nodes[w.Leader()].RemoveNode(w.Soon(after), id) // whatever it says
			time.Sleep(5 * time.Second)

			s := w.Nodes[id]
			nodes, err := w.Nodes[w.Leader()].Nodes(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			f, err := square.Enqueue(w.Soon(10*time.Second), s, 3)
			if err == nil {
				_, err = f.Wait(w.Soon(10 * time.Second))
			}
			if member := len(nodes) == 3; member != (err == nil) || member != s.Health(t.Context()).OK || !member && !errors.Is(err, scheduler.ErrParked) {
				t.Errorf("cut short after %v: %d nodes, a call: %v, health %+v", after, len(nodes), err, s.Health(t.Context()))
			}
		})
	}
}

func TestSeveral_a_removal_whose_answer_is_lost_has_been_done(t *testing.T) {
	for after := range moments(t) {
		apitest.InBubble(t, squares, func(w *apitest.World) {
			t := w.T
			time.Sleep(3 * time.Second) // all are in contact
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

func TestSeveral_who_waits_on_a_removed_node_is_told(t *testing.T) {
	apitest.InBubble(t, squares, func(w *apitest.World) {
		t := w.T
		id := w.Followers()[0]
		f, err := square.Enqueue(t.Context(), w.Nodes[id], 3, scheduler.In(time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		waited := make(chan error, 1)
		go func() {
			_, err := f.Wait(w.Soon(time.Minute))
			waited <- err
		}()
		if err := w.Nodes[w.Leader()].RemoveNode(t.Context(), id); err != nil {
			t.Fatal(err)
		}
		if err := <-waited; !errors.Is(err, scheduler.ErrParked) {
			t.Errorf("wait: got %v, want %v", err, scheduler.ErrParked)
		}
	})
}

// The others execute again what a removed node has, so its handlers must not go on.
func TestSeveral_a_removed_leader_lets_go_of_its_runs(t *testing.T) {
	causes := make(map[string]chan error) // by node; of the end of its handler
	var free chan struct{}
	apitest.InBubble(t, func(id string) []scheduler.Option {
		if free == nil {
			free = make(chan struct{})
		}
		ended := make(chan error, 3) // more than there are runs
		causes[id] = ended
		return []scheduler.Option{scheduler.WithConcurrency(1), scheduler.WithHandler(square, func(ctx context.Context, n int) (int, error) {
			select {
			case <-free:
			case <-ctx.Done():
				ended <- context.Cause(ctx)
			}
			return n * n, ctx.Err()
		})}
	}, func(w *apitest.World) {
		t := w.T
		leader := w.Leader()
		time.Sleep(3 * time.Second) // all are in contact
		futures, err := square.EnqueueMany(t.Context(), w.Nodes[leader], []int{1, 2, 3})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // each node has one
		if err := w.Nodes[leader].RemoveNode(t.Context(), leader); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		select {
		case cause := <-causes[leader]:
			if !errors.Is(cause, scheduler.ErrLeaseLost) {
				t.Errorf("its handler ended by %v, want %v", cause, scheduler.ErrLeaseLost)
			}
		default:
			t.Error("its handler goes on")
		}
		close(free)
		for _, f := range futures {
			if _, err := square.Future(w.Nodes[w.Leader()], f.ID()).Wait(w.Soon(time.Minute)); err != nil {
				t.Error(err)
			}
		}
	})
}
