package store

import (
	"cmp"
	"encoding/binary"
	"iter"
	"slices"
	"sort"

	"github.com/escapement-go/scheduler/internal/format"
)

// An auditRetentionClass is a group of audit log entries with its own retention limit,
// so that a flood of routine or denied requests cannot evict operators' changes.
type auditRetentionClass int

const (
	auditChanges auditRetentionClass = iota // at level 1, all rows
	auditRoutine                            // see [Command.isRoutine]
	auditDenials
)

// auditSpaces lists the [Record] namespaces reserved for audit log entries. A
// single counter numbers the entries in all of them.
var auditSpaces = [...]string{auditChanges: "\x01audit", auditRoutine: "\x01audit-routine", auditDenials: "\x01audit-denials"}

const (
	// maxAuditValue is the size in bytes of the largest signal value in a row. A
	// larger one is omitted, because truncated JSON cannot be redacted.
	maxAuditValue = 2 << 10

	// bulkLookback is how many recent rows are searched for that of a bulk operation.
	bulkLookback = 64
)

type auditLog struct {
	*stateMachineContext
	rows [len(auditSpaces)][]*Record // by class, oldest first, at most MaxChanges each
}

// load adds r if it is an audit log entry, and reports whether it is. Call sort afterward.
func (l *auditLog) load(r *Record) bool {
	class := slices.Index(auditSpaces[:], r.Space)
	if class < 0 {
		return false
	}
	l.rows[class] = append(l.rows[class], r)
	return true
}

func (l *auditLog) sort() {
	for _, rows := range l.rows {
		slices.SortFunc(rows, func(a, b *Record) int { return cmp.Compare(a.Key, b.Key) })
	}
}

// applyAudited applies c and adds it to the audit log if it changed anything, which
// is detected by whether it emitted an event.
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
	mayKeepPlace := c.Kind == KindRetryNow && format.RetryKeepsPlace.Open(s) // its caller counts it as retried
	hasNoEvent := c.Kind == KindRefused || c.endsMarks() || mayKeepPlace
	if res.Code != OK || len(s.events) == events && !hasNoEvent {
		return res
	}
	if c.Kind == KindDeleteRuns && c.DeleteRuns.Runs[0].IsPage { // part of a purge, which has its own entry
		return res
	}

	n := c.auditEntry()
	n.Author, n.At, n.Index = *c.By, s.meta.Wall, s.meta.Index
	if c.Queue != nil {
		n.Detail = queue.describeChanges(&s.queueTable.peek(c.Queue.Name).Queue)
	}
	if !s.AtLevel(Level2) {
		s.audit.addLevel1(n)
		return res
	}

	switch {
	case c.Kind == KindEnqueue && res.Runs != nil:
		n.Target = cmp.Or(res.Runs[0], c.Enqueue.Runs[0].ID).String()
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

// isRoutine reports whether the audit log should treat c as ordinary application
// traffic rather than an operator's change. That is the case if c acts on
// individual runs or on a schedule that the application manages, and has no note,
// operator's address or bulk operation ID.
func (c *Command) isRoutine() bool {
	onRuns := c.Run != nil || c.Enqueue != nil || c.Signal != nil || c.RunNow != nil || c.Reschedule != nil
	application := Author{Name: c.By.Name}
	if c.By.Remote {
		application.From, application.Remote = c.By.From, true
	}
	return (onRuns || c.Guard != nil) && *c.By == application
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

// add records change n in the audit log and emits an event for it. routine marks an
// application's ordinary call, such as an enqueue. Those go in their own list, so that
// they cannot push out operators' changes. Non-routine changes can share an entry if
// they belong to one bulk operation or are repeated denials on one target.
func (l *auditLog) add(n Change, routine bool) {
	l.emit(Event{Kind: EventChanged, Change: &n})
	if routine {
		l.append(auditRoutine, &n)
		return
	}

	class, bulk, lookback := auditChanges, n.Author.Operation != 0, 0
	switch {
	case n.Refused:
		class, lookback = auditDenials, 1
	case bulk:
		lookback = bulkLookback
	}
	row, rows := n, l.rows[class]
	for i := len(rows) - 1; i >= max(len(rows)-lookback, 0); i-- {
		earlier := rows[i].decodeChange()
		if bulk && n.Author == earlier.Author && n.Action == earlier.Action || n.Refused && n.Target == earlier.Target && n.canMergeInto(&earlier) {
			l.mergeEarlier(class, &row, &earlier, i)
			break
		}
	}
	l.append(class, &row)
}

// addLevel1 is [auditLog.add] for clusters on the oldest data format, [Level1]. If an
// author quickly repeats an action, even on a different object, the two can share one
// entry. For compatibility, this behavior must not change.
func (l *auditLog) addLevel1(n Change) {
	if i := len(l.rows[auditChanges]) - 1; i >= 0 {
		if earlier := l.rows[auditChanges][i].decodeChange(); n.canMergeInto(&earlier) {
			l.mergeEarlier(auditChanges, &n, &earlier, i)
		}
	}
	l.append(auditChanges, &n)
	l.emit(Event{Kind: EventChanged, Change: &n})
}

// mergeEarlier folds the audit entry earlier into n, then deletes it from l.rows[class],
// where its index is i.
func (l *auditLog) mergeEarlier(class auditRetentionClass, n, earlier *Change, i int) {
	n.Target, n.Detail, n.At, n.Until, n.Count = earlier.Target, earlier.Detail, earlier.At, n.At, earlier.Count+n.Count
	l.dirty.Records[l.rows[class][i].ID()] = nil
	l.rows[class] = slices.Delete(l.rows[class], i, i+1)
}

func (l *auditLog) append(class auditRetentionClass, n *Change) {
	data := slices.Clone(mustEncode(n.MarshalMsg(nil))) // MarshalMsg reserves about twice the size
	key := binary.BigEndian.AppendUint64(nil, l.nextKey())
	row := &Record{Space: auditSpaces[class], Key: string(key), Version: l.meta.Index, Changed: l.meta.Wall, Data: data}
	l.dirty.Records[row.ID()] = row

	rows := &l.rows[class]
	if *rows = append(*rows, row); len(*rows) > MaxChanges {
		l.dirty.Records[(*rows)[0].ID()] = nil
		(*rows)[0] = nil // the array would keep it in memory
		*rows = (*rows)[1:]
	}
}

// Changes yields the audit log entries written after the given log index, oldest first.
func (s *State) Changes(after uint64) iter.Seq[Change] {
	recent := s.audit.rows
	for class, rows := range recent { // copies, because merging deletes rows
		recent[class] = slices.Clone(rows[sort.Search(len(rows), func(i int) bool { return rows[i].Version > after }):])
	}

	return func(yield func(Change) bool) {
		for rest := recent; ; {
			oldest := -1
			for class, rows := range rest {
				if len(rows) > 0 && (oldest < 0 || rows[0].Key < rest[oldest][0].Key) {
					oldest = class
				}
			}
			if oldest < 0 || !yield(rest[oldest][0].decodeChange()) {
				return
			}
			rest[oldest] = rest[oldest][1:]
		}
	}
}

func (l *auditLog) nextKey() (key uint64) {
	for _, rows := range l.rows {
		if len(rows) > 0 {
			key = max(key, binary.BigEndian.Uint64([]byte(rows[len(rows)-1].Key))+1)
		}
	}
	return key
}
