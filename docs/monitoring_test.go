package docs_test

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

type Mail struct{ To string }

var SendMail = scheduler.NewJob[Mail]("mail", scheduler.Timeout(time.Minute),
	scheduler.Expect(scheduler.Objective{Within: 10 * time.Minute, Tolerate: 0.02, Every: 2 * time.Hour}))

func TestMonitoring_ObjectivesReportSilence(t *testing.T) {
	invoices := scheduler.WithCron("invoices", "0 6 * * *", sendInvoices, scheduler.Timeout(30*time.Minute),
		scheduler.Expect(scheduler.Objective{Within: time.Hour, Every: 26 * time.Hour}))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		wantMissed := func(want ...string) {
			t.Helper()
			var got []string
			for _, p := range s.Health(t.Context()).Problems {
				if p.Kind == "objective_missed" {
					got = append(got, p.Subject)
				}
			}
			apitest.WantLines(t, "missed objectives", got, want...)
		}
		apitest.NoError(t, s.PauseSchedule(t.Context(), "invoices"))
		s.Advance(time.Hour)
		wantMissed()
		s.Advance(2 * time.Hour)
		wantMissed("mail")

		s.Advance(24 * time.Hour)
		apitest.Enqueue(t, s.Scheduler, SendMail, Mail{To: "ann@example.com"})
		s.Advance(time.Minute)
		wantMissed("invoices")
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, invoices, scheduler.WithFunc(SendMail, func(context.Context, Mail) error { return nil }))
}

var Payout = scheduler.NewJob[string]("payout", scheduler.Timeout(time.Minute), scheduler.Expect(scheduler.Objective{}))

func TestMonitoring_OnlyObjectiveReportsOneFailure(t *testing.T) {
	plain := scheduler.NewJob[string]("plain", scheduler.Timeout(time.Minute))
	pay := func(_ context.Context, account string) error {
		if account == "closed" {
			return scheduler.Permanent(errors.New("the account is closed"))
		}
		return nil
	}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		for _, account := range []string{"ann", "closed", "bob"} {
			apitest.Enqueue(t, s.Scheduler, Payout, account)
			apitest.Enqueue(t, s.Scheduler, plain, account)
			s.Advance(time.Second)
		}
		s.Advance(time.Minute)

		var got []string
		for _, p := range s.Health(t.Context()).Problems {
			got = append(got, p.Kind+" "+p.Subject)
		}
		apitest.WantLines(t, "problems", got, "objective_missed payout")
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, apitest.Quiet, scheduler.WithFunc(Payout, pay), scheduler.WithFunc(plain, pay))
}

func TestMonitoring_WebhookSnippetIsValid(t *testing.T) {
	t.Setenv("SLACK_WEBHOOK_URL", "https://hook.invalid/") // never contacted: the scheduler is not started
	notify := console.WithWebhook(console.Webhook{URL: os.Getenv("SLACK_WEBHOOK_URL"), Format: "slack", Source: "shop"})
	if _, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), notify); err != nil {
		t.Error(err)
	}
}
