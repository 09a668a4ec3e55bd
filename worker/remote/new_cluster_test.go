package remote_test

import (
	"bytes"
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// startOn starts node a on a data directory, and returns a function that stops it.
func (w *fixture) startOn(dir string) (stop func()) {
	w.t.Helper()
	s := apitest.Start(w.t, scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithDataDir(dir))
	stopServer := w.serve("a", s)
	w.s = s
	return func() {
		stopServer()
		apitest.Shutdown(w.t, s)
	}
}

// An empty node starts its terms, session IDs and fencing tokens over.
func TestWorker_JoinsWipedNode(t *testing.T) {
	for name, restarts := range map[string]int{"same term": 0, "lower term": 2} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, dir := &fixture{t: t, net: newNetwork()}, t.TempDir()
				for range restarts {
					w.startOn(dir)()
				}
				stop := w.startOn(dir)
				worker := w.startWorker(w.config("worker"), shop(1, "report")...)
				defer worker.stop() //nolint:errcheck // stops it before its node
				result(w, apitest.Enqueue(t, w.s, echo, "before"))
				time.Sleep(time.Second)

				stop()
				w.startOn(t.TempDir())
				time.Sleep(time.Minute)
				apitest.NoError(t, worker.Health())
				wantSchedules(t, w.s, "on the empty node", "report")
				if _, err := apitest.Enqueue(t, w.s, echo, "after").Wait(w.timeout(time.Second)); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// The backup has the worker's session, but an earlier term than the worker has seen.
func TestWorker_JoinsRestoredNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, dir, restored := &fixture{t: t, net: newNetwork()}, t.TempDir(), t.TempDir()
		stop := w.startOn(dir)
		defer w.startWorker(w.config("worker"), echoHandler).stop() //nolint:errcheck // stops it before its node
		var backup bytes.Buffer
		apitest.NoError(t, w.s.Backup(t.Context(), &backup))
		for range 3 {
			stop()
			stop = w.startOn(dir)
			result(w, apitest.Enqueue(t, w.s, echo, "before"))
		}

		stop()
		apitest.NoError(t, scheduler.Restore(restored, &backup, ""))
		w.startOn(restored)
		if _, err := apitest.Enqueue(t, w.s, echo, "after").Wait(w.timeout(time.Minute)); err != nil {
			t.Error(err)
		}
	})
}

func TestWorker_LeavesReusedSessionIDAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{t: t, net: newNetwork()}
		stop := w.startOn(t.TempDir())
		defer w.startWorker(w.config("old"), echoHandler).stop() //nolint:errcheck // stops it before its node
		w.partition("old", "a", true)

		stop()
		w.startOn(t.TempDir())
		handler, starts := countStarts(time.Minute, 0)
		w.startWorker(w.config("new"), handler)
		long := apitest.Enqueue(t, w.s, block, 0)
		w.partition("old", "a", false)

		result(w, long)
		w.wantStartedOnce(long.ID(), starts)
		result(w, apitest.Enqueue(t, w.s, echo, "after"))
	})
}

func TestWorker_AcceptsFenceOfLingeringHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{t: t, net: newNetwork()}
		stop := w.startOn(t.TempDir())
		canceled, release := make(chan error, 1), make(chan struct{})
		worker := w.startWorker(w.config("worker"), echoHandler, scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
			<-ctx.Done()
			canceled <- context.Cause(ctx)
			<-release
			return 0, nil
		}))
		defer worker.stop() //nolint:errcheck // stops it before its node
		defer close(release)
		apitest.Enqueue(t, w.s, block, 0)
		time.Sleep(time.Second)

		stop()
		w.startOn(t.TempDir())
		time.Sleep(5 * time.Second)
		result(w, apitest.Enqueue(t, w.s, echo, "after"))
		apitest.WantErr(t, "handler of the old cluster", <-canceled, scheduler.ErrLeaseLost)
	})
}

func TestWorker_DoesNotRedeclareToSameCluster(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("worker"), shop(1, "report")...)
		apitest.NoError(t, w.s.DeleteSchedule(t.Context(), "report"))

		w.partition("worker", "a", true)
		time.Sleep(time.Minute) // the session expires
		w.partition("worker", "a", false)
		result(w, apitest.Enqueue(t, w.s, echo, "after"))
		wantSchedules(t, w.s, "in the new session")
	})
}
