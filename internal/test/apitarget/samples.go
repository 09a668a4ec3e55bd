package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
)

// The names and IDs in this file also appear in scripts/schemathesis/schemathesis.toml.
var (
	send    = scheduler.NewTask[json.RawMessage, string]("send", scheduler.InQueue("mail"))
	charge  = scheduler.NewJob[json.RawMessage]("charge", scheduler.ForTenant("acme"))
	release = scheduler.NewJob[json.RawMessage]("release")
	payroll = scheduler.NewJob[json.RawMessage]("payroll")
	desk    = scheduler.NewJob[json.RawMessage]("desk", scheduler.InQueue("desk"))

	ask = scheduler.NewUpdate[json.RawMessage, int]("ask")

	sampleInput = json.RawMessage(`{"order": 4711, "card": "4242"}`)
)

func sampleOptions() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithHandler(send, func(ctx context.Context, _ json.RawMessage) (string, error) {
			scheduler.Current(ctx).Logger().Info("sending", "size", 12)
			return "sent", nil
		}),
		scheduler.WithFunc(charge, func(context.Context, json.RawMessage) error {
			return scheduler.Permanent(errors.New("card declined"))
		}),
		scheduler.WithFunc(release, func(ctx context.Context, _ json.RawMessage) error {
			send.Step(ctx, "announce", sampleInput)
			_, err := scheduler.NewSignal[scheduler.Approval]("review").Receive(ctx, "review").Wait(ctx)
			return err
		}),
		scheduler.WithFunc(payroll, func(ctx context.Context, _ json.RawMessage) error {
			send.Step(ctx, "announce", sampleInput)
			_, err := charge.Step(ctx, "pay", sampleInput).Wait(ctx)
			return err
		}),
		scheduler.WithFunc(desk, replyToUpdates),

		scheduler.WithQueue("mail", scheduler.Queue{Limit: 4, Rate: scheduler.Rate{N: 100, Per: time.Second}}),
		scheduler.WithTenant("acme", scheduler.Tenant{Weight: 2}),
		scheduler.WithCalendar("holidays", scheduler.Days("2030-12-25")),
		scheduler.WithSchedule("digest", scheduler.Cron("0 9 * * MON-FRI"), send.With(sampleInput), scheduler.Zone("Asia/Shanghai")),
		scheduler.WithSchedule("poll", scheduler.Every(2*time.Second), send.With(sampleInput)),
		scheduler.WithSchedule("billing", scheduler.Every(3*time.Second), charge.With(sampleInput)),
	}
}

// replyToUpdates accepts and rejects updates in turn.
func replyToUpdates(ctx context.Context, _ json.RawMessage) error {
	for i := 0; ; i++ {
		req, err := ask.Receive(ctx, fmt.Sprint("question ", i)).Wait(ctx)
		if err != nil {
			return err
		}
		if i%2 == 1 {
			err = errors.New("ask again")
		}
		if err := req.Reply(ctx, i, err); err != nil {
			return err
		}
	}
}

// enqueueSamples creates a scheduled run, waiting workflows, and finished runs and
// workflows. Their IDs are fixed, and end in 1 to 6.
func enqueueSamples(ctx context.Context, s *scheduler.Scheduler) error {
	for i, sample := range []struct {
		with     func(json.RawMessage, ...scheduler.RunOption) scheduler.Call
		delay    time.Duration
		finishes bool
	}{
		{with: send.With, delay: time.Hour},
		{with: release.With},
		{with: send.With, finishes: true},
		{with: charge.With, finishes: true},
		{with: payroll.With, finishes: true},
		{with: desk.With},
	} {
		id, err := scheduler.ParseRunID(fmt.Sprintf("01900000-0000-7000-8000-%012d", i+1))
		if err == nil {
			_, err = s.Enqueue(ctx, sample.with(sampleInput, scheduler.WithID(id), scheduler.In(sample.delay), scheduler.Meta("order", "4711")))
		}
		if err == nil && sample.finishes {
			_, err = s.Await(ctx, id)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
