package console_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLongTrouble_TimeoutsThatStarveAnotherQueue(t *testing.T) {
	const timeout = 30 * time.Second
	for name, tc := range map[string]struct {
		hangsEvery int // 0 for never
		err        error
		attempts   uint32
		limit      int
		otherQueue string
		want       bool
	}{
		"retried":               {hangsEvery: 1, attempts: 9, otherQueue: "billing", want: true},
		"not retried":           {hangsEvery: 1, attempts: 1, otherQueue: "billing", want: true},
		"only its queue waits":  {hangsEvery: 1, attempts: 9, otherQueue: "orders"},
		"a limit leaves a slot": {hangsEvery: 1, attempts: 9, otherQueue: "billing", limit: 2},
		"few time out":          {hangsEvery: 4, attempts: 1, otherQueue: "billing"},
		"slow successes":        {attempts: 1, otherQueue: "billing"},
		"slow failures":         {attempts: 1, otherQueue: "billing", err: errors.New("declined")},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var recovered atomic.Bool
				var calls atomic.Int64
				order := scheduler.NewJob[int]("order", scheduler.InQueue("orders"), scheduler.Timeout(timeout), apitest.ExactBackoff(time.Second, tc.attempts))
				s := start(t, scheduler.WithConcurrency(3), scheduler.WithQueue("orders", scheduler.Queue{Limit: tc.limit}),
					scheduler.WithFunc(order, func(ctx context.Context, _ int) error {
						switch n := int(calls.Add(1)); {
						case recovered.Load():
							return nil
						case tc.hangsEvery > 0 && n%tc.hangsEvery == 0:
							<-ctx.Done()
							return ctx.Err()
						}
						clock.Sleep(ctx, timeout*2/3)
						return tc.err
					}))
				time.Sleep(3 * time.Second) // a check at the instant of a timeout could count a slot that is changing hands
				apitest.NoError(t, apitest.ErrOf(order.EnqueueMany(t.Context(), s, make([]int, 90))))
				time.Sleep(time.Second)
				apitest.Enqueue(t, s, greet, "Mei", scheduler.InQueue(tc.otherQueue))

				reported := func() bool { return slices.Contains(problemsOf(t, s), "slots_held order") }
				time.Sleep(time.Minute)
				apitest.WantEqual(t, "reported after a minute", reported(), false)
				time.Sleep(time.Minute)
				for range 12 {
					apitest.WantEqual(t, "reported", reported(), tc.want)
					time.Sleep(10 * time.Second)
				}
				if tc.want {
					wantContains(t, "Health", fmt.Sprint(s.Health(t.Context()).Reasons), `task "order" of queue "orders" holds 3 of 3 slots`, `queue "billing" waits`)
				}

				recovered.Store(true)
				time.Sleep(time.Minute)
				apitest.WantEqual(t, "reported after the recovery", reported(), false)
			})
		})
	}
}

func TestLongBacklog_ExplanationNamesHolderAndRemedy(t *testing.T) {
	high, apart := scheduler.Priority(scheduler.High), scheduler.InQueue("accounts")
	mail := func(q scheduler.Queue) scheduler.Option { return scheduler.WithQueue("mail", q) }
	const holder = `task "letter" of queue "mail" is using `
	for name, tc := range map[string]struct {
		node  scheduler.Option
		reset scheduler.RunOption
		want  []string
		alert bool // the resets have a queue, and so an alert, of their own
	}{
		"same line":    {mail(scheduler.Queue{}), scheduler.InQueue("mail"), []string{holder + "8 of the 8 slots", message.LineKeepsOrder}, false},
		"quarter full": {mail(scheduler.Queue{}), apart, []string{holder + "6 of the 8 slots", message.QuarterFull, message.DeferBulkWork}, true},
		"few slots":    {scheduler.WithConcurrency(3), apart, []string{holder, message.TooFewSlotsToOvertake, message.DeferBulkWork}, true},
		"turned off":   {scheduler.WithoutOvertaking(), apart, []string{holder, message.OvertakingOff, message.DeferBulkWork}, true},
		"serial queue": {mail(scheduler.Queue{Limit: 1}), high, []string{holder + "1 of that limit", fmt.Sprintf(message.LimitKeepsOrder, 1), message.DeferBulkWork}, false},
		"keyed queue":  {mail(scheduler.Queue{Limit: 4, KeyLimit: 1, Ordered: true}), high, []string{fmt.Sprintf(message.QueueKeepsOrder, "KeyLimit, Ordered")}, false},
		"tenant limit": {scheduler.WithTenant(scheduler.AnyTenant, scheduler.Tenant{Limit: 2}), apart, []string{holder + "2 of that limit", message.DeferBulkWork}, true},
		"rate":         {mail(scheduler.Queue{Rate: scheduler.Rate{N: 1, Per: time.Minute}}), high, []string{message.BehindLowerPriority}, false},
	} {
		// explain returns the reason and alerts for the last of 20 resets.
		explain := func(bulk ...scheduler.RunOption) (reason, alerts string) {
			synctest.Test(t, func(t *testing.T) {
				letter, reset := scheduler.NewJob[int]("letter", scheduler.InQueue("mail")), scheduler.NewJob[int]("reset", scheduler.InQueue("mail"))
				send := func(ctx context.Context, _ int) error { clock.Sleep(ctx, 20*time.Second); return nil }
				s := start(t, scheduler.WithConcurrency(8), tc.node, scheduler.WithFunc(letter, send), scheduler.WithFunc(reset, send))
				apitest.NoError(t, apitest.ErrOf(letter.EnqueueMany(t.Context(), s, make([]int, 200), bulk...)))
				time.Sleep(95 * time.Second)
				resets, err := reset.EnqueueMany(t.Context(), s, make([]int, 20), tc.reset)
				apitest.NoError(t, err)
				time.Sleep(70 * time.Second)

				e, err := s.Explain(t.Context(), resets[19].ID())
				apitest.NoError(t, err)
				reason = e.Reason
				var status console.Status
				(&fixture{T: t, s: s, h: console.New(s, console.Config{})}).mustDo(&status, "GET status", "")
				for _, n := range status.Alerts {
					if n.Values.Queue == "accounts" {
						alerts += strings.Replace(n.Text, "Task", "task", 1)
					}
				}
			})
			return reason, alerts
		}

		reason, alerts := explain()
		wantContains(t, name+": Explain", reason, tc.want...)
		if tc.alert {
			wantContains(t, name+": the alert", alerts, tc.want...)
		}
		if reason, _ = explain(scheduler.StartWithin(24 * time.Hour)); strings.Contains(reason, "letter") || strings.Contains(reason, "StartWithin") {
			t.Errorf("%s: after following the advice: %s", name, reason)
		}
	}
}
