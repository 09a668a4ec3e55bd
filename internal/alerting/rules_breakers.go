package alerting

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
)

// A tripped circuit breaker causes up to three alerts: its health problem, the error that
// tripped it and the backlog behind it. The API returns all three. The last two are symptoms,
// which name the problem in their values and are not displayed. For notifications, see
// [symptomMerger].

const maxNamedKeys = 3

// breakerProblems maps the gate of each kind of breaker to its kind of health problem.
var breakerProblems = map[string]string{"breaker": health.BreakerProbing.Kind(), "key_breaker": health.KeyBreakersTripped.Kind()}

func isBreakerProblem(p health.Problem) bool {
	return p.Is(health.BreakerProbing) || p.Is(health.KeyBreakersTripped)
}

func (n *Alert) reportsBreaker() bool { return n.Kind == "health" && isBreakerProblem(n.problem()) }

// withTrippedKeys adds the first suspended keys to a problem of their queue.
func withTrippedKeys(p health.Problem, keys []TrippedKey) health.Problem {
	if len(keys) == 0 || p.Text.English == "" {
		return p
	}
	parts := []health.Text{p.Text}
	if p.Text.ID == "" && len(p.Text.Parts) > 0 { // the remedy stays last
		parts = slices.Clone(p.Text.Parts)
	}
	for i, k := range keys[:min(len(keys), maxNamedKeys)] {
		name := health.Detail(message.KeySuspended, k.Key)
		if k.Tenant != "" {
			name = health.Detail(message.TenantKeySuspended, k.Key, k.Tenant)
		}
		parts = slices.Insert(parts, 1+i, name)
	}
	p.Text = health.Join(parts...)
	p.Reason = p.Text.English
	return p
}

// markSymptoms marks the symptoms of each breaker among alerts, and copies their details to
// the breaker's alert.
func (in *Input) markSymptoms(alerts []Alert) []Alert {
	for i := range alerts {
		breaker := &alerts[i]
		if !breaker.reportsBreaker() {
			continue
		}
		for j := range alerts {
			if n := &alerts[j]; in.canInclude(breaker, n) {
				breaker.include(n)
				n.Values.Problem = breaker.Values.Problem
			}
		}
	}
	return alerts
}

// canInclude reports whether n is a symptom that the breaker's alert can include. That alert holds
// at most one error, so any further error keeps its own alert.
func (in *Input) canInclude(breaker, n *Alert) bool {
	gate := cmp.Or(n.Values.Gate, in.CauseGates[n.Values.Cause])
	hasRoom := n.Kind == "queue" || n.Kind == "cause" && breaker.Values.Cause == ""
	return hasRoom && n.Values.Queue == breaker.Values.Queue && breakerProblems[gate] == breaker.Values.Problem
}

// include copies the details of a symptom to n, the alert of its breaker.
func (n *Alert) include(symptom *Alert) {
	v, from := &n.Values, &symptom.Values
	if symptom.Kind == "queue" {
		v.Count, v.Wait = from.Count, from.Wait
		n.Text += fmt.Sprintf("; waiting runs: %d", v.Count)
		return
	}
	n.Level, n.Since, n.Proof = symptom.Level, symptom.Since, symptom.Proof
	v.Cause, v.Failed, v.Retrying = from.Cause, from.Failed, from.Retrying
	n.Text += fmt.Sprintf("; task %q: %d failed permanently in the last 15 minutes, %d retrying", from.Task, v.Failed, v.Retrying)
}
