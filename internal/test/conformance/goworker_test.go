//go:build unix

package conformance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/worker/remote"
)

// This file is the Go worker under test. testdata/worker.py has the same tasks.

// configVar holds a worker process's workerConfig as JSON.
const configVar = "ESCAPEMENT_CONFORMANCE_WORKER"

type workerConfig struct {
	Addresses   []string
	Name        string
	Concurrency int
	Labels      map[string]string
	Resources   map[string]int
	Token       string
	CA          string // file
	Codec       bool
	Patience    time.Duration
	Drain       time.Duration
	Dir         string // for undelivered results
	Gates       string // directory
	Async       bool   // Python only
	Isolated    bool   // Python only
}

// A script tells a handler what to do, in the order of its fields. The handler prints
// "started NAME ATTEMPT" before it waits, and "stopped NAME ATTEMPT" if it is told to stop.
type script struct {
	Name       string
	Checkpoint string   // saved by the first attempt
	Log        []string // logged as warnings
	HoldGIL    int      // seconds; Python only
	Abort      bool     // end the process with SIGKILL; Python only
	Hold       bool     // wait for the gate called Name
	Progress   string   // while waiting, report this note
	Stubborn   bool     // while waiting, ignore requests to stop
	SaveOnStop string   // saved after a request to stop
	FailUntil  int      // earlier attempts fail with "out of paper"
	Permanent  bool     // those failures are permanent
	Pad        int      // bytes to add to the result
}

type outcome struct {
	Worker  string
	Attempt int
	Key     string
	Resumed string
	GPUs    []int
	Padding string
}

// An order is a run for the relay task to enqueue through a client, and then wait for.
type order struct {
	Task   string
	Input  any
	Unique string
}

// A receipt is an order's result, or else the name of its error.
type receipt struct {
	Result any
	Error  string
}

var (
	echo  = scheduler.NewTask[any, any]("echo")
	work  = scheduler.NewTask[script, outcome]("work")
	relay = scheduler.NewTask[order, receipt]("relay")
	pay   = scheduler.NewTask[script, outcome]("pay", scheduler.AtMostOnce(), scheduler.InQueue("payments"), scheduler.Timeout(time.Hour))
)

func TestMain(m *testing.M) {
	config := os.Getenv(configVar)
	if config == "" {
		testmain.Run(m)
	}
	if err := runGoWorker(config); err != nil {
		if errors.Is(err, remote.ErrReplaced) {
			fmt.Println("replaced")
		}
		fmt.Println(err)
		os.Exit(1)
	}
}

func runGoWorker(config string) error {
	var c workerConfig
	if err := json.Unmarshal([]byte(config), &c); err != nil {
		return err
	}
	cfg := remote.Config{Addresses: c.Addresses, Name: c.Name, Token: c.Token, Patience: c.Patience, Dir: c.Dir}
	if c.Codec {
		cfg.Codec = reverseCodec{}
	}
	if c.CA != "" {
		creds, err := credentials.NewClientTLSFromFile(c.CA, "")
		if err != nil {
			return err
		}
		cfg.Dial = []grpc.DialOption{grpc.WithTransportCredentials(creds)}
	}

	opts := []scheduler.Option{
		scheduler.WithConcurrency(c.Concurrency), scheduler.WithDrainTimeout(c.Drain),
		scheduler.WithHandler(echo, func(_ context.Context, in any) (any, error) { return in, nil }),
		scheduler.WithHandler(work, c.perform), scheduler.WithHandler(pay, c.perform), scheduler.WithHandler(relay, place),
	}
	for label, value := range c.Labels {
		opts = append(opts, scheduler.WithLabel(label, value))
	}
	for resource, n := range c.Resources {
		opts = append(opts, scheduler.WithResource(resource, n))
	}
	w, err := remote.NewWorker(cfg, opts...)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	return w.Run(ctx)
}

func (c *workerConfig) perform(ctx context.Context, s script) (outcome, error) {
	x := scheduler.Current(ctx)
	out := outcome{Worker: c.Name, Attempt: x.Attempt(), Key: x.IdempotencyKey().String(), GPUs: x.Units("gpu")}
	x.Resume(&out.Resumed)
	if s.Checkpoint != "" && x.Attempt() == 1 {
		if err := x.Checkpoint(s.Checkpoint); err != nil {
			return out, err
		}
	}
	for _, line := range s.Log {
		x.Logger().Warn(line)
	}

	fmt.Println("started", s.Name, x.Attempt())
	for s.Hold && !exists(filepath.Join(c.Gates, s.Name)) {
		if ctx.Err() != nil && !s.Stubborn {
			var err error
			if s.SaveOnStop != "" {
				err = x.Checkpoint(s.SaveOnStop)
			}
			fmt.Println("stopped", s.Name, x.Attempt())
			return out, errors.Join(ctx.Err(), err)
		}
		if s.Progress != "" {
			x.Progress(0.5, s.Progress)
		}
		time.Sleep(pollInterval)
	}

	if x.Attempt() < s.FailUntil {
		err := errors.New("out of paper")
		if s.Permanent {
			err = scheduler.Permanent(err)
		}
		return out, err
	}
	out.Padding = string(slices.Repeat([]byte("x"), s.Pad))
	return out, nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func place(ctx context.Context, o order) (r receipt, err error) {
	var opts []scheduler.RunOption
	if o.Unique != "" {
		opts = append(opts, scheduler.Unique(o.Unique))
	}
	f, err := scheduler.NewTask[any, any](o.Task).Enqueue(ctx, scheduler.Current(ctx).Client(), o.Input, opts...)
	if err == nil {
		r.Result, err = f.Wait(ctx)
	}

	if duplicate, ok := errors.AsType[*scheduler.UniqueError](err); ok {
		return receipt{Result: duplicate.Holder, Error: "conflict"}, nil
	}
	if _, ok := errors.AsType[*scheduler.RunError](err); ok {
		return receipt{Error: "failed"}, nil
	}
	if errors.Is(err, scheduler.ErrUnknownTask) {
		return receipt{Error: "unknown_task"}, nil
	}
	return r, err
}

// reverseCodec obscures payloads by reversing their bytes.
type reverseCodec struct{}

func (reverseCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	data := slices.Clone(plain)
	slices.Reverse(data)
	return data, nil
}

func (c reverseCodec) Decode(ctx context.Context, r scheduler.Run, data []byte) ([]byte, error) {
	return c.Encode(ctx, r, data)
}
