//go:build unix

package soak_test

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

const (
	// cutWorker stays up but loses its link. Only it executes payments.
	cutWorker = "offline"

	// Most outages outlast an ordinary lease, and none that of an at-most-once run.
	longestWorkerOutage = 40 * time.Second

	paymentQueue  = "payments"
	countPayments = "at-most-once payments that succeeded"
)

var paymentJob = scheduler.NewJob[int]("payment", untimed, scheduler.AtMostOnce(), scheduler.InQueue(paymentQueue))

func pay(ctx context.Context, _ int) error { return harness.Sleep(ctx, 3*time.Second) }

// enqueuePayment keeps two payments unfinished, so that most cuts interrupt one.
func (l *load) enqueuePayment(ctx context.Context, _ *rand.Rand) error {
	if l.runs.backlog(paymentQueue) >= 2 {
		return scheduler.ErrOverloaded
	}
	_, err := l.submit(ctx, paymentQueue, []scheduler.Call{paymentJob.With(0)})
	return err
}

// checkPayment fails the test unless a finished payment succeeded.
func (p *process) checkPayment(ctx context.Context, run scheduler.Run) {
	if run.State != scheduler.Succeeded {
		p.fail("a payment did not survive a brief outage: %s", explain(ctx, p.node, run))
		return
	}
	p.count(countPayments)
}
