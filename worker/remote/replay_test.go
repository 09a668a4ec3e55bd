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

// Two workers have one slot each, and one of them is lost for some minutes. Runs that begin meanwhile have to wait for the other one, in the replay
// too.
func TestReplay_has_as_many_workers_as_there_were(t *testing.T) {
	file := filepath.Join(t.TempDir(), "night.log")
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, net: newNetwork()}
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
		w.work(w.config("first"), slow, scheduler.WithConcurrency(1))
		w.work(w.config("second"), slow, scheduler.WithConcurrency(1))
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
		w.cut("first", "a", true)
		time.Sleep(time.Minute)
		some()
		w.cut("first", "a", false)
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
		t.Errorf("%d runs have not ended, %v", stats.Live, err)
	}
}
