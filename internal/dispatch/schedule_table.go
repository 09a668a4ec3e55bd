package dispatch

// A scheduleTable maps schedule numbers to IDs and armed ticks. Numbers are dense,
// so pages take half the memory of a plain map. Empty pages are freed.
type roll map[uint64]*page

const pageSize = 256

type page struct {
	schedules [pageSize]enrolled
	n         int // rows in use
}

type enrolled struct {
	id    string
	armed int64 // the armed tick that has a timer, or deciding; 0 if there is none
}

func (r roll) get(number uint64) enrolled {
	if p := r[number/pageSize]; p != nil {
		return p.schedules[number%pageSize]
	}
	return enrolled{}
}

func (r roll) set(number uint64, s enrolled) {
	p := r[number/pageSize]
	if p == nil {
		if s == (enrolled{}) {
			return
		}
		p = new(page)
		r[number/pageSize] = p
	}
	place := &p.schedules[number%pageSize]
	if *place != (enrolled{}) {
		p.n--
	}
	if s != (enrolled{}) {
		p.n++
	}
	*place = s
	if p.n == 0 {
		delete(r, number/pageSize)
	}
}

func (r roll) id(number uint64) string   { return r.get(number).id }
func (r roll) armed(number uint64) int64 { return r.get(number).armed }

func (r roll) name(number uint64, id string) { r.set(number, enrolled{id, r.armed(number)}) }

// arm sets a schedule's armed tick; 0 clears it.
func (r roll) arm(number uint64, tick int64) { r.set(number, enrolled{r.id(number), tick}) }

// disarm clears all armed ticks.
func (r roll) disarm() {
	for key, p := range r {
		for i := range p.schedules {
			r.arm(key*pageSize+uint64(i), 0)
		}
	}
}
