package runs_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

const leaverName = "Acme, Inc."

var (
	forLeaver   = scheduler.ForTenant(leaverName)
	rarely      = scheduler.Every(apitest.Year)
	withCleanup = scheduler.NewJob[string]("with-cleanup") // waits forever, and then runs slowCleanup
	slowCleanup = scheduler.NewJob[string]("slow-cleanup") // takes a minute
)

func cleanupHandlers(cleaned *atomic.Int64) []scheduler.Option {
	return new(erasureApp).options(
		scheduler.WithFunc(withCleanup, func(ctx context.Context, in string) error {
			slowCleanup.Step(ctx, "clean", in, scheduler.Finally())
			return apitest.ErrOf(answer.Receive(ctx, "answer").Wait(ctx))
		}),
		scheduler.WithFunc(slowCleanup, func(ctx context.Context, _ string) error {
			time.Sleep(time.Minute)
			if ctx.Err() == nil {
				cleaned.Add(1)
			}
			return nil
		}),
	)
}

func remainingKinds(e scheduler.Erasure) (kinds []string) {
	for _, l := range e.Remaining {
		kinds = append(kinds, l.Kind)
	}
	return kinds
}

func setSchedule(t *testing.T, s *scheduler.Scheduler, id, in string, opts ...scheduler.RunOption) {
	t.Helper()
	apitest.NoError(t, s.Schedule(t.Context(), id, rarely, plain.With(in, opts...)))
	time.Sleep(time.Second)
}

func countVersions(t *testing.T, s *scheduler.Scheduler, id string) int {
	t.Helper()
	return len(apitest.Collect(t, s.ScheduleVersions(t.Context(), id)))
}

func TestLongEraseTenant_LeavesNothingInAnyNodesFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cleaned atomic.Int64
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return cleanupHandlers(&cleaned) })
		ctx, s := t.Context(), c.Nodes["a"]
		if c.Leader() == "a" {
			s = c.Nodes["b"]
		}

		kept := finish(t, s, plain, "other", scheduler.ForTenant("Acme"))
		finish(t, s, outer, "fail "+marker, forLeaver)
		apitest.Enqueue(t, s, plain, marker, forLeaver, scheduler.In(time.Hour))
		apitest.Enqueue(t, s, withCleanup, marker, forLeaver)
		for _, id := range []string{"live", "moved", "reused", "bulk"} {
			setSchedule(t, s, id, marker, forLeaver)
		}
		setSchedule(t, s, "moved", "other", scheduler.ForTenant("Acme"))
		apitest.NoError(t, s.DeleteSchedule(ctx, "reused"))
		setSchedule(t, s, "reused", "other")
		operation := scheduler.NewRunID()
		apitest.NoError(t, apitest.ErrOf(s.DeleteSchedules(scheduler.AsOperation(ctx, operation), scheduler.ScheduleFilter{Prefix: "bulk"})))
		apitest.NoError(t, s.SetTenant(ctx, leaverName, scheduler.Tenant{Limit: 3}))
		apitest.NoError(t, s.PauseTenant(ctx, leaverName))
		for _, dir := range c.Dirs {
			wantStored(t, dir)
		}

		want := scheduler.Erasure{Schedules: 1, Versions: 4, Canceled: 2, Runs: 3, Settings: true}
		preview, err := s.PreviewErasure(ctx, leaverName)
		apitest.NoError(t, err)
		apitest.WantEqual(t, "preview", preview, want)
		for range 2 {
			erased, err := s.EraseTenant(ctx, leaverName)
			apitest.NoError(t, err)
			apitest.WantEqual(t, "erasure", erased, want)
			want = scheduler.Erasure{}
		}
		apitest.WantEqual(t, "completed cleanup steps", cleaned.Load(), 1)
		apitest.WantErr(t, "UndoSchedules", apitest.ErrOf(s.UndoSchedules(ctx, operation)), scheduler.ErrNotFound)
		apitest.WantErr(t, "PauseTenant", s.PauseTenant(ctx, leaverName), scheduler.ErrNotFound)

		apitest.NoError(t, s.Purge(ctx))
		for id, node := range c.Nodes {
			wantErased(t, node, c.Dirs[id])
			apitest.WantState(t, node, kept, scheduler.Succeeded)
			apitest.WantEqual(t, "versions of the other tenants", countVersions(t, node, "moved")+countVersions(t, node, "reused"), 2)
		}
	})
}

func TestEraseTenant_ListsWhatRemains(t *testing.T) {
	fanOut := scheduler.NewJob[string]("fan-out")
	for kind, c := range map[string]struct {
		option  scheduler.Option
		prepare func(*testing.T, *scheduler.Scheduler)
	}{
		"declared_schedule": {option: scheduler.WithSchedule("declared", rarely, plain.With("", forLeaver))},
		"declared_settings": {option: scheduler.WithTenant(leaverName, scheduler.Tenant{Limit: 1})},
		"inherited_settings": {prepare: func(t *testing.T, s *scheduler.Scheduler) {
			t.Helper()
			apitest.NoError(t, s.SetTenant(t.Context(), leaverName, scheduler.Tenant{Limit: 1}))
			apitest.NoError(t, s.SetTenant(t.Context(), "heir", scheduler.Tenant{Like: leaverName}))
		}},
		"canary": {prepare: func(t *testing.T, s *scheduler.Scheduler) {
			t.Helper()
			setSchedule(t, s, "shared", "other")
			apitest.NoError(t, s.Schedule(t.Context(), "shared", rarely, plain.With("", forLeaver), scheduler.Canary{Share: 0.5}))
		}},
		"foreign_step": {
			option: scheduler.WithFunc(fanOut, func(ctx context.Context, in string) error {
				return apitest.ErrOf(plain.Step(ctx, "customer", in, forLeaver).Wait(ctx))
			}),
			prepare: func(t *testing.T, s *scheduler.Scheduler) {
				t.Helper()
				apitest.Wait(t, apitest.Enqueue(t, s, fanOut, ""))
			},
		},
		"unfinished": {prepare: func(t *testing.T, s *scheduler.Scheduler) {
			t.Helper()
			apitest.Enqueue(t, s, withCleanup, "", forLeaver)
			time.Sleep(time.Second)
		}},
	} {
		t.Run(kind, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				opts := cleanupHandlers(new(atomic.Int64))
				if c.option != nil {
					opts = append(opts, c.option)
				}
				s := apitest.Start(t, opts...)
				if c.prepare != nil {
					c.prepare(t, s)
				}

				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				erased, err := s.EraseTenant(ctx, leaverName)
				apitest.WantErr(t, "EraseTenant", err, scheduler.ErrConflict)
				apitest.WantEqual(t, "remaining", remainingKinds(erased), []string{kind})
				apitest.WantEqual(t, "waited", ctx.Err() != nil, kind == "unfinished")
				time.Sleep(time.Minute)
			})
		})
	}
}

func TestEraseTenant_FindsStepsOfSharedSchedules(t *testing.T) {
	ofLeaver := scheduler.NewTask[string, string]("of-leaver", forLeaver)
	for name, step := range map[string]string{
		"own option":     fmt.Sprintf(`"task": "echo", "tenant": %q`, leaverName),
		"task's default": `"task": "of-leaver"`,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx := t.Context()
				s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithHandler(ofLeaver, apitest.Echoes))
				define := func(id, step string) {
					apitest.NoError(t, s.DefineSchedule(ctx, id, 0, []byte(`{"cron": "@yearly", "steps": [{"name": "a", "input": "x", `+step+`}]}`)))
				}
				erase := func(want ...string) scheduler.Erasure {
					t.Helper()
					result, err := s.EraseTenant(ctx, leaverName)
					apitest.WantEqual(t, "remaining", remainingKinds(result), want)
					apitest.WantEqual(t, "success", err == nil, len(want) == 0)
					return result
				}
				define("shared", step)
				define("unrelated", `"task": "echo", "tenant": "other"`)
				define("unrelated", `"task": "echo"`)
				apitest.NoError(t, s.SetTenant(ctx, leaverName, scheduler.Tenant{Limit: 1}))
				apitest.WantEqual(t, "settings deleted", erase("schedule_step").Settings, false)

				// A run that has not started has a copy of the steps.
				apitest.NoError(t, s.PauseQueue(ctx, scheduler.DefaultQueue))
				run, err := s.RunNow(ctx, "shared")
				apitest.NoError(t, err)
				define("shared", `"task": "echo"`)
				erase("foreign_step")

				apitest.NoError(t, s.Cancel(ctx, run))
				erase("foreign_step")
				apitest.NoError(t, s.DeleteRun(ctx, run))
				erase()
				apitest.WantEqual(t, "versions of the shared schedule", countVersions(t, s, "shared"), 1)
				apitest.WantEqual(t, "versions of another", countVersions(t, s, "unrelated"), 2)
			})
		})
	}
}

func TestEraseTenant_ErasesAScheduleOnceItIsNoLongerDeclared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, new(erasureApp).options(scheduler.WithDataDir(dir), scheduler.WithSchedule("digest", rarely, plain.With(marker, forLeaver)))...)
		apitest.WantErr(t, "EraseTenant", apitest.ErrOf(s.EraseTenant(t.Context(), leaverName)), scheduler.ErrConflict)
		apitest.WantEqual(t, "versions", countVersions(t, s, "digest"), 1)

		apitest.NoError(t, s.DeleteSchedule(t.Context(), "digest"))
		apitest.NoError(t, apitest.ErrOf(s.EraseTenant(t.Context(), leaverName)))
		time.Sleep(day) // without a call of Purge
		wantErased(t, s, dir)
	})
}

func TestEraseTenant_ErasesSchedulesThatFollowedTheirTaskToTheTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, dir := t.Context(), t.TempDir()
		start := func(task scheduler.Task[string, string]) *scheduler.Scheduler {
			return apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithHandler(task, func(context.Context, string) (string, error) { return "", nil }))
		}
		export := scheduler.NewTask[string, string]("export")
		s := start(export)
		for _, id := range []string{"live", "bulk"} {
			apitest.NoError(t, s.Schedule(ctx, id, rarely, export.With(marker)))
		}
		apitest.NoError(t, s.Schedule(ctx, "kept", rarely, export.With("other", scheduler.ForTenant("Acme"))))
		operation := scheduler.NewRunID()
		apitest.NoError(t, apitest.ErrOf(s.DeleteSchedules(scheduler.AsOperation(ctx, operation), scheduler.ScheduleFilter{Prefix: "bulk"})))
		apitest.Shutdown(t, s)

		s = start(scheduler.NewTask[string, string]("export", forLeaver))
		time.Sleep(time.Minute)
		erased, err := s.EraseTenant(ctx, leaverName)
		apitest.NoError(t, err)
		apitest.WantEqual(t, "erasure", erased, scheduler.Erasure{Schedules: 1, Versions: 2})
		apitest.WantErr(t, "UndoSchedules", apitest.ErrOf(s.UndoSchedules(ctx, operation)), scheduler.ErrNotFound)
		apitest.NoError(t, s.Purge(ctx))
		wantErased(t, s, dir)
		apitest.WantEqual(t, "versions of the other tenant", countVersions(t, s, "kept"), 1)
	})
}

func TestEraseTenant_RejectsNamesOfNoSingleTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, new(erasureApp).options()...)
		id := finish(t, s, plain, "no tenant")
		for _, name := range []string{"", scheduler.AnyTenant} {
			apitest.WantErr(t, "EraseTenant", apitest.ErrOf(s.EraseTenant(t.Context(), name)), scheduler.ErrInvalid)
			apitest.WantErr(t, "PreviewErasure", apitest.ErrOf(s.PreviewErasure(t.Context(), name)), scheduler.ErrInvalid)
		}
		apitest.WantState(t, s, id, scheduler.Succeeded)
	})
}

// The ID is reused at level 6, so that an upgrade must find what that level left.
func TestPurgeSchedules_ErasesInputsUnderAReusedID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, new(erasureApp).options(scheduler.WithDataDir(dir), apitest.WithMaxLevel(store.Level6))...)
		setSchedule(t, s, "edited", "first")
		setSchedule(t, s, "edited", "second")
		apitest.NoError(t, s.PurgeSchedules(t.Context()))

		setSchedule(t, s, "digest", marker)
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "digest"))
		setSchedule(t, s, "digest", "first")
		setSchedule(t, s, "digest", "second")
		apitest.WantErr(t, "PurgeSchedules at level 6", s.PurgeSchedules(t.Context()), scheduler.ErrFormatLevel)
		apitest.Shutdown(t, s)

		s = apitest.Start(t, new(erasureApp).options(scheduler.WithDataDir(dir))...)
		time.Sleep(time.Minute)
		apitest.NoError(t, s.PurgeSchedules(t.Context()))
		wantErased(t, s, dir)
		apitest.WantEqual(t, "versions", []int{countVersions(t, s, "digest"), countVersions(t, s, "edited")}, []int{2, 2})
	})
}

func TestPurge_LateCheckpointIsNotStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, dir, release := t.Context(), t.TempDir(), make(chan struct{})
		saved := make(chan error, 1)
		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks(plain.Name()))
		partition := remotetest.StartWorker(t, s, scheduler.WithHandler(plain, func(ctx context.Context, in string) (string, error) {
			<-release
			saved <- scheduler.Current(ctx).Checkpoint(in)
			return "", nil
		}))
		apitest.Enqueue(t, s, plain, marker, forLeaver)
		time.Sleep(time.Second)
		partition(true) // the worker misses the cancellation
		err := errors.Join(apitest.ErrOf(s.EraseTenant(ctx, leaverName)), s.Purge(ctx))

		close(release)
		apitest.NoError(t, err)
		time.Sleep(time.Second)
		partition(false)
		time.Sleep(time.Minute)
		if err := <-saved; err == nil {
			t.Error("the late checkpoint succeeded")
		}
		wantErased(t, s, dir)
	})
}

func TestPurge_LateWritesOfLocalHandlerAreNotStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, dir, release := t.Context(), t.TempDir(), make(chan struct{})
		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithHandler(plain, func(ctx context.Context, in string) (string, error) {
			<-release
			scheduler.Current(ctx).Logger().Info("stopping", "input", in)
			return "", scheduler.Current(ctx).Checkpoint(in)
		}))
		apitest.Enqueue(t, s, plain, marker, forLeaver)
		time.Sleep(time.Second)
		err := errors.Join(apitest.ErrOf(s.EraseTenant(ctx, leaverName)), s.Purge(ctx))

		close(release)
		apitest.NoError(t, err)
		time.Sleep(time.Minute)
		wantErased(t, s, dir)
	})
}
