package store

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/tinylib/msgp/msgp"
)

// Digest hashes the whole state canonically: states that have applied the same
// entries have the same digest. Rows that wait to be flushed, and what is derived
// from live rows, do not count.
// Cost: encodes every live record.
func (s *State) Digest() uint64 {
	d := digester{h: xxhash.New(), rest: s.between}
	d.add(&s.meta)
	for _, p := range s.runs.lately.pages {
		d.add(&p.Arrivals)
	}
	for _, id := range slices.SortedFunc(maps.Keys(s.runs.live), RunID.Compare) {
		d.add(s.runs.live[id])
	}
	for _, id := range slices.Sorted(maps.Keys(s.schedules.byID)) {
		d.add(s.schedules.Schedule(id))
	}
	for _, id := range slices.Sorted(maps.Keys(s.schedules.deleted)) {
		d.add(s.schedules.deleted[id])
	}

	for _, c := range s.calendars.Calendars() {
		d.add(c)
	}
	for _, r := range s.sortedRecords() {
		d.add(r)
	}

	for _, q := range slices.Concat(s.queues.Queues(), s.queues.Tenants()) {
		if q.Queue != NewQueue(q.Name) { // a queue merely used is no configuration
			d.add(&q.Queue)
		}
	}

	for _, r := range s.queues.meters.ahead() {
		d.add(r)
	}

	for _, id := range slices.Sorted(maps.Keys(s.sessions.byID)) {
		d.add(s.sessions.byID[id].record())
	}
	for _, key := range slices.Sorted(maps.Keys(s.uniques.byKey)) {
		d.add(s.uniques.byKey[key])
	}
	for _, name := range slices.Sorted(maps.Keys(s.sessions.tasks)) {
		d.bytes([]byte(name))
	}

	keys := slices.SortedFunc(maps.Keys(s.history.segments), func(a, b SegmentKey) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Time, b.Time), cmp.Compare(a.Part, b.Part))
	})
	for _, key := range keys {
		d.add(s.history.segments[key])
	}
	return d.h.Sum64()
}

type digester struct {
	h    *xxhash.Digest
	buf  []byte
	rest func() // see [State.Rest]; may be nil
	n    int    // records
}

func (d *digester) add(rec msgp.Marshaler) {
	if d.n++; d.n%16 == 0 && d.rest != nil {
		d.rest()
	}
	b, err := rec.MarshalMsg(d.buf[:0])
	if err != nil {
		panic("store: encode record: " + err.Error()) // no field of ours can fail
	}
	d.buf = b
	d.bytes(b)
}

// bytes hashes b behind its length, so that no two sequences of records hash
// alike.
func (d *digester) bytes(b []byte) {
	var n [8]byte
	binary.LittleEndian.PutUint64(n[:], uint64(len(b)))
	_, _ = d.h.Write(n[:]) // xxhash never fails
	_, _ = d.h.Write(b)
}
