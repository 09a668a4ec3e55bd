package alerting

import (
	"cmp"
	"context"
	"slices"
)

// selectAlerts returns the alerts for e's receiver, by key and in the form in which they are sent.
// It filters before it removes redundant alerts, so a filtered alert does not suppress another.
func (e *Evaluator) selectAlerts(ctx context.Context, in *Input, alerts []Alert) map[string]Alert {
	if e.filter == nil {
		alerts = withoutRedundant(alerts)
	}
	alerts = WithRemedies(ctx, e.sched, func(_, _ string) bool { return true }, alerts)

	var resolved resolutions
	if e.recurrences != nil && len(alerts) > 0 {
		resolved = e.recurrences.load(in.Now)
	}

	var accepted, forms []Alert
	for i := range alerts {
		if in.isOutdated(&alerts[i]) {
			continue
		}
		form := sentForm(&alerts[i], alerts)
		resolved.advise(&form)
		if e.accepts(form) {
			accepted, forms = append(accepted, alerts[i]), append(forms, form)
		}
	}

	selected := make(map[string]Alert)
	for i := range accepted {
		if accepted[i].CoveredBy(accepted) == nil {
			selected[accepted[i].key()] = forms[i]
		}
	}
	return selected
}

// sentForm returns a in the form in which it is sent. If an alert in all covers a, that alert
// supplies a's missing task and queue, so a filter that mutes a task or a queue mutes both alerts.
func sentForm(a *Alert, all []Alert) Alert {
	form := a.forWebhook()
	if cover := a.CoveredBy(all); cover != nil {
		form.Values.Task, form.Values.Queue = cmp.Or(a.Values.Task, cover.Values.Task), cmp.Or(a.Values.Queue, cover.Values.Queue)
	}
	return form
}

// CoveredBy returns the first of alerts that makes n redundant, or nil.
func (n *Alert) CoveredBy(alerts []Alert) *Alert {
	if n.Values.Task == "" && n.Values.Schedule == "" {
		return nil
	}
	if i := slices.IndexFunc(alerts, func(other Alert) bool { return other.covers(n) }); i >= 0 {
		return &alerts[i]
	}
	return nil
}

func (e *Evaluator) accepts(a Alert) bool { return e.filter == nil || e.filter(a) }
