package ai

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
	"github.com/escapement-go/scheduler/ai/stat"
	"github.com/escapement-go/scheduler/console"
)

// proposalPlanner validates and dry-runs draft changes, and stores them as proposals.
type proposalPlanner struct {
	sched     *scheduler.Scheduler
	budget    *cpubudget.Budget
	redact    *redactor
	console   *consoleReader
	proposals *proposalStore
}

func (pl *proposalPlanner) propose(ctx context.Context, d Draft) (p Proposal, err error) {
	ctx = forWrite(ctx)
	ctx = throttle(ctx, pl.budget)
	now := time.Now().UTC().Round(0)
	p = Proposal{
		Schedule: d.Schedule, Queue: d.Queue, Version: d.Version, Set: d.Set, Action: d.Action, Evidence: d.Evidence, Author: d.By, Tenant: d.Tenant,
		Why: pl.redact.excerpt(d.Why, maxWhy), Created: now, Expires: now.Add(reviewPeriod), State: Open,
	}
	var selected *selection
	switch {
	case d.By == "" || (d.Set == nil) == (d.Action == nil):
		err = fmt.Errorf("Draft.By and exactly one of Draft.Set and Draft.Action are required: %w", scheduler.ErrInvalid)
	case p.retriesWithOptions():
		err = pl.planAction(ctx, &p)
	case p.changesRuns():
		err = pl.planRunChange(ctx, &p)
	case p.hasFilter():
		selected, err = pl.planFilter(ctx, &p)
	case d.Queue != "":
		err = pl.planQueue(ctx, &p)
	case d.Action != nil:
		err = pl.planAction(ctx, &p)
	default:
		err = pl.planChange(ctx, &p)
	}
	if subject := d.Schedule + d.Queue; err != nil && subject != "" {
		return Proposal{}, fmt.Errorf("ai: propose for %q: %w", subject, err)
	}
	if err != nil {
		return Proposal{}, fmt.Errorf("ai: propose: %w", err)
	}

	if err := pl.proposals.checkRoom(ctx, Caller{Name: d.By, Tenant: d.Tenant}); err != nil {
		return Proposal{}, err
	}
	if p, err = pl.proposals.create(ctx, p, selected); err != nil {
		return p, err
	}
	p.Runs = pl.describeRuns(ctx, &p)
	return p, nil
}

// numericFields are the schedule fields whose explicit values a proposal may at
// most double or halve, which limits the damage of a bad change.
var numericFields = []string{"timeout", "attempts", "backoff", "max_backoff", "expire_after", "catch_up_age", "catch_up_count", "catch_up_pace"}

// builtInRetry holds the defaults of [scheduler.Backoff]. Any other retry policy is
// explicit, even if the schedule takes it from its task.
var builtInRetry = map[string]int64{"attempts": 25, "backoff": int64(time.Second), "max_backoff": int64(time.Hour)}

// canaryFields lists the schedule fields that can be changed in a canary. In a canary,
// some runs use the new settings while the rest keep the old ones. That works for
// these fields because none of them affects when the schedule fires.
var canaryFields = []string{"timeout", "attempts", "backoff", "max_backoff", "expire_after"}

// planChange validates a schedule change and records its predicted effect in p.
func (pl *proposalPlanner) planChange(ctx context.Context, p *Proposal) error {
	var set map[string]json.RawMessage
	if err := json.Unmarshal(p.Set, &set); err != nil || len(set) == 0 {
		return fmt.Errorf("the proposed changes must be a non-empty JSON object: %w", scheduler.ErrInvalid)
	}

	before, findings := make(map[string]json.RawMessage), []scheduler.Finding(nil)
	prev, err := findSchedule(ctx, pl.sched, p.Schedule)
	exists := err == nil
	switch {
	case !exists && !errors.Is(err, scheduler.ErrNotFound):
		return err
	case exists:
		p.Version = cmp.Or(p.Version, prev.Version)
		if _, findings, err = pl.sched.PreviewSchedule(ctx, p.Schedule, p.Version, json.RawMessage("{}")); err != nil {
			return err
		}
		if err := json.Unmarshal(effectiveDefinition(&prev), &before); err != nil {
			return fmt.Errorf("decode schedule definition: %w", err)
		}
		if prev.Declared {
			p.Evidence = slices.Concat(p.Evidence, declarationHints(set))
		}
	case p.Version != 0:
		return err
	default:
		set["paused"] = json.RawMessage("true") // an operator must resume it
	}

	if p.Set, err = json.Marshal(set); err != nil {
		return fmt.Errorf("%w: %w", scheduler.ErrInvalid, err)
	}
	preview, after, err := pl.sched.PreviewSchedule(ctx, p.Schedule, p.Version, p.Set)
	if err != nil {
		return err
	}
	if exists {
		if err := checkProposable(&prev, &preview, set); err != nil {
			return err
		}
		p.Back = previousValues(&prev, &preview, set)
	}
	p.Effect.New, p.Effect.Gone = subtractFindings(after, findings), subtractFindings(findings, after)
	if p.Changes, err = diffDefinitions(before, effectiveDefinition(&preview)); err != nil {
		return err
	}
	if len(p.Changes) == 0 {
		return fmt.Errorf("the change has no effect: %w", scheduler.ErrInvalid)
	}
	if err := pl.checkMagnitude(ctx, p, before, effectiveDefinition(&preview)); err != nil {
		return err
	}
	for _, f := range after {
		if f.Rule == scheduler.RuleRefused {
			return fmt.Errorf("%s; %s: %w", f.Text, pl.taskChoices(ctx, p.Tenant), scheduler.ErrInvalid)
		}
		if !exists && f.Rule == scheduler.RuleInput && f.Severity == scheduler.Fault { // a change cannot affect the input
			return fmt.Errorf("%s: %w", f.Text, scheduler.ErrInvalid)
		}
	}

	if !exists {
		p.Effect.New = append(p.Effect.New, placementWarnings(ctx, pl.sched, &preview)...)
	}

	p.MayTry = exists && !slices.ContainsFunc(p.Changes, func(c Change) bool { return !slices.Contains(canaryFields, c.Field) })
	ticks := previewTicks(ctx, pl.sched, &preview)
	if around := ticks.aroundExclusions(before["except"]); len(around) > 0 && set["except"] != nil {
		p.Evidence = slices.Concat(p.Evidence, []Fact{{"ticks around exclusions", strings.Join(around, "; ")}})
	}
	p.Effect.Next = preview.Upcoming
	if !exists || set["timeout"] == nil && set["overlap"] == nil {
		return nil
	}
	return pl.replay(ctx, p, &prev, effectiveDefinition(&preview))
}

// stepsTask is the built-in task of every schedule that has steps.
const stepsTask = "schedule.steps"

// taskChoices names the tasks that a tenant can see, for an error message.
func (pl *proposalPlanner) taskChoices(ctx context.Context, tenant string) string {
	var list console.Tasks
	_ = pl.console.get(ctx, consoleAccess{Caller: Caller{Tenant: tenant}}, "tasks?schedules=1&omit_queues=true", &list) // the names are optional
	var names []string
	for _, t := range list.Tasks[:min(len(list.Tasks), 50)] {
		if t.Task != stepsTask {
			names = append(names, t.Task)
		}
	}
	return pl.redact.clean(fmt.Sprintf("known tasks include %q", names))
}

// checkMagnitude rejects a proposal that more than doubles or halves a numeric
// schedule field. Fields that currently have their default value are exempt.
func (pl *proposalPlanner) checkMagnitude(ctx context.Context, p *Proposal, before map[string]json.RawMessage, definition json.RawMessage) error {
	var after, baseline map[string]json.RawMessage
	if err := json.Unmarshal(definition, &after); err != nil {
		return fmt.Errorf("decode schedule definition: %w", err)
	}
	far := make(scheduleOrQueuePatch)
	for _, name := range numericFields {
		if prev, is := numericValue(before[name]), numericValue(after[name]); prev > 0 && (2*is < prev || is > 2*prev) {
			far[name] = nil
		}
	}
	if len(far) == 0 {
		return nil
	}

	unset, _, err := pl.sched.PreviewSchedule(ctx, p.Schedule, p.Version, far.json())
	if err == nil {
		err = json.Unmarshal(effectiveDefinition(&unset), &baseline)
	}
	if err != nil {
		return fmt.Errorf("read schedule defaults: %w", err)
	}
	for name := range far {
		isDefault := bytes.Equal(before[name], baseline[name])
		if value, ok := builtInRetry[name]; ok {
			isDefault = numericValue(before[name]) == value
		}
		if !isDefault {
			return fmt.Errorf("%s is currently %s; a proposal must keep it between half and double that value: %w", name, displayValue(before[name]), scheduler.ErrInvalid)
		}
	}
	return nil
}

// numericValue parses a JSON integer or duration string (as ns), or returns 0.
func numericValue(value json.RawMessage) (n int64) {
	var span string
	if json.Unmarshal(value, &span) == nil {
		d, _ := time.ParseDuration(span) // "none" yields 0; the scheduler rejects invalid values
		return int64(d)
	}
	_ = json.Unmarshal(value, &n)
	return n
}

// subtractFindings returns the messages of the lint findings in found whose rule
// does not appear in others.
func subtractFindings(found, others []scheduler.Finding) (texts []string) {
	for _, f := range found {
		if !slices.ContainsFunc(others, func(o scheduler.Finding) bool { return o.Rule == f.Rule }) {
			texts = append(texts, f.Finding.String())
		}
	}
	return texts
}

func diffDefinitions(before map[string]json.RawMessage, definition json.RawMessage) (changes []Change, err error) {
	var after map[string]json.RawMessage
	if err := json.Unmarshal(definition, &after); err != nil {
		return nil, fmt.Errorf("decode schedule definition: %w", err)
	}
	all := maps.Clone(after)
	maps.Copy(all, before)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if name != "id" && !bytes.Equal(before[name], after[name]) {
			changes = append(changes, Change{name, displayValue(before[name]), displayValue(after[name])})
		}
	}
	return changes, nil
}

// displayValue formats a schedule field for review, with invisible characters escaped.
func displayValue(value json.RawMessage) (s string) {
	if value == nil {
		return "default"
	}
	if json.Unmarshal(value, &s) != nil {
		s = string(value)
	}
	return escapeInvisible(s)
}

// replay simulates last week's ticks under the proposed schedule, and returns an
// error if the outcome is worse than under the current one.
func (pl *proposalPlanner) replay(ctx context.Context, p *Proposal, prev *scheduler.Schedule, is json.RawMessage) error {
	week, err := loadScheduleWeek(ctx, pl.sched, prev, time.Now())
	if err != nil || len(week.ticks) == 0 {
		return err
	}
	before, after := stat.Replay(week.ticks, policyOf(effectiveDefinition(prev))), stat.Replay(week.ticks, policyOf(is))
	if after.Ended > before.Ended {
		return fmt.Errorf("the proposed timeout is too short: it would have terminated %s that succeeded last week: %w", formatRuns(after.Ended-before.Ended), scheduler.ErrInvalid)
	}
	if after.Skipped > before.Skipped {
		return fmt.Errorf("in a replay of last week's ticks, this change skips %s more ticks than the current schedule: %w", formatCount(after.Skipped-before.Skipped), scheduler.ErrInvalid)
	}
	p.Effect.Before, p.Effect.After = &before, &after
	return nil
}

// previousValues returns the patch that leads from next back to prev, with null for
// defaults. It may have more fields than set, since a new trigger replaces the old one.
func previousValues(prev, next *scheduler.Schedule, set definitionFields) json.RawMessage {
	before, old := fieldsOf(prev.Definition()), make(definitionFields)
	for _, name := range touchedFields(prev, next, set) {
		old[name] = before[name] // nil is encoded as null
	}
	data, err := json.Marshal(old)
	if err != nil {
		panic(fmt.Sprintf("ai: encode schedule fields %v: %v", old, err)) // unreachable: the values came from JSON
	}
	return data
}
