package effects_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

func TestRetryAfter_WarnsIfZeroDelaysExhaustRun(t *testing.T) {
	busy := errors.New("busy")
	now, later := scheduler.RetryAfter(busy, 0), scheduler.RetryAfter(busy, time.Second)
	warning := []string{fmt.Sprintf(message.UsageZeroDelay, "fetch")}

	for name, c := range map[string]struct {
		results []error // of each attempt
		remote  bool
		want    []string
	}{
		"zero":              {results: []error{now, now, now, now}, want: warning},
		"past date":         {results: []error{busy, scheduler.RetryAfter(busy, -time.Hour), now, now}, want: warning},
		"remote worker":     {results: []error{now, now, now, now}, remote: true, want: warning},
		"success":           {results: []error{now, now, now, nil}},
		"permanent error":   {results: []error{now, now, now, scheduler.Permanent(busy)}},
		"positive delays":   {results: []error{later, later, later, later}},
		"zero only at last": {results: []error{later, later, now, now}},
		"one attempt":       {results: []error{now}},
	} {
		runApp(t, name, func(t *testing.T, a *app) {
			fetch := scheduler.NewJob[string]("fetch", apitest.ExactBackoff(time.Second, uint32(len(c.results))))
			handler := scheduler.WithFunc(fetch, func(ctx context.Context, _ string) error {
				return c.results[scheduler.Current(ctx).Attempt()-1]
			})
			if c.remote {
				a.start()
				remotetest.StartWorker(t, a.Scheduler, handler)
			} else {
				a.start(handler)
			}

			a.enqueue(fetch.With(private))
			a.enqueue(fetch.With(private))
			time.Sleep(time.Minute)
			apitest.WantEqual(t, "unfinished runs", apitest.Live(t, a.Scheduler), 0)
			a.want(0, c.want...)
		})
	}
}
