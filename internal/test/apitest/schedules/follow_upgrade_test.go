package schedules_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// syncInvoice sets the schedule id of the tenant acme, and returns the outcome.
func syncInvoice(t *testing.T, s *scheduler.Scheduler, id, input string) string {
	t.Helper()
	call := invoiceByName.With(input, scheduler.ForTenant("acme"), scheduler.Meta("plan", "pro"))
	results, err := scheduler.SchedulesOf(s).SetEach(t.Context(), []scheduler.ScheduleSpec{{ID: id, When: scheduler.Every(24 * time.Hour), Call: call}})
	apitest.NoError(t, err)
	return results[0].Outcome
}

func TestSetEach_ConvertsEqualCopyAsUnchanged(t *testing.T) {
	inDeployment(t, func(t *testing.T, d *deployment) {
		task := withIdleTask("invoice", maxAttempts(5), scheduler.Timeout(time.Minute), scheduler.Meta("team", "sales"))
		d.release(task, apitest.WithMaxLevel(store.Level6))
		for _, id := range []string{"equal", "exhausted", "edited", "outdated", "limited"} {
			apitest.WantEqual(t, id, syncInvoice(t, d.Scheduler, id, "a"), "created")
		}
		time.Sleep(time.Hour)

		d.release(task)
		apitest.NoError(t, d.SetTenant(t.Context(), "acme", scheduler.Tenant{Calls: scheduler.Rate{N: 1, Per: time.Hour, Burst: 1}}))
		before := getSchedule(t, d.Scheduler, "equal")
		for i := range 2 {
			apitest.WantEqual(t, fmt.Sprint("sync ", i), syncInvoice(t, d.Scheduler, "equal", "a"), "unchanged")
		}
		after := getSchedule(t, d.Scheduler, "equal")
		apitest.WantEqual(t, "next tick and version", []any{after.Next, after.Version}, []any{before.Next, 2})

		apitest.WantEqual(t, "the only allowed call", syncInvoice(t, d.Scheduler, "edited", "b"), "updated")
		apitest.WantEqual(t, "a change above the limit", syncInvoice(t, d.Scheduler, "limited", "b"), "failed")
		apitest.WantEqual(t, "a conversion above the limit", syncInvoice(t, d.Scheduler, "exhausted", "a"), "unchanged")
		apitest.NoError(t, d.SetTenant(t.Context(), "acme", scheduler.Tenant{}))

		d.release(withIdleTask("invoice", maxAttempts(2)))
		for _, id := range []string{"equal", "exhausted"} {
			apitest.WantEqual(t, id, manualRun(t, d.Scheduler, id), "default acme map[plan:pro] map[attempts:2]")
		}
		apitest.WantEqual(t, "a copy of other options", syncInvoice(t, d.Scheduler, "outdated", "a"), "updated")
	})
}

func TestSetEach_ConversionKeepsCanary(t *testing.T) {
	inDeployment(t, func(t *testing.T, d *deployment) {
		d.release(withIdleTask("invoice"), apitest.WithMaxLevel(store.Level6))
		syncInvoice(t, d.Scheduler, "a", "a")
		define(t, d.Scheduler, "a", `{"input": "b", "canary": {"share": 0.5}}`)

		d.release(withIdleTask("invoice"))
		apitest.WantEqual(t, "outcome", syncInvoice(t, d.Scheduler, "a", "a"), "unchanged")
		apitest.WantEqual(t, "canary version", getSchedule(t, d.Scheduler, "a").Trial, 2)
	})
}

func TestSchedule_ConversionKeepsCanary(t *testing.T) {
	inDeployment(t, func(t *testing.T, d *deployment) {
		d.release(withIdleTask("invoice"), apitest.WithMaxLevel(store.Level6))
		apitest.NoError(t, d.Schedule(t.Context(), "a", atEight, invoiceByName.With("a")))
		define(t, d.Scheduler, "a", `{"input": "b", "canary": {"share": 0.5}}`)

		d.release(withIdleTask("invoice"))
		apitest.NoError(t, d.Schedule(t.Context(), "a", atEight, invoiceByName.With("a")))
		apitest.WantEqual(t, "canary version", getSchedule(t, d.Scheduler, "a").Trial, 2)

		apitest.NoError(t, d.Schedule(t.Context(), "a", atEight, invoiceByName.With("c")))
		apitest.WantEqual(t, "canary version after an edit", getSchedule(t, d.Scheduler, "a").Trial, 0)
	})
}

func TestDefineSchedule_ConversionNeitherEndsNorStartsCanary(t *testing.T) {
	inDeployment(t, func(t *testing.T, d *deployment) {
		const fields = `{"cron": "@daily", "task": "invoice", "input": "a"}`
		d.release(withIdleTask("invoice"), apitest.WithMaxLevel(store.Level6))
		define(t, d.Scheduler, "trying", fields)
		define(t, d.Scheduler, "trying", `{"input": "b", "canary": {"share": 0.5}}`)
		define(t, d.Scheduler, "stable", fields)

		d.release(withIdleTask("invoice"))
		define(t, d.Scheduler, "trying", fields)
		define(t, d.Scheduler, "stable", `{"input": "a", "canary": {"share": 0.5}}`)
		apitest.WantEqual(t, "canary version", getSchedule(t, d.Scheduler, "trying").Trial, 2)
		apitest.WantEqual(t, "canary version of an equal definition", getSchedule(t, d.Scheduler, "stable").Trial, 0)
	})
}

func TestDefineSchedule_ConvertsEqualSteps(t *testing.T) {
	const fields = `{"cron": "@daily", "steps": [{"name": "one", "task": "invoice", "timeout": "1m"}]}`
	inDeployment(t, func(t *testing.T, d *deployment) {
		task, ids := withIdleTask("invoice", maxAttempts(5)), []string{"at-once", "steps-later", "written-back"}
		d.release(task, apitest.WithMaxLevel(store.Level6))
		for _, id := range ids {
			define(t, d.Scheduler, id, fields)
		}

		d.release(task)
		operation := scheduler.NewRunID()
		apitest.NoError(t, apitest.ErrOf(d.PauseSchedules(scheduler.AsOperation(t.Context(), operation), scheduler.ScheduleFilter{Paused: new(false)})))
		define(t, d.Scheduler, "steps-later", `{"cron": "@daily"}`)
		define(t, d.Scheduler, "written-back", string(getSchedule(t, d.Scheduler, "written-back").Definition()))
		for _, id := range ids {
			define(t, d.Scheduler, id, fields)
			if got := string(getSchedule(t, d.Scheduler, id).Definition()); strings.Contains(got, "attempts") || !strings.Contains(got, "timeout") {
				t.Errorf("%s: got %s, want a step with only its own timeout", id, got)
			}
		}
		wantUndo(t, d.Scheduler, operation, scheduler.ScheduleCounts{Changed: len(ids)})
	})
}

func TestUndoSchedules_ResumesConvertedSchedules(t *testing.T) {
	inDeployment(t, func(t *testing.T, d *deployment) {
		const steps = `{"cron": "@daily", "steps": [{"name": "one", "task": "invoice", "input": %d}]}`
		setAll := func(input string, stepInput int) {
			syncInvoice(t, d.Scheduler, "synced", "a")
			syncInvoice(t, d.Scheduler, "edited", input)
			syncInvoice(t, d.Scheduler, "edited-first", input)
			apitest.NoError(t, d.Schedule(t.Context(), "set", atEight, invoiceByName.With("a")))
			define(t, d.Scheduler, "steps", fmt.Sprintf(steps, 1))
			define(t, d.Scheduler, "edited-steps", fmt.Sprintf(steps, stepInput))
		}
		task := withIdleTask("invoice", maxAttempts(5))
		d.release(task, apitest.WithMaxLevel(store.Level6))
		setAll("a", 1)

		// An edit under another default leaves it a copy, which setAll then converts.
		d.release(withIdleTask("invoice", maxAttempts(6)))
		id := scheduler.NewRunID()
		apitest.NoError(t, apitest.ErrOf(d.PauseSchedules(scheduler.AsOperation(t.Context(), id), scheduler.ScheduleFilter{Paused: new(false)})))
		define(t, d.Scheduler, "edited-first", `{"input": "b"}`)

		d.release(task)
		setAll("b", 2)
		apitest.WantEqual(t, "converted version", getSchedule(t, d.Scheduler, "synced").Version, 2)
		wantUndo(t, d.Scheduler, id, scheduler.ScheduleCounts{Changed: 3, Skipped: 3})
		apitest.WantLines(t, "paused", foundIDs(t, d.Scheduler, onlyPaused), "edited", "edited-first", "edited-steps")
	})
}

func TestUndoSchedules_SkipsStepsEditedWhileConverted(t *testing.T) {
	const one, two = `{"name": "one", "task": "invoice"}`, `{"name": "two", "task": "invoice"}`
	edits := map[string]string{
		"equal":     one + "," + two,
		"added":     one + "," + two + `, {"name": "three", "task": "invoice"}`,
		"removed":   one,
		"option":    one + `, {"name": "two", "task": "invoice", "timeout": "1m"}`,
		"depending": one + `, {"name": "two", "task": "invoice", "needs": ["one"]}`,
	}
	fields := func(steps string) string { return `{"cron": "@daily", "steps": [` + steps + `]}` }

	inDeployment(t, func(t *testing.T, d *deployment) {
		task := withIdleTask("invoice", maxAttempts(5))
		d.release(task, apitest.WithMaxLevel(store.Level6))
		for id := range edits {
			define(t, d.Scheduler, id, fields(edits["equal"]))
		}

		d.release(task)
		operation := scheduler.NewRunID()
		apitest.NoError(t, apitest.ErrOf(d.PauseSchedules(scheduler.AsOperation(t.Context(), operation), scheduler.ScheduleFilter{Paused: new(false)})))
		for id, steps := range edits {
			define(t, d.Scheduler, id, fields(steps))
			apitest.WantEqual(t, "version of "+id, getSchedule(t, d.Scheduler, id).Version, 2)
		}

		d.release(task)
		wantUndo(t, d.Scheduler, operation, scheduler.ScheduleCounts{Changed: 1, Skipped: 4})
		apitest.WantLines(t, "paused", foundIDs(t, d.Scheduler, onlyPaused), "added", "depending", "option", "removed")
	})
}

func TestLongSetEach_ConvertsThroughFollower(t *testing.T) {
	level := uint16(store.Level6)
	opts := func(string) []scheduler.Option {
		return []scheduler.Option{withIdleTask("invoice", maxAttempts(5)), apitest.WithMaxLevel(level)}
	}
	apitest.RunSimCluster(t, opts, func(w *apitest.SimCluster) {
		t := w.T
		for _, id := range []string{"equal", "edited"} {
			syncInvoice(t, w.Nodes[w.Leader()], id, "a")
		}
		level = store.Level7
		for _, id := range w.IDs {
			w.Stop(id)
			apitest.NoError(t, w.NewNode(id, cluster.Config{Peers: w.Peers()}).Start(w.Timeout(time.Minute)))
		}
		time.Sleep(time.Minute) // the leader raises the level

		leader, follower := w.Leader(), w.Nodes[w.Followers()[0]]
		operation := scheduler.NewRunID()
		apitest.NoError(t, apitest.ErrOf(follower.PauseSchedules(scheduler.AsOperation(t.Context(), operation), scheduler.ScheduleFilter{Paused: new(false)})))
		apitest.WantEqual(t, "an equal definition", syncInvoice(t, follower, "equal", "a"), "unchanged")
		apitest.WantEqual(t, "another input", syncInvoice(t, follower, "edited", "b"), "updated")

		w.Kill(leader)
		w.Leader()
		wantUndo(t, follower, operation, scheduler.ScheduleCounts{Changed: 1, Skipped: 1})
		apitest.WantLines(t, "paused", foundIDs(t, follower, onlyPaused), "edited")
		apitest.WantEqual(t, "converted version", getSchedule(t, follower, "equal").Version, 2)
	})
}

func TestDefineSchedule_UnsettingOneOptionPinsNoOther(t *testing.T) {
	inDeployment(t, func(t *testing.T, d *deployment) {
		releaseWith := func(n uint32, opts ...scheduler.Option) {
			d.release(append(opts, withIdleTask("invoice", maxAttempts(n), scheduler.Timeout(time.Duration(n)*time.Minute)))...)
		}
		releaseWith(1, apitest.WithMaxLevel(store.Level6))
		for _, id := range []string{"unset", "chosen"} {
			apitest.NoError(t, d.Schedule(t.Context(), id, atEight, invoiceByName.With(nil)))
		}

		releaseWith(2)
		define(t, d.Scheduler, "unset", `{"attempts": null}`)
		define(t, d.Scheduler, "chosen", `{"attempts": null, "timeout": "1m"}`)
		if got := taskOptionFindings(t, d.Scheduler); len(got) != 1 || !strings.Contains(got[0], `differs in timeout from`) || !strings.Contains(got[0], `(1, such as "unset")`) {
			t.Errorf("got %q, want a finding for the remaining timeout", got)
		}
		define(t, d.Scheduler, "unset", `{"timeout": null}`)

		releaseWith(3)
		apitest.WantLines(t, "findings", taskOptionFindings(t, d.Scheduler))
		apitest.WantEqual(t, "unset", manualRun(t, d.Scheduler, "unset"), "default  map[] map[attempts:3 timeout:3m0s]")
		apitest.WantEqual(t, "chosen", manualRun(t, d.Scheduler, "chosen"), "default  map[] map[attempts:3 timeout:1m0s]")
	})
}
