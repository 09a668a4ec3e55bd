// Package storebridge gives the module's other packages access to the parts of store and
// boltstore that applications do not need, and keeps them out of the public API. The parameter
// st is a *store.State, since importing that type would be a cycle.
package storebridge

var schedulePriority func(st any, id string) (uint8, string)

// Register installs the implementation. Package store calls it once, as
// "var _ = Register(...)", hence the empty result.
func Register(priority func(st any, id string) (uint8, string)) struct{} {
	schedulePriority = priority
	return struct{}{}
}

// SchedulePriority returns the store.Priority that a schedule's next run would have, without
// decoding the schedule. follows is its task, if the task's defaults can change the result.
// The schedule must exist.
func SchedulePriority(st any, id string) (priority uint8, follows string) {
	return schedulePriority(st, id)
}
