package browser

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestQueues_LeadToRunThatBlocksKey(t *testing.T) {
	post := scheduler.NewJob[int]("post", scheduler.InQueue("ledger"))
	s, address := serve(t, console.Config{}, scheduler.WithQueue("ledger", scheduler.Queue{Ordered: true}),
		scheduler.WithFunc(post, func(context.Context, int) error {
			return scheduler.RetryAfter(errors.New("account locked"), 2*time.Hour)
		}))
	runs := enqueueMany(t, s, post, []int{1, 2, 3}, scheduler.Key("account-7"))

	p := open(t, address)
	p.visit("queues")
	p.press("1 key is blocked by a failing run")
	p.waitForText("account-7")
	p.waitForText("2 runs behind it")
	p.waitForText("account locked")
	id := runs[0].ID().String()
	p.press("post " + id[len(id)-8:])
	p.waitForText("as RetryAfter requested")

	p.visit("runs?worker=nobody")
	p.waitForText(`No worker named "nobody" is known`)
}

func TestEditor_PreviewKeepsExclusions(t *testing.T) {
	pay := scheduler.NewJob[int]("pay")
	now := time.Now().UTC()
	inMonths := func(n time.Month, layout string) string {
		return time.Date(now.Year(), now.Month()+n, 1, 0, 0, 0, 0, time.UTC).Format(layout)
	}
	closed := scheduler.Days(inMonths(1, time.DateOnly), inMonths(2, time.DateOnly), inMonths(3, time.DateOnly))
	trigger := scheduler.Cron("0 9 1 * *", scheduler.Zone("UTC"), scheduler.Except(closed))
	_, address := serve(t, console.Config{}, scheduler.WithFunc(pay, func(context.Context, int) error { return nil }), scheduler.WithSchedule("bonus", trigger, pay.With(1)))

	p := open(t, address)
	p.visit("schedules/bonus")
	p.press("Edit")
	p.fill("Cron expression", "0 10 1 * *")
	p.waitForText(inMonths(7, "Jan 2") + ", 10:00") // without the exclusions, five ticks end sooner
}

func TestAdvisor_ShowsOptionsAndFailureOfRetry(t *testing.T) {
	advisor := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"list": [{"id": "p-retry", "state": "kept", "author": "agent", "created": "2026-01-02T03:04:05Z", "effect": {},
			"action": {"do": "retry", "runs": ["a", "b"], "options": {"timeout": "9m"}},
			"log": [{"time": "2026-01-02T03:05:05Z", "by": "bob", "what": "changed and retried 1 of 2 runs", "failed": true}]}]}`)
	})
	_, address := serve(t, console.Config{Advisor: advisor})
	p := open(t, address)
	p.visit("advisor")
	p.waitForText(`{"timeout":"9m"}`)
	p.waitForText("failed or incomplete")
}
