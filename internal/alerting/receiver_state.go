package alerting

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/notify/webhook"
)

// This file serves the receivers that show an alert until it is resolved, such as
// Alertmanager and PagerDuty; see [Notifier].KeepsState.

var severities = map[string]string{"failed": "critical", "blocked": "critical", "warn": "warning", "person": "info"}

// addLabels is the [notify.IncidentTracker].Identify of cluster-wide alerts.
func (n *Notifier) addLabels(key string, incident *notify.Incident[Alert]) {
	a, v := &incident.Problem, &incident.Problem.Values
	labels := notify.Labels{
		webhook.LabelName: a.Kind, webhook.LabelSeverity: cmp.Or(severities[a.Level], "warning"), webhook.LabelSource: n.Source,
		webhook.LabelTask: v.Task, webhook.LabelSchedule: v.Schedule, webhook.LabelQueue: v.Queue, webhook.LabelNode: v.Node,
		webhook.LabelID: n.alertID(internals.Node(n.Scheduler).Replica.Meta().Cluster, key),
	}
	if a.Kind == "health" {
		labels[webhook.LabelName], labels[webhook.LabelSubject] = cmp.Or(v.Problem, a.Kind), v.Subject
	}
	if v.Site != "" {
		labels[webhook.LabelSubject] = strings.TrimPrefix(strings.TrimPrefix(v.Subject, v.Site), "/")
		if v.Count <= 1 {
			labels[webhook.LabelSite] = v.Site
		}
	}
	incident.Labels = webhook.AddLabels(incident.Labels, labels)
}

// alertID identifies a problem of a cluster. It is the same for each webhook, so that the
// members of an Alertmanager cluster recognize duplicates, and for each recurrence.
func (n *Notifier) alertID(cluster, key string) string {
	return fmt.Sprintf("%.12x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", n.Source, cluster, key)))
}

// withLastingIdentity adapts the source of this node's readiness alert for a receiver that keeps
// state. The incident is stored only in memory, so after a restart the receiver would show it
// forever. To prevent that, its ID and labels depend only on the node, and each process sends a
// resolution once the node is ready. A receiver ignores the resolution of an alert that is not
// open.
func (n *Notifier) withLastingIdentity(source alertSource, store notify.MemoryStore[Alert]) alertSource {
	replica := internals.Node(n.Scheduler).Replica
	identify := func(incident *notify.Incident[Alert], cluster string) {
		incident.ID = n.alertID(cluster, readinessKey+" "+replica.ID())
		incident.Labels = webhook.AddLabels(nil, notify.Labels{
			webhook.LabelName: "node_not_ready", webhook.LabelSeverity: "critical", webhook.LabelSource: n.Source, webhook.LabelNode: replica.ID(),
			webhook.LabelID: incident.ID,
		})
	}
	source.identify = func(_ string, incident *notify.Incident[Alert]) { identify(incident, replica.Meta().Cluster) }

	observe, resolved := source.observe, false
	source.observe = func(ctx context.Context, in *Input) (notify.ActiveProblems[Alert], error) {
		active, err := observe(ctx, in)
		ready := err == nil && len(active.Problems) == 0 && active.KeepOpen == nil
		if resolved || !ready || len(store) > 0 {
			return active, err
		}
		resolved = true

		// Storing the resolution under readinessKey sends it before any new alert with the same ID.
		// The second key resolves an alert that was sent before the node had a cluster ID.
		now := n.testClock.Now().UTC()
		for key, cluster := range map[string]string{readinessKey: replica.Meta().Cluster, readinessKey + ".unjoined": ""} {
			alert := Alert{Kind: "health", Level: "failed", Title: "Node " + replica.ID() + " is ready"}
			incident := notify.Incident[Alert]{Problem: alert, Opened: now, Announced: true, Resolved: now}
			identify(&incident, cluster)
			store[key] = incident
		}
		return active, nil
	}
	return source
}

// A Refresher sends the messages of open incidents again. It calls allowed before each
// request, and stops at an error.
type Refresher func(ctx context.Context, open []*Notification, allowed func(context.Context) error) error

// newRefresh returns a [notify.IncidentTracker].Refresh. It keeps the messages, so that it
// reads the output of each run only once.
func (n *Notifier) newRefresh(allowed func(context.Context) error) func(context.Context, []notify.Incident[Alert]) error {
	refresh := n.NewRefresher()
	var cached map[string]*Notification

	return func(ctx context.Context, open []notify.Incident[Alert]) error {
		detailsCtx, cancel := context.WithTimeout(ctx, runDetailsTimeout)
		defer cancel()

		var messages []*Notification
		previous := cached
		cached = make(map[string]*Notification)
		for _, incident := range open {
			key := fmt.Sprint(incident.ID, incident.Opened.UnixNano())
			msg := previous[key]
			if msg == nil {
				msg = n.newNotification(detailsCtx, incident)
			}
			if previous[key] != nil || detailsCtx.Err() == nil { // otherwise it may be incomplete
				cached[key] = msg
			}
			messages = append(messages, msg)
		}
		return refresh(ctx, messages, allowed)
	}
}
