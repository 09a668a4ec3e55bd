package boltstore

import (
	"bytes"
	"slices"
	"sync"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// runCountsCache caches run counts per hour. It is filled on demand and cleared
// after tallyTTL without queries.
//
// A history bucket's counts are valid while its checksum is unchanged. A commit
// that only adds runs updates them; any other change evicts them. Unfinished runs
// share one bucket, so their counts are validated by transaction ID instead. Counts
// of idle buckets are also saved to disk; see persistTallies.
type runCountsCache struct {
	mu       sync.Mutex // guards the fields below
	parts    map[string]*bucketRunCounts
	groups   int                             // total in parts
	live     map[uint32]*unfinishedRunCounts // by hour
	changes  map[uint32]int                  // by hour: last transaction that may have changed its live runs
	lastUsed time.Time
}

// baseGroupings are the groupings that are cached. A query rolls up one of them.
// Grouping by all fields at once would give nearly one group per run.
var baseGroupings = [...]store.Field{
	store.ByTask | store.ByState | store.ByQueue | store.ByTenant | store.ByCause,
	store.ByMinute | store.ByState | store.ByQueue,
}

// baseOf selects the cached run counts that can answer a query grouped by the given
// fields. It returns the index of the first element of baseGroupings that includes
// all those fields, or -1.
func baseOf(by store.Field) int {
	return slices.IndexFunc(baseGroupings[:], func(base store.Field) bool { return by&^base == 0 })
}

// A bucketRunCounts holds the immutable counts of the finished runs in one bucket.
type bucketRunCounts struct {
	sum    bucketChecksum
	stored bool                            // base is only in the database
	base   [len(baseGroupings)]store.Tally // nil if there are too many groups
	by     map[store.Field]store.Tally     // cached rollups
}

const (
	// tallyTTL is the cache's lifetime after the last query.
	tallyTTL = 10 * time.Minute
	// maxGroups limits the groups per bucket, since every run may have its own tenant.
	maxGroups = 1 << 14
	// maxNewer is the number of unflushed runs in an hour above which a scan is
	// cheaper than individual lookups.
	maxNewer = 1000
)

// maxAllGroups limits the whole cache to roughly 50 MB.
var maxAllGroups = 100_000 // lowered by tests

// get returns the cached run counts of the bucket at path, grouped by the given
// fields. now is the bucket's current checksum. known is false if the entry is
// missing or stale. A nil tally with known set means that there were too many
// groups to cache.
func (t *runCountsCache) get(path string, now bucketChecksum, by store.Field) (tally store.Tally, known bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastUsed = time.Now()
	p := t.parts[path]
	if p == nil || p.sum != now {
		return nil, false
	}

	base := p.base[baseOf(by)]
	if tally = p.by[by]; tally == nil && p.stored {
		return nil, false
	}
	if tally == nil && base != nil {
		tally = rollUp(base, by)
		t.putRollupLocked(path, p, by, tally)
	}
	return tally, true
}

func (t *runCountsCache) putLocked(path string, p *bucketRunCounts) {
	if t.parts == nil {
		t.parts = make(map[string]*bucketRunCounts)
	}
	t.dropLocked(path)
	t.parts[path] = p
	t.groups += p.groups()
	t.trimLocked(path)
}

// putRollupLocked caches tally, the run counts of bucket p aggregated by the given
// fields, and evicts other buckets if the cache is full.
func (t *runCountsCache) putRollupLocked(path string, p *bucketRunCounts, by store.Field, tally store.Tally) {
	t.groups += len(tally) - len(p.by[by])
	p.by[by] = tally
	t.trimLocked(path)
}

func (t *runCountsCache) dropLocked(path string) {
	if p := t.parts[path]; p != nil {
		t.groups -= p.groups()
		delete(t.parts, path)
	}
}

func (t *runCountsCache) putStored(path string, now bucketChecksum, by store.Field, tally store.Tally) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.parts[path]
	if p == nil || p.sum != now {
		p = &bucketRunCounts{sum: now, stored: true, by: make(map[store.Field]store.Tally)}
		t.putLocked(path, p)
	}
	t.putRollupLocked(path, p, by, tally)
}

// trimLocked evicts cached run counts, oldest bucket first, until the cache is
// within its size limit. The argument is the path of the bucket just added, which
// is never evicted.
func (t *runCountsCache) trimLocked(newest string) {
	for t.groups > maxAllGroups && len(t.parts) > 1 {
		oldest := ""
		for path := range t.parts {
			if path != newest && (oldest == "" || path < oldest) {
				oldest = path
			}
		}
		t.dropLocked(oldest)
	}
}

func (p *bucketRunCounts) groups() (n int) {
	for _, base := range p.base {
		n += len(base)
	}
	for _, by := range p.by {
		n += len(by)
	}
	return n
}

func (t *runCountsCache) applyCommit(w *flushTransaction) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.lastUsed) > tallyTTL {
		t.parts, t.groups, t.live = nil, 0, nil
	}
	for path, now := range w.tables {
		p := t.parts[path]
		if p == nil {
			continue
		}
		added := w.added[path]
		if now == nil || added == nil || p.stored || p.sum != w.known[path] || now.sum.runs != p.sum.runs+uint64(len(added)) { // it may have been dropped and recreated
			t.dropLocked(path)
			continue
		}

		counted := p.builder()
		for _, c := range added {
			// The callback cannot fail.
			_ = counted.add(&encodedRun{id: c.id[:], shared: c.run.Spec, brief: c.run.Brief()}, func() (*store.Run, error) { return c.run, nil })
		}
		t.putLocked(path, counted.part(now.sum))
	}
}

// countHour counts an hour's runs from cached totals, and reports whether that was
// possible. It reads live and finished runs in one transaction, since runs move
// between the two.
func (w *runScanner) countHour(tx *bbolt.Tx, hour uint32, parts []*historyBucketCursor) (counted bool) {
	c := w.count
	if c == nil || c.q.Took != 0 || c.q.Retrying || c.q.Records() {
		return false
	}
	begin, end := runKeyAt(int64(hour)*msPerHour), runKeyAt(int64(hour+1)*msPerHour)
	from, by := begin, (c.by|c.q.Chosen())&^store.ByHour
	if bytes.Compare(begin[:], w.low) < 0 { // a partial hour
		if c.q.From%msPerMinute != 0 {
			return false
		}
		from, by = store.RunID(w.low), by|store.ByMinute
	}
	newer := between(c.exclude, from, end)
	if baseOf(by) < 0 || bytes.Compare(end[:], w.before) > 0 || len(newer) > maxNewer {
		return false
	}

	// Collect everything first. On failure the fallback scan reports the error.
	all, older, known := w.hourTallies(tx, hour, parts, by, newer)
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
	for _, r := range older {
		c.tally.Of(c.by.GroupOf(r, c.q.Wall, c.q.Elapsed)).AddRun(-1, r)
	}

	w.before = begin[:]
	if w.live != nil {
		w.live.skip(begin[:])
	}
	return true
}

// hourTallies returns the counts of the stored runs created in the given hour, one
// tally per bucket. ok is false after an error or if there are too many groups.
//
// newer lists runs that have changed in memory since they were stored. Their stored
// records are returned in older, for the caller to subtract from the counts.
func (w *runScanner) hourTallies(tx *bbolt.Tx, hour uint32, parts []*historyBucketCursor, by store.Field, newer []store.Unflushed) (all []store.Tally, older []*store.Run, ok bool) {
	for _, p := range parts {
		t, err := w.tally(tx, p, by)
		if err != nil || t == nil {
			return nil, nil, false
		}
		all = append(all, t)
	}
	if w.live != nil {
		t, err := w.liveTally(tx, hour)
		if err != nil || t.groups[baseOf(by)] == nil {
			return nil, nil, false
		}
		all = append(all, t.at(baseOf(by), w.q.Wall, w.q.Elapsed))
		parts = append(parts, &historyBucketCursor{path: runsBucket, b: tx.Bucket([]byte(runsBucket))})
	}

	for _, p := range parts {
		for i := range newer {
			r, err := w.storedRun(p, &newer[i].ID)
			if err != nil {
				return nil, nil, false
			}
			if r != nil && w.q.Matches(r) {
				older = append(older, r)
			}
		}
	}
	return all, older, true
}

func (w *runScanner) storedRun(p *historyBucketCursor, id *store.RunID) (*store.Run, error) {
	packed, err := findRun(p.b, p.path, id[:])
	if err != nil || packed == nil {
		return nil, err
	}
	return w.read.read(p.path, packed)
}

// tally returns a bucket's grouped run counts, or nil if they are too large to cache.
func (w *runScanner) tally(tx *bbolt.Tx, p *historyBucketCursor, by store.Field) (store.Tally, error) {
	body, err := lookup(tx.Bucket([]byte(sumsBucket)), sumsBucket, []byte(p.path))
	if err != nil || len(body) != sumSize {
		return nil, err
	}
	now := parseSum(body)
	if t, known := w.tallies.get(p.path, now, by); known {
		return t, nil
	}

	if t, known := storedTally(tx, p.path, now, by); known {
		w.blocks++
		w.tallies.putStored(p.path, now, by, t)
		return t, nil
	}

	all, blocks, err := countBucket(p.b, p.path, &w.read)
	w.blocks += 4 * blocks // unpacking costs more than checking a filter
	if err != nil {
		return nil, err
	}
	w.tallies.mu.Lock()
	w.tallies.putLocked(p.path, all.part(now))
	w.tallies.mu.Unlock()
	t, _ := w.tallies.get(p.path, now, by)
	return t, nil
}

// between returns the runs in [begin, end) of a list sorted by descending ID.
func between(all []store.Unflushed, begin, end store.RunID) []store.Unflushed {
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
