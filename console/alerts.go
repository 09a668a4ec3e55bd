package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
)

// alertRuleInput is the scheduler state that alert rules evaluate.
type alertRuleInput struct {
	now           time.Time
	health        scheduler.Health
	causes        []Cause        // failures in the last 15 minutes
	baseline      map[string]int // failures by cause in the last 24 hours
	schedules     []Schedule     // with their recent ticks
	queues        []Queue
	unschedulable []Run // one run for each task that no worker can run
	signalWaits   []Run // steps awaiting a signal, with Task set to their workflow's
	proposals     []unreviewedAIProposal
}

// alertRules generate the overview's alerts. They are few, to avoid alert fatigue.
var alertRules = []func(*alertRuleInput) []Need{healthAlerts, causeAlerts, tickAlerts, workerAlerts, queueAlerts, signalAlerts, proposalAlerts}

// alertLevels is ordered by decreasing severity. "person" marks alerts that await
// a human decision.
var alertLevels = []string{"failed", "blocked", "warn", "person"}

// evaluateAlerts returns deduplicated alerts, most severe first.
func evaluateAlerts(s *alertRuleInput) []Need {
	all := []Need{}
	for _, rule := range alertRules {
		all = append(all, rule(s)...)
	}
	all = slices.DeleteFunc(slices.Clone(all), func(n Need) bool {
		return slices.ContainsFunc(all, func(o Need) bool { return o.covers(&n) })
	})
	slices.SortStableFunc(all, func(a, b Need) int {
		return cmp.Compare(slices.Index(alertLevels, a.Level), slices.Index(alertLevels, b.Level))
	})
	return all
}

// covers reports whether alert n makes alert o redundant. A health warning is
// redundant if it names n's task or schedule. An alert about a schedule's failed
// ticks is redundant if n reports why that task is failing.
func (n *Need) covers(o *Need) bool {
	switch o.Kind {
	case "health":
		return o.Level == "warn" && n.mentionedIn(o.Text)
	case "ticks":
		return n.Kind == "cause" && o.Values.Outcome == "failed" && n.Values.Task == o.Values.Task
	}
	return false
}

// mentionedIn reports whether a health reason names n's task or schedule.
func (n *Need) mentionedIn(reason string) bool {
	for _, name := range []string{n.Values.Task, n.Values.Schedule} {
		if name != "" && strings.Contains(reason, strconv.Quote(name)) {
			return true
		}
	}
	return false
}

func healthAlerts(s *alertRuleInput) (found []Need) {
	if s.health.Role == "past" { // a historical view's health is not actionable
		return nil
	}
	level := "warn"
	if !s.health.OK {
		level = "failed"
	}
	for _, reason := range s.health.Reasons {
		if reason == message.ClockUnverified { // not actionable
			continue
		}
		found = append(found, Need{Kind: "health", Level: level, Title: "Node " + s.health.Node + " reports a problem", Text: reason, Values: NeedAbout{Node: s.health.Node}})
	}
	return found
}

const (
	failureThreshold = 20 // permanent failures per cause in 15 minutes
	spikeFactor      = 5  // multiple of the baseline, and also the minimum failure count
)

// causeAlerts reports failure causes that are frequent or far above their baseline.
func causeAlerts(s *alertRuleInput) (found []Need) {
	for _, c := range s.causes {
		usual := float64(s.baseline[c.Cause]) / (24 * 4) // per 15 minutes
		if c.Failed < failureThreshold && (c.N < spikeFactor || float64(c.N) < spikeFactor*usual) {
			continue
		}
		found = append(found, Need{
			Kind: "cause", Level: "failed", Since: c.First, Proof: c.Error,
			Title:  c.Task + " keeps failing with the same error",
			Text:   fmt.Sprintf("%s: %d failed permanently, %d retrying.", plural(c.N, "run"), c.Failed, c.Retrying),
			Values: NeedAbout{Task: c.Task, Queue: c.Queue, Cause: c.Cause, Run: c.Run, Count: c.N, Failed: c.Failed, Retrying: c.Retrying},
		})
	}
	return found
}

// tickAlerts reports schedules with failed, blocked, skipped or missed ticks since
// their last success.
func tickAlerts(s *alertRuleInput) (found []Need) {
	for _, sc := range s.schedules {
		if sc.Paused {
			continue
		}

		n := Need{Kind: "ticks", Level: "warn", Values: NeedAbout{Schedule: sc.ID, Task: sc.Task}}
		var running time.Time // tick time of the oldest run in progress
		for _, m := range slices.Backward(sc.Last) {
			if m.Outcome == scheduler.TickRan && m.State == scheduler.Succeeded.String() {
				break
			}

			if m.State == scheduler.Running.String() {
				running = m.At
			}
			outcome := m.Outcome.String()
			switch {
			case m.State == scheduler.Failed.String():
				outcome, n.Level = m.State, "failed"
			case m.Outcome == scheduler.TickBlocked:
				n.Level = "blocked"
			case m.Outcome != scheduler.TickSkipped && m.Outcome != scheduler.TickMissed:
				continue
			}

			n.Since, n.Values.Run = m.At, m.Run
			if n.Values.Count++; n.Values.Outcome == "" {
				n.Values.Outcome = outcome // the newest tick's outcome
			}
		}

		if n.Values.Count == 0 {
			continue
		}
		if !running.IsZero() {
			n.Values.Wait, n.Values.Usual = s.now.Sub(running).Round(time.Second).String(), sc.Took
		}

		n.Title, n.Text = ticksTitle(&n), plural(n.Values.Count, "tick")+" failed or did not run since the last success."
		found = append(found, n)
	}
	return found
}

func ticksTitle(n *Need) string {
	switch n.Values.Outcome {
	case "failed":
		return n.Values.Schedule + " failed"
	case "skipped":
		return n.Values.Schedule + " is skipping ticks"
	case "blocked":
		return n.Values.Schedule + " cannot evaluate its trigger"
	default:
		return n.Values.Schedule + " missed ticks"
	}
}

func workerAlerts(s *alertRuleInput) (found []Need) {
	for _, r := range s.unschedulable {
		found = append(found, Need{
			Kind: "no_worker", Level: "blocked", Since: r.Due, Title: "No worker for " + r.Task,
			Text:   "No worker has a handler for this task. Check whether it was renamed or removed in a release.",
			Values: NeedAbout{Task: r.Task, Queue: r.Queue, Run: r.ID},
		})
	}
	return found
}

// longWait is how long a run may be ready before its queue raises an alert.
const longWait = time.Minute

func queueAlerts(s *alertRuleInput) (found []Need) {
	for _, q := range s.queues {
		if q.Oldest == nil || s.now.Sub(q.Oldest.Due) < longWait || slices.ContainsFunc(s.unschedulable, func(r Run) bool { return r.ID == q.Oldest.ID }) {
			continue
		}

		n := Need{
			Kind: "queue", Level: "warn", Since: q.Oldest.Due, Title: "Backlog in " + q.Name,
			Text:   "All workers are busy.",
			Values: NeedAbout{Queue: q.Name, Run: q.Oldest.ID, Count: q.Waiting, Limit: q.Limit, Wait: q.Longest},
		}

		switch {
		case q.Paused:
			n.Text = "The queue is paused."
		case q.Limit > 0 && q.Leased >= q.Limit:
			n.Text = fmt.Sprintf("The queue is at its concurrency limit of %d.", q.Limit)
		}

		n.Text += " Waiting runs: " + strconv.Itoa(q.Waiting) + "."
		found = append(found, n)
	}
	return found
}

// signalAlerts raises one alert per signal name that workflows are waiting for.
func signalAlerts(s *alertRuleInput) (found []Need) {
	for _, r := range s.signalWaits {
		i := slices.IndexFunc(found, func(n Need) bool { return n.Values.Signal == r.Signal })
		if i < 0 {
			i = len(found)
			found = append(found, Need{Kind: "person", Level: "person", Values: NeedAbout{Task: r.Task, Signal: r.Signal, Run: r.Parent}})
		}
		n := &found[i]
		if n.Values.Count++; n.Since.IsZero() || r.Created.Before(n.Since) {
			n.Since, n.Values.Run = r.Created, r.Parent
		}
		n.Title = "1 workflow is waiting for a signal: " + r.Signal
		if n.Values.Count > 1 {
			n.Title = fmt.Sprintf("%d workflows are waiting for a signal: %s", n.Values.Count, r.Signal)
		}
	}
	return found
}

func proposalAlerts(s *alertRuleInput) []Need {
	if len(s.proposals) == 0 {
		return nil
	}
	n := Need{Kind: "proposal", Level: "person", Title: plural(len(s.proposals), "proposal") + " awaiting review", Values: NeedAbout{Count: len(s.proposals)}}
	for _, p := range s.proposals {
		if n.Since.IsZero() || p.Created.Before(n.Since) {
			n.Since = p.Created
		}
	}
	return []Need{n}
}

// plural returns "1 run" or "5 runs".
func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
