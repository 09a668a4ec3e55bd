package alerting

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/records"
	"github.com/escapement-go/scheduler/store"
)

// A hubReporter tracks a site's incidents as for a webhook, but lists them in the site's
// status instead of posting them. The hub stores no status, so an incident counts as
// announced only after [sitestatus.AlertPeriod]. It is not safe for concurrent use.
type hubReporter struct {
	sched     *scheduler.Scheduler
	evaluator *Evaluator
	tracker   notify.IncidentTracker[Alert]
	listed    map[string]*listedIncident // by key
}

type listedIncident struct {
	alert     sitestatus.Alert
	connected time.Duration // how long the hub has had it
}

// NewHubSource returns the alerts that a site reports to its hub.
func NewHubSource(s *scheduler.Scheduler, w Workload) sitestatus.AlertSource {
	r := &hubReporter{sched: s, evaluator: NewEvaluator(s, w)}
	r.evaluator.allReadiness = true
	r.tracker = notify.IncidentTracker[Alert]{Store: records.Open[notify.Incident[Alert]](s, "console.webhook.hub"), Delay: DefaultDelay}
	r.evaluator.incidents = r.tracker.Store
	return r.check
}

func (r *hubReporter) check(ctx context.Context, connected time.Duration) (alerts []sitestatus.Alert, _ error) {
	urgentErr := r.tracker.OpenNow(ctx, r.evaluator.urgentAlerts())
	in := new(Input)
	active, err := r.evaluator.ObserveCluster(ctx, in)
	if err := errors.Join(urgentErr, err); err != nil {
		return nil, err
	}
	maps.DeleteFunc(active.Problems, func(_ string, a Alert) bool { // the hub has its own alerts for these
		return a.problem().Is(health.HubUnreachable) || a.problem().Is(health.HubRefused)
	})
	if err := r.tracker.Observe(ctx, active); err != nil {
		return nil, err
	}
	_ = r.evaluator.updateOutages(ctx, in) // the next check repeats it, and the hub must get the alerts

	listed := make(map[string]*listedIncident)
	for record, err := range r.tracker.Store.All(ctx) {
		if err != nil {
			return nil, err
		}
		l := r.listed[record.Key]
		if l != nil && l.alert.Opened.Equal(record.Value.Opened) {
			l.connected += connected
		} else {
			l = &listedIncident{alert: r.describe(ctx, &record.Value)}
		}
		l.alert.Cleared = !record.Value.Resolved.IsZero() || r.jobRecovered(&record, active.Problems) || in.hasCleared(record.Value.Problem)
		listed[record.Key] = l
		alerts = append(alerts, l.alert)

		if err := r.advance(ctx, &record, active.Problems, l.connected >= sitestatus.AlertPeriod); err != nil {
			return nil, err
		}
	}
	r.listed = listed
	return alerts, nil
}

// jobRecovered reports whether an incident is about a job that no longer fails. It stays
// open for [jobQuietPeriod] to limit messages, but needs no attention at the hub.
func (r *hubReporter) jobRecovered(record *records.Record[notify.Incident[Alert]], active map[string]Alert) bool {
	sent := &record.Value.Problem
	current, present := active[record.Key]
	if !sent.reportsFailedJob() || current.Values.Retrying > 0 {
		return false
	}

	replica := internals.Node(r.sched).Replica
	if sc := replica.Schedule(sent.Values.Schedule); sc != nil {
		return !replica.Attention().Has(sc.Spec.Task, sc.ID)
	}
	return !present
}

// advance stores the next state of an incident, if it has one.
func (r *hubReporter) advance(ctx context.Context, record *records.Record[notify.Incident[Alert]], active map[string]Alert, delivered bool) error {
	incident := record.Value
	current, present := active[record.Key]
	switch resolved := !incident.Resolved.IsZero(); {
	case resolved && incident.Announced:
		return r.tracker.Store.Delete(ctx, record.Key, record.Version)
	case resolved && present:
		incident = notify.Incident[Alert]{ID: incident.ID, Problem: current, Opened: time.Now().UTC()}
	case delivered && !incident.Announced:
		incident.Announced = true
	default:
		return nil
	}
	_, err := r.tracker.Store.Put(ctx, record.Key, incident, record.Version)
	return err
}

// describe converts an incident, and masks the secrets of its command, which the hub lacks.
func (r *hubReporter) describe(ctx context.Context, incident *notify.Incident[Alert]) sitestatus.Alert {
	n, v := &incident.Problem, &incident.Problem.Values
	a := sitestatus.Alert{Opened: incident.Opened, Level: n.Level, Task: v.Task, Schedule: v.Schedule, Queue: v.Queue, Run: store.RunID(v.Run)}
	a.Problem = n.problem()
	if n.Kind != "health" || n.Level == "failed" { // the latter names the node that is not ready
		a.Title = n.Title
	}
	if n.Kind != "health" {
		a.Problem = health.Problem{Kind: n.Kind, Subject: cmp.Or(v.Cause, v.Signal, v.Schedule, v.Task, v.Queue), Reason: n.Title + ". " + n.Text}
	}
	if n.reportsFailedJob() && v.Schedule != "" {
		a.Problem.Kind = health.ScheduleFailed.Kind()
	}

	node := internals.Node(r.sched)
	task := v.Task
	if run, err := node.Runs.Find(a.Run); err == nil {
		task = run.Spec.Task
	}
	a.Proof = node.Commands().MaskOutput(task, n.Proof)
	a.Problem.Reason = node.Commands().MaskOutput(task, a.Problem.Reason)

	msg := Notification{Alert: *n}
	msg.addRunDetails(ctx, r.sched, r.evaluator.workload)
	a.Output = msg.Output
	return a
}
