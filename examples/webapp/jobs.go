package main

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

const remindAfter = 2 * 24 * time.Hour

const mailQueue = "mail"

var retryForADay = scheduler.Retry(scheduler.Backoff{Initial: 10 * time.Second, Jitter: 0.1, Attempts: 34})

var mailInTime = scheduler.Expect(scheduler.Objective{Within: 15 * time.Minute})

// Each takes an account's mail address.
var (
	Trial = scheduler.NewJob[string]("trial", scheduler.Timeout(time.Minute), scheduler.StrictRetry(),
		scheduler.Expect(scheduler.Objective{Within: remindAfter + 24*time.Hour}))
	Welcome  = scheduler.NewJob[string]("trial.welcome", scheduler.Timeout(time.Minute), scheduler.InQueue(mailQueue), retryForADay, mailInTime)
	Reminder = scheduler.NewJob[string]("trial.reminder", scheduler.Timeout(time.Minute), scheduler.InQueue(mailQueue), retryForADay, mailInTime)
)

// AddJobs registers the handlers and the schedule with a scheduler that has not started.
func (a *App) AddJobs(s *scheduler.Scheduler) error {
	return s.Add(
		scheduler.WithFunc(Trial, trial),
		scheduler.WithFunc(Welcome, a.welcome),
		scheduler.WithFunc(Reminder, a.remind),
		scheduler.WithCron("report", "0 6 * * *", a.report, scheduler.Timeout(time.Minute), retryForADay,
			scheduler.CatchUp{Policy: scheduler.CatchUpAll}, scheduler.Overlap(scheduler.OverlapQueue(30)),
			scheduler.Expect(scheduler.Objective{Within: time.Hour, Every: 26 * time.Hour})),
	)
}

// trial is a workflow: after a restart, it continues from its last step.
func trial(ctx context.Context, email string) error {
	if _, err := Welcome.Step(ctx, "welcome", email).Wait(ctx); err != nil {
		return err
	}
	if err := scheduler.Sleep(ctx, "trial period", remindAfter); err != nil {
		return err
	}
	_, err := Reminder.Step(ctx, "reminder", email).Wait(ctx)
	return err
}

func (a *App) welcome(ctx context.Context, email string) error {
	return a.sendMail(ctx, email, "Welcome")
}

func (a *App) remind(ctx context.Context, email string) error {
	var plan string
	if err := a.db.QueryRowContext(ctx, "SELECT plan FROM accounts WHERE email = $1", email).Scan(&plan); err != nil {
		return err
	}
	if plan != "trial" {
		return nil
	}
	return a.sendMail(ctx, email, "Your trial ends soon")
}

// report counts the sign-ups of the day before its tick, however late it runs.
func (a *App) report(ctx context.Context) error {
	day := scheduler.Current(ctx).ScheduledAt().UTC().AddDate(0, 0, -1).Format(time.DateOnly)
	_, err := a.db.ExecContext(ctx,
		"INSERT INTO reports VALUES ($1, (SELECT count(*) FROM accounts WHERE joined = $1)) ON CONFLICT DO NOTHING", day)
	return err
}

// sendMail posts to the mail provider. A handler can run twice, so the request has an
// idempotency key. Unlike a step's run ID, that key survives a retry of the workflow.
func (a *App) sendMail(ctx context.Context, to, subject string) error {
	if a.mailURL == "" {
		slog.Info("mail not sent, since MAIL_URL is not set", "to", to, "subject", subject)
		return nil
	}

	form := url.Values{"to": {to}, "subject": {subject}}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, a.mailURL, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("Idempotency-Key", scheduler.Current(ctx).IdempotencyKey().String())

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= 300 {
		return fmt.Errorf("mail provider returned %s", response.Status)
	}
	return nil
}
