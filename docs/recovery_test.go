package docs_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/offsite"
)

var (
	invoice = scheduler.NewTask[string, string]("invoice.write", scheduler.Timeout(time.Minute))
	mail    = scheduler.NewTask[string, string]("mail.send", scheduler.Timeout(time.Minute))
)

// A company records external side effects, which survive a restore.
type company struct {
	mu   sync.Mutex
	done []string
}

func (c *company) record(what string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.done = append(c.done, what)
}

func (c *company) all() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.done)
}

func (c *company) options() []scheduler.Option {
	do := func(ctx context.Context, in string) (string, error) {
		c.record(in)
		return in, nil
	}
	return []scheduler.Option{
		scheduler.WithDataDir("data"), scheduler.WithBackups("backups", time.Hour, 48), scheduler.WithConcurrency(1),
		scheduler.WithHandler(invoice, do), scheduler.WithHandler(mail, do),
	}
}

// start starts a scheduler and returns a function that stops it.
func start(t *testing.T, opts ...scheduler.Option) (s *scheduler.Scheduler, stop func()) {
	t.Helper()
	s, err := scheduler.New(opts...)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s, func() {
		t.Helper()
		if err := s.Shutdown(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	}
}

// recovery runs a test in virtual time and a temporary working directory.
func recovery(t *testing.T, f func(t *testing.T, c *company)) {
	t.Helper()
	t.Chdir(t.TempDir())
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Hour) }) // let timers that outlive the scheduler expire
		f(t, new(company))
	})
}

func restoreSchedules(ctx context.Context, s *scheduler.Scheduler, before time.Time) error {
	then, err := s.At(ctx, before) // a minute before the deploy
	if err != nil {
		return err
	}
	for sc, err := range then.Schedules(ctx, "invoices", "digest") {
		if err != nil {
			return err
		}
		if err := s.DefineSchedule(ctx, sc.ID, 0, sc.Definition()); err != nil {
			return err
		}
	}
	return nil
}

func restoreCalendarAndQueue(ctx context.Context, s, then *scheduler.Scheduler) error {
	holidays, err := then.Calendar(ctx, "holidays")
	if err != nil {
		return err
	}
	if err := s.SetCalendar(ctx, "holidays", holidays); err != nil {
		return err
	}

	stats, err := then.Stats(ctx)
	if err != nil {
		return err
	}
	for _, q := range stats.Queues {
		if err := s.SetQueue(ctx, q.Name, q.Queue()); err != nil {
			return err
		}
	}
	return nil
}

func TestLongRecovery_ChangedCalendarsAndQueues(t *testing.T) {
	recovery(t, func(t *testing.T, c *company) {
		s, stop := start(t, c.options()...)
		defer stop()
		set := func(limit int, holidays ...string) {
			t.Helper()
			if err := errors.Join(s.SetQueue(t.Context(), "mails", scheduler.Queue{Limit: limit}), s.SetCalendar(t.Context(), "holidays", scheduler.Days(holidays...))); err != nil {
				t.Fatal(err)
			}
		}
		set(3, "2000-01-02")
		excepts := scheduler.Cron("@daily", scheduler.Except(scheduler.NamedCalendar("holidays")))
		if err := s.Schedule(t.Context(), "digest", excepts, mail.With("all")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		before := time.Now()
		time.Sleep(time.Minute)
		set(7, "2000-01-03")
		time.Sleep(time.Minute)

		then, err := s.At(t.Context(), before)
		if err != nil {
			t.Fatal(err)
		}
		if err := restoreCalendarAndQueue(t.Context(), s, then); err != nil {
			t.Fatal(err)
		}
		time.Sleep(48 * time.Hour)
		if got := strings.Join(c.all(), " "); got != "all" {
			t.Errorf("recipients = %q, want one because January 2 is a holiday again", got)
		}
		stats, err := s.Stats(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if i := slices.IndexFunc(stats.Queues, func(q scheduler.QueueStats) bool { return q.Name == "mails" }); i < 0 || stats.Queues[i].Limit != 3 {
			t.Errorf("queues: %+v, want mails with a limit of 3", stats.Queues)
		}
		if _, err := then.Calendar(t.Context(), "nobody's"); !errors.Is(err, scheduler.ErrNotFound) {
			t.Errorf("Calendar(unknown) = %v, want ErrNotFound", err)
		}
	})
}

func TestLongRecovery_DeletedSchedules(t *testing.T) {
	recovery(t, func(t *testing.T, c *company) {
		s, stop := start(t, c.options()...)
		defer stop()
		for id, expr := range map[string]string{"invoices": "0 2 * * *", "digest": "0 9 * * MON-FRI"} {
			if err := s.Schedule(t.Context(), id, scheduler.Cron(expr), invoice.With(id), scheduler.Timeout(time.Minute)); err != nil {
				t.Fatal(err)
			}
		}
		definitions := func() (all []string) {
			for sc, err := range s.Schedules(t.Context()) {
				if err != nil {
					t.Fatal(err)
				}
				all = append(all, string(sc.Definition()))
			}
			return all
		}
		want := definitions()
		time.Sleep(time.Hour)

		before := time.Now().Add(-time.Minute)
		for _, id := range []string{"invoices", "digest"} {
			if err := s.DeleteSchedule(t.Context(), id); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(4 * time.Hour) // miss the 02:00 tick
		if err := restoreSchedules(t.Context(), s, before); err != nil {
			t.Fatal(err)
		}
		if got := definitions(); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if n, err := s.Backfill(t.Context(), "invoices", before, time.Now(), 0); n != 1 || err != nil {
			t.Errorf("Backfill = %d, %v; want 1", n, err)
		}
		time.Sleep(time.Minute)
		if done := c.all(); !slices.Equal(done, []string{"invoices"}) {
			t.Errorf("side effects = %q, want only invoices", done)
		}
	})
}

func TestLongRecovery_LostDisks(t *testing.T) {
	recovery(t, func(t *testing.T, c *company) {
		s, stop := start(t, c.options()...)
		for _, to := range []string{"ann", "bob"} {
			if _, err := mail.Enqueue(t.Context(), s, to); err != nil {
				t.Fatal(err)
			}
			time.Sleep(25 * time.Minute)
		}
		if _, err := mail.Enqueue(t.Context(), s, "cem", scheduler.In(time.Hour)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		stop()
		if err := os.RemoveAll("data"); err != nil {
			t.Fatal(err)
		}

		err := scheduler.RestoreAt("data", "backups", time.Time{}, "") // the zero time selects the latest state
		if err != nil {
			t.Fatal(err)
		}
		_, stop = start(t, c.options()...)
		defer stop()
		time.Sleep(2 * time.Hour)
		if got := strings.Join(c.all(), " "); got != "ann bob cem" {
			t.Errorf("recipients = %s, want each once", got)
		}
	})
}

func TestLongRecovery_EarlierTime(t *testing.T) {
	recovery(t, func(t *testing.T, c *company) {
		s, stop := start(t, c.options()...)
		enqueue := func(task scheduler.Task[string, string], in string) {
			if _, err := task.Enqueue(t.Context(), s, in, scheduler.In(10*time.Minute)); err != nil {
				t.Fatal(err)
			}
		}
		enqueue(invoice, "invoice 1")
		enqueue(mail, "ann")
		time.Sleep(time.Minute)
		back := time.Now()
		time.Sleep(20 * time.Minute)
		stop()
		if err := os.Rename("data", "old"); err != nil {
			t.Fatal(err)
		}

		if err := restoreTo(back); err != nil {
			t.Fatal(err)
		}
		if n, err := cancelMails(t.Context()); n != 1 || err != nil {
			t.Fatalf("canceled %d emails, %v; want 1", n, err)
		}
		s, stop = start(t, c.options()...)
		defer stop()
		time.Sleep(time.Hour)
		if got := strings.Join(c.all(), ", "); got != "invoice 1, ann, invoice 1" {
			t.Errorf("side effects = %s, want the invoice twice and the email once", got)
		}

		n := 0
		if err := ranSince(t.Context(), s, back, back.Add(15*time.Minute), &n); n != 2 || err != nil {
			t.Errorf("runs in the discarded period = %d, %v; want 2", n, err)
		}
	})
}

func ranSince(ctx context.Context, s *scheduler.Scheduler, back, lost time.Time, succeeded *int) error {
	given, err := s.At(ctx, lost) // just before the restore
	if err != nil {
		return err
	}
	for run, err := range given.Runs(ctx, scheduler.RunFilter{FinishedSince: back}) {
		// …
		if err != nil {
			return err
		}
		if run.State == scheduler.Succeeded {
			*succeeded++
		}
	}
	return nil
}

func restoreTo(back time.Time) error {
	err := scheduler.RestoreAt("data", "backups", back, "")
	return err
}

func cancelMails(ctx context.Context) (int, error) {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithDataDir("data"), scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks("mail.send"))
	if err != nil {
		return 0, err
	}
	if err := s.Start(ctx); err != nil {
		return 0, err
	}
	canceled, err := s.CancelMany(ctx, scheduler.RunFilter{Tasks: []string{"mail.send"}})
	if err != nil {
		return canceled, err
	}
	return canceled, s.Shutdown(ctx)
}

func TestRecovery_OffsiteSnippetIsValid(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "unused")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "unused")

	// New contacts nothing, and the scheduler is never started.
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithDataDir("data"),
		offsite.WithBackups(offsite.Config{URL: "s3://backups/payroll?endpoint=https://s3.example.com"}),
		scheduler.WithAutoRestore(),
	)
	if err == nil {
		err = s.Shutdown(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
}
