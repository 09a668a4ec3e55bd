package remote_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/worker/remote"
)

// serveHere starts a scheduler without workers in this process, for workers that are others, until the test ends.
func serveHere(t *testing.T, tasks ...string) (s *scheduler.Scheduler, address string) {
	t.Helper()
	s, err := scheduler.New(scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks(tasks...), apitest.Quiet)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	remote.Register(server, s)
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }() // awaited below
	t.Cleanup(func() {
		apitest.Shutdown(t, s)
		server.Stop()
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	return s, listener.Addr().String()
}

// rowRole is what the processes of the tests below do. Both say a line once they have a run of block.
func rowRole(ctx context.Context, as, address string) error {
	die := func() error { return syscall.Kill(os.Getpid(), syscall.SIGKILL) }
	around := scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		switch as {
		case "dies before":
			fmt.Println("has it")
			return die()
		case "dies after":
			return errors.Join(next(ctx), die())
		}
		return next(ctx)
	})
	w, err := remote.NewWorker(remote.Config{Addresses: []string{address}, Name: as}, echos, around,
		scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
			if as == "deadly" {
				fmt.Println("dies of it")
				os.Exit(3)
			}
			woken := make(chan os.Signal, 1)
			signal.Notify(woken, syscall.SIGCONT)
			fmt.Println("holds it")
			if as == "frozen" {
				<-woken
			}
			return 666, nil
		}))
	if err != nil {
		return err
	}
	return w.Run(ctx)
}

// Of the field: a worker was killed with a task in hand, and the task was neither queued nor finished (row 10). It dies before the first line
// of the handler, and after the last one, when nobody has the result yet. [TestProcesses] has the kill in between.
func TestRow10_a_worker_that_is_killed(t *testing.T) {
	for _, as := range []string{"dies before", "dies after"} {
		t.Run(as, func(t *testing.T) {
			t.Parallel()
			ctx := apitest.Within(t)
			s, address := serveHere(t, block.Name(), echo.Name())
			run, err := block.Enqueue(ctx, s, 0, apitest.Exact(0, 3))
			if err != nil {
				t.Fatal(err)
			}
			_ = begin(t, as, address, "").Wait() // it kills itself

			w, err := remote.NewWorker(remote.Config{Addresses: []string{address}, Name: as}, apitest.Quiet,
				scheduler.WithHandler(block, func(context.Context, int) (int, error) { return 7, nil }))
			if err != nil {
				t.Fatal(err)
			}
			working, stop := context.WithCancel(ctx)
			ended := make(chan error, 1)
			go func() { ended <- w.Run(working) }() // awaited below
			if got, err := run.Wait(ctx); got != 7 || err != nil {
				t.Errorf("result: got %d, %v; want that of the second worker", got, err)
			}
			if run := apitest.Get(t, s, run.ID()); run.Attempt != 2 || run.Crashes != 1 {
				t.Errorf("run: got attempt %d and %d crashes, want 2 and 1", run.Attempt, run.Crashes)
			}
			stop()
			if err := <-ended; err != nil {
				t.Error(err)
			}
		})
	}
}

// Of the field: a task took its process down each time, and was tried 32 times although one attempt was allowed (row 16).
func TestRow16_a_run_that_kills_its_worker(t *testing.T) {
	for attempts := range 3 {
		most := attempts + 1
		t.Run(fmt.Sprint(most), func(t *testing.T) {
			t.Parallel()
			ctx := apitest.Within(t)
			s, address := serveHere(t, block.Name(), echo.Name())
			deadly, err := block.Enqueue(ctx, s, 0, apitest.Exact(0, uint32(most)))
			if err != nil {
				t.Fatal(err)
			}
			for range most {
				_ = begin(t, "deadly", address, "").Wait() // it has an end of its own
			}

			// Under its old name it gives back what it had, and goes on with the others.
			w, err := remote.NewWorker(remote.Config{Addresses: []string{address}, Name: "deadly"}, echos, apitest.Quiet)
			if err != nil {
				t.Fatal(err)
			}
			working, stop := context.WithCancel(ctx)
			ended := make(chan error, 1)
			go func() { ended <- w.Run(working) }() // awaited below
			if _, err := deadly.Wait(ctx); !errors.Is(err, scheduler.ErrWorkerLost) {
				t.Errorf("the deadly run: got %v, want ErrWorkerLost", err)
			}
			if run := apitest.Get(t, s, deadly.ID()); run.Attempt != most {
				t.Errorf("it was attempted %d times, want %d", run.Attempt, most)
			}
			healthy, err := echo.EnqueueMany(ctx, s, []string{"a", "b", "c"})
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range healthy {
				if _, err := f.Wait(ctx); err != nil {
					t.Error(err)
				}
			}
			stop()
			if err := <-ended; err != nil {
				t.Error(err)
			}
		})
	}
}

// Of the field: a worker that was frozen for longer than its lease woke, and spoiled what others had done meanwhile (row 11).
func TestRow11_a_worker_that_freezes(t *testing.T) {
	if thorough.Rounds(t, 0, 1) == 0 {
		t.Skip("ESCAPEMENT_THOROUGH is not set; it takes a quarter of a minute")
	}
	t.Parallel()
	ctx := apitest.Within(t)
	s, address := serveHere(t, block.Name())
	run, err := block.Enqueue(ctx, s, 0, apitest.Exact(0, 5))
	if err != nil {
		t.Fatal(err)
	}
	frozen := begin(t, "frozen", address, "")
	if err := frozen.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}

	started, finish := make(chan int), make(chan struct{})
	w, err := remote.NewWorker(remote.Config{Addresses: []string{address}, Name: "second"}, apitest.Quiet,
		scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
			started <- scheduler.Current(ctx).Attempt()
			<-finish
			return 7, nil
		}))
	if err != nil {
		t.Fatal(err)
	}
	working, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- w.Run(working) }() // awaited below
	if got := <-started; got != 2 {
		t.Errorf("attempt %d, want 2", got)
	}

	// The first one wakes, and reports before the second is done. That does not count.
	if err := frozen.Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	for attached := 0; attached < 2; {
		attached = 0
		all, err := s.Workers(ctx)
		if err != nil {
			t.Fatal(err)
		}
		for _, w := range all {
			if w.Connected {
				attached++
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
	close(finish)
	if got, err := run.Wait(ctx); got != 7 || err != nil {
		t.Errorf("result: got %d, %v; want that of the second worker", got, err)
	}
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// Of the field: an output that was over the limit of the transport took agent and server down (row 20).
func TestRow20_sizes(t *testing.T) {
	const limit = 256 << 10
	inWorld(t, func(t *testing.T, w *world) {
		var attempts atomic.Int32
		size := scheduler.NewTask[int, string]("size", apitest.Exact(0, 2))
		w.work(w.config("worker"), scheduler.WithHandler(size, func(_ context.Context, n int) (string, error) {
			if n < 0 && attempts.Add(1) == 1 {
				return "", errors.New(strings.Repeat("x", -n))
			}
			return strings.Repeat("x", max(n, 0)), nil
		}))
		for _, n := range []int{limit - 2, limit - 1, 100 * limit} { // two quotes belong to it
			run, err := w.s.Await(w.soon(time.Minute), apitest.Enqueue(t, w.s, size, n).ID())
			fits := n+2 <= limit
			if err != nil || fits != (run.State == scheduler.Succeeded) || !fits && (run.Attempt != 1 || !strings.Contains(run.Error, "WithMaxPayload")) {
				t.Errorf("a result of %d bytes: got %v after attempt %d, %q, %v", n+2, run.State, run.Attempt, run.Error, err)
			}
		}
		for _, n := range []int{2 << 10, 1 << 20, 64 << 20} {
			attempts.Store(0)
			run, err := w.s.Await(w.soon(time.Minute), apitest.Enqueue(t, w.s, size, -n).ID())
			if err != nil || run.State != scheduler.Succeeded || len(run.Attempts) != 1 || len(run.Attempts[0].Error) > 8<<10 {
				t.Errorf("an error of %d bytes: got %v with %d failures, %v", n, run.State, len(run.Attempts), err)
			}
		}
	})
}
