package console

import (
	"maps"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
)

// Package alerting decides what is an alert. The console reads the findings for it, within
// the caller's scope, and converts the alerts to the types of its API.

// An alertRuleInput holds the findings of one request, and the rows that they were read from.
type alertRuleInput struct {
	alerting.Input

	next   []NextTick
	queues []Queue // the rows of Input.Queues

	reader      *queueReader
	alertReader *queueReader // see readerForAlerts
	allWaiting  []string     // every waiting queue, longest wait first; nil if brief, or if queues has them all
	brief       bool         // see [alertsQuery]
}

// evaluate returns the alerts to display.
func (in *alertRuleInput) evaluate(q *apiRequest, s *scheduler.Scheduler) []alerting.Alert {
	return alerting.WithRemedies(q.ctx(), s, q.scope.contains, alerting.Evaluate(&in.Input))
}

func (c *Cause) finding() alerting.Cause {
	return alerting.Cause{
		Cause: c.Cause, Task: c.Task, Queue: c.Queue, Error: c.Error, Run: c.Run, N: c.N, Failed: c.Failed, Retrying: c.Retrying,
		First: c.First, Last: c.Last, Lost: c.lost, Recovered: c.recovered,
	}
}

func (s *Schedule) finding() alerting.Schedule {
	out := alerting.Schedule{ID: s.ID, Task: s.Task, Paused: s.Paused, Took: s.Took}
	for _, t := range s.Last {
		out.Last = append(out.Last, alerting.Tick{At: t.At, Outcome: t.Outcome, Run: t.Run, State: t.State, Failure: t.failure, FailedAt: t.failedAt})
	}
	return out
}

func (q *Queue) finding() alerting.Queue {
	out := alerting.Queue{QueueStats: q.QueueStats, Gates: q.Gates, Longest: q.Longest, Held: q.held, OtherWait: q.otherWait}
	if q.held && !q.failingKeys { // they do not cause the backlog
		out.Gates = maps.Clone(q.Gates)
		delete(out.Gates, "key_breaker")
	}
	if q.Oldest != nil {
		out.Oldest = &q.Oldest.Run
	}
	return out
}

// newNeeds converts alerts. The result is nil only if alerts is.
func newNeeds(alerts []alerting.Alert) []Need {
	if alerts == nil {
		return nil
	}
	needs := make([]Need, len(alerts))
	for i := range alerts {
		needs[i] = newNeed(&alerts[i])
	}
	return needs
}

func newNeed(a *alerting.Alert) Need {
	n := Need{Kind: a.Kind, Level: a.Level, Since: a.Since, Title: a.Title, Text: a.Text, Proof: a.Proof, Values: NeedAbout(a.Values)}
	if a.Message != nil {
		n.Message = new(newNeedMessage(*a.Message))
	}
	return n
}

func newNeedMessage(m alerting.Message) NeedMessage {
	out := NeedMessage{Text: m.Text, ID: m.ID}
	for _, part := range m.Parts {
		out.Parts = append(out.Parts, newNeedMessage(part))
	}
	return out
}

func newNotification(n *alerting.Notification) *Notification {
	return &Notification{
		ID: n.ID, Status: n.Status, Source: n.Source, ConsoleURL: n.ConsoleURL, FiredAt: n.FiredAt, ResolvedAt: n.ResolvedAt,
		Alert: newNeed(&n.Alert), RunURL: n.RunURL, Command: n.Command, Description: n.Description, Output: n.Output,
	}
}
