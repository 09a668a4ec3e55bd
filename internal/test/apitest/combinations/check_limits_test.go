package combinations_test

import (
	"cmp"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

// A scope is a set of runs that share a limit.
type scope struct{ queue, tenant, key string }

func queueScope(x *execution) (scope, bool)  { return scope{queue: x.view.Queue}, true }
func tenantScope(x *execution) (scope, bool) { return scope{tenant: x.view.Tenant}, true }
func keyScope(x *execution) (scope, bool) {
	return scope{x.view.Queue, x.view.Tenant, x.view.Key}, x.view.Key != ""
}

// A claim is a period in which an execution or a life counts toward a limit.
type claim struct {
	span
	by *execution
}

// checkClaims checks that no claim begins while its scope is at the limit.
func (w *world) checkClaims(checker, what string, claims []claim, scopeOf func(*execution) (scope, bool), limitOf func(*settings, scope) int) {
	for _, c := range claims {
		in, ok := scopeOf(c.by)
		leased := c.from - c.by.process.batchWait
		if c.by.delegated() {
			leased = instantOf(c.by.view.Created)
		}
		limit := steady(&w.trace, span{leased - grace, c.from}, func(s *settings) int { return limitOf(s, in) })
		if !ok || limit == 0 || c.to-c.from <= slack {
			continue
		}
		var others []*run
		for _, o := range claims {
			if same, _ := scopeOf(o.by); same == in && o.by.run != c.by.run && o.from <= c.from && c.from+slack < o.to {
				others = append(others, o.by.run)
			}
		}
		if len(others) >= limit {
			w.violateLocked(checker, "%s is %d, but %v proceeded at %v beside %v", what, limit, c.by, c.from, others)
			return
		}
	}
}

// countedUntil returns until when x certainly counted toward limits and overlap policies. With the
// edition, a handler that is canceled outside of a wait does so until it returns or waits.
func (w *world) countedUntil(x *execution) instant {
	owned := w.ownedUntil(x)
	timedOut := errors.Is(x.cause, scheduler.ErrTimeout) && x.call.opts.duration("heartbeat_timeout") == 0 // or it may be abandoned
	canceled := owned == x.stopAt && (timedOut || errors.Is(x.cause, scheduler.ErrCanceled))
	if !canceled || !x.process.edition || x.delegated() || w.disturbed(span{x.from, x.to}) {
		return owned
	}
	for _, s := range x.busy {
		if s.from+slack < x.stopAt && x.stopAt < s.to {
			return min(s.to, x.stopAt+store.StopTimeout)
		}
	}
	return owned
}

// stopping returns the number of canceled handlers that may still count toward a limit.
func (w *world) stopping(inScope func(*run) bool) (n int) {
	for _, x := range w.executions {
		if x.process.edition && x.to == never && (x.stopAt != never || x.batch != nil) && inScope(x.run) {
			n++
		}
	}
	return n
}

func (w *world) busyClaims() (claims []claim) {
	for _, x := range w.executions {
		for _, s := range x.busy {
			until := w.ownedUntil(x)
			if s.from < until {
				until = w.countedUntil(x)
			}
			claims = append(claims, claim{span{s.from, min(s.to, until)}, x})
		}
	}
	return claims
}

func (w *world) checkLimits() {
	claims := w.busyClaims()
	w.checkClaims("limits", "Queue.Limit", claims, queueScope, func(s *settings, in scope) int { return s.queues[in.queue].Limit })
	w.checkClaims("limits", "Queue.KeyLimit", claims, keyScope, func(s *settings, in scope) int { return s.queues[in.queue].KeyLimit })
	w.checkClaims("limits", "Tenant.Limit", claims, tenantScope, func(s *settings, in scope) int { return s.tenants[in.tenant].Limit })
	w.checkResourceQuotas()
}

// activeClaims returns the periods in which runs other than steps were certainly active.
func (w *world) activeClaims(until func(*execution) instant) (claims []claim) {
	for _, l := range w.lives() {
		end := until(l.last())
		if l.final && l.began == nil && l.run.last.State == scheduler.Succeeded {
			end = max(end, instantOf(l.run.last.Finished)) // with its cleanup
		}
		if l.run.parent == nil && l.first().view.Queue == l.last().view.Queue {
			claims = append(claims, claim{span{l.first().from, end}, l.first()})
		}
	}
	return claims
}

// admitted reports whether x may belong to a run that was already active.
func (w *world) admitted(x *execution) bool {
	revived := slices.ContainsFunc(x.run.changes, func(c change) bool { return !c.revived })
	return revived || x.run.executions[0].view.Attempt > 1 || x.run.enqueue == nil && x.call.task == flowTask.Name() || w.disturbed(span{x.from, x.from})
}

func (w *world) checkActive() {
	claims := w.activeClaims(w.ownedUntil)
	entering := func(scopeOf func(*execution) (scope, bool)) func(*execution) (scope, bool) {
		return func(x *execution) (scope, bool) {
			in, ok := scopeOf(x)
			return in, ok && !w.admitted(x)
		}
	}
	w.checkClaims("active", "Queue.MaxActive", claims, entering(queueScope), func(s *settings, in scope) int { return s.queues[in.queue].MaxActive })
	w.checkClaims("active", "Queue.KeyMaxActive", claims, entering(keyScope), func(s *settings, in scope) int { return s.queues[in.queue].KeyMaxActive })
}

func (w *world) checkRates() {
	cost := func(x *execution) int { return x.call.opts.count("cost", 1) }
	w.checkRate("Queue.Rate", queueScope, cost, func(s *settings, in scope) scheduler.Rate { return s.queues[in.queue].Rate })
	w.checkRate("Queue.KeyRate", keyScope, cost, func(s *settings, in scope) scheduler.Rate { return s.queues[in.queue].KeyRate })
	w.checkRate("Tenant.Rate", tenantScope, func(*execution) int { return 1 }, func(s *settings, in scope) scheduler.Rate { return s.tenants[in.tenant].Rate })
}

// checkRate checks the units that were consumed between any two starts.
func (w *world) checkRate(what string, scopeOf func(*execution) (scope, bool), cost func(*execution) int, rateOf func(*settings, scope) scheduler.Rate) {
	for i, first := range w.executions {
		in, ok := scopeOf(first)
		if !ok || first.delegated() || w.disturbed(span{first.from, first.from}) {
			continue
		}
		units, leased := 0, first.from-slack
		for _, x := range w.executions[i:] {
			if same, _ := scopeOf(x); same != in || x.delegated() {
				continue
			}
			if x.batch != nil { // it was leased when its batch began to collect runs, and may have waited for a slot
				leased = min(leased, w.batchLeased(x))
			}
			rate := steady(&w.trace, span{leased - grace, x.from}, func(s *settings) scheduler.Rate { return rateOf(s, in) })
			if rate.N == 0 || w.mayRefund(in, span{first.from, x.from}) {
				break
			}

			// A run in a batch may have been leased before others that started earlier.
			burst := max(rate.Burst, 1)
			if needed := time.Duration(units+min(cost(x), burst)-burst) * rate.Per / time.Duration(rate.N); x.from-leased < needed && x.batch == nil {
				w.violateLocked("rates", "%s is %v, but %d units were used from %v until %v", what, rate, units, first, x)
				return
			}
			units += cost(x)
		}
	}
}

// batchLeased returns the earliest time at which a run of a batch may have been leased.
func (w *world) batchLeased(x *execution) instant {
	if x.process.slots < 32 {
		return instantOf(x.view.Created)
	}
	return x.from - x.process.batchWait - slack
}

// mayRefund reports whether an interrupted start may have been refunded in the period.
func (w *world) mayRefund(in scope, period span) bool {
	preempted := func(x *execution) bool {
		return errors.Is(x.cause, scheduler.ErrPreempted) && period.overlaps(span{x.to, x.to + slack})
	}
	if !w.disturbed(period) && !slices.ContainsFunc(w.executions, preempted) {
		return false
	}
	return !steady(&w.trace, period, func(s *settings) bool {
		return !slices.ContainsFunc(queueNames, func(name string) bool { return (in.queue == "" || in.queue == name) && !s.queues[name].StrictRate })
	})
}

func (w *world) checkPauses() {
	for _, p := range w.pauses {
		for _, x := range w.executions {
			covered := p.queue == x.view.Queue || p.tenant != "" && p.tenant == x.view.Tenant
			if p.run != nil && len(p.run.changes) == 0 && !p.run.last.Canceled && !p.run.last.TimedOut {
				covered = x.run == p.run
			}
			if covered && !x.delegated() && x.batch == nil && x.from > p.from+grace && x.from < p.to && !w.uncertain && !w.disturbed(span{p.from, p.from + grace}) {
				w.violateLocked("pauses", "%v started during the pause from %v", x, p.from)
			}
		}
	}
}

// checkBreakers checks that a queue or key stops once its first attempts have all failed.
func (w *world) checkBreakers() {
	w.checkBreaker("Queue.Breaker", queueScope, func(q scheduler.Queue) scheduler.Breaker { return q.Breaker })
	w.checkBreaker("Queue.KeyBreaker", keyScope, func(q scheduler.Queue) scheduler.Breaker { return q.KeyBreaker })
	w.checkHolds()
}

// checkHolds checks that a run's first refusal stops its queue or key for the delay.
func (w *world) checkHolds() {
	if w.drawn["pause"] || w.drawn["broadcast"] || w.drawn["set queue"] { // these end holds
		return
	}
	for _, l := range w.lives() {
		i := slices.IndexFunc(l.executions, func(x *execution) bool { return x.outcome == asksToRetry })
		if i < 0 {
			continue
		}
		x, scopeOf := l.executions[i], keyScope
		in, ok := scopeOf(x)
		if !ok || !w.settings[0].queues[in.queue].KeyBreaker.OnRetryAfter {
			scopeOf = queueScope
			in, ok = scopeOf(x)
			ok = ok && w.settings[0].queues[in.queue].Breaker.OnRetryAfter
		}
		if !ok || !w.reported(x) || x.delegated() || x.run.last.Canceled || x.run.last.TimedOut || w.disturbed(span{0, x.to + askedDelay}) {
			continue
		}
		for _, o := range w.executions {
			if same, _ := scopeOf(o); same == in && !o.delegated() && o.batch == nil && o.from > x.to+grace && o.from < x.to+askedDelay-slack {
				w.violateLocked("breakers", "%v should have started a hold, but %v started", x, o)
			}
		}
	}
}

// mayHold reports whether a queue ever had a breaker under which refusals use no attempt.
func (w *world) mayHold(queue string) bool {
	for _, s := range w.settings {
		if q := s.queues[queue]; q.Breaker.OnRetryAfter || q.KeyBreaker.OnRetryAfter {
			return true
		}
	}
	return false
}

func (w *world) checkBreaker(what string, scopeOf func(*execution) (scope, bool), breakerOf func(scheduler.Queue) scheduler.Breaker) {
	const firstProbe = 10 * time.Second
	if w.drawn["pause"] || w.drawn["broadcast"] || w.drawn["set queue"] || w.drawn["workflows"] { // these reset or dilute the counts
		return
	}
	ended := slices.SortedStableFunc(slices.Values(w.executions), func(a, b *execution) int { return cmp.Compare(a.to, b.to) })
	failures, judged := make(map[scope]int), make(map[scope]bool)
	for i, x := range ended {
		in, ok := scopeOf(x)
		if !ok || judged[in] {
			continue
		}
		b := breakerOf(w.settings[0].queues[in.queue])
		failed := w.reported(x) && !x.delegated() && slices.Contains([]outcome{fails, panics, givesUp, asksToRetry}, x.outcome) && !x.run.last.Canceled && !x.run.last.TimedOut
		tied := slices.ContainsFunc(ended[i+1:], func(o *execution) bool { return o.to < x.to+slack && o.outcome != x.outcome })
		if failures[in]++; b.Min == 0 || !failed || tied || x.to > b.Within/2 || w.disturbed(span{0, x.to + firstProbe}) {
			judged[in] = true
			continue
		}
		if judged[in] = failures[in] == b.Min; !judged[in] {
			continue
		}
		for _, o := range w.executions {
			if same, _ := scopeOf(o); same == in && !o.delegated() && o.batch == nil && o.from > x.to+grace && o.from < x.to+firstProbe-slack {
				w.violateLocked("breakers", "%s should have tripped when %v failed, but %v started", what, x, o)
			}
		}
	}
}

// checkPlacement checks the labels, resources and slots of each process.
func (w *world) checkPlacement() {
	for _, x := range w.executions {
		if zone := x.call.opts.text("Requires"); zone != "" && zone != x.process.zone {
			w.violateLocked("placement", "%v requires the zone %s, but executed in %q", x, zone, x.process.zone)
		}
		if want := x.call.opts.count("Uses", 0); len(x.units) != want || slices.ContainsFunc(x.units, func(u int) bool { return u >= x.process.gpus }) {
			w.violateLocked("placement", "%v uses %d of %d units, but got %v", x, want, x.process.gpus, x.units)
		}

		size := 0
		for _, o := range w.executions {
			if x.batch != nil && o.batch == x.batch {
				size++
			}
			shared := slices.ContainsFunc(o.units, func(u int) bool { return slices.Contains(x.units, u) })
			if o != x && o.process == x.process && shared && o.from <= x.from && x.from < o.to && x.from < x.to {
				w.violateLocked("placement", "%v and %v hold the units %v and %v at once", o, x, o.units, x.units)
			}
		}
		if size > x.process.batchSize {
			w.violateLocked("placement", "the batch of %v has %d runs, but the limit is %d", x, size, x.process.batchSize)
		}
	}
}

func (w *world) checkSlots() {
	claims := slices.DeleteFunc(w.busyClaims(), func(c claim) bool { return c.by.batch != nil && c.by.batch != c.by })
	for _, c := range claims {
		var busy []*run
		slots, critical := c.by.process.slots, false
		for _, o := range claims {
			if o.by.process == c.by.process && o.from <= c.from && c.from < o.to {
				busy, critical = append(busy, o.by.run), critical || o.by.view.Priority == scheduler.Critical
			}
		}
		if critical && slots >= 4 {
			slots += max(1, slots/8)
		}
		if len(busy) > slots {
			w.violateLocked("slots", "%s has %d slots, but executes %v at %v", c.by.process.name, slots, busy, c.from)
			return
		}
	}
}

// checkQueue checks that a queue has the settings that were just applied.
func (w *world) checkQueue(name string, want scheduler.Queue) {
	got := w.current().queues[name]
	if want.Routing == scheduler.LeastLoaded {
		want.Routing = ""
	}
	for _, pair := range [][2]*scheduler.Breaker{{&got.Breaker, &want.Breaker}, {&got.KeyBreaker, &want.KeyBreaker}} {
		for _, b := range pair {
			b.Share, b.Within = 0, 0 // they have defaults
		}
	}
	if got != want {
		w.violate("settings", "queue %s is %s, want %s", name, nonZero(got), nonZero(want))
	}
}

// checkDeclared checks the settings after the release has replaced previous, if any.
func (w *world) checkDeclared(previous *release) {
	for name, q := range w.release.queues {
		if previous == nil {
			w.checkQueue(name, q)
		}
	}
	if previous == nil {
		w.checkInheritance()
		return
	}

	for _, name := range slices.Sorted(maps.Keys(previous.queues)) {
		_, declared := w.release.queues[name]
		if q := w.current().queues[name]; declared || q == (scheduler.Queue{}) || q != previous.queues[name] || w.drawn["set queue"] {
			continue
		}
		findings, err := w.client().Lint(scheduler.Linearizable(w.context()))
		w.must("Lint", err)

		if w.release.prune || !slices.ContainsFunc(findings, func(f scheduler.Finding) bool { return strings.Contains(f.String(), name) }) {
			w.violate("settings", "queue %s is no longer declared, but keeps its limits (WithPrune: %t; Lint: %v)", name, w.release.prune, findings)
		}
	}
}

func (w *world) checkInheritance() {
	for _, name := range tenantNames {
		want := w.release.tenants[name]
		for _, from := range []string{want.Like, scheduler.AnyTenant} {
			for f, value := range reflect.ValueOf(&want).Elem().Fields() {
				if value.IsZero() {
					value.Set(reflect.ValueOf(w.release.tenants[from]).FieldByIndex(f.Index))
				}
			}
		}
		got := w.current().tenants[name]
		if got.Weight, want.Weight = max(got.Weight, 1), max(want.Weight, 1); got != want {
			w.violate("settings", "tenant %s is %s, want %s", name, nonZero(got), nonZero(want))
		}
	}
}
