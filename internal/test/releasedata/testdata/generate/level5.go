package main

// This file is compiled into the generators from 3dd86e94 on.

import (
	"context"
	"encoding/json"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

var quiet = scheduler.WithLogger(slog.New(slog.DiscardHandler))

func init() {
	switch kind {
	case "reporting-worker":
		runReportingWorker(os.Args[2], os.Args[3], os.Args[4])
	case "hub":
		writeHub()
	}
}

// runReportingWorker reports how its predecessor died. Its own first run kills it.
func runReportingWorker(address, dir, phase string) {
	crash := func(context.Context, string) (string, error) {
		go func() { panic("poison") }()
		select {}
	}
	w := must(remote.NewWorker(remote.Config{Addresses: []string{address}, Name: "fragile", Dir: dir},
		quiet, scheduler.WithCrashReports(), scheduler.WithHandler(crasher(phase), crash)))
	panic(w.Run(ctx))
}

func serve(s *scheduler.Scheduler, opts ...remote.ServerOption) (address string, stop func()) {
	listener, server := must(net.Listen("tcp", "127.0.0.1:0")), grpc.NewServer()
	remote.Register(server, s, opts...)
	go server.Serve(listener)
	return listener.Addr().String(), server.Stop
}

// reportCrashes is like holdCrasher, but the worker leaves evidence of each crash.
func reportCrashes(s *scheduler.Scheduler, phase string) {
	address, stop := serve(s)
	defer stop()
	dir := must(os.MkdirTemp("", "worker"))
	defer os.RemoveAll(dir)

	for _, input := range []string{"delayed suspect", "due suspect"} {
		id := must(crasher(phase).Enqueue(ctx, s, input, quickRetry)).ID()
		for crashes := 1; crashes <= 2; crashes++ {
			check(s.ResumeQueue(ctx, "default")) // ends a hold
			_ = exec.CommandContext(ctx, os.Args[0], "reporting-worker", address, dir, phase).Run()

			successor := exec.CommandContext(ctx, os.Args[0], "reporting-worker", address, dir, "none")
			check(successor.Start())
			await(func() bool { return must(s.Get(ctx, id)).Crashes == crashes })
			check(successor.Process.Kill())
			_ = successor.Wait()
		}
		if input == "delayed suspect" {
			check(s.Reschedule(ctx, id, scheduler.In(time.Minute)))
		}
	}
}

// writeHub kills a hub, a site and a worker after their link has failed. The site has a
// running copy and an unreported outcome. The worker has saved the result of a lost attempt.
func writeHub() {
	tasks := scheduler.WithTasks(stocktake.Name(), remit.Name())
	hub := start("data", tasks, scheduler.WithApp("shops", 1), returningSchedule())
	await(func() bool { return hub.Health(ctx).Level == store.FormatLevel })
	check(hub.PauseSchedule(ctx, "returning"))
	check(hub.SetTenant(ctx, "acme", scheduler.Tenant{MaxUses: scheduler.NewResources(map[string]int{"gpu": 2})}))
	check(hub.Shutdown(ctx))
	hub = start("data", tasks, scheduler.WithApp("shops", 2), scheduler.WithPrune())
	await(func() bool {
		for range hub.Schedules(ctx) {
			return false
		}
		return true
	})

	address, stop := serve(hub, remote.AcceptSites(""))
	cut := make(chan struct{})
	handle := func(ctx context.Context, in string) (string, error) {
		check(scheduler.Current(ctx).Checkpoint("halfway"))
		holding.Add(1)
		if in == "running" {
			select {}
		}
		<-cut
		return in + " before the upgrade", nil
	}
	site := start("site", remote.WithHub(remote.Config{Addresses: []string{address}, Name: "berlin"}), scheduler.WithHandler(stocktake, handle))
	cfg := remote.Config{Addresses: []string{address}, Name: "bank", Dir: "worker", Patience: 10 * time.Second}
	go must(remote.NewWorker(cfg, quiet, scheduler.WithHandler(remit, handle))).Run(ctx)

	must(stocktake.Enqueue(ctx, hub, "running", scheduler.Unique("running")))
	must(stocktake.Enqueue(ctx, hub, "unreported", scheduler.Unique("unreported")))
	lost := must(remit.Enqueue(ctx, hub, "late", scheduler.Unique("late"))).ID()
	await(func() bool { return holding.Load() == 3 })
	stop()
	close(cut)

	must(hub.Await(ctx, lost))
	await(func() bool { return len(must(filepath.Glob("worker/*.reports"))) > 0 })
	await(func() bool {
		for range site.Runs(ctx, scheduler.RunFilter{States: []scheduler.RunState{scheduler.Succeeded}}) {
			return true
		}
		return false
	})
	check(os.WriteFile("snapshot.json", must(json.Marshal(must(takeSnapshot(ctx, hub)))), 0o600))
	check(syscall.Kill(os.Getpid(), syscall.SIGKILL))
	time.Sleep(time.Minute)
}
