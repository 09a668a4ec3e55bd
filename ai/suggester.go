package ai

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
)

type fixSuggester struct {
	cfg       *Config
	proposals *proposalStore
	analyzer  *ruleBasedAnalyzer
	planner   *proposalPlanner
	reviewer  *proposalReviewer

	mu      sync.Mutex // guards lastRun
	lastRun time.Time
}

// suggest turns rule findings into proposals, at most once an hour.
func (sg *fixSuggester) suggest(ctx context.Context, now time.Time) error {
	sg.mu.Lock()
	due := now.Sub(sg.lastRun) >= time.Hour
	if due {
		sg.lastRun = now
	}
	sg.mu.Unlock()
	if !due {
		return nil
	}

	found, ruleErr := sg.analyzer.evaluate(ctx) // use the findings even if one rule failed
	var past []Proposal
	for p, err := range sg.proposals.list(ctx) {
		if err != nil {
			return err
		}
		past = append(past, p)
	}

	for _, f := range found {
		d := f.draft
		if d == nil || slices.ContainsFunc(past, func(p Proposal) bool { return p.suppresses(d, now) }) {
			continue
		}
		p, err := sg.planner.propose(ctx, *d)
		if errors.Is(err, scheduler.ErrInvalid) || errors.Is(err, scheduler.ErrConflict) || errors.Is(err, scheduler.ErrNotFound) {
			continue // the dry run failed, or the schedule was changed or deleted
		}
		if errors.Is(err, scheduler.ErrOverloaded) {
			ruleErr = cmp.Or(ruleErr, err) // another rule may still have room
			continue
		}
		if err != nil {
			return err
		}
		if p, err = sg.approveByPolicy(ctx, p, past, now); err != nil {
			return err
		}
		past = append(past, p)
	}
	return ruleErr
}

// approveByPolicy approves p automatically if the [Config.Approve] callback accepts
// it. At most five proposals per hour are approved this way.
func (sg *fixSuggester) approveByPolicy(ctx context.Context, p Proposal, past []Proposal, now time.Time) (Proposal, error) {
	const limit = 5
	recent := 0
	for _, other := range past {
		if slices.ContainsFunc(other.Log, func(e Entry) bool { return e.By == policyApprover && now.Sub(e.Time) < time.Hour }) {
			recent++
		}
	}
	if sg.cfg.Approve == nil || !p.isTuning() || recent >= limit || !sg.cfg.Approve(ctx, p) {
		return p, nil
	}

	p, err := sg.reviewer.approve(ctx, p.ID, p.Digest, policyApprover, false)
	if errors.Is(err, scheduler.ErrConflict) || errors.Is(err, ErrStale) || errors.Is(err, ErrDigest) || errors.Is(err, scheduler.ErrInvalid) {
		return p, nil // leave it for a reviewer
	}
	return p, err
}

const policyApprover = "policy" // approver name for [Config.Approve]

// suppresses reports whether proposal p makes the new suggestion d redundant. They must
// target the same schedule or queue, and one of these must hold:
//   - p is awaiting review, or was applied and is still being monitored.
//   - p resembles d and was closed recently, but not for being outdated ([Stale]).
func (p *Proposal) suppresses(d *Draft, now time.Time) bool {
	if p.Schedule != d.Schedule || p.Queue != d.Queue {
		return false
	}
	if p.State == Open || p.State == Watched {
		return true
	}
	last := p.Created
	if n := len(p.Log); n > 0 {
		last = p.Log[n-1].Time
	}
	return p.State != Stale && now.Sub(last) < repeatCooldown && similarChanges(p.Set, d.Set)
}

// similarChanges reports whether two changes set the same fields to values within
// 25% of each other. The tolerance absorbs day-to-day noise in suggested values.
func similarChanges(x, y json.RawMessage) bool {
	var a, b map[string]json.RawMessage
	if json.Unmarshal(x, &a) != nil || json.Unmarshal(y, &b) != nil {
		return false // one of them is an action
	}
	return maps.EqualFunc(a, b, func(v, w json.RawMessage) bool {
		n, m := numericValue(v), numericValue(w)
		return bytes.Equal(v, w) || min(n, m) > 0 && max(n, m)-min(n, m) < min(n, m)/4
	})
}
