// Package alerting decides which findings are alerts, and notifies receivers of them.
//
// Each finding is computed next to its data: the nodes report health problems, package failing
// detects failing jobs, and the console reads runs, schedules and queues. An [Input] collects the
// findings, and [Evaluate] turns it into the alerts that the console displays. A [Notifier] applies
// the same rules periodically, and tracks an incident for each alert until it is resolved.
package alerting

import (
	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
)

// internals gives access to unexported parts of the scheduler.
var internals = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()
