package schedules_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// newPeriodicTrigger creates a trigger that fires at multiples of Every.
func newPeriodicTrigger(params json.RawMessage) (cron.Schedule, error) {
	var p struct{ Every time.Duration }
	if err := json.Unmarshal(params, &p); err != nil || p.Every <= 0 {
		return nil, fmt.Errorf("want a period: %w", errors.Join(err))
	}
	return periodicTrigger(p.Every), nil
}

type periodicTrigger time.Duration

func (p periodicTrigger) Next(after time.Time) time.Time {
	return after.Truncate(time.Duration(p)).Add(time.Duration(p))
}

func TestCustom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), recordStarts(&journal)}
		triggerOpts := append(opts, scheduler.WithTrigger("each", newPeriodicTrigger))
		s := apitest.Start(t, triggerOpts...)
		custom := scheduler.Custom("each", map[string]any{"Every": 90 * time.Second})
		apitest.MustSchedule(t, s, "s", custom, scheduler.CatchUp{Policy: scheduler.CatchUpAll})
		time.Sleep(200 * time.Second)
		apitest.WantLines(t, "starts", journal.Take(), "1m30s", "3m0s")
		for what, trigger := range map[string]scheduler.Trigger{
			"unknown name": scheduler.Custom("none", nil), "bad parameters": scheduler.Custom("each", 1), "unencodable parameters": scheduler.Custom("each", func() {}),
		} {
			apitest.WantErr(t, what, s.Schedule(t.Context(), "x", trigger, apitest.Echo.With("")), scheduler.ErrInvalid)
		}
		apitest.Shutdown(t, s)

		// Without the trigger, the schedule is blocked and others keep running.
		s = apitest.Start(t, opts...)
		apitest.MustSchedule(t, s, "other", scheduler.Cron("* * * * *"))
		time.Sleep(400*time.Second - time.Since(apitest.Epoch))
		apitest.WantLines(t, "starts of the other schedule", journal.Take(), "4m0s", "5m0s", "6m0s")
		ticks := apitest.Collect(t, s.Ticks(t.Context(), "s", apitest.Epoch.Add(200*time.Second), apitest.Epoch.Add(time.Hour)))
		if len(ticks) != 1 || ticks[0].Outcome != scheduler.TickBlocked || ticks[0].Nominal.Sub(apitest.Epoch) != 270*time.Second {
			t.Errorf("ledger: got %+v, want the tick of 4m30s to be blocked", ticks)
		}
		apitest.Shutdown(t, s)

		apitest.Start(t, triggerOpts...)
		time.Sleep(time.Second)
		if got := journal.Take(); len(got) != 2 {
			t.Errorf("starts = %v, want catch-up runs for 4m30s and 6m0s", got)
		}
	})
}

// fakeTrigger fires every minute. Its hook can make it slow, hang or panic.
type fakeTrigger struct {
	hook  atomic.Pointer[func()] // called by Next if set
	stuck atomic.Int64           // calls that have not returned
}

func (ft *fakeTrigger) set(f func()) { ft.hook.Store(&f) }

func (ft *fakeTrigger) trigger(name string) scheduler.Option {
	return scheduler.WithTrigger(name, func(json.RawMessage) (cron.Schedule, error) { return ft, nil })
}

func (ft *fakeTrigger) Next(after time.Time) time.Time {
	if f := ft.hook.Load(); f != nil && *f != nil {
		ft.stuck.Add(1)
		defer ft.stuck.Add(-1)
		(*f)()
	}
	return after.Truncate(time.Minute).Add(time.Minute)
}

// wantHealthReason checks that a Health reason contains text, or that there are none if
// text is empty.
func wantHealthReason(t *testing.T, s *scheduler.Scheduler, text string) {
	t.Helper()
	h := s.Health(t.Context())
	if got := strings.Join(h.Reasons, "; "); !h.OK || !strings.Contains(got, text) || text == "" && got != "" {
		t.Errorf("Health: got OK %v and reasons %q, want OK and %q", h.OK, got, text)
	}
}

// wantExplained checks that a tick's explanation contains text.
func wantExplained(t *testing.T, s *scheduler.Scheduler, id string, at time.Duration, text string) {
	t.Helper()
	e, err := s.ExplainTick(t.Context(), id, apitest.Epoch.Add(at))
	if err != nil || !strings.Contains(e.Reason, text) {
		t.Errorf("tick of %v: %q, %v; want %q", at, e.Reason, err, text)
	}
}

func TestCustom_PanicBlocksOnlyItsSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		var m fakeTrigger
		s := apitest.Start(t, recordStarts(&journal), m.trigger("moody"),
			scheduler.WithTrigger("at once", func(json.RawMessage) (cron.Schedule, error) { panic("no") }))
		apitest.MustSchedule(t, s, "s", scheduler.Custom("moody", nil))
		apitest.MustSchedule(t, s, "other", scheduler.Cron("*/4 * * * *"))
		err := s.Schedule(t.Context(), "x", scheduler.Custom("at once", nil), apitest.Echo.With(""))
		if p, ok := errors.AsType[*scheduler.PanicError](err); !ok || p.Value != "no" || !bytes.Contains(p.Stack, []byte("triggers_test.go")) {
			t.Errorf("panicking constructor: got %v, want a PanicError with its value and stack", err)
		}
		time.Sleep(90 * time.Second)
		m.set(func() { panic("on fire") })
		time.Sleep(40 * time.Second)
		wantExplained(t, s, "s", 3*time.Minute, `tick is due in 50s, but trigger "moody" has not responded for `)
		time.Sleep(2*time.Minute + 21*time.Second)
		apitest.WantLines(t, "starts", journal.Take(), "1m0s", "2m0s", "4m0s") // the 2m tick was already evaluated
		const reported = `trigger "moody" has not responded for `
		wantHealthReason(t, s, `schedule "s" is blocked: `+reported)
		wantHealthReason(t, s, "panic: on fire")
		wantExplained(t, s, "s", 3*time.Minute, "(blocked): "+reported)
		m.set(nil)
		time.Sleep(31 * time.Second)
		wantHealthReason(t, s, "")
		if got := journal.Take(); len(got) != 1 {
			t.Errorf("starts = %v, want only the latest missed tick", got)
		}
		const why = "the trigger had given no answer"
		apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, 5*time.Minute), "1m0s ran", "2m0s ran", "3m0s merged: "+why, "4m0s merged: "+why)
	})
}

func TestCustom_HangBlocksOnlyItsSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		var m fakeTrigger
		release := make(chan struct{})
		s := apitest.Start(t, recordStarts(&journal), m.trigger("moody"))
		apitest.MustSchedule(t, s, "s", scheduler.Custom("moody", nil))
		apitest.MustSchedule(t, s, "other", scheduler.Cron("*/2 * * * *"))
		time.Sleep(time.Second)
		m.set(func() { <-release })
		time.Sleep(10*time.Minute + time.Second)
		apitest.WantLines(t, "starts", journal.Take(), "1m0s", "2m0s", "4m0s", "6m0s", "8m0s", "10m0s")
		wantHealthReason(t, s, "timed out")
		wantExplained(t, s, "s", 2*time.Minute, "(blocked): ")
		loads, err := s.Forecast(t.Context(), time.Now(), time.Now().Add(time.Hour))
		apitest.WantErr(t, "Forecast", err, scheduler.ErrTriggerUnavailable)
		if len(loads) != 30 {
			t.Errorf("Forecast: got %d minutes, want 30 from the other schedule", len(loads))
		}
		for range 10 { // hung calls must not accumulate
			err := s.Schedule(t.Context(), "s", scheduler.Custom("moody", 1), apitest.Echo.With(""))
			if !errors.Is(err, scheduler.ErrTriggerUnavailable) || errors.Is(err, scheduler.ErrInvalid) {
				t.Errorf("Schedule: %v", err)
			}
			_, err = s.Backfill(t.Context(), "s", apitest.Epoch, apitest.Epoch.Add(time.Minute), 0)
			apitest.WantErr(t, "Backfill", err, scheduler.ErrTriggerUnavailable)
			wantExplained(t, s, "s", 30*time.Second, "timed out")
		}
		if n := m.stuck.Load(); n > 2 {
			t.Errorf("got %d hung trigger calls, want at most one for the schedule and one for queries", n)
		}
		m.set(nil)
		close(release)
		time.Sleep(31 * time.Second)
		wantHealthReason(t, s, "")
		time.Sleep(2 * time.Minute)
		if got := journal.Take(); len(got) < 3 {
			t.Errorf("starts after recovery: %v, want at least 3", got)
		}
		release = make(chan struct{}) // hang during shutdown
		m.set(func() { <-release })
		time.Sleep(5 * time.Minute)
		apitest.Shutdown(t, s)
		close(release)
	})
}

// The trigger takes longer than the call timeout but less than its interval.
func TestCustom_SlowTriggerDoesNotDelayTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		var m fakeTrigger
		opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), recordStarts(&journal), m.trigger("moody")}
		s := apitest.Start(t, opts...)
		apitest.MustSchedule(t, s, "s", scheduler.Custom("moody", nil))
		m.set(func() { time.Sleep(12 * time.Second) })
		time.Sleep(4*time.Minute + time.Second)
		apitest.WantLines(t, "starts", journal.Take(), "1m0s", "2m0s", "3m0s", "4m0s")
		apitest.Shutdown(t, s) // catching up takes several calls
		time.Sleep(3 * time.Minute)
		s = apitest.Start(t, opts...)
		time.Sleep(5 * time.Minute)
		got := journal.Take()
		if len(got) < 3 {
			t.Errorf("starts after the outage: %v, want at least 3", got)
		}
		m.set(nil)
		for at := 5 * time.Minute; at < 12*time.Minute; at += time.Minute {
			if rows := apitest.Ledger(t, s, "s", at, at+time.Second); len(rows) != 1 {
				t.Errorf("tick of %v: %v, want one ledger row", at, rows)
			}
		}
	})
}

// An in-flight result must not override a pause or a newer definition.
func TestCustom_ChangedDuringEvaluation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		var m fakeTrigger
		s := apitest.Start(t, recordStarts(&journal), m.trigger("moody"), scheduler.WithTrigger("each", newPeriodicTrigger))
		apitest.MustSchedule(t, s, "s", scheduler.Custom("moody", nil), scheduler.CatchUp{Policy: scheduler.CatchUpNone})
		m.set(func() { time.Sleep(4 * time.Second) })
		time.Sleep(61 * time.Second) // 2m is armed and being evaluated
		apitest.NoError(t, s.PauseSchedule(t.Context(), "s"))
		time.Sleep(5 * time.Minute)
		apitest.NoError(t, s.ResumeSchedule(t.Context(), "s"))
		time.Sleep(70 * time.Second)
		if got := journal.Take(); len(got) != 2 { // 1m and 7m
			t.Errorf("starts: %v, want 2", got)
		}
		m.set(nil)
		const why = " paused: the schedule was paused"
		apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, 7*time.Minute), "1m0s ran", "2m0s"+why, "3m0s"+why, "4m0s"+why, "5m0s"+why, "6m0s"+why)
		m.set(func() { time.Sleep(4 * time.Second) })
		time.Sleep(time.Until(apitest.Epoch.Add(8*time.Minute + 2*time.Second))) // 9m is armed and being evaluated
		apitest.MustSchedule(t, s, "s", scheduler.Custom("each", map[string]any{"Every": 90 * time.Second}))
		time.Sleep(5 * time.Minute)
		apitest.WantLines(t, "starts", journal.Take(), "8m0s", "9m0s", "10m30s", "12m0s")
	})
}

func TestLongCustom_EvaluatedOnNodeThatRegistersIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		// Runs go to the worker that registered first, which can be a follower's.
		record := recordStartsAfter(&journal, apitest.LinkLatency)
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return []scheduler.Option{record} })
		// One of the followers is replaced by a build that has the trigger.
		leader := c.Leader()
		triggerNode := map[string]string{"a": "b", "b": "c", "c": "a"}[leader]
		first := c.Nodes[leader]
		minutely := scheduler.Custom("each", map[string]any{"Every": time.Minute})
		apitest.WantErr(t, "unregistered trigger", first.Schedule(t.Context(), "s", minutely, apitest.Echo.With("")), scheduler.ErrInvalid)
		c.Stop(triggerNode)
		startTriggerNode := func() { c.Nodes[triggerNode] = c.Start(triggerNode, scheduler.WithTrigger("each", newPeriodicTrigger)) }
		startTriggerNode()
		if c.Leader() != leader {
			t.Fatalf("leader = %s, want %s", c.Leader(), leader)
		}
		at := func() time.Duration { return time.Since(apitest.Epoch) }
		wait := func(until time.Duration) { time.Sleep(until - at()) }
		wait(time.Minute)
		apitest.MustSchedule(t, first, "s", minutely) // by a node that lacks it
		wait(4*time.Minute + time.Second)
		apitest.WantLines(t, "starts", journal.Take(), "2m0s", "3m0s", "4m0s")
		wantHealthReason(t, first, "")

		// Stop and restart that follower.
		c.Stop(triggerNode)
		wait(7*time.Minute + time.Second)
		apitest.WantLines(t, "starts", journal.Take(), "5m0s")
		wantHealthReason(t, first, "not found on any reachable node")
		apitest.WantErr(t, "trigger only on a stopped node", first.Schedule(t.Context(), "x", minutely, apitest.Echo.With("")), scheduler.ErrTriggerUnavailable)
		apitest.MustSchedule(t, first, "s", minutely) // unchanged
		apitest.MustSchedule(t, first, "s", minutely, scheduler.Overlap(scheduler.OverlapAllow))
		for id, s := range c.Nodes {
			if e, err := s.ExplainTick(t.Context(), "s", apitest.Epoch.Add(6*time.Minute)); err != nil || e.Outcome != scheduler.TickBlocked ||
				!strings.Contains(e.Reason, "not found on any reachable node") {
				t.Errorf("node %s: tick of 6m: %+v, %v; want an unavailable trigger", id, e, err)
			}
		}
		startTriggerNode()
		time.Sleep(5 * time.Second) // well within the retry backoff
		if got := journal.Take(); len(got) != 1 {
			t.Errorf("starts = %v, want only the latest missed tick", got)
		}
		wantHealthReason(t, first, "")

		// Fail over to a leader that may or may not have the trigger.
		c.Stop(leader)
		time.Sleep(5 * time.Second)
		wait(at().Truncate(time.Minute) + 3*time.Minute + time.Second)
		if got := journal.Take(); len(got) != 3 {
			t.Errorf("starts under another leader: %v, want three", got)
		}
		for id, s := range c.Nodes {
			if reasons := s.Health(t.Context()).Reasons; strings.Contains(strings.Join(reasons, "; "), `schedule "s"`) {
				t.Errorf("node %s: schedule is still blocked: %q", id, reasons)
			}
			for i, row := range apitest.Ledger(t, s, "s", 2*time.Minute, at()) {
				if want := fmt.Sprint(2*time.Minute + time.Duration(i)*time.Minute); !strings.HasPrefix(row, want) {
					t.Errorf("node %s: row %d: %s, want %s", id, i, row, want)
				}
			}
		}
	})
}

func TestLongCustom_FollowerSeesItsCalendarWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option {
			return []scheduler.Option{recordStarts(&journal), scheduler.WithTrigger("each", newPeriodicTrigger)}
		})
		leader := c.Leader()
		for id, s := range c.Nodes {
			if id == leader {
				continue
			}
			name := "holidays of " + id
			apitest.NoError(t, s.SetCalendar(t.Context(), name, scheduler.Days("2100-01-01")))
			apitest.MustSchedule(t, s, id, scheduler.Custom("each", map[string]any{"Every": time.Minute}, scheduler.Except(scheduler.NamedCalendar(name))))
		}
	})
}

// An unavailable trigger leaves its schedule inactive but does not fail Start.
// Start does not reevaluate active schedules.
func TestLongWithSchedule_Custom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		var m fakeTrigger
		release := make(chan struct{})
		m.set(func() { <-release })
		opts := []scheduler.Option{
			scheduler.WithDataDir(t.TempDir()), recordStarts(&journal), m.trigger("moody"), scheduler.WithTrigger("each", newPeriodicTrigger),
			scheduler.WithSchedule("hangs", scheduler.Custom("moody", nil), apitest.Echo.With("")),
			scheduler.WithSchedule("missing", scheduler.Custom("none", nil), apitest.Echo.With("")),
			scheduler.WithSchedule("well", scheduler.Custom("each", map[string]any{"Every": time.Hour}), apitest.Echo.With("")),
		}
		s := apitest.Start(t, opts...)
		apitest.WantLines(t, "schedules", scheduleIDs(t, s), "well")
		wantHealthReason(t, s, `schedules declared in code or files are not applied yet: schedule "hangs": trigger "moody": custom trigger unavailable: timed out`)
		wantHealthReason(t, s, `schedule "missing": invalid: trigger "none": not found on any reachable node`)
		m.set(nil)
		close(release)
		time.Sleep(40 * time.Second)
		apitest.WantLines(t, "schedules", scheduleIDs(t, s), "hangs", "well")
		apitest.Shutdown(t, s)

		release = make(chan struct{})
		m.set(func() { <-release })
		began := time.Now()
		apitest.Start(t, opts...)
		if elapsed := time.Since(began); elapsed > time.Second {
			t.Errorf("Start with active schedules took %v, want at most 1s", elapsed)
		}
		m.set(nil)
		close(release)

		bad := apitest.NewScheduler(t, scheduler.WithTrigger("each", newPeriodicTrigger), scheduler.WithSchedule("bad", scheduler.Custom("each", 1), apitest.Echo.With("")))
		apitest.WantErr(t, "invalid trigger parameter", bad.Start(t.Context()), scheduler.ErrInvalid)
	})
}

func TestWithScheduleFile_TriggerBlocksOnlyItsSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		custom := func(id, trigger string) string {
			return fmt.Sprintf("  - {id: %s, custom: {name: %s, params: {Every: 60000000000}}, task: echo}\n", id, trigger)
		}
		head := "owner: mail\nprune: true\nschedules:\n" + hourlyB
		writeFile(t, path, head+custom("hangs", "moody")+custom("missing", "none")+custom("panics", "fire")+custom("well", "each"))
		var journal apitest.LineRecorder
		var m, panicking fakeTrigger
		release := make(chan struct{})
		m.set(func() { <-release })
		panicking.set(func() { panic("on fire") })
		s := apitest.Start(t, recordStarts(&journal), m.trigger("moody"), panicking.trigger("fire"), scheduler.WithTrigger("each", newPeriodicTrigger), scheduler.WithScheduleFile(path))
		ids := func() (ids []string) {
			for _, sc := range apitest.Collect(t, s.Schedules(t.Context())) {
				ids = append(ids, fmt.Sprint(sc.ID, " v", sc.Version))
			}
			return ids
		}
		apitest.WantLines(t, "schedules", ids(), "b v1", "well v1")
		for _, why := range []string{
			`schedules.yaml:5:10: schedule "hangs": trigger "moody": custom trigger unavailable: timed out`,
			`schedules.yaml:6:10: schedule "missing": invalid: trigger "none": not found on any reachable node`,
			`schedules.yaml:7:10: schedule "panics": trigger "fire": custom trigger unavailable: panic: on fire`,
		} {
			wantHealthReason(t, s, why)
		}
		panicking.set(nil)
		m.set(nil)
		close(release)
		time.Sleep(10 * time.Second)
		apitest.WantLines(t, "schedules", ids(), "b v1", "hangs v1", "panics v1", "well v1")

		// Unrelated edits do not reevaluate active schedules.
		release = make(chan struct{})
		m.set(func() { <-release })
		writeFile(t, path, head+custom("hangs", "moody")+custom("new", "each"))
		time.Sleep(3 * time.Second)
		wantHealthReason(t, s, "")
		apitest.WantLines(t, "schedules", ids(), "b v1", "hangs v1", "new v1")
		m.set(nil)
		close(release)

		// Invalid trigger parameters reject the whole file.
		writeFile(t, path, head+"  - {id: bad, custom: {name: each, params: 1}, task: echo}\n")
		time.Sleep(3 * time.Second)
		apitest.WantLines(t, "schedules", ids(), "b v1", "hangs v1", "new v1")
		wantHealthReason(t, s, "schedule files were not applied: ")
	})
}
