package schedules_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The TestFieldBugN tests cover bugs reported against other job schedulers. Their
// comments describe the correct behavior.

// recordTicks registers an Echo handler that records each run's nominal time.
func recordTicks(journal *apitest.LineRecorder, c *clock.SkewedClock) scheduler.Option {
	return scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
		tick := scheduler.Current(ctx).ScheduledAt().UTC()
		if c.Now().Before(tick) {
			journal.Add("%s early: %s", in, tick.Format(time.RFC3339))
		}
		journal.Add("%s %s", in, tick.Format(time.RFC3339))
		return "", nil
	})
}

// advanceClock steps c forward to the given time, a few seconds apart.
func advanceClock(c *clock.SkewedClock, to time.Time, step time.Duration) {
	for c.Now().Before(to) {
		const between = 3 * time.Second
		time.Sleep(between)
		c.Step(min(step, to.Sub(c.Now())))
	}
	time.Sleep(3 * time.Second)
}

// A tick in the DST gap fires once after it, without busy-looping.
func TestLongFieldBug01_SpringForward(t *testing.T) {
	zone, err := time.LoadLocation("America/New_York")
	if err != nil {
		t.Fatal(err)
	}
	from := time.Date(2024, 3, 9, 12, 0, 0, 0, zone)
	to := from.Add(47 * time.Hour) // noon of the 11th, after a day of 23 hours
	for name, advance := range map[string]func(c *clock.SkewedClock){
		"second by second": func(c *clock.SkewedClock) { time.Sleep(to.Sub(c.Now())) },
		"in jumps":         func(c *clock.SkewedClock) { advanceClock(c, to, 10*time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := apitest.ClockAt(from)
				var journal apitest.LineRecorder
				s := apitest.Start(t, apitest.WithClock(c), recordTicks(&journal, c))
				apitest.MustSchedule(t, s, "nightly", scheduler.Cron("0 2 * * *", scheduler.Zone("America/New_York")))
				before := s.Health(t.Context()).Applied
				advance(c)
				apitest.WantLines(t, "firings", journal.Take(), "nightly 2024-03-10T07:00:00Z", "nightly 2024-03-11T06:00:00Z")
				if n := s.Health(t.Context()).Applied - before; n > 20 {
					t.Errorf("got %d log entries for two ticks, want at most 20", n)
				}
			})
		})
	}
}

// L fires once a month, whatever the month's length.
func TestFieldBug02_LastDayOfTheMonth(t *testing.T) {
	from := time.Date(2024, 1, 19, 0, 0, 0, 0, time.UTC)
	for expr, want := range map[string]string{
		"0 0 L * *":   "01-31 02-29 03-31 04-30 05-31 06-30",
		"0 0 L-1 * *": "01-30 02-28 03-30 04-29 05-30 06-29",
		"0 0 31 * *":  "01-31 03-31 05-31 07-31 08-31 10-31",
	} {
		ticks, err := scheduler.Cron(expr).Next(from, 6)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, tick := range ticks {
			got = append(got, tick.Format("01-02"))
		}
		apitest.WantLines(t, "ticks of "+expr, got, strings.Fields(want)...)
	}
	synctest.Test(t, func(t *testing.T) {
		c := apitest.ClockAt(from)
		var journal apitest.LineRecorder
		s := apitest.Start(t, apitest.WithClock(c), recordTicks(&journal, c))
		apitest.MustSchedule(t, s, "last", scheduler.Cron("0 0 L * *"))
		advanceClock(c, time.Date(2024, 7, 1, 0, 0, 0, 0, time.UTC), 6*time.Hour)
		apitest.WantLines(t, "firings", journal.Take(), "last 2024-01-31T00:00:00Z", "last 2024-02-29T00:00:00Z", "last 2024-03-31T00:00:00Z",
			"last 2024-04-30T00:00:00Z", "last 2024-05-31T00:00:00Z", "last 2024-06-30T00:00:00Z")
	})
}

// Intervals keep their cadence, cron resumes promptly, and no tick fires twice.
func TestFieldBug03_ClockSetBack(t *testing.T) {
	for _, back := range []time.Duration{3 * time.Second, 2 * time.Hour, 400 * 24 * time.Hour} {
		t.Run(back.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := apitest.ClockAt(time.Date(2024, 5, 10, 11, 59, 15, 0, time.UTC))
				type firing struct {
					job        string
					after, due time.Duration
				}
				var mu sync.Mutex // guards starts
				var starts []firing
				handle := func(ctx context.Context, in string) (string, error) {
					mu.Lock()
					defer mu.Unlock()
					starts = append(starts, firing{in, time.Since(apitest.Epoch), time.Duration(scheduler.Current(ctx).ScheduledAt().UnixNano())})
					return "", nil
				}
				s := apitest.Start(t, apitest.WithClock(c), scheduler.WithHandler(apitest.Echo, handle))
				apitest.MustSchedule(t, s, "beat", scheduler.Every(10*time.Second))
				apitest.MustSchedule(t, s, "minute", scheduler.Cron("* * * * *"))
				apitest.MustSchedule(t, s, "daily", scheduler.Cron("0 12 * * *"))
				time.Sleep(2 * time.Minute)
				c.Step(-back)
				time.Sleep(10 * time.Minute)
				synctest.Wait()

				seen := make(map[string]time.Duration)
				first := make(map[string]time.Duration)
				last := make(map[string]time.Duration)
				for _, r := range starts {
					key := fmt.Sprint(r.job, r.due)
					if _, twice := seen[key]; twice {
						t.Errorf("%s ran twice for %v", r.job, time.Unix(0, int64(r.due)).UTC())
					}
					seen[key] = r.after
					if r.after > 2*time.Minute && first[r.job] == 0 {
						first[r.job] = r.after
					}
					if before := last[r.job]; r.job == "beat" && before != 0 && r.after-before != 10*time.Second {
						t.Errorf("10s interval took %v at %v", r.after-before, r.after)
					}
					last[r.job] = r.after
				}
				if first["minute"] > 4*time.Minute {
					t.Errorf("minutely schedule resumed %v after the clock step, want at most 2m", first["minute"]-2*time.Minute)
				}
				if now := 12 * time.Minute; last["minute"] < now-time.Minute || last["beat"] < now-10*time.Second {
					t.Errorf("schedules stalled: last starts %v at %v", last, now)
				}
			})
		})
	}
}

// Cost does not grow with the size of the jump. The catch-up policy decides which
// ticks run, and the schedule resumes from the new time.
func TestFieldBug04_ClockJumpsForward(t *testing.T) {
	for _, by := range []time.Duration{time.Hour, 10 * 365 * 24 * time.Hour, 50 * 365 * 24 * time.Hour} {
		for name, c := range map[string]struct {
			policy    scheduler.CatchUp
			wantTicks []time.Duration // nominal times since the jump, which is half a second after a tick
		}{
			"latest": {scheduler.CatchUp{}, []time.Duration{-500 * time.Millisecond, 500 * time.Millisecond, 1500 * time.Millisecond}},
			"all, at most 100": {
				scheduler.CatchUp{Policy: scheduler.CatchUpAll, MaxCount: 100}, catchUpOffsets(100),
			},
			"none, the latest tick still runs": {
				scheduler.CatchUp{Policy: scheduler.CatchUpNone},
				[]time.Duration{-500 * time.Millisecond, 500 * time.Millisecond, 1500 * time.Millisecond},
			},
		} {
			t.Run(fmt.Sprintf("%v/%s", by, name), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					clk := apitest.ClockAt(apitest.Epoch)
					ran := make(chan time.Time, 1000)
					s := apitest.Start(t, apitest.WithClock(clk), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
						ran <- scheduler.Current(ctx).ScheduledAt()
						return "", nil
					}))
					apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * * *"), c.policy, scheduler.Overlap(scheduler.OverlapAllow))
					time.Sleep(10*time.Second + 500*time.Millisecond)
					before := s.Health(t.Context()).Applied
					for len(ran) > 0 {
						<-ran
					}
					clk.Step(by)
					jumped := clk.Now()
					time.Sleep(1900 * time.Millisecond)
					var got []time.Duration
					for len(ran) > 0 {
						got = append(got, (<-ran).Sub(jumped))
					}
					slices.Sort(got) // overlapping catch-up runs start in any order
					apitest.WantEqual(t, "ticks that ran", got, c.wantTicks)
					if n := s.Health(t.Context()).Applied - before; n > 20+3*uint64(c.policy.MaxCount) {
						t.Errorf("got %d log entries, want at most 20 plus 3 per catch-up run", n)
					}
					n := 0
					for tick, err := range s.Ticks(t.Context(), "s", apitest.Epoch.Add(30*time.Minute), jumped) {
						if err != nil || tick.Outcome == scheduler.TickRan {
							t.Fatalf("got %+v, %v; want a tick that did not run", tick, err)
						}
						if n++; n == 1000 {
							break
						}
					}
					if n != 1000 {
						t.Errorf("got %d recorded ticks, want 1000", n)
					}
				})
			})
		}
	}
}

// catchUpOffsets returns the last n ticks before the jump and the two after it.
func catchUpOffsets(n int) (offsets []time.Duration) {
	for i := range n + 2 {
		offsets = append(offsets, time.Duration(i-n+1)*time.Second-500*time.Millisecond)
	}
	return offsets
}

// Recorded ticks are not repeated, and do not block ticks after the correction.
func TestFieldBug03_ClockSetBackAndForward(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.ClockAt(apitest.Epoch.Add(12 * time.Hour))
		var journal apitest.LineRecorder
		s := apitest.Start(t, apitest.WithClock(c), recordTicks(&journal, c))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"))
		time.Sleep(150 * time.Second) // 12:02:30
		c.Step(-2 * time.Hour)
		time.Sleep(2 * time.Minute) // 10:04:30
		journal.Take()
		c.Step(2 * time.Hour)
		time.Sleep(2 * time.Minute) // 12:06:30
		apitest.WantLines(t, "firings", journal.Take(), "s 2000-01-01T12:04:00Z", "s 2000-01-01T12:05:00Z", "s 2000-01-01T12:06:00Z")
		seen := make(map[time.Time]bool)
		for _, tick := range apitest.Collect(t, s.Ticks(t.Context(), "s", apitest.Epoch, apitest.Epoch.Add(24*time.Hour))) {
			if seen[tick.Nominal] {
				t.Errorf("tick %v has two outcomes", tick.Nominal)
			}
			seen[tick.Nominal] = true
		}
	})
}

// A run that is no longer due does not block the runs behind it.
func TestFieldBug03_ClockSetBackWhileRunsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.ClockAt(time.Date(2024, 5, 10, 12, 0, 0, 0, time.UTC))
		s := apitest.Start(t, apitest.WithClock(c), scheduler.WithConcurrency(1), scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
			if in == "long" {
				time.Sleep(10 * time.Second)
			}
			return in, nil
		}))
		apitest.Enqueue(t, s, apitest.Echo, "long")
		time.Sleep(time.Second)
		wall := apitest.Enqueue(t, s, apitest.Echo, "wall", scheduler.At(c.Now()))
		c.Step(-time.Hour)
		time.Sleep(3 * time.Second)
		after := apitest.Enqueue(t, s, apitest.Echo, "after")
		time.Sleep(10 * time.Second)
		apitest.WantState(t, s, after.ID(), scheduler.Succeeded)
		apitest.WantState(t, s, wall.ID(), scheduler.Scheduled)
		time.Sleep(time.Hour)
		apitest.WantState(t, s, wall.ID(), scheduler.Succeeded)
	})
}

// A pause that spans already recorded ticks does not duplicate them.
func TestFieldBug03_ClockSetBackAndPaused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.ClockAt(apitest.Epoch.Add(12*time.Hour + 10*time.Second))
		s := apitest.Start(t, apitest.WithClock(c), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"), scheduler.CatchUp{Policy: scheduler.CatchUpNone})
		time.Sleep(150 * time.Second) // 12:02:40
		c.Step(-time.Hour)
		time.Sleep(time.Minute) // 11:03:40
		apitest.NoError(t, s.PauseSchedule(t.Context(), "s"))
		c.Step(2 * time.Hour) // 13:03:40
		time.Sleep(time.Minute)
		apitest.NoError(t, s.ResumeSchedule(t.Context(), "s"))
		time.Sleep(time.Minute)
		counts := make(map[scheduler.TickOutcome]int)
		for i, tick := range apitest.Collect(t, s.Ticks(t.Context(), "s", apitest.Epoch, apitest.Epoch.Add(24*time.Hour))) {
			counts[tick.Outcome]++
			if want := apitest.Epoch.Add(11*time.Hour + time.Duration(i+3)*time.Minute); !tick.Nominal.Equal(want) || !tick.Until.IsZero() {
				t.Fatalf("tick %d: got %+v, want %v", i, tick, want)
			}
		}
		apitest.WantEqual(t, "ledger", counts, map[scheduler.TickOutcome]int{scheduler.TickRan: 4, scheduler.TickPaused: 119})
	})
}

// A restart at 09:00 does not repeat the 08:00 tick, in any zone.
func TestLongFieldBug07_RestartAfterTheRun(t *testing.T) {
	for _, zone := range []string{"Europe/Paris", "America/Los_Angeles", "Pacific/Kiritimati", "Pacific/Pago_Pago"} {
		t.Run(zone, func(t *testing.T) {
			loc, err := time.LoadLocation(zone)
			if err != nil {
				t.Fatal(err)
			}
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				c := apitest.ClockAt(time.Date(2024, 6, 3, 7, 59, 0, 0, loc))
				var journal apitest.LineRecorder
				opts := []scheduler.Option{scheduler.WithDataDir(dir), apitest.WithClock(c), recordTicks(&journal, c)}
				s := apitest.Start(t, opts...)
				trigger := scheduler.Cron("0 8 * * *", scheduler.Zone(zone))
				apitest.MustSchedule(t, s, "s", trigger)
				time.Sleep(2 * time.Minute)
				eight := time.Date(2024, 6, 3, 8, 0, 0, 0, loc)
				apitest.WantLines(t, "firings", journal.Take(), "s "+eight.UTC().Format(time.RFC3339))
				for restart := range 3 {
					apitest.Shutdown(t, s)
					c.Step(20 * time.Minute)
					s = apitest.Start(t, opts...)
					if restart == 1 {
						apitest.MustSchedule(t, s, "s", trigger) // save unchanged
					}
					time.Sleep(time.Minute)
				}
				advanceClock(c, eight.Add(23*time.Hour), time.Hour)
				apitest.WantLines(t, "firings before the next day", journal.Take())
				advanceClock(c, eight.Add(24*time.Hour), time.Hour)
				apitest.WantLines(t, "firings", journal.Take(), "s "+eight.Add(24*time.Hour).UTC().Format(time.RFC3339))
			})
		})
	}
}

// Restarts do not reset an interval, and late ticks keep their nominal time.
func TestLongFieldBug09_RestartsMoreOftenThanRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var journal apitest.LineRecorder
		opts := []scheduler.Option{scheduler.WithDataDir(dir), recordStarts(&journal)}
		s := apitest.Start(t, opts...)
		apitest.MustSchedule(t, s, "weekly", scheduler.Cron("@every 168h"))
		for range 22 {
			time.Sleep(time.Minute)
			apitest.Shutdown(t, s)
			time.Sleep(24*time.Hour - time.Minute)
			s = apitest.Start(t, opts...)
		}
		synctest.Wait()
		apitest.WantLines(t, "starts", journal.Take(), "168h0m0s", "336h0m0s", "504h0m0s")
	})
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var journal apitest.LineRecorder
		opts := []scheduler.Option{scheduler.WithDataDir(dir), recordStarts(&journal)}
		s := apitest.Start(t, opts...)
		apitest.MustSchedule(t, s, "noon", scheduler.Cron("0 12 * * *"))
		apitest.Shutdown(t, s)
		time.Sleep(12*time.Hour + 40*time.Second)
		s = apitest.Start(t, opts...)
		synctest.Wait()
		apitest.WantLines(t, "starts", journal.Take(), "12h0m40s for 12h0m0s")
		apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "noon", 0, 24*time.Hour), "12h0m0s ran late 40s: the scheduler was not running")
	})
}

// Ticks resume promptly after a pause, and the policy limits catch-up.
func TestFieldBug22_PauseAndResume(t *testing.T) {
	for _, c := range []struct {
		policy scheduler.CatchUp
		madeUp []string
	}{
		{scheduler.CatchUp{Policy: scheduler.CatchUpNone}, nil},
		{scheduler.CatchUp{}, []string{"s 2000-01-02T12:00:00Z"}},
		{
			scheduler.CatchUp{Policy: scheduler.CatchUpAll, MaxCount: 3},
			[]string{"s 2000-01-02T11:58:00Z", "s 2000-01-02T11:59:00Z", "s 2000-01-02T12:00:00Z"},
		},
	} {
		t.Run(fmt.Sprint(c.policy), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				clk := apitest.ClockAt(apitest.Epoch)
				var journal apitest.LineRecorder
				s := apitest.Start(t, apitest.WithClock(clk), recordTicks(&journal, clk))
				apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"), c.policy)
				time.Sleep(30 * time.Second)
				apitest.NoError(t, s.PauseSchedule(t.Context(), "s"))
				advanceClock(clk, apitest.Epoch.Add(36*time.Hour), 10*time.Minute)
				apitest.NoError(t, s.ResumeSchedule(t.Context(), "s"))
				time.Sleep(2*time.Minute + time.Second)
				apitest.WantLines(t, "firings", journal.Take(), append(c.madeUp, "s 2000-01-02T12:01:00Z", "s 2000-01-02T12:02:00Z")...)
				outcomes := make(map[scheduler.TickOutcome]int)
				for _, tick := range apitest.Collect(t, s.Ticks(t.Context(), "s", apitest.Epoch, clk.Now())) {
					outcomes[tick.Outcome]++
				}
				n := len(c.madeUp)
				apitest.WantEqual(t, "ledger", outcomes, map[scheduler.TickOutcome]int{scheduler.TickPaused: 36*60 - n, scheduler.TickRan: 2 + n})
			})
		})
	}
}

func TestFieldBug22_DownFor36Hours(t *testing.T) {
	for policy, wantTicks := range map[scheduler.CatchUpPolicy][]string{
		scheduler.CatchUpLatest: {"s 2000-01-02T12:00:00Z", "s 2000-01-02T12:01:00Z", "s 2000-01-02T12:02:00Z"},
		scheduler.CatchUpNone:   {"s 2000-01-02T12:01:00Z", "s 2000-01-02T12:02:00Z"},
	} {
		for _, cause := range []string{"time passes", "the clock is moved"} {
			t.Run(fmt.Sprintf("policy %d, %s", policy, cause), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					dir := t.TempDir()
					c := apitest.ClockAt(apitest.Epoch)
					var journal apitest.LineRecorder
					opts := []scheduler.Option{scheduler.WithDataDir(dir), apitest.WithClock(c), recordTicks(&journal, c)}
					s := apitest.Start(t, opts...)
					apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"), scheduler.CatchUp{Policy: policy})
					apitest.Shutdown(t, s)
					if cause == "time passes" {
						time.Sleep(36*time.Hour + 30*time.Second)
					} else {
						c.Step(36*time.Hour + 30*time.Second)
					}
					apitest.Start(t, opts...)
					time.Sleep(2 * time.Minute)
					apitest.WantLines(t, "firings", journal.Take(), wantTicks...)
				})
			})
		}
	}
}

// Edits are not retroactive, and saving an unchanged schedule is a no-op.
func TestFieldBug23_ScheduleEdited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.ClockAt(time.Date(2024, 5, 9, 0, 0, 0, 0, time.UTC)) // a Thursday
		var journal apitest.LineRecorder
		s := apitest.Start(t, apitest.WithClock(c), recordTicks(&journal, c))
		friday := time.Date(2024, 5, 10, 0, 0, 0, 0, time.UTC)
		apitest.MustSchedule(t, s, "s", scheduler.Cron("30 11 * * 5"))
		advanceClock(c, friday.Add(12*time.Hour), time.Hour)
		apitest.WantLines(t, "firings", journal.Take(), "s 2024-05-10T11:30:00Z")
		advanceClock(c, friday.Add(7*24*time.Hour-11*time.Minute), 12*time.Hour) // Thursday, 23:49

		expect := func(what string, next time.Time) {
			t.Helper()
			time.Sleep(5 * time.Second)
			if sc := getSchedule(t, s, "s"); !sc.Next.Equal(next) {
				t.Errorf("%s: next %v, want %v", what, sc.Next, next)
			}
			apitest.WantLines(t, "firings after: "+what, journal.Take())
		}
		next := friday.Add(7 * 24 * time.Hour)
		apitest.MustSchedule(t, s, "s", scheduler.Cron("0 11 * * 5"))
		expect("an earlier hour", next.Add(11*time.Hour))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"))
		expect("each minute", next.Add(-10*time.Minute))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("30 11 * * 5"))
		expect("reverted", next.Add(11*time.Hour+30*time.Minute))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("30 11 * * 5"))
		expect("unchanged", next.Add(11*time.Hour+30*time.Minute))
		apitest.NoError(t, s.Schedule(t.Context(), "s", scheduler.Cron("30 11 * * 5"), apitest.Echo.With("other")))
		expect("another input", next.Add(11*time.Hour+30*time.Minute))
		advanceClock(c, next.Add(12*time.Hour), time.Hour)
		apitest.WantLines(t, "firings", journal.Take(), "other 2024-05-17T11:30:00Z")
	})
}

// An edit does not affect retries of existing runs.
func TestFieldBug23_RetryOfAnOldRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
			journal.Add("%v %s", time.Since(apitest.Epoch), in)
			return "", fmt.Errorf("no")
		}))
		hourly := scheduler.Cron("@hourly")
		apitest.NoError(t, s.Schedule(t.Context(), "s", hourly, apitest.Echo.With("old", apitest.ExactBackoff(20*time.Minute, 2))))
		time.Sleep(70 * time.Minute)
		apitest.NoError(t, s.Schedule(t.Context(), "s", hourly, apitest.Echo.With("new", apitest.ExactBackoff(20*time.Minute, 1))))
		time.Sleep(60 * time.Minute)
		apitest.WantLines(t, "attempts", journal.Take(), "1h0m0s old", "1h20m0s old", "2h0m0s new")
	})
}

// Saving a schedule neither loses nor duplicates an in-flight tick.
func TestFieldBug23_SavedWhileTheTickIsReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, recordStarts(&journal))
		for i := range 60 {
			trigger := scheduler.Cron("*/10 * * * * *")
			apitest.MustSchedule(t, s, "s", trigger)
			apitest.NoError(t, s.Schedule(t.Context(), "s", trigger, apitest.Echo.With(fmt.Sprint(i))))
			time.Sleep(time.Second - time.Duration(i)*time.Millisecond)
		}
		synctest.Wait()
		apitest.WantLines(t, "starts", journal.Take(), "10s", "20s", "30s", "40s", "50s")
	})
}

// Ticks resume once a clock that ran far ahead is corrected.
func TestFieldBug04_ClockJumpsForwardAndBack(t *testing.T) {
	for _, by := range []time.Duration{time.Hour, 50 * 365 * 24 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			c := apitest.ClockAt(apitest.Epoch)
			var journal apitest.LineRecorder
			s := apitest.Start(t, apitest.WithClock(c), recordTicks(&journal, c))
			apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"))
			time.Sleep(90 * time.Second)
			c.Step(by)
			time.Sleep(80 * time.Second)
			c.Step(-by)
			journal.Take()
			time.Sleep(3 * time.Minute)
			apitest.WantLines(t, "firings", journal.Take(), "s 2000-01-01T00:03:00Z", "s 2000-01-01T00:04:00Z", "s 2000-01-01T00:05:00Z")
			var got []string
			for tick, err := range s.Ticks(t.Context(), "s", apitest.Epoch, apitest.Epoch.Add(8*time.Minute)) {
				if err != nil {
					t.Fatal(err)
				}
				got = append(got, tick.Nominal.Format("15:04 ")+tick.Outcome.String())
			}
			apitest.WantLines(t, "ledger", got, "00:01 ran", "00:02 merged", "00:03 ran", "00:04 ran", "00:05 ran", "00:06 merged", "00:07 merged")
		})
	}
}
