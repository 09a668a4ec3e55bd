package store

import (
	"bytes"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/schedtable"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/threshold"
)

func selectSchedules(st *State, query *ScheduleQuery, operation [16]byte) storebridge.ScheduleSelection[State, ScheduleRef] {
	s := &scheduleSelection{undo: query == nil, operation: operation, newest: st.Meta().Schedule}
	if query != nil {
		s.query = *query
	}
	s.byNumber = s.isLarge(st.scheduleTable)
	return s
}

// maxSelectedByID is the number of candidates up to which a selection always uses the indexes.
var maxSelectedByID = threshold.New(8192, 1)

// scanAdvantage is about how many schedules a scan skips in the time that it takes to rewrite
// a page for the sake of one.
const scanAdvantage = 512

// A scheduleSelection implements [storebridge.ScheduleSelection]. It holds no slots, because
// those change when a snapshot is installed.
type scheduleSelection struct {
	query     ScheduleQuery // After advances unless byNumber is set
	undo      bool          // operation replaces the conditions of query
	operation RunID
	newest    uint64 // the highest schedule number at the start

	byNumber bool
	number   uint64 // the next to examine
}

// isLarge reports whether the indexes hold so many candidates that a scan of the table pays off.
func (s *scheduleSelection) isLarge(t *scheduleTable) bool {
	limit := max(maxSelectedByID.Get(), t.size/scanAdvantage)
	if s.undo {
		return t.byOperation[s.operation].Len() > limit
	}

	q, prefix := &s.query, []byte(s.query.Prefix)
	for ref := range t.slots.Union(max(q.Prefix, q.After+"\x00"), t.candidates(q)...) {
		if !bytes.HasPrefix(t.slots.ID(ref), prefix) {
			break
		}
		if limit == 0 {
			return true
		}
		limit--
	}
	return false
}

func (s *scheduleSelection) NextPage(st *State) (page []ScheduleRef, more bool) {
	switch t := st.scheduleTable; {
	case s.byNumber:
		page = s.scan(t)
		more = s.number <= s.newest
	case s.undo:
		page = t.OperationPage(s.operation, s.query.After)
		more = len(page) > 0
		if more {
			s.ResumeAfter(page[len(page)-1])
		}
	default:
		page, s.query.After = t.SchedulePage(&s.query)
		more = s.query.After != ""
	}
	return slices.DeleteFunc(page, func(r ScheduleRef) bool { return r.rec.Number > s.newest }), more
}

func (s *scheduleSelection) ResumeAfter(r ScheduleRef) {
	if s.byNumber {
		s.number = r.rec.Number + 1
	} else {
		s.query.After = r.id
	}
}

// scan returns the matches among the next numbers.
func (s *scheduleSelection) scan(t *scheduleTable) (page []ScheduleRef) {
	from := s.number
	s.number += uint64(schedulePageSize.Get())
	for ref := range t.slots.Between(from, s.number) {
		if !s.matches(t, ref) {
			continue
		}
		if page == nil {
			page = make([]ScheduleRef, 0, s.number-from)
		}
		page = append(page, t.refOrRestorable(ref))
	}
	return page
}

func (s *scheduleSelection) matches(t *scheduleTable, ref schedtable.Ref) bool {
	if s.undo {
		e := t.entry(ref)
		return e.operation() == s.operation
	}
	q, id := &s.query, string(t.slots.ID(ref))
	return !t.deleted.Has(ref) && id > q.After && strings.HasPrefix(id, q.Prefix) && t.matches(q, ref, id)
}
