package docs_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/worker/remote"
)

var Welcome = scheduler.NewJob[string]("welcome", scheduler.Timeout(time.Minute), scheduler.InQueue("mail"))

type Accounts struct{ jobs scheduler.Client }

func (a *Accounts) SignUp(ctx context.Context, email string) error {
	_, err := Welcome.Enqueue(ctx, a.jobs, email)
	return err
}

func (a *Accounts) SendWelcome(context.Context, string) error {
	return scheduler.Permanent(errors.New("no mail server"))
}

func (a *Accounts) DeleteUnconfirmed(context.Context) error { return nil }

func NewAccounts(s *scheduler.Scheduler) (*Accounts, error) {
	a := &Accounts{jobs: s}
	return a, s.Add(
		scheduler.WithFunc(Welcome, a.SendWelcome),
		scheduler.WithCron("accounts.clean", "0 3 * * *", a.DeleteUnconfirmed),
		scheduler.WithQueue("mail", scheduler.Queue{Limit: 4}),
	)
}

func _(ctx context.Context, serveHTTP func(*Accounts)) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()

	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithDataDir("data"))
	if err != nil {
		return err
	}
	accounts, err := NewAccounts(s)
	if err != nil {
		return err
	}
	go func() {
		<-s.Ready() // until then, Enqueue fails
		serveHTTP(accounts)
	}()
	return s.Run(ctx)
}

func TestSignUp_Enqueues(t *testing.T) {
	jobs := schedulertest.NewClient(t)
	accounts := &Accounts{jobs: jobs}
	if err := accounts.SignUp(t.Context(), "ann@example.com"); err != nil {
		t.Fatal(err)
	}
	if got := schedulertest.Inputs(jobs, Welcome); !slices.Equal(got, []string{"ann@example.com"}) {
		t.Errorf("enqueued %q", got)
	}
}

func TestSignUp_SendsWelcome(t *testing.T) {
	var accounts *Accounts
	wire := schedulertest.BeforeStart(func(s *scheduler.Scheduler) (err error) {
		accounts, err = NewAccounts(s)
		return err
	})
	noMail := schedulertest.Stub(scheduler.WithFunc(Welcome, func(context.Context, string) error { return nil }))

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		if err := accounts.SignUp(t.Context(), "ann@example.com"); err != nil {
			t.Fatal(err)
		}
		s.Advance(time.Minute)
		s.WantRuns(t, "welcome", 1)
	}, wire, noMail)
}

func resendWelcome(ctx context.Context, dataDir, email string) error {
	jobs, err := remote.DialOwner(ctx, dataDir, remote.Config{Edition: 2027})
	if err != nil {
		return err
	}
	defer jobs.Close()

	run, err := Welcome.Enqueue(ctx, jobs, email)
	if err == nil {
		fmt.Println("enqueued", run.ID())
	}
	return err
}

func TestAdminCommand(t *testing.T) {
	dir := t.TempDir()
	s, err := scheduler.New(scheduler.WithEdition(2027), quiet, scheduler.WithDataDir(dir), remote.WithStandby(), scheduler.WithTasks(Welcome.Name()))
	if err == nil {
		err = s.Start(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	enqueueErr := resendWelcome(t.Context(), dir, "ann@example.com")
	stats, statsErr := s.Stats(t.Context())
	if err := errors.Join(enqueueErr, statsErr, s.Shutdown(t.Context())); err != nil || stats.Live != 1 {
		t.Errorf("got %d runs, %v, want 1", stats.Live, err)
	}
}
