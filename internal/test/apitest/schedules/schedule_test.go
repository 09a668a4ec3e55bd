package schedules_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// getSchedule returns the named schedule.
func getSchedule(t *testing.T, s *scheduler.Scheduler, id string) scheduler.Schedule {
	t.Helper()
	for _, sc := range apitest.Collect(t, s.Schedules(t.Context())) {
		if sc.ID == id {
			return sc
		}
	}
	t.Fatalf("no schedule %q", id)
	return scheduler.Schedule{}
}

// recordStarts registers an Echo handler that records each run's start time and, if
// different, its nominal time, relative to Epoch.
func recordStarts(journal *apitest.LineRecorder) scheduler.Option {
	return recordStartsAfter(journal, 0)
}

// recordStartsAfter is like recordStarts, but a run that starts exactly delay after its
// tick is also on time.
func recordStartsAfter(journal *apitest.LineRecorder, delay time.Duration) scheduler.Option {
	return scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
		now, tick := time.Since(apitest.Epoch), scheduler.Current(ctx).ScheduledAt().Sub(apitest.Epoch)
		if now == tick || now == tick+delay {
			journal.Add("%v", tick)
		} else {
			journal.Add("%v for %v", now, tick)
		}
		return "", nil
	})
}

func TestSchedule_Triggers(t *testing.T) {
	for _, c := range []struct {
		name    string
		trigger scheduler.Trigger
		from    time.Duration // since epoch, which is midnight of a Saturday in UTC
		forHow  time.Duration
		want    string // starts since epoch
	}{
		{"five fields", scheduler.Cron("*/20 1 * * SAT"), 59 * time.Minute, 62 * time.Minute, "1h0m0s 1h20m0s 1h40m0s"},
		{"five fields on another weekday", scheduler.Cron("*/20 1 * * SUN"), 59 * time.Minute, 62 * time.Minute, ""},
		{"six fields", scheduler.Cron("*/20 * * * * *"), 0, time.Minute, "20s 40s 1m0s"},
		{"hourly macro", scheduler.Cron("@hourly"), 59 * time.Minute, 62 * time.Minute, "1h0m0s 2h0m0s"},
		{"weekly macro", scheduler.Cron("@weekly"), 24*time.Hour - time.Minute, 2 * time.Minute, "24h0m0s"},
		{"zone", scheduler.Cron("0 9 * * *", scheduler.Zone("Asia/Shanghai")), 59 * time.Minute, 2 * time.Minute, "1h0m0s"},
		{"zone prefix", scheduler.Cron("TZ=Asia/Shanghai 0 9 * * *"), 59 * time.Minute, 2 * time.Minute, "1h0m0s"},
		{"@every", scheduler.Cron("@every 90s"), 0, 5 * time.Minute, "1m30s 3m0s 4m30s"},
		{"Every", scheduler.Every(1500 * time.Millisecond), 0, 5 * time.Second, "1.5s 3s 4.5s"},
		{
			"Times", scheduler.Times(apitest.Epoch.Add(3*time.Minute), apitest.Epoch.Add(-time.Hour), apitest.Epoch.Add(time.Minute), apitest.Epoch.Add(3*time.Minute)),
			0, 10 * time.Minute, "1m0s 3m0s",
		},
		{"Between", scheduler.Cron("* * * * *", scheduler.Between(apitest.Epoch.Add(2*time.Minute), apitest.Epoch.Add(4*time.Minute))), 0, 10 * time.Minute, "2m0s 3m0s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				clk := apitest.ClockAt(apitest.Epoch.Add(c.from))
				var journal apitest.LineRecorder
				s := apitest.Start(t, apitest.WithClock(clk), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
					now, tick := clk.Now().Sub(apitest.Epoch), scheduler.Current(ctx).ScheduledAt().Sub(apitest.Epoch)
					if now != tick {
						journal.Add("at %v:", now)
					}
					journal.Add("%v", tick)
					return "", nil
				}))
				apitest.MustSchedule(t, s, "s", c.trigger)
				time.Sleep(c.forHow)
				synctest.Wait()
				var want []string
				for at := range strings.FieldsSeq(c.want) {
					want = append(want, at+" ran")
				}
				apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", -24*time.Hour, 1000*time.Hour), want...)
				apitest.WantLines(t, "starts", journal.Take(), strings.Fields(c.want)...)
			})
		})
	}
}

func TestSchedule_RunsUseCallOptions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		call := apitest.Echo.With("x", scheduler.InQueue("q"), scheduler.Priority(scheduler.High), scheduler.Meta("k", "v"),
			scheduler.ExpireAfter(time.Minute))
		apitest.NoError(t, s.Schedule(t.Context(), "s", scheduler.Cron("@hourly"), call))
		time.Sleep(time.Hour)
		synctest.Wait()
		runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Schedule: "s"}))
		if len(runs) != 1 {
			t.Fatalf("got %d runs, want 1", len(runs))
		}
		r := runs[0]
		nominal := apitest.Epoch.Add(time.Hour)
		if !r.ID.Time().Equal(nominal) {
			t.Errorf("ID.Time: got %v, want the nominal time %v", r.ID.Time(), nominal)
		}
		want := scheduler.Run{
			ID: r.ID, Task: "echo", Queue: "q", Priority: scheduler.High, State: scheduler.Ready, Due: nominal, Created: r.Created,
			Schedule: "s", Nominal: nominal, Meta: map[string]string{"k": "v"}, Input: []byte(`"x"`),
			Options: map[string]any{"expire_after": "1m0s"},
		}
		apitest.WantEqual(t, "run", r, want, cmp.AllowUnexported(scheduler.Run{}))
		time.Sleep(30 * time.Second)
		apitest.WantState(t, s, r.ID, scheduler.Ready)
		time.Sleep(31 * time.Second)
		apitest.WantState(t, s, r.ID, scheduler.Expired)
	})
}

func TestLongSchedule_Overlap(t *testing.T) {
	const (
		skipped  = " skipped: an earlier run has not ended"
		full     = skipped + ", and the queue of 1 is full"
		waited   = ": it waited for an earlier run"
		replaces = " ran: it took the place of an earlier run"
	)
	for _, c := range []struct {
		policy scheduler.OverlapPolicy
		starts string
		ledger []string
	}{
		{scheduler.OverlapSkip, "10s 40s", []string{
			"10s ran", "20s" + skipped, "30s" + skipped, "40s ran", "50s" + skipped,
		}},
		{scheduler.OverlapAllow, "10s 20s 30s 40s 50s 1m0s", []string{
			"10s ran", "20s ran", "30s ran", "40s ran", "50s ran",
		}},
		{scheduler.OverlapQueue(1), "10s 35s 1m0s", []string{
			"10s ran", "20s ran late 15s" + waited, "30s" + full, "40s ran late 20s" + waited, "50s" + full,
		}},
		{scheduler.OverlapQueue(9), "10s 35s 1m0s", []string{ // 40s and 50s are still queued
			"10s ran", "20s ran late 15s" + waited, "30s ran late 30s" + waited,
		}},
		{scheduler.OverlapReplace, "10s 20s 30s 40s 50s 1m0s", []string{
			"10s ran", "20s" + replaces, "30s" + replaces, "40s" + replaces, "50s" + replaces,
		}},
	} {
		for _, restart := range []bool{false, true} {
			t.Run(fmt.Sprintf("%v, restart %v", c.policy, restart), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var journal apitest.LineRecorder
					opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
						journal.Add("%v", time.Since(apitest.Epoch).Truncate(time.Millisecond))
						select {
						case <-time.After(25 * time.Second):
						case <-ctx.Done():
						}
						return "", context.Cause(ctx)
					})}
					s := apitest.Start(t, opts...)
					apitest.MustSchedule(t, s, "s", scheduler.Cron("*/10 * * * * *"), scheduler.Overlap(c.policy))
					time.Sleep(34 * time.Second)
					if restart { // queued ticks are persisted
						time.Sleep(200 * time.Millisecond)
						apitest.Shutdown(t, s)
						s = apitest.Start(t, opts...)
					}
					time.Sleep(61*time.Second - time.Since(apitest.Epoch))
					if !restart {
						apitest.WantLines(t, "starts", journal.Take(), strings.Fields(c.starts)...)
						apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, time.Minute), c.ledger...)
					}
					if c.policy == scheduler.OverlapSkip {
						ticks := apitest.Collect(t, s.Ticks(t.Context(), "s", apitest.Epoch, apitest.Epoch.Add(time.Minute)))
						if ticks[1].Run != ticks[0].Run || ticks[2].Run != ticks[0].Run {
							t.Errorf("ticks = %+v, want skipped ticks to name the blocking run", ticks)
						}
					}
					time.Sleep(3 * time.Minute)
					for i, tick := range apitest.Collect(t, s.Ticks(t.Context(), "s", apitest.Epoch, apitest.Epoch.Add(2*time.Minute))) {
						if want := apitest.Epoch.Add(time.Duration(i+1) * 10 * time.Second); !tick.Nominal.Equal(want) {
							t.Fatalf("tick %d is at %v, want %v", i, tick.Nominal, want)
						}
					}
					if n := getSchedule(t, s, "s").Waiting; n > 9 {
						t.Errorf("Waiting = %d, want at most 9", n)
					}
				})
			})
		}
	}
}

func TestSchedule_OverlapDecidedAtTheDueTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The previous run finishes within the tick's lookahead window.
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
			time.Sleep(10*time.Second - time.Millisecond)
			return "", nil
		}))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("*/10 * * * * *"))
		time.Sleep(31 * time.Second)
		apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, 31*time.Second), "10s ran", "20s ran", "30s ran")
	})
}

func TestSchedule_Versions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		set := func(trigger scheduler.Trigger, call scheduler.Call, opts ...scheduler.ScheduleOption) int {
			t.Helper()
			time.Sleep(time.Second)
			apitest.NoError(t, s.Schedule(t.Context(), "s", trigger, call, opts...))
			return getSchedule(t, s, "s").Version
		}
		daily := scheduler.Cron("@daily")
		for i, c := range []struct {
			what string
			got  int
			want int
		}{
			{"created", set(daily, apitest.Echo.With("a")), 1},
			{"unchanged", set(daily, apitest.Echo.With("a")), 1},
			{"identical definition", set(scheduler.Cron("@daily"), apitest.Echo.With("a")), 1},
			{"another input", set(daily, apitest.Echo.With("b")), 2},
			{"another option", set(daily, apitest.Echo.With("b", scheduler.Priority(scheduler.High))), 3},
			{"another trigger", set(scheduler.Every(time.Hour), apitest.Echo.With("b", scheduler.Priority(scheduler.High))), 4},
			{"another overlap", set(scheduler.Every(time.Hour), apitest.Echo.With("b", scheduler.Priority(scheduler.High)), scheduler.Overlap(scheduler.OverlapAllow)), 5},
			{"unchanged", set(scheduler.Every(time.Hour), apitest.Echo.With("b", scheduler.Priority(scheduler.High)), scheduler.Overlap(scheduler.OverlapAllow)), 5},
		} {
			if c.got != c.want {
				t.Errorf("step %d, %s: version %d, want %d", i, c.what, c.got, c.want)
			}
		}
		sc := getSchedule(t, s, "s")
		if !sc.Created.Equal(apitest.Epoch.Add(time.Second)) || !sc.Changed.Equal(apitest.Epoch.Add(7*time.Second)) || sc.Task != "echo" {
			t.Errorf("got %+v, want task echo, created at 1s and changed at 7s", sc)
		}
	})
}

// The catch-up policy decides the outcome of ticks during a pause.
func TestPauseSchedule(t *testing.T) {
	const paused = " paused: the schedule was paused"
	for _, c := range []struct {
		name   string
		policy scheduler.CatchUp
		starts []string
		ledger []string
	}{
		{"none", scheduler.CatchUp{Policy: scheduler.CatchUpNone}, nil, []string{"2m0s" + paused, "3m0s" + paused, "4m0s" + paused}},
		{
			"latest",
			scheduler.CatchUp{},
			[]string{"4m10s for 4m0s"},
			[]string{"2m0s" + paused, "3m0s" + paused, "4m0s ran late 10s"},
		},
		{
			"latest, not too old",
			scheduler.CatchUp{MaxAge: 9 * time.Second},
			nil,
			[]string{"2m0s" + paused, "3m0s" + paused, "4m0s" + paused},
		},
		{
			"all",
			scheduler.CatchUp{Policy: scheduler.CatchUpAll},
			[]string{"4m10s for 2m0s", "4m10s for 3m0s", "4m10s for 4m0s"},
			[]string{"2m0s ran late 2m10s: it was made up", "3m0s ran late 1m10s: it was made up", "4m0s ran late 10s: it was made up"},
		},
		{
			"all with MaxCount and Pace",
			scheduler.CatchUp{Policy: scheduler.CatchUpAll, MaxCount: 2, Pace: 10 * time.Second},
			[]string{"4m10s for 3m0s", "4m20s for 4m0s"},
			[]string{"2m0s" + paused, "3m0s ran late 1m10s: it was made up", "4m0s ran late 20s: it was made up"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var journal apitest.LineRecorder
				s := apitest.Start(t, recordStarts(&journal))
				apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"), c.policy)
				time.Sleep(90 * time.Second)
				for range 2 {
					apitest.NoError(t, s.PauseSchedule(t.Context(), "s"))
				}
				if sc := getSchedule(t, s, "s"); !sc.Paused || !sc.Next.IsZero() {
					t.Errorf("after pause: got %+v, want Paused and no next tick", sc)
				}
				time.Sleep(160 * time.Second)
				apitest.WantLines(t, "starts before resume", journal.Take(), "1m0s")
				apitest.WantLines(t, "ledger of the pause", apitest.Ledger(t, s, "s", 61*time.Second, time.Hour), "2m0s paused: the schedule is paused",
					"3m0s paused: the schedule is paused", "4m0s paused: the schedule is paused")
				for range 2 {
					apitest.NoError(t, s.ResumeSchedule(t.Context(), "s"))
				}
				time.Sleep(45 * time.Second)
				if sc := getSchedule(t, s, "s"); sc.Paused || !sc.Next.Equal(apitest.Epoch.Add(5*time.Minute)) || sc.Version != 1 {
					t.Errorf("after resume: got %+v, want version 1 with the next tick at 5m", sc)
				}
				time.Sleep(30 * time.Second)
				wantStarts(t, journal.Take(), append(c.starts, "5m0s")...)
				apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, time.Hour), append(append([]string{"1m0s ran"}, c.ledger...), "5m0s ran")...)
			})
		})
	}
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		apitest.WantErr(t, "pause unknown schedule", s.PauseSchedule(t.Context(), "none"), scheduler.ErrNotFound)
		apitest.WantErr(t, "resume unknown schedule", s.ResumeSchedule(t.Context(), "none"), scheduler.ErrNotFound)
	})
}

// wantStarts checks recordStarts output, allowing late runs 100ms of slack.
func wantStarts(t *testing.T, got []string, want ...string) {
	t.Helper()
	for i, line := range got {
		if at, tick, late := strings.Cut(line, " for "); late {
			if d, err := time.ParseDuration(at); err == nil {
				got[i] = d.Truncate(100*time.Millisecond).String() + " for " + tick
			}
		}
	}
	apitest.WantLines(t, "starts", got, want...)
}

func TestPaused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, recordStarts(&journal))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"), scheduler.Paused())
		time.Sleep(150 * time.Second)
		apitest.WantLines(t, "starts", journal.Take())
		apitest.NoError(t, s.ResumeSchedule(t.Context(), "s"))
		synctest.Wait()
		apitest.WantLines(t, "starts", journal.Take(), "2m30s for 2m0s")
		apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"), scheduler.Paused()) // ignored for an existing schedule
		time.Sleep(time.Minute)
		synctest.Wait()
		apitest.WantLines(t, "starts", journal.Take(), "3m0s")
	})
}

func TestDeleteSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle))
		every := scheduler.Every(time.Minute)
		apitest.NoError(t, s.Schedule(t.Context(), "s", every, apitest.Block.With(1)))
		time.Sleep(90 * time.Second)
		run := getSchedule(t, s, "s").Live[0]
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "s"))
		apitest.WantErr(t, "DeleteSchedule again", s.DeleteSchedule(t.Context(), "s"), scheduler.ErrNotFound)
		apitest.WantLines(t, "ledger after delete", apitest.Ledger(t, s, "s", 0, time.Hour), "1m0s ran")
		time.Sleep(time.Hour)
		apitest.WantState(t, s, run, scheduler.Running)
		if n := len(apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{}))); n != 1 {
			t.Errorf("got %d runs, want 1", n)
		}
		close(release)
		synctest.Wait()
		apitest.WantState(t, s, run, scheduler.Succeeded)

		apitest.NoError(t, s.Schedule(t.Context(), "s", every, apitest.Block.With(1))) // under the same name
		if sc := getSchedule(t, s, "s"); sc.Version != 2 || len(sc.Live) != 0 {
			t.Errorf("recreated schedule = %+v, want version 2 and no live runs", sc)
		}
		apitest.WantLines(t, "ledger after recreate", apitest.Ledger(t, s, "s", 0, 24*time.Hour), "1m0s ran")
	})
}

func TestDeleteSchedule_RecreateWithLiveRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle))
		for range 2 {
			apitest.NoError(t, s.Schedule(t.Context(), "s", scheduler.Every(time.Minute), apitest.Block.With(1)))
			time.Sleep(90 * time.Second)
			apitest.NoError(t, s.DeleteSchedule(t.Context(), "s"))
		}
		if n := apitest.Live(t, s); n != 1 {
			t.Errorf("live runs = %d, want 1", n)
		}
		close(release)
	})
}

// The ledger is keyed by schedule ID and nominal time, so a tick released early
// does not fire again.
func TestDeleteSchedule_RecreateWithReleasedTick(t *testing.T) {
	for kind, trigger := range map[string]scheduler.Trigger{
		"cron": scheduler.Cron("* * * * *"), "another cron": scheduler.Cron("*/2 * * * *"), "every": scheduler.Every(time.Minute),
	} {
		for _, restart := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, restart %v", kind, restart), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					dir := t.TempDir()
					var journal apitest.LineRecorder
					s := apitest.Start(t, scheduler.WithDataDir(dir), recordStarts(&journal))
					apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"))
					time.Sleep(2*time.Minute - 20*time.Millisecond)
					apitest.NoError(t, s.DeleteSchedule(t.Context(), "s"))
					if restart {
						apitest.Shutdown(t, s)
						s = apitest.Start(t, scheduler.WithDataDir(dir), recordStarts(&journal))
					}
					apitest.MustSchedule(t, s, "s", trigger)
					time.Sleep(30 * time.Second)
					synctest.Wait()
					apitest.WantLines(t, "starts", journal.Take(), "1m0s", "2m0s")
					apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, 150*time.Second), "1m0s ran", "2m0s ran")
				})
			})
		}
	}
}

// Recorded ticks survive deletion and do not fire again.
func TestDeleteSchedule_RecreateAfterClockSetBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.ClockAt(apitest.Epoch)
		var journal apitest.LineRecorder
		s := apitest.Start(t, apitest.WithClock(c), recordTicks(&journal, c))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"))
		time.Sleep(150 * time.Second)
		journal.Take()
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "s"))
		c.Step(-time.Minute)
		apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"))
		time.Sleep(2 * time.Minute)
		apitest.WantLines(t, "firings", journal.Take(), "s 2000-01-01T00:03:00Z")
	})
}

func TestLongCatchUp(t *testing.T) {
	const gone = "the scheduler was not running"
	for _, c := range []struct {
		name   string
		policy scheduler.CatchUp
		down   time.Duration // outage length, starting at 1m30s
		starts []string
		ledger []string
	}{
		{"latest", scheduler.CatchUp{}, 200 * time.Second, []string{"4m50s for 4m0s", "5m0s"}, []string{
			"1m0s ran", "2m0s merged: " + gone, "3m0s merged: " + gone, "4m0s ran late 50s: the scheduler was not running", "5m0s ran",
		}},
		{"none", scheduler.CatchUp{Policy: scheduler.CatchUpNone}, 200 * time.Second, []string{"5m0s"}, []string{
			"1m0s ran", "2m0s missed: " + gone, "3m0s missed: " + gone, "4m0s missed: " + gone, "5m0s ran",
		}},
		{"none, last tick within the grace period", scheduler.CatchUp{Policy: scheduler.CatchUpNone}, 155 * time.Second, []string{"4m5s for 4m0s", "5m0s"}, []string{
			"1m0s ran", "2m0s missed: " + gone, "3m0s missed: " + gone, "4m0s ran late 5s", "5m0s ran",
		}},
		{"too old", scheduler.CatchUp{MaxAge: 49 * time.Second}, 200 * time.Second, []string{"5m0s"}, []string{
			"1m0s ran", "2m0s missed: it was older than the schedule allows", "3m0s missed: it was older than the schedule allows",
			"4m0s missed: it was older than the schedule allows", "5m0s ran",
		}},
		{"not too old", scheduler.CatchUp{MaxAge: 50 * time.Second}, 200 * time.Second, []string{"4m50s for 4m0s", "5m0s"}, []string{
			"1m0s ran", "2m0s merged: " + gone, "3m0s merged: " + gone, "4m0s ran late 50s: the scheduler was not running", "5m0s ran",
		}},
	} {
		for kind, trigger := range map[string]scheduler.Trigger{"cron": scheduler.Cron("* * * * *"), "every": scheduler.Every(time.Minute)} {
			t.Run(c.name+" of "+kind, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					dir := t.TempDir()
					var journal apitest.LineRecorder
					s := apitest.Start(t, scheduler.WithDataDir(dir), recordStarts(&journal))
					apitest.MustSchedule(t, s, "s", trigger, c.policy)
					time.Sleep(90 * time.Second)
					journal.Take()
					apitest.Shutdown(t, s)
					time.Sleep(c.down)
					s = apitest.Start(t, scheduler.WithDataDir(dir), recordStarts(&journal))
					time.Sleep(330*time.Second - time.Since(apitest.Epoch))
					apitest.WantLines(t, "starts", journal.Take(), c.starts...)
					apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, time.Hour), c.ledger...)
				})
			})
		}
	}
}

func TestTicks(t *testing.T) {
	t.Run("expands spans within the requested range", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			opts := []scheduler.Option{scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
			s := apitest.Start(t, opts...)
			apitest.MustSchedule(t, s, "s", scheduler.Cron("*/10 * * * *"))
			apitest.Shutdown(t, s)
			time.Sleep(30 * 24 * time.Hour)
			s = apitest.Start(t, opts...)
			synctest.Wait()
			const gone = " merged: the scheduler was not running"
			for _, flushed := range []bool{false, true} {
				if flushed {
					time.Sleep(time.Minute)
				}
				apitest.WantLines(t, "in the middle", apitest.Ledger(t, s, "s", 100*time.Hour, 100*time.Hour+20*time.Minute), "100h0m0s"+gone, "100h10m0s"+gone)
				apitest.WantLines(t, "unaligned", apitest.Ledger(t, s, "s", 100*time.Hour+1, 100*time.Hour+20*time.Minute+1), "100h10m0s"+gone, "100h20m0s"+gone)
				apitest.WantLines(t, "empty", apitest.Ledger(t, s, "s", 100*time.Hour+1, 100*time.Hour+10*time.Minute))
				if got := len(apitest.Ledger(t, s, "s", 0, 31*24*time.Hour)); got != 30*24*6 {
					t.Errorf("got %d ticks, want %d", got, 30*24*6)
				}
			}
		})
	})
	t.Run("spans from multiple versions", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
			pause := func() {
				apitest.NoError(t, s.PauseSchedule(t.Context(), "s"))
				time.Sleep(2 * time.Hour)
				apitest.NoError(t, s.ResumeSchedule(t.Context(), "s"))
				time.Sleep(time.Second)
			}
			time.Sleep(time.Minute)
			none := scheduler.CatchUp{Policy: scheduler.CatchUpNone}
			apitest.MustSchedule(t, s, "s", scheduler.Cron("@hourly"), none)
			pause()
			apitest.MustSchedule(t, s, "s", scheduler.Cron("30 * * * *"), none)
			pause()
			const was = " paused: the schedule was paused"
			apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, 24*time.Hour), "1h0m0s…2h0m0s"+was, "2h30m0s"+was, "3h30m0s"+was)
		})
	})
}

func TestSchedules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		apitest.MustSchedule(t, s, "b", scheduler.Cron("@daily"))
		apitest.MustSchedule(t, s, "a", scheduler.Every(time.Hour))
		apitest.MustSchedule(t, s, "c", scheduler.Times(apitest.Epoch.Add(-time.Hour)))
		var got []string
		for _, sc := range apitest.Collect(t, s.Schedules(t.Context())) {
			next := "never"
			if !sc.Next.IsZero() {
				next = sc.Next.Sub(apitest.Epoch).String()
			}
			got = append(got, fmt.Sprintf("%s %s %s", sc.ID, sc.Task, next))
		}
		apitest.WantLines(t, "schedules", got, "a echo 1h0m0s", "b echo 24h0m0s", "c echo never")
		ticks, err := getSchedule(t, s, "b").Trigger.Next(apitest.Epoch, 2)
		if err != nil || len(ticks) != 2 || !ticks[1].Equal(apitest.Epoch.Add(48*time.Hour)) {
			t.Errorf("Next of a stored trigger = %v, %v; want two ticks, the last at 48h", ticks, err)
		}
	})
}

func TestSchedule_BadInput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		hourly := scheduler.Every(time.Hour)
		for name, c := range map[string]struct {
			id      string
			trigger scheduler.Trigger
			call    scheduler.Call
			opts    []scheduler.ScheduleOption
			want    error
		}{
			"unknown task":           {"s", hourly, apitest.Block.With(1), nil, scheduler.ErrUnknownTask},
			"empty ID":               {"", hourly, apitest.Echo.With(""), nil, scheduler.ErrInvalid},
			"newline in ID":          {"a\nb", hourly, apitest.Echo.With(""), nil, scheduler.ErrInvalid},
			"zero trigger":           {"s", scheduler.Trigger{}, apitest.Echo.With(""), nil, scheduler.ErrInvalid},
			"no times":               {"s", scheduler.Times(), apitest.Echo.With(""), nil, scheduler.ErrInvalid},
			"zero interval":          {"s", scheduler.Every(0), apitest.Echo.With(""), nil, scheduler.ErrInvalid},
			"negative interval":      {"s", scheduler.Cron("@every -1h"), apitest.Echo.With(""), nil, scheduler.ErrInvalid},
			"invalid interval":       {"s", scheduler.Cron("@every soon"), apitest.Echo.With(""), nil, scheduler.ErrInvalid},
			"delay":                  {"s", hourly, apitest.Echo.With("", scheduler.In(time.Hour)), nil, scheduler.ErrInvalid},
			"time":                   {"s", hourly, apitest.Echo.With("", scheduler.At(apitest.Epoch)), nil, scheduler.ErrInvalid},
			"unique key":             {"s", hourly, apitest.Echo.With("", scheduler.Unique("k")), nil, scheduler.ErrInvalid},
			"negative age":           {"s", hourly, apitest.Echo.With(""), []scheduler.ScheduleOption{scheduler.CatchUp{MaxAge: -1}}, scheduler.ErrInvalid},
			"no such overlap":        {"s", hourly, apitest.Echo.With(""), []scheduler.ScheduleOption{scheduler.Overlap(99)}, scheduler.ErrInvalid},
			"no such catch-up":       {"s", hourly, apitest.Echo.With(""), []scheduler.ScheduleOption{scheduler.CatchUp{Policy: 99}}, scheduler.ErrInvalid},
			"nil option":             {"s", hourly, apitest.Echo.With(""), []scheduler.ScheduleOption{nil}, scheduler.ErrInvalid},
			"nil trigger option":     {"s", scheduler.Cron("@daily", nil), apitest.Echo.With(""), nil, scheduler.ErrInvalid},
			"no such DST policy":     {"s", scheduler.Cron("@daily", scheduler.DST(99)), apitest.Echo.With(""), nil, scheduler.ErrInvalid},
			"zone of an interval":    {"s", scheduler.Every(time.Hour, scheduler.Zone("Europe/Paris")), apitest.Echo.With(""), nil, scheduler.ErrInvalid},
			"empty range":            {"s", scheduler.Cron("@daily", scheduler.Between(apitest.Epoch, apitest.Epoch)), apitest.Echo.With(""), nil, scheduler.ErrInvalid},
			"time not representable": {"s", scheduler.Times(time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)), apitest.Echo.With(""), nil, scheduler.ErrInvalid},
		} {
			func() {
				defer func() {
					if r := recover(); r != nil {
						t.Errorf("%s: panic: %v", name, r)
					}
				}()
				apitest.WantErr(t, name, s.Schedule(t.Context(), c.id, c.trigger, c.call, c.opts...), c.want)
				if errors.Is(c.want, scheduler.ErrInvalid) {
					_, err := scheduler.New(scheduler.WithTasks("echo"), scheduler.WithSchedule(c.id, c.trigger, c.call, c.opts...))
					apitest.WantErr(t, name+" in New", err, c.want)
				}
			}()
		}
		if got := apitest.Collect(t, s.Schedules(t.Context())); len(got) != 0 {
			t.Errorf("schedules = %v, want none", got)
		}
	})
}

func TestSchedule_BadCron(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		for expr, pos := range map[string]int{
			"":               0,
			"* * * *":        -1,
			"* * * * * * *":  -1,
			"0 24 * * *":     2,
			"0 9 * * MOO":    8,
			"0 9 */0 * *":    -1,
			"@fortnightly":   0,
			"* 10-5-3 * * *": -1,
		} {
			err := s.Schedule(t.Context(), "s", scheduler.Cron(expr), apitest.Echo.With(""))
			var syntax *cron.SyntaxError
			if !errors.As(err, &syntax) {
				t.Errorf("%q: got %v, want a SyntaxError", expr, err)
				continue
			}
			apitest.WantErr(t, expr, err, scheduler.ErrInvalid)
			if syntax.Expr != expr || syntax.Msg == "" || pos >= 0 && syntax.Pos != pos {
				t.Errorf("%q: got %+v, want position %d", expr, syntax, pos)
			}
			if _, err := scheduler.Cron(expr).Next(apitest.Epoch, 1); !errors.As(err, &syntax) {
				t.Errorf("%q: Next: got %v, want a SyntaxError", expr, err)
			}
		}
		for _, zone := range []string{"Europe/Atlantis", "../../etc/passwd", "PST8", "UTC+1"} {
			err := s.Schedule(t.Context(), "s", scheduler.Cron("@daily", scheduler.Zone(zone)), apitest.Echo.With(""))
			if !errors.Is(err, scheduler.ErrInvalid) || !strings.Contains(err.Error(), zone) {
				t.Errorf("zone %q: got %v, want ErrInvalid naming the zone", zone, err)
			}
		}
	})
}

func TestTicks_ZeroTimesAreUnbounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.MustSchedule(t, s, "s", scheduler.Every(time.Minute))
		time.Sleep(3*time.Minute + time.Second)
		if got := apitest.Collect(t, s.Ticks(t.Context(), "s", time.Time{}, time.Time{})); len(got) != 3 {
			t.Errorf("got %d ticks, want 3", len(got))
		}
		if got := apitest.Collect(t, s.Ticks(t.Context(), "s", apitest.Epoch.Add(2*time.Minute), time.Time{})); len(got) != 2 {
			t.Errorf("got %d ticks from the second on, want 2", len(got))
		}
	})
}

// Ticks are released slightly early. Editing and reverting the schedule in that
// window must not duplicate the tick.
func TestSchedule_EditedWhileATickIsReleasedAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		set := func(trigger scheduler.Trigger) {
			t.Helper()
			apitest.NoError(t, s.Schedule(t.Context(), "s", trigger, apitest.Echo.With(""), scheduler.Overlap(scheduler.OverlapAllow)))
		}
		hourly := scheduler.Cron("0 * * * *")
		set(hourly)
		next, err := hourly.Next(time.Now(), 1)
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Until(next[0]) - 10*time.Millisecond)
		set(scheduler.Every(time.Hour))
		set(hourly)
		time.Sleep(time.Minute)
		runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Schedule: "s"}))
		if len(runs) != 1 {
			t.Errorf("runs: got %d, want 1", len(runs))
		}
		time.Sleep(time.Hour)
		if runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Schedule: "s"})); len(runs) != 2 {
			t.Errorf("runs an hour later: got %d, want 2", len(runs))
		}
	})
}

// Handlers that ignore cancellation must not consume one more slot per tick.
func TestLongOverlapReplace_DoesNotExhaustSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stuck := scheduler.NewJob[int]("stuck")
		var began atomic.Int32
		s := apitest.Start(t, scheduler.WithConcurrency(6), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithFunc(stuck, func(context.Context, int) error { began.Add(1); time.Sleep(10 * time.Minute); return nil }),
			scheduler.WithSchedule("s", scheduler.Every(time.Second), stuck.With(1), scheduler.Overlap(scheduler.OverlapReplace)))
		time.Sleep(time.Minute)
		f := apitest.Enqueue(t, s, apitest.Echo, "")
		time.Sleep(time.Minute)
		apitest.WantState(t, s, f.ID(), scheduler.Succeeded)
		if n := began.Load(); n != 2 {
			t.Errorf("%d handlers started, want 2", n)
		}
		time.Sleep(10 * time.Minute)
		if n := began.Load(); n < 3 {
			t.Error("schedule did not resume after its handlers returned")
		}
		apitest.NoError(t, s.PauseSchedule(t.Context(), "s"))
		time.Sleep(20 * time.Minute)
	})
}
