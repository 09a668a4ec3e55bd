package alerting

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/internal/timeskip"
)

// An Evaluator evaluates the alert rules outside of a request.
type Evaluator struct {
	sched       *scheduler.Scheduler
	workload    Workload
	filter      func(Alert) bool // selects the cluster-wide alerts that the receiver gets; nil for all
	recurrences *recurrenceLog   // nil for a hub

	incidents notify.IncidentStore[Alert] // the receiver's; nil if there is none
	jobJudge  failing.OutageJudge

	// allReadiness makes the readiness of every node a cluster-wide alert, for a receiver
	// that only the leader can reach.
	allReadiness bool
}

// NewEvaluator returns an evaluator of the alerts of s.
func NewEvaluator(s *scheduler.Scheduler, w Workload) *Evaluator {
	return &Evaluator{sched: s, workload: w}
}

const readinessKey = "readiness"

// observeReadiness reports a problem if this node is not ready, except during shutdown.
func (e *Evaluator) observeReadiness(context.Context, *Input) (active notify.ActiveProblems[Alert], _ error) {
	switch h := internals.Node(e.sched).LocalHealth(); {
	case isShuttingDown(&h):
		active.KeepOpen = func(string, Alert) bool { return true }
	case !h.OK:
		active.Problems = map[string]Alert{readinessKey: newReadinessAlert(&h)}
	}
	return active, nil
}

func isShuttingDown(h *node.MemberHealth) bool {
	return slices.ContainsFunc(h.Problems, func(p health.Problem) bool { return p.Is(health.NodeShuttingDown) })
}

func newReadinessAlert(h *node.MemberHealth) Alert {
	alert := newHealthAlert(h.Node, h.Problems[0])
	alert.Level, alert.Title = "failed", "Node "+h.Node+" is not ready"
	return alert.forWebhook()
}

// urgentAlerts returns the alerts that cannot wait for a full check, by key.
func (e *Evaluator) urgentAlerts() map[string]Alert {
	alerts := make(map[string]Alert)
	h := internals.Node(e.sched).Health()
	for _, p := range h.Problems {
		if !p.Urgent() {
			continue
		}
		alert := newHealthAlert(h.Node, p)
		if form := alert.forWebhook(); e.accepts(form) {
			alerts[alert.key()] = form
		}
	}
	return alerts
}

// ObserveCluster returns the cluster-wide alerts and the warnings of all ready nodes. It
// leaves the rules' input in in.
func (e *Evaluator) ObserveCluster(ctx context.Context, in *Input) (active notify.ActiveProblems[Alert], err error) {
	in.Now, in.SitesGrouped = timeskip.From(ctx).Now(), true
	unavailable := make(map[string]bool)
	active.Problems = make(map[string]Alert)
	for _, h := range internals.Node(e.sched).MemberHealth(ctx) {
		unavailable[h.Node] = !h.OK
		if h.OK {
			in.Health = append(in.Health, h)
		} else if e.allReadiness && h.Responded() && !isShuttingDown(&h) {
			alert := newReadinessAlert(&h)
			active.Problems[alert.key()] = alert
		}
	}
	if err := e.workload.Load(ctx, in); err != nil {
		return active, err
	}
	if err := e.loadJobs(ctx, in); err != nil {
		return active, err
	}

	sites := internals.Node(e.sched).Sites.Summary()
	groups := sites.Groups(true)
	in.Node, in.Sites = internals.Node(e.sched).Replica.ID(), sitestatus.Limit(groups)

	// A redundant or filtered alert is not sent, but stays open if it was sent earlier.
	alerts := allAlerts(in)
	present := make(map[string]bool)
	for _, a := range slices.Concat(alerts, siteAlerts(&Input{Sites: groups})) {
		present[a.key()] = true
	}
	maps.Copy(active.Problems, e.selectAlerts(ctx, in, alerts))
	replaced, err := e.judgeReplaced(ctx, in)
	if err != nil {
		return active, err
	}

	reportsJobs := internals.Node(e.sched).Commands() != nil
	if reportsJobs {
		active.Immediate = func(a Alert) bool { return a.reportsFailedJob() && a.Values.Retrying == 0 }
	}
	active.Repeat = func(sent, current Alert, ago time.Duration) bool {
		switch {
		case current.Values.Site != "":
			return repeatsSiteAlert(sent, current, ago)
		case current.reportsUnsettled():
			return in.repeatsUnsettled(sent, current, ago)
		case current.reportsBreaker(): // it has taken the level of a symptom
			return CompareLevels(current, sent) < 0
		}
		return reportsJobs && repeatsJobAlert(sent, current, ago)
	}
	attention := internals.Node(e.sched).Replica.Attention()
	active.KeepOpen = func(key string, a Alert) bool {
		if site, _, _ := strings.Cut(a.Values.Subject, "/"); a.Values.Site == "" && sitestatus.Grouped(a.problem()) && !present[key] {
			a.Values.Site = site // 0.6.0 stored an incident per site
			key = a.key()
		}
		if sites.Undetermined(a.problem(), a.sites()) {
			return true
		}
		if staysOpen, judged := replaced[key]; judged {
			return staysOpen || present[key]
		}
		grouped := in.Groups[a.Values.Task].Count > 0 && attention.Has(a.Values.Task, a.Values.Schedule)
		if a.Kind == "ticks" && (in.TicksIncomplete || grouped) {
			return true // its schedule may not have been read
		}
		if a.Kind == "queue" && in.MayOmitBacklog(e.sched, a.Values.Queue) {
			return true
		}
		if reportsJobs && a.reportsFailedJob() && in.Now.Sub(a.Since) < jobQuietPeriod {
			return true // a retry has succeeded, but the next run may need one too
		}
		// Only the reporting node can clear a warning about itself.
		resource, _ := a.problem().About()
		return present[key] || unavailable[a.Values.Node] && resource == health.Self
	}
	return active, nil
}

// openAlerts returns the alerts of a kind that have an open incident, as they were sent.
func (e *Evaluator) openAlerts(ctx context.Context, kind string) (alerts []Alert, _ error) {
	if e.incidents == nil {
		return nil, nil
	}
	for r, err := range e.incidents.All(ctx) {
		if err != nil {
			return nil, err
		}
		if r.Value.Problem.Kind == kind && r.Value.Resolved.IsZero() {
			alerts = append(alerts, r.Value.Problem)
		}
	}
	return alerts, nil
}

// isOutdated reports whether a is a health alert about a schedule or task that no longer
// fails. Health lags by up to a minute, so it outlasts the alert that made it redundant.
func (in *Input) isOutdated(a *Alert) bool {
	if a.problem().HasText(health.TaskGaveUp) {
		return in.unrecovered != nil && !in.unrecovered[a.Values.Task]
	}
	_, stillFails := in.Verdicts[failing.Job{Schedule: a.Values.Schedule}]
	return a.problem().Is(health.ScheduleFailed) && !stillFails
}

// forWebhook returns a copy of n with its text masked and shortened.
func (n *Alert) forWebhook() Alert {
	out := *n
	out.Kind = n.sentKind()
	out.Text, out.Proof, out.Message = fmt.Sprintf("%.1000s", MaskProblem(n.Values.Problem, n.Text)), fmt.Sprintf("%.1000s", message.Display(n.Proof)), nil
	return out
}

// removeRunErrors removes the texts that may quote the error of a run. A health problem
// of a job keeps only its kind and subject.
func (n *Alert) removeRunErrors() {
	n.Proof = ""
	v := &n.Values
	aboutJob := v.Task != "" || v.Schedule != "" || !v.Run.IsZero()
	quotesSite := n.problem().Is(health.SiteScheduleFailed) || n.problem().Is(health.SiteProblem)
	if n.Kind == "health" && (aboutJob || quotesSite) {
		n.Text = v.Problem + ": " + v.Subject
	}
}

// key identifies the problem behind an alert, regardless of counts and times.
func (n *Alert) key() string {
	subject := map[string]string{
		"health": n.problem().Key(), "cause": n.Values.Cause, "ticks": cmp.Or(n.Values.Schedule, "\x00"+n.Values.Task),
		"job": n.Values.Task, "no_worker": n.Values.Task, "queue": n.Values.Queue, "person": n.Values.Signal,
		unknownOutcomeKind: n.Values.Task, failedCleanupKind: n.Values.Task,
	}[n.sentKind()]
	if n.Values.Site != "" {
		subject = sitestatus.GroupKey(n.Values.Site, n.problem())
	}
	return fmt.Sprintf("%s.%.12x", n.sentKind(), sha256.Sum256([]byte(subject)))
}

// sentKind returns n's kind in notifications, where a failed schedule always has the kind ticks.
func (n *Alert) sentKind() string {
	if n.Kind == "job" && n.Values.Schedule != "" {
		return "ticks"
	}
	return n.Kind
}
