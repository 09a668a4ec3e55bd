package console

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// minIDSuffix is the fewest trailing hex digits that can be used to search for a run ID.
// With a million runs, about one six-digit suffix in 16 is ambiguous. Short IDs are
// suffixes because an ID starts with a timestamp, which many runs share.
const minIDSuffix = 6

// idSuffixes holds the suffixes in the parameter "id", by position. The position of a
// whole ID is empty.
type idSuffixes []string

// match returns the position of the first suffix that id ends with, or -1.
func (s idSuffixes) match(id string) int {
	return slices.IndexFunc(s, func(suffix string) bool { return suffix != "" && strings.HasSuffix(id, suffix) })
}

func (s idSuffixes) hash() string { return hashFilter(s) }

// listByID returns the runs with the given IDs or ID suffixes, skipping unknown ones.
// Each page is in the order of the request. A cursor continues only the search for
// suffixes, so a limit that the whole IDs use up truncates the result.
func (h *runHTTPHandler) listByID(q *apiRequest, in runsQuery) (RunPage, error) {
	ids, suffixes, err := parseIDTerms(in.ID)
	if err != nil {
		return RunPage{}, err
	}
	before, err := decodeCursor(in.After, suffixes)
	if err != nil {
		return RunPage{}, err
	}
	hasSuffix := len(ids) < len(in.ID)
	if in.After != "" {
		ids = nil
	}

	limit := clampOrDefault(in.Limit, maxPageSize, maxPageSize)
	matches, room := make([][]Run, len(in.ID)), limit
	for i, id := range ids {
		r, err := h.sched.Get(q.ctx(), id)
		switch {
		case errors.Is(err, scheduler.ErrNotFound):
		case err != nil:
			return RunPage{}, err
		case q.scope.contains(r.Tenant, r.Queue):
			matches[i] = []Run{q.runSummary(r)}
			room--
		}
	}

	var page RunPage
	if hasSuffix {
		if page, err = h.findBySuffix(q, suffixes, before, max(room, 1), matches); err != nil {
			return RunPage{}, err
		}
	}
	page.Runs = append([]Run{}, slices.Concat(matches...)...)
	if len(page.Runs) > limit { // a cursor would skip the runs that are cut
		return RunPage{Runs: page.Runs[:limit]}, nil
	}
	return page, nil
}

// parseIDTerms separates whole IDs from suffixes. Both are keyed by their position in terms.
func parseIDTerms(terms []string) (ids map[int]scheduler.RunID, suffixes idSuffixes, err error) {
	if len(terms) > defaultPageSize {
		return nil, nil, invalid("got %d run IDs; the maximum is %d", len(terms), defaultPageSize)
	}

	ids, suffixes = make(map[int]scheduler.RunID), make(idSuffixes, len(terms))
	for i, text := range terms {
		if id, err := scheduler.ParseRunID(text); err == nil {
			ids[i] = id
			continue
		}
		suffix := strings.ToLower(text)
		if len(suffix) < minIDSuffix || strings.Trim(suffix, "0123456789abcdef-") != "" {
			return nil, nil, invalid("%q is not a run ID or a suffix of at least %d hex digits", suffix, minIDSuffix)
		}
		suffixes[i] = suffix
	}
	return ids, suffixes, nil
}

// findBySuffix appends the runs whose IDs end with suffixes[i] to matches[i], newest
// first. It stops at limit matches or after maxSearchTime. The returned page sets only
// Next and Searched.
func (h *runHTTPHandler) findBySuffix(q *apiRequest, suffixes idSuffixes, before scheduler.RunID, limit int, matches [][]Run) (RunPage, error) {
	f := q.scopeMatcher().RunFilter
	f.Before = before
	q.searchKind = pagedSearch
	if err := q.acquireSearch(); err != nil {
		return RunPage{}, err
	}

	var last scheduler.RunID
	started, scanned, found := time.Now(), 0, 0
	for r, err := range h.sched.Runs(q.ctx(), f) {
		if err != nil {
			return RunPage{}, err
		}
		if i := suffixes.match(r.ID.String()); i >= 0 {
			if found == limit {
				return RunPage{Next: encodeCursor(last, suffixes)}, nil
			}
			matches[i] = append(matches[i], q.runSummary(r))
			found++
		}

		last = r.ID
		scanned++
		if scanned%256 == 0 && time.Since(started) > maxSearchTime {
			return RunPage{Next: encodeCursor(last, suffixes), Searched: last.Time()}, nil
		}
	}
	return RunPage{}, nil
}
