package ai

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

var readTools = []Tool{
	allTenants(tool("overview", Read, "Get health, run counts, the busiest queues and top findings. Start here.", (*toolset).overview)),
	tool("list_schedules", Read, "List schedules with their trigger, task and next tick.", (*toolset).listSchedules),
	aboutJob(tool("get_schedule", Read, "Get a schedule's definition, next ticks and change history.", (*toolset).getSchedule)),
	aboutJob(tool("explain_tick", Read, "Explain why a schedule did or did not run at a time, or count its tick outcomes up to the time \"to\".", (*toolset).explainTick)),
	aboutJob(tool("list_runs", Read, "List matching runs, newest first, with counts by state.", (*toolset).listRuns)),
	tool("get_run", Read, "Get a run's errors, why it waits or how it ended, and changes since the last success.", (*toolset).getRun),
	allTenants(aboutJob(tool("task_stats", Read, "Get daily or hourly runs, failed runs, failed attempts and durations of a task or schedule.", (*toolset).taskStats))),
	aboutJob(tool("failure_groups", Read, "Group failed runs by error and list their common traits.", (*toolset).failureGroups)),
	allTenants(tool("forecast", Read, "Forecast hourly load.", (*toolset).forecast)),
	tool("check_schedule", Read, "Dry-run a schedule definition: next ticks, warnings and differences.", (*toolset).checkSchedule),
	allTenants(tool("findings", Read, "List detected problems, most urgent first.", (*toolset).findings)),
	tool("proposals", Read, "List proposals and their status.", (*toolset).listProposals),
	tool("read_api", Read, readAPIAbout, (*toolset).readAPI),
}

// allTenants marks t as exposing every tenant's data. Callers restricted to one
// tenant cannot use it.
func allTenants(t Tool) Tool {
	t.allTenants = true
	return t
}

func (ts *toolset) visibleSchedule(ctx context.Context, c Caller, id string) (scheduler.Schedule, error) {
	sc, err := findSchedule(ctx, ts.sched, id)
	if err == nil && c.Tenant != "" && sc.Tenant != c.Tenant {
		return scheduler.Schedule{}, fmt.Errorf("schedule %q: %w", id, scheduler.ErrNotFound)
	}
	if errors.Is(err, scheduler.ErrNotFound) {
		if note := ts.deletionNote(ctx, c, id); note != "" {
			err = fmt.Errorf("%s: %w", note, scheduler.ErrNotFound)
		}
	}
	return sc, err
}

func (c Caller) restrict(f scheduler.RunFilter) scheduler.RunFilter {
	if c.Tenant != "" {
		f.Tenants = []string{c.Tenant}
	}
	return f
}

// only returns a filter's list for one name, or for all if name is empty.
func only(name string) []string {
	if name == "" {
		return nil
	}
	return []string{name}
}

type noArguments struct{}

// clockChangeNotice is how long before a clock change the overview mentions it.
const clockChangeNotice = 30 * 24 * time.Hour

type schedulerOverview struct {
	Now      string           `json:"now"`
	Health   scheduler.Health `json:"health"` // of this node, with the problems of all
	Stats    scheduler.Stats  `json:"stats"`
	Slots    int              `json:"slots"`
	Findings []findingGroup   `json:"findings,omitempty"`
	Fault    string           `json:"fault,omitzero"`      // why the findings may be incomplete
	LastHour map[string]int   `json:"last_hour,omitempty"` // runs by state
	Alerts   []string         `json:"alerts,omitempty"`    // the console's, other than health problems
}

func (ts *toolset) overview(ctx context.Context, _ Caller, _ noArguments) (any, error) {
	stats, err := ts.statsOfBusiestTenants(ctx)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(stats.Queues, func(x, y scheduler.QueueStats) int {
		return cmp.Or(cmp.Compare(y.Waiting, x.Waiting), cmp.Compare(x.Name, y.Name))
	})
	stats.Queues = slices.Clone(stats.Queues[:min(len(stats.Queues), 10)])

	slots, err := totalSlots(ctx, ts.sched)
	if err != nil {
		return nil, err
	}
	last, err := ts.sched.Count(ctx, scheduler.RunFilter{From: time.Now().Add(-time.Hour)}, "state")
	if err != nil {
		return nil, err
	}
	states := make(map[string]int)
	for _, c := range last {
		states[c.State.String()] = c.N
	}

	var status console.Status
	if err := ts.console.get(ctx, consoleAccess{}, "status?brief=true", &status); err != nil {
		return nil, err
	}
	health := ts.sched.Health(ctx)
	health.Problems, health.Reasons = problemsOf(&status), nil
	for _, p := range health.Problems {
		health.Reasons = append(health.Reasons, p.Reason)
	}
	var alerts []string
	for _, a := range status.Alerts {
		isSymptom := a.Kind != "health" && a.Values.Problem != ""
		inHealth := slices.Contains(health.Reasons, a.Text) || slices.Contains(health.Reasons, alertDetails(&a))
		if !isSymptom && !inHealth && len(alerts) < 10 {
			alerts = append(alerts, a.Title+": "+alertDetails(&a))
		}
	}

	found, warning, err := ts.analyzer.partialFindings(ctx)
	found = slices.DeleteFunc(found, func(f Finding) bool { // health has these, and they would displace the others
		return slices.ContainsFunc(health.Problems, func(p scheduler.HealthProblem) bool { return p.Kind == f.Rule || f.duplicates(p.Kind, p.Subject) })
	})
	found = slices.DeleteFunc(found, func(f Finding) bool {
		return f.Rule == ruleUnknownOutcome || time.Until(f.clockChange) > clockChangeNotice // the former is among the alerts
	})
	grouped := groupFindings(found)
	return schedulerOverview{ts.console.currentTime(ctx), health, stats, slots, grouped[:min(len(grouped), 5)], warning, states, alerts}, err
}

func (ts *toolset) statsOfBusiestTenants(ctx context.Context) (scheduler.Stats, error) {
	var busiest struct{ Tenants []struct{ Name string } }
	if err := ts.console.get(ctx, consoleAccess{}, "tenants?busiest=true&limit=10", &busiest); err != nil {
		return scheduler.Stats{}, err
	}
	var names []string
	for _, t := range busiest.Tenants {
		names = append(names, t.Name)
	}
	return ts.sched.StatsFor(ctx, names...)
}

// A resultPage is a possibly truncated list in a tool result or HTTP response.
type resultPage[T any] struct {
	List  []T    `json:"list"`
	More  string `json:"more,omitzero"`  // how to get the rest
	Fault string `json:"fault,omitzero"` // why the list may be incomplete
	Sites string `json:"sites,omitzero"` // see [toolset.siteNote]

	Total   *int   `json:"total,omitempty"`  // of all pages; nil if it was not counted
	Deleted string `json:"deleted,omitzero"` // see [toolset.deletionNote]
}

// pageSize returns the number of items for a tool's argument "limit", which may be unset.
func pageSize(limit, byDefault int) int { return min(cmp.Or(max(limit, 0), byDefault), 50) }

type scheduleSummary struct {
	ID     string    `json:"id"`
	When   string    `json:"when"`
	Task   string    `json:"task"`
	Next   time.Time `json:"next,omitzero"`
	Paused bool      `json:"paused,omitzero"`
	Tenant string    `json:"tenant,omitzero"`
}

func (ts *toolset) listSchedules(ctx context.Context, c Caller, in struct {
	Match    string `json:"match,omitzero" about:"substring of the ID or task"`
	Prefix   string `json:"prefix,omitzero"`
	Tenant   string `json:"tenant,omitzero"`
	Task     string `json:"task,omitzero"`
	Queue    string `json:"queue,omitzero"`
	Paused   *bool  `json:"paused,omitzero"`
	Failing  bool   `json:"failing,omitzero"`
	Calendar string `json:"calendar,omitzero"`
	After    string `json:"after,omitzero" about:"last ID of the previous page"`
	Limit    int    `json:"limit,omitzero"`
},
) (any, error) {
	limit := pageSize(in.Limit, 50)
	p := resultPage[scheduleSummary]{List: []scheduleSummary{}}
	if c.Tenant != "" && in.Tenant != "" && in.Tenant != c.Tenant {
		p.Total = new(0)
		return p, nil
	}

	f := scheduler.ScheduleFilter{
		Tenants: only(cmp.Or(c.Tenant, in.Tenant)), Tasks: only(in.Task), Queues: only(in.Queue),
		Prefix: in.Prefix, Paused: in.Paused, Failing: in.Failing, After: in.After,
	}
	if in.Calendar != "" {
		if _, err := ts.sched.Calendar(ctx, in.Calendar); err != nil { // a misspelled name must not look unused
			return nil, err
		}
	}
	if !hasManySchedules(ctx, ts.sched) {
		f.Text = in.Match // faster, but it cannot stop until it finds a match
	}

	// The first page counts the matches, unless the scheduler has their number.
	counting := in.After == ""
	if cmp.Or(c.Tenant, in.Tenant, in.Task, in.Queue, in.Prefix, in.Match, in.Calendar) == "" && in.Paused == nil && !in.Failing {
		stats, err := ts.sched.StatsFor(ctx)
		if err != nil {
			return nil, err
		}
		p.Total, counting = &stats.Schedules, false
	}
	examined, matched, last := 0, 0, ""
	for sc, err := range ts.sched.FindSchedules(ctx, f) {
		if err != nil {
			return nil, err
		}
		if examined == maxScannedSchedules {
			p.More, counting = cmp.Or(p.More, "the search is incomplete; set prefix, task or tenant, or call again with after "+last), false
			break
		}
		examined, last = examined+1, sc.ID
		if !strings.Contains(sc.ID, in.Match) && !strings.Contains(sc.Task, in.Match) { // Text ignores case
			continue
		}
		if in.Calendar != "" && !usesCalendar(&sc, in.Calendar) {
			continue
		}
		matched++
		if matched <= limit {
			p.List = append(p.List, scheduleSummary{sc.ID, sc.Trigger.Describe(), sc.Task, sc.Next, sc.Paused, sc.Tenant})
			continue
		}
		p.More = "more results; call again with after " + p.List[limit-1].ID
		if !counting {
			break
		}
	}
	if counting {
		p.Total = &matched
	}
	if id := cmp.Or(in.Match, in.Prefix); id != "" {
		p.Deleted = ts.deletionNote(ctx, c, id)
	}

	// Unlike the tools of aboutJob, this one keeps its list, since match is a substring.
	var err error
	p.Sites, _, err = ts.siteNote(ctx, c, Subject{Task: in.Task, Schedule: cmp.Or(in.Match, in.Prefix)})
	return p, err
}

func usesCalendar(sc *scheduler.Schedule, name string) bool {
	type part struct{ Calendar string }
	var d struct {
		Except      []part
		WorkingDays []part `json:"working_days"`
	}
	_ = json.Unmarshal(sc.Definition(), &d) // always valid
	return slices.Contains(slices.Concat(d.Except, d.WorkingDays), part{name})
}

type scheduleDetail struct {
	Version    int               `json:"version"`
	When       string            `json:"when"`
	Definition json.RawMessage   `json:"definition"`
	Tasks      []Fact            `json:"task_descriptions,omitempty"`
	Next       []time.Time       `json:"next,omitempty"`
	LastWeek   []Fact            `json:"last_week,omitempty"`
	Changed    []string          `json:"changed,omitempty"`
	Audit      []console.Changed `json:"audit,omitempty"` // the latest entries, such as pauses
}

func (ts *toolset) getSchedule(ctx context.Context, c Caller, in struct {
	ID string `json:"id"`
},
) (any, error) {
	sc, err := ts.visibleSchedule(ctx, c, in.ID)
	if err != nil {
		return nil, err
	}
	s := scheduleDetail{Version: sc.Version, When: sc.Trigger.Describe(), Definition: ts.withoutInput(effectiveDefinition(&sc))}
	s.Next, s.Tasks = storedTicks(ctx, ts.sched, &sc, 5), ts.describeTasks(ctx, c, &sc)
	if s.LastWeek, err = ts.visibleTickOutcomes(ctx, c, in.ID, time.Now().Add(-lastWeek), time.Now()); err != nil {
		return nil, err
	}
	versions, err := ts.visibleVersions(ctx, c, in.ID)
	if err != nil {
		return nil, err
	}
	for _, v := range versions {
		s.Changed = append(s.Changed, fmt.Sprintf("version %d at %s by %s %s", v.Version, formatTime(v.At), cmp.Or(ts.redact.author(v.Author), "the application"), v.Note))
	}
	s.Changed = s.Changed[max(0, len(s.Changed)-5):]

	var audit console.Audit
	if canReadAudit(ctx, c) {
		err = ts.console.get(ctx, consoleAccess{Caller: c}, "audit?limit=5&target="+url.QueryEscape(in.ID), &audit)
	}
	for _, change := range audit.Changes {
		change.Author = ts.redact.author(change.Author)
		s.Audit = append(s.Audit, change)
	}
	return s, err
}

// describeTasks returns the descriptions of the task of sc, or of its steps' tasks. Only commands
// have one, and a caller who is restricted to a tenant may not read it.
func (ts *toolset) describeTasks(ctx context.Context, c Caller, sc *scheduler.Schedule) (descriptions []Fact) {
	const maxTasks, maxDescription = 10, 1000
	var definition struct{ Steps []struct{ Task string } }
	_ = json.Unmarshal(sc.Definition(), &definition) // always valid
	names := []string{sc.Task}
	for _, step := range definition.Steps {
		names = append(names, step.Task)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == "" || name == stepsTask })
	slices.Sort(names)
	names = slices.Compact(names)

	for _, name := range names[:min(len(names), maxTasks)] {
		var command struct{ Description string }
		_ = ts.console.get(ctx, consoleAccess{Caller: c, readInput: true}, "tasks/"+url.PathEscape(name)+"/command", &command) // it is optional
		if command.Description != "" {
			descriptions = append(descriptions, Fact{name, ts.redact.excerpt(command.Description, maxDescription)})
		}
	}
	return descriptions
}

// withoutInput removes task inputs from a schedule definition unless
// [Config.Payloads] is set.
func (ts *toolset) withoutInput(definition json.RawMessage) json.RawMessage {
	var all map[string]json.RawMessage
	if ts.cfg.Payloads || json.Unmarshal(definition, &all) != nil {
		return definition
	}
	delete(all, "input")
	if all["steps"] != nil {
		var steps []map[string]json.RawMessage
		_ = json.Unmarshal(all["steps"], &steps) // any other form is dropped
		for _, step := range steps {
			delete(step, "input")
		}
		all["steps"], _ = json.Marshal(steps)
	}
	data, err := json.Marshal(all)
	if err != nil {
		return nil // unreachable: the fields came from JSON
	}
	return data
}

// redactProposal returns a copy of p for use in a tool result. It omits task inputs
// unless [Config.Payloads] is set or c sent them. The stored proposal, which reviewers
// see, is unchanged.
func (ts *toolset) redactProposal(c Caller, p Proposal) Proposal {
	if !ts.cfg.Payloads && p.Set != nil {
		if p.Author != c.Name || p.Tenant != c.Tenant {
			p.Set = ts.withoutInput(p.Set)
		}
		p.Changes = slices.DeleteFunc(slices.Clone(p.Changes), func(c Change) bool { return c.Field == "input" || c.Field == "steps" })
	}
	return p
}

func (ts *toolset) explainTick(ctx context.Context, c Caller, in struct {
	Schedule string    `json:"schedule"`
	At       time.Time `json:"at"`
	To       time.Time `json:"to,omitzero"`
},
) (any, error) {
	if _, err := ts.visibleSchedule(ctx, c, in.Schedule); err != nil {
		return nil, err
	}
	if !in.To.IsZero() {
		return ts.visibleTickOutcomes(ctx, c, in.Schedule, in.At, in.To)
	}
	return ts.explainVisibleTick(ctx, c, in.Schedule, in.At)
}

type runSummary struct {
	ID       scheduler.RunID `json:"id"`
	Task     string          `json:"task"`
	Schedule string          `json:"schedule,omitzero"` // if the task does not identify the job
	Tenant   string          `json:"tenant,omitzero"`
	State    string          `json:"state"`
	Retrying bool            `json:"retrying,omitzero"`
	Attempts int             `json:"attempts,omitzero"`
	Asked    time.Time       `json:"asked"`
	Due      time.Time       `json:"due,omitzero"`      // unless it was due at once
	Finished time.Time       `json:"finished,omitzero"` // if it did not succeed
	Unknown  bool            `json:"outcome_unknown,omitzero"`
	Took     string          `json:"took,omitzero"`
	Error    string          `json:"error,omitzero"`
	Earlier  string          `json:"earlier,omitzero"` // how the attempt before a success ended
	Reason   string          `json:"reason,omitzero"`  // if a site holds the run

	Key       string            `json:"key,omitzero"`
	UniqueKey string            `json:"unique_key,omitzero"`
	Meta      map[string]string `json:"meta,omitempty"`
	Debounced bool              `json:"debounced,omitzero"` // further calls can postpone Due
}

func (ts *toolset) summarizeRun(r *scheduler.Run) runSummary {
	line := runSummary{ID: r.ID, Task: r.Task, Tenant: r.Tenant, State: r.State.String(), Attempts: max(r.Attempt, r.SiteAttempt), Asked: r.ID.Time()}
	line.Key, line.UniqueKey, line.Meta = r.Key, r.UniqueKey, r.Meta
	line.Debounced = r.DebounceKey != "" && r.State == scheduler.Scheduled && r.Attempt == 0
	if r.Task == stepsTask {
		line.Schedule = r.Schedule
	}
	if r.State == scheduler.Scheduled || r.Due.Sub(line.Asked) >= time.Second {
		line.Due = r.Due.Round(time.Millisecond)
	}
	if r.State != scheduler.Succeeded {
		line.Finished, line.Unknown = r.Finished.Truncate(time.Second), r.OutcomeUnknown
	}
	line.Retrying = !r.State.Final() && r.Cause() != ""
	line.Error, _, _ = strings.Cut(r.Error, "\n")
	if n := len(r.Attempts); n > 0 && r.State == scheduler.Succeeded {
		at := r.Attempts[n-1]
		text, _ := ts.redact.splitError(at.Error)
		line.Earlier = strings.TrimSuffix(fmt.Sprintf("attempt %d %s: %s", at.Number, at.Outcome, truncateText(text, 100)), ": ")
	}
	if !r.Finished.IsZero() && !r.Started.IsZero() {
		line.Took = formatDuration(r.Finished.Sub(r.Started))
	}
	return line
}

func (ts *toolset) listRuns(ctx context.Context, c Caller, in struct {
	Task     string    `json:"task,omitzero"`
	Schedule string    `json:"schedule,omitzero"`
	Queue    string    `json:"queue,omitzero"`
	Tenant   string    `json:"tenant,omitzero"`
	Worker   string    `json:"worker,omitzero"`
	States   []string  `json:"states,omitzero" about:"scheduled, retrying, blocked, ready, assigned, running, succeeded, failed, canceled, expired, skipped"`
	From     time.Time `json:"from,omitzero"`
	To       time.Time `json:"to,omitzero"`
	Limit    int       `json:"limit,omitzero" about:"50 at most"`

	Key       string            `json:"key,omitzero"`
	UniqueKey string            `json:"unique_key,omitzero"`
	Meta      map[string]string `json:"meta,omitzero"`
},
) (any, error) {
	f := c.restrict(scheduler.RunFilter{
		Tasks: only(in.Task), Queues: only(in.Queue), Workers: only(in.Worker), Schedule: in.Schedule, From: in.From, To: in.To,
		Tenants: only(in.Tenant), Key: in.Key, UniqueKey: in.UniqueKey, Meta: in.Meta,
	})
	if c.Tenant != "" && in.Tenant != "" && in.Tenant != c.Tenant {
		return nil, fmt.Errorf("the caller is restricted to tenant %q: %w", c.Tenant, scheduler.ErrInvalid)
	}
	for _, word := range in.States {
		if word == "retrying" {
			f.Retrying = true
			continue
		}
		var state scheduler.RunState
		if err := state.UnmarshalText([]byte(word)); err != nil {
			return nil, err
		}
		f.States = append(f.States, state)
	}

	counts, err := ts.sched.Count(ctx, f, "state")
	if err != nil {
		return nil, err
	}
	f.Limit = pageSize(in.Limit, 20)
	var p struct {
		resultPage[runSummary]
		Counts   map[string]int `json:"counts"`
		Warnings []string       `json:"warnings,omitempty"`
	}
	p.List, p.Counts = []runSummary{}, make(map[string]int)
	all := 0
	for _, n := range counts {
		p.Counts[n.State.String()] = n.N
		all += n.N
	}
	p.Total = &all
	if all == 0 {
		if p.Warnings, err = ts.unknownNames(ctx, c, &f); err != nil {
			return nil, err
		}
	}

	unlistedFailures := p.Counts[scheduler.Failed.String()]
	running := make(map[scheduler.RunID]string) // their workers
	detailed := make(map[string]bool)           // by cause; repeating the detail would fill the context window
	for r, err := range ts.sched.Runs(ctx, f) {
		if err != nil {
			return nil, err
		}
		line := ts.summarizeRun(&r)
		if cause := r.Cause(); !detailed[cause] {
			line.Error, detailed[cause] = ts.redact.summarizeError(r.Error), true
		}
		if r.State == scheduler.Running {
			running[r.ID] = r.Worker
		}
		if r.State == scheduler.Failed {
			unlistedFailures--
		}
		p.List = append(p.List, line)
	}
	if err := ts.addSiteReasons(ctx, c, p.List, running); err != nil {
		p.Fault = "runs that appear as running may be waiting at a site: " + err.Error()
	}
	if left := all - len(p.List); left > 0 {
		p.More = fmt.Sprintf("%s more match; narrow the range with from and to", formatCount(left))
		if unlistedFailures > 0 && len(p.Counts) > 1 {
			p.More = fmt.Sprintf("%s more match, including %s failed; set states, or narrow the range with from and to", formatCount(left), formatCount(unlistedFailures))
		}
	}
	return p, nil
}

// unknownNames returns the HTTP API's warnings about the names in f.
func (ts *toolset) unknownNames(ctx context.Context, c Caller, f *scheduler.RunFilter) (warnings []string, _ error) {
	query := url.Values{"task_exact": f.Tasks, "queue_exact": f.Queues, "worker_exact": f.Workers, "tenant_exact": f.Tenants, "schedule": only(f.Schedule)}
	if query.Encode() == "" {
		return nil, nil
	}
	query.Set("from", time.Now().Format(time.RFC3339Nano)) // the runs are not needed

	var page struct{ Warnings []console.Warning }
	err := ts.console.get(ctx, consoleAccess{Caller: c}, "runs?"+query.Encode(), &page)
	for _, w := range page.Warnings {
		warnings = append(warnings, w.Text)
	}
	return warnings, err
}

const breakerCloses = "when a probe run succeeds; a probe starts after 10s, and each failure doubles that, up to max_pause (default 10m); with on_retry_after, probes start once the delay that a handler returned has passed, which is normal operation; resuming the queue closes it at once"

func (ts *toolset) getRun(ctx context.Context, c Caller, in struct {
	ID string `json:"id" about:"a run ID, or its last 6 or more digits"`
},
) (any, error) {
	id, err := ts.resolveRunID(ctx, c, in.ID)
	if err != nil {
		return nil, ts.suggestSites(ctx, c, err)
	}
	e, err := ts.sched.Explain(ctx, id)
	if err != nil {
		return nil, ts.suggestSites(ctx, c, err)
	}
	if c.Tenant != "" && e.Run.Tenant != c.Tenant {
		return nil, fmt.Errorf("run %v: %w", in.ID, scheduler.ErrNotFound)
	}
	if err := ts.restrictExplanation(ctx, c, &e); err != nil {
		return nil, err
	}
	if !ts.cfg.Payloads {
		e.Run.Input, e.Run.Result, e.Run.Published, e.Run.UnreadSignals = nil, nil, nil, nil
		for i := range e.Run.LateResults {
			e.Run.LateResults[i].Result = nil
		}
	}

	out := struct {
		scheduler.Explanation
		Log     []string `json:"log,omitempty"` // the last lines
		Breaker string   `json:"breaker_closes,omitzero"`

		SinceLastSuccess *scheduler.RunComparison `json:"since_last_success,omitempty"`
	}{Explanation: e}
	if slices.ContainsFunc(e.Gates, func(g scheduler.Gate) bool { return !g.Open && (g.Name == "breaker" || g.Name == "key_breaker") }) {
		out.Breaker = breakerCloses
	}
	out.SinceLastSuccess, err = compareWithLastSuccess(ctx, ts.sched, ts.redact, &e.Run)
	if err != nil {
		return nil, err
	}
	for line, err := range ts.sched.Logs(ctx, id, scheduler.LogFilter{Last: 20}) {
		if err != nil {
			return nil, err
		}
		out.Log = append(out.Log, ts.redact.excerpt(line.Text, 500))
	}
	condenseExplanation(&out.Explanation)
	return out, nil
}

type periodRunStats struct {
	From           string `json:"from"`
	Zone           string `json:"zone,omitzero"` // if From is a date
	Runs           int    `json:"runs"`
	Failed         int    `json:"failed"` // permanently
	FailedAttempts int    `json:"failed_attempts"`
	Median         string `json:"median"`
	P995           string `json:"99.5 % took at most"`
	Longest        string `json:"longest"`
}

func (p *periodRunStats) add(c *scheduler.Count) {
	p.Runs += c.N
	p.FailedAttempts += c.FailedAttempts
	switch c.State {
	case scheduler.Failed:
		p.Failed += c.N
	case scheduler.Succeeded:
		p.Median, p.P995, p.Longest = formatDuration(c.Took.Quantile(0.5)), formatDuration(c.Took.Quantile(0.995)), formatDuration(c.Took.Quantile(1))
	default: // neither succeeded nor failed
	}
}

func (ts *toolset) taskStats(ctx context.Context, _ Caller, in struct {
	Task     string `json:"task,omitzero"`
	Schedule string `json:"schedule,omitzero" about:"instead of task"`
	Days     int    `json:"days,omitzero" about:"56 at most; default 7; 1 to 3 returns hourly rows"`

	Objective bool `json:"objective,omitzero" about:"suggest one, as code"`
},
) (any, error) {
	if (in.Task == "") == (in.Schedule == "") {
		return nil, fmt.Errorf("set exactly one of task and schedule: %w", scheduler.ErrInvalid)
	}
	if in.Objective && in.Task == "" {
		return nil, fmt.Errorf("an objective belongs to a task, so set task: %w", scheduler.ErrInvalid)
	}
	if in.Objective {
		return suggestObjective(ctx, ts.sched, in.Task, min(cmp.Or(max(in.Days, 0), objectiveDays), objectiveDays))
	}

	now, n := time.Now(), min(cmp.Or(max(in.Days, 0), 7), 56)
	filter := scheduler.RunFilter{Schedule: in.Schedule}
	if in.Task != "" {
		filter.Tasks = []string{in.Task}
	}
	if n <= 3 {
		filter.From = now.Add(-time.Duration(n) * 24 * time.Hour).Truncate(time.Hour)
		return ts.byHour(ctx, filter)
	}
	if in.Schedule != "" {
		return ts.byDay(ctx, filter, now, n)
	}
	days, err := ts.history.lastDays(ctx, now, n)
	if err != nil {
		return nil, err
	}

	list := make([]periodRunStats, len(days))
	for i, d := range days {
		f := d.Tasks[in.Task]
		list[i] = periodRunStats{now.UTC().AddDate(0, 0, i+1-len(days)).Format(time.DateOnly), "UTC", f.Runs, f.Failed, f.FailedAttempts, formatDuration(f.Median), formatDuration(f.P995), formatDuration(f.Longest)}
	}
	return list, nil
}

// byDay returns statistics of the matching runs for each of the last n days. It
// queries the run history, because the stored daily statistics cannot be filtered
// by schedule.
func (ts *toolset) byDay(ctx context.Context, filter scheduler.RunFilter, now time.Time, n int) ([]periodRunStats, error) {
	list := make([]periodRunStats, n)
	for i := range list {
		filter.From = now.UTC().Truncate(24*time.Hour).AddDate(0, 0, i+1-n)
		filter.To = filter.From.AddDate(0, 0, 1)
		counts, err := ts.sched.Count(ctx, filter, "state")
		if err != nil {
			return nil, err
		}
		list[i].From, list[i].Zone = filter.From.Format(time.DateOnly), "UTC"
		for j := range counts {
			list[i].add(&counts[j])
		}
	}
	return list, nil
}

func (ts *toolset) byHour(ctx context.Context, filter scheduler.RunFilter) ([]periodRunStats, error) {
	counts, err := ts.sched.Count(ctx, filter, "hour", "state")
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(counts, func(x, y scheduler.Count) int { return x.Time.Compare(y.Time) })

	list := []periodRunStats{}
	for i := range counts {
		if hour := counts[i].Time.UTC().Format("2006-01-02 15:04 MST"); len(list) == 0 || list[len(list)-1].From != hour {
			list = append(list, periodRunStats{From: hour})
		}
		list[len(list)-1].add(&counts[i])
	}
	return list, nil
}

func (ts *toolset) failureGroups(ctx context.Context, c Caller, in struct {
	Task string    `json:"task,omitzero"`
	From time.Time `json:"from,omitzero" about:"default: a day ago"`
},
) (any, error) {
	if in.From.IsZero() {
		in.From = time.Now().Add(-24 * time.Hour)
	}

	// A run may fail long after it was enqueued.
	f, err := ts.analyzer.analyzeFailures(ctx, c.restrict(scheduler.RunFilter{
		Tasks: only(in.Task), FinishedSince: in.From, Retrying: true,
		States: []scheduler.RunState{scheduler.Succeeded, scheduler.Failed, scheduler.Canceled, scheduler.Expired, scheduler.Skipped},
	}))
	out := struct {
		Failures
		More string `json:"more,omitzero"`
	}{Failures: f}
	if f.Runs == maxSampledRuns {
		out.More = fmt.Sprintf("only the newest %s were examined, so failures may have begun earlier; set task, or call task_stats", formatRuns(f.Runs))
	}
	return out, err
}

func (ts *toolset) forecast(ctx context.Context, _ Caller, in struct {
	Days int `json:"days,omitzero" about:"14 at most; default 1"`
},
) (any, error) {
	now := time.Now()
	return ts.analyzer.forecast(ctx, now, now.Add(time.Duration(min(cmp.Or(max(in.Days, 0), 1), 14))*24*time.Hour), hasManySchedules(ctx, ts.sched))
}

type scheduleCheckResult struct {
	When     string      `json:"when"`
	Next     []time.Time `json:"next,omitempty"`
	Around   []string    `json:"around_exclusions,omitempty"`
	Changes  []Change    `json:"changes,omitempty"`
	Findings []string    `json:"findings,omitempty"`
	Tasks    []Fact      `json:"task_descriptions,omitempty"`
}

func (ts *toolset) checkSchedule(ctx context.Context, c Caller, in struct {
	ID         string          `json:"id"`
	Definition json.RawMessage `json:"definition" about:"fields as in schedule files, such as cron, zone, task, timeout, except: [{days: [date]}]; for an existing schedule, only the changes"`
},
) (any, error) {
	before := make(map[string]json.RawMessage)
	prev, err := ts.visibleSchedule(ctx, c, in.ID)
	if err == nil {
		err = json.Unmarshal(ts.withoutInput(effectiveDefinition(&prev)), &before)
	}
	if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
		return nil, err
	}
	if err != nil && c.Tenant != "" {
		if _, err := findSchedule(ctx, ts.sched, in.ID); err == nil {
			return nil, fmt.Errorf("schedule ID %q is already in use: %w", in.ID, scheduler.ErrConflict)
		}
	}

	preview, found, err := ts.sched.PreviewSchedule(ctx, in.ID, 0, in.Definition)
	if err != nil {
		return nil, err
	}
	out := scheduleCheckResult{When: preview.Trigger.Describe(), Findings: subtractFindings(found, nil)}
	if slices.ContainsFunc(found, func(f scheduler.Finding) bool { return f.Rule == scheduler.RuleRefused }) {
		out.Findings = append(out.Findings, ts.planner.taskChoices(ctx, c.Tenant))
	}
	out.Findings = append(out.Findings, placementWarnings(ctx, ts.sched, &preview)...)
	if out.Changes, err = diffDefinitions(before, ts.withoutInput(effectiveDefinition(&preview))); err != nil {
		return nil, err
	}
	out.Next, out.Around = preview.Upcoming, previewTicks(ctx, ts.sched, &preview).aroundExclusions(before["except"])
	out.Tasks = ts.describeTasks(ctx, c, &preview)
	return out, nil
}

func (ts *toolset) findings(ctx context.Context, _ Caller, in struct {
	Rule   string `json:"rule,omitzero" about:"also ungroups"`
	Offset int    `json:"offset,omitzero"`
	Limit  int    `json:"limit,omitzero"`
},
) (any, error) {
	limit := pageSize(in.Limit, 50)
	found, warning, err := ts.analyzer.partialFindings(ctx)
	list := []findingGroup{}
	if in.Rule == "" {
		list = append(list, groupFindings(found)...)
	}
	for _, f := range found {
		if f.Rule == in.Rule {
			list = append(list, findingGroup{Finding: f})
		}
	}

	offset := min(max(in.Offset, 0), len(list))
	end := min(offset+limit, len(list))
	p := resultPage[findingGroup]{List: list[offset:end], Fault: warning, Total: new(len(list))}
	if end < len(list) {
		p.More = fmt.Sprintf("%d more findings; call again with offset %d", len(list)-end, end)
	}
	return p, err
}

func (ts *toolset) listProposals(ctx context.Context, c Caller, in struct {
	ID    string `json:"id,omitzero" about:"omit to list the newest"`
	Limit int    `json:"limit,omitzero"`
},
) (any, error) {
	if in.ID != "" {
		p, err := ts.planner.review(ctx, c, in.ID)
		return ts.redactProposal(c, p), err
	}

	type proposalSummary struct {
		ID       string   `json:"id"`
		State    State    `json:"state"`
		Schedule string   `json:"schedule,omitzero"`
		Do       string   `json:"do,omitzero"`
		Changes  []Change `json:"changes,omitempty"`
		Author   string   `json:"author"`
		Failed   string   `json:"failed,omitzero"` // the outcome of an action that failed, at least in part
		Total    int      `json:"total,omitzero"`  // on the first item, since the result is an array
	}
	list, total := []proposalSummary{}, 0
	for p, err := range ts.proposals.list(ctx) {
		if err != nil {
			return nil, err
		}
		if c.Tenant != "" && p.Tenant != c.Tenant {
			continue
		}
		total++
		if total <= pageSize(in.Limit, 20) {
			list = append(list, proposalSummary{p.ID, p.State, p.Schedule, cmp.Or(p.Action, &Action{}).Do, ts.redactProposal(c, p).Changes, p.Author, truncateText(p.failure(), 200), 0})
		}
		list[0].Total = total
	}
	return list, nil
}
