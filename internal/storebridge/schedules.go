package storebridge

import "github.com/escapement-go/scheduler/internal/schedtable"

// An Urgency holds what determines the order of schedules' simultaneous ticks.
type Urgency struct {
	Priority uint8  // the store.Priority that the schedule's next run would have
	Follows  string // its task, if the task's defaults can change Priority
	Declared bool   // in code or in a file
}

// A Tombstone describes a deleted schedule.
type Tombstone struct {
	ID       string
	Deleted  int64 // ns elapsed
	Undoable bool
	Expired  bool // it has outlived retention, and its period has ended
}

// A ScheduleScan is a faster form of the field Schedules of a store.Image. It passes each
// schedule to one of the two functions.
type ScheduleScan func(row func([]byte) error, packed func(*schedtable.Record) error) error

// A ScheduleSelection pages through the schedules of a bulk action.
//
// A few are listed by ID. Many are listed in the order of their creation, which is also their
// order in memory and on disk, so that changing them all rewrites each page only once. Schedules
// that are created meanwhile are omitted.
type ScheduleSelection[State, Ref any] interface {
	// NextPage examines a bounded number of the schedules of st, which may be another
	// state of the same cluster in each call. More may follow an empty page.
	NextPage(st *State) (page []Ref, more bool)

	// ResumeAfter makes the next page begin after an item of the last one.
	ResumeAfter(Ref)
}
