package schedulertest_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestRun_FiresTicksInOrder(t *testing.T) {
	var days []string
	bill := scheduler.WithCron("bill", "0 6 * * *", func(ctx context.Context) error {
		days = append(days, scheduler.Current(ctx).ScheduledAt().Format("Mon 15:04"))
		return nil
	})
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(3 * 24 * time.Hour)
		s.WantRuns(t, "bill", 3)
	}, bill)
	if want := []string{"Sat 06:00", "Sun 06:00", "Mon 06:00"}; !slices.Equal(days, want) {
		t.Errorf("billed on %v, want %v", days, want)
	}
}

func TestRunAt_DaylightSavingTransition(t *testing.T) {
	schedulertest.RunAt(t, time.Date(2027, 3, 27, 12, 0, 0, 0, time.UTC), func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(2 * 24 * time.Hour)
		s.WantTicks(t, "bill", "Sun 2027-03-28 03:00 ran", "Mon 2027-03-29 02:30 ran")
	}, scheduler.WithZone("Europe/Berlin"), scheduler.WithCron("bill", "30 2 * * *", func(context.Context) error { return nil }))
}

// Dialing the peers would stall virtual time.
func TestRun_IgnoresCluster(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(24 * time.Hour)
		s.WantRuns(t, "bill", 1)
	}, scheduler.WithDataDir("data"), scheduler.WithCron("bill", "0 6 * * *", func(context.Context) error { return nil }),
		scheduler.WithCluster(cluster.Config{
			ID: "a", Bind: "127.0.0.1:0", Advertise: "127.0.0.1:7400", Secret: "only for this test; see openssl rand -hex 32",
			Peers: []cluster.Peer{{ID: "a", Address: "127.0.0.1:7400"}, {ID: "b", Address: "127.0.0.1:7401"}, {ID: "c", Address: "127.0.0.1:7402"}},
		}))
}

// A month exceeds the default retention.
func TestWantRuns_CountsFullHistory(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(31 * 24 * time.Hour)
		s.WantRuns(t, "invoices", 31)
	}, scheduler.WithCron("invoices", "30 6 * * *", func(context.Context) error { return nil }))
}

func TestRun_RetriesFailedAttempt(t *testing.T) {
	tries := 0
	sync := scheduler.WithCron("sync", "@daily", func(context.Context) error {
		if tries++; tries%2 == 1 {
			return errors.New("no connection")
		}
		return nil
	})
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(25 * time.Hour)
		s.WantRuns(t, "sync", 1)
	}, sync)
	if tries != 2 {
		t.Errorf("attempts = %d, want 2", tries)
	}
}

// The deliberately failing test runs in a subprocess.
func TestRun_SuggestsTaskName(t *testing.T) {
	const misspelled = "MISSPELLED"
	if os.Getenv(misspelled) != "" {
		schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
			s.FailNext("invoice", errors.New("never seen"))
			s.FailNext("invoices", errors.New("never seen"))
			s.WantRuns(t, "invoice", 0)
		}, scheduler.WithCron("invoices", "0 6 * * *", func(context.Context) error { return nil }))
		return
	}

	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), misspelled+"=1")
	said, err := cmd.Output()
	const want = `unknown task "invoice": did you mean "invoices"?`
	if err == nil || strings.Count(string(said), want) != 2 { // once per call
		t.Errorf("subprocess returned %v with output %s\nwant %s twice", err, said, want)
	}
	if want := `the injected error for task "invoices" was never used`; !strings.Contains(string(said), want) {
		t.Errorf("output = %s\nwant %s", said, want)
	}
}

func TestRun_HandlerEnqueuesAfterOutage(t *testing.T) {
	remind := scheduler.NewJob[string]("remind")
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(25 * time.Hour)
		s.Outage(time.Hour)
		s.Advance(24 * time.Hour)
		s.WantRuns(t, "remind", 2)
	}, scheduler.WithDataDir("data"), scheduler.WithFunc(remind, func(context.Context, string) error { return nil }),
		scheduler.WithCron("morning", "0 6 * * *", func(ctx context.Context) error {
			_, err := remind.Enqueue(ctx, scheduler.Current(ctx).Client(), "ann")
			return err
		}))
}

// An interrupted payment may have gone through, so its handler must be able to
// prevent a retry.
func TestOutage_HonorsPermanentError(t *testing.T) {
	for _, c := range []struct {
		name string
		says func(ctx context.Context) error
		want int
	}{
		{"application error", func(context.Context) error { return errors.New("payment outcome unknown") }, 1},
		{"wrapped context error", func(ctx context.Context) error { return fmt.Errorf("pay: %w", ctx.Err()) }, 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			pay, calls := scheduler.NewJob[int]("pay"), 0
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				if _, err := pay.Enqueue(t.Context(), s, 4711); err != nil {
					t.Fatal(err)
				}
				s.Advance(time.Second)
				s.Outage(time.Minute)
				s.Advance(time.Minute)
				if calls != c.want {
					t.Errorf("the handler was called %d times, want %d", calls, c.want)
				}
			}, scheduler.WithDataDir("data"), scheduler.WithFunc(pay, func(ctx context.Context, _ int) error {
				calls++
				select {
				case <-time.After(10 * time.Second): // longer than the drain timeout
					return nil
				case <-ctx.Done():
					return scheduler.Permanent(c.says(ctx))
				}
			}))
		})
	}
}

func TestRun_CapturesRunLogs(t *testing.T) {
	count := scheduler.NewJob[int]("count")
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f, err := count.Enqueue(t.Context(), s, 3)
		if err != nil {
			t.Fatal(err)
		}
		s.Advance(0)
		var said []string
		for line, err := range s.Logs(t.Context(), f.ID(), scheduler.LogFilter{}) {
			if err != nil {
				t.Fatal(err)
			}
			said = append(said, line.Text)
		}
		if want := []string{"counts to=3"}; !slices.Equal(said, want) {
			t.Errorf("logs = %q, want %q", said, want)
		}
	}, scheduler.WithFunc(count, func(ctx context.Context, n int) error {
		scheduler.Current(ctx).Logger().Info("counts", "to", n)
		return nil
	}))
}

func TestOutage_CatchesUpLatestTick(t *testing.T) {
	var since []time.Duration
	report := scheduler.WithCron("report", "@daily", func(ctx context.Context) error {
		x := scheduler.Current(ctx)
		since = append(since, x.ScheduledAt().Sub(x.Since()))
		return nil
	})
	named := t.TempDir() // the application's real data directory
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(25 * time.Hour)
		s.Outage(3 * 24 * time.Hour)
		s.Advance(time.Hour)
		s.WantRuns(t, "report", 2)
	}, report, scheduler.WithDataDir(named))
	if touched, err := os.ReadDir(named); err != nil || len(touched) > 0 {
		t.Errorf("real data directory contains %v, %v; want it empty", touched, err)
	}
	if want := []time.Duration{24 * time.Hour, 72 * time.Hour}; !slices.Equal(since, want) {
		t.Errorf("the reports cover %v, want %v", since, want)
	}
}
