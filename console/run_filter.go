package console

import (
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
	"github.com/escapement-go/scheduler/internal/jsonsearch"
	"github.com/escapement-go/scheduler/internal/message"
)

// A runMatcher combines a filter that the scheduler evaluates with conditions that
// the console checks per run.
type runMatcher struct {
	scheduler.RunFilter
	matchesNothing bool  // nothing can match, typically because the filter is out of scope
	retrying       *bool // if set, whether a scheduled run must be waiting for a retry
	minDuration    time.Duration
	text           string
	escapedText    []byte                                               // text, JSON-escaped
	payloads       func(*scheduler.Run) (input, result json.RawMessage) // returns the redacted payloads to search
	allowed        func(*scheduler.Run) bool                            // authorizes a bulk action per run
	withDurations  bool                                                 // include duration percentiles in counts
}

func (q *apiRequest) scopeMatcher() runMatcher {
	return runMatcher{RunFilter: scheduler.RunFilter{Queues: q.scope.Queues, Tenants: q.scope.Tenants}}
}

// matcher parses the filter and restricts it to the caller's scope.
func (f runsFilter) matcher(q *apiRequest) (runMatcher, error) {
	m := runMatcher{RunFilter: scheduler.RunFilter{
		Tasks: f.Task, Workers: f.Worker, Schedule: f.Schedule, Parent: f.Parent, Meta: f.Meta, Cause: f.Cause, From: f.From, To: f.To,
		Key: f.Key, UniqueKey: f.UniqueKey,
	}, text: f.Text}
	var queuesOverlap, tenantsOverlap bool
	m.Queues, queuesOverlap = intersectScope(f.Queue, q.scope.Queues)
	m.Tenants, tenantsOverlap = intersectScope(f.Tenant, q.scope.Tenants)
	m.matchesNothing = !queuesOverlap || !tenantsOverlap

	if f.Took != "" {
		minDuration, err := parseDuration("parameter took", strings.TrimSuffix(f.Took, ".."))
		if err != nil {
			return m, err
		}
		if minDuration <= 0 { // 0 would pass as a filter yet match every run
			return m, invalid("parameter \"took\" must be a positive duration such as 10s, got %q", f.Took)
		}
		m.minDuration = minDuration
	}
	if f.Text != "" {
		if err := q.acquireSearch(); err != nil {
			return m, err
		}
		m.payloads = q.payloads
		m.escapedText, _ = json.Marshal(f.Text)
		m.escapedText = m.escapedText[1 : len(m.escapedText)-1]
	}
	return m, m.parseStates(f.State)
}

// parseStates parses state names. The API splits [scheduler.Scheduled] into
// "scheduled" and "retrying".
func (m *runMatcher) parseStates(names []string) error {
	for _, name := range names {
		var state scheduler.RunState
		if name == "retrying" {
			state = scheduler.Scheduled
		} else if err := state.UnmarshalText([]byte(name)); err != nil {
			return invalid("unknown run state %q", name)
		}
		if !slices.Contains(m.States, state) {
			m.States = append(m.States, state)
		}
	}
	if wantRetrying, wantScheduled := slices.Contains(names, "retrying"), slices.Contains(names, "scheduled"); wantRetrying != wantScheduled {
		m.retrying = &wantRetrying
	}
	return nil
}

// matches reports whether r meets the conditions that RunFilter does not cover.
func (m *runMatcher) matches(r *scheduler.Run) bool {
	if m.matchesNothing { // an empty intersection with the scope leaves RunFilter unrestricted
		return false
	}
	if m.retrying != nil && r.State == scheduler.Scheduled && isRetrying(r) != *m.retrying {
		return false
	}
	if m.minDuration > 0 && attemptDuration(r) < m.minDuration {
		return false
	}
	return m.text == "" || m.containsText(r)
}

// containsText reports whether r's error, input or result contains the search text
// after redaction, so that searches cannot be used to guess secrets.
func (m *runMatcher) containsText(r *scheduler.Run) bool {
	if r.Error != "" && m.inError(r.Error) && m.inError(maskText(r.Error)) {
		return true
	}
	if !m.inJSON(r.Input) && !m.inJSON(r.Result) { // fast path that avoids redaction
		return false
	}
	input, result := m.payloads(r)
	return m.inJSON(input) || m.inJSON(result)
}

// inError searches a run's error both as stored, which is how the API returns it, and
// as the console and the command-line tool display it in English.
func (m *runMatcher) inError(stored string) bool {
	return strings.Contains(stored, m.text) || strings.Contains(message.Display(stored), m.text)
}

func (m *runMatcher) inJSON(data json.RawMessage) bool {
	return jsonsearch.Contains(data, m.text, m.escapedText)
}

// isNative reports whether [scheduler.RunFilter] expresses the whole filter, so that
// the console does not have to check each run.
func (m *runMatcher) isNative() bool {
	return m.retrying == nil && m.minDuration == 0 && m.text == ""
}

// canAggregate reports whether the scheduler's aggregate counts support this filter.
// If not, matching runs must be read and counted one by one.
func (m *runMatcher) canAggregate() bool {
	return m.isNative() && m.Schedule == "" && m.Parent.IsZero() && len(m.Meta) == 0 && len(m.Workers) == 0 && m.Key == "" && m.UniqueKey == ""
}

func (f *runsFilter) isEmpty() bool { return reflect.ValueOf(*f).IsZero() }

func (f runsFilter) hash() string { return hashFilter(f) }

func hashFilter(f any) string {
	text, err := json.Marshal(f)
	if err != nil {
		panic(fmt.Sprintf("console: encode filter: %v", err)) // unreachable: every field is encodable
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:4])
}

func forEachRun(ctx context.Context, sched *scheduler.Scheduler, f scheduler.RunFilter, visit func(*scheduler.Run)) error {
	for r, err := range sched.Runs(ctx, f) {
		if err != nil {
			return err
		}
		visit(&r)
	}
	return nil
}
