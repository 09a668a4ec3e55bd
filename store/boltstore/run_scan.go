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
// It checks the Bloom filter of every block of runs that it passes, and reads only
// possible matches.
func (s *Store) Runs(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		w := newRunScanner(q)
		for !w.done {
			if err := cmp.Or(ctx.Err(), s.view(w.chunk)); err != nil {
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
// transactions, because an open one prevents page reuse. Each transaction sees a
// run in one bucket only.
type runScanner struct {
	q      *store.Query
	filter *compiledRunQuery
	read   runReader

	spec   *store.Spec // last spec checked
	wanted bool        // whether runs of spec may match

	count   *runCounter     // nil when listing
	tallies *runCountsCache // nil when listing
	live    *blockCursor    // nil if the query excludes live runs
	low     []byte          // inclusive lower bound
	before  []byte          // exclusive upper bound of the remaining IDs
	from    []byte          // before, at the start of this transaction
	started bool
	dense   bool // the last transaction reached its limit
	done    bool

	cursors    []*blockCursor
	found      []runScanResult
	limit      int // results per transaction
	bytes      int // read in this transaction
	blocks     int // visited in this transaction
	indexReads int // filter index entries not yet added to blocks
}

type runScanResult struct {
	run *store.Run
	err error
}

// Limits on the results of one transaction.
const (
	initialChunkRuns = 64  // a typical page of results
	maxChunkRuns     = 256 // keeps cancellation and throttling responsive
)

// scanBlocks limits the blocks visited in one transaction.
var scanBlocks = 1 << 13 // lowered by tests

func newRunScanner(q *store.Query) *runScanner {
	low, high := runKeyAt(q.From), lastRunKey
	if q.To != 0 {
		high = runKeyAt(q.To)
	}
	if !q.Before.IsZero() && bytes.Compare(q.Before[:], high[:]) < 0 {
		high = q.Before
	}
	return &runScanner{
		q: q, filter: newCompiledRunQuery(q), low: low[:], before: high[:], limit: initialChunkRuns,
		done: bytes.Compare(low[:], high[:]) >= 0,
	}
}

// A blockCursor iterates over the runs of a bucket by descending ID.
type blockCursor struct {
	path     string
	c        *bbolt.Cursor
	key, row []byte       // the next block, or nil
	runs     []encodedRun // candidates from the open block, consumed from the end
	bound    []byte       // exclusive upper bound of unopened blocks
	index    []byte       // remaining filter index, or nil
	ahead    filePrefetcher
}

// next returns the ID of the cursor's next run and true. If the next block of runs
// has not been read yet, it returns an exclusive upper bound on that ID and false.
func (p *blockCursor) next() (id []byte, open bool) {
	if n := len(p.runs); n > 0 {
		return p.runs[n-1].id, true
	}
	return p.bound, false
}

// above reports whether p's next run ID may be higher than o's.
func (p *blockCursor) above(o *blockCursor) bool {
	a, open := p.next()
	b, _ := o.next()
	order := bytes.Compare(a, b)
	return order > 0 || order == 0 && open
}

// chunk continues the scan for one read transaction, collecting runs in w.found.
func (w *runScanner) chunk(tx *bbolt.Tx) error {
	w.found, w.cursors, w.bytes, w.blocks, w.indexReads, w.live, w.from = w.found[:0], w.cursors[:0], 0, 0, 0, nil, w.before
	if w.q.Wants(^store.Final) {
		w.live = w.addCursor(tx.Bucket([]byte(runsBucket)), runsBucket, w.before)
	}
	history := tx.Bucket([]byte(historyBucket))
	hour, left := w.hourBefore(tx, hourOf(keyTime(w.before)))

	for {
		p := w.highest()
		switch {
		case left && hour < hourOf(w.q.From):
			left = false // the remaining hours are out of range
		case left && (p == nil || p.endsBefore(hour)):
			w.blocks += w.indexReads / 16 // index entries are much cheaper than blocks
			w.indexReads = 0
			if next := (&blockCursor{bound: w.bound(hour)}); w.full(next) {
				w.pause(next)
				return nil
			}
			var parts []*historyBucketCursor
			if w.q.Wants(store.Final) {
				parts = slices.DeleteFunc(partsOf(history, historyBucket, hour), func(p *historyBucketCursor) bool { return w.finishedBefore(tx, hour, p) })
			}
			if !w.countHour(tx, hour, parts) {
				for _, part := range parts {
					w.addHistoryCursor(tx, part, w.bound(hour))
				}
			}
			if left = hour > hourOf(w.q.From); left {
				hour, left = w.hourBefore(tx, hour-1)
			}
		case p == nil:
			w.done = true
			return nil
		case w.full(p):
			w.pause(p)
			return nil
		default:
			w.step(p)
		}
	}
}

// hourBefore returns the next hour for the scan to visit, going back in time: the
// latest hour at or before upTo that has finished runs. When the scan only counts
// runs, an hour with unfinished runs also qualifies. left is false if there is no
// such hour.
func (w *runScanner) hourBefore(tx *bbolt.Tx, upTo uint32) (hour uint32, left bool) {
	if w.q.Wants(store.Final) {
		hour, left = nextPeriod(tx.Bucket([]byte(historyBucket)), upTo, true)
	}
	if w.count == nil || w.live == nil {
		return hour, left
	}

	// The last run before the hour's end is in the last block that begins before it.
	end := runKeyAt(int64(upTo+1) * msPerHour)
	key, row := seekBefore(tx.Bucket([]byte(runsBucket)).Cursor(), end[:])
	if key == nil {
		return hour, left
	}
	newest := key
	if runs, err := openBlock(nil, runsBucket, key, row); err == nil {
		at, _ := searchRun(runs, end[:])
		newest = runs[at-1].id
	}
	return max(hour, hourOf(keyTime(newest))), true
}

// finishedBefore reports whether all runs in a history bucket finished before the
// query's FinishedSince, so that the bucket can be skipped.
func (w *runScanner) finishedBefore(tx *bbolt.Tx, hour uint32, p *historyBucketCursor) bool {
	const tolerance = int64(time.Hour) // allows for skew between the two clocks

	if w.q.FinishedSince == 0 {
		return false
	}
	seg := readRunSegment(tx, hour, p.number)
	return seg != nil && w.q.Elapsed-seg.Last > w.q.Wall-w.q.FinishedSince+tolerance
}

// full reports whether the scan has read enough for one transaction and should
// continue in a new one. To guarantee progress, it is false until cursor p has
// moved past the point where this transaction started.
func (w *runScanner) full(p *blockCursor) bool {
	enough := len(w.found) >= w.limit || w.bytes >= chunkBytes || w.blocks >= scanBlocks
	return enough && bytes.Compare(p.position(), w.from) < 0
}

// bound returns the exclusive upper bound on the run IDs left to scan in the given hour.
func (w *runScanner) bound(hour uint32) []byte {
	end := runKeyAt(int64(hour+1) * msPerHour)
	if bytes.Compare(end[:], w.before) > 0 {
		return w.before
	}
	return end[:]
}

// endsBefore reports whether the cursor's next run was created before the end of
// the given hour.
func (p *blockCursor) endsBefore(hour uint32) bool {
	end := runKeyAt(int64(hour+1) * msPerHour)
	id, _ := p.next()
	return bytes.Compare(end[:], id) > 0
}

// pause saves p's position, where the scan resumes in the next read transaction.
func (w *runScanner) pause(p *blockCursor) {
	w.dense = len(w.found) >= w.limit
	w.before, w.started, w.limit = p.position(), true, min(2*w.limit, maxChunkRuns)
}

// position returns the key at which to resume the scan, an exclusive upper bound on
// run IDs.
func (p *blockCursor) position() []byte {
	id, open := p.next()
	if id = bytes.Clone(id); open {
		id = append(id, 0) // include that run
	}
	return id
}

// addCursor adds bucket b to the scan and returns its cursor. In the scan's first
// transaction, it also verifies the block just above the requested ID range. That
// block could belong in the range but have a corrupt key.
func (w *runScanner) addCursor(b *bbolt.Bucket, path string, bound []byte) *blockCursor {
	p := &blockCursor{path: path, c: b.Cursor(), bound: bound}
	if p.key, p.row = p.c.Seek(w.before); p.key == nil {
		p.key, p.row = p.c.Last()
	} else {
		if !w.started {
			if _, err := open(pathText(path), p.key, p.row); err != nil {
				w.found = append(w.found, runScanResult{err: err})
			}
		}
		p.key, p.row = p.c.Prev()
	}
	w.cursors = append(w.cursors, p)
	return p
}

// addHistoryCursor adds a bucket of finished runs to the scan. It skips runs using
// the bucket's index of Bloom filters, unless matches are so frequent that
// rereading the index in each transaction would cost more than it saves.
func (w *runScanner) addHistoryCursor(tx *bbolt.Tx, part *historyBucketCursor, bound []byte) {
	if w.filter.selective() && !w.dense {
		if index := readFilterIndex(tx, part); index != nil {
			p := &blockCursor{path: part.path, c: part.b.Cursor(), bound: bound, index: index}
			w.seekIndexed(p)
			w.cursors = append(w.cursors, p)
			return
		}
	}
	w.addCursor(part.b, part.path, bound)
}

// skip advances the cursor past the runs with IDs at or above from.
func (p *blockCursor) skip(from []byte) {
	at, _ := searchRun(p.runs, from)
	p.runs = p.runs[:at]
	if bytes.Compare(from, p.bound) < 0 {
		p.bound = from
	}
	if p.key != nil && bytes.Compare(p.key, from) >= 0 {
		p.key, p.row = seekBefore(p.c, from)
	}
}

// highest returns the cursor that may have the newest remaining run, or nil.
func (w *runScanner) highest() (best *blockCursor) {
	w.cursors = slices.DeleteFunc(w.cursors, func(p *blockCursor) bool { return p.key == nil && len(p.runs) == 0 })
	for _, p := range w.cursors {
		if best == nil || p.above(best) {
			best = p
		}
	}
	return best
}

// step matches or counts the cursor's next run, or loads more runs if none is buffered.
func (w *runScanner) step(p *blockCursor) {
	n := len(p.runs) - 1
	if n < 0 {
		w.open(p)
		return
	}

	packed := &p.runs[n]
	p.runs = p.runs[:n]
	if w.count != nil && (w.count.skips(packed.id) || w.count.add(packed)) {
		return
	}

	w.bytes += len(packed.body)
	r, err := w.read.read(p.path, packed)
	if err != nil || w.q.Matches(r) {
		w.found = append(w.found, runScanResult{r, err})
	}
}

// open reads p's next block of runs, unless its Bloom filter rules out a match.
func (w *runScanner) open(p *blockCursor) {
	w.blocks++
	key, row := p.key, p.row
	p.ahead.visit(row)
	if p.bound = key; w.filter.passes(key, row) {
		runs, err := openBlock(p.runs, p.path, key, row)
		if err != nil {
			w.found = append(w.found, runScanResult{err: err})
			runs = runs[:0]
		}

		w.read.shareSpecs(runs)
		p.runs = runs[:0]
		for i := range runs {
			if w.mayMatch(&runs[i]) {
				p.runs = append(p.runs, runs[i])
			}
		}
		w.bytes += len(row) / 8 // it costs less than decoding the runs
	}

	switch {
	case bytes.Compare(key, w.low) <= 0:
		p.key = nil
	case p.index != nil:
		w.seekIndexed(p)
	default:
		p.key, p.row = p.c.Prev()
	}
}

// mayMatch reports whether a run may match the query, without decoding the whole record.
func (w *runScanner) mayMatch(r *encodedRun) bool {
	if bytes.Compare(r.id, w.before) >= 0 || bytes.Compare(r.id, w.low) < 0 || !w.q.OfBrief(r.brief) {
		return false
	}
	if r.shared == nil {
		return true // decoding reports the corrupt spec
	}
	if w.spec != r.shared {
		w.spec, w.wanted = r.shared, w.q.OfSpec(r.shared)
	}
	return w.wanted && (w.q.Cause == 0 || r.brief.Failed) &&
		(w.q.Took == 0 || r.brief.State.Final() && r.brief.When >= w.q.Took)
}
