package webhook

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/notify"
)

// The names of labels. Users' routes and silences depend on them.
const (
	LabelName     = "alertname"
	LabelSeverity = "severity" // critical, warning or info
	LabelSource   = "source"
	LabelTask     = "task"
	LabelSchedule = "schedule"
	LabelQueue    = "queue"
	LabelNode     = "node"
	LabelSite     = "site"
	LabelSubject  = "subject"
	LabelID       = "alert_id" // distinguishes problems and clusters whose other labels are equal
)

const maxLabelValue = 256 // bytes

// AddLabels returns the label sets of an incident that was sent with the given ones, and
// is now described by current.
//
// A label set identifies an alert in Alertmanager, so it never changes, and lasts as long as the
// incident. A set is added only if the existing ones would misroute the incident: when the severity
// is new, or, without a site label, when the incident spreads beyond its first site.
func AddLabels(sent []notify.Labels, current notify.Labels) []notify.Labels {
	added := make(notify.Labels)
	for name, value := range current {
		if value != "" {
			added[name] = shorten(neutralize(value), maxLabelValue) // templates print labels too
		}
	}

	for _, old := range sent {
		if old[LabelSeverity] != added[LabelSeverity] {
			continue
		}
		if old[LabelSite] == "" || old[LabelSite] == added[LabelSite] {
			return sent
		}
		delete(added, LabelSite)
	}
	return append(slices.Clip(sent), added)
}
