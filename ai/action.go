package ai

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// An Action is a one-time operation on runs or schedules.
type Action struct {
	Do   string            `json:"do"`             // retry, cancel or change runs; pause, resume, run or backfill a schedule
	Runs []scheduler.RunID `json:"runs,omitempty"` // at most 100
	From time.Time         `json:"from,omitzero"`  // backfill range
	To   time.Time         `json:"to,omitzero"`

	// Filter selects up to 5,000 schedules to pause or resume, instead of [Draft].Schedule.
	// It is a JSON object with at least one of the conditions "tenants", "tasks", "queues",
	// "prefix", "text" and "failing", as in [scheduler.ScheduleFilter]. The lists "except"
	// (schedule IDs) and "except_tenants" leave out some of the matches:
	//
	//	{"tasks": ["weekly-report"], "except_tenants": ["acme"]}
	//
	// An empty value, or an exception that matches nothing, is invalid. Declared
	// schedules are skipped.
	Filter json.RawMessage `json:"filter,omitempty"`

	// Task and Options describe a change: the task's pending and failed runs get the options, as
	// by [scheduler.Scheduler.ChangeRuns]. They have the form of the HTTP API:
	//
	//	{"from_task": ["timeout"], "attempts": 10}
	//
	// A retry may have Options without Task. Each of its Runs then gets them first, and is not
	// retried if that fails. Like a change, it always needs approval.
	Task    string          `json:"task,omitempty"`
	Options json.RawMessage `json:"options,omitempty"`
}

const maxActionRuns = 100

var (
	runActions      = []string{"retry", "cancel"}
	scheduleActions = []string{"pause", "resume", "run", "backfill"}
)

// planAction validates a proposed action and lists the affected runs for the reviewer.
func (pl *proposalPlanner) planAction(ctx context.Context, p *Proposal) error {
	act := p.Action
	switch {
	case p.retriesWithOptions() && (p.Queue != "" || act.Filter != nil):
		return fmt.Errorf("a retry with options must not have a queue or filter: %w", scheduler.ErrInvalid)

	case slices.Contains(runActions, act.Do):
		if len(act.Runs) == 0 || len(act.Runs) > maxActionRuns || p.Schedule != "" {
			return fmt.Errorf("action %s must list between 1 and %d runs and must not name a schedule: %w", act.Do, maxActionRuns, scheduler.ErrInvalid)
		}
		var warnings []string
		for _, id := range act.Runs {
			r, err := pl.sched.Get(ctx, id)
			if err != nil {
				return err
			}
			p.Evidence = append(p.Evidence, Fact{id.String(), r.Task + ", " + r.State.String()})
			if outcomeUnknown(&r) {
				warnings = append(warnings, fmt.Sprintf("run %v: its outcome is unknown, so it may have taken effect; check that before retrying", id))
			}
		}
		if act.Do == "retry" {
			return pl.planRetries(ctx, p, warnings)
		}
		return nil

	case slices.Contains(scheduleActions, act.Do):
		if len(act.Runs) > 0 || act.Do == "backfill" && !act.From.Before(act.To) {
			return fmt.Errorf("schedule action %s must have no run IDs and, if it is a backfill, a start time before its end time: %w", act.Do, scheduler.ErrInvalid)
		}
		if act.Do == "backfill" {
			p.Evidence = append(p.Evidence, Fact{"from", act.From.Format(time.RFC3339)}, Fact{"to", act.To.Format(time.RFC3339)})
		}
		sc, err := findSchedule(ctx, pl.sched, p.Schedule)
		p.Version = sc.Version
		if act.Do == "pause" && sc.Paused {
			p.Evidence = append(p.Evidence, Fact{factAlreadyPaused, sc.ID})
		}
		return err
	}
	return fmt.Errorf("action %q: want one of %s: %w", act.Do, strings.Join(slices.Concat(runActions, []string{actionChange}, scheduleActions), ", "), scheduler.ErrInvalid)
}

// planRetries records the retry plans of p's runs, as far as its author may see them.
// They follow the given warnings. With options, it rejects a run that could not take them.
func (pl *proposalPlanner) planRetries(ctx context.Context, p *Proposal, warnings []string) error {
	var outdated, steps []string
	omitted, differences := 0, make(map[string]int)
	query := url.Values{"options": only(string(p.Action.Options))}.Encode()
	for _, id := range p.Action.Runs {
		var plan struct {
			scheduler.RetryPlan
			Risky   bool `json:"needs_confirmation"`
			Omitted int

			Differences   []string
			ChangeRefusal string `json:"change_refusal"`
			Warnings      []console.Warning
			Outdated      *struct{ Text string }
		}
		if err := pl.console.get(ctx, consoleAccess{Caller: Caller{Tenant: p.Tenant}}, fmt.Sprintf("runs/%v/retry-plan?%s", id, query), &plan); err != nil {
			return err
		}
		if plan.ChangeRefusal != "" {
			return fmt.Errorf("run %v cannot be given these options (%s): %w", id, plan.ChangeRefusal, scheduler.ErrInvalid)
		}
		omitted += plan.Omitted
		for _, text := range plan.Differences {
			differences[text]++
		}
		for _, w := range plan.Warnings {
			warnings = append(warnings, fmt.Sprintf("run %v: %s", id, w.Text))
		}
		if plan.Outdated != nil {
			outdated = append(outdated, fmt.Sprintf("run %v: %s", id, plan.Outdated.Text))
		}

		switch {
		case plan.Refusal != "":
			warnings = append(warnings, fmt.Sprintf("run %v: the retry would be refused: %s", id, plan.Refusal))
		case plan.Risky:
			warnings = append(warnings, fmt.Sprintf("run %v: the retry repeats a step that succeeded, or continues after one that ran because of the failure", id))
		case len(plan.Steps) == 0:
			steps = append(steps, fmt.Sprintf("run %v: start another attempt", id))
		}
		for _, s := range plan.Steps {
			steps = append(steps, fmt.Sprintf("run %v: %s step %q (%s)", id, s.Action, s.Step, s.Reason))
		}
	}

	p.Evidence = append(p.Evidence, differenceFacts(differences)...)

	const maxLines = 50 // a proposal must fit in a record
	lines := slices.Concat(warnings, outdated, steps)
	for _, line := range lines[:min(len(lines), maxLines)] {
		p.Effect.Retry = append(p.Effect.Retry, pl.redact.excerpt(line, 400))
	}
	omitted += len(lines) - len(p.Effect.Retry)
	if omitted > 0 {
		p.Effect.Retry = append(p.Effect.Retry, fmt.Sprintf("%d more omitted; see each run's retry plan", omitted))
	}
	return nil
}
