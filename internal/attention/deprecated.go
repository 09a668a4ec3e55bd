package attention

import "github.com/escapement-go/scheduler/internal/schedtable"

// Programs can reach an Index through store.State.Attention, so its released methods remain.
// They identify a schedule by number, and ignore a number that the table does not hold.

// Put updates whether a schedule needs attention. It ignores the summary, which the index
// reads from the table.
//
// Deprecated: Use [Index.Changed].
func (x *Index) Put(number uint64, _ Summary, oldTask, task string) {
	if r := x.find(number); r != 0 {
		x.Changed(r, oldTask, task)
	}
}

// Remove forgets a schedule's lapse, and that it needs attention.
//
// Deprecated: Use [Index.Deleted].
func (x *Index) Remove(number uint64, task string) {
	if r := x.find(number); r != 0 {
		x.Deleted(r, task)
	}
}

// MarkUnverified records that a schedule may have had a lapse before it was added.
//
// Deprecated: Use [Index.MayHaveLapsed].
func (x *Index) MarkUnverified(number uint64) {
	if r := x.find(number); r != 0 {
		x.MayHaveLapsed(r)
	}
}

func (x *Index) find(number uint64) schedtable.Ref {
	x.table.Lock()
	defer x.table.Unlock()
	return x.findLocked(number)
}
