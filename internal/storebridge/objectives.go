package storebridge

import (
	"iter"

	"github.com/escapement-go/scheduler/internal/objective"
)

// Objectives reads the facts about the tasks that have an objective. It is valid only under the
// state's lock.
type Objectives interface {
	Len() int
	Tasks() iter.Seq[string] // in no order

	// Scanning reports whether the facts of any task are partial. Each log entry adds to them.
	Scanning() bool

	// Summary returns a task's summary, or nil if it has no objective. It must not be modified or retained.
	Summary(task string) *objective.Summary

	// Facts returns a copy of the facts about a task at the given time. It is zero if the task has no objective.
	Facts(task string, wall, elapsed int64) objective.Facts

	// Dropped reports whether the last process that had the task was replaced by one without it, as
	// of the given elapsed time. A process that is merely down does not count as replaced.
	Dropped(task string, since int64) bool

	// Handled reports whether any process has had the task after the given elapsed time.
	Handled(task string, since int64) bool
}
