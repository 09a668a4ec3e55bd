package dispatch

import "github.com/escapement-go/scheduler/store"

// A scheduleTable maps each schedule number to the tick that has a timer, or to deciding
// if it is proposed. Numbers are dense, so fixed-size pages take a third of the memory of a
// plain map. Empty pages are freed.
type scheduleTable map[uint64]*scheduleTablePage

// pageSize makes a page fill a size class of 512 bytes.
const pageSize = 63

type scheduleTablePage struct {
	ticks [pageSize]int64
	n     int // nonzero ticks
}

// armed returns 0 if the schedule has no timer.
func (r scheduleTable) armed(number uint64) int64 {
	if p := r[number/pageSize]; p != nil {
		return p.ticks[number%pageSize]
	}
	return 0
}

// arm records the tick for which a schedule's timer is set; 0 clears it.
func (r scheduleTable) arm(number uint64, tick int64) {
	p := r[number/pageSize]
	if p == nil {
		if tick == 0 {
			return
		}
		p = new(scheduleTablePage)
		r[number/pageSize] = p
	}
	place := &p.ticks[number%pageSize]
	if *place != 0 {
		p.n--
	}
	if tick != 0 {
		p.n++
	}
	*place = tick
	if p.n == 0 {
		delete(r, number/pageSize)
	}
}

func (r scheduleTable) disarm() { clear(r) }

// numberedSchedule returns the schedule with the given number, or nil.
func numberedSchedule(st *store.State, number uint64) *store.Schedule {
	return st.Schedule(st.Attention().Get(number).ID)
}
