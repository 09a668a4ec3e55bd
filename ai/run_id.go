package ai

import (
	"context"
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler"
)

const (
	minIDSuffix   = 6       // as in the HTTP API
	maxSuffixScan = 200_000 // runs; suffixes are not indexed
)

// resolveRunID converts text to a run ID. It accepts a full ID or a suffix, which
// is how the console abbreviates IDs. A suffix must match exactly one of the recent
// runs visible to the caller.
func (ts *toolset) resolveRunID(ctx context.Context, c Caller, text string) (found scheduler.RunID, err error) {
	if id, err := scheduler.ParseRunID(text); err == nil {
		return id, nil
	}
	suffix := strings.ToLower(text)
	if len(suffix) < minIDSuffix || len(suffix) >= len(found.String()) || strings.Trim(suffix, "0123456789abcdef-") != "" {
		return found, fmt.Errorf("%.64q is not a run ID or a suffix of at least %d hex digits: %w", text, minIDSuffix, scheduler.ErrInvalid)
	}

	for r, err := range ts.sched.Runs(ctx, c.restrict(scheduler.RunFilter{Limit: maxSuffixScan})) {
		if err != nil {
			return scheduler.RunID{}, err
		}
		if !strings.HasSuffix(r.ID.String(), suffix) {
			continue
		}
		if !found.IsZero() {
			return scheduler.RunID{}, fmt.Errorf("%q matches both %v and %v; use a full ID: %w", text, found, r.ID, scheduler.ErrInvalid)
		}
		found = r.ID
	}
	if found.IsZero() {
		return found, fmt.Errorf("no recent run has an ID ending in %q; use the full ID: %w", text, scheduler.ErrNotFound)
	}
	return found, nil
}
