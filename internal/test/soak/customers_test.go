//go:build unix

package soak_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/escapement-go/scheduler"
)

const (
	customerPrefix   = "digest-"
	customersPerCall = 500

	digestQueue  = "digests"
	countDigests = "runs of customers' schedules"
)

var digestJob = scheduler.NewJob[int]("digest", untimed, quickRetry, scheduler.InQueue(digestQueue))

// customerCount returns how many customers a soak has: a multiple of customersPerCall.
func customerCount(duration time.Duration) int {
	if duration < minFaultsDuration {
		return customersPerCall
	}
	return 100_000
}

func (p *process) sendDigest(context.Context, int) error {
	p.count(countDigests)
	return nil
}

func (p *process) addCustomers(ctx context.Context) error {
	for first := 0; first < p.Customers; first += customersPerCall {
		if err := eventually(ctx, func() error { return p.syncCustomers(ctx, first) }); err != nil {
			return err
		}
	}
	return nil
}

func (p *process) syncSomeCustomers(ctx context.Context, rnd *rand.Rand) error {
	return p.syncCustomers(ctx, rnd.IntN(p.Customers/customersPerCall)*customersPerCall)
}

// syncCustomers sets one batch of schedules. They are spread over the minutes of the day,
// so about 70 of 100,000 tick together.
func (p *process) syncCustomers(ctx context.Context, first int) error {
	var specs []scheduler.ScheduleSpec
	for n := first; n < first+customersPerCall; n++ {
		daily := scheduler.Cron(fmt.Sprintf("%d %d * * *", n%60, n/60%24))
		specs = append(specs, scheduler.ScheduleSpec{ID: fmt.Sprint(customerPrefix, n), When: daily, Call: digestJob.With(n)})
	}
	results, err := scheduler.SchedulesOf(p.node).SetEach(ctx, specs)
	for _, r := range results {
		err = errors.Join(err, r.Err)
	}
	return err
}

// checkCustomers verifies that no schedule is lost or overdue. It first pauses their queue,
// so that no handler is running when the cluster shuts down.
func (p *process) checkCustomers(ctx context.Context) error {
	if err := insist(ctx, func(ctx context.Context) error { return p.node.PauseQueue(ctx, digestQueue) }); err != nil {
		return err
	}

	found, overdue := 0, time.Now().Add(-time.Minute)
	for sc, err := range p.node.FindSchedules(ctx, scheduler.ScheduleFilter{Prefix: customerPrefix}) {
		if err != nil {
			return err
		}
		if sc.Next.Before(overdue) {
			return fmt.Errorf("schedule %s has not processed its tick at %v", sc.ID, sc.Next)
		}
		found++
	}
	if found != p.Customers {
		return fmt.Errorf("found %d schedules, want %d", found, p.Customers)
	}
	return nil
}
