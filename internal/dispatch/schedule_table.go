package dispatch

// A scheduleTable maps each schedule number to its ID and next tick. Numbers are dense,
// so fixed-size pages take half the memory of a plain map. Empty pages are freed.
type scheduleTable map[uint64]*scheduleTablePage

const pageSize = 256

type scheduleTablePage struct {
	schedules [pageSize]scheduleTimerState
	n         int // rows in use
}

type scheduleTimerState struct {
	id    string
	armed int64 // the tick that has a timer; deciding if proposed; 0 if none
}

func (r scheduleTable) get(number uint64) scheduleTimerState {
	if p := r[number/pageSize]; p != nil {
		return p.schedules[number%pageSize]
	}
	return scheduleTimerState{}
}

func (r scheduleTable) set(number uint64, s scheduleTimerState) {
	p := r[number/pageSize]
	if p == nil {
		if s == (scheduleTimerState{}) {
			return
		}
		p = new(scheduleTablePage)
		r[number/pageSize] = p
	}
	place := &p.schedules[number%pageSize]
	if *place != (scheduleTimerState{}) {
		p.n--
	}
	if s != (scheduleTimerState{}) {
		p.n++
	}
	*place = s
	if p.n == 0 {
		delete(r, number/pageSize)
	}
}

func (r scheduleTable) id(number uint64) string   { return r.get(number).id }
func (r scheduleTable) armed(number uint64) int64 { return r.get(number).armed }

func (r scheduleTable) setID(number uint64, id string) {
	r.set(number, scheduleTimerState{id, r.armed(number)})
}

// arm records the tick for which a schedule's timer is set; 0 clears it.
func (r scheduleTable) arm(number uint64, tick int64) {
	r.set(number, scheduleTimerState{r.id(number), tick})
}

func (r scheduleTable) disarm() {
	for key, p := range r {
		for i := range p.schedules {
			r.arm(key*pageSize+uint64(i), 0)
		}
	}
}
