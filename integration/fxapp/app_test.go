// Package fxapp_test wires a scheduler with go.uber.org/fx, as docs/embedding.md shows.
package fxapp_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"go.uber.org/fx"
	"go.uber.org/fx/fxtest"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

var Welcome = scheduler.NewJob[string]("welcome", scheduler.Timeout(time.Minute))

// A Mailer works only between its lifecycle hooks, like a database pool.
type Mailer struct {
	open    bool
	sending chan string
}

func NewMailer(lc fx.Lifecycle) *Mailer {
	m := &Mailer{sending: make(chan string, 1)} // holds the test's one mail
	lc.Append(fx.StartStopHook(func() { m.open = true }, func() { m.open = false }))
	return m
}

// Accounts both enqueues Welcome and handles it.
type Accounts struct {
	jobs   scheduler.Client
	mailer *Mailer
}

func NewAccounts(jobs scheduler.Client, mailer *Mailer) *Accounts { return &Accounts{jobs, mailer} }

func (a *Accounts) SignUp(ctx context.Context, email string) (scheduler.Future[scheduler.None], error) {
	return Welcome.Enqueue(ctx, a.jobs, email)
}

func (a *Accounts) SendWelcome(_ context.Context, email string) error {
	if !a.mailer.open {
		return scheduler.Permanent(errors.New("the mailer is closed"))
	}
	a.mailer.sending <- email
	return nil
}

func newApp(dir string) fx.Option {
	return fx.Options(
		fx.Provide(
			func() (*scheduler.Scheduler, error) {
				return scheduler.New(scheduler.WithEdition(2027), scheduler.WithDataDir(dir))
			},
			func(s *scheduler.Scheduler) scheduler.Client { return s },
			NewMailer,
			NewAccounts,
		),
		fx.Invoke(func(s *scheduler.Scheduler, accounts *Accounts) error {
			return s.Add(scheduler.WithFunc(Welcome, accounts.SendWelcome))
		}),
		fx.Invoke(runScheduler),
		fx.StartTimeout(time.Minute),
	)
}

func runScheduler(lc fx.Lifecycle, s *scheduler.Scheduler) {
	lc.Append(fx.StartStopHook(s.Start, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // for handlers to finish
		defer cancel()
		return s.Shutdown(ctx)
	}))
}

func TestFx_HandlerDependsOnEnqueuingService(t *testing.T) {
	var accounts *Accounts
	app := fxtest.New(t, newApp(t.TempDir()), fx.Populate(&accounts)).RequireStart()
	defer app.RequireStop()

	run, err := accounts.SignUp(t.Context(), "ann@example.com")
	if err == nil {
		_, err = run.Wait(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	if got := <-accounts.mailer.sending; got != "ann@example.com" {
		t.Errorf("got mail to %q, want ann@example.com", got)
	}
}

func TestFx_RecordingClient(t *testing.T) {
	jobs := schedulertest.NewClient(t)
	var accounts *Accounts
	fxtest.New(t, newApp(t.TempDir()), fx.Populate(&accounts),
		fx.Decorate(func() scheduler.Client { return jobs }))

	if _, err := accounts.SignUp(t.Context(), "ann@example.com"); err != nil {
		t.Fatal(err)
	}
	if got := schedulertest.Inputs(jobs, Welcome); !slices.Equal(got, []string{"ann@example.com"}) {
		t.Errorf("enqueued %q, want ann@example.com", got)
	}
}
