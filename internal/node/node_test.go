package node_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
	"github.com/escapement-go/scheduler/worker"
)

func TestMain(m *testing.M) { testmain.Run(m) }

var errBroken = errors.New("broken")

// A disk counts how often it was opened and closed.
type disk struct {
	*memstore.Store
	open int
}

func (d *disk) Close() error {
	d.open--
	return d.Store.Close()
}

// newNode makes a node that has everything in memory, on a disk that counts.
func newNode(t *testing.T, change func(*node.Config)) (*node.Node, *disk) {
	t.Helper()
	d := &disk{Store: memstore.New(memstore.Options{})}
	cfg := node.Config{
		Storage:  func() (node.Storage, error) { d.open++; return d, nil },
		Handlers: map[string]worker.Handler{"echo": func(_ context.Context, x *worker.Execution) ([]byte, error) { return x.Run().Input, nil }},
		Slots:    1, MaxPayload: 1 << 10, Clock: clock.System, LogTo: slog.DiscardHandler, HandlerLogger: slog.New(slog.DiscardHandler),
	}
	change(&cfg)
	n, err := node.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return n, d
}

// inBubble runs a test in virtual time. Some timers of the log end a while after the node.
func inBubble(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Hour) })
		f(t)
	})
}

// Whichever step of a start fails, what the steps before it have opened is closed, and the node says that it was shut down.
func TestStart_that_fails_closes_what_it_has_opened(t *testing.T) {
	for name, change := range map[string]func(*node.Config){
		"at the storage": func(c *node.Config) { c.Storage = func() (node.Storage, error) { return nil, errBroken } },
		"at the log":     func(c *node.Config) { c.OpenLog = func(string) (cluster.LogStore, error) { return nil, errBroken } },
		"at the end":     func(c *node.Config) { c.Declare = func(context.Context) error { return errBroken } },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				n, d := newNode(t, change)
				if err := n.Start(t.Context()); !errors.Is(err, errBroken) {
					t.Errorf("Start: got %v, want %v", err, errBroken)
				}
				if d.open != 0 {
					t.Errorf("the storage was left open %d times", d.open)
				}
				if err := n.Check(); !errors.Is(err, cluster.ErrClosed) {
					t.Errorf("a call: got %v, want %v", err, cluster.ErrClosed)
				}
				if h := n.Health(); h.OK || h.Role != "stopped" {
					t.Errorf("Health: %+v", h)
				}
			})
		})
	}
}

// Who wonders why a start takes so long can ask what the node is doing.
func TestHealth_names_the_step_of_a_start(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n, _ := newNode(t, func(c *node.Config) {
			c.Declare = func(context.Context) error { time.Sleep(time.Minute); return nil }
		})
		go func() { // ends with the start, which the test awaits by Ready
			if err := n.Start(t.Context()); err != nil {
				t.Errorf("Start: %v", err)
			}
		}()
		time.Sleep(30 * time.Second)
		if got := strings.Join(n.Health().Reasons, "; "); got != "node is starting: declaring queues and schedules" {
			t.Errorf("got %q", got)
		}
		<-n.Ready()
		shutdown(t, n)
	})
}

// A shutdown that comes in the middle of a start ends it.
func TestShutdown_of_a_node_that_starts(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n, d := newNode(t, func(c *node.Config) {
			c.Declare = func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
		})
		started := make(chan error)
		go func() { started <- n.Start(t.Context()) }() // ends with the start, awaited below
		synctest.Wait()
		stopped := make(chan struct{})
		go func() { shutdown(t, n); close(stopped) }() // awaited below
		if err := <-started; !errors.Is(err, cluster.ErrClosed) {
			t.Errorf("Start: got %v, want %v", err, cluster.ErrClosed)
		}
		<-stopped
		if d.open != 0 {
			t.Errorf("the storage was left open %d times", d.open)
		}
	})
}

// The outcome of a declaration is lost when the leader goes, and it is refused while the leader has too much to do. It is then declared again, and
// the start succeeds.
func TestStart_declares_again_what_may_be_lost(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		tries := 0
		n, _ := newNode(t, func(c *node.Config) {
			c.Declare = func(context.Context) error {
				switch tries++; tries {
				case 1:
					return fmt.Errorf("schedule: %w", cluster.ErrOutcomeUnknown)
				case 2:
					return fmt.Errorf("calendar: %w", &node.OverloadedError{What: "calls wait for the log"})
				}
				return nil
			}
		})
		if err := n.Start(t.Context()); err != nil || tries != 3 {
			t.Errorf("Start: %v after %d tries, want success after 3", err, tries)
		}
		shutdown(t, n)
	})
}

// A run is asked for, executed and awaited as the root does it, with nothing but data.
func TestEnqueue_and_Await(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n, _ := newNode(t, func(*node.Config) {})
		if err := n.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		defer shutdown(t, n)
		spec := store.Spec{Task: "echo", Queue: "default"}
		e := &store.Enqueue{Specs: [][]byte{spec.Encode()}, Runs: []store.NewRun{{Input: []byte(`"x"`)}}}
		if err := n.Runs.Enqueue(t.Context(), "echo", e); err != nil {
			t.Fatal(err)
		}
		r, err := n.Runs.Await(t.Context(), e.Runs[0].ID)
		if err != nil || r.State != store.Succeeded || string(r.More.Result) != `"x"` {
			t.Errorf("got %+v, %v", r, err)
		}
	})
}

func shutdown(t *testing.T, n *node.Node) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), time.Minute)
	defer cancel()
	if err := n.Shutdown(ctx); err != nil {
		t.Errorf("Shutdown: %v", err)
	}
}
