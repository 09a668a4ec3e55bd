package sitestatus

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// AlertPeriod is the least time for which a site reports an alert. Only connected time
// counts, so that no outage of either side can suppress the notification.
const AlertPeriod = 15 * time.Minute

// An AlertSource evaluates a site's alert rules during one term of its leader. connected is
// how long the hub has had the site's status since the previous call.
type AlertSource func(ctx context.Context, connected time.Duration) ([]Alert, error)

// An Alert is a notification that a site would send to its own webhook.
type Alert struct {
	Problem health.Problem `json:"problem"` // its identity and text
	Opened  time.Time      `json:"opened,omitzero"`
	Cleared bool           `json:"cleared,omitzero"` // but within its [AlertPeriod]

	// These are as in console.Notification.
	Level    string      `json:"level,omitzero"`
	Title    string      `json:"title,omitzero"`
	Proof    string      `json:"proof,omitzero"`
	Output   string      `json:"output,omitzero"`
	Task     string      `json:"task,omitzero"`
	Schedule string      `json:"schedule,omitzero"`
	Queue    string      `json:"queue,omitzero"`
	Run      store.RunID `json:"run,omitzero"`
}

// truncateAlerts drops the outputs that do not fit, and then replaces alerts with a count.
func truncateAlerts(all []Alert) []Alert {
	kept := slices.Clone(all)
	for i := range kept {
		kept[i].Output = ""
	}
	kept, size := truncate(kept, maxAlertBytes)
	if omitted := len(all) - len(kept); omitted > 0 {
		return append(kept, Alert{Problem: health.MoreSiteProblems.New("", omitted)})
	}

	for i := range kept {
		data, _ := json.Marshal(all[i].Output) // encoding cannot fail
		size += len(`,"output":`) + len(data)
		if size <= maxAlertBytes {
			kept[i].Output = all[i].Output
		}
	}
	return kept
}

// hubAlerts returns the alerts of a report as problems of the hub, with times on its clock.
// Of two with the same identity, the first has more details.
func (r *Report) hubAlerts(site string) (alerts []Alert) {
	for _, a := range r.Status.Alerts {
		a.Problem = hubProblem(site, a.Problem)
		a.Opened = r.hubTime(a.Opened)
		alerts = append(alerts, a)
	}
	for _, p := range r.Status.Problems {
		if !r.Status.Evaluated || p.Severity == health.Error { // the rules skip a node that is not ready
			alerts = append(alerts, Alert{Problem: hubProblem(site, p)})
		}
	}
	for i, sc := range r.Status.Schedules { // outside "escapement serve", the rules ignore a brief failure
		if sc.Alert && i < health.MaxListed {
			recovered := sc.LastOutcome != store.Failed.String() && !sc.Retrying
			alerts = append(alerts, Alert{Problem: sc.hubProblem(site), Schedule: sc.ID, Cleared: recovered || sc.Paused})
		}
	}

	for i := range alerts {
		alerts[i].shorten()
	}
	return alerts
}

// Troubled reports whether the site has a problem, or an alert that has not cleared.
func (r *Report) Troubled() bool {
	alerted := slices.ContainsFunc(r.hubAlerts(""), func(a Alert) bool { return !a.Cleared })
	return alerted || len(r.Status.Problems) > 0 || r.ClockOffset.Abs() > maxClockOffset
}

// hubTime converts a past time of the site. It returns zero for one that is implausible.
func (r *Report) hubTime(t time.Time) time.Time {
	t = t.Add(-r.ClockOffset.Round(maxClockOffset)) // the estimate varies
	if t.Unix() <= 0 || time.Until(t) > maxClockOffset {
		return time.Time{}
	}
	return t.UTC()
}

// shorten limits the names in a. An incident that the hub cannot store would block others.
func (a *Alert) shorten() {
	for _, text := range []*string{&a.Problem.Subject, &a.Title, &a.Task, &a.Schedule, &a.Queue} {
		*text = fmt.Sprintf("%.800s", *text)
	}
}

// A Group is an alert that one or more sites have.
type Group struct {
	Alert Alert    `json:"alert"` // the newest; Cleared only if all are
	Sites []string `json:"sites"` // sorted, and limited to maxGroupBytes
	Count int      `json:"count"` // of sites
	Site  string   `json:"site"`  // the source of Alert

	rank int // its lowest index among a site's alerts
}

// maxGroupBytes keeps a stored notification well within [store.MaxRecord].
const maxGroupBytes = 16 << 10

// Grouped reports whether [Summary.Groups] replaces the alert about the hub's problem p.
func Grouped(p health.Problem) bool {
	return slices.ContainsFunc([]*health.Definition{health.SiteSilent, health.SiteRefused, health.SiteProblem, health.SiteScheduleFailed},
		func(d *health.Definition) bool {
			return p.Is(d) || p.Is(health.MoreSiteProblems) && p.Subject == d.Kind()
		})
}

// GroupKey identifies the hub's problem p about site, regardless of that site.
func GroupKey(site string, p health.Problem) string {
	return p.Kind + "\x00" + strings.TrimPrefix(p.Subject, site)
}

// Groups merges the alerts of all sites. Each site's first alert precedes any site's second,
// so that one with many alerts cannot push those of others past [Limit].
func (s *Summary) Groups(withCleared bool) (groups []Group) {
	byKey := make(map[string]*Group)
	for _, site := range slices.Sorted(maps.Keys(s.alerts)) {
		for i, a := range s.alerts[site] {
			if a.Cleared && !withCleared {
				continue
			}
			key := GroupKey(site, a.Problem)
			if byKey[key] == nil {
				byKey[key] = &Group{Alert: a, Site: site, Sites: []string{site}, rank: i}
			}
			byKey[key].rank = min(byKey[key].rank, i)
			byKey[key].add(site, &a)
		}
	}

	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		g := byKey[key]
		g.Count = len(g.Sites)
		g.Sites, _ = truncate(g.Sites, maxGroupBytes)
		groups = append(groups, *g)
	}
	slices.SortStableFunc(groups, func(a, b Group) int { return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.Count, a.Count)) })
	return groups
}

// add includes a site's alert, unless that site was the last to be added.
func (g *Group) add(site string, a *Alert) {
	if g.Sites[len(g.Sites)-1] == site {
		return
	}
	g.Sites = append(g.Sites, site)
	cleared := g.Alert.Cleared && a.Cleared
	if a.Opened.After(g.Alert.Opened) {
		g.Alert, g.Site = *a, site
	}
	g.Alert.Cleared = cleared
}

// Limit keeps the first 100 groups and counts the rest in one without sites. That leaves
// half of a receiver's incidents for the hub's own alerts.
func Limit(groups []Group) []Group {
	const kept = 100
	if len(groups) <= kept {
		return groups
	}
	more := health.MoreSiteProblems.New(health.SiteProblem.Kind(), len(groups)-kept)
	return append(groups[:kept:kept], Group{Alert: Alert{Problem: more}})
}

// Output returns the [Alert].Output of a site's problem p.
func (s *Summary) Output(site string, p health.Problem) string {
	for _, a := range s.alerts[site] {
		if a.Problem.Key() == p.Key() {
			return a.Output
		}
	}
	return ""
}
