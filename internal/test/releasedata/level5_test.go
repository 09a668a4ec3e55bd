package releasedata_test

// This file is also compiled into the fixture generators from 3dd86e94 on.

import "github.com/escapement-go/scheduler"

// The tasks of the fixture "hub". Each run's input is also its unique key.
var (
	stocktake = scheduler.NewTask[string, string]("stocktake", scheduler.Requires("site"))
	remit     = scheduler.NewTask[string, string]("remit", scheduler.AtMostOnce())
)

// returningSchedule is paused and then pruned by the second generation of its application.
func returningSchedule() scheduler.Option {
	return scheduler.WithSchedule("returning", scheduler.Cron("0 9 1 * *"), stocktake.With("monthly"))
}
