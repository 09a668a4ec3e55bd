package alerting

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/redact"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
)

// siteQuietPeriod is the least time between two messages about an alert that spreads to
// further sites. It must be shorter than [sitestatus.AlertPeriod].
const siteQuietPeriod = 10 * time.Minute

// siteAlertLag is how long after the hub's message a site may open its own incident about
// the same failure. It includes the error of the site's clock.
const siteAlertLag = 2 * time.Minute

// siteAlerts raises one alert for each problem that any number of sites have.
func siteAlerts(in *Input) (alerts []Alert) {
	for i := range in.Sites {
		alerts = append(alerts, newSiteAlert(in.Node, &in.Sites[i]))
	}
	return alerts
}

func newSiteAlert(node string, g *sitestatus.Group) Alert {
	a := &g.Alert
	n := newHealthAlert(node, a.Problem)
	n.Since, n.Proof = a.Opened, redact.Text(a.Proof)
	if slices.Contains(alertLevels, a.Level) {
		n.Level = a.Level
	}
	v := &n.Values
	v.Task, v.Schedule, v.Queue, v.Run = a.Task, a.Schedule, a.Queue, scheduler.RunID(a.Run)
	v.Site, v.Sites, v.Count = g.Site, &g.Sites, g.Count

	switch detail := strings.TrimPrefix(a.Problem.Subject, g.Site+"/"); {
	case g.Count > 1 && a.Problem.Is(health.SiteSilent):
		n.Title = fmt.Sprintf("%d sites are silent", g.Count)
	case g.Count > 1 && a.Problem.Is(health.SiteScheduleFailed):
		n.Title = fmt.Sprintf("%d sites: %s failed", g.Count, detail)
	case g.Count > 1:
		n.Title = fmt.Sprintf("%d sites: %s", g.Count, cmp.Or(a.Title, detail))
	case a.Title != "" && a.Problem.Is(health.SiteProblem):
		n.Title = "Site " + g.Site + ": " + a.Title
	}
	if a.Cleared {
		n.Text += " (It has since cleared.)"
	}
	return n
}

// repeatsSiteAlert is like [repeatsJobAlert] for an alert from [newSiteAlert].
func repeatsSiteAlert(sent, current Alert, ago time.Duration) bool {
	spread := current.Values.Count > sent.Values.Count || slices.ContainsFunc(current.sites(), func(site string) bool {
		i, named := slices.BinarySearch(sent.sites(), site)
		cutOff := i == len(sent.sites()) && i < sent.Values.Count
		return !named && !cutOff
	})
	recurred := time.Since(current.Since) < ago-siteAlertLag
	return spread && ago >= siteQuietPeriod || recurred && ago >= jobQuietPeriod
}

// siteOutput returns the output that a site has reported with the alert n.
func siteOutput(s *scheduler.Scheduler, n *Alert) string {
	summary := internals.Node(s).Sites.Summary()
	return redact.Text(summary.Output(n.Values.Site, n.problem()))
}

// sites returns the names of the sites that have the alert, in order.
func (n *Alert) sites() []string {
	if n.Values.Sites == nil {
		return nil
	}
	return *n.Values.Sites
}
