package runlog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// An AttemptLogLine is a log line together with the attempt that wrote it.
type AttemptLogLine struct {
	Fence   uint64
	Attempt int
	Line
}

func compare(a, b AttemptLogLine) int {
	return cmp.Or(cmp.Compare(a.Fence, b.Fence), cmp.Compare(a.Number, b.Number))
}

// A PageMerger combines pages from several stores into one log. It drops duplicates,
// orders each attempt's lines by number, and inserts a [Gap] line for missing ones.
// Attempts appear in order, except for late lines from a partitioned node.
type PageMerger struct {
	Unreachable []string // nodes whose stores did not respond

	pending  []AttemptLogLine // added but not yet returned
	until    *AttemptLogLine  // unread pages may follow this entry; nil if there are none
	returned map[uint64]int64 // last line number returned, by fence
	last     AttemptLogLine   // last entry returned
	first    uint64           // fence of the first requested attempt
	newest   int              // initial tail length; 0 means all
	evicted  bool             // a store may have evicted lines of this run
}

// NewPageMerger returns a PageMerger. If newest is positive, output starts with the last
// newest lines, like tail -n.
func NewPageMerger(newest int) *PageMerger {
	return &PageMerger{newest: newest, returned: make(map[uint64]int64)}
}

// Add adds a page of log lines read from one node.
func (m *PageMerger) Add(p *Page) {
	var last AttemptLogLine
	for i := range p.Chunks {
		c := &p.Chunks[i]
		for _, l := range c.Lines {
			last = AttemptLogLine{c.Fence, c.Attempt, l}
			m.pending = append(m.pending, last)
		}
	}
	if p.More && (m.until == nil || compare(last, *m.until) < 0) {
		m.until = &last
	}
	m.evicted = m.evicted || p.Evicted
}

// Next returns the next log lines in order. Unless final is set, it stops at
// missing lines, which may still arrive, and returns held = true.
func (m *PageMerger) Next(final bool) (lines []AttemptLogLine, held bool) {
	slices.SortStableFunc(m.pending, compare)
	if m.newest > 0 && len(m.pending) > 0 { // lines before the tail are skipped, not missing
		m.pending = m.pending[max(len(m.pending)-m.newest, 0):]
		first := m.pending[0]
		m.first, m.returned[first.Fence] = first.Fence, first.Number-1
		m.newest = 0
	}

	consumed := 0
	for _, l := range m.pending {
		if m.until != nil && compare(l, *m.until) > 0 {
			break
		}
		consumed++
		known := m.returned[l.Fence]
		if known == 0 && l.Fence < m.first {
			known = l.Number - 1
		}
		if l.Number <= known {
			continue // duplicate from another store
		}
		switch missing := l.Number - known - 1; {
		case l.Source == Gap:
			l = gap(l, known+1, l.Number, l.Text)
		case missing > 0 && !final:
			consumed--
			held = true
		case missing > 0:
			lines = append(lines, gap(l, known+1, l.Number-1, m.gapReason(known)))
		}
		if held {
			break
		}
		lines = append(lines, l)
		m.last, m.returned[l.Fence] = l, l.Number
	}
	m.pending = slices.Delete(m.pending, 0, consumed)
	m.until = nil
	return lines, held
}

// gapReason explains why lines are missing from an attempt's log. known is the
// number of the last line before the gap, or 0 if the gap is at the start.
func (m *PageMerger) gapReason(known int64) string {
	switch {
	case len(m.Unreachable) > 0:
		return m.unreachableReason()
	case known == 0:
		return "each node retains 1 GiB of logs and evicts the oldest runs first"
	}
	return "only the first 1 MiB and last 3 MiB of an attempt are retained"
}

func (m *PageMerger) unreachableReason() string {
	if len(m.Unreachable) == 1 {
		return fmt.Sprintf("node %s is unreachable", m.Unreachable[0])
	}
	return fmt.Sprintf("nodes %s are unreachable", strings.Join(m.Unreachable, ", "))
}

func gap(l AttemptLogLine, from, to int64, reason string) AttemptLogLine {
	l.Number, l.Source, l.Level = to, Gap, 0
	l.Text = fmt.Sprintf("lines %d to %d are missing: %s", from, to, reason)
	if from == to {
		l.Text = fmt.Sprintf("line %d is missing: %s", to, reason)
	}
	return l
}

// End returns a warning line to append to the log, and true, if lines may be missing
// because a node is unreachable or has evicted them.
func (m *PageMerger) End() (l AttemptLogLine, missing bool) {
	l = m.last
	l.Source, l.Level = Gap, 0
	switch {
	case len(m.Unreachable) > 0:
		l.Text = "there may be more lines: " + m.unreachableReason()
	case m.evicted && l.Number == 0:
		l.Text = "lines may have been evicted: " + m.gapReason(0)
	default:
		return l, false
	}
	return l, true
}
