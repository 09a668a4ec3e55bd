package boltstore

import (
	"bytes"
	"iter"
	"math"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// Tick outcomes are stored in buckets by day.
const nsPerDay = 86_400_000_000_000

func dayOf(ns int64) uint32 { return uint32(max(ns, 0) / nsPerDay) }

// Ticks yields a schedule's tick records that overlap the time range [from, to), in
// ns. A record holds the outcome of one or more consecutive ticks, and records are
// ordered by their last tick.
//
// Backfill records that lie after the range may also be yielded. A corrupt record
// yields an error, and the listing continues. Cost: O(records yielded).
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
			l := &tickScanner{store: s, low: bounds[0], high: bounds[1], period: dayOf(from), lastPeriod: math.MaxUint32, to: to}
			l.each(yield)
			return
		}

		// Rows are keyed by their last tick, so spans that extend past to come first.
		var beyond []tickScanResult
		l := &tickScanner{store: s, low: end[:], high: bounds[1], period: dayOf(to), lastPeriod: math.MaxUint32, to: to}
		l.each(func(t *store.Tick, err error) bool {
			beyond = append(beyond, tickScanResult{t, err})
			return true
		})
		for _, f := range slices.Backward(beyond) {
			if !yield(f.tick, f.err) {
				return
			}
		}
		l = &tickScanner{store: s, reverse: true, low: bounds[0], high: end[:], period: dayOf(to), lastPeriod: dayOf(from), to: to}
		l.each(yield)
	}
}

// A tickScanner reads a schedule's tick outcomes in key order, one day at a time.
type tickScanner struct {
	store      *Store
	reverse    bool
	low, high  []byte // half-open key range; a nil high is unbounded
	period     uint32 // day being scanned
	lastPeriod uint32
	to         int64 // stop at the first non-backfill row that starts at or after this

	found   []tickScanResult
	lastKey []byte // last key read in period, or nil
	begun   bool   // period has been entered
	done    bool
}

type tickScanResult struct {
	tick *store.Tick
	err  error
}

func (s *tickScanner) each(yield func(*store.Tick, error) bool) {
	for !s.done {
		s.found = s.found[:0]
		if err := s.store.view(s.scanChunk); err != nil {
			yield(nil, err)
			return
		}
		for _, f := range s.found {
			if !yield(f.tick, f.err) {
				s.done = true
				return
			}
		}
	}
}

// scanChunk continues the scan for one read transaction, collecting tick outcomes in s.found.
func (s *tickScanner) scanChunk(tx *bbolt.Tx) error {
	group := tx.Bucket([]byte(ticksBucket))
	for !s.done {
		period, ok := nextPeriod(group, s.period, s.reverse)
		if !ok || !s.reverse && period > s.lastPeriod || s.reverse && period < s.lastPeriod {
			s.done = true
			return nil
		}
		parts := periodCursors(group, ticksBucket, period)
		if !s.begun {
			s.beginPeriod(parts)
		}
		if full := s.readPeriod(parts); full || s.done {
			s.period = period
			return nil
		}

		s.begun, s.lastKey = false, nil
		switch {
		case period == s.lastPeriod:
			s.done = true
		case s.reverse:
			s.period = period - 1
		default:
			s.period = period + 1
		}
	}
	return nil
}

// readPeriod appends one day's tick outcomes to s.found, or stops when s.found is full.
func (s *tickScanner) readPeriod(parts []*historyBucketCursor) (full bool) {
	low, high := s.remainingRange()
	bytesRead := 0
	mergeCursors(parts, low, high, s.reverse, func(p *historyBucketCursor) bool {
		t, err := decodeRow[store.Tick](displayPath(p.path), p.k, p.row)
		// Only a regular record past the range ends the scan; a backfill does not.
		if err == nil && t.From >= s.to && !t.Backfill && !s.reverse {
			s.done = true
			s.checkUnread(parts)
			return false
		}
		s.found = append(s.found, tickScanResult{t, err})
		s.lastKey = bytes.Clone(p.k)
		bytesRead += len(p.row)
		full = len(s.found) >= chunkRows || bytesRead >= chunkBytes
		return !full
	})
	return full
}

// beginPeriod starts the scan of one day's tick records. It reports corruption by
// adding error results to s.found.
func (s *tickScanner) beginPeriod(parts []*historyBucketCursor) {
	s.begun = true
	for _, p := range parts {
		// A record that belongs in the range may have a corrupt key outside it.
		if err := checkNeighbors(p.b, p.path, s.low, s.high); err != nil {
			s.found = append(s.found, tickScanResult{err: err})
		}
	}
}

// checkUnread makes sure that corruption did not end the scan early. A corrupt record
// can appear to lie past the requested range, and would then be skipped silently. So
// checkUnread verifies each cursor's current record and adds any errors to s.found.
func (s *tickScanner) checkUnread(parts []*historyBucketCursor) {
	for _, p := range parts {
		if err := checkRow(p.path, p.k, p.row); err != nil {
			s.found = append(s.found, tickScanResult{err: err})
		}
	}
}

func (s *tickScanner) remainingRange() (low, high []byte) {
	switch {
	case s.lastKey == nil:
		return s.low, s.high
	case s.reverse:
		return s.low, s.lastKey
	}
	return append(bytes.Clone(s.lastKey), 0), s.high
}
