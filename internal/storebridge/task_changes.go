package storebridge

// TaskChanges describes how the defaults that are in force for tasks change. It must not be used
// after the state has changed.
type TaskChanges interface {
	// NextTakeover returns the elapsed time at which another release's defaults next replace those of
	// a task, as after a rollback, or 0. Unstarted runs get them with the first log entry from then on.
	NextTakeover() int64

	// Rescoped returns, in no order, the tasks that gained UniquePerTenant in the last log entry
	// while their runs hold keys without it. Only such an entry makes it scan the held keys.
	Rescoped() []string
}
