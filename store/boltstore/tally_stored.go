package boltstore

import (
	"encoding/binary"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// append encodes the run counts of a sealed file, which state.db stores so that counting reads
// no file. There is one section for each entry of [storedGroupings], prefixed by its length in
// bytes as a uvarint. [appendTally] defines the contents of a section. A length of 0 means that
// there were too many groups to save.
func (c *finishedRunCounts) append(b []byte) []byte {
	for _, by := range storedGroupings {
		base := c.base[baseGroupingIndex(by)]
		if base == nil {
			b = append(b, 0)
			continue
		}
		encoded := appendTally(nil, rollUp(base, by))
		b = binary.AppendUvarint(b, uint64(len(encoded)))
		b = append(b, encoded...)
	}
	return b
}

// storedGroupings lists the ways in which run counts are grouped on disk, for example
// one count per state and tenant. A query reads the first entry that has all the
// fields it needs. Entries with few fields come first, so common queries decode less.
var storedGroupings = [...]store.Field{
	store.ByState | store.ByTask | store.ByQueue,
	store.ByState | store.ByTenant,
	store.ByState | store.ByCause,
	baseGroupings[1],
	baseGroupings[0],
}

func rollUp(all store.Tally, by store.Field) store.Tally {
	t := make(store.Tally)
	for g, n := range all {
		t.Of(by.Of(g)).Merge(n)
	}
	return t
}

// appendTally appends the encoding of t to b. All integers are uvarints:
//
//	names      count, then the length and bytes of each
//	groups     count, then for each: time; name indexes of task, queue and tenant;
//	           state; cause; runs; bin count; per bin, delta and runs
//	failures   to the end, for each group with failed attempts: group index;
//	           failed attempts; runs that ever failed (since [store.Level2])
func appendTally(b []byte, t store.Tally) []byte {
	numbers := make(map[string]uint64)
	var names, groups, failures []byte
	number := func(name string) uint64 {
		n, known := numbers[name]
		if !known {
			n = uint64(len(numbers))
			numbers[name] = n
			names = append(binary.AppendUvarint(names, uint64(len(name))), name...)
		}
		return n
	}

	index := uint64(0)
	for g, c := range t {
		if c.FailedAttempts > 0 {
			for _, n := range [...]uint64{index, uint64(c.FailedAttempts), uint64(c.EverFailed)} {
				failures = binary.AppendUvarint(failures, n)
			}
		}
		index++

		for _, n := range [...]uint64{
			uint64(g.Time), number(g.Task), number(g.Queue), number(g.Tenant), uint64(g.State), uint64(g.Cause), uint64(c.N), uint64(len(c.Took)),
		} {
			groups = binary.AppendUvarint(groups, n)
		}
		last := uint16(0)
		for _, bin := range c.Took {
			groups = binary.AppendUvarint(groups, uint64(bin.At-last))
			groups = binary.AppendUvarint(groups, uint64(bin.N))
			last = bin.At
		}
	}

	b = append(binary.AppendUvarint(b, uint64(len(numbers))), names...)
	b = append(binary.AppendUvarint(b, uint64(len(t))), groups...)
	return append(b, failures...)
}

// sealedTally returns the counts of f's current runs, grouped by the fields in by. It returns
// nil if they must be counted by a scan.
func (s *runScanner) sealedTally(tx *bbolt.Tx, f *sealedFile, by store.Field) store.Tally {
	// A file's tombstones only grow.
	path, version := sealedBucket+"/"+string(f.key()), bucketChecksum{rows: uint64(f.numTombstones())}
	if t, known := s.tallies.get(path, version, by); known {
		return t
	}

	s.blocks++
	t := readStoredTally(tx, f, by)
	if t == nil {
		return nil
	}
	for id := range slices.Chunk(f.tombstones, idSize) {
		packed, err := s.files.findStored(f, id)
		if err != nil {
			return nil
		}
		if s.blocks++; packed == nil {
			continue
		}
		r, err := s.reader.read(sealedBucket, packed)
		if err != nil {
			return nil
		}
		if !r.Spec.IsStreamPage() { // pages were never counted
			t.Of(by.GroupOf(r, 0, 0)).AddRun(-1, r)
		}
	}
	s.tallies.putStored(path, version, by, t)
	return t
}

// readStoredTally returns the counts of all runs stored in f, grouped by the fields in by. It
// returns nil if they are missing or corrupt, or had too many groups to save.
func readStoredTally(tx *bbolt.Tx, f *sealedFile, by store.Field) store.Tally {
	body, _ := lookup(tx.Bucket([]byte(countsBucket)), countsBucket, numberKey(f.id.serial))
	r := fieldReader{rest: body}
	for _, fields := range storedGroupings {
		if encoded := r.bytes(); by&^fields == 0 {
			if t, ok := decodeTally(encoded, by); ok {
				return t
			}
			break
		}
	}
	return nil
}

func decodeTally(b []byte, by store.Field) (t store.Tally, ok bool) {
	r := fieldReader{rest: b}
	names := make([]string, min(r.uvarint(), uint64(len(b))))
	for i := range names {
		names[i] = string(r.bytes())
	}
	name := func() string {
		n := r.uvarint()
		if n >= uint64(len(names)) {
			r.malformed = true
			return ""
		}
		return names[n]
	}

	t = make(store.Tally)
	var durations store.Histogram
	var counters []*store.Counted // by group index
	for remaining := r.uvarint(); remaining > 0 && !r.malformed; remaining-- {
		g := store.Group{Time: int64(r.uvarint()), Task: name(), Queue: name(), Tenant: name(), State: store.RunState(r.uvarint()), Cause: store.Cause(r.uvarint())}
		n, bins, at := int64(r.uvarint()), r.uvarint(), uint16(0)
		durations = durations[:0]
		for ; bins > 0 && !r.malformed; bins-- {
			at += uint16(r.uvarint())
			durations = append(durations, store.Bin{At: at, N: int64(r.uvarint())})
		}
		c := t.Of(by.Of(g))
		c.Merge(&store.Counted{N: n, Took: durations})
		counters = append(counters, c)
	}

	for len(r.rest) > 0 && !r.malformed {
		index := r.uvarint()
		if index >= uint64(len(counters)) {
			return nil, false
		}
		counters[index].Merge(&store.Counted{FailedAttempts: int64(r.uvarint()), EverFailed: int64(r.uvarint())})
	}
	return t, !r.malformed
}
