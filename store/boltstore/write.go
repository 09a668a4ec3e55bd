package boltstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// How full bbolt leaves a page that it splits. Ascending keys need no room for inserts.
const (
	appendFill = 0.95
	randomFill = 0.5
)

// writeRuns writes the changed runs in ID order. Finished ones go to the history.
func (w *stateWriteTransaction) writeRuns(f *store.Flush) error {
	changes := runChangesByBucket{byPath: make(map[string]*bucketRunChanges)}
	live := changes.forPath(runsBucket)
	for _, c := range sortedRuns(w.withMoved(f.Runs)) {
		switch {
		case c.Run != nil && !c.Final:
			live.add(runChange{&c.ID, c.Run})
		case c.Gone:
			live.add(runChange{&c.ID, nil})
		}
		if before, had := obsoleteRow(c); had {
			if to := changes.forSegment(before); len(to.list) > 0 || bucketAt(w.tx, to.path) != nil { // unless it was dropped
				to.add(runChange{&c.ID, nil})
			}
		}
		if c.Run != nil && c.Final {
			changes.forSegment(c.Segment).add(runChange{&c.ID, c.Run})
		}
	}

	for _, c := range live.list {
		if hour := hourOf(keyTime(c.id[:])); len(w.changedHours) == 0 || w.changedHours[len(w.changedHours)-1] != hour {
			w.changedHours = append(w.changedHours, hour)
		}
	}

	p := &runBlockUpdater{rows: w.rows, specs: make(map[*store.Spec][]byte)}
	for _, path := range slices.Sorted(maps.Keys(changes.byPath)) {
		list := changes.byPath[path].list
		if len(list) == 0 {
			continue
		}
		if err := w.supersedeSealed(path, list, deletesOrReplaces); err != nil {
			return err
		}
		t, err := w.openBucket(path, appendFill)
		if err != nil {
			return err
		}

		w.bursts.seal(path, list, p)
		had := t.sum.runs
		if err := p.apply(t, path, list); err != nil {
			return err
		}
		if t.sum.runs-had == uint64(len(list)) {
			w.added[path] = list
		}
	}
	return w.bursts.list(w)
}

type bucketRunChanges struct {
	path string
	list []runChange
}

func (r *bucketRunChanges) add(c runChange) {
	if n := len(r.list); n > 0 && *r.list[n-1].id == *c.id { // the last change wins
		r.list[n-1] = c
		return
	}
	if len(r.list) == cap(r.list) {
		r.list = slices.Grow(r.list, len(r.list)) // append would copy a large slice four times as often
	}
	r.list = append(r.list, c)
}

// runChangesByBucket groups changed runs by destination bucket. It caches the last
// history bucket, which most finished runs share.
type runChangesByBucket struct {
	byPath map[string]*bucketRunChanges
	last   store.SegmentKey
	recent *bucketRunChanges // changes of last, or nil
}

func (b *runChangesByBucket) forPath(path string) *bucketRunChanges {
	r := b.byPath[path]
	if r == nil {
		r = &bucketRunChanges{path: path}
		b.byPath[path] = r
	}
	return r
}

func (b *runChangesByBucket) forSegment(k store.SegmentKey) *bucketRunChanges {
	if b.recent == nil || b.last != k {
		b.last, b.recent = k, b.forPath(segmentPath(k))
	}
	return b.recent
}

func sortedRuns(runs []store.ChangedRun) []*store.ChangedRun {
	type sortKey struct { // integers compare faster and without indirection
		high, low uint64
		at        int
	}
	keys := make([]sortKey, len(runs))
	for i := range runs {
		id := &runs[i].ID
		keys[i] = sortKey{binary.BigEndian.Uint64(id[:8]), binary.BigEndian.Uint64(id[8:]), i}
	}
	slices.SortFunc(keys, func(a, b sortKey) int {
		return cmp.Or(cmp.Compare(a.high, b.high), cmp.Compare(a.low, b.low), cmp.Compare(a.at, b.at))
	})

	sorted := make([]*store.ChangedRun, len(runs))
	for i, p := range keys {
		sorted[i] = &runs[p.at]
	}
	return sorted
}

// writeRecords writes schedules, queues, sessions and all other current state except runs.
func (w *stateWriteTransaction) writeRecords(f *store.Flush) error {
	err := cmp.Or(
		w.writeSchedules(f),
		putAll(w, queuesBucket, randomFill, f.Queues, stringKey),
		putAll(w, sessionsBucket, randomFill, f.Sessions, numberKey),
		putAll(w, uniquesBucket, randomFill, f.Uniques, stringKey),
		putAll(w, pacesBucket, randomFill, f.Paces, stringKey),
		putAll(w, calendarsBucket, randomFill, f.Calendars, stringKey),
		putAll(w, recordsBucket, randomFill, f.Records, stringKey),
		putAll(w, versionsBucket, appendFill, f.Versions, versionKey),
		putAll(w, segmentsBucket, randomFill, f.Segments, segmentKey),
		putAll(w, arrivalsBucket, appendFill, f.Arrivals, numberKey),
	)
	if err != nil || len(f.Tasks) == 0 {
		return err
	}

	t, err := w.openBucket(tasksBucket, randomFill)
	if err != nil {
		return err
	}
	for _, name := range f.Tasks {
		key := stringKey(name)
		if err := t.put(key, w.rows.newRow(key, []byte(name))); err != nil {
			return err
		}
	}
	return nil
}

func putAll[K comparable, R any, P interface {
	*R
	sizedMarshaler
}](w *stateWriteTransaction, path string, fill float64, recs map[K]P, key func(K) []byte) error {
	if len(recs) == 0 {
		return nil
	}
	t, err := w.openBucket(path, fill)
	if err != nil {
		return err
	}

	rows := make([]rowChange, 0, len(recs))
	for k, rec := range recs {
		row := rowChange{key: key(k)}
		if rec != nil {
			row.rec = rec
		}
		rows = append(rows, row)
	}
	return w.putSorted(t, rows)
}

type rowChange struct {
	key []byte
	rec sizedMarshaler
}

// putSorted applies the changes to t in key order. It is separate from the generic
// putAll so that it is compiled only once.
func (w *stateWriteTransaction) putSorted(t *checksummedBucket, rows []rowChange) error {
	slices.SortFunc(rows, func(a, b rowChange) int { return bytes.Compare(a.key, b.key) })
	for _, r := range rows {
		if r.rec == nil {
			if err := t.delete(r.key); err != nil {
				return err
			}
			continue
		}
		row, err := w.rows.encode(r.key, r.rec)
		if err != nil {
			return err
		}
		if err := t.put(r.key, row); err != nil {
			return err
		}
	}
	return nil
}

// writeTicks writes schedule tick outcomes in key order. For equal keys the last one wins.
func (w *stateWriteTransaction) writeTicks(f *store.Flush) error {
	order := make([]int, len(f.Ticks))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(i, j int) int {
		a, b := &f.Ticks[i], &f.Ticks[j]
		switch {
		case a.Segment != b.Segment:
			return cmp.Or(cmp.Compare(a.Segment.Time, b.Segment.Time), cmp.Compare(a.Segment.Part, b.Segment.Part))
		case a.Tick.Schedule != b.Tick.Schedule:
			return cmp.Compare(a.Tick.Schedule, b.Tick.Schedule)
		case a.Tick.To != b.Tick.To:
			return cmp.Compare(a.Tick.To, b.Tick.To)
		}
		return i - j
	})

	var t *checksummedBucket
	var segment store.SegmentKey // of t
	for _, i := range order {
		r := &f.Ticks[i]
		if t == nil || r.Segment != segment {
			var err error
			if t, err = w.openBucket(segmentPath(r.Segment), appendFill); err != nil {
				return err
			}
			segment = r.Segment
		}

		key := tickKey(r.Tick.Schedule, r.Tick.To, r.Tick.Backfill)
		row, err := w.rows.encode(key[:], &r.Tick)
		if err != nil {
			return err
		}
		if err := t.put(key[:], row); err != nil {
			return err
		}
	}
	return nil
}

// currentChecksum returns a bucket's checksum, including this transaction's changes.
func (w *stateWriteTransaction) currentChecksum(path string) bucketChecksum {
	if t, used := w.buckets[path]; used {
		if t == nil {
			return bucketChecksum{}
		}
		return t.sum
	}
	return w.oldSums[path]
}
