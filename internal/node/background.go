package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/worker"
)

// background are the functions of the application that work beside the scheduler, from the end of its start until its shutdown.
type background struct {
	functions []func(ctx context.Context) error
	log       *slog.Logger

	cancel context.CancelCauseFunc // ends their context; nil before start
	ended  chan error              // has room for what each of them returns
	failed chan struct{}           // 1: one has returned an error by itself

	mu     sync.Mutex // guards faults
	faults []string   // of those that have failed
}

// backgroundGrace is how long the functions have to return at least, also if the time for the shutdown is over.
const backgroundGrace = time.Second

func newBackground(functions []func(ctx context.Context) error, log *slog.Logger) background {
	return background{functions: functions, log: log, ended: make(chan error, len(functions)), failed: make(chan struct{}, 1)}
}

func (b *background) start(ctx context.Context) {
	ctx, b.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	for _, f := range b.functions {
		go func() { // ended and awaited by close
			err := errGoexit
			defer func() { b.ended <- b.judge(ctx, err) }()
			err = b.survive(ctx, f)
		}()
	}
}

// errGoexit is why a function has not returned, and yet is over.
var errGoexit = errors.New("it has left its goroutine")

// judge returns the error that a function has ended with, unless it was told to stop.
func (b *background) judge(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return nil //nolint:nilerr // it was told to stop, and may say so
	}

	b.log.Error("function of WithBackground has failed", keyError, err)
	b.mu.Lock()
	b.faults = append(b.faults, fmt.Sprintf(message.BackgroundFailed, FirstLine(err.Error())))
	b.mu.Unlock()
	wake(b.failed)
	return fmt.Errorf("function of WithBackground: %w", err)
}

// survive makes an error of a panic, which would end the process in the middle of its handlers.
func (b *background) survive(ctx context.Context, f func(ctx context.Context) error) (err error) {
	defer func() {
		if v := recover(); v != nil {
			b.log.Error("function of WithBackground panicked", keyError, fmt.Sprint(v), keyStack, string(debug.Stack()))
			err = fmt.Errorf("panic: %v", v)
		}
	}()
	return f(ctx)
}

// reasons says which functions have failed, for those who do not wait for it.
func (b *background) reasons() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.faults)
}

// close tells the functions to stop and returns, with their errors, when they have, or a little after ctx has ended.
func (b *background) close(ctx context.Context) error {
	if b.cancel == nil {
		return nil
	}
	b.cancel(worker.ErrShutdown)
	last, cancel := outlast(ctx, backgroundGrace)
	defer cancel()

	var faults []error
	for range b.functions {
		select {
		case err := <-b.ended:
			faults = append(faults, err)
		case <-last.Done():
			b.log.Warn("function of WithBackground has not returned")
			return errors.Join(faults...)
		}
	}
	return errors.Join(faults...)
}
