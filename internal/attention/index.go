// Package attention indexes schedules for the checks that must not decode them all. The
// state machine updates an [Index] with each change and never reads it. Package failing
// turns it into verdicts.
package attention

import "github.com/escapement-go/scheduler/internal/schedtable"

// An Index gives a [Summary] of each schedule in a table, and holds the set of those that need
// attention: the unpaused schedules that have a failure streak or a lapse. A lapse is a tick that
// was skipped, missed or blocked. It ends when the run of that or a later tick succeeds.
//
// Lapses are not stored. After loading, a schedule that may have one is unverified, until
// a reader has looked at its tick history and called [Index.Verify].
//
// An Index is safe for concurrent use. It uses the table's lock, which follows the state's.
type Index struct {
	table *schedtable.Table

	digests            []pageDigest               // by page of the table; may be shorter
	lapses             map[schedtable.Ref]int64   // tick of the latest lapse
	byTask             map[string]*schedtable.Set // the schedules that need attention
	listed, unverified schedtable.Bits            // listed is the union of byTask
}

// New returns the index of an empty table.
func New(table *schedtable.Table) *Index {
	return &Index{table: table, lapses: make(map[schedtable.Ref]int64), byTask: make(map[string]*schedtable.Set)}
}

// Changed records that a schedule was added to the table or updated. oldTask is its task
// before the change.
func (x *Index) Changed(r schedtable.Ref, oldTask, task string) {
	x.table.Lock()
	defer x.table.Unlock()
	x.invalidateLocked(r)
	if oldTask != task {
		x.setListedLocked(r, oldTask, false)
	}
	x.setListedLocked(r, task, x.needsAttentionLocked(r))
}

// Deleted records that a schedule has become a tombstone.
func (x *Index) Deleted(r schedtable.Ref, task string) {
	x.table.Lock()
	defer x.table.Unlock()
	x.invalidateLocked(r)
	x.setListedLocked(r, task, false)
	x.unverified.Set(r, false)
	delete(x.lapses, r)
}

// Lapse records that a tick did not run. A call of Changed must follow.
func (x *Index) Lapse(number uint64, tick int64) {
	x.table.Lock()
	defer x.table.Unlock()
	x.addLapseLocked(x.findLocked(number), tick)
}

func (x *Index) addLapseLocked(r schedtable.Ref, tick int64) {
	if r != 0 && tick > x.lapses[r] {
		x.lapses[r] = tick
	}
}

// Succeed records that the run of a tick succeeded. A call of Changed must follow.
func (x *Index) Succeed(number uint64, tick int64) {
	x.table.Lock()
	defer x.table.Unlock()
	r := x.table.At(number)
	if lapse, ok := x.lapses[r]; !ok || tick < lapse {
		return
	}
	delete(x.lapses, r)
	if len(x.lapses) == 0 {
		x.lapses = make(map[schedtable.Ref]int64) // a map never shrinks
	}
}

// MayHaveLapsed records that a schedule may have had a lapse before it was added.
func (x *Index) MayHaveLapsed(r schedtable.Ref) {
	x.table.Lock()
	defer x.table.Unlock()
	x.unverified.Set(r, true)
}

// Unverified returns the IDs of up to limit unverified schedules.
func (x *Index) Unverified(limit int) (ids []string) {
	x.table.Lock()
	defer x.table.Unlock()
	for r := range x.unverified.All() {
		if len(ids) == limit {
			break
		}
		ids = append(ids, string(x.table.ID(r)))
	}
	return ids
}

// Verify sets the lapse of an unverified schedule, which is 0 if it has none.
func (x *Index) Verify(number uint64, task string, lapse int64) {
	x.table.Lock()
	defer x.table.Unlock()
	if r := x.findLocked(number); r != 0 {
		x.unverified.Set(r, false)
		x.addLapseLocked(r, lapse)
		x.setListedLocked(r, task, x.needsAttentionLocked(r))
	}
}

// A Group describes the schedules of one task that need attention.
type Group struct {
	Count int
	IDs   []string // the first, in order
}

// Groups returns the schedules that need attention, by task, with up to limit IDs each.
func (x *Index) Groups(limit int) map[string]Group {
	x.table.Lock()
	defer x.table.Unlock()
	groups := make(map[string]Group)
	for task, set := range x.byTask {
		g := Group{Count: set.Len()}
		for r := range x.table.Union("", set) {
			if len(g.IDs) == limit {
				break
			}
			g.IDs = append(g.IDs, string(x.table.ID(r)))
		}
		groups[task] = g
	}
	return groups
}

// Has reports whether a schedule of task needs attention.
func (x *Index) Has(task, id string) bool {
	x.table.Lock()
	defer x.table.Unlock()
	r := x.table.Find(id)
	return x.listed.Has(r) && x.byTask[task].Has(x.table, r)
}

// findLocked returns the schedule with the given number, or 0 if it does not exist or is deleted.
func (x *Index) findLocked(number uint64) schedtable.Ref {
	if r := x.table.At(number); r != 0 && x.table.Flags(r)&schedtable.Deleted == 0 {
		return r
	}
	return 0
}

func (x *Index) needsAttentionLocked(r schedtable.Ref) bool {
	rec, _, flags := x.table.Get(r)
	return flags&schedtable.Paused == 0 && (rec.Failing > 0 || x.lapses[r] != 0)
}

func (x *Index) setListedLocked(r schedtable.Ref, task string, listed bool) {
	if x.listed.Has(r) == listed {
		return
	}
	x.listed.Set(r, listed)
	if x.byTask[task] == nil {
		x.byTask[task] = new(schedtable.Set)
	}
	if listed {
		x.byTask[task].Add(x.table, r)
		return
	}
	x.byTask[task].Remove(x.table, r)
	if x.byTask[task].Len() == 0 {
		delete(x.byTask, task)
	}
}
