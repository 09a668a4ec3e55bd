package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
)

// A scene is what the rules below look at: how things are now, and how they were lately.
type scene struct {
	now       time.Time
	health    scheduler.Health
	causes    []Cause        // failures of the last quarter of an hour
	usual     map[string]int // how often each cause came in the 24 hours before
	schedules []Schedule     // with their last ticks
	queues    []Queue
	stranded  []Run // one of each task that waits for a worker that has it
	people    []Run // steps that wait for an answer, with the task of their workflow
	proposals []proposal
}

// needs are the rules for what a person should look at. Each looks for one thing. There are few on purpose: a list that has
// what is usual is not read.
var needs = []func(*scene) []Need{needHealth, needCause, needTicks, needWorker, needQueue, needPerson, needDecision}

// levels are how bad a need is, the worst first.
var levels = []string{"failed", "blocked", "warn", "person"}

// needsOf returns what needs a person, the worst first.
func needsOf(s *scene) []Need {
	all := []Need{}
	for _, rule := range needs {
		all = append(all, rule(s)...)
	}
	all = slices.DeleteFunc(slices.Clone(all), func(n Need) bool {
		return slices.ContainsFunc(all, func(o Need) bool { return o.covers(&n) })
	})
	slices.SortStableFunc(all, func(a, b Need) int {
		return cmp.Compare(slices.Index(levels, a.Level), slices.Index(levels, b.Level))
	})
	return all
}

// covers reports whether another need is about the same: what a node says of a task or schedule, or a schedule whose task fails anyway. Once is
// enough.
func (n *Need) covers(o *Need) bool {
	switch o.Kind {
	case "health":
		return o.Level == "warn" && n.says(o.Text)
	case "ticks":
		return n.Kind == "cause" && o.Values.Outcome == "failed" && n.Values.Task == o.Values.Task
	}
	return false
}

// says reports whether what a node says of itself is about the same task or schedule.
func (n *Need) says(reason string) bool {
	for _, name := range []string{n.Values.Task, n.Values.Schedule} {
		if name != "" && strings.Contains(reason, strconv.Quote(name)) {
			return true
		}
	}
	return false
}

// needHealth finds whatever the node itself says is wrong.
func needHealth(s *scene) (found []Need) {
	if s.health.Role == "past" { // nothing can be done about it
		return nil
	}
	level := "warn"
	if !s.health.OK {
		level = "failed"
	}
	for _, reason := range s.health.Reasons {
		if reason == bridge.ClockDoubt { // nobody has to do anything
			continue
		}
		found = append(found, Need{Kind: "health", Level: level, Title: "Node " + s.health.Node + " reports a problem", Text: reason, Values: NeedAbout{Node: s.health.Node}})
	}
	return found
}

const (
	manyFailures = 20 // of one cause, for good, in a quarter of an hour
	moreThanEver = 5  // times the usual, from five failures on
)

// needCause finds what fails again and again, for the same reason.
func needCause(s *scene) (found []Need) {
	for _, c := range s.causes {
		usual := float64(s.usual[c.Cause]) / (24 * 4)
		if c.Failed < manyFailures && (c.N < moreThanEver || float64(c.N) < moreThanEver*usual) {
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

// needTicks finds schedules that have not done their work since their last good tick.
func needTicks(s *scene) (found []Need) {
	for _, sc := range s.schedules {
		if sc.Paused {
			continue // a person has decided so
		}

		n := Need{Kind: "ticks", Level: "warn", Values: NeedAbout{Schedule: sc.ID, Task: sc.Task}}
		var running time.Time // since when a run goes on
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
				n.Values.Outcome = outcome // of the newest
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

// needWorker finds tasks that wait and that no worker knows.
func needWorker(s *scene) (found []Need) {
	for _, r := range s.stranded {
		found = append(found, Need{
			Kind: "no_worker", Level: "blocked", Since: r.Due, Title: "No worker for " + r.Task,
			Text:   "No worker has a handler for this task. Check whether it was renamed or removed in a release.",
			Values: NeedAbout{Task: r.Task, Queue: r.Queue, Run: r.ID},
		})
	}
	return found
}

// longWait is how long a run may be ready before somebody should know.
const longWait = time.Minute

// needQueue finds queues in which runs wait long.
func needQueue(s *scene) (found []Need) {
	for _, q := range s.queues {
		if q.Oldest == nil || s.now.Sub(q.Oldest.Due) < longWait || slices.ContainsFunc(s.stranded, func(r Run) bool { return r.ID == q.Oldest.ID }) {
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

// needPerson finds steps that wait for an answer; those that wait for the same one are one need.
func needPerson(s *scene) (found []Need) {
	for _, r := range s.people {
		i := slices.IndexFunc(found, func(n Need) bool { return n.Values.Signal == r.Signal })
		if i < 0 {
			i = len(found)
			found = append(found, Need{Kind: "person", Level: "person", Values: NeedAbout{Task: r.Task, Signal: r.Signal, Run: r.Parent}})
		}
		n := &found[i]
		if n.Values.Count++; n.Since.IsZero() || r.Created.Before(n.Since) {
			n.Since, n.Values.Run = r.Created, r.Parent
		}
		n.Title = fmt.Sprintf("%s for a signal: %s", waits(n.Values.Count), r.Signal)
	}
	return found
}

// needDecision finds proposals that nobody has decided about.
func needDecision(s *scene) []Need {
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

func waits(n int) string {
	if n == 1 {
		return "1 workflow is waiting"
	}
	return fmt.Sprintf("%d workflows are waiting", n)
}

// plural returns "1 run" or "5 runs".
func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
