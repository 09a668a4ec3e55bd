package boltstore

import (
	"bytes"
	"iter"
	"math"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// nsPerDay is the length of a period of the ledger.
const nsPerDay = 86_400_000_000_000

func dayOf(ns int64) uint32 { return uint32(max(ns, 0) / nsPerDay) }

// Ticks yields a schedule's tick outcomes whose scheduled times overlap [from, to),
// in ns, ordered by their last tick. It may also yield later backfilled ticks. A
// corrupt outcome yields an error, and the listing continues. Cost: O(outcomes yielded).
func (s *Store) Ticks(schedule uint64, from, to int64, newestFirst bool) iter.Seq2[*store.Tick, error] {
	return func(yield func(*store.Tick, error) bool) {
		if from >= to {
			return
		}
		begin, end := tickKey(schedule, from, false), tickKey(schedule, to, false)
		bounds := [2][]byte{begin[:], nil}
		if schedule < math.MaxUint64 {
			next := tickKey(schedule+1, math.MinInt64, false)
			bounds[1] = next[:]
		}
		if !newestFirst {
			l := &tickScanner{s: s, low: bounds[0], high: bounds[1], period: dayOf(from), last: math.MaxUint32, to: to}
			l.each(yield)
			return
		}

		// Rows are keyed by their last tick, so spans that extend past to come first.
		var beyond []tickScanResult
		l := &tickScanner{s: s, low: end[:], high: bounds[1], period: dayOf(to), last: math.MaxUint32, to: to}
		l.each(func(t *store.Tick, err error) bool {
			beyond = append(beyond, tickScanResult{t, err})
			return true
		})
		for _, f := range slices.Backward(beyond) {
			if !yield(f.tick, f.err) {
				return
			}
		}
		l = &tickScanner{s: s, reverse: true, low: bounds[0], high: end[:], period: dayOf(to), last: dayOf(from), to: to}
		l.each(yield)
	}
}

// A tickScanner reads a schedule's tick outcomes in key order, one day at a time.
type tickScanner struct {
	s         *Store
	reverse   bool
	low, high []byte // half-open key range; a nil high is unbounded
	period    uint32 // current period
	last      uint32
	to        int64 // stop at the first non-backfill row that starts at or after this

	found []tickScanResult
	at    []byte // last key read in period, or nil
	begun bool   // period has been entered
	done  bool
}

type tickScanResult struct {
	tick *store.Tick
	err  error
}

func (l *tickScanner) each(yield func(*store.Tick, error) bool) {
	for !l.done {
		l.found = l.found[:0]
		if err := l.s.view(l.chunk); err != nil {
			yield(nil, err)
			return
		}
		for _, f := range l.found {
			if !yield(f.tick, f.err) {
				l.done = true
				return
			}
		}
	}
}

// chunk continues the scan for one read transaction, collecting tick outcomes in l.found.
func (l *tickScanner) chunk(tx *bbolt.Tx) error {
	group := tx.Bucket([]byte(ticksBucket))
	for !l.done {
		period, ok := nextPeriod(group, l.period, l.reverse)
		if !ok || !l.reverse && period > l.last || l.reverse && period < l.last {
			l.done = true
			return nil
		}
		parts := partsOf(group, ticksBucket, period)
		if !l.begun {
			l.begin(parts)
		}
		if full := l.read(parts); full || l.done {
			l.period = period
			return nil
		}

		l.begun, l.at = false, nil
		switch {
		case period == l.last:
			l.done = true
		case l.reverse:
			l.period = period - 1
		default:
			l.period = period + 1
		}
	}
	return nil
}

// read reads one day's tick outcomes and reports whether the current batch is full.
func (l *tickScanner) read(parts []*historyBucketCursor) (full bool) {
	low, high := l.rest()
	bytesRead := 0
	merge(parts, low, high, l.reverse, func(p *historyBucketCursor) bool {
		t, err := read[store.Tick](pathText(p.path), p.k, p.row)
		if err == nil && t.From >= l.to && !t.Backfill && !l.reverse {
			l.done = true
			l.end(parts)
			return false
		}
		l.found = append(l.found, tickScanResult{t, err})
		l.at = bytes.Clone(p.k)
		bytesRead += len(p.row)
		full = len(l.found) >= chunkRows || bytesRead >= chunkBytes
		return !full
	})
	return full
}

// begin starts a day's tick scan by checking the values around its key range for
// corruption.
func (l *tickScanner) begin(parts []*historyBucketCursor) {
	l.begun = true
	for _, p := range parts {
		if err := checkNeighbors(p.b, p.path, l.low, l.high); err != nil {
			l.found = append(l.found, tickScanResult{err: err})
		}
	}
}

// end verifies the first unread tick outcome of each bucket, in case a corrupt key
// has moved it out of the scanned range.
func (l *tickScanner) end(parts []*historyBucketCursor) {
	for _, p := range parts {
		if err := checkRow(p.path, p.k, p.row); err != nil {
			l.found = append(l.found, tickScanResult{err: err})
		}
	}
}

// rest returns the key range of the tick outcomes still unread in the day being scanned.
func (l *tickScanner) rest() (low, high []byte) {
	switch {
	case l.at == nil:
		return l.low, l.high
	case l.reverse:
		return l.low, l.at
	}
	return append(bytes.Clone(l.at), 0), l.high
}
