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
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/worker/remote"
)

// The tasks: one that does nothing, one that returns how late it is, and one that stays until its process ends.
var (
	nothing = scheduler.NewJob[string]("nothing")
	late    = scheduler.NewTask[int64, time.Duration]("late")
	hold    = scheduler.NewJob[int]("hold", scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond, Attempts: 100}))
)

// handlers are those of a worker and of a node. held is called by each attempt of hold.
func handlers(held func()) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithFunc(nothing, func(context.Context, string) error { return nil }),
		scheduler.WithHandler(late, func(_ context.Context, due int64) (time.Duration, error) { return time.Since(time.Unix(0, due)), nil }),
		scheduler.WithFunc(hold, func(ctx context.Context, _ int) error {
			held()
			<-ctx.Done()
			return ctx.Err()
		}),
	}
}

// A plan is what a process is to do: one worker for each name.
type plan struct {
	Address string
	Names   []string
	Slots   int // 0: the default
}

// An order begins a profile, ends it, or asks for the usage.
type order struct {
	Profile string // the file
	End     bool
}

// A word is what a process says.
type word struct {
	Attached bool      // all of its workers are
	Held     time.Time // when it has begun a run of hold
	Usage    *usage
}

type usage struct {
	CPU    time.Duration
	Memory conditions.Memory
}

// work is the role of a process with workers.
func work(c *harness.Child) error {
	var p plan
	if err := c.Parse(&p); err != nil {
		return err
	}
	ctx := context.Background() // each ends with the process
	var all []*remote.Worker
	failed := make(chan error, len(p.Names))
	for _, name := range p.Names {
		opts := append(handlers(func() { c.Report(word{Held: time.Now()}) }),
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
	c.Report(word{Attached: true})

	stop := func() {}
	for o := (order{}); c.Receive(&o); o = (order{}) {
		switch {
		case o.End:
			stop()
		case o.Profile != "":
			var err error
			if stop, err = profile(o.Profile); err != nil {
				return err
			}
		default:
			c.Report(word{Usage: &usage{conditions.CPU(), conditions.ReadMemory()}})
		}
	}
	return nil
}

// A child is such a process, as its parent sees it.
type child struct {
	*harness.Process
	words chan word
}

// spawn starts a process, and waits until its workers are attached.
func spawn(ctx context.Context, p plan) (*child, error) {
	c := &child{words: make(chan word, 16)} // more than it says at a time
	var err error
	c.Process, err = harness.Spawn("", "worker", p, func(line []byte) {
		var w word
		if json.Unmarshal(line, &w) == nil {
			c.words <- w
		}
	})
	if err != nil {
		return nil, err
	}
	if w, err := c.next(ctx); err != nil || !w.Attached {
		c.Kill()
		return nil, errors.Join(err, fmt.Errorf("a process was not attached: %+v", w))
	}
	return c, nil
}

// next returns what the process says next.
func (c *child) next(ctx context.Context) (word, error) {
	select {
	case w := <-c.words:
		return w, nil
	case <-c.Done():
		return word{}, fmt.Errorf("worker: %w\n%s", c.Err(), c.Log())
	case <-ctx.Done():
		return word{}, context.Cause(ctx)
	}
}

func (c *child) usage(ctx context.Context) (usage, error) {
	if err := c.Send(order{}); err != nil {
		return usage{}, err
	}
	w, err := c.next(ctx)
	if err != nil || w.Usage == nil {
		return usage{}, errors.Join(err, fmt.Errorf("the worker says %+v", w))
	}
	return *w.Usage, nil
}
