package main

import (
	"context"
	"database/sql"
	"log/slog"
	"net/http"
	"net/mail"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/outbox"
	"github.com/escapement-go/scheduler/worker/remote"
)

// App holds the dependencies of the HTTP handlers and the jobs.
type App struct {
	db      *sql.DB
	box     *outbox.Box
	mailURL string
	now     func() time.Time // a test passes its scheduler's clock

	jobsDir    string
	backupDir  string
	alertURL   string
	generation uint64 // increases with each deploy
}

// Options returns the scheduler's settings, for production and for tests.
// [docs/production.md] explains them.
//
// [docs/production.md]: https://github.com/escapement-go/scheduler/blob/main/docs/production.md
func (a *App) Options() []scheduler.Option {
	opts := []scheduler.Option{
		scheduler.WithEdition(2027),
		scheduler.WithDataDir(a.jobsDir),
		remote.WithStandby(), // a deploy may start the new process before it stops the old one
		scheduler.WithBackups(a.backupDir, time.Hour, 48),
		scheduler.WithRetention(scheduler.Retention{
			FailedMaxAge: 90 * 24 * time.Hour,
			// The defaults, since a zero field means no limit.
			MaxAge: 7 * 24 * time.Hour, MaxRuns: 10_000_000, MaxTicks: 20_000_000, MaxBytes: 8 << 30,
		}),
		scheduler.WithApp("webapp", a.generation),
		scheduler.WithPrune(),
		scheduler.WithStrictInputs(),
		scheduler.WithCrashReports(),
		scheduler.WithQueue(mailQueue, scheduler.Queue{Limit: 16}), // a hung mail provider cannot fill every slot
	}
	if a.alertURL != "" {
		opts = append(opts, console.WithWebhook(console.Webhook{URL: a.alertURL, Source: "webapp"}))
	}

	relay := func(ctx context.Context, s *scheduler.Scheduler) error { return a.box.Relay(ctx, a.db, s) }
	return append(opts, scheduler.WithBackground(relay))
}

// Routes returns the service's API and the console.
func (a *App) Routes(s *scheduler.Scheduler, consolePassword string) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("POST /signups", accountHandler(a.signUp))
	mux.Handle("POST /upgrades", accountHandler(a.upgrade))
	mux.Handle("POST /welcomes", resendWelcome(s))
	mux.Handle("GET /readyz", s.ReadinessHandler())
	mux.Handle("/admin/jobs/", console.New(s, console.Config{Title: "webapp", Password: consolePassword}))
	return mux
}

// signUp creates an account and starts its trial in one transaction, so that neither
// exists without the other.
func (a *App) signUp(ctx context.Context, email string) (status int, err error) {
	tx, err := a.db.BeginTx(ctx, nil)
	if err != nil {
		return 0, err
	}
	defer tx.Rollback()

	today := a.now().UTC().Format(time.DateOnly)
	result, err := tx.ExecContext(ctx, "INSERT INTO accounts VALUES ($1, 'trial', $2) ON CONFLICT DO NOTHING", email, today)
	if err != nil {
		return 0, err
	}
	if n, err := result.RowsAffected(); n == 0 {
		return http.StatusConflict, err
	}

	if _, err := a.box.Enqueue(ctx, tx, Trial.With(email)); err != nil {
		return 0, err
	}
	return http.StatusCreated, tx.Commit()
}

func (a *App) upgrade(ctx context.Context, email string) (status int, err error) {
	result, err := a.db.ExecContext(ctx, "UPDATE accounts SET plan = 'paid' WHERE email = $1", email)
	if err != nil {
		return 0, err
	}
	if n, err := result.RowsAffected(); n == 0 {
		return http.StatusNotFound, err
	}
	return http.StatusOK, nil
}

// resendWelcome changes nothing in the database, so it enqueues without the outbox.
func resendWelcome(s *scheduler.Scheduler) accountHandler {
	return func(ctx context.Context, email string) (status int, err error) {
		_, err = Welcome.Enqueue(ctx, s, email)
		return http.StatusAccepted, err
	}
}

// An accountHandler serves a request whose form has the field "email".
type accountHandler func(ctx context.Context, email string) (status int, err error)

func (h accountHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	address, err := mail.ParseAddress(r.FormValue("email"))
	if err != nil {
		http.Error(w, "email must be a mail address", http.StatusBadRequest)
		return
	}

	status, err := h(r.Context(), address.Address)
	if err != nil {
		slog.Error("request failed", "path", r.URL.Path, "error", err)
		status = http.StatusInternalServerError
	}
	w.WriteHeader(status)
}
