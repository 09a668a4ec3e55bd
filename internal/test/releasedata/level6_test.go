package releasedata_test

// This file is also compiled into the fixture generators from 73b42ea4 on.

import (
	"time"

	"github.com/escapement-go/scheduler"
)

// statement is the task of the schedules in the fixture "customers", with the defaults
// that it had when they were set.
var statement = scheduler.NewTask[string, string]("statement", scheduler.Timeout(time.Minute), scheduler.Retry(scheduler.Backoff{Attempts: 3}))

// statementSchedule returns a customer's schedule, which fires on the first of each month.
func statementSchedule(customer string, opts ...scheduler.ScheduleOption) scheduler.ScheduleSpec {
	return scheduler.ScheduleSpec{
		ID:      "statement-" + customer,
		When:    scheduler.Cron("0 9 1 * *", scheduler.Zone("America/Denver")),
		Call:    statement.With(customer),
		Options: append(opts, scheduler.ForTenant(customer)),
	}
}
