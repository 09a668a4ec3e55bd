//go:build unix

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A no-op task, one that returns its lateness, and one that blocks until canceled.
var (
	nothing = scheduler.NewJob[string]("nothing")
	late    = scheduler.NewTask[int64, time.Duration]("late")
	hold    = scheduler.NewJob[int]("hold", scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond, Attempts: 100}))
)

// handlers returns options that register the benchmark's handlers. The handler of
// the "hold" task calls the held callback and then blocks until it is canceled.
func handlers(held func()) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithFunc(nothing, func(context.Context, string) error { return nil }),
		scheduler.WithHandler(late, func(_ context.Context, due int64) (time.Duration, error) { return time.Since(time.Unix(0, due)), nil }),
		scheduler.WithHandler(replayed, timeReplay()),
		scheduler.WithFunc(hold, func(ctx context.Context, _ int) error {
			held()
			<-ctx.Done()
			return ctx.Err()
		}),
	}
}

type workerProcessConfig struct {
	Address string
	Names   []string
	Slots   int // 0: the default
}

// A workerProfilingRequest makes a worker process start or stop profiling or, if empty,
// report its resource usage.
type workerProfilingRequest struct {
	Profile string // the file
	End     bool
}

// A workerProcessEvent is a message from a worker process.
type workerProcessEvent struct {
	Attached bool      // all workers are connected
	Held     time.Time // when a hold run started
	Usage    *resourceUsage
}

type resourceUsage struct {
	CPU    time.Duration
	Memory conditions.MemoryUsage
}

// work is the entry point of a worker process.
func work(c *harness.ParentProcessConn) error {
	var p workerProcessConfig
	if err := c.Parse(&p); err != nil {
		return err
	}
	ctx := context.Background() // workers run until the process exits
	var all []*remote.Worker
	failed := make(chan error, len(p.Names))
	for _, name := range p.Names {
		opts := append(handlers(func() { c.Report(workerProcessEvent{Held: time.Now()}) }),
			scheduler.WithLogger(slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))))
		if p.Slots > 0 {
			opts = append(opts, scheduler.WithConcurrency(p.Slots))
		}
		w, err := remote.NewWorker(remote.Config{Addresses: []string{p.Address}, Name: name}, opts...)
		if err != nil {
			return err
		}
		all = append(all, w)
		go func() { failed <- w.Run(ctx) }()
	}
	for _, w := range all {
		for w.Health() != nil {
			select {
			case err := <-failed:
				return err
			case <-time.After(time.Millisecond):
			}
		}
	}
	c.Report(workerProcessEvent{Attached: true})

	stop := func() error { return nil }
	for o := (workerProfilingRequest{}); c.Receive(&o); o = (workerProfilingRequest{}) {
		switch {
		case o.End:
			_ = stop()
		case o.Profile != "":
			var err error
			if stop, err = program.ProfileCPU(o.Profile); err != nil {
				return err
			}
		default:
			c.Report(workerProcessEvent{Usage: &resourceUsage{conditions.CPU(), conditions.ReadMemory()}})
		}
	}
	return nil
}

type workerProcess struct {
	*harness.Process
	events chan workerProcessEvent
}

// spawn starts a process, and waits until its workers are attached.
func spawn(ctx context.Context, p workerProcessConfig) (*workerProcess, error) {
	c := &workerProcess{events: make(chan workerProcessEvent, 16)} // exceeds any burst of events
	var err error
	c.Process, err = harness.Spawn("", "worker", p, func(line []byte) {
		var w workerProcessEvent
		if json.Unmarshal(line, &w) == nil {
			c.events <- w
		}
	})
	if err != nil {
		return nil, err
	}
	if w, err := c.next(ctx); err != nil || !w.Attached {
		c.Kill()
		return nil, errors.Join(err, fmt.Errorf("worker process failed to connect; first event: %+v", w))
	}
	return c, nil
}

func (c *workerProcess) next(ctx context.Context) (workerProcessEvent, error) {
	select {
	case w := <-c.events:
		return w, nil
	case <-c.Done():
		return workerProcessEvent{}, fmt.Errorf("worker: %w\n%s", c.Err(), c.Log())
	case <-ctx.Done():
		return workerProcessEvent{}, context.Cause(ctx)
	}
}

func (c *workerProcess) usage(ctx context.Context) (resourceUsage, error) {
	if err := c.Send(workerProfilingRequest{}); err != nil {
		return resourceUsage{}, err
	}
	w, err := c.next(ctx)
	if err != nil || w.Usage == nil {
		return resourceUsage{}, errors.Join(err, fmt.Errorf("unexpected worker event %+v", w))
	}
	return *w.Usage, nil
}
