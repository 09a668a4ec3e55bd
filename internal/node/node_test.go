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
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
	"github.com/escapement-go/scheduler/worker"
)

func TestMain(m *testing.M) { testmain.Run(m) }

var errBroken = errors.New("broken")

// countingStorage tracks opens minus closes.
type countingStorage struct {
	*memstore.Store
	open int
}

func (d *countingStorage) Close() error {
	d.open--
	return d.Store.Close()
}

// newNode creates an in-memory node.
func newNode(t *testing.T, change func(*node.Config)) (*node.Node, *countingStorage) {
	t.Helper()
	d := &countingStorage{Store: memstore.New(memstore.Options{})}
	cfg := node.Config{
		Storage:  func() (replica.Storage, error) { d.open++; return d, nil },
		Registry: node.Registry{Handlers: map[string]worker.Handler{"echo": func(_ context.Context, x *worker.Execution) ([]byte, error) { return x.Run().Input, nil }}},
		Slots:    1, MaxPayload: 1 << 10, Clock: clock.System, LogHandler: slog.DiscardHandler, HandlerLogger: slog.New(slog.DiscardHandler),
	}
	change(&cfg)
	n, err := node.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return n, d
}

// inBubble runs f in virtual time, then lets Raft's remaining timers expire.
func inBubble(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Hour) })
		f(t)
	})
}

func TestStart_CleansUpOnFailure(t *testing.T) {
	for name, change := range map[string]func(*node.Config){
		"storage fails":     func(c *node.Config) { c.Storage = func() (replica.Storage, error) { return nil, errBroken } },
		"log fails":         func(c *node.Config) { c.OpenLog = func(string) (cluster.LogStore, error) { return nil, errBroken } },
		"declaration fails": func(c *node.Config) { c.Declare = func(context.Context) error { return errBroken } },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				n, d := newNode(t, change)
				if err := n.Start(t.Context()); !errors.Is(err, errBroken) {
					t.Errorf("Start: got %v, want %v", err, errBroken)
				}
				if d.open != 0 {
					t.Errorf("open storage handles = %d, want 0", d.open)
				}
				if err := n.Check(); !errors.Is(err, cluster.ErrClosed) {
					t.Errorf("Check = %v, want %v", err, cluster.ErrClosed)
				}
				if h := n.Health(); h.OK || h.Role != "stopped" {
					t.Errorf("Health = %+v, want stopped", h)
				}
			})
		})
	}
}

func TestHealth_ReportsStartupStep(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n, _ := newNode(t, func(c *node.Config) {
			c.Declare = func(context.Context) error { time.Sleep(time.Minute); return nil }
		})
		go func() {
			if err := n.Start(t.Context()); err != nil {
				t.Errorf("Start: %v", err)
			}
		}()
		time.Sleep(30 * time.Second)
		if got := strings.Join(health.Reasons(n.Health().Problems), "; "); got != "node is starting: applying the configured queues and schedules" {
			t.Errorf("Reasons = %q, want the declaration step", got)
		}
		<-n.Ready()
		shutdown(t, n)
	})
}

func TestShutdown_AbortsStartup(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n, d := newNode(t, func(c *node.Config) {
			c.Declare = func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
		})
		started := make(chan error)
		go func() { started <- n.Start(t.Context()) }()
		synctest.Wait()
		stopped := make(chan struct{})
		go func() { shutdown(t, n); close(stopped) }()
		if err := <-started; !errors.Is(err, cluster.ErrClosed) {
			t.Errorf("Start: got %v, want %v", err, cluster.ErrClosed)
		}
		<-stopped
		if d.open != 0 {
			t.Errorf("open storage handles = %d, want 0", d.open)
		}
	})
}

func TestStart_RetriesDeclarations(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		tries := 0
		n, _ := newNode(t, func(c *node.Config) {
			c.Declare = func(context.Context) error {
				switch tries++; tries {
				case 1:
					return fmt.Errorf("schedule: %w", cluster.ErrOutcomeUnknown)
				case 2:
					return fmt.Errorf("calendar: %w", &nodeerr.OverloadedError{What: "log backlog"})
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

func TestRuns_EnqueueAndAwait(t *testing.T) {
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
			t.Errorf("Await = %+v, %v; want the echoed input", r, err)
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
