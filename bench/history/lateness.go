//go:build linux

package main

import (
	"context"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
)

// probe is a task whose input is its due time.
var probe = scheduler.NewJob[time.Time]("probe")

// A latenessProbe measures how late runs start while the node does something else.
type latenessProbe struct {
	mu   sync.Mutex
	late []time.Duration
}

func (l *latenessProbe) handle(_ context.Context, due time.Time) error {
	late := time.Since(due)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.late = append(l.late, late)
	return nil
}

// run enqueues about 100 runs a second for d, each a second ahead, and returns their lateness.
func (l *latenessProbe) run(ctx context.Context, s *scheduler.Scheduler, d time.Duration) ([]time.Duration, error) {
	end := time.Now().Add(d)
	err := program.Poll(ctx, 10*time.Millisecond, func() (bool, error) {
		due := time.Now().Add(time.Second)
		_, err := probe.Enqueue(ctx, s, due, scheduler.At(due))
		return due.After(end), err
	})
	if err == nil {
		_, err = program.Finished(ctx, s)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.late, err
}
