package main

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

const day = 24 * time.Hour

func TestTrial_RemindsOnlyUnpaidAccounts(t *testing.T) {
	runApp(t, func(t *testing.T, s *schedulertest.Scheduler, f *fixture) {
		f.post(t, "/signups", "ann@example.com", http.StatusCreated)
		s.Advance(time.Hour)
		f.post(t, "/signups", "bob@example.com", http.StatusCreated)
		s.Advance(day)
		f.post(t, "/upgrades", "bob@example.com", http.StatusOK)
		s.Advance(2 * day)

		s.WantRuns(t, "trial", 2)
		f.mail.want(t, "ann@example.com: Welcome", "bob@example.com: Welcome", "ann@example.com: Your trial ends soon")
	})
}

func TestTrial_RetriesMailAndSendsItOnce(t *testing.T) {
	runApp(t, func(t *testing.T, s *schedulertest.Scheduler, f *fixture) {
		f.mail.down.Store(true)
		f.post(t, "/signups", "ann@example.com", http.StatusCreated)
		s.Advance(time.Minute)
		f.mail.want(t)

		f.mail.down.Store(false)
		s.FailNext("trial.reminder", errors.New("crashed after sending"))
		s.Advance(3 * day)
		s.WantRuns(t, "trial.reminder", 1)
		f.mail.want(t, "ann@example.com: Welcome", "ann@example.com: Your trial ends soon")
	})
}

func TestTrial_RetriedWorkflowSendsMailOnce(t *testing.T) {
	runApp(t, func(t *testing.T, s *schedulertest.Scheduler, f *fixture) {
		f.mail.losesReplies.Store(true)
		f.post(t, "/signups", "ann@example.com", http.StatusCreated)
		s.Advance(2 * day)

		f.mail.losesReplies.Store(false)
		failed := scheduler.RunFilter{Tasks: []string{"trial"}, States: []scheduler.RunState{scheduler.Failed}}
		if n, err := s.RetryMany(t.Context(), failed); n != 1 || err != nil {
			t.Fatalf("retried %d workflows with error %v, want 1", n, err)
		}
		s.Advance(3 * day)
		s.WantRuns(t, "trial", 1)
		f.mail.want(t, "ann@example.com: Welcome", "ann@example.com: Your trial ends soon")
	})
}

func TestWelcome_AlertsAndOutlastsLongOutage(t *testing.T) {
	runApp(t, func(t *testing.T, s *schedulertest.Scheduler, f *fixture) {
		s.Advance(time.Hour)
		if n := f.alerts.Load(); n > 0 {
			t.Errorf("got %d alerts before the outage, want none", n)
		}

		f.mail.down.Store(true)
		f.post(t, "/welcomes", "ann@example.com", http.StatusAccepted)
		s.Advance(20 * time.Hour) // the default retries never last this long
		if n := f.alerts.Load(); n != 1 {
			t.Errorf("got %d alerts during the outage, want 1", n)
		}

		f.mail.down.Store(false)
		s.Advance(2 * time.Hour)
		f.mail.want(t, "ann@example.com: Welcome")
	})
}

func TestTrial_PassesCheckUnchanged(t *testing.T) {
	runApp(t, func(t *testing.T, s *schedulertest.Scheduler, f *fixture) {
		// Leave one trial at each step.
		f.post(t, "/signups", "ann@example.com", http.StatusCreated)
		s.Advance(day)
		f.post(t, "/signups", "bob@example.com", http.StatusCreated)
		s.Advance(day - time.Minute)
		f.mail.down.Store(true)
		f.post(t, "/signups", "cy@example.com", http.StatusCreated)
		s.Advance(2 * time.Minute)

		backup, err := os.Create(filepath.Join(t.TempDir(), "release.backup"))
		if err != nil {
			t.Fatal(err)
		}
		release, err := scheduler.New(f.app.Options()...)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(s.Backup(t.Context(), backup), backup.Close(), f.app.AddJobs(release)); err != nil {
			t.Fatal(err)
		}

		result, err := release.Check(t.Context(), backup.Name(), scheduler.WithWorkflowCheck())
		if err != nil || len(result.Findings) > 0 || result.Examined["workflows"] != 3 {
			t.Errorf("got %+v and error %v, want three workflows without findings", result, err)
		}
	})
}

func TestSignUp_RejectedRequestStartsNoTrial(t *testing.T) {
	runApp(t, func(t *testing.T, s *schedulertest.Scheduler, f *fixture) {
		f.post(t, "/signups", "ann@example.com", http.StatusCreated)
		f.post(t, "/signups", "ann@example.com", http.StatusConflict)
		f.post(t, "/signups", "ann", http.StatusBadRequest)
		s.Advance(time.Minute)
		s.WantRuns(t, "trial.welcome", 1)
	})
}

func TestReport_CatchesUpAfterOutage(t *testing.T) {
	runApp(t, func(t *testing.T, s *schedulertest.Scheduler, f *fixture) {
		s.Advance(day)
		f.post(t, "/signups", "ann@example.com", http.StatusCreated)
		s.Outage(3 * day)
		s.Advance(time.Hour)

		s.WantRuns(t, "report", 4)
		s.WantRuns(t, "trial.welcome", 1)
		var got string
		err := f.app.db.QueryRow("SELECT day FROM reports WHERE signups = 1").Scan(&got)
		if want := "2000-01-02"; err != nil || got != want {
			t.Errorf("got the sign-up on %q and error %v, want %s", got, err, want)
		}
	})
}

func TestReport_AlertsWhenLeftPaused(t *testing.T) {
	runApp(t, func(t *testing.T, s *schedulertest.Scheduler, f *fixture) {
		f.post(t, "/signups", "ann@example.com", http.StatusCreated)
		s.Advance(4 * day)
		if n := f.alerts.Load(); n > 0 {
			t.Errorf("got %d alerts during a whole trial, want none", n)
		}

		if err := s.PauseSchedule(t.Context(), "report"); err != nil {
			t.Fatal(err)
		}
		s.Advance(day)
		if n := f.alerts.Load(); n != 1 {
			t.Errorf("got %d alerts after a day without a report, want 1", n)
		}
	})
}

func TestConsole_RequiresPassword(t *testing.T) {
	runApp(t, func(t *testing.T, _ *schedulertest.Scheduler, f *fixture) {
		f.post(t, "/admin/jobs/api/v1/schedules/report/pause", "", http.StatusUnauthorized)
	})
}

func TestRun_RefusesEmptyPassword(t *testing.T) {
	t.Setenv("CONSOLE_PASSWORD", "")
	t.Chdir(t.TempDir())
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // so that a regression starts no server
	if err := run(ctx); !errors.Is(err, errNoPassword) {
		t.Errorf("got error %v, want %v", err, errNoPassword)
	}
}
