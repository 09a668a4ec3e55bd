package runs_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
)

func TestHealth_ReportsUnresponsiveDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := sim.NewDisk(1, time.Millisecond, 0)
		mount := disk.Mount()
		s, err := scheduler.New(
			scheduler.WithNodeID("a"),
			apitest.WithDisk(mount.OpenLog, func() (replica.Storage, error) { return mount.OpenStorage(nil), nil }),
			scheduler.WithTasks("later"),
		)
		if err != nil {
			t.Fatal(err)
		}
		apitest.NoError(t, s.Start(t.Context()))
		later := scheduler.NewTask[int, int]("later")

		disk.Hang(true)
		blocked := make(chan error, 1)
		go func() {
			_, err := later.Enqueue(t.Context(), s, 1)
			blocked <- err
		}()
		time.Sleep(10 * time.Second)
		h := s.Health(t.Context())
		if h.OK || h.Role != "stopped" || h.Leader != "" || len(h.Reasons) != 1 || !strings.Contains(h.Reasons[0], "disk is unresponsive") {
			t.Errorf("Health = %+v, want stopped with an unresponsive disk", h)
		}
		apitest.WantErr(t, "Enqueue", apitest.ErrOf(later.Enqueue(t.Context(), s, 2)), scheduler.ErrStorage)

		disk.Hang(false)
		if err := <-blocked; err != nil {
			t.Errorf("blocked Enqueue: %v", err)
		}
		time.Sleep(10 * time.Second)
		if h := s.Health(t.Context()); !h.OK || h.Role != "leader" {
			t.Errorf("Health after recovery = %+v, want a healthy leader", h)
		}
		if err := s.Shutdown(t.Context()); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Minute) // raft leaves timers behind
	})
}

func TestHealth_ReportsHandlerIgnoringCancellation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		s := apitest.Start(t, scheduler.WithHandler(apitest.Block, func(ctx context.Context, n int) (int, error) { return handle(context.WithoutCancel(ctx), n) }))
		f := apitest.Enqueue(t, s, apitest.Block, 1, scheduler.Timeout(time.Minute))
		time.Sleep(time.Minute + time.Second)
		if got := s.Health(t.Context()).Reasons; len(got) != 0 {
			t.Errorf("reasons 1s after the timeout = %q, want none", got)
		}
		time.Sleep(time.Minute)
		want := fmt.Sprintf(`handler of task "block" is ignoring context cancellation (run %v, since 2000-01-01 00:00 UTC); see the log for its stack trace`, f.ID())
		apitest.WantLines(t, "reasons", s.Health(t.Context()).Reasons, want)
		close(release)
		synctest.Wait()
		apitest.WantLines(t, "reasons after the handler returned", s.Health(t.Context()).Reasons)
	})
}
