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

// bucketIdleTime is the time without writes after which a history bucket's run
// counts and Bloom filters are persisted.
var bucketIdleTime = 10 * time.Minute // lowered by tests

// maxTallyChecks limits the work that [Store.persistTallies] adds to a commit. It is
// the most bbolt buckets that one commit checks for run counts that need saving.
const maxTallyChecks = 16

// persistTallies saves the run counts and Bloom filters of history buckets with no
// recent writes, so that queries after a restart need not scan them. Each call
// continues where the last stopped. written is the number of runs in this commit.
//
// The saved values are only a cache, and each records its bucket's checksum. If a
// value is stale, missing or corrupt, readers scan the bucket instead.
func (s *Store) persistTallies(w *stateWriteTransaction, written int) error {
	history, rows := w.tx.Bucket([]byte(historyBucket)), w.tx.Bucket([]byte(talliesBucket))
	// Keep the extra work proportional to the commit's size, to limit the slowdown.
	for checks, counted := 0, uint64(0); checks < maxTallyChecks && counted <= uint64(written); checks++ {
		c := history.Cursor()
		name, _ := c.Seek(s.tallyCursor)
		if name != nil && bytes.Equal(name, s.tallyCursor) {
			name, _ = c.Next()
		}
		if s.tallyCursor = bytes.Clone(name); name == nil {
			return nil
		}

		path := historyBucket + "/" + string(s.tallyCursor)
		checksum := w.oldSums[path]
		index := filterIndexKey(s.tallyCursor)
		if _, used := w.buckets[path]; used || !w.isIdle(s.tallyCursor) || cachedChecksum(rows.Get(s.tallyCursor)) == checksum && cachedChecksum(rows.Get(index)) == checksum {
			continue
		}
		counted += checksum.runs

		// An unreadable block must not fail an unrelated flush.
		p := s.tallies.getComplete(path, checksum)
		var filters []byte
		err := recoverFaults(func() error {
			b := history.Bucket(s.tallyCursor)
			if p == nil {
				runs, _, err := countBucket(b, path, new(runReader))
				if err != nil {
					return err
				}
				p = runs.build(checksum)
			}
			filters = buildFilterIndex(b, checksum)
			return nil
		})
		if err != nil || filters == nil {
			continue
		}
		if err := cmp.Or(rows.Put(s.tallyCursor, w.rows.newRow(s.tallyCursor, p.append(nil))), rows.Put(index, w.rows.newRow(index, filters))); err != nil {
			return err
		}
		runtime.Gosched()
	}
	return nil
}

func (w *stateWriteTransaction) isIdle(name []byte) bool {
	hour, part := parseSegmentName(name)
	seg := readRunSegment(w.tx, hour, part)
	return seg != nil && w.next.meta.Elapsed-seg.Last >= int64(bucketIdleTime)
}

// getComplete returns a bbolt bucket's run counts if they are current and fully in
// memory, or else nil.
func (rc *runCountsCache) getComplete(path string, checksum bucketChecksum) *finishedRunCounts {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	if p := rc.buckets[path]; p != nil && p.sum == checksum && !p.stored {
		return p
	}
	return nil
}

// append encodes the run counts of one bbolt bucket and appends them to b. The bucket's
// 32-byte checksum comes first. One section follows for each entry of [storedGroupings],
// prefixed by its length in bytes as a uvarint. [appendTally] defines the contents of a
// section. A length of 0 means that there were too many groups to save.
func (c *finishedRunCounts) append(b []byte) []byte {
	b = c.sum.append(b)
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

// cachedChecksum takes row, the saved run counts of a bbolt bucket, and returns the
// bucket's checksum at the time of counting. The counts are stale once it has changed.
func cachedChecksum(row []byte) (s bucketChecksum) {
	if len(row) < rowHeader+checksumSize {
		return s
	}
	return parseChecksum(row[rowHeader:])
}

// readStoredTally reads the run counts saved on disk for the bbolt bucket at path,
// grouped by the fields in by. checksum is the bucket's current checksum. It returns:
//   - (counts, true) if the saved counts are up to date;
//   - (nil, true) if the bucket is known to have too many groups to save;
//   - (nil, false) if the saved counts are missing, corrupt or stale.
func readStoredTally(tx *bbolt.Tx, path string, checksum bucketChecksum, by store.Field) (t store.Tally, known bool) {
	_, name := splitPath(path)
	row := tx.Bucket([]byte(talliesBucket)).Get([]byte(name))
	if row == nil || cachedChecksum(row) != checksum {
		return nil, false
	}
	body, err := verifyRow(talliesBucket, []byte(name), row)
	if err != nil {
		return nil, false
	}

	r := fieldReader{rest: body[checksumSize:]}
	for _, fields := range storedGroupings {
		encoded := r.bytes()
		if by&^fields != 0 {
			continue
		}
		if len(encoded) == 0 {
			return nil, !r.malformed
		}
		return decodeTally(encoded, by)
	}
	return nil, false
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
