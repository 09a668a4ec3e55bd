package releasedata_test

// This file is also compiled into the fixture generators from 4001e350 on.

import (
	"context"

	"github.com/escapement-go/scheduler"
)

// The bulk operations of the fixture "billing", which can still be undone.
var (
	bulkPause    = scheduler.RunID{15: 1}
	bulkDeletion = scheduler.RunID{15: 2}
)

var bill = scheduler.NewJob[string]("bill")

func setBill(ctx context.Context, s *scheduler.Scheduler, customer, expression string) error {
	when := scheduler.Cron(expression, scheduler.Zone("Australia/Sydney"), scheduler.OncePerMonth())
	return scheduler.SchedulesOf(s).Set(ctx, "bill-"+customer, when, bill.With(customer), scheduler.ForTenant(customer))
}
