package alerting

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/redact"
)

// BacklogAge is the time that a run may be ready before its queue raises an alert.
const BacklogAge = time.Minute

// QueueLevel is the level of a backlog alert.
const QueueLevel = "warn"

// A Blocker is the gate that causes a queue's backlog, with the tenant and key of the
// oldest run that it blocks. Each is empty if it is unknown or outside the caller's scope.
type Blocker struct {
	Gate, Tenant, Key string
	Holder            string // see [dispatch.GateBacklog]
}

// subject returns the tenant or key to which b's gate applies, if any.
func (b Blocker) subject() string {
	switch {
	case strings.HasPrefix(b.Gate, "tenant_"):
		return b.Tenant
	case strings.HasPrefix(b.Gate, "key_"):
		return redact.Text(b.Key)
	}
	return ""
}

// IsBacklogged reports whether a run of q has been ready for [BacklogAge], other than
// because of a hold that ends as announced.
func (in *Input) IsBacklogged(q *Queue) bool {
	if q.Held && q.OtherWait < BacklogAge {
		return false
	}
	return q.Oldest != nil && in.Now.Sub(q.Oldest.Due) >= BacklogAge
}

func queueAlerts(in *Input) (alerts []Alert) {
	for i := range in.Queues {
		if q := &in.Queues[i]; in.RaisesQueueAlert(q) {
			alerts = append(alerts, in.NewQueueAlert(q, in.Blockers[q.Name]))
		}
	}
	return append(alerts, in.RemainingAlerts...)
}

// RaisesQueueAlert reports whether q has a backlog. Runs that are held after a crash count only
// while Health reports that hold, since the pauses between their attempts do not indicate overload.
func (in *Input) RaisesQueueAlert(q *Queue) bool {
	return in.IsBacklogged(q) && (!q.isHeldAfterCrash() || in.reportsCrashHold(q.Oldest.Task))
}

const crashHoldGate = "crash_hold"

func (q *Queue) isHeldAfterCrash() bool { return q.Gates[crashHoldGate] > 0 && len(q.Gates) == 1 }

func (in *Input) reportsCrashHold(task string) bool {
	return slices.ContainsFunc(in.Health, func(h node.MemberHealth) bool {
		return slices.ContainsFunc(h.Problems, func(p health.Problem) bool { return isCrashHold(p) && p.Subject == task })
	})
}

func isCrashHold(p health.Problem) bool {
	return p.Is(health.TaskCrashHold) || p.Is(health.TaskQuarantined)
}

// NewQueueAlert returns the alert about the backlog of q. If the oldest run lacks a worker or is held
// after a crash, it names that run's task, whose alert then covers it.
func (in *Input) NewQueueAlert(q *Queue, b Blocker) Alert {
	if b.Gate == "" {
		b.Gate = MainGate(q)
	}
	n := Alert{
		Kind: "queue", Level: QueueLevel, Since: q.Oldest.Due, Title: "Backlog in " + q.Name,
		Text:   fmt.Sprintf("%s Waiting runs: %d.", describeGate(q, b), q.Waiting),
		Values: About{Queue: q.Name, Run: q.Oldest.ID, Count: q.Waiting, Limit: q.Limit, Wait: q.Longest, Gate: b.Gate, Subject: b.subject()},
	}
	if i := slices.IndexFunc(in.Unschedulable, func(r scheduler.Run) bool { return r.ID == q.Oldest.ID }); i >= 0 {
		n.Values.Task, n.Text = in.Unschedulable[i].Task, fmt.Sprintf("Its oldest run has no worker. Waiting runs: %d.", q.Waiting)
	}
	if q.isHeldAfterCrash() {
		n.Values.Task, n.Values.Gate = q.Oldest.Task, crashHoldGate
	}
	if b.Holder != "" {
		n.Text += " " + strings.ToUpper(b.Holder[:1]) + b.Holder[1:] + "."
		n.Message = &Message{Text: b.Holder}
	}
	return n
}

// omittedQueueAlerts raises one alert for the queues that in.Backlog omits.
func omittedQueueAlerts(in *Input) []Alert {
	n, wait := in.Backlog.Omitted, in.Backlog.OmittedWait.Round(time.Second)
	if in.Backlog.OmittedWait < BacklogAge {
		return nil
	}
	return []Alert{{
		Kind: "more_queues", Level: "warn", Since: in.Now.Add(-wait), Title: "Backlog in more queues",
		Text:   fmt.Sprintf("Other queues with waiting runs: %d. The longest wait is %v.", n, wait),
		Values: About{Count: n, Wait: wait.String()},
	}}
}

// MayOmitBacklog reports whether a queue may have a backlog although in has no alert for it. That
// happens if queues with longer waits displaced it, or if its oldest run started before it was
// read.
func (in *Input) MayOmitBacklog(sched *scheduler.Scheduler, queue string) bool {
	if backlog, listed := in.Backlog.Queues[queue]; listed {
		return backlog.First.Wait >= BacklogAge && in.StartedQueues[queue]
	}
	return in.Backlog.OmittedWait >= BacklogAge && internals.Node(sched).Replica.Queue(queue).Waiting > 0
}

// MainGate returns the gate that blocks most of q's due runs, or "" if the user may not see it.
func MainGate(q *Queue) string {
	switch {
	case q.Paused:
		return "paused"
	case len(q.Gates) > 0:
		return slices.MaxFunc(slices.Sorted(maps.Keys(q.Gates)), func(a, b string) int { return cmp.Compare(q.Gates[a], q.Gates[b]) })
	case q.Limit > 0 && q.Leased >= q.Limit:
		return "queue_limit"
	}
	return ""
}

func describeGate(q *Queue, b Blocker) string {
	tenant, key := "A tenant", "A key"
	if b.Key != "" {
		key = fmt.Sprintf("Key %q", redact.Text(b.Key))
	}
	if b.Tenant != "" {
		tenant = fmt.Sprintf("Tenant %q", b.Tenant)
		key += fmt.Sprintf(" of tenant %q", b.Tenant)
	}

	switch b.Gate {
	case "worker":
		return "All workers are busy."
	case "isolation":
		return "Runs that may crash their process are being kept apart."
	case crashHoldGate:
		return "Its runs are held because they may crash their process."
	case "paused":
		return "The queue is paused."
	case "breaker":
		return "The queue's circuit breaker has tripped."
	case "queue_limit":
		return fmt.Sprintf("The queue is at its concurrency limit of %d.", q.Limit)
	case "queue_rate":
		return fmt.Sprintf("The queue is at its rate limit of %d per %v.", q.Rate.N, q.Rate.Per)
	case "queue_active":
		return fmt.Sprintf("The queue is at its limit of %s.", plural(q.MaxActive, "active run"))
	case "key_limit":
		return key + fmt.Sprintf(" is at its concurrency limit of %d.", q.KeyLimit)
	case "key_rate":
		return key + fmt.Sprintf(" is at its rate limit of %d per %v.", q.KeyRate.N, q.KeyRate.Per)
	case "key_active":
		return key + fmt.Sprintf(" is at its limit of %s.", plural(q.KeyMaxActive, "active run"))
	case "key_breaker":
		return key + " has tripped its circuit breaker."
	case "order":
		return "Runs are waiting for earlier runs of their key."
	case "tenant_paused":
		return tenant + " is paused."
	case "tenant_limit":
		return tenant + " is at its concurrency limit."
	case "tenant_rate":
		return tenant + " is at its rate limit."
	case "tenant_resources":
		return tenant + " is at its resource quota."
	}
	return "Open the oldest run to see why it waits."
}
