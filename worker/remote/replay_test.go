package remote_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// One of two single-slot workers is partitioned for a while. The replay must
// reproduce the resulting queueing.
func TestLongReplay_ReproducesWorkerCapacity(t *testing.T) {
	file := filepath.Join(t.TempDir(), "night.log")
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{t: t, net: newNetwork()}
		w.s = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithDataDir(t.TempDir()), scheduler.WithBackups(t.TempDir(), 24*time.Hour, 1))
		w.serve("a", w.s)
		slow := scheduler.WithHandler(echo, func(ctx context.Context, in string) (string, error) {
			select {
			case <-time.After(4 * time.Second):
				return in, nil
			case <-ctx.Done():
				return "", ctx.Err()
			}
		})
		w.startWorker(w.config("first"), slow, scheduler.WithConcurrency(1))
		w.startWorker(w.config("second"), slow, scheduler.WithConcurrency(1))
		time.Sleep(3 * time.Second)
		from := time.Now()

		some := func() {
			for range 6 {
				apitest.Enqueue(t, w.s, echo, "")
			}
			time.Sleep(time.Minute)
		}
		some()
		apitest.Enqueue(t, w.s, echo, "")
		apitest.Enqueue(t, w.s, echo, "")
		time.Sleep(time.Second)
		w.partition("first", "a", true)
		time.Sleep(time.Minute)
		some()
		w.partition("first", "a", false)
		time.Sleep(time.Minute)
		some()

		f, err := os.Create(file)
		if err == nil {
			err = errors.Join(w.s.Export(t.Context(), f, from, time.Time{}), f.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	})

	then, changed := schedulertest.Replay(t, file, apitest.Quiet)
	for _, d := range changed {
		t.Error(d)
	}
	if stats, err := then.Stats(t.Context()); err != nil || stats.Live > 0 {
		t.Errorf("unfinished runs = %d, %v; want 0", stats.Live, err)
	}
}
