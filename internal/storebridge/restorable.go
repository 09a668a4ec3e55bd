package storebridge

var (
	restorablePage func(st, query any) (page any, next string)
	deletionSize   func(st any, operation [16]byte) int
)

// RegisterRestorable is like [Register] for [RestorablePage] and [DeletionSize].
func RegisterRestorable(page func(st, query any) (any, string), size func(st any, operation [16]byte) int) struct{} {
	restorablePage, deletionSize = page, size
	return struct{}{}
}

// RestorablePage is like the state's method SchedulePage for the tombstones of bulk deletions.
// query is a *store.ScheduleQuery, and Ref is store.ScheduleRef.
func RestorablePage[Ref any](st, query any) (_ []Ref, next string) {
	page, next := restorablePage(st, query)
	return page.([]Ref), next
}

// DeletionSize returns the number of schedules that a bulk operation still keeps deleted.
func DeletionSize(st any, operation [16]byte) int { return deletionSize(st, operation) }
