package exec

import (
	"context"
	"os"
	"os/user"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Losing the lease must cut short a grace period that a timeout started.
func TestCommand_LeaseLossEndsGrace(t *testing.T) {
	shell := prereq.Program(t, "sh")
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	ready := filepath.Join(t.TempDir(), "ready")
	if err := syscall.Mkfifo(ready, 0o600); err != nil {
		t.Fatal(err)
	}
	program := Program{
		Path: shell, Args: []string{"-c", `trap "" TERM; echo > $READY; while :; do sleep 1000; done`}, Env: map[string]string{"READY": ready},
		User: me.Username, Grace: time.Hour,
	}
	declared, err := program.compile()
	if err != nil {
		t.Fatal(err)
	}
	box, err := newSandbox(&declared)
	if err != nil {
		t.Fatal(err)
	}
	c := &commandRunner{declared, box}

	pool, err := worker.New(worker.Config{
		Slots: 1,
		Handlers: map[string]worker.Handler{"hang": func(ctx context.Context, _ *worker.Execution) ([]byte, error) {
			_, err := c.run(ctx, Args{})
			return nil, err
		}},
		Report:     func(context.Context, []store.Report) error { return nil },
		Checkpoint: func(context.Context, store.Checkpoint) error { return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- pool.Run(context.WithoutCancel(t.Context())) }() // awaited below

	run := &store.Run{ID: store.RunID{1}, Spec: &store.Spec{Task: "hang"}, State: store.Running, Fence: 1, Attempt: 1}
	pool.Assign([]worker.Assignment{{Run: run, Fence: 1}})
	if _, err := os.ReadFile(ready); err != nil { // waits for the program
		t.Fatal(err)
	}
	pool.Cancel(run.ID, 1, worker.ErrTimeout)
	pool.Cancel(run.ID, 1, worker.ErrLeaseLost)
	if err := pool.Drain(t.Context()); err != nil { // waits for the handler
		t.Error(err)
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
