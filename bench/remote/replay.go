//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
)

var (
	replayed = scheduler.NewTask[int, time.Duration]("replayed")
	ping     = scheduler.NewUpdate[int, int]("ping")
)

// timeReplay returns a handler that replies to n updates, has itself replayed, and
// returns the replay's duration. It serves one run.
func timeReplay() func(context.Context, int) (time.Duration, error) {
	var answeredAll atomic.Bool
	return func(ctx context.Context, n int) (time.Duration, error) {
		began := time.Now()
		for i := range n {
			req, err := ping.Receive(ctx, fmt.Sprint("ping ", i)).Wait(ctx)
			if err == nil {
				err = req.Reply(ctx, req.Value, nil)
			}
			if err != nil {
				return 0, err
			}
		}
		if !answeredAll.Swap(true) {
			return 0, scheduler.Snooze(time.Second)
		}
		return time.Since(began), nil
	}
}

// replay compares the time to replay a long workflow on a node and on a remote worker.
func replay(ctx context.Context, p *program.BenchmarkConfig) error {
	n := program.Pick(p, 5000, 20)
	measure := func(s *scheduler.Scheduler) (time.Duration, error) {
		run, err := replayed.Enqueue(ctx, s, n)
		for i := 0; i < n && err == nil; i++ {
			_, err = ping.Call(ctx, s, run.ID(), i)
		}
		if err != nil {
			return 0, err
		}
		return run.Wait(ctx)
	}

	var local, away time.Duration
	watch := conditions.Begin()
	localErr := p.Node(ctx, func(s *scheduler.Scheduler) (err error) {
		local, err = measure(s)
		return err
	}, handlers(nil)...)
	remoteErr := serve(ctx, p, func(s *scheduler.Scheduler, address string) error {
		w, err := spawn(ctx, workerProcessConfig{Address: address, Names: []string{"a"}})
		if err != nil {
			return err
		}
		defer w.Kill()
		away, err = measure(s)
		return err
	})
	if err := errors.Join(localErr, remoteErr); err != nil {
		return err
	}
	fmt.Printf("\nReplay after %d updates\n  local worker  %v\n  remote worker %v\n  ratio %.2f (target: at most 3); %v\n",
		n, local.Round(time.Millisecond), away.Round(time.Millisecond), float64(away)/float64(local), watch)
	return nil
}
