package boltstore

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/schedtable"
	"github.com/escapement-go/scheduler/store"
)

// maxPagedBytes is the encoded size of the largest schedule in a page. A larger one has its own
// row, since changing a definition rewrites its whole page.
const maxPagedBytes = 4 << 10

// pagesSchedules reports whether changed schedules go to pages.
func (h *databaseHeader) pagesSchedules() bool { return h.meta.Level >= format.SchedulePages.Level() }

// A scheduleWriter stores each schedule either in the page of its number or in a row under
// its ID, never in both. It holds one page at a time, so numbers should ascend.
type scheduleWriter struct {
	w        *stateWriteTransaction
	splitter schedtable.Splitter
	rows     []rowChange // for schedulesBucket

	page               schedtable.StoredPage
	number             uint64 // of page
	loaded             bool
	changed, redefined bool
	values, buf        []byte
}

func (w *stateWriteTransaction) writeSchedules(f *store.Flush) error {
	if len(f.Schedules) == 0 || !w.next.pagesSchedules() && w.currentChecksum(slotsBucket).rows == 0 {
		return putAll(w, schedulesBucket, randomFill, f.Schedules, stringKey)
	}

	type change struct {
		number uint64
		id     string
		sc     *store.Schedule
	}
	p, changes := &scheduleWriter{w: w}, make([]change, 0, len(f.Schedules))
	var removed []string
	for id, sc := range f.Schedules {
		if sc == nil {
			removed = append(removed, id)
		} else {
			changes = append(changes, change{sc.Number, id, sc})
		}
	}
	if err := p.prune(f, removed); err != nil {
		return err
	}

	slices.SortFunc(changes, func(a, b change) int {
		if a.number != b.number {
			return cmp.Compare(a.number, b.number)
		}
		return cmp.Compare(a.id, b.id)
	})
	var row []byte
	for _, c := range changes {
		var err error
		if row, err = c.sc.MarshalMsg(row[:0]); err != nil {
			return err
		}
		switch paged, err := p.put(c.number, c.id, row); {
		case err != nil:
			return err
		case paged:
			p.deleteRow(c.id)
		default:
			p.rows = append(p.rows, rowChange{stringKey(c.id), c.sc})
		}
	}
	return p.finish()
}

// prune removes the schedules with the given IDs, and those whose IDs f gives to other numbers.
// Nothing on disk maps an ID to its number, but f deletes a version of each such number.
func (p *scheduleWriter) prune(f *store.Flush, ids []string) error {
	numbers := make(map[uint64]struct{})
	for key, v := range f.Versions {
		if v == nil {
			numbers[key.Number] = struct{}{}
		}
	}

	missing := len(ids)
	for _, number := range slices.Sorted(maps.Keys(numbers)) {
		if err := p.load(number / schedtable.StoredPageSize); err != nil {
			return err
		}
		rec := &p.page.Records[number%schedtable.StoredPageSize]
		if !rec.Used() || p.removeIfPruned(f, rec) {
			missing--
		}
	}
	for _, id := range ids {
		p.deleteRow(id)
	}
	if missing <= 0 {
		return nil
	}

	// The flush does not come from a state, so search all pages.
	for _, page := range pageNumbers(p.w.tx) {
		if err := p.load(page); err != nil {
			return err
		}
		for i := range p.page.Records {
			p.removeIfPruned(f, &p.page.Records[i])
		}
	}
	return nil
}

func pageNumbers(tx *bbolt.Tx) (numbers []uint64) {
	if b := tx.Bucket([]byte(slotsBucket)); b != nil {
		c := b.Cursor()
		for key, _ := c.First(); len(key) == 8; key, _ = c.Next() {
			numbers = append(numbers, binary.BigEndian.Uint64(key))
		}
	}
	return numbers
}

func (p *scheduleWriter) removeIfPruned(f *store.Flush, rec *schedtable.Record) (removed bool) {
	sc, changed := f.Schedules[string(rec.ID())]
	if !rec.Used() || !changed || sc != nil && sc.Number == rec.Number {
		return false
	}
	p.replace(rec, schedtable.Record{})
	return true
}

// put stores an encoded schedule in its page, or else reports that it needs a row.
func (p *scheduleWriter) put(number uint64, id string, row []byte) (paged bool, err error) {
	if err := p.load(number / schedtable.StoredPageSize); err != nil {
		return false, err
	}
	old := &p.page.Records[number%schedtable.StoredPageSize]
	if old.Used() && string(old.ID()) != id { // a state never repeats a number
		return false, nil
	}

	var rec schedtable.Record
	if number != 0 && len(row) <= maxPagedBytes {
		if rec, p.values, err = p.splitter.Split(p.values, row); err != nil {
			return false, err
		}
	}
	p.replace(old, rec)
	return rec.Used(), nil
}

func (p *scheduleWriter) replace(old *schedtable.Record, rec schedtable.Record) {
	p.redefined = p.redefined || !old.SameDefinition(&rec)
	p.changed = p.changed || p.redefined || old.Slot != rec.Slot
	if count := &p.w.buckets[slotsBucket].sum.runs; old.Used() && !rec.Used() {
		*count--
	} else if !old.Used() && rec.Used() {
		*count++
	}
	*old = rec
}

func (p *scheduleWriter) deleteRow(id string) {
	if p.w.currentChecksum(schedulesBucket).rows > 0 {
		p.rows = append(p.rows, rowChange{key: stringKey(id)})
	}
}

// load makes the page with the given number the current one. Errors: [ErrCorrupt].
func (p *scheduleWriter) load(number uint64) error {
	if p.loaded && p.number == number {
		return nil
	}
	if err := p.save(); err != nil {
		return err
	}

	key := numberKey(number)
	var bodies [2][]byte
	for i, path := range [...]string{definitionsBucket, slotsBucket} {
		b, err := p.w.openBucket(path, appendFill)
		if err == nil {
			bodies[i], err = lookup(b.b, path, key)
		}
		if err != nil {
			return err
		}
	}
	if err := p.page.Decode(number, bodies[0], bodies[1]); err != nil {
		return corruptRow(definitionsBucket, key, err)
	}
	p.number, p.loaded, p.values = number, true, p.values[:0]
	return nil
}

func (p *scheduleWriter) save() error {
	if p.redefined {
		if err := p.saveRow(definitionsBucket, p.page.AppendDefinitions); err != nil {
			return err
		}
	}
	if p.changed {
		if err := p.saveRow(slotsBucket, p.page.AppendSlots); err != nil {
			return err
		}
	}
	p.changed, p.redefined = false, false
	return nil
}

func (p *scheduleWriter) saveRow(path string, appendBody func([]byte) []byte) error {
	b, key := p.w.buckets[path], numberKey(p.number)
	p.buf = appendBody(p.buf[:0])
	if len(p.buf) == 0 {
		return b.delete(key)
	}
	return b.put(key, p.w.rows.newRow(key, p.buf))
}

func (p *scheduleWriter) finish() error {
	if err := p.save(); err != nil || len(p.rows) == 0 {
		return err
	}
	b, err := p.w.openBucket(schedulesBucket, randomFill)
	if err != nil {
		return err
	}
	return p.w.putSorted(b, p.rows)
}
