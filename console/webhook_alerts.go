package console

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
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

// An alertEvaluator evaluates the console's alert rules outside of a request.
type alertEvaluator struct {
	sched     *scheduler.Scheduler
	overview  *overviewHTTPHandler
	admission *authAndLimitsMiddleware

	// allReadiness makes the readiness of every node a cluster-wide alert, for a receiver
	// that only the leader can reach.
	allReadiness bool
}

func newAlertEvaluator(s *scheduler.Scheduler) *alertEvaluator {
	config := &Config{Authorize: func(_ *http.Request, a Action, _ Target) error {
		if a != Read {
			return errForbidden // keeps inputs and results out of notifications
		}
		return nil
	}}
	// Without a spawn function, caches refresh synchronously. A partial result
	// would resolve alerts by mistake.
	budget := &cacheRefreshBudget{log: internals.Node(s).Logger()}
	return &alertEvaluator{
		sched: s, overview: newHandlers(s, config, timeskip.Of(internals.Node(s).Replica.Clock()).Now).overview,
		admission: &authAndLimitsMiddleware{sched: s, config: config, budget: budget},
	}
}

// observeReadiness reports a problem if this node is not ready, except during shutdown.
func (e *alertEvaluator) observeReadiness(context.Context, *alertRuleInput) (active notify.ActiveProblems[Need], _ error) {
	switch h := internals.Node(e.sched).LocalHealth(); {
	case isShuttingDown(&h):
		active.KeepOpen = func(string, Need) bool { return true }
	case !h.OK:
		active.Problems = map[string]Need{"readiness": newReadinessAlert(&h)}
	}
	return active, nil
}

func isShuttingDown(h *node.MemberHealth) bool {
	return slices.ContainsFunc(h.Problems, func(p health.Problem) bool { return p.Is(health.NodeShuttingDown) })
}

func newReadinessAlert(h *node.MemberHealth) Need {
	alert := newHealthAlert(h.Node, h.Problems[0])
	alert.Level, alert.Title = "failed", "Node "+h.Node+" is not ready"
	return alert.forWebhook()
}

// urgentAlerts returns the alerts that cannot wait for a full check, by key.
func (e *alertEvaluator) urgentAlerts() map[string]Need {
	alerts := make(map[string]Need)
	h := internals.Node(e.sched).Health()
	for _, p := range h.Problems {
		if p.Urgent() {
			alert := newHealthAlert(h.Node, p)
			alerts[alert.key()] = alert.forWebhook()
		}
	}
	return alerts
}

// observeCluster returns the cluster-wide alerts and the warnings of all ready nodes. It
// leaves the rules' input in in.
func (e *alertEvaluator) observeCluster(ctx context.Context, in *alertRuleInput) (notify.ActiveProblems[Need], error) {
	if timeskip.From(ctx) != nil { // e's caches expire in real time
		return newAlertEvaluator(e.sched).observeInto(ctx, in)
	}
	return e.observeInto(ctx, in)
}

// observeInto is [alertEvaluator.observeCluster] with the caches of e.
func (e *alertEvaluator) observeInto(ctx context.Context, in *alertRuleInput) (active notify.ActiveProblems[Need], err error) {
	in.now, in.sitesGrouped = timeskip.From(ctx).Now(), true
	unavailable := make(map[string]bool)
	active.Problems = make(map[string]Need)
	for _, h := range internals.Node(e.sched).MemberHealth(ctx) {
		unavailable[h.Node] = !h.OK
		if h.OK {
			in.health = append(in.health, h)
		} else if e.allReadiness && h.Responded() && !isShuttingDown(&h) {
			alert := newReadinessAlert(&h)
			active.Problems[alert.key()] = alert
		}
	}
	if err := e.loadWorkload(ctx, in); err != nil {
		return active, err
	}

	sites := internals.Node(e.sched).Sites.Summary()
	groups := sites.Groups(true)
	in.node, in.sites = internals.Node(e.sched).Replica.ID(), sitestatus.Limit(groups)

	// A redundant alert is not sent, but stays open if it was sent earlier.
	alerts := allAlerts(in)
	present := make(map[string]bool)
	for _, a := range slices.Concat(alerts, siteAlerts(&alertRuleInput{sites: groups})) {
		present[a.key()] = true
	}
	for _, a := range withRemedies(ctx, e.sched, Scope{}, withoutRedundant(alerts)) {
		if !in.isOutdated(&a) {
			active.Problems[a.key()] = a.forWebhook()
		}
	}

	reportsJobs := internals.Node(e.sched).Commands() != nil
	if reportsJobs {
		active.Immediate = func(a Need) bool { return a.reportsFailedJob() && a.Values.Retrying == 0 }
	}
	active.Repeat = func(sent, current Need, ago time.Duration) bool {
		switch {
		case current.Values.Site != "":
			return repeatsSiteAlert(sent, current, ago)
		case current.Kind == unknownOutcomeKind:
			return in.repeatsUnknownOutcome(sent, current, ago)
		case current.reportsBreaker(): // it has taken the level of a symptom
			return compareLevels(current, sent) < 0
		}
		return reportsJobs && repeatsJobAlert(sent, current, ago)
	}
	attention := internals.Node(e.sched).Replica.Attention()
	active.KeepOpen = func(key string, a Need) bool {
		if site, _, _ := strings.Cut(a.Values.Subject, "/"); a.Values.Site == "" && sitestatus.Grouped(a.problem()) && !present[key] {
			a.Values.Site = site // 0.6.0 stored an incident per site
			key = a.key()
		}
		if sites.Undetermined(a.problem(), a.sites()) {
			return true
		}
		grouped := in.groups[a.Values.Task].count > 0 && attention.Has(a.Values.Task, a.Values.Schedule)
		if a.Kind == "ticks" && (in.ticksIncomplete || grouped) {
			return true // its schedule may not have been read
		}
		if a.Kind == "queue" && in.mayOmitBacklog(e.sched, a.Values.Queue) {
			return true
		}
		if reportsJobs && a.reportsFailedJob() && in.now.Sub(a.Since) < jobQuietPeriod {
			return true // a retry has succeeded, but the next run may need one too
		}
		// Only the reporting node can clear a warning about itself.
		resource, _ := a.problem().About()
		return present[key] || unavailable[a.Values.Node] && resource == health.Self
	}
	return active, nil
}

// isOutdated reports whether a is a health alert about a schedule that no longer fails.
// Health lags by up to a minute, so it outlasts the alert that made it redundant.
func (in *alertRuleInput) isOutdated(a *Need) bool {
	_, stillFails := in.verdicts[failing.Job{Schedule: a.Values.Schedule}]
	return a.problem().Is(health.ScheduleFailed) && !stillFails
}

// loadWorkload loads the runs, schedules and queues that the alert rules read.
//
//nolint:contextcheck // q carries the context
func (e *alertEvaluator) loadWorkload(ctx context.Context, in *alertRuleInput) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "/", http.NoBody)
	if err != nil {
		return err
	}
	q, end := e.admission.begin(apiRoute{method: http.MethodGet, action: Read}, nil, r)
	defer end()
	q.http = r // loading a large history may exceed the request timeout

	// Nobody could be given an error instead, and the alert more_queues states what is omitted.
	fit, err := e.overview.notificationsFit(q)
	if err != nil {
		return err
	}
	in.brief = !fit
	if err := e.overview.loadAlertInput(q, in); err != nil {
		return err
	}
	if err := e.overview.loadRemainingAlerts(q, in); err != nil {
		return err
	}
	return e.loadJobs(ctx, in)
}

// forWebhook returns a copy of n with its text masked and shortened.
func (n *Need) forWebhook() Need {
	out := *n
	out.Kind = n.sentKind()
	out.Text, out.Proof, out.Message = fmt.Sprintf("%.1000s", maskProblem(n.Values.Problem, n.Text)), fmt.Sprintf("%.1000s", message.Display(n.Proof)), nil
	return out
}

// removeRunErrors removes the texts that may quote the error of a run. A health problem
// of a job keeps only its kind and subject.
func (n *Need) removeRunErrors() {
	n.Proof = ""
	v := &n.Values
	aboutJob := v.Task != "" || v.Schedule != "" || !v.Run.IsZero()
	quotesSite := n.problem().Is(health.SiteScheduleFailed) || n.problem().Is(health.SiteProblem)
	if n.Kind == "health" && (aboutJob || quotesSite) {
		n.Text = v.Problem + ": " + v.Subject
	}
}

// key identifies the problem behind an alert, regardless of counts and times.
func (n *Need) key() string {
	subject := map[string]string{
		"health": n.problem().Key(), "cause": n.Values.Cause, "ticks": cmp.Or(n.Values.Schedule, "\x00"+n.Values.Task),
		"job": n.Values.Task, "no_worker": n.Values.Task, "queue": n.Values.Queue, "person": n.Values.Signal, unknownOutcomeKind: n.Values.Task,
	}[n.sentKind()]
	if n.Values.Site != "" {
		subject = sitestatus.GroupKey(n.Values.Site, n.problem())
	}
	return fmt.Sprintf("%s.%.12x", n.sentKind(), sha256.Sum256([]byte(subject)))
}

// sentKind returns n's kind in notifications, where a failed schedule always has the kind ticks.
func (n *Need) sentKind() string {
	if n.Kind == "job" && n.Values.Schedule != "" {
		return "ticks"
	}
	return n.Kind
}
