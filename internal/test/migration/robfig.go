package migration

import (
	"time"

	"github.com/escapement-go/scheduler"
)

// RobfigSchedule holds the options for each schedule.
var RobfigSchedule = []scheduler.ScheduleOption{
	scheduler.Overlap(scheduler.OverlapAllow),
	scheduler.AtMostOnce(), // no retry, even after a deploy or crash
	scheduler.Timeout(scheduler.NoTimeout),
	scheduler.CatchUp{Policy: scheduler.CatchUpNone},
	scheduler.ExpireAfter(10 * time.Second), // drop the ticks that come due during a drain
}

// RobfigOptions returns the options for scheduler.New.
func RobfigOptions(app string, release uint64) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithZone("Local"),
		scheduler.WithConcurrency(1000),       // more than you ever run at once
		scheduler.WithDrainTimeout(time.Hour), // longer than your longest job
		scheduler.WithApp(app, release),
		scheduler.WithPrune(),
	}
}
