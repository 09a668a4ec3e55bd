package node

import (
	"context"
	"sync"

	"github.com/escapement-go/scheduler/worker"
)

// A life is where a node is between its start and its end. It decides who may call, and lets all who shut the node down
// share one shutdown.
//
//	idle ── Start ──▶ starting ──▶ running ── Shutdown ──▶ stopping ──▶ stopped
//	  └──────────────────┴───────────── Shutdown ──────────────┘
type life struct {
	ready chan struct{} // closed once the start has succeeded
	done  chan struct{} // closed once everything is closed

	mu    sync.Mutex // guards all below
	phase phase
	step  string                  // what the start or the shutdown is doing
	abort context.CancelFunc      // ends a start
	hurry context.CancelCauseFunc // ends the waiting for handlers; nil unless it began
	err   error                   // of the shutdown; set before done is closed
}

type phase int

const (
	idle phase = iota
	starting
	running
	stopping
	stopped
)

func newLife() *life { return &life{ready: make(chan struct{}), done: make(chan struct{})} }

// Check returns an error unless calls are taken. They are while the node drains: handlers may need them to finish.
func (l *life) Check() error {
	select {
	case <-l.ready:
	default:
		return errNotStarted
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.phase == running || l.phase == stopping {
		return nil
	}
	return errShutDown
}

// begin lets one start happen. abort ends it.
func (l *life) begin(abort context.CancelFunc) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.phase != idle {
		return errStartedTwice
	}
	l.phase, l.abort = starting, abort
	return nil
}

// open ends the start. If it has succeeded, and no shutdown came before, first is called under the lock: a shutdown comes
// after all of it.
func (l *life) open(err error, first func()) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.phase == stopping {
		err = errShutDown
	}
	if err != nil {
		l.phase = stopping
		return err
	}
	l.phase = running
	close(l.ready)
	first()
	return nil
}

// joins adds one to a group that the shutdown waits for, unless it has begun.
func (l *life) joins(group *sync.WaitGroup) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.phase != running {
		return false
	}
	group.Add(1)
	return true
}

// does notes what the node is doing, for those who wonder what takes so long.
func (l *life) does(step string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.step = step
}

// end notes that everything is closed.
func (l *life) end(err error) {
	l.mu.Lock()
	l.phase, l.err = stopped, err
	l.mu.Unlock()
	close(l.done)
}

// status returns the current phase and startup or shutdown step.
func (l *life) status() (phase, string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.phase, l.step
}

// shutdown begins or joins the shutdown and waits for it. The first caller runs
// closeIdle if the node never started, or stop, under the lock, if it is running.
// The drain context is canceled as soon as any caller's ctx is done.
func (l *life) shutdown(ctx context.Context, closeIdle func() error, stop func(drain context.Context)) error {
	inHandler := worker.InHandler()
	if _, bounded := ctx.Deadline(); inHandler && !bounded {
		return ErrInHandler
	}

	l.mu.Lock()
	if l.phase == idle {
		l.phase = stopping
		l.mu.Unlock()
		l.end(closeIdle())
		return l.err
	}

	// A start that is aborted closes everything itself, and does not know ctx. And a handler cannot wait for its own end.
	leave := inHandler || l.phase == starting
	switch l.phase {
	case starting:
		l.phase = stopping // Start sees it and closes
		l.abort()
	case running:
		l.phase = stopping
		var drain context.Context
		drain, l.hurry = context.WithCancelCause(context.WithoutCancel(ctx))
		stop(drain)
	default:
	}
	hurry := l.hurry
	l.mu.Unlock()

	if hurry != nil {
		unhook := context.AfterFunc(ctx, func() { hurry(context.Cause(ctx)) })
		defer unhook()
	}
	if !leave {
		<-l.done
		return l.err
	}
	select {
	case <-l.done:
		return l.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
