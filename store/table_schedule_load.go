package store

import (
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/internal/schedtable"
)

// A scheduleLoader fills an empty table from an [Image].
type scheduleLoader struct {
	*scheduleTable
	buf  []byte
	page uint64 // of the last packed schedule
}

func (t *scheduleTable) load(img *Image) (err error) {
	l := &scheduleLoader{scheduleTable: t}
	if img.scanSchedules != nil {
		err = img.scanSchedules(l.addRow, l.addPacked)
	} else {
		err = img.Schedules(l.addRow)
	}
	if err != nil {
		return err
	}
	t.slots.Tidy()
	t.buildIndexes()
	return nil
}

// A scheduleClass is what determines a schedule's indexes, apart from its tenant.
type scheduleClass struct {
	keys      scheduleKeys
	operation RunID
	failing   bool
}

// A classIndexes holds the sets that all schedules of a class are in.
type classIndexes struct {
	scheduleClass
	sets []*schedtable.Set
}

// buildIndexes fills the empty ordered indexes. Sorting once is much faster than inserting
// each schedule into each of them. It finds their sets beforehand, in the order of the slots,
// because reading slots in the order of their IDs misses the CPU's cache every time.
func (t *scheduleTable) buildIndexes() {
	type membership struct {
		class  *classIndexes
		tenant *schedtable.Set // nil for a tombstone
	}
	members := make([]membership, t.slots.Pages()*schedtable.PageSize)
	classes := make(map[scheduleClass]*classIndexes)
	for ref := range t.slots.All() {
		e := t.entry(ref)
		t.byKeepUntil.set(ref, &e, true)
		t.indexRestorable(ref, nil, e.bulkDeletion())
		class := scheduleClass{keys: e.keys(), operation: e.operation()}
		if class.keys.exists {
			members[ref].tenant = t.index.byTenant.ensure(class.keys.Tenant)
			class.keys.Tenant, class.failing = "", e.rec.Failing > 0
		}

		indexes := classes[class]
		if indexes == nil {
			indexes = t.indexesOf(class)
			classes[class] = indexes
		}
		members[ref].class = indexes
	}

	for ref := range t.slots.Sorted() {
		m := members[ref]
		for _, set := range m.class.sets {
			set.Append(ref)
		}
		if m.tenant != nil {
			m.tenant.Append(ref)
		}
		if m.class.failing {
			t.attention.Changed(ref, m.class.keys.Task, m.class.keys.Task)
		}
	}
}

func (t *scheduleTable) indexesOf(class scheduleClass) *classIndexes {
	sets := t.index.ensureSets(class.keys)
	if !class.operation.IsZero() {
		sets = append(sets, t.byOperation.ensure(class.operation))
	}
	return &classIndexes{class, sets}
}

// addRow adds an encoded schedule, which it validates by decoding it.
func (l *scheduleLoader) addRow(row []byte) error {
	rec, buf, err := l.splitter.Split(l.buf[:0], row)
	if err != nil {
		return fmt.Errorf("%w: schedule: %w", ErrFormat, err)
	}
	l.buf = buf
	return l.add(&rec, false)
}

func (l *scheduleLoader) addPacked(rec *schedtable.Record) error {
	if page := rec.Number / schedtable.PageSize; page != l.page {
		l.page = page
		l.slots.Tidy()
	}
	return l.add(rec, true)
}

// add decodes the schedule unless it is trusted and its template is known to be plain.
func (l *scheduleLoader) add(rec *schedtable.Record, trusted bool) error {
	ref, stored, err := l.slots.Load(rec)
	var template *scheduleTemplate
	if err == nil {
		template, err = l.derive(stored, rec)
	}
	if err != nil {
		return fmt.Errorf("%w: schedule %q: %w", ErrFormat, rec.ID(), err)
	}
	sameKind := (rec.Deleted() != 0) == (template.flags&schedtable.Deleted != 0)
	if trusted && template.plain && sameKind {
		l.addPlain(ref, rec, template.flags)
		return nil
	}

	sc, err := template.decode(rec)
	if err == nil && sc.Spec == nil && sc.Deleted == 0 {
		err = errors.New("it has no run options")
	}
	if err != nil {
		return fmt.Errorf("%w: schedule %q: %w", ErrFormat, rec.ID(), err)
	}
	template.operation, template.keepUntil = sc.operation(), sc.KeepUntil
	if trusted && sc.plain(rec) {
		template.plain, template.flags = true, sc.flags()&^schedtable.Live
	}
	l.addDecoded(ref, rec, sc)
	return nil
}

// plain reports whether rec, the packed form of sc, has everything that the table needs to
// know in its slot, its decided spans and its template. That then holds for all its template's users.
func (sc *Schedule) plain(rec *schedtable.Record) bool {
	liveInSlot := len(sc.Live) == 0 || rec.Live != RunID{}
	return liveInSlot && sc.packable() && len(sc.Loose) == 0 && sc.Other == nil &&
		len(sc.Trigger.After) == 0 && len(sc.Trigger.Except) == 0
}

func (l *scheduleLoader) addPlain(ref schedtable.Ref, rec *schedtable.Record, flags schedtable.Flags) {
	if rec.Live != (RunID{}) {
		flags |= schedtable.Live
	}
	l.update(ref, rec.Created, &rec.Slot, flags)

	var last int64
	for from, to := range rec.Spans() {
		if (Span{from, to}).hasTicks() {
			last = max(last, to)
		}
	}
	if flags&schedtable.Deleted == 0 && last != 0 && last != rec.Done { // as in mayHaveLapsed
		l.attention.MayHaveLapsed(ref)
	}
}

func (l *scheduleLoader) addDecoded(ref schedtable.Ref, rec *schedtable.Record, sc *Schedule) {
	flags := sc.flags()
	if !sc.packable() {
		if sc.Spec != nil {
			sc.Spec = l.specs.share(sc.Spec)
		}
		if sc.Canary != nil {
			sc.Canary.Spec = l.specs.internSpec(sc.Canary.Spec)
		}
		l.decoded[ref], flags = sc, flags|schedtable.Decoded
	}
	l.update(ref, rec.Created, &rec.Slot, flags)
	l.indexDependencies(sc)
	l.olderRuns.Set(ref, sc.HasOlderRun)
	if sc.Deleted == 0 && sc.mayHaveLapsed() {
		l.attention.MayHaveLapsed(ref)
	}
}
