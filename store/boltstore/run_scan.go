package boltstore

import (
	"bytes"
	"cmp"
	"context"
	"iter"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// Runs yields the committed runs, live and finished, that match q, by descending
// ID. Corrupt data yields an error, and the listing continues. If ctx is done, it
// ends with ctx.Err().
//
// It checks the index of every sealed file and the Bloom filter of every other block of
// runs that it passes, and reads only possible matches.
func (s *Store) Runs(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		w := newRunScanner(q, s.files)
		for !w.done {
			if err := cmp.Or(ctx.Err(), s.view(w.scanChunk)); err != nil {
				yield(nil, err)
				return
			}
			for _, f := range w.found {
				if !yield(f.run, f.err) {
					return
				}
			}
		}
	}
}

// A runScanner visits the runs that may match a query by descending ID, merging
// cursors over the buckets of unfinished and finished runs. It uses several short
// transactions, because an open one keeps bbolt from reusing pages. Within one
// transaction, no run appears in two buckets.
type runScanner struct {
	q      *store.Query
	filter *compiledRunQuery
	terms  [][]uint64 // of filter
	files  *sealedDir
	reader runReader

	spec        *store.Spec // last spec checked
	specMatches bool        // whether runs of spec may match

	counter *runCounter     // nil when listing
	tallies *runCountsCache // nil when listing
	live    *blockCursor    // nil if the query excludes live runs
	low     []byte          // inclusive lower bound
	before  []byte          // exclusive upper bound of the remaining IDs
	from    []byte          // before, at the start of this transaction
	started bool
	done    bool

	cursors    []*blockCursor
	waiting    []*blockCursor // sealed files below the scan's position, by ascending bound
	found      []runScanResult
	limit      int      // results per transaction
	bytes      int      // read in this transaction
	blocks     int      // visited in this transaction
	unreadable []string // sources whose errors have been reported
}

type runScanResult struct {
	run *store.Run
	err error
}

// Limits on the number of runs that a scan collects in one transaction.
const (
	initialChunkRuns = 64  // a typical page of results
	maxChunkRuns     = 256 // keeps cancellation and throttling responsive
)

// maxScanBlocks limits the blocks visited in one transaction.
var maxScanBlocks = 1 << 13 // lowered by tests

func newRunScanner(q *store.Query, files *sealedDir) *runScanner {
	low, high := runKeyAt(q.From), lastRunKey
	if q.To != 0 {
		high = runKeyAt(q.To)
	}
	if !q.Before.IsZero() && bytes.Compare(q.Before[:], high[:]) < 0 {
		high = q.Before
	}
	filter := newCompiledRunQuery(q)
	return &runScanner{
		q: q, filter: filter, terms: filter.terms(), files: files, low: low[:], before: high[:], limit: initialChunkRuns,
		done: bytes.Compare(low[:], high[:]) >= 0,
	}
}

// A blockCursor iterates over the runs of a bucket or sealed file by descending ID.
type blockCursor struct {
	path       string
	c          *bbolt.Cursor
	key, row   []byte        // the next block, or nil
	runs       []encodedRun  // candidates from the open block, consumed from the end
	bound      []byte        // exclusive upper bound of unopened blocks
	sealed     *sealedCursor // replaces c and row; key is then only nil at the end
	prefetcher filePrefetcher
}

// peek returns the next run's ID without advancing the cursor, which moves from high IDs
// to low ones. Runs are read in blocks. If the next block is still unread, open is false
// and id is only a bound: every remaining ID is below it.
func (c *blockCursor) peek() (id []byte, open bool) {
	if n := len(c.runs); n > 0 {
		return c.runs[n-1].id, true
	}
	return c.bound, false
}

// isAbove reports whether c's next run ID may be higher than o's. Until a cursor
// reads its next block, only an upper bound on that ID is known.
func (c *blockCursor) isAbove(o *blockCursor) bool {
	a, open := c.peek()
	b, _ := o.peek()
	order := bytes.Compare(a, b)
	return order > 0 || order == 0 && open
}

// scanChunk continues the scan for one read transaction, collecting runs in s.found.
func (s *runScanner) scanChunk(tx *bbolt.Tx) error {
	s.found, s.cursors, s.waiting, s.bytes, s.blocks, s.live, s.from = s.found[:0], s.cursors[:0], s.waiting[:0], 0, 0, nil, s.before
	if s.q.Wants(^store.Final) {
		s.live = s.addCursor(tx.Bucket([]byte(runsBucket)), runsBucket, s.before)
	}
	history := tx.Bucket([]byte(historyBucket))
	hour, hasHour := s.latestHour(tx, hourOf(keyTime(s.before)))

	for {
		p := s.newestCursor()
		switch {
		case hasHour && hour < hourOf(s.q.From):
			hasHour = false // the remaining hours are out of range
		case hasHour && (p == nil || p.endsBefore(hour)):
			if next := (&blockCursor{bound: s.hourBound(hour)}); s.chunkFull(next) {
				s.pause(next)
				return nil
			}
			var parts []*historyBucketCursor
			if s.q.Wants(store.Final) {
				parts = slices.DeleteFunc(periodCursors(history, historyBucket, hour), func(p *historyBucketCursor) bool { return s.finishedBefore(tx, hour, p) })
			}
			if !s.countHour(tx, hour, parts) {
				for _, part := range parts {
					s.addCursor(part.b, part.path, s.hourBound(hour))
					s.addSealedCursors(tx, part.path, s.hourBound(hour))
				}
			}
			if hasHour = hour > hourOf(s.q.From); hasHour {
				hour, hasHour = s.latestHour(tx, hour-1)
			}
		case p == nil:
			s.done = true
			return nil
		case s.chunkFull(p):
			s.pause(p)
			return nil
		default:
			s.step(p)
		}
	}
}

// latestHour finds the next hour to visit as the scan goes back in time. It returns the
// latest hour <= upTo in which a run was created, or false if there is none. A scan that
// lists runs considers only finished runs here. A scan that counts runs also considers
// unfinished ones, because their counts are cached by hour too.
func (s *runScanner) latestHour(tx *bbolt.Tx, upTo uint32) (hour uint32, hasHour bool) {
	if s.q.Wants(store.Final) {
		hour, hasHour = nextPeriod(tx.Bucket([]byte(historyBucket)), upTo, true)
	}
	if s.counter == nil || s.live == nil {
		return hour, hasHour
	}

	// The last run before the hour's end is in the last block that begins before it.
	end := runKeyAt(int64(upTo+1) * msPerHour)
	key, row := seekBefore(tx.Bucket([]byte(runsBucket)).Cursor(), end[:])
	if key == nil {
		return hour, hasHour
	}
	newest := key
	if runs, err := decodeBlock(nil, runsBucket, key, row); err == nil {
		at, _ := searchRun(runs, end[:])
		newest = runs[at-1].id
	}
	return max(hour, hourOf(keyTime(newest))), true
}

// finishedBefore reports whether all runs in a history bucket finished before the
// query's FinishedSince, so that the bucket can be skipped.
func (s *runScanner) finishedBefore(tx *bbolt.Tx, hour uint32, p *historyBucketCursor) bool {
	const tolerance = int64(time.Hour) // allows for skew between the two clocks

	if s.q.FinishedSince == 0 {
		return false
	}
	seg := readRunSegment(tx, hour, p.part)
	return seg != nil && s.q.Elapsed-seg.Last > s.q.Wall-s.q.FinishedSince+tolerance
}

// chunkFull reports whether the scan should continue in a new transaction. To guarantee
// progress, it is false until cursor p has moved past this transaction's starting point.
func (s *runScanner) chunkFull(p *blockCursor) bool {
	enough := len(s.found) >= s.limit || s.bytes >= chunkBytes || s.blocks >= maxScanBlocks
	return enough && bytes.Compare(p.position(), s.from) < 0
}

// hourBound returns the exclusive upper bound on the IDs left to scan in an hour.
// Run IDs begin with a timestamp, so each hour is one range of IDs.
func (s *runScanner) hourBound(hour uint32) []byte {
	end := runKeyAt(int64(hour+1) * msPerHour)
	if bytes.Compare(end[:], s.before) > 0 {
		return s.before
	}
	return end[:]
}

// endsBefore reports whether all the runs left in c were created during or before the
// given hour. Hours are counted from the Unix epoch.
func (c *blockCursor) endsBefore(hour uint32) bool {
	end := runKeyAt(int64(hour+1) * msPerHour)
	id, _ := c.peek()
	return bytes.Compare(end[:], id) > 0
}

// pause saves p's position, where the scan resumes in the next read transaction.
func (s *runScanner) pause(p *blockCursor) {
	s.before, s.started, s.limit = p.position(), true, min(2*s.limit, maxChunkRuns)
}

// position returns the exclusive upper bound on run IDs at which to resume the scan.
func (c *blockCursor) position() []byte {
	id, open := c.peek()
	if id = bytes.Clone(id); open {
		id = append(id, 0) // include that run
	}
	return id
}

// addCursor adds the runs in bucket b to the scan and returns their cursor.
func (s *runScanner) addCursor(b *bbolt.Bucket, path string, bound []byte) *blockCursor {
	p := &blockCursor{path: path, c: b.Cursor(), bound: bound}
	if p.key, p.row = p.c.Seek(s.before); p.key == nil {
		p.key, p.row = p.c.Last()
	} else {
		// This block is past the requested range, unless its key is corrupt. Verify
		// it once per scan, so that no runs are silently missed.
		if !s.started {
			if _, err := verifyRow(displayPath(path), p.key, p.row); err != nil {
				s.found = append(s.found, runScanResult{err: err})
			}
		}
		p.key, p.row = p.c.Prev()
	}
	s.cursors = append(s.cursors, p)
	return p
}

// skip makes the cursor ignore all runs with an ID >= from. The cursor moves from high
// IDs to low ones, so it continues with the highest remaining ID below that limit.
func (c *blockCursor) skip(from []byte) {
	at, _ := searchRun(c.runs, from)
	c.runs = c.runs[:at]
	if bytes.Compare(from, c.bound) < 0 {
		c.bound = from
	}
	if c.key != nil && bytes.Compare(c.key, from) >= 0 {
		c.key, c.row = seekBefore(c.c, from)
	}
}

// newestCursor returns the cursor that may have the newest remaining run, or nil.
func (s *runScanner) newestCursor() (best *blockCursor) {
	s.cursors = slices.DeleteFunc(s.cursors, func(p *blockCursor) bool { return p.key == nil && len(p.runs) == 0 })
	for _, p := range s.cursors {
		if best == nil || p.isAbove(best) {
			best = p
		}
	}
	if n := len(s.waiting) - 1; n >= 0 && (best == nil || s.waiting[n].isAbove(best)) {
		best, s.waiting = s.waiting[n], s.waiting[:n]
		s.cursors = append(s.cursors, best)
	}
	return best
}

// step consumes the next run of p, or loads a block if p has no run buffered. It
// adds a matching run to s.found, unless s.counter can count it without decoding.
func (s *runScanner) step(p *blockCursor) {
	n := len(p.runs) - 1
	if n < 0 {
		s.loadBlock(p)
		return
	}

	packed := &p.runs[n]
	p.runs = p.runs[:n]
	if s.counter != nil && (s.counter.excludes(packed.id) || s.counter.add(packed, s.reader.names(packed))) {
		return
	}

	s.bytes += len(packed.body)
	r, err := s.reader.read(p.path, packed)
	if err != nil || s.q.Matches(r) {
		s.found = append(s.found, runScanResult{r, err})
	}
}

// loadBlock moves p past its next block of runs, and buffers those that may match.
func (s *runScanner) loadBlock(p *blockCursor) {
	if p.sealed != nil {
		s.loadSealedBlock(p)
		return
	}

	p.prefetcher.visit(p.row)
	s.readBlock(p, p.key, p.row)
	if bytes.Compare(p.key, s.low) <= 0 {
		p.key = nil
	} else {
		p.key, p.row = p.c.Prev()
	}
}

// readBlock reads a block of p, unless its Bloom filter rules out a match.
func (s *runScanner) readBlock(p *blockCursor, key, row []byte) {
	s.blocks++
	if p.bound = key; !s.filter.mayMatchBlock(key, row) {
		return
	}
	if !s.filter.mayHaveKeys(row) && checkRow(p.path, key, row) == nil {
		return
	}
	runs, err := decodeBlock(p.runs, p.path, key, row)
	if err != nil {
		s.found = append(s.found, runScanResult{err: err})
		runs = runs[:0]
	}

	s.reader.decodeSharedSpecs(runs)
	p.runs = runs[:0]
	for i := range runs {
		if s.mayMatch(&runs[i]) {
			p.runs = append(p.runs, runs[i])
		}
	}
	s.bytes += len(row) / 8 // it costs less than decoding the runs
}

// mayMatch reports whether a run may match the query, without decoding the whole record.
func (s *runScanner) mayMatch(r *encodedRun) bool {
	if bytes.Compare(r.id, s.before) >= 0 || bytes.Compare(r.id, s.low) < 0 || !s.q.OfBrief(r.brief) {
		return false
	}
	if !s.filter.mayHaveKeys(r.body) {
		return false
	}
	if r.decodedSpec == nil || s.spec != r.decodedSpec {
		names := s.reader.names(r)
		if names == nil {
			return true // decoding reports the corrupt spec
		}
		s.spec, s.specMatches = r.decodedSpec, s.q.OfSpec(names)
	}
	return s.specMatches && (s.q.Cause == 0 || r.brief.Failed) &&
		(s.q.Took == 0 || r.brief.State.Final() && r.brief.When >= s.q.Took)
}
