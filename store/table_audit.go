package store

import (
	"cmp"
	"encoding/binary"
	"iter"
	"slices"
	"sort"
)

// Audit rows are stored as records, in spaces that no tool can name. Their keys
// are one sequence across both spaces.
const (
	auditSpace        = "\x01audit"
	routineAuditSpace = "\x01audit-routine" // level 2, see [Command.isRoutine]
)

const (
	// maxAuditValue is the size in bytes of the largest signal value in a row. A
	// larger one is omitted, because truncated JSON cannot be redacted.
	maxAuditValue = 2 << 10

	// bulkLookback is how many recent rows are searched for that of a bulk operation.
	bulkLookback = 64
)

// auditLog records who changed what. Routine rows have their own limit, so that an
// application that cancels or signals many runs cannot evict operators' changes.
type auditLog struct {
	*base
	rows, routine []*Record // oldest first, at most MaxChanges each
}

// load adds a stored record and reports whether it is an audit row. Call sort
// after the last one.
func (s *auditLog) load(r *Record) bool {
	if r.Space != auditSpace && r.Space != routineAuditSpace {
		return false
	}
	rows := s.space(r.Space)
	*rows = append(*rows, r)
	return true
}

func (s *auditLog) sort() {
	slices.SortFunc(s.rows, compareKeys)
	slices.SortFunc(s.routine, compareKeys)
}

func (s *auditLog) space(name string) *[]*Record {
	if name == routineAuditSpace {
		return &s.routine
	}
	return &s.rows
}

// applyAudited applies a command that has an author, and records it if it changed
// something, which is the case if it emitted an event.
func (s *State) applyAudited(c *Command) Result {
	var queue Queue
	var recipient *Run
	switch {
	case c.Queue != nil:
		queue = s.queueTable.peek(c.Queue.Name).Queue
	case c.Signal != nil:
		recipient = s.LiveRun(c.Signal.Run) // the signal may finish it
	}

	events := len(s.events)
	res := s.execute(c)
	if res.Code != OK || len(s.events) == events && c.Kind != KindRefused {
		return res
	}

	n := c.change()
	n.Author, n.At, n.Index = *c.By, s.meta.Wall, s.meta.Index
	if c.Queue != nil {
		n.Detail = queue.difference(&s.queueTable.peek(c.Queue.Name).Queue)
	}
	if !s.AtLevel(Level2) {
		s.audit.addLevel1(n)
		return res
	}

	switch {
	case c.Kind == KindSignal:
		n.setSignal(&c.Signal.Signal, recipient)
	case c.Kind == KindEnqueue && c.Enqueue.Signal != nil:
		n.setSignal(c.Enqueue.Signal, s.LiveRun(c.Enqueue.Runs[0].ID))
	case c.Kind == KindPutSchedule:
		n.Author.Note = cmp.Or(n.Author.Note, c.Schedule.Note)
	}
	s.audit.add(n, c.isRoutine())
	return res
}

// isRoutine reports whether c acts on single runs and shows no sign of an operator:
// no note, client address or bulk operation.
func (c *Command) isRoutine() bool {
	onRuns := c.Run != nil || c.Enqueue != nil || c.Signal != nil || c.RunNow != nil
	return onRuns && *c.By == Author{Name: c.By.Name}
}

func (n *Change) setSignal(signal *Signal, to *Run) {
	n.Detail = signal.Name
	if n.ValueOmitted = to == nil || len(signal.Value) > maxAuditValue; n.ValueOmitted {
		return
	}
	n.Value, n.Task, n.Queue, n.Tenant = string(signal.Value), to.Spec.Task, to.Spec.Queue, to.Spec.Tenant
	if to.More != nil {
		n.Schedule = to.More.Schedule
	}
}

// add records a change. Only the changes of one bulk operation, and repeated
// denials for one target, share a row. The journal gets each change unmerged.
func (s *auditLog) add(n Change, routine bool) {
	s.emit(Event{Kind: EventChanged, Change: &n})
	if routine {
		s.append(routineAuditSpace, &n)
		return
	}

	bulk, lookback := n.Author.Operation != 0, 1
	if bulk {
		lookback = bulkLookback
	}
	row := n
	for i := len(s.rows) - 1; i >= max(len(s.rows)-lookback, 0); i-- {
		earlier := s.rows[i].change()
		if bulk && n.Author == earlier.Author && n.Action == earlier.Action || n.Refused && n.Target == earlier.Target && n.continues(&earlier) {
			s.absorb(&row, &earlier, i)
			break
		}
	}
	s.append(auditSpace, &row)
}

// addLevel1 is the frozen behavior of level 1, which merges changes to different
// targets.
func (s *auditLog) addLevel1(n Change) {
	if i := len(s.rows) - 1; i >= 0 {
		if earlier := s.rows[i].change(); n.continues(&earlier) {
			s.absorb(&n, &earlier, i)
		}
	}
	s.append(auditSpace, &n)
	s.emit(Event{Kind: EventChanged, Change: &n})
}

// absorb merges earlier, which is row i, into n and deletes that row.
func (s *auditLog) absorb(n, earlier *Change, i int) {
	n.Target, n.Detail, n.At, n.Until, n.Count = earlier.Target, earlier.Detail, earlier.At, n.At, earlier.Count+n.Count
	s.dirty.Records[s.rows[i].ID()] = nil
	s.rows = slices.Delete(s.rows, i, i+1)
}

func (s *auditLog) append(space string, n *Change) {
	data, err := n.MarshalMsg(nil)
	if err != nil {
		panic("store: encode change: " + err.Error()) // no field can fail to encode
	}
	key := binary.BigEndian.AppendUint64(nil, max(nextAuditKey(s.rows), nextAuditKey(s.routine)))
	row := &Record{Space: space, Key: string(key), Version: s.meta.Index, Changed: s.meta.Wall, Data: data}
	s.dirty.Records[row.ID()] = row

	rows := s.space(space)
	if *rows = append(*rows, row); len(*rows) > MaxChanges {
		s.dirty.Records[(*rows)[0].ID()] = nil
		*rows = (*rows)[1:]
	}
}

// Changes yields the audit rows last changed after a log index, oldest first.
func (s *State) Changes(after uint64) iter.Seq[Change] {
	since := func(rows []*Record) []*Record { // a copy, because merging deletes rows
		return slices.Clone(rows[sort.Search(len(rows), func(i int) bool { return rows[i].Version > after }):])
	}
	rows, routine := since(s.audit.rows), since(s.audit.routine)

	return func(yield func(Change) bool) {
		for a, b := rows, routine; len(a)+len(b) > 0; a = a[1:] {
			if len(a) == 0 || len(b) > 0 && b[0].Key < a[0].Key {
				a, b = b, a
			}
			if !yield(a[0].change()) {
				return
			}
		}
	}
}

func nextAuditKey(rows []*Record) uint64 {
	if len(rows) == 0 {
		return 0
	}
	return binary.BigEndian.Uint64([]byte(rows[len(rows)-1].Key)) + 1
}

func compareKeys(a, b *Record) int { return cmp.Compare(a.Key, b.Key) }
