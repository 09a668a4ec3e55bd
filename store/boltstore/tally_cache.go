package boltstore

import (
	"bytes"
	"slices"
	"sync"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// runCountsCache lets queries count runs without scanning them again. It is filled on
// demand and cleared when no query has used it for [tallyTTL].
//
// Finished runs are stored in bbolt buckets, one or more per hour. A bucket's counts are
// valid while its checksum is unchanged. A commit that only adds runs updates the
// counts, and any other change evicts them. The counts of a sealed file are stored with
// it in the database, and only their rollups are cached.
//
// Unfinished runs are counted per hour too, but all hours share one bucket and checksum.
// An hour's counts are therefore valid until a later transaction changes that hour.
type runCountsCache struct {
	mu       sync.Mutex // guards the fields below
	buckets  map[string]*finishedRunCounts
	groups   int                             // total in buckets
	live     map[uint32]*unfinishedRunCounts // by hour
	changes  map[uint32]int                  // by hour: last transaction that may have changed its live runs
	lastUsed time.Time
}

// baseGroupings are the field combinations by which cached run counts are grouped. A
// query sums one of them. Grouping by all fields would give nearly one group per run.
var baseGroupings = [...]store.Field{
	store.ByTask | store.ByState | store.ByQueue | store.ByTenant | store.ByCause,
	store.ByMinute | store.ByState | store.ByQueue,
}

// baseGroupingIndex returns the index of the first entry in [baseGroupings] that has
// all the fields in by, or -1.
func baseGroupingIndex(by store.Field) int {
	return slices.IndexFunc(baseGroupings[:], func(base store.Field) bool { return by&^base == 0 })
}

// A finishedRunCounts caches how many finished runs one bbolt bucket holds, grouped
// by fields such as task and state. The counts are immutable.
type finishedRunCounts struct {
	sum     bucketChecksum
	stored  bool                            // base is only in the database
	base    [len(baseGroupings)]store.Tally // nil if there are too many groups
	rollups map[store.Field]store.Tally     // cached rollups
}

const (
	// tallyTTL is the cache's lifetime after the last query.
	tallyTTL = 10 * time.Minute
	// maxGroups limits the groups per bucket, since every run may have its own tenant.
	maxGroups = 1 << 14
	// maxUnflushedLookups is the number of unflushed runs in an hour above which a scan is
	// cheaper than individual lookups.
	maxUnflushedLookups = 1000
)

// maxCachedGroups limits the whole cache to roughly 50 MB.
var maxCachedGroups = 100_000 // lowered by tests

// get returns the cached run counts of the bucket at path, grouped by the given fields.
// known is false if they are missing or do not match checksum, the bucket's current one.
// If known is true but tally is nil, there were too many groups to cache.
func (rc *runCountsCache) get(path string, checksum bucketChecksum, by store.Field) (tally store.Tally, known bool) {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	rc.lastUsed = time.Now()
	p := rc.buckets[path]
	if p == nil || p.sum != checksum {
		return nil, false
	}

	base := p.base[baseGroupingIndex(by)]
	if tally = p.rollups[by]; tally == nil && p.stored {
		return nil, false
	}
	if tally == nil && base != nil {
		tally = rollUp(base, by)
		rc.putRollupLocked(path, p, by, tally)
	}
	return tally, true
}

func (rc *runCountsCache) putLocked(path string, p *finishedRunCounts) {
	if rc.buckets == nil {
		rc.buckets = make(map[string]*finishedRunCounts)
	}
	rc.dropLocked(path)
	rc.buckets[path] = p
	rc.groups += p.groups()
	rc.trimLocked(path)
}

// putRollupLocked caches tally, the run counts of bucket p aggregated by the given
// fields, and evicts other buckets if the cache is full.
func (rc *runCountsCache) putRollupLocked(path string, p *finishedRunCounts, by store.Field, tally store.Tally) {
	rc.groups += len(tally) - len(p.rollups[by])
	p.rollups[by] = tally
	rc.trimLocked(path)
}

func (rc *runCountsCache) dropLocked(path string) {
	if p := rc.buckets[path]; p != nil {
		rc.groups -= p.groups()
		delete(rc.buckets, path)
	}
}

func (rc *runCountsCache) putStored(path string, checksum bucketChecksum, by store.Field, tally store.Tally) {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	p := rc.buckets[path]
	if p == nil || p.sum != checksum {
		p = &finishedRunCounts{sum: checksum, stored: true, rollups: make(map[store.Field]store.Tally)}
		rc.putLocked(path, p)
	}
	rc.putRollupLocked(path, p, by, tally)
}

// trimLocked evicts cached run counts, oldest bucket first, until the cache is within its
// size limit. It never evicts newest, the path of the bucket just added.
func (rc *runCountsCache) trimLocked(newest string) {
	for rc.groups > maxCachedGroups && len(rc.buckets) > 1 {
		oldest := ""
		for path := range rc.buckets {
			if path != newest && (oldest == "" || path < oldest) {
				oldest = path
			}
		}
		rc.dropLocked(oldest)
	}
}

func (c *finishedRunCounts) groups() (n int) {
	for _, base := range c.base {
		n += len(base)
	}
	for _, by := range c.rollups {
		n += len(by)
	}
	return n
}

func (rc *runCountsCache) applyCommit(w *stateWriteTransaction) {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	if time.Since(rc.lastUsed) > tallyTTL {
		rc.buckets, rc.groups, rc.live = nil, 0, nil
	}
	for path, bucket := range w.buckets {
		p := rc.buckets[path]
		if p == nil {
			continue
		}
		added := w.added[path]
		if bucket == nil || added == nil || p.stored || p.sum != w.oldSums[path] || bucket.sum.runs != p.sum.runs+uint64(len(added)) { // it may have been dropped and recreated
			rc.dropLocked(path)
			continue
		}

		counted := p.builder()
		for _, c := range added {
			// The callback cannot fail.
			_ = counted.add(&encodedRun{id: c.id[:], decodedSpec: c.run.Spec, brief: c.run.Brief()}, func() (*store.Run, error) { return c.run, nil })
		}
		rc.putLocked(path, counted.build(bucket.sum))
	}
}

// countHour adds an hour's runs to s.counter using cached counts. It returns false if
// the cache cannot answer the query, so the caller must scan the runs. It reads
// unfinished and finished runs in one transaction, so each is counted once.
func (s *runScanner) countHour(tx *bbolt.Tx, hour uint32, parts []*historyBucketCursor) (counted bool) {
	c := s.counter
	if c == nil || c.q.Took != 0 || c.q.Retrying || c.q.StreamPages || c.q.Records() {
		return false
	}
	begin, end := runKeyAt(int64(hour)*msPerHour), runKeyAt(int64(hour+1)*msPerHour)
	from, by := begin, (c.by|c.q.Chosen())&^store.ByHour
	if bytes.Compare(begin[:], s.low) < 0 { // a partial hour
		if c.q.From%msPerMinute != 0 {
			return false
		}
		from, by = store.RunID(s.low), by|store.ByMinute
	}
	unflushed := runsInRange(c.exclude, from, end)
	if baseGroupingIndex(by) < 0 || bytes.Compare(end[:], s.before) > 0 || len(unflushed) > maxUnflushedLookups {
		return false
	}

	// Collect everything first. On failure the fallback scan reports the error.
	all, superseded, known := s.hourTallies(tx, hour, parts, by, unflushed)
	if !known {
		return false
	}
	for _, t := range all {
		for g, n := range t {
			if by&store.ByMinute == 0 {
				g.Time = int64(hour) * msPerHour
			} else if g.Time < c.q.From {
				continue
			}
			if c.q.OfGroup(&g) {
				c.tally.Of(c.by.Of(g)).Merge(n)
			}
		}
	}
	for _, r := range superseded {
		c.tally.Of(c.by.GroupOf(r, c.q.Wall, c.q.Elapsed)).AddRun(-1, r)
	}

	s.before = begin[:]
	if s.live != nil {
		s.live.skip(begin[:])
	}
	return true
}

// hourTallies counts the stored runs created in the given hour, grouped by the fields
// in by. It returns one tally for each bucket and file that it counted. ok is false if a
// read fails or a bucket has too many groups to cache.
//
// The runs in unflushed have changed in memory, so their stored records are outdated.
// Those records are returned in superseded, for the caller to subtract from the counts.
func (s *runScanner) hourTallies(tx *bbolt.Tx, hour uint32, parts []*historyBucketCursor, by store.Field, unflushed []store.Unflushed) (all []store.Tally, superseded []*store.Run, ok bool) {
	for _, p := range parts {
		t, err := s.bucketTally(tx, p, by)
		if err != nil || t == nil {
			return nil, nil, false
		}
		all = append(all, t)

		for f, err := range sealedFilesAt(tx, p.path) {
			if err != nil {
				return nil, nil, false
			}
			if t = s.sealedTally(tx, f, by); t == nil {
				return nil, nil, false
			}
			all = append(all, t)
		}
	}
	if s.live != nil {
		t, err := s.liveTally(tx, hour)
		if err != nil || t.groups[baseGroupingIndex(by)] == nil {
			return nil, nil, false
		}
		all = append(all, t.tallyAt(baseGroupingIndex(by), s.q.Wall, s.q.Elapsed))
		parts = append(parts, &historyBucketCursor{path: runsBucket, b: tx.Bucket([]byte(runsBucket))})
	}

	for _, p := range parts {
		for i := range unflushed {
			r, err := s.storedRun(p, &unflushed[i].ID)
			if err != nil {
				return nil, nil, false
			}
			if r != nil && s.q.Matches(r) {
				superseded = append(superseded, r)
			}
		}
	}
	return all, superseded, true
}

func (s *runScanner) storedRun(p *historyBucketCursor, id *store.RunID) (*store.Run, error) {
	packed, err := s.files.findInSegment(p.b, p.path, id[:], nil)
	if err != nil || packed == nil {
		return nil, err
	}
	return s.reader.read(p.path, packed)
}

// bucketTally returns a bucket's grouped run counts, or nil if they are too large to cache.
func (s *runScanner) bucketTally(tx *bbolt.Tx, p *historyBucketCursor, by store.Field) (store.Tally, error) {
	body, err := lookup(tx.Bucket([]byte(sumsBucket)), sumsBucket, []byte(p.path))
	if err != nil || len(body) != checksumSize {
		return nil, err
	}
	checksum := parseChecksum(body)
	if t, known := s.tallies.get(p.path, checksum, by); known {
		return t, nil
	}

	all, blocks, err := countBucket(p.b, p.path, &s.reader)
	s.blocks += 4 * blocks // unpacking costs more than checking a filter
	if err != nil {
		return nil, err
	}
	s.tallies.mu.Lock()
	s.tallies.putLocked(p.path, all.build(checksum))
	s.tallies.mu.Unlock()
	t, _ := s.tallies.get(p.path, checksum, by)
	return t, nil
}

// runsInRange returns the runs in [begin, end) of a list sorted by descending ID.
func runsInRange(all []store.Unflushed, begin, end store.RunID) []store.Unflushed {
	below := func(key store.RunID) int { // the first one with a lower ID
		i, _ := slices.BinarySearchFunc(all, key, func(c store.Unflushed, key store.RunID) int {
			if c.ID.Compare(key) >= 0 {
				return -1
			}
			return 1
		})
		return i
	}
	return all[below(end):below(begin)]
}
