package dispatch

import (
	"cmp"
	"encoding/binary"
	"iter"
	"slices"
	"time"
)

// A tickQueue holds the tick timers of schedules on one clock, and yields them in order of
// due time and then of schedule number.
//
// The ticks of one minute share a timer, which lists their schedule numbers in about 5 bytes
// each, or 10 if they are not at the full minute. So the cost is the same whether a million
// schedules share a due time or all differ. The list is sorted only when its first tick is due.
// The zero value is empty.
type tickQueue struct {
	minutes map[int64]*tickMinute // by start
	starts  tickHeap              // the keys of minutes, without numbers
	opened  tickHeap              // ticks of the minutes whose first tick was due
	n       int
}

// A tickTimer is set for the tick of a schedule.
type tickTimer struct {
	due    int64
	number uint64
}

// A tickMinute holds timers in no order.
type tickMinute struct {
	first int64 // the earliest due time
	n     int
	list  []byte // uvarints: the offset of each due time from the minute's start, and the number
}

func (q *tickQueue) set(due int64, number uint64) {
	start := due - max(due%int64(time.Minute), 0) // a negative time is its own minute
	m := q.minutes[start]
	if m == nil {
		if q.minutes == nil {
			q.minutes = make(map[int64]*tickMinute)
		}
		m = &tickMinute{first: due}
		q.minutes[start] = m
		q.starts.push(tickTimer{due: start})
	}

	m.list = binary.AppendUvarint(binary.AppendUvarint(m.list, uint64(due-start)), number)
	m.first = min(m.first, due)
	m.n++
	q.n++
}

// next returns the earliest due time, or false if q is empty.
func (q *tickQueue) next() (due int64, ok bool) {
	if len(q.starts) > 0 {
		due, ok = q.minutes[q.starts[0].due].first, true
	}
	if len(q.opened) > 0 && (!ok || q.opened[0].due < due) {
		return q.opened[0].due, true
	}
	return due, ok
}

// hasDue reports whether a timer is due at or before until.
func (q *tickQueue) hasDue(until int64) bool {
	due, ok := q.next()
	return ok && due <= until
}

// pop removes and returns the earliest timer. q must not be empty.
func (q *tickQueue) pop() tickTimer {
	if len(q.starts) > 0 {
		start := q.starts[0].due
		if m := q.minutes[start]; len(q.opened) == 0 || m.first <= q.opened[0].due {
			q.starts.pop()
			delete(q.minutes, start)
			q.opened = slices.Grow(q.opened, m.n)
			for t := range m.all(start) {
				q.opened.push(t)
			}
		}
	}
	q.n--
	return q.opened.pop()
}

// dueBy yields the timers that are due at or before until, in no order. Of the later timers,
// it visits only those in the same minute. q must not change during the iteration.
func (q *tickQueue) dueBy(until int64) iter.Seq[tickTimer] {
	return func(yield func(tickTimer) bool) {
		_ = q.opened.visit(0, until, yield) && q.starts.visit(0, until, func(start tickTimer) bool {
			for t := range q.minutes[start.due].all(start.due) {
				if t.due <= until && !yield(t) {
					return false
				}
			}
			return true
		})
	}
}

// countThroughMinute counts the timers that are due by the end of the minute that contains t.
// It visits minutes, not timers.
func (q *tickQueue) countThroughMinute(t int64) int {
	n := len(q.opened)
	q.starts.visit(0, t, func(start tickTimer) bool {
		n += q.minutes[start.due].n
		return true
	})
	return n
}

func (m *tickMinute) all(start int64) iter.Seq[tickTimer] {
	return func(yield func(tickTimer) bool) {
		for rest := m.list; len(rest) > 0; {
			offset, a := binary.Uvarint(rest)
			number, b := binary.Uvarint(rest[a:])
			rest = rest[a+b:]
			if !yield(tickTimer{start + int64(offset), number}) {
				return
			}
		}
	}
}

// A tickHeap is a binary min-heap. With container/heap, each operation would allocate.
type tickHeap []tickTimer

func (h tickHeap) less(i, j int) bool {
	return cmp.Or(cmp.Compare(h[i].due, h[j].due), cmp.Compare(h[i].number, h[j].number)) < 0
}

func (h *tickHeap) push(t tickTimer) {
	s := append(*h, t)
	for i := len(s) - 1; i > 0 && s.less(i, (i-1)/2); i = (i - 1) / 2 {
		s[i], s[(i-1)/2] = s[(i-1)/2], s[i]
	}
	*h = s
}

func (h *tickHeap) pop() tickTimer {
	s := *h
	first, last := s[0], len(s)-1
	s[0], s = s[last], s[:last]
	for i, child := 0, 1; child < len(s); i, child = child, 2*child+1 {
		if child+1 < len(s) && s.less(child+1, child) {
			child++
		}
		if !s.less(child, i) {
			break
		}
		s[i], s[child] = s[child], s[i]
	}

	if cap(s) > 1024 && len(s) < cap(s)/4 { // release memory after a burst
		s = append(tickHeap(nil), s...)
	}
	*h = s
	return first
}

// visit yields the timers that are due by until in the subtree at i, and reports whether
// to continue.
func (h tickHeap) visit(i int, until int64, yield func(tickTimer) bool) bool {
	if i >= len(h) || h[i].due > until {
		return true
	}
	return yield(h[i]) && h.visit(2*i+1, until, yield) && h.visit(2*i+2, until, yield)
}
