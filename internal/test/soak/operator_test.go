//go:build unix

package soak_test

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

func asOperator(ctx context.Context) context.Context { return scheduler.By(ctx, "operator", "soak") }

// configure creates this node's schedule. The first node also draws the queues' settings.
func (l *load) configure(ctx context.Context) {
	l.record("define schedule", insist(ctx, func(ctx context.Context) error { return l.defineSchedule(ctx, l.rnd) }))
	if l.ID != nodeIDs[0] {
		return
	}
	for i, name := range queues {
		q := drawQueue(l.rnd)
		switch i { // two combinations that no soak should miss
		case 0:
			q.Ordered, q.KeyLimit, q.KeyMaxActive = true, 0, 0
		case 1:
			q.Limit, q.KeyLimit = 1+l.rnd.IntN(2), 1
		}
		if err := insist(ctx, func(ctx context.Context) error { return l.node.SetQueue(ctx, name, q) }); err != nil {
			l.fail("%v", err)
		}
	}
}

// resetBreakers resumes every queue once a minute, until ctx is done. A circuit breaker
// that trips repeatedly could otherwise hold runs for longer than [patience].
func (l *load) resetBreakers(ctx context.Context) {
	for harness.Sleep(ctx, time.Minute) == nil {
		for _, name := range queues {
			if err := l.node.ResumeQueue(ctx, name); ctx.Err() == nil {
				l.record("reset breakers", err)
			}
		}
	}
}

func (l *load) operatorActions() []action {
	s := l.node
	schedule := func(*rand.Rand) string { return l.scheduleID() }
	actions := []action{
		{"retry", 3 * time.Second, func(ctx context.Context, rnd *rand.Rand) error { return s.RetryNow(ctx, l.runs.pick(rnd)) }},
		{"run again", 10 * time.Second, func(ctx context.Context, rnd *rand.Rand) error {
			_, err := s.RunAgain(ctx, l.runs.pick(rnd))
			return err
		}},
		{"retry many", 15 * time.Second, func(ctx context.Context, rnd *rand.Rand) error {
			_, err := s.RetryMany(ctx, scheduler.RunFilter{
				Queues: []string{pick(rnd, queues...)}, States: []scheduler.RunState{scheduler.Failed, scheduler.Canceled, scheduler.Expired},
				From: time.Now().Add(-20 * time.Second), Limit: 5,
			})
			return err
		}},
		{"cancel many", 15 * time.Second, func(ctx context.Context, rnd *rand.Rand) error {
			_, err := s.CancelMany(ctx, scheduler.RunFilter{Queues: []string{pick(rnd, changingQueues...)}, Limit: 10})
			return err
		}},
		{"explain", 3 * time.Second, func(ctx context.Context, rnd *rand.Rand) error {
			_, err := s.Explain(ctx, l.runs.pick(rnd))
			return err
		}},
		{"set queue", 20 * time.Second, func(ctx context.Context, rnd *rand.Rand) error {
			return s.SetQueue(ctx, pick(rnd, changingQueues...), drawQueue(rnd))
		}},
		{"set tenant", 20 * time.Second, func(ctx context.Context, rnd *rand.Rand) error {
			return s.SetTenant(ctx, pick(rnd, tenants...), drawTenant(rnd))
		}},
		{"define schedule", 20 * time.Second, l.defineSchedule},
		{"delete schedule", 2 * time.Minute, func(ctx context.Context, _ *rand.Rand) error { return s.DeleteSchedule(ctx, l.scheduleID()) }},
		{"run schedule now", 20 * time.Second, func(ctx context.Context, _ *rand.Rand) error {
			_, err := s.RunNow(ctx, l.scheduleID())
			return err
		}},
		{"pause run", 3 * time.Second, pauseBriefly(l.runs.pick, s.PauseRun, s.ResumeRun)},
		{"pause queue", 20 * time.Second, pauseBriefly(oneOf(changingQueues), s.PauseQueue, s.ResumeQueue)},
		{"pause tenant", 30 * time.Second, pauseBriefly(oneOf(tenants), s.PauseTenant, s.ResumeTenant)},
		{"pause schedule", 30 * time.Second, pauseBriefly(schedule, s.PauseSchedule, s.ResumeSchedule)},
	}
	for i, a := range actions {
		actions[i].do = func(ctx context.Context, rnd *rand.Rand) error { return a.do(asOperator(ctx), rnd) }
	}
	return actions
}

func oneOf(names []string) func(*rand.Rand) string {
	return func(rnd *rand.Rand) string { return pick(rnd, names...) }
}

// pauseBriefly returns an action that pauses something and always resumes it.
func pauseBriefly[T any](choose func(*rand.Rand) T, pause, resume func(context.Context, T) error) func(context.Context, *rand.Rand) error {
	return func(ctx context.Context, rnd *rand.Rand) error {
		target := choose(rnd)
		if err := insist(ctx, func(ctx context.Context) error { return pause(ctx, target) }); err != nil {
			return err
		}
		_ = harness.Sleep(ctx, upTo(rnd, 2*time.Second)) // a shorter pause is as good
		return insist(ctx, func(ctx context.Context) error { return resume(ctx, target) })
	}
}
