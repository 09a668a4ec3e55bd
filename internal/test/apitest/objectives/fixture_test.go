// Package objectives_test checks objectives from their declaration to the webhook. Package
// internal/objective tests the rule on many more workloads.
package objectives_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }

const (
	minute = time.Minute
	hour   = time.Hour
	day    = 24 * time.Hour

	check = 11 * time.Second // includes one check of the objectives
)

var errDeclined = errors.New("card declined")

// A script is the input of a test task. Its zero value succeeds at once.
type script struct {
	Takes    time.Duration
	Failures int  // retryable errors before the outcome
	Snoozes  bool // forever
	Sleeps   time.Duration
	Fails    bool
}

func follow(ctx context.Context, s script) error {
	select {
	case <-time.After(s.Takes):
	case <-ctx.Done():
		return ctx.Err()
	}
	switch {
	case scheduler.Current(ctx).Attempt() <= s.Failures:
		return errDeclined
	case s.Snoozes:
		return scheduler.Snooze(minute)
	case s.Sleeps > 0:
		return errors.Join(scheduler.Sleep(ctx, "first", s.Sleeps/2), scheduler.Sleep(ctx, "second", s.Sleeps/2))
	case s.Fails:
		return scheduler.Permanent(errDeclined)
	}
	return nil
}

// charge names the task that most tests declare.
var charge = scheduler.NewJob[script]("charge")

// expecting returns the handler of charge with an objective.
func expecting(o scheduler.Objective, opts ...scheduler.RunOption) scheduler.Option {
	return scheduler.WithFunc(scheduler.NewJob[script]("charge", append(opts, scheduler.Expect(o))...), follow)
}

// problem returns the text of the problem about an objective, or "".
func problem(t *testing.T, s *scheduler.Scheduler) (reason string) {
	t.Helper()
	for _, p := range s.Health(t.Context()).Problems {
		if p.Kind != "objective_missed" {
			continue
		}
		if reason != "" || p.Severity != "warning" || p.SubjectType() != "task" {
			t.Errorf("unexpected problem %+v", p)
		}
		reason = p.Reason
	}
	return reason
}

func wantMet(t *testing.T, s *scheduler.Scheduler, after time.Duration, when string) {
	t.Helper()
	time.Sleep(after)
	if got := problem(t, s); got != "" {
		t.Fatalf("%s: unexpected problem: %s", when, got)
	}
}

// wantMissed checks that there is a problem whose text has all of the words.
func wantMissed(t *testing.T, s *scheduler.Scheduler, after time.Duration, when string, words ...string) {
	t.Helper()
	time.Sleep(after)
	got := problem(t, s)
	if got == "" || slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(got, w) }) {
		t.Fatalf("%s: got the problem %q, want one with %q", when, got, words)
	}
}

// An objectiveRow is an entry of GET objectives.
type objectiveRow struct {
	Task, Within, Every, State, Tenant, Reason string
	Tolerate                                   float64
	Runs, Missed, Overdue                      int
}

func listObjectives(t *testing.T, s *scheduler.Scheduler, scope console.Scope) []objectiveRow {
	t.Helper()
	var list struct{ Objectives []objectiveRow }
	get(t, s, scope, "objectives", &list)
	return list.Objectives
}

func get(t *testing.T, s *scheduler.Scheduler, scope console.Scope, path string, out any) {
	t.Helper()
	h := console.New(s, console.Config{
		Authorize: func(*http.Request, console.Action, console.Target) error { return nil },
		Scope:     func(*http.Request) console.Scope { return scope },
	})
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/api/v1/"+path, http.NoBody))
	if err := json.Unmarshal(w.Body.Bytes(), out); err != nil || w.Code != http.StatusOK {
		t.Fatalf("GET %s: %d %s", path, w.Code, w.Body)
	}
}

// A pager receives a webhook's notifications.
type pager struct {
	mu       sync.Mutex
	received []console.Notification
}

func (p *pager) option() scheduler.Option {
	return console.WithWebhook(console.Webhook{URL: "http://127.0.0.1/alerts", Transport: p})
}

func (p *pager) RoundTrip(r *http.Request) (*http.Response, error) {
	defer r.Body.Close()
	var n console.Notification
	if err := json.NewDecoder(r.Body).Decode(&n); err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.received = append(p.received, n)
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

// want checks the notifications since the last call, and returns them.
func (p *pager) want(t *testing.T, when string, want ...string) []console.Notification {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	var got []string
	for _, n := range p.received {
		got = append(got, fmt.Sprint(n.Status, ": ", n.Alert.Title))
	}
	apitest.WantLines(t, when, got, want...)

	all := p.received
	p.received = nil
	return all
}
