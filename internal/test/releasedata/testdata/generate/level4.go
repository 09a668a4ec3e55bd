package main

// This file is compiled into the generators from 9bc8fd90 on.

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

var root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

var quickRetry = scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond, Attempts: 5})

// With the arguments "worker ADDRESS PHASE", the generator is a worker that its first run kills.
func init() {
	if kind == "worker" {
		check(newWorker(os.Args[2], os.Args[3]).Run(ctx))
		panic("the worker got no run")
	}
}

func newWorker(address, phase string) *remote.Worker {
	crash := func(context.Context, string) (string, error) {
		os.Exit(0)
		return "", nil
	}
	return must(remote.NewWorker(remote.Config{Addresses: []string{address}, Name: "fragile"},
		scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithHandler(crasher(phase), crash)))
}

func level4Options() []scheduler.Option {
	return append(level4Workflows(scheduler.Permanent(errors.New("denied"))),
		scheduler.WithTasks(crasher("first").Name(), crasher("second").Name()))
}

// useLevel4 leaves data that uses the features of format level 4. The workflows of the earlier
// levels add those of signals, goroutines, published state, chains and purges.
func useLevel4(s *scheduler.Scheduler, phase string) {
	finish(s, export.With(phase, quickRetry))
	finish(s, flaky.With("superseded", oneAttempt, scheduler.Unique(phase)))
	finish(s, flaky.With("latest of its key", oneAttempt, scheduler.Unique(phase)))
	pause(s, approval.With(phase, scheduler.Unique(phase)))

	if phase == "first" {
		pause(s, settlement.With("first", scheduler.Unique("first")))
		pause(s, settlement.With("second", scheduler.Unique("second")))
	}
	if !onlyInLog(phase) { // Resolve flushes
		resolvePayment(s, must(settlement.Find(ctx, s, phase)).ID())
	}
}

func onlyInLog(phase string) bool {
	return kind == "killed-early" || phase == "second" && strings.HasPrefix(kind, "killed")
}

// blockFlushes keeps all later changes only in the log, which the crashes are too slow for otherwise.
func blockFlushes(s *scheduler.Scheduler) {
	check(root.Node(s).Replica.Raft().Image(ctx, func(*store.Image) error { select {} }))
}

func pause(s *scheduler.Scheduler, call scheduler.Call) {
	id := must(s.Enqueue(ctx, call))
	await(func() bool { return !must(s.Get(ctx, id)).PausedUntil.IsZero() })
}

func resolvePayment(s *scheduler.Scheduler, workflow scheduler.RunID) {
	var payment scheduler.RunID
	for step := range s.Runs(ctx, scheduler.RunFilter{Parent: workflow}) {
		payment = step.ID
	}
	must(s.Resolve(scheduler.By(ctx, "ann", "the bank confirmed it"), payment, "paid by phone"))
	awaitSteps(s, workflow, "booked")
}

// holdCrasher lets two runs kill a remote worker twice each. One is then delayed, and one is due.
func holdCrasher(s *scheduler.Scheduler, phase string) {
	listener, server := must(net.Listen("tcp", "127.0.0.1:0")), grpc.NewServer()
	remote.Register(server, s)
	go server.Serve(listener)
	defer server.Stop()

	for _, input := range []string{"delayed suspect", "due suspect"} {
		id := must(crasher(phase).Enqueue(ctx, s, input, quickRetry)).ID()
		for crashes := 1; crashes <= 2; crashes++ {
			crashWorker(listener.Addr().String(), phase, func() bool { return must(s.Get(ctx, id)).Crashes == crashes })
		}
		if input == "delayed suspect" {
			check(s.Reschedule(ctx, id, scheduler.In(time.Minute)))
		}
	}

	held := func(c store.TaskCrashes) bool { return c.Task == crasher(phase).Name() && c.Pause > 0 }
	if !slices.ContainsFunc(root.Node(s).Replica.Meta().Crashing, held) {
		panic("the task is not held")
	}
}

// crashWorker runs a worker until it dies. One without the task then takes its name until
// the loss is recorded, which would otherwise wait for the lease to expire.
func crashWorker(address, phase string, recorded func() bool) {
	check(exec.CommandContext(ctx, os.Args[0], "worker", address, phase).Run())

	running, stop := context.WithCancel(ctx)
	go func() {
		await(recorded)
		time.Sleep(100 * time.Millisecond) // until the worker has its session, and can close it
		stop()
	}()
	check(newWorker(address, "none").Run(running))
}
