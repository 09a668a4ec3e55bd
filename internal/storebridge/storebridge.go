// Package storebridge gives the module's other packages access to the parts of store, boltstore
// and cluster that applications do not need, and keeps them out of the public API. The parameter
// st is a *store.State, since importing that type would be a cycle.
package storebridge

// An Urgency holds what determines the order of schedules' simultaneous ticks.
type Urgency struct {
	Priority uint8  // the store.Priority that the schedule's next run would have
	Follows  string // its task, if the task's defaults can change Priority
	Declared bool   // in code or in a file
}

var scheduleUrgency func(st any, number uint64) Urgency

// Register installs the implementation. Package store calls it once, as
// "var _ = Register(...)", hence the empty result.
func Register(urgency func(st any, number uint64) Urgency) struct{} {
	scheduleUrgency = urgency
	return struct{}{}
}

// ScheduleUrgency returns the urgency of an existing schedule, without decoding it.
func ScheduleUrgency(st any, number uint64) Urgency { return scheduleUrgency(st, number) }
