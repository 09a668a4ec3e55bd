// Package attention indexes schedules for the checks that must not decode them all. The
// state machine updates an [Index] with each change and never reads it. Package failing
// turns it into verdicts.
package attention

import (
	"sync"

	"github.com/escapement-go/scheduler/internal/sortedset"
)

// An Index holds a [Summary] of each schedule, and the set of those that need attention:
// the unpaused schedules that have a failure streak or a lapse. A lapse is a tick that
// was skipped, missed or blocked. It ends when the run of that or a later tick succeeds.
//
// Lapses are not stored. After loading, a schedule that may have one is unverified, until
// a reader has looked at its tick history and called [Index.Verify].
//
// An Index is safe for concurrent use. Its lock follows the state's.
type Index struct {
	mu         sync.Mutex
	pages      map[uint64]*page          // by schedule number / pageSize
	byTask     map[string]*sortedset.Set // IDs of the schedules that need attention
	unverified map[uint64]struct{}       // schedule numbers
}

// New returns an empty index.
func New() *Index {
	return &Index{pages: make(map[uint64]*page), byTask: make(map[string]*sortedset.Set), unverified: make(map[uint64]struct{})}
}

// Put adds or replaces the summary of the schedule with the given number. oldTask is
// its task before the change.
func (x *Index) Put(number uint64, s Summary, oldTask, task string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	p := x.pages[number/pageSize]
	if p == nil {
		p = new(page)
		x.pages[number/pageSize] = p
	}
	p.valid = false
	row := &p.rows[number%pageSize]
	if oldTask != task {
		x.setListedLocked(row, oldTask, false)
	}
	s.lapse, s.listed = row.lapse, row.listed
	*row = s
	x.setListedLocked(row, task, row.needsAttention())
}

// Remove removes a schedule.
func (x *Index) Remove(number uint64, task string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	row := x.rowLocked(number)
	x.setListedLocked(row, task, false)
	*row = Summary{}
	delete(x.unverified, number)
	if p := x.pages[number/pageSize]; p != nil {
		p.pageDigest = pageDigest{}
		if *p == (page{}) {
			delete(x.pages, number/pageSize)
		}
	}
}

// Lapse records that a tick did not run. A call of Put must follow.
func (x *Index) Lapse(number uint64, tick int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	row := x.rowLocked(number)
	row.lapse = max(row.lapse, tick)
}

// Succeed records that the run of a tick succeeded. A call of Put must follow.
func (x *Index) Succeed(number uint64, tick int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if row := x.rowLocked(number); tick >= row.lapse {
		row.lapse = 0
	}
}

// MarkUnverified records that a schedule may have had a lapse before it was added.
func (x *Index) MarkUnverified(number uint64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.unverified[number] = struct{}{}
}

// Unverified returns the IDs of up to limit unverified schedules.
func (x *Index) Unverified(limit int) (ids []string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for number := range x.unverified {
		if len(ids) == limit {
			break
		}
		ids = append(ids, x.rowLocked(number).ID)
	}
	return ids
}

// Verify sets the lapse of an unverified schedule, which is 0 if it has none.
func (x *Index) Verify(number uint64, task string, lapse int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	delete(x.unverified, number)
	if len(x.unverified) == 0 {
		x.unverified = make(map[uint64]struct{}) // a map never shrinks
	}
	row := x.rowLocked(number)
	row.lapse = max(row.lapse, lapse)
	x.setListedLocked(row, task, row.needsAttention())
}

// A Group describes the schedules of one task that need attention.
type Group struct {
	Count int
	IDs   []string // the first, in order
}

// Groups returns the schedules that need attention, by task, with up to limit IDs each.
func (x *Index) Groups(limit int) map[string]Group {
	x.mu.Lock()
	defer x.mu.Unlock()
	groups := make(map[string]Group)
	for task, set := range x.byTask {
		g := Group{Count: set.Len()}
		for id := range sortedset.Union([]*sortedset.Set{set}, "") {
			if len(g.IDs) == limit {
				break
			}
			g.IDs = append(g.IDs, id)
		}
		groups[task] = g
	}
	return groups
}

// Has reports whether a schedule of task needs attention.
func (x *Index) Has(task, id string) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.byTask[task] != nil && x.byTask[task].Has(id)
}

// rowLocked returns a schedule's summary, or a placeholder if there is no such schedule.
func (x *Index) rowLocked(number uint64) *Summary {
	if p := x.pages[number/pageSize]; p != nil && p.rows[number%pageSize].ID != "" {
		return &p.rows[number%pageSize]
	}
	return new(Summary)
}

func (x *Index) setListedLocked(row *Summary, task string, listed bool) {
	if row.listed == listed {
		return
	}
	row.listed = listed
	if x.byTask[task] == nil {
		x.byTask[task] = new(sortedset.Set)
	}
	if listed {
		x.byTask[task].Add(row.ID)
		return
	}
	x.byTask[task].Remove(row.ID)
	if x.byTask[task].Len() == 0 {
		delete(x.byTask, task)
	}
}
