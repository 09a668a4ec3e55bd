package webhook

import (
	"cmp"
	"maps"
	"net/url"
	"time"
)

// A pagerDutyEvent is the body of a request to PagerDuty's Events API v2.
type pagerDutyEvent struct {
	RoutingKey string            `json:"routing_key"`
	Action     string            `json:"event_action"`
	DedupKey   string            `json:"dedup_key"`
	Payload    *pagerDutyPayload `json:"payload,omitempty"`
	Links      []pagerDutyLink   `json:"links,omitempty"`
}

type pagerDutyPayload struct {
	Summary   string            `json:"summary"` // up to 1,024 characters
	Source    string            `json:"source"`
	Severity  string            `json:"severity"`
	Timestamp time.Time         `json:"timestamp"`
	Class     string            `json:"class,omitempty"`
	Component string            `json:"component,omitempty"`
	Group     string            `json:"group,omitempty"`
	Details   map[string]string `json:"custom_details"`
}

type pagerDutyLink struct {
	Href string `json:"href"`
	Text string `json:"text"`
}

func encodePagerDuty(e *Endpoint, m *Message, _ time.Time) any {
	event := pagerDutyEvent{RoutingKey: e.routingKey, Action: "resolve", DedupKey: m.ID}
	if m.resolved() {
		return event
	}

	m = m.inert()
	details := map[string]string{"description": join("\n", m.Details, m.Output)}
	if len(m.Labels) > 0 {
		maps.Copy(details, m.Labels[len(m.Labels)-1])
	}
	event.Action = "trigger"
	event.Payload = &pagerDutyPayload{
		Summary: m.summary(), Source: cmp.Or(details[LabelSource], "escapement"), Severity: details[LabelSeverity], Timestamp: m.FiredAt.Truncate(time.Millisecond),
		Class: details[LabelName], Component: cmp.Or(details[LabelSchedule], details[LabelTask], details[LabelNode]), Group: details[LabelQueue], Details: details,
	}
	if m.Link != "" {
		event.Links = []pagerDutyLink{{Href: m.Link, Text: "Open the console"}}
	}
	return event
}

// takeRoutingKey removes the routing key from u and returns it. All of PagerDuty's services
// share one address, so the key is part of the URL that identifies a webhook.
func takeRoutingKey(u *url.URL) string {
	query := u.Query()
	key := query.Get("routing_key")
	query.Del("routing_key")
	u.RawQuery = query.Encode()
	return key
}
