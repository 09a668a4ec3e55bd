package effects_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	debit       = scheduler.NewJob[int]("debit", scheduler.Timeout(time.Minute))
	handleDebit = scheduler.WithFunc(debit, func(context.Context, int) error { return nil })
)

// A deploy starts a release that declares a value, checks the stored one, and may edit it.
type deploy struct {
	generation           uint64
	edition              bool
	declared, want, edit string
}

func declarePause(state string, opts ...scheduler.ScheduleOption) scheduler.Option {
	if state == "paused" {
		opts = append(opts, scheduler.Paused())
	}
	return scheduler.WithSchedule("debit", scheduler.Cron("@daily"), debit.With(0), opts...)
}

func writePause(t *testing.T, path, state string) {
	t.Helper()
	text := fmt.Sprintf("schedules:\n  - {id: debit, cron: '@daily', task: debit, input: 0, paused: %t}\n", state == "paused")
	apitest.NoError(t, os.WriteFile(path, []byte(text), 0o600))
}

func pauseState(t *testing.T, s *scheduler.Scheduler) string {
	t.Helper()
	if apitest.Collect(t, s.Schedules(t.Context()))[0].Paused {
		return "paused"
	}
	return "active"
}

func editPause(t *testing.T, s *scheduler.Scheduler, state string) {
	t.Helper()
	switch state {
	case "paused":
		apitest.NoError(t, s.PauseSchedule(t.Context(), "debit"))
	case "active":
		apitest.NoError(t, s.ResumeSchedule(t.Context(), "debit"))
	}
}

var pauseDeploys = map[string][]deploy{
	"without the edition": {{1, false, "active", "active", ""}, {2, false, "paused", "active", ""}},
	"changes apply":       {{1, true, "active", "active", ""}, {2, true, "paused", "paused", ""}, {2, true, "active", "active", ""}},
	"edits stay": {
		{1, true, "active", "active", "paused"}, {2, true, "active", "paused", "active"}, {3, true, "paused", "paused", "active"}, {4, true, "paused", "active", ""},
	},
	"a change follows an edit": {{1, true, "active", "active", "paused"}, {2, true, "paused", "paused", ""}, {3, true, "active", "active", ""}},
	"older generation":         {{2, true, "paused", "paused", ""}, {1, true, "active", "paused", "active"}, {2, true, "paused", "active", ""}},
	"the edition is added":     {{1, false, "active", "active", ""}, {2, false, "paused", "active", ""}, {2, true, "paused", "paused", ""}},
	"added after an edit":      {{1, false, "active", "active", ""}, {2, false, "paused", "active", "active"}, {3, true, "paused", "active", ""}},
	"the edition is removed":   {{1, true, "active", "active", ""}, {2, true, "paused", "paused", ""}, {3, false, "active", "paused", ""}, {4, true, "paused", "paused", ""}},
}

func TestLongPaused_ChangeOnNodeFollowsEdition(t *testing.T) {
	for name, deploys := range pauseDeploys {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				for i, d := range deploys {
					s := startIn(t, dir, d.edition, handleDebit, scheduler.WithApp("bank", d.generation), declarePause(d.declared))
					apitest.WantEqual(t, fmt.Sprint("deploy ", i), pauseState(t, s), d.want)
					editPause(t, s, d.edit)
					apitest.Shutdown(t, s)
				}
			})
		})
	}
}

func TestLongPaused_ChangeOnWorkerFollowsItsEdition(t *testing.T) {
	for name, deploys := range pauseDeploys {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := startIn(t, t.TempDir(), !deploys[1].edition)
				for i, d := range deploys {
					remotetest.StartWorker(t, s, withEdition(d.edition, handleDebit, scheduler.WithApp("bank", d.generation), declarePause(d.declared))...)
					apitest.WantEqual(t, fmt.Sprint("deploy ", i), pauseState(t, s), d.want)
					editPause(t, s, d.edit)
				}
			})
		})
	}
}

func TestPaused_ChangeInFileFollowsEdition(t *testing.T) {
	inEditions(t, func(t *testing.T, named bool) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		writePause(t, path, "active")
		s := startIn(t, t.TempDir(), named, handleDebit, scheduler.WithScheduleFile(path))
		writePause(t, path, "paused")
		time.Sleep(time.Minute)
		apitest.WantEqual(t, "paused", pauseState(t, s) == "paused", named)

		found, err := s.Lint(t.Context())
		apitest.NoError(t, err)
		apitest.WantEqual(t, "reported as ignored", strings.Contains(fmt.Sprint(found), "adopt edition 2027"), !named)
	})
}

func TestPaused_ChangeAppliesToReturningSchedule(t *testing.T) {
	inEditions(t, func(t *testing.T, named bool) {
		dir := t.TempDir()
		release := func(generation uint64, opts ...scheduler.Option) *scheduler.Scheduler {
			return startIn(t, dir, named, append(opts, handleDebit, scheduler.WithApp("bank", generation), scheduler.WithPrune())...)
		}
		apitest.Shutdown(t, release(1, declarePause("paused")))
		s := release(2)
		time.Sleep(5 * time.Minute)
		apitest.WantEqual(t, "schedules", len(apitest.Collect(t, s.Schedules(t.Context()))), 0)
		apitest.Shutdown(t, s)
		apitest.WantEqual(t, "active", pauseState(t, release(3, declarePause("active"))) == "active", named)
	})
}

func declareHoliday(day string) scheduler.Option {
	return scheduler.WithCalendar("holidays", holiday(day))
}

func holiday(day string) scheduler.Calendar { return scheduler.Days("2031-12-" + day) }

func wantHoliday(t *testing.T, what string, s *scheduler.Scheduler, day string) {
	t.Helper()
	stored, err := s.Calendar(t.Context(), "holidays")
	apitest.NoError(t, err)
	got, err := json.Marshal(stored)
	apitest.NoError(t, err)
	want, err := json.Marshal(holiday(day))
	apitest.NoError(t, err)
	apitest.WantEqual(t, what, string(got), string(want))
}

func TestLongWithCalendar_ChangeFollowsEdition(t *testing.T) {
	for name, deploys := range map[string][]deploy{
		"without the edition":      {{1, false, "24", "24", ""}, {2, false, "25", "24", ""}},
		"changes apply":            {{1, true, "24", "24", ""}, {2, true, "25", "25", ""}, {2, true, "24", "24", ""}},
		"edits stay":               {{1, true, "24", "24", "31"}, {2, true, "24", "31", ""}, {3, true, "25", "25", "30"}, {3, true, "25", "30", ""}},
		"older generation":         {{2, true, "25", "25", ""}, {1, true, "24", "25", "31"}, {2, true, "25", "31", ""}},
		"older without edition":    {{2, true, "25", "25", "31"}, {1, false, "24", "31", ""}, {2, true, "25", "31", ""}},
		"newer without edition":    {{2, false, "25", "25", ""}, {1, true, "24", "25", ""}},
		"the edition is added":     {{1, false, "24", "24", ""}, {2, false, "25", "24", ""}, {2, true, "25", "25", ""}},
		"added after an edit":      {{1, false, "24", "24", "31"}, {2, true, "24", "31", ""}},
		"removed, and added again": {{1, true, "24", "24", ""}, {2, false, "25", "24", "31"}, {3, true, "25", "31", ""}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				for i, d := range deploys {
					s := startIn(t, dir, d.edition, scheduler.WithApp("bank", d.generation), declareHoliday(d.declared))
					wantHoliday(t, fmt.Sprint("deploy ", i), s, d.want)
					if d.edit != "" {
						apitest.NoError(t, s.SetCalendar(t.Context(), "holidays", holiday(d.edit)))
					}
					apitest.Shutdown(t, s)
				}
			})
		})
	}
}

func TestLongDeclaredChanges_StopTheNextTick(t *testing.T) {
	except := scheduler.Except(scheduler.NamedCalendar("holidays"))
	catchUp := scheduler.CatchUp{Policy: scheduler.CatchUpAll}
	tomorrow := scheduler.WithCalendar("holidays", scheduler.Days(apitest.Epoch.AddDate(0, 0, 1).Format(time.DateOnly)))
	for name, c := range map[string]struct {
		downtime time.Duration
		changed  []scheduler.Option
	}{
		"Paused, even a missed tick": {25 * time.Hour, []scheduler.Option{declareHoliday("25"), declarePause("paused", except, catchUp)}},
		"WithCalendar":               {23 * time.Hour, []scheduler.Option{tomorrow, declarePause("active", except, catchUp)}},
	} {
		t.Run(name, func(t *testing.T) {
			inEditions(t, func(t *testing.T, named bool) {
				dir := t.TempDir()
				apitest.Shutdown(t, startIn(t, dir, named, handleDebit, declareHoliday("25"), declarePause("active", except, catchUp)))
				time.Sleep(c.downtime)
				s := startIn(t, dir, named, append(c.changed, handleDebit)...)
				time.Sleep(2 * time.Hour)
				apitest.WantEqual(t, "no debit ran", len(apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{}))) == 0, named)
			})
		})
	}
}

func TestLongDeclaredChanges_FollowEachNodeOfCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var next []scheduler.Option
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option {
			if next != nil {
				return next
			}
			return []scheduler.Option{handleDebit, scheduler.WithApp("bank", 1), declareHoliday("24"), declarePause("active")}
		})
		restart := func(id string, d deploy, day string) *scheduler.Scheduler {
			next = withEdition(d.edition, handleDebit, scheduler.WithApp("bank", d.generation), declareHoliday(day), declarePause(d.declared))
			c.Stop(id)
			c.Nodes[id] = c.Start(id)
			time.Sleep(time.Minute)
			apitest.WantEqual(t, "schedule after restarting "+id, pauseState(t, c.Nodes[id]), d.want)
			return c.Nodes[id]
		}

		wantHoliday(t, "without the edition", restart("a", deploy{2, false, "paused", "active", ""}, "25"), "24")
		s := restart("b", deploy{2, true, "paused", "paused", ""}, "25")
		wantHoliday(t, "with the edition", s, "25")
		editPause(t, s, "active")
		apitest.NoError(t, s.SetCalendar(t.Context(), "holidays", holiday("31")))
		wantHoliday(t, "after an edit", restart("c", deploy{2, true, "paused", "active", ""}, "25"), "31")
	})
}

// A standby's changes apply at its takeover, and do not undo the calls that it made before.
func TestLongDeclaredChanges_OfStandby(t *testing.T) {
	dir, err := os.MkdirTemp("", "") //nolint:usetesting // the socket needs a short path
	apitest.NoError(t, err)
	t.Cleanup(func() { apitest.NoError(t, os.RemoveAll(dir)) })
	start := func(generation uint64, day, state string) *scheduler.Scheduler {
		return apitest.StartRealTime(t, withEdition(generation > 1, scheduler.WithDataDir(dir), remote.WithStandby(), handleDebit,
			scheduler.WithApp("bank", generation), declareHoliday(day), declarePause(state))...)
	}
	takeOver := func(owner, standby *scheduler.Scheduler) {
		apitest.Shutdown(t, owner)
		apitest.NoError(t, apitest.ErrOf(standby.Stats(t.Context()))) // waits for the takeover
	}

	first := start(1, "24", "active")
	second := start(2, "25", "paused")
	wantHoliday(t, "before the takeover", first, "24")
	apitest.WantEqual(t, "before the takeover", pauseState(t, first), "active")
	takeOver(first, second)
	wantHoliday(t, "after the takeover", second, "25")
	apitest.WantEqual(t, "after the takeover", pauseState(t, second), "paused")

	third := start(3, "26", "active")
	apitest.NoError(t, third.SetCalendar(t.Context(), "holidays", holiday("31")))
	paused := make(chan error)
	go func() { paused <- third.PauseSchedule(t.Context(), "debit") }()
	apitest.WantEqual(t, "as the standby sees it", pauseState(t, third), "paused")
	takeOver(second, third)
	apitest.NoError(t, <-paused)
	wantHoliday(t, "after the standby's edit", third, "31")
	apitest.WantEqual(t, "after the standby's edit", pauseState(t, third), "paused")
}
