package alerting

import (
	"cmp"
	"context"
	"strings"
	"sync"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/redact"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
)

// LoadHealth requests the health of all nodes and the alerts of all sites.
func (in *Input) LoadHealth(ctx context.Context, s *scheduler.Scheduler) {
	n := internals.Node(s)
	var requests sync.WaitGroup
	requests.Go(func() { in.Sites = n.Sites.Alerts(ctx) })
	in.Health = n.MemberHealth(ctx)
	requests.Wait()

	in.Node, _ = n.Replica.Identity()
	in.SitesGrouped = in.Sites != nil // the leader may be unreachable, or of an earlier release
}

// HealthAlerts raises an alert for each of the nodes' errors and warnings.
func HealthAlerts(in *Input) (alerts []Alert) {
	shared := make(map[string]bool) // every node reports what it finds in the replicated state
	for _, h := range in.Health {
		for _, p := range h.Problems {
			resource, _ := p.About()
			identity := p.Reason
			if p.Blames() || p.Urgent() || resource == health.Site { // a follower's copy may have older counts
				identity = p.Key()
			}
			if isBreakerProblem(p) { // likewise, but the key of a redacted one lacks its queue
				identity = p.Kind + "\x00" + p.Subject
			}
			grouped := in.SitesGrouped && sitestatus.Grouped(p)
			if p.Severity == health.Info || shared[identity] || grouped {
				continue
			}
			shared[identity] = resource != health.Self

			if p.Is(health.KeyBreakersTripped) {
				p = withTrippedKeys(p, in.Tripped[p.Subject])
			}
			alert := newHealthAlert(h.Node, p)
			if p.Severity == health.Error {
				alert.Level = "failed"
			}
			alerts = append(alerts, alert)
		}
	}
	return alerts
}

// blameTitles holds, by kind of problem, what follows the subject in its alert's title.
var blameTitles = map[string]string{
	health.ScheduleRetrying.Kind(): "is failing", health.ScheduleStarved.Kind(): "cannot start", health.TaskFailing.Kind(): "keeps failing",
	health.ProcessCrashed.Kind(): "crashed", health.ProcessOutOfMemory.Kind(): "ran out of memory",
	health.SlotsHeld.Kind(): "is holding a worker's slots", health.WorkflowOversized.Kind(): "keeps adding steps", health.TaskCrashing.Kind(): "crashes its process",
	health.TaskCrashHold.Kind(): "is held", health.ObjectiveMissed.Kind(): "misses its objective",
}

// siteTitles is like blameTitles, for the problems of sites.
var siteTitles = map[string]string{health.SiteSilent.Kind(): "is silent", health.SiteScheduleFailed.Kind(): "failed"}

func siteTitle(kind, subject string) string {
	if title, ok := siteTitles[kind]; ok {
		return "Site " + subject + " " + title
	}
	site, _, _ := strings.Cut(subject, "/") // the rest identifies the problem
	return "Site " + site + " needs attention"
}

func newHealthAlert(node string, p health.Problem) Alert {
	n := Alert{
		Kind: "health", Level: "warn", Title: "Node " + node + " reports a problem", Text: MaskProblem(p.Kind, p.Reason),
		Values: About{Node: node, Problem: p.Kind, Subject: p.Subject},
	}
	if p.Blames() {
		n.Title = p.Subject + " " + cmp.Or(blameTitles[p.Kind], "needs attention")
	}
	if p.Text.English != "" {
		n.Message = new(newMessage(p.Kind, p.Text))
	}

	run := p.Run
	switch resource, name := p.About(); resource {
	case health.Task:
		n.Values.Task = name
	case health.Schedule:
		n.Values.Schedule = name
	case health.Queue:
		n.Values.Queue, n.Title = name, "Queue "+name+" needs attention"
		if isBreakerProblem(p) {
			n.Title = "Circuit breaker tripped in " + name
		}
	case health.Run:
		run = cmp.Or(run, name)
	case health.Site:
		n.Title = siteTitle(p.Kind, name)
	case health.Self, health.Peer, health.Cluster:
	}
	if id, err := scheduler.ParseRunID(run); err == nil {
		n.Values.Run = id
	}
	return n
}

// problem returns the problem behind a health alert. An alert that an earlier
// release stored has only its text.
func (n *Alert) problem() health.Problem {
	p := health.Problem{Kind: n.Values.Problem, Subject: n.Values.Subject, Reason: n.Text}
	if n.Message != nil {
		p.Text = n.Message.healthText()
	}
	return p
}

func newMessage(kind string, t health.Text) Message {
	m := Message{Text: MaskProblem(kind, t.English), ID: t.ID}
	for _, part := range t.Parts {
		m.Parts = append(m.Parts, newMessage(kind, part))
	}
	return m
}

func (m *Message) healthText() health.Text {
	t := health.Text{English: m.Text, ID: m.ID}
	for _, part := range m.Parts {
		t.Parts = append(t.Parts, part.healthText())
	}
	return t
}

// MaskProblem masks the text, or a part of the text, of a kind of health problem.
func MaskProblem(kind, text string) string {
	if (health.Problem{Kind: kind}).Diagnostic() {
		return redact.Diagnostic(text)
	}
	return redact.Text(text)
}
