package console

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// A runMatcher combines a filter that the scheduler evaluates with conditions that
// the console checks per run.
type runMatcher struct {
	scheduler.RunFilter
	none          bool  // nothing can match, typically because the filter is out of scope
	retrying      *bool // if set, whether a scheduled run must be waiting for a retry
	took          time.Duration
	text          []byte
	quoted        []byte                                               // text, JSON-escaped
	payloads      func(*scheduler.Run) (input, result json.RawMessage) // returns the redacted payloads to search
	allowed       func(*scheduler.Run) bool                            // authorizes a bulk action per run
	withDurations bool                                                 // include duration percentiles in counts
}

// scopeMatcher returns a matcher for all runs that the caller may see.
func (q *apiRequest) scopeMatcher() runMatcher {
	return runMatcher{RunFilter: scheduler.RunFilter{Queues: q.scope.Queues, Tenants: q.scope.Tenants}}
}

// matcher parses the filter and restricts it to the caller's scope.
func (f runsFilter) matcher(q *apiRequest) (runMatcher, error) {
	c := runMatcher{RunFilter: scheduler.RunFilter{
		Tasks: f.Task, Workers: f.Worker, Schedule: f.Schedule, Parent: f.Parent, Meta: f.Meta, Cause: f.Cause, From: f.From, To: f.To,
	}, text: []byte(f.Text)}
	var some, others bool
	c.Queues, some = intersectScope(f.Queue, q.scope.Queues)
	c.Tenants, others = intersectScope(f.Tenant, q.scope.Tenants)
	c.none = !some || !others

	if f.Took != "" {
		took, err := parseDuration("parameter took", strings.TrimSuffix(f.Took, ".."))
		if err != nil {
			return c, err
		}
		if took <= 0 { // 0 would pass as a filter yet match every run
			return c, invalid("parameter \"took\" must be a positive duration such as 10s, got %q", f.Took)
		}
		c.took = took
	}
	if f.Text != "" {
		if err := q.acquireSearch(); err != nil {
			return c, err
		}
		c.payloads = q.payloads
		c.quoted, _ = json.Marshal(f.Text)
		c.quoted = c.quoted[1 : len(c.quoted)-1]
	}
	return c, c.parseStates(f.State)
}

// parseStates parses state names. The API splits [scheduler.Scheduled] into
// "scheduled" and "retrying".
func (c *runMatcher) parseStates(words []string) error {
	for _, word := range words {
		var state scheduler.RunState
		if word == "retrying" {
			state = scheduler.Scheduled
		} else if err := state.UnmarshalText([]byte(word)); err != nil {
			return invalid("unknown run state %q", word)
		}
		if !slices.Contains(c.States, state) {
			c.States = append(c.States, state)
		}
	}
	if again, first := slices.Contains(words, "retrying"), slices.Contains(words, "scheduled"); again != first {
		c.retrying = &again
	}
	return nil
}

// matches reports whether r meets the conditions that RunFilter does not cover.
func (c *runMatcher) matches(r *scheduler.Run) bool {
	if c.none { // an empty intersection with the scope leaves RunFilter unrestricted
		return false
	}
	if c.retrying != nil && r.State == scheduler.Scheduled && isRetrying(r) != *c.retrying {
		return false
	}
	if c.took > 0 && attemptDuration(r) < c.took {
		return false
	}
	return len(c.text) == 0 || c.containsText(r)
}

// containsText reports whether r's error, input or result contains the search text
// after redaction, so that searches cannot be used to guess secrets.
func (c *runMatcher) containsText(r *scheduler.Run) bool {
	if text := string(c.text); strings.Contains(r.Error, text) && strings.Contains(maskText(r.Error), text) {
		return true
	}
	if !c.inJSON(r.Input) && !c.inJSON(r.Result) { // fast path that avoids redaction
		return false
	}
	input, result := c.payloads(r)
	return c.inJSON(input) || c.inJSON(result)
}

func (c *runMatcher) inJSON(data json.RawMessage) bool {
	return bytes.Contains(data, c.text) || bytes.Contains(data, c.quoted)
}

// native reports whether [scheduler.RunFilter] expresses the whole filter, so that
// the console does not have to check each run.
func (c *runMatcher) native() bool { return c.retrying == nil && c.took == 0 && len(c.text) == 0 }

// aggregated reports whether the scheduler's aggregate counts support this filter.
// If not, matching runs must be read and counted one by one.
func (c *runMatcher) aggregated() bool {
	return c.native() && c.Schedule == "" && c.Parent.IsZero() && len(c.Meta) == 0 && len(c.Workers) == 0
}

func (f *runsFilter) empty() bool { return reflect.ValueOf(*f).IsZero() }

func (f runsFilter) hash() string {
	text, err := json.Marshal(f)
	if err != nil {
		panic(fmt.Sprintf("console: encode filter: %v", err)) // unreachable: every field is encodable
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:4])
}

func forEachRun(ctx context.Context, sched *scheduler.Scheduler, f scheduler.RunFilter, do func(*scheduler.Run)) error {
	for r, err := range sched.Runs(ctx, f) {
		if err != nil {
			return err
		}
		do(&r)
	}
	return nil
}
