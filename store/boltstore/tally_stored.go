package boltstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"runtime"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// settleTime is the time without writes after which a history bucket is settled:
// its run counts and filter index are then persisted.
var settleTime = 10 * time.Minute // lowered by tests

// maxTallyChecks limits the buckets that persistTallies visits per commit.
const maxTallyChecks = 16

// persistTallies saves the run counts and Bloom filters of history buckets with no
// recent writes, so that the first query after a restart need not scan them.
//
// To limit its cost, a commit counts about as many runs as it wrote, or one whole
// bucket. Buckets are visited round-robin, so changed ones are eventually recounted.
//
// The saved values are only a cache. Each records its bucket's checksum, and
// readers fall back to scanning if one is stale, missing or corrupt.
func (s *Store) persistTallies(w *flushTransaction, written int) error {
	history, rows := w.tx.Bucket([]byte(historyBucket)), w.tx.Bucket([]byte(talliesBucket))
	for checks, counted := 0, uint64(0); checks < maxTallyChecks && counted <= uint64(written); checks++ {
		c := history.Cursor()
		name, _ := c.Seek(s.tallied)
		if name != nil && bytes.Equal(name, s.tallied) {
			name, _ = c.Next()
		}
		if s.tallied = bytes.Clone(name); name == nil {
			return nil
		}

		path := historyBucket + "/" + string(s.tallied)
		now := w.known[path]
		index := filterIndexKey(s.tallied)
		if _, used := w.tables[path]; used || !w.settled(s.tallied) || storedSum(rows.Get(s.tallied)) == now && storedSum(rows.Get(index)) == now {
			continue
		}
		counted += now.runs

		// An unreadable block must not fail an unrelated flush.
		p := s.tallies.complete(path, now)
		var all []byte
		err := guard(func() error {
			b := history.Bucket(s.tallied)
			if p == nil {
				runs, _, err := countBucket(b, path, new(runReader))
				if err != nil {
					return err
				}
				p = runs.part(now)
			}
			all = buildFilterIndex(b, now)
			return nil
		})
		if err != nil || all == nil {
			continue
		}
		if err := cmp.Or(rows.Put(s.tallied, w.rows.raw(s.tallied, p.append(nil))), rows.Put(index, w.rows.raw(index, all))); err != nil {
			return err
		}
		runtime.Gosched()
	}
	return nil
}

// settled reports whether a history bucket has had no writes for settleTime.
func (w *flushTransaction) settled(name []byte) bool {
	hour, part := parseSegmentName(name)
	seg := readRunSegment(w.tx, hour, part)
	return seg != nil && w.next.meta.Elapsed-seg.Last >= int64(settleTime)
}

// complete returns a bucket's cached run counts, or nil if they are stale or partial.
func (t *runCountsCache) complete(path string, now bucketChecksum) *bucketRunCounts {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.parts[path]; p != nil && p.sum == now && !p.stored {
		return p
	}
	return nil
}

// append encodes a bucket's run counts. All integers are uvarints.
//
//	the bucket's sum      32 bytes
//	per stored grouping   length; 0 if there are too many groups
//	  names               count, then length and bytes of each
//	  groups              count, then for each: time; name indexes of task, queue and
//	                      tenant; state; cause; runs; bin count; per bin, delta and runs
//	  failures            to the end, for each group with failed attempts: group index;
//	                      failed attempts; runs that ever failed (level 2)
func (p *bucketRunCounts) append(b []byte) []byte {
	b = p.sum.append(b)
	for _, by := range storedGroupings {
		base := p.base[baseOf(by)]
		if base == nil {
			b = append(b, 0)
			continue
		}
		one := appendTally(nil, rollUp(base, by))
		b = binary.AppendUvarint(b, uint64(len(one)))
		b = append(b, one...)
	}
	return b
}

// storedGroupings lists the persisted groupings: small rollups for common queries
// first, then the base groupings.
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

// storedSum returns the bucket checksum recorded in row, an on-disk cache entry.
// The entry is valid only while the bucket that it summarizes still has that checksum.
func storedSum(row []byte) (s bucketChecksum) {
	if len(row) < rowHeader+sumSize {
		return s
	}
	return parseSum(row[rowHeader:])
}

// storedTally reads the run counts saved on disk for the bucket at path, grouped by
// the given fields. now is the bucket's current checksum. known is false if the
// counts are missing, stale or corrupt. A nil t with known set means that they were
// too large to save.
func storedTally(tx *bbolt.Tx, path string, now bucketChecksum, by store.Field) (t store.Tally, known bool) {
	_, name := split(path)
	row := tx.Bucket([]byte(talliesBucket)).Get([]byte(name))
	if row == nil || storedSum(row) != now {
		return nil, false
	}
	body, err := open(talliesBucket, []byte(name), row)
	if err != nil {
		return nil, false
	}

	r := fieldReader{rest: body[sumSize:]}
	for _, fields := range storedGroupings {
		one := r.bytes()
		if by&^fields != 0 {
			continue
		}
		if len(one) == 0 {
			return nil, !r.malformed
		}
		return readTally(one, by)
	}
	return nil, false
}

// readTally decodes run counts and aggregates them by the given fields.
func readTally(b []byte, by store.Field) (t store.Tally, ok bool) {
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
	var took store.Histogram
	var counters []*store.Counted // by group index
	for left := r.uvarint(); left > 0 && !r.malformed; left-- {
		g := store.Group{Time: int64(r.uvarint()), Task: name(), Queue: name(), Tenant: name(), State: store.RunState(r.uvarint()), Cause: store.Cause(r.uvarint())}
		n, bins, at := int64(r.uvarint()), r.uvarint(), uint16(0)
		took = took[:0]
		for ; bins > 0 && !r.malformed; bins-- {
			at += uint16(r.uvarint())
			took = append(took, store.Bin{At: at, N: int64(r.uvarint())})
		}
		c := t.Of(by.Of(g))
		c.Merge(&store.Counted{N: n, Took: took})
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
