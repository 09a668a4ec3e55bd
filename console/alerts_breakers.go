package console

import (
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/store"
)

// breakerSample is the number of failed runs, and of retrying runs, that must all be behind a breaker.
const breakerSample = 20

// loadBreakers sets the fields of in that describe breakers, from its queues and causes.
func (h *overviewHTTPHandler) loadBreakers(q *apiRequest, in *alertRuleInput) (err error) {
	in.Tripped, in.CauseGates = make(map[string][]alerting.TrippedKey), make(map[string]string)
	var visible []health.Problem
	for i := range in.queues {
		queue := &in.queues[i]
		if queue.failingKeys {
			for _, k := range h.queues.trippedKeys(q.scope, queue.Name) {
				if k.overdue || !queue.KeyBreaker.OnRetryAfter {
					in.Tripped[queue.Name] = append(in.Tripped[queue.Name], alerting.TrippedKey{Key: k.Key, Tenant: k.Tenant})
				}
			}
		}
		if n := len(in.Tripped[queue.Name]); n > 0 {
			visible = append(visible, health.KeyBreakersTripped.New(queue.Name, queue.Name, n).With(message.BreakerRemedy))
		}
		if queue.failing && queue.Waiting > 0 { // the usual text counts the attempts of all tenants
			visible = append(visible, health.BreakerTripped.New(queue.Name).With(message.BreakerRemedy))
		}
	}
	if len(visible) == 0 {
		return nil
	}
	if !q.scope.unrestricted() { // it has no other health problems
		in.Health = []node.MemberHealth{{OK: true, Problems: visible}}
	}

	for i := range in.Causes {
		c := &in.Causes[i]
		tripped := slices.ContainsFunc(visible, func(p health.Problem) bool { return p.Subject == c.Queue })
		if err == nil && tripped && (c.N >= failing.MinFailures || c.Unrecovered) {
			in.CauseGates[c.Cause], err = h.breakerOfCause(q, in, c)
		}
	}
	return err
}

// breakerOfCause returns the gate of the breaker that would stop all the latest runs of c, or "".
func (h *overviewHTTPHandler) breakerOfCause(q *apiRequest, in *alertRuleInput, c *alerting.Cause) (string, error) {
	f := q.scopeMatcher().RunFilter
	f.Cause, f.FinishedSince, f.Limit = c.Cause, earliest(c.Last, in.Now.Add(-overviewWindow)), breakerSample
	keys := make(map[store.KeyID]bool)
	for _, f := range failureFilters(f) {
		err := forEachRun(q.ctx(), h.sched, f, func(r *scheduler.Run) { keys[store.KeyID{Queue: r.Queue, Tenant: r.Tenant, Key: r.Key}] = true })
		if err != nil {
			return "", err
		}
	}

	sameQueue, allSuspended := len(keys) > 0, true
	for id := range keys {
		sameQueue = sameQueue && id.Queue == c.Queue
		allSuspended = allSuspended && slices.ContainsFunc(in.Tripped[c.Queue], func(k alerting.TrippedKey) bool { return k.Key == id.Key && k.Tenant == id.Tenant })
	}
	switch {
	case !sameQueue:
		return "", nil
	case allSuspended:
		return "key_breaker", nil
	}
	return "breaker", nil
}
