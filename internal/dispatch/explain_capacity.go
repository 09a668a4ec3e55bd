package dispatch

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// This file explains which work occupies the capacity that a run waits for, and what would
// help. Its functions need [runStartCandidate].scan, and visit every lease. Dispatch
// continues meanwhile, so they must not read the run's key.

// describeHolder names the work that occupies what the run waits for at a closed gate, and
// the remedy. It returns "" if that would add nothing to the gate's name.
func (l *runStartCandidate) describeHolder(gate string) string {
	if gate == "worker" {
		return l.busy()
	}
	return l.describeCompetitor(gate)
}

// busy explains why no worker accepts the run.
func (l *runStartCandidate) busy() string {
	if l.needsResources() {
		return fmt.Sprintf(message.ResourcesBusy, useText(l.at.requires.uses), l.at.task)
	}

	slots := 0
	for _, w := range l.group.workers {
		if w.draining() {
			continue
		}
		if w.held < w.effectiveSlots && l.isolated(w) {
			return l.isolationReason()
		}
		if l.group.spreads {
			slots += w.effectiveSlots
			continue
		}
		if slots += w.slots; l.class == store.Critical {
			slots += w.reserved
		}
	}

	accepting := make(map[uint64]bool)
	for _, w := range l.group.workers {
		accepting[w.session] = !w.draining()
	}
	holder := l.largestHolder(func(has *leaseState) bool { return accepting[has.session] })
	switch sole := l.soleTenant(accepting); {
	case slots == 0: // all are draining or starting
		return fmt.Sprintf(message.NoWorkerAccepting, l.at.task)
	case sole != nil && slots == 1:
		return fmt.Sprintf(message.TenantUsesOnlySlot, sole.name(), l.at.task)
	case sole != nil:
		return fmt.Sprintf(message.TenantUsesAllSlots, sole.name(), slots, l.at.task)
	case holder.leases > 0 && (slots > 1 || !holder.isLike(l)):
		return fmt.Sprintf(message.TaskUsesSlots, holder.task, holder.queue, holder.share(slots), slots, l.at.task) + "; " + l.slotRemedy(&holder)
	case slots == 1:
		return fmt.Sprintf(message.OnlySlotBusy, l.at.task)
	}
	return fmt.Sprintf(message.AllSlotsBusy, slots, l.at.task)
}

// soleTenant returns the tenant that holds every busy slot on the workers that could
// execute this run. It returns nil if there is none, or if that tenant is unnamed or
// is the run's own. The keys of sessions are those workers.
func (l *runStartCandidate) soleTenant(sessions map[uint64]bool) (t *tenantState) {
	for _, has := range l.scan.leases() {
		_, eligible := sessions[has.session]
		if has.place == store.PlaceYielded || has.queue.Name == store.Locks || !eligible {
			continue // occupies none of those slots
		}
		if has.tenant == l.tenant || has.tenant.name() == "" || t != nil && t != has.tenant {
			return nil
		}
		t = has.tenant
	}
	return t
}

// A holding is one task's and queue's part of some leases, as it relates to a waiting run.
type holding struct {
	slotHolder
	leases, total int

	sameLine  int // leases of the run's own line
	outranked int // other leases of its tenant, at its priority or a lower one
}

// largestHolder returns the task and queue with the most of the selected leases.
func (l *runStartCandidate) largestHolder(selected func(*leaseState) bool) (h holding) {
	all, sameLine, outranked := make(slotCounts), make(slotCounts), make(slotCounts)
	var has leaseState // one for all iterations, since it escapes
	for _, has = range l.scan.leases() {
		if !has.holdsSlot() || !selected(&has) {
			continue
		}
		all[has.holder()]++

		samePlace := has.queue == l.queue && has.spec.Priority == l.class
		switch {
		case has.tenant != l.tenant || has.spec.Priority > l.class:
		case samePlace && (has.slot == nil || has.slot.key == l.lineKey()):
			sameLine[has.holder()]++
		default:
			outranked[has.holder()]++
		}
	}

	h.slotHolder, h.total = all.largest()
	h.leases, h.sameLine, h.outranked = all[h.slotHolder], sameLine[h.slotHolder], outranked[h.slotHolder]
	return h
}

// share estimates how much of a capacity h uses. Leases may exceed it, since they include
// prefetched runs.
func (h *holding) share(capacity int) int {
	return min(h.leases, int(math.Ceil(float64(h.leases)*float64(capacity)/float64(h.total))))
}

// isLike reports whether l is one more run of the work that h describes.
func (h *holding) isLike(l *runStartCandidate) bool {
	return h.slotHolder == slotHolder{l.at.queue, l.at.task} && 2*h.outranked <= h.leases
}

func (l *runStartCandidate) slotRemedy(h *holding) string {
	if h.isLike(l) {
		return message.RaiseConcurrency
	}
	if remedy := l.orderRemedy(h); remedy != "" {
		return remedy
	}
	return message.LimitHolder
}

var obstacleReasons = map[overtakingObstacle]string{
	overtakingOff:     message.OvertakingOff,
	excludedRun:       message.RunNeverOvertakes,
	refusedRun:        message.RefusedRunKeepsOrder,
	tenantRateLimited: message.TenantKeepsOrder,
	tooFewSlots:       message.TooFewSlotsToOvertake,
	quarterFull:       message.QuarterFull,
}

// orderRemedy says why the run cannot overtake the backlog of h, and what would help. It
// returns "" if the order is not what delays the run.
func (l *runStartCandidate) orderRemedy(h *holding) string {
	hasBacklog := l.waitsBehind(func(w *runHeap) bool { return h.slotHolder == slotHolder{w.partition.at.queue, w.partition.at.task} })
	if !hasBacklog || 2*(h.sameLine+h.outranked) <= h.leases {
		return ""
	}

	obstacle := l.scan.d.ready.overtaking.obstacle(l)
	switch {
	case obstacle == canOvertake && h.sameLine > h.outranked:
		return message.LineKeepsOrder
	case obstacle == canOvertake, obstacle == queueKeepsOrder && h.queue != l.at.queue:
		return ""
	case obstacle == queueKeepsOrder:
		return l.queue.describeOrder() + "; " + message.DeferBulkWork
	}
	return obstacleReasons[obstacle] + "; " + message.DeferBulkWork
}

// describeOrder names the settings behind the obstacle [queueKeepsOrder].
func (q *queueState) describeOrder() string {
	var names, reasons []string
	for name, set := range map[string]bool{
		"Ordered": q.Ordered, "MaxActive": q.MaxActive > 0, "KeyMaxActive": q.KeyMaxActive > 0, "KeyLimit": q.KeyLimit > 0,
		"KeyRate": q.KeyRate.N > 0, "KeyBreaker": q.KeyBreaker.Min > 0, "Routing": q.Routing == store.RouteByKey,
	} {
		if set {
			names = append(names, name)
		}
	}
	if len(names) > 0 {
		slices.Sort(names)
		reasons = append(reasons, fmt.Sprintf(message.QueueKeepsOrder, strings.Join(names, ", ")))
	}

	if q.Limit > 0 && q.Limit < overtakingDivisor {
		reasons = append(reasons, fmt.Sprintf(message.LimitKeepsOrder, q.Limit))
	}
	if len(reasons) == 0 {
		return fmt.Sprintf(message.LimitShareKeepsOrder, q.Limit)
	}
	return strings.Join(reasons, "; ")
}

// waitsBehind reports whether a selected heap of the run's tenant has a run that precedes
// it in the regular order. It is false for a run whose StartWithin defers it on purpose.
func (l *runStartCandidate) waitsBehind(selected func(*runHeap) bool) bool {
	if agingInterval(l.class, l.at.within) > agingStep {
		return false
	}
	own := queuedRun{since: l.elapsedAt(l.clock, l.due)}
	rank := own.rank(l.class, l.at.within, l.elapsed)
	for p := range l.scan.partitionsOf(l.tenant) {
		for w := range p.heaps() {
			if e := w.head(); e.since <= own.since && e.rank(w.class, p.at.within, l.elapsed) >= rank && selected(w) {
				return true
			}
		}
	}
	return false
}

// describeCompetitor names the other work that uses up the limit of a closed gate, and any
// remedy. It returns "" if there is none, or if the gate is not such a limit.
func (l *runStartCandidate) describeCompetitor(gate string) string {
	switch gate {
	case "queue_limit":
		return l.describePermits(l.queue.Limit, func(has *leaseState) bool { return has.queue == l.queue })
	case "tenant_limit":
		return l.describePermits(l.tenant.Limit, func(has *leaseState) bool { return has.tenant == l.tenant })
	case "queue_rate", "queue_active", "tenant_rate":
		if l.waitsBehind(func(w *runHeap) bool {
			return w.class < l.class && (gate == "tenant_rate" || w.partition.queue == l.queue)
		}) {
			return message.BehindLowerPriority
		}
	}
	return ""
}

func (l *runStartCandidate) describePermits(limit uint32, selected func(*leaseState) bool) string {
	h := l.largestHolder(selected)
	if h.leases == 0 || h.isLike(l) {
		return ""
	}
	text := fmt.Sprintf(message.TaskUsesLimit, h.task, h.queue, h.share(int(limit)))
	if remedy := l.orderRemedy(&h); remedy != "" {
		text += "; " + remedy
	}
	return text
}
