package runs_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// atBothLevels runs f at level 9, and at the current level, where the correction applies.
func atBothLevels(t *testing.T, f func(t *testing.T, level scheduler.Option, corrected bool)) {
	t.Helper()
	for _, level := range []uint16{store.Level9, store.FormatLevel} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { f(t, apitest.WithMaxLevel(level), level > store.Level9) })
		})
	}
}

func TestLongRetention_RestartsOnlyForTheChangedRun(t *testing.T) {
	for name, change := range map[string]func(*testing.T, *scheduler.Scheduler, scheduler.Run) error{
		"ChangeRuns": func(t *testing.T, s *scheduler.Scheduler, r scheduler.Run) error {
			t.Helper()
			f := scheduler.RunFilter{Tasks: []string{r.Task}, Tenants: []string{r.Tenant}}
			return apitest.ErrOf(s.ChangeRuns(t.Context(), f, scheduler.Timeout(time.Minute)))
		},
		"Resolve": func(t *testing.T, s *scheduler.Scheduler, r scheduler.Run) error {
			t.Helper()
			return apitest.ErrOf(s.Resolve(t.Context(), r.ID, "done"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			atBothLevels(t, func(t *testing.T, level scheduler.Option, corrected bool) {
				t.Helper()
				opts := new(erasureApp).options(level, scheduler.WithDataDir(t.TempDir()), scheduler.WithRetention(scheduler.Retention{MaxAge: 10 * time.Hour}))
				s := apitest.Start(t, opts...)
				early, late := finish(t, s, plain, "fail", scheduler.ForTenant("early")), finish(t, s, outer, "fail", scheduler.ForTenant("late"))
				bystanders := []scheduler.RunID{finish(t, s, plain, "fail"), finish(t, s, plain, "")}
				steps := len(apitest.Steps(t, s, late))

				time.Sleep(4 * time.Hour)
				apitest.NoError(t, change(t, s, apitest.Get(t, s, early)))
				apitest.Shutdown(t, s)
				s = apitest.Start(t, opts...)
				time.Sleep(4 * time.Hour)
				apitest.NoError(t, change(t, s, apitest.Get(t, s, late)))

				time.Sleep(4 * time.Hour)
				apitest.WantEqual(t, "a bystander is kept", exists(t, s, bystanders[0]) || exists(t, s, bystanders[1]), !corrected)
				apitest.WantEqual(t, "the first changed run is kept", exists(t, s, early), true)
				time.Sleep(4 * time.Hour)
				apitest.WantEqual(t, "the first changed run is kept longer", exists(t, s, early), !corrected)
				apitest.WantEqual(t, "steps of the second", len(apitest.Steps(t, s, late)), steps)
				time.Sleep(4 * time.Hour)
				apitest.WantEqual(t, "the second is kept", exists(t, s, late), false)
			})
		})
	}
}

func TestLongLogs_OmitDeletedRunWithSameID(t *testing.T) {
	for name, remove := range map[string]func(*testing.T, *scheduler.Scheduler, scheduler.RunID){
		"deleted": func(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID) {
			t.Helper()
			apitest.NoError(t, s.DeleteRun(t.Context(), id))
		},
		"expired": func(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID) {
			t.Helper()
			for exists(t, s, id) {
				time.Sleep(20 * time.Second)
				finish(t, s, plain, "fail") // an idle leader checks retention only hourly
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			atBothLevels(t, func(t *testing.T, level scheduler.Option, corrected bool) {
				t.Helper()
				dir := t.TempDir()
				app := new(erasureApp)
				s := apitest.Start(t, app.options(level, scheduler.WithDataDir(dir), scheduler.WithRetention(scheduler.Retention{MaxAge: time.Minute, FailedMaxAge: day}))...)
				id := finish(t, s, plain, marker)
				remove(t, s, id)
				finish(t, s, plain, "fail again", scheduler.WithID(id))
				app.fixed.Store(true)
				apitest.NoError(t, s.RetryNow(t.Context(), id))
				time.Sleep(time.Second)

				want := []bool{true, false, false}
				if corrected {
					want = want[1:]
				}
				for _, f := range []scheduler.LogFilter{{}, {Last: 10}, {Follow: true}} {
					var marked []bool
					for _, line := range apitest.Collect(t, s.Logs(t.Context(), id, f)) {
						marked = append(marked, strings.Contains(line.Text, marker))
					}
					apitest.WantEqual(t, fmt.Sprintf("lines of the deleted run in %+v", f), marked, want)
				}

				apitest.NoError(t, s.Purge(t.Context()))
				files, _ := scan(t, dir)
				apitest.WantEqual(t, "files have the deleted log", len(files) > 0, !corrected)
				apitest.WantEqual(t, "lines after a purge", len(apitest.Collect(t, s.Logs(t.Context(), id, scheduler.LogFilter{}))), len(want))
			})
		})
	}
}

func TestLongRunNow_RepeatReturnsItsRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		app := new(erasureApp)
		s := apitest.Start(t, app.options()...)
		apitest.NoError(t, scheduler.SchedulesOf(s).Set(t.Context(), "report", scheduler.Every(day), plain.With("")))
		edit := reconcile.Edit{ID: "report", Run: store.RunID(scheduler.NewRunID())}
		send := func() {
			t.Helper()
			results, err := apitest.Root.Reconciler(s).Manager(nil).Apply(t.Context(), reconcile.Run, []reconcile.Edit{edit})
			apitest.NoError(t, err)
			apitest.NoError(t, results[0].Err)
			time.Sleep(time.Second)
			apitest.WantEqual(t, "calls", app.calls.Load(), 1)
		}
		send()
		send()

		// The state machine forgets the IDs of older runs.
		sent := apitest.Root.Node(s).Replica.Meta().Index
		later := slices.Repeat([]scheduler.Call{plain.With("", scheduler.In(day))}, 10_000)
		for apitest.Root.Node(s).Replica.Meta().Forgotten <= sent {
			apitest.NoError(t, apitest.ErrOf(s.EnqueueMany(t.Context(), later)))
		}
		send()

		apitest.NoError(t, s.DeleteSchedule(t.Context(), "report"))
		send()
	})
}
