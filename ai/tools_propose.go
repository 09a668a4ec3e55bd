package ai

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
)

// proposalTools create proposals. No tool can approve a schedule change.
var proposalTools = []Tool{
	tool("propose_change", Propose, "Propose changing a schedule's timing, timeout, retries, overlap or catch-up. Needs human approval.",
		(*toolset).proposeChange),
	tool("propose_schedule", Propose, "Propose a new schedule, created paused. Needs human approval.", (*toolset).proposeSchedule),
	tool("propose_action", Propose, "Propose a one-time action. Needs human approval unless you have the Act right.", (*toolset).proposeAction),
	tool("withdraw_proposal", Propose, "Withdraw one of your open proposals, of which you may have 100.", (*toolset).withdrawProposal),
}

type proposeChangeResult struct {
	Proposal Proposal `json:"proposal"`
	Review   string   `json:"review,omitzero"` // URL of the review page
	Now      string   `json:"now"`
	Limit    string   `json:"limit,omitzero"`
	Warning  string   `json:"warning,omitzero"`
}

func (ts *toolset) proposeChangeResult(ctx context.Context, p Proposal, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	author := Caller{Name: p.Author, Tenant: p.Tenant}
	out := proposeChangeResult{Proposal: ts.redactProposal(author, p), Now: "nothing has changed yet: a reviewer must approve " + p.ID + "; use the proposals tool to check its status"}
	if p.State != Open {
		out.Now = "executed; see the log"
	} else if own, _, err := ts.proposals.countOpen(forWrite(ctx), author); err == nil { // the proposal is stored either way
		out.Limit = fmt.Sprintf("you have %d of at most %d open proposals", own, maxOpenPerAuthor)
	}
	if p.hasFilter() && p.Action.Do == "resume" {
		out.Warning = "this also resumes schedules that customers paused themselves; to end only the pause of another proposal, ask a reviewer to revert that one"
	}
	if ts.cfg.ReviewURL != nil {
		out.Review = ts.cfg.ReviewURL(p.ID)
	}
	return out, nil
}

func (ts *toolset) proposeChange(ctx context.Context, c Caller, in struct {
	Schedule string          `json:"schedule"`
	Version  int             `json:"version" about:"current version, from get_schedule"`
	Set      json.RawMessage `json:"set" about:"fields as in schedule files; null restores the default"`
	Why      string          `json:"why"`
},
) (any, error) {
	if _, err := ts.visibleSchedule(ctx, c, in.Schedule); err != nil {
		return nil, err
	}
	p, err := ts.planner.propose(ctx, Draft{Schedule: in.Schedule, Version: in.Version, Set: in.Set, Why: in.Why, By: c.Name, Tenant: c.Tenant})
	return ts.proposeChangeResult(ctx, p, err)
}

func (ts *toolset) proposeSchedule(ctx context.Context, c Caller, in struct {
	ID         string          `json:"id"`
	Definition json.RawMessage `json:"definition" about:"fields as in schedule files: cron or every, zone, task, input, …"`
	Why        string          `json:"why"`
},
) (any, error) {
	if _, err := findSchedule(ctx, ts.sched, in.ID); err == nil {
		return nil, fmt.Errorf("schedule ID %q is already in use: %w", in.ID, scheduler.ErrConflict)
	} else if !errors.Is(err, scheduler.ErrNotFound) {
		return nil, err
	}
	if c.Tenant != "" {
		var set map[string]json.RawMessage
		if err := json.Unmarshal(in.Definition, &set); err != nil || set == nil { // JSON null
			return nil, fmt.Errorf("definition must be a JSON object: %w", scheduler.ErrInvalid)
		}
		if set["steps"] != nil {
			return nil, fmt.Errorf("proposing a schedule with workflow steps requires access to all tenants: %w", scheduler.ErrInvalid)
		}
		set["tenant"], _ = json.Marshal(c.Tenant)
		in.Definition, _ = json.Marshal(set)
	}
	p, err := ts.planner.propose(ctx, Draft{Schedule: in.ID, Set: in.Definition, Why: in.Why, By: c.Name, Tenant: c.Tenant})
	return ts.proposeChangeResult(ctx, p, err)
}

func (ts *toolset) proposeAction(ctx context.Context, c Caller, in struct {
	Do       string            `json:"do" about:"retry, cancel or change runs; pause, resume, run or backfill a schedule"`
	Schedule string            `json:"schedule,omitzero"`
	Filter   json.RawMessage   `json:"filter,omitzero" about:"to pause or resume up to 5000 schedules, always with approval: prefix, text, and lists tasks, tenants, queues, except (IDs), except_tenants"`
	Runs     []scheduler.RunID `json:"runs,omitzero" about:"100 at most"`
	Task     string            `json:"task,omitzero" about:"to change its stored runs, always with approval"`
	Options  json.RawMessage   `json:"options,omitzero" about:"for change, or to apply before a retry: new values, or from_task: a list such as timeout, retry"`
	From     time.Time         `json:"from,omitzero" about:"backfill range"`
	To       time.Time         `json:"to,omitzero"`
	Why      string            `json:"why"`
},
) (any, error) {
	if in.Schedule != "" {
		if _, err := ts.visibleSchedule(ctx, c, in.Schedule); err != nil {
			return nil, err
		}
	}
	for _, id := range in.Runs[:min(len(in.Runs), maxActionRuns)] {
		if r, err := ts.sched.Get(ctx, id); err != nil || c.Tenant != "" && r.Tenant != c.Tenant {
			return nil, fmt.Errorf("run %v: %w", id, scheduler.ErrNotFound)
		}
	}

	action := &Action{Do: in.Do, Runs: in.Runs, From: in.From, To: in.To, Task: in.Task}
	if string(in.Options) != "null" {
		action.Options = in.Options
	}
	if string(in.Filter) != "null" {
		action.Filter = in.Filter
	}
	p, err := ts.planner.propose(ctx, Draft{Schedule: in.Schedule, Action: action, Why: in.Why, By: c.Name, Tenant: c.Tenant})
	if err == nil && c.Right >= Act && !p.hasFilter() && !p.changesRuns() {
		r, err := ts.proposals.records.Get(ctx, p.ID)
		if err != nil {
			return nil, err
		}
		p, err = ts.reviewer.apply(ctx, r, c.Name, false)
		return ts.proposeChangeResult(ctx, p, err)
	}
	return ts.proposeChangeResult(ctx, p, err)
}

func (ts *toolset) withdrawProposal(ctx context.Context, c Caller, in struct {
	ID string `json:"id"`
},
) (any, error) {
	p, err := ts.reviewer.withdraw(ctx, in.ID, c)
	return map[string]any{"id": p.ID, "state": p.State}, err
}
