package docs_test

import (
	"os"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestMonitoring_WebhookSnippetIsValid(t *testing.T) {
	t.Setenv("SLACK_WEBHOOK_URL", "https://hook.invalid/") // never contacted: the scheduler is not started
	notify := console.WithWebhook(console.Webhook{URL: os.Getenv("SLACK_WEBHOOK_URL"), Format: "slack", Source: "shop"})
	if _, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), notify); err != nil {
		t.Error(err)
	}
}
