package migration

import (
	"time"

	"github.com/escapement-go/scheduler"
)

// GocronSchedule holds the options for each schedule.
var GocronSchedule = []scheduler.ScheduleOption{
	scheduler.Overlap(scheduler.OverlapAllow),
	scheduler.AtMostOnce(), // no retry, even after a deploy or crash
	scheduler.Timeout(scheduler.NoTimeout),
	scheduler.CatchUp{Policy: scheduler.CatchUpNone},
}

// GocronOptions returns the options for scheduler.New.
func GocronOptions(app string, release uint64) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithZone("Local"),
		scheduler.WithConcurrency(1000),              // more than you ever run at once
		scheduler.WithDrainTimeout(10 * time.Second), // WithStopTimeout
		scheduler.WithApp(app, release),
		scheduler.WithPrune(),
	}
}
