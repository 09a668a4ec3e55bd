package storebridge

// TaskChanges describes changes to the effective defaults of tasks. It must not be used after the
// state has changed.
type TaskChanges interface {
	// NextTakeover returns the next elapsed time at which a task switches to another release's
	// defaults, as after a rollback, or 0. Unstarted runs get them with the first log entry from
	// then on.
	NextTakeover() int64

	// Rescoped returns, in no order, the tasks that gained UniquePerTenant in the last log entry
	// while their runs hold keys without it. Only such an entry makes it scan the held keys.
	Rescoped() []string
}
