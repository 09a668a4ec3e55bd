package storebridge

// BoltOperations is the table of package boltstore, bound to one store. Lock is dirlock.Lock.
type BoltOperations[Lock any] struct {
	// DirLock is the store's lock on its directory.
	DirLock *Lock

	// EnableScheduleScan gives the images of a store that is not in use yet a [ScheduleScan].
	// It is optional because an application may replace an image's Schedules.
	EnableScheduleScan func()

	// RepairSchedules rewrites the pages of schedules that differ from source, and returns the
	// number of rows that were wrong or missing. It does nothing unless cause, the error that
	// prompted the repair, concerns those pages. index must be the log index of the last commit,
	// and no flush may begin or end during the call.
	RepairSchedules func(cause error, index uint64, source ScheduleSource) (rows int, err error)
}

// A ScheduleSource returns the result of FlushedSchedule in [StoreOperations].
type ScheduleSource func(number uint64) (id string, row []byte)

// A BoltBinder implements [Bolt].
type BoltBinder[Lock any] func(backend any) *BoltOperations[Lock]

// Bolt returns the operations of a storage backend, or nil unless it is a *boltstore.Store.
func Bolt[Lock any](backend any) *BoltOperations[Lock] {
	bind := Lookup[BoltBinder[Lock]]()
	if bind == nil {
		return nil
	}
	return (*bind)(backend)
}
