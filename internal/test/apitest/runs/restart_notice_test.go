package runs_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var longExport = scheduler.NewJob[int]("export", scheduler.Preemptible())

func untilInterrupted(ctx context.Context, _ int) error {
	<-ctx.Done()
	return context.Cause(ctx)
}

func wantRestartNotice(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID, want bool) {
	t.Helper()
	time.Sleep(time.Minute) // for the periodic check
	var notices []string
	for _, p := range s.Health(t.Context()).Problems {
		if p.Kind == "task_restarting" {
			notices = append(notices, p.Severity+" "+p.Subject)
		}
	}
	why, err := s.Explain(t.Context(), id)
	apitest.NoError(t, err)
	apitest.WantEqual(t, "note in "+why.Reason, strings.Contains(why.Reason, "deploys have restarted it 3 times"), want)
	if want {
		apitest.WantLines(t, "notices", notices, "info export")
	} else {
		apitest.WantLines(t, "notices", notices)
	}
}

func TestLongRestartNotice_FollowsDeploysWithoutProgress(t *testing.T) {
	for name, c := range map[string]struct {
		progress func(context.Context) error
		want     bool
	}{
		"none":                 {func(context.Context) error { return nil }, true},
		"advancing checkpoint": {func(ctx context.Context) error { return scheduler.Current(ctx).Checkpoint(time.Now()) }, false},
		"steps":                {func(ctx context.Context) error { return scheduler.Sleep(ctx, "first", time.Second) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithFunc(longExport, func(ctx context.Context, in int) error {
					if err := c.progress(ctx); err != nil {
						return err
					}
					return untilInterrupted(ctx, in)
				})}
				s := apitest.Start(t, opts...)
				id := apitest.Enqueue(t, s, longExport, 0).ID()
				for range 3 {
					wantRestartNotice(t, s, id, false)
					ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
					t.Log("shutdown:", s.Shutdown(ctx)) // it may report the interrupted run
					cancel()
					s = apitest.Start(t, opts...)
				}
				wantRestartNotice(t, s, id, c.want)

				apitest.NoError(t, s.Cancel(t.Context(), id))
				wantRestartNotice(t, s, id, false)
			})
		})
	}
}

func TestLongRestartNotice_IgnoresPreemptions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithFunc(longExport, untilInterrupted), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		id := apitest.Enqueue(t, s, longExport, 0).ID()
		for range 3 {
			time.Sleep(time.Minute)
			apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, "", scheduler.Priority(scheduler.Critical)))
		}
		wantRestartNotice(t, s, id, false)
		apitest.WantEqual(t, "interrupts", apitest.Get(t, s, id).Interrupts, 3)
		apitest.NoError(t, s.Cancel(t.Context(), id))
	})
}
