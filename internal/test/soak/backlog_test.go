//go:build unix

package soak_test

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

const (
	mailTenant  = "mailer"
	mailSlots   = 8
	backlogSize = 96

	countOvertaken    = "backlogs that an urgent run overtook"
	countNotOvertaken = "backlogs that delayed an urgent run"
)

var mailTask = scheduler.NewTask[int, int]("mail", untimed, scheduler.ForTenant(mailTenant), offSite)

func sendMail(ctx context.Context, _ int) (int, error) {
	return 1, harness.Sleep(ctx, 400*time.Millisecond)
}

// playBacklog fills a tenant's slots, and enqueues an urgent run in another queue. Their
// priorities are equal, so the regular order would start it last.
func (l *load) playBacklog(ctx context.Context) error {
	err := insist(ctx, func(ctx context.Context) error {
		return l.node.SetTenant(ctx, mailTenant, scheduler.Tenant{Limit: mailSlots, Weight: 10})
	})
	if err != nil {
		return err
	}
	backlog, err := enqueueCopies(ctx, l.client, backlogSize, mailTask, 0, scheduler.InQueue("newsletters"))
	if err != nil {
		return err
	}
	urgent, err := enqueueCopies(ctx, l.client, 1, mailTask, 0, scheduler.InQueue("resets"))
	if err != nil {
		return err
	}
	runs, err := l.awaitSuccess(ctx, append(urgent, backlog...))
	if err != nil {
		return err
	}

	// Fences order the starts, which the nodes' clocks cannot. A fault may repeat
	// the runs that hold slots, or the urgent one, so one round proves nothing.
	overtaken := 0
	for _, run := range runs[1:] {
		if run.Fence > runs[0].Fence {
			overtaken++
		}
	}
	if overtaken > 2*mailSlots {
		l.count(countOvertaken)
	} else {
		l.count(countNotOvertaken)
	}
	return nil
}

// finishBacklogs checks that urgent runs overtook most backlogs. It plays further rounds if
// there were too few to tell.
func (l *load) finishBacklogs(ctx context.Context) {
	const minRounds = 5
	for {
		l.mu.Lock()
		overtook, waited := l.counts[countOvertaken], l.counts[countNotOvertaken]
		l.mu.Unlock()
		if overtook > waited {
			return
		}
		if overtook+waited >= minRounds {
			l.fail("urgent runs overtook only %d of %d backlogs", overtook, overtook+waited)
			return
		}
		if err := l.playBacklog(ctx); err != nil {
			l.fail("backlog: %v", err)
			return
		}
	}
}
