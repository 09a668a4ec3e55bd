package storebridge

import (
	"iter"

	"github.com/escapement-go/scheduler/internal/schedtable"
)

// A ScheduleScan is a faster form of the field Schedules of a store.Image. It passes each
// schedule to one of the two functions.
type ScheduleScan func(row func([]byte) error, packed func(*schedtable.Record) error) error

var (
	setScheduleScan    func(img any, scan ScheduleScan)
	enableScheduleScan func(db any)
	tombstones         func(st any, wall, elapsed int64) iter.Seq[Tombstone]
	flushedSchedule    func(st any, number uint64) (string, []byte)
	repairSchedules    func(db any, cause error, index uint64, source ScheduleSource) (int, error)
)

// RegisterImage is like [Register] for [SetScheduleScan].
func RegisterImage(set func(img any, scan ScheduleScan)) struct{} {
	setScheduleScan = set
	return struct{}{}
}

// SetScheduleScan makes a state that loads img, a *store.Image, use scan instead of its
// Schedules, unless scan is nil.
func SetScheduleScan(img any, scan ScheduleScan) { setScheduleScan(img, scan) }

// RegisterBackend is like [Register] for [EnableScheduleScan]. Package boltstore calls it.
func RegisterBackend(enable func(db any)) struct{} {
	enableScheduleScan = enable
	return struct{}{}
}

// EnableScheduleScan gives the images of db, a *boltstore.Store that is not in use yet, a
// [ScheduleScan]. It is optional because an application may replace an image's Schedules.
func EnableScheduleScan(db any) { enableScheduleScan(db) }

// A Tombstone describes a deleted schedule.
type Tombstone struct {
	ID       string
	Deleted  int64 // ns elapsed
	Undoable bool
	Expired  bool // it has outlived retention, and its period has ended
}

// RegisterTombstones is like [Register] for [Tombstones].
func RegisterTombstones(list func(st any, wall, elapsed int64) iter.Seq[Tombstone]) struct{} {
	tombstones = list
	return struct{}{}
}

// Tombstones yields the deleted schedules as of the given time, in no order and without decoding them.
// It omits those that have outlived retention and remain until their period ends.
func Tombstones(st any, wall, elapsed int64) iter.Seq[Tombstone] {
	return tombstones(st, wall, elapsed)
}

// RegisterFlushedSchedules is like [Register] for [FlushedSchedule].
func RegisterFlushedSchedules(get func(st any, number uint64) (id string, row []byte)) struct{} {
	flushedSchedule = get
	return struct{}{}
}

// FlushedSchedule returns the schedule or tombstone with the given number as the last completed
// flush left it, encoded. row is nil if there was none. The state's eviction must have its
// backend as the source.
func FlushedSchedule(st any, number uint64) (id string, row []byte) {
	return flushedSchedule(st, number)
}

// A ScheduleSource returns the result of [FlushedSchedule].
type ScheduleSource func(number uint64) (id string, row []byte)

// RegisterRepair is like [Register] for [RepairSchedules]. Package boltstore calls it.
func RegisterRepair(repair func(db any, cause error, index uint64, source ScheduleSource) (int, error)) struct{} {
	repairSchedules = repair
	return struct{}{}
}

// RepairSchedules rewrites the pages of schedules in db that differ from source, and returns
// the number of rows that were wrong or missing. It does nothing unless db is a *boltstore.Store
// and cause, the error that prompted the repair, concerns those pages. index must be the log
// index of the last commit, and no flush may begin or end during the call.
func RepairSchedules(db any, cause error, index uint64, source ScheduleSource) (rows int, err error) {
	if repairSchedules == nil {
		return 0, nil
	}
	return repairSchedules(db, cause, index, source)
}
