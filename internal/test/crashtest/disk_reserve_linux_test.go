package crashtest_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestDiskReserve_RejectsAllButCritical(t *testing.T) {
	_, err := scheduler.New(scheduler.WithDiskReserve(-1))
	apitest.WantErr(t, "negative reserve", err, scheduler.ErrInvalid)

	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithDiskReserve(1<<60), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		time.Sleep(2 * time.Second) // past the first flush

		_, err := apitest.Echo.Enqueue(t.Context(), s, "")
		apitest.WantErr(t, "Enqueue", err, scheduler.ErrOverloaded)
		if _, err := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.Priority(scheduler.Critical)).Wait(t.Context()); err != nil {
			t.Errorf("Critical run: %v", err)
		}
		if h := s.Health(t.Context()); !h.OK || h.Pressure != "red" || !strings.Contains(strings.Join(h.Reasons, ""), "disk space is low") {
			t.Errorf("got %+v, want a healthy node under red disk pressure", h)
		}
	})
}

func TestLongDiskReserve_LeavesSpaceToDrain(t *testing.T) {
	for _, size := range []string{"256m", "400m"} {
		t.Run(size, func(t *testing.T) { fillAndDrain(t, mountTmpfs(t, size)) })
	}
}

// fillAndDrain enqueues runs at full speed until they are rejected, and checks that all finish.
func fillAndDrain(t *testing.T, dir string) {
	t.Helper()
	task := scheduler.NewJob[string]("import")
	batch := slices.Repeat([]string{strings.Repeat("x", 4<<10)}, 100)

	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithFunc(task, func(context.Context, string) error { return nil }))
		var accepted int64
		for {
			_, err := task.EnqueueMany(ctx, s, batch, scheduler.In(10*time.Second))
			if errors.Is(err, scheduler.ErrOverloaded) {
				t.Logf("after %d runs: %v", accepted, err)
				break
			}
			if err != nil {
				t.Fatalf("after %d runs: got %v, want %v", accepted, err, scheduler.ErrOverloaded)
			}
			accepted += int64(len(batch))
		}

		time.Sleep(30 * time.Second)
		if stats, err := s.Stats(ctx); err != nil || stats.Live != 0 || stats.History != accepted {
			t.Errorf("got %d unfinished and %d finished runs, %v; want %d finished", stats.Live, stats.History, err, accepted)
		}
		if h := s.Health(ctx); !h.OK || h.Pressure != "" {
			t.Fatalf("after draining: %q, want a healthy node without backpressure", h.Reasons)
		}
		apitest.Enqueue(t, s, task, "accepted again")
	})
}
