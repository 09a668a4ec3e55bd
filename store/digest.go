package store

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/tinylib/msgp/msgp"
)

// Digest returns a canonical hash of the state, which is equal on replicas that
// applied the same entries. It excludes unflushed history and derived indexes. It is
// expensive, because it encodes every live record.
//
// It reads evicted payloads back from disk, so eviction does not affect the digest. If
// one is unreadable, the digest differs from that of an intact replica.
func (s *State) Digest() uint64 {
	d := stateHasher{h: xxhash.New(), throttle: s.throttle}
	d.add(&s.meta)
	for _, p := range s.runTable.recent.pages {
		d.add(&p.Arrivals)
	}
	for r := range s.runTable.oldestRuns() {
		loaded := [...]*Run{r}
		if err := s.runTable.eviction.Load(loaded[:]); err != nil {
			d.addBytes([]byte(err.Error()))
		}
		d.add(loaded[0])
	}
	schedules, tombstones := s.scheduleTable.sorted()
	for sc := range s.scheduleTable.each(schedules) {
		d.add(sc)
	}
	for sc := range s.scheduleTable.each(tombstones) {
		d.add(sc)
	}

	for _, c := range s.calendarTable.Calendars() {
		d.add(c)
	}
	for _, r := range s.sortedRecords() {
		d.add(r)
	}

	for _, q := range slices.Concat(s.queueTable.Queues(), s.queueTable.Tenants()) {
		if q.Queue != NewQueue(q.Name) { // unconfigured queues are not replicated state
			d.add(&q.Queue)
		}
	}

	for _, r := range s.queueTable.usage.unexpiredRates() {
		d.add(r)
	}

	for _, id := range slices.Sorted(maps.Keys(s.sessionTable.byID)) {
		d.add(s.sessionTable.byID[id].record())
	}
	for _, key := range slices.Sorted(maps.Keys(s.uniqueKeyTable.byKey)) {
		d.add(s.uniqueKeyTable.byKey[key])
	}
	for _, name := range slices.Sorted(maps.Keys(s.sessionTable.tasks)) {
		d.addBytes([]byte(name))
	}

	for _, key := range slices.SortedFunc(maps.Keys(s.historySegmentTable.segments), SegmentKey.compare) {
		d.add(s.historySegmentTable.segments[key])
	}
	return d.h.Sum64()
}

type stateHasher struct {
	h        *xxhash.Digest
	buf      []byte
	throttle func() // see [State.Rest]; may be nil
	n        int    // records
}

func (d *stateHasher) add(rec msgp.Marshaler) {
	if d.n++; d.n%16 == 0 && d.throttle != nil {
		d.throttle()
	}
	d.buf = mustEncode(rec.MarshalMsg(d.buf[:0]))
	d.addBytes(d.buf)
}

// addBytes hashes b with a length prefix, to keep record boundaries unambiguous.
func (d *stateHasher) addBytes(b []byte) {
	var n [8]byte
	binary.LittleEndian.PutUint64(n[:], uint64(len(b)))
	_, _ = d.h.Write(n[:]) // xxhash never fails
	_, _ = d.h.Write(b)
}
