package console

import (
	"encoding/binary"
	"iter"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

const (
	defaultPageSize = 50
	maxPageSize     = 500

	// maxSearchTime limits an unindexed scan. The request then returns a partial page
	// with a cursor.
	maxSearchTime = 250 * time.Millisecond
)

func (h *runHTTPHandler) list(q *apiRequest, in runsQuery) (RunPage, error) {
	if len(in.ID) > 0 {
		return h.listByID(q, in)
	}
	q.searchKind = pagedSearch
	f, err := in.runsFilter.matcher(q)
	if err != nil {
		return RunPage{}, err
	}
	if f.RunFilter.Before, err = decodeCursor(in.After, in.runsFilter); err != nil {
		return RunPage{}, err
	}

	page := RunPage{Runs: []Run{}}
	if f.matchesNothing {
		return page, nil
	}

	if in.After == "" && f.canAggregate() {
		counts, err := h.stats.count(q, &in.runsFilter, f)
		if err := q.allowPartial(err); err != nil {
			return RunPage{}, err
		}
		if !q.partial {
			page.Total = new(int)
		}
		for _, c := range counts {
			*page.Total += c.N
		}
	}
	if err := h.fillPage(q, &page, &f, in.runsFilter, clampOrDefault(in.Limit, defaultPageSize, maxPageSize)); err != nil {
		return RunPage{}, err
	}
	if in.After == "" {
		page.Warnings = unknownNames(q, h.sched, &in.runsFilter, page.Runs)
	}
	return page, nil
}

// fillPage scans for matching runs until the page is full or maxSearchTime has passed.
func (h *runHTTPHandler) fillPage(q *apiRequest, page *RunPage, f *runMatcher, filter runsFilter, limit int) error {
	started, scanned := time.Now(), 0
	for part := range timeSlices(f.RunFilter, h.now()) {
		for r, err := range h.sched.Runs(q.ctx(), part) {
			if err != nil {
				return err
			}
			if f.matches(&r) {
				if len(page.Runs) == limit {
					page.Next = encodeCursor(page.Runs[limit-1].ID, filter)
					return nil
				}
				page.Runs = append(page.Runs, q.runSummary(r))
			}

			if scanned++; scanned%256 == 0 && time.Since(started) > maxSearchTime {
				page.Next, page.Searched = encodeCursor(r.ID, filter), r.ID.Time()
				return nil
			}
		}

		if time.Since(started) > maxSearchTime && !part.From.Equal(f.From) {
			page.Next, page.Searched = encodeCursor(lowestID(part.From), filter), part.From
			return nil
		}
	}
	return nil
}

// timeSlices splits f into filters for consecutive time ranges, newest first. The
// caller can then check its deadline after each range, even if no run matches. The
// first range is an hour long, and ranges grow as long as they are quick to scan.
func timeSlices(f scheduler.RunFilter, end time.Time) iter.Seq[scheduler.RunFilter] {
	for _, bound := range []time.Time{f.To, f.Before.Time()} {
		if !bound.IsZero() && bound.After(time.UnixMilli(0)) && bound.Before(end) {
			end = bound
		}
	}

	return func(yield func(scheduler.RunFilter) bool) {
		const year = 365 * 24 * time.Hour
		part := f
		for length := time.Hour; ; part.To = part.From {
			started := time.Now()
			if end = end.Add(-length).Truncate(time.Millisecond); length > year || !end.After(f.From) {
				part.From = f.From
				yield(part)
				return
			}
			if part.From = end; !yield(part) {
				return
			}
			if time.Since(started) < maxSearchTime/10 {
				length *= 4
			}
		}
	}
}

// lowestID returns the smallest run ID with timestamp t.
func lowestID(t time.Time) (id scheduler.RunID) {
	binary.BigEndian.PutUint64(id[:], uint64(t.UnixMilli())<<16)
	id[6], id[8] = 0x70, 0x80 // UUIDv7 version and variant
	return id
}

// A cursorFilter is the search that a page cursor belongs to.
type cursorFilter interface{ hash() string }

// encodeCursor returns a page cursor. It includes a hash of the filter to detect
// use with a different one.
func encodeCursor(last scheduler.RunID, f cursorFilter) string { return last.String() + "." + f.hash() }

// decodeCursor returns the run ID in a cursor, or the zero ID for the first page.
func decodeCursor(text string, f cursorFilter) (id scheduler.RunID, err error) {
	if text == "" {
		return id, nil
	}
	run, hash, _ := strings.Cut(text, ".")
	if hash != f.hash() {
		return id, invalid("parameter \"after\" is a cursor for a different filter; start from the first page")
	}
	return scheduler.ParseRunID(run)
}
