package remote_test

import (
	"context"
	"errors"
	"fmt"
	"runtime/pprof"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

var (
	fatalTask  = scheduler.NewTask[string, int]("fatal", apitest.ExactBackoff(0, 5))
	fatalBatch = scheduler.NewTask[string, int]("fatal.batch", apitest.ExactBackoff(0, 5))
)

func explode() { panic("boom") }

// runReportingProcess runs a worker, or a node if address is empty, that crashes once the
// task block is executing. The input of fatalTask selects how.
func runReportingProcess(ctx context.Context, address, dir string) error {
	blocked := make(chan struct{})
	crash := func(context.Context) (int, error) {
		<-blocked
		go explode()
		select {}
	}
	opts := []scheduler.Option{
		apitest.Quiet,
		scheduler.WithCrashReports(),
		scheduler.WithHandler(block, func(context.Context, int) (int, error) {
			close(blocked)
			select {}
		}),
		scheduler.WithHandler(fatalTask, func(ctx context.Context, how string) (int, error) {
			switch how {
			case "inline step":
				return scheduler.Step(ctx, "step", crash)
			case "waiting workflow":
				go func() { _, _ = crash(ctx) }()
				return block.Step(ctx, "step", 0).Wait(ctx)
			case "outside":
				pprof.SetGoroutineLabels(context.Background())
			}
			return crash(ctx)
		}),
		scheduler.WithBatch(fatalBatch, 2, time.Minute, func(ctx context.Context, _ []string) ([]int, error) {
			_, err := crash(ctx)
			return nil, err
		}),
	}

	fmt.Println("starting")
	if address == "" {
		s, err := scheduler.New(append(opts, scheduler.WithDataDir(dir))...)
		if err != nil {
			return err
		}
		return s.Run(ctx)
	}
	w, err := remote.NewWorker(remote.Config{Addresses: []string{address}, Dir: dir}, opts...)
	if err != nil {
		return err
	}
	return w.Run(ctx)
}

// crashOnce lets a real process execute the enqueued runs until it crashes, and restarts it
// without their handlers.
func crashOnce(t *testing.T, onWorker bool, enqueue func(*scheduler.Scheduler)) *scheduler.Scheduler {
	dir, tasks := t.TempDir(), []string{block.Name(), fatalTask.Name(), fatalBatch.Name()}
	if !onWorker {
		s := apitest.StartRealTime(t, scheduler.WithDataDir(dir), scheduler.WithTasks(tasks...))
		enqueue(s)
		apitest.Shutdown(t, s)
		awaitCrash(t, "", dir)
		return apitest.StartRealTime(t, scheduler.WithDataDir(dir), scheduler.WithCrashReports())
	}

	s, address := serveTCP(t, tasks...)
	enqueue(s)
	awaitCrash(t, address, dir)
	w := runWorker(t, remote.Config{Addresses: []string{address}, Dir: dir}, echoHandler, scheduler.WithCrashReports())
	t.Cleanup(func() { _ = w.stop() }) // it may still be connecting
	return s
}

func awaitCrash(t *testing.T, address, dir string) {
	cmd := startProcess(t, "reporting", address, dir)
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 2 {
		t.Fatalf("process ended with %v, want a panic", err)
	}
}

func awaitFirstError(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID) string {
	ctx := apitest.Context(t)
	for {
		run, err := s.Get(ctx, id)
		apitest.NoError(t, errors.Join(err, ctx.Err()))
		if len(run.Attempts) > 0 {
			return run.Attempts[0].Error
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func hasProblem(t *testing.T, s *scheduler.Scheduler, kind, text string) bool {
	return slices.ContainsFunc(s.Health(t.Context()).Problems, func(p scheduler.HealthProblem) bool {
		return p.Kind == kind && strings.Contains(p.Reason, text)
	})
}

func TestLongCrashReports_NameCulpritAtFirstCrash(t *testing.T) {
	const culprit = "this run crashed the process: panic: boom\n\ngoroutine "
	for how, want := range map[string]struct{ text, problem string }{
		"goroutine":        {culprit, "task_crashing"},
		"inline step":      {culprit, "task_crashing"},
		"waiting workflow": {culprit, "task_crashing"},
		"batch":            {"a batch of this task crashed the process: panic: boom", "task_crashing"},
		"outside":          {"crashed outside any run", "process_crashed"},
	} {
		for _, onWorker := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/worker=%t", how, onWorker), func(t *testing.T) {
				var fatal, healthy scheduler.RunID
				s := crashOnce(t, onWorker, func(s *scheduler.Scheduler) {
					task := fatalTask
					if how == "batch" {
						task = fatalBatch
						apitest.Enqueue(t, s, task, how)
					}
					fatal = apitest.Enqueue(t, s, task, how).ID()
					if how != "waiting workflow" {
						healthy = apitest.Enqueue(t, s, block, 0).ID()
					}
				})

				if got := awaitFirstError(t, s, fatal); !strings.Contains(got, want.text) {
					t.Errorf("error = %q, want %q", got, want.text)
				}
				if how == "waiting workflow" {
					healthy = apitest.Steps(t, s, fatal)["step"].ID
				}
				if got := awaitFirstError(t, s, healthy); !strings.Contains(got, "crashed") || strings.Contains(got, "boom") {
					t.Errorf("healthy run's error = %q, want the cause without the panic", got)
				}
				if !hasProblem(t, s, want.problem, "panic: boom (remote_test.explode at") || hasProblem(t, s, "task_crashing", `"block"`) {
					t.Errorf("problems = %+v, want %s with the panic", s.Health(t.Context()).Problems, want.problem)
				}
			})
		}
	}
}

func TestProtocol_UnusableExitDoesNotKeepWorkerOut(t *testing.T) {
	for name, c := range map[string]struct {
		level  uint16
		change func(*pb.ProcessExit)
		stored bool
	}{
		"valid":           {store.Level5, func(*pb.ProcessExit) {}, true},
		"level 4":         {store.Level4, func(*pb.ProcessExit) {}, false},
		"another cluster": {store.Level5, func(e *pb.ProcessExit) { e.Cluster = "restored" }, false},
		"future session":  {store.Level5, func(e *pb.ProcessExit) { e.Session = 99 }, false},
		"node's session":  {store.Level5, func(e *pb.ProcessExit) { e.Session = 1 }, false},
		"unknown cause":   {store.Level5, func(e *pb.ProcessExit) { e.Cause = 257 }, false},
		"short run ID":    {store.Level5, func(e *pb.ProcessExit) { e.Run = []byte{1} }, false},
		"forbidden task":  {store.Level5, func(e *pb.ProcessExit) { e.Task = "payroll" }, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &fixture{t: t, net: newNetwork(), s: apitest.Start(t, apitest.WithMaxLevel(c.level))}
				w.serve("node", w.s, remote.Authorize(func(_ context.Context, a remote.Access) error {
					if slices.Contains(a.Tasks, "payroll") {
						return errors.New("forbidden")
					}
					return nil
				}))
				client := w.rawClient("worker", "node")
				first, err := client.Open(t.Context(), &pb.OpenRequest{Name: "w", Process: 1})
				apitest.NoError(t, err)

				exit := &pb.ProcessExit{Cluster: first.Cluster, Session: first.Session, Cause: uint32(store.ExitCrash), Task: "t", Queue: "q"}
				c.change(exit)
				_, err = client.Open(t.Context(), &pb.OpenRequest{Name: "w", Process: 2, PreviousExit: exit})
				apitest.NoError(t, err)
				apitest.WantEqual(t, "task named", hasProblem(t, w.s, "task_crashing", ""), c.stored)
			})
		})
	}
}
