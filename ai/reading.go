package ai

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// reading are the tools that change nothing.
var reading = []Tool{
	whole(tool("overview", Read, "How the scheduler is: health, counts, fullest queues, the worst findings. Begin here.", (*Advisor).toolOverview)),
	tool("list_schedules", Read, "Schedules by ID, with when they run, what, and their next tick.", (*Advisor).toolSchedules),
	tool("get_schedule", Read, "One schedule: its definition, next ticks, and who changed it.", (*Advisor).toolSchedule),
	tool("explain_tick", Read, "Why a schedule did or did not run at a time. With to: what became of its ticks from at to then.", (*Advisor).toolTick),
	tool("list_runs", Read, "Runs that match, the newest first, and how many there are by state.", (*Advisor).toolRuns),
	tool("get_run", Read, "One run: why it waits or how it ended, its attempts and their errors.", (*Advisor).toolRun),
	whole(tool("task_stats", Read, "Runs, failures and durations of a task or a schedule by day or by hour.", (*Advisor).toolStats)),
	tool("failure_groups", Read, "What runs have failed by, grouped, and what those runs have in common.", (*Advisor).toolFailures),
	whole(tool("forecast", Read, "The load of the coming days by hour.", (*Advisor).toolForecast)),
	tool("check_schedule", Read, "What a definition would do: next ticks, warnings, differences. Changes nothing.", (*Advisor).toolCheck),
	whole(tool("findings", Read, "All that is probably not as it should be, the worst first.", (*Advisor).toolFindings)),
	tool("proposals", Read, "Proposed changes and what became of them.", (*Advisor).toolProposals),
}

// whole marks a tool that tells of all tenants at once.
func whole(t Tool) Tool {
	t.whole = true
	return t
}

// seen returns a schedule that exists for a caller.
func (a *Advisor) seen(ctx context.Context, c Caller, id string) (scheduler.Schedule, error) {
	sc, err := a.schedule(ctx, id)
	if err == nil && c.Tenant != "" && sc.Tenant != c.Tenant {
		return scheduler.Schedule{}, fmt.Errorf("schedule %q: %w", id, scheduler.ErrNotFound)
	}
	return sc, err
}

// of narrows a filter to what exists for a caller.
func (c Caller) of(f scheduler.RunFilter) scheduler.RunFilter {
	if c.Tenant != "" {
		f.Tenants = []string{c.Tenant}
	}
	return f
}

type none struct{}

type overview struct {
	Health   scheduler.Health `json:"health"`
	Stats    scheduler.Stats  `json:"stats"`
	Slots    int              `json:"slots"`
	Findings []Finding        `json:"findings,omitempty"`
	Fault    string           `json:"fault,omitzero"`      // why there may be more
	LastHour map[string]int   `json:"last_hour,omitempty"` // runs by state
}

func (a *Advisor) toolOverview(ctx context.Context, _ Caller, _ none) (any, error) {
	stats, err := a.s.Stats(ctx)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(stats.Queues, func(x, y scheduler.QueueStats) int { return cmp.Compare(y.Waiting, x.Waiting) })
	stats.Queues = stats.Queues[:min(len(stats.Queues), 10)]

	slots, err := a.slots(ctx)
	if err != nil {
		return nil, err
	}
	last, err := a.s.Count(ctx, scheduler.RunFilter{From: time.Now().Add(-time.Hour)}, "state")
	if err != nil {
		return nil, err
	}
	states := make(map[string]int)
	for _, c := range last {
		states[c.State.String()] = c.N
	}
	found, fault, err := a.found(ctx)
	return overview{a.s.Health(ctx), stats, slots, found[:min(len(found), 5)], fault, states}, err
}

// A page is part of a list.
type page[T any] struct {
	List  []T    `json:"list"`
	More  string `json:"more,omitzero"`  // how to get the rest
	Fault string `json:"fault,omitzero"` // why a part is missing
}

type scheduleLine struct {
	ID     string    `json:"id"`
	When   string    `json:"when"`
	Task   string    `json:"task"`
	Next   time.Time `json:"next,omitzero"`
	Paused bool      `json:"paused,omitzero"`
}

func (a *Advisor) toolSchedules(ctx context.Context, c Caller, in struct {
	Match string `json:"match,omitzero" about:"a part of the ID or of the task"`
	After string `json:"after,omitzero" about:"the last ID of the page before"`
},
) (any, error) {
	const most = 50
	p := page[scheduleLine]{List: []scheduleLine{}}
	for sc, err := range a.s.Schedules(ctx) {
		if err != nil {
			return nil, err
		}
		if c.Tenant != "" && sc.Tenant != c.Tenant || sc.ID <= in.After || !strings.Contains(sc.ID, in.Match) && !strings.Contains(sc.Task, in.Match) {
			continue
		}
		if len(p.List) == most {
			p.More = "there are more: call again with after " + p.List[most-1].ID
			break
		}
		p.List = append(p.List, scheduleLine{sc.ID, sc.Trigger.Describe(), sc.Task, sc.Next, sc.Paused})
	}
	return p, nil
}

type scheduleWhole struct {
	Version    int             `json:"version"`
	When       string          `json:"when"`
	Definition json.RawMessage `json:"definition"`
	Next       []time.Time     `json:"next,omitempty"`
	LastWeek   []Fact          `json:"last_week,omitempty"`
	Changed    []string        `json:"changed,omitempty"`
}

func (a *Advisor) toolSchedule(ctx context.Context, c Caller, in struct {
	ID string `json:"id"`
},
) (any, error) {
	sc, err := a.seen(ctx, c, in.ID)
	if err != nil {
		return nil, err
	}
	s := scheduleWhole{Version: sc.Version, When: sc.Trigger.Describe(), Definition: a.withoutInput(sc.Definition())}
	if !sc.Paused {
		s.Next, _ = sc.Trigger.Next(time.Now(), 5) // not for Go triggers and named calendars
	}
	if s.LastWeek, err = a.outcomes(ctx, in.ID, time.Now().Add(-lastWeek), time.Now()); err != nil {
		return nil, err
	}
	for v, err := range a.s.ScheduleVersions(ctx, in.ID) {
		if err != nil {
			return nil, err
		}
		s.Changed = append(s.Changed, fmt.Sprintf("version %d at %s by %s %s", v.Version, v.At.Format(time.DateTime), cmp.Or(v.Author, "the application"), v.Note))
	}
	s.Changed = s.Changed[max(0, len(s.Changed)-5):]
	return s, nil
}

// withoutInput leaves the input out of a definition, unless it may be shown.
func (a *Advisor) withoutInput(definition json.RawMessage) json.RawMessage {
	var all map[string]json.RawMessage
	if a.cfg.Payloads || json.Unmarshal(definition, &all) != nil {
		return definition
	}
	delete(all, "input")
	delete(all, "steps")
	data, err := json.Marshal(all)
	if err != nil {
		return nil // it was read from JSON
	}
	return data
}

// told leaves the input out of a proposal, unless it may be shown. A person sees all of it.
func (a *Advisor) told(p Proposal) Proposal {
	if !a.cfg.Payloads && p.Set != nil {
		p.Set = a.withoutInput(p.Set)
		p.Changes = slices.DeleteFunc(slices.Clone(p.Changes), func(c Change) bool { return c.Field == "input" || c.Field == "steps" })
	}
	return p
}

func (a *Advisor) toolTick(ctx context.Context, c Caller, in struct {
	Schedule string    `json:"schedule"`
	At       time.Time `json:"at"`
	To       time.Time `json:"to,omitzero"`
},
) (any, error) {
	if _, err := a.seen(ctx, c, in.Schedule); err != nil {
		return nil, err
	}
	if !in.To.IsZero() {
		return a.outcomes(ctx, in.Schedule, in.At, in.To)
	}
	return a.s.ExplainTick(ctx, in.Schedule, in.At)
}

type runLine struct {
	ID    scheduler.RunID `json:"id"`
	Task  string          `json:"task"`
	State string          `json:"state"`
	Asked time.Time       `json:"asked"`
	Took  string          `json:"took,omitzero"`
	Error string          `json:"error,omitzero"`
}

func (a *Advisor) toolRuns(ctx context.Context, c Caller, in struct {
	Task     string    `json:"task,omitzero"`
	Schedule string    `json:"schedule,omitzero"`
	Queue    string    `json:"queue,omitzero"`
	States   []string  `json:"states,omitzero" about:"scheduled, ready, running, succeeded, failed, canceled, expired"`
	From     time.Time `json:"from,omitzero"`
	To       time.Time `json:"to,omitzero"`
	Limit    int       `json:"limit,omitzero" about:"50 at most"`
},
) (any, error) {
	f := c.of(scheduler.RunFilter{Schedule: in.Schedule, From: in.From, To: in.To})
	if in.Task != "" {
		f.Tasks = []string{in.Task}
	}
	if in.Queue != "" {
		f.Queues = []string{in.Queue}
	}
	for _, word := range in.States {
		var state scheduler.RunState
		if err := state.UnmarshalText([]byte(word)); err != nil {
			return nil, err
		}
		f.States = append(f.States, state)
	}

	counts, err := a.s.Count(ctx, f, "state")
	if err != nil {
		return nil, err
	}
	f.Limit = min(cmp.Or(max(in.Limit, 0), 20), 50)
	var p struct {
		page[runLine]
		Counts map[string]int `json:"counts"`
	}
	p.List, p.Counts = []runLine{}, make(map[string]int)
	all := 0
	for _, n := range counts {
		p.Counts[n.State.String()] = n.N
		all += n.N
	}
	for r, err := range a.s.Runs(ctx, f) {
		if err != nil {
			return nil, err
		}
		line := runLine{ID: r.ID, Task: r.Task, State: r.State.String(), Asked: r.ID.Time()}
		line.Error, _, _ = strings.Cut(r.Error, "\n")
		if !r.Finished.IsZero() && !r.Started.IsZero() {
			line.Took = short(r.Finished.Sub(r.Started))
		}
		p.List = append(p.List, line)
	}
	if left := all - len(p.List); left > 0 {
		p.More = fmt.Sprintf("%s more match: ask for another time with from and to", number(left))
	}
	return p, nil
}

func (a *Advisor) toolRun(ctx context.Context, c Caller, in struct {
	ID scheduler.RunID `json:"id"`
},
) (any, error) {
	e, err := a.s.Explain(ctx, in.ID)
	if err != nil {
		return nil, err
	}
	if c.Tenant != "" && e.Run.Tenant != c.Tenant {
		return nil, fmt.Errorf("run %v: %w", in.ID, scheduler.ErrNotFound)
	}
	if !a.cfg.Payloads {
		e.Run.Input, e.Run.Result, e.Run.Published, e.Run.UnreadSignals = nil, nil, nil, nil
	}

	out := struct {
		scheduler.Explanation
		Log []string `json:"log,omitempty"` // the last lines
	}{Explanation: e}
	for line, err := range a.s.Logs(ctx, in.ID, scheduler.LogFilter{Last: 20}) {
		if err != nil {
			return nil, err
		}
		out.Log = append(out.Log, line.Text[:min(len(line.Text), 500)])
	}
	return out, nil
}

// A period is how a task or a schedule did in a day, or in an hour.
type period struct {
	From   string `json:"from"`
	Runs   int    `json:"runs"`
	Failed int    `json:"failed"`
	Median string `json:"median"`
	Long   string `json:"99.5 % took at most"`
	Most   string `json:"longest"`
}

// add counts runs that have a state in common.
func (p *period) add(c *scheduler.Count) {
	p.Runs += c.N
	switch c.State {
	case scheduler.Failed:
		p.Failed += c.N
	case scheduler.Succeeded:
		p.Median, p.Long, p.Most = short(c.Took.Quantile(0.5)), short(c.Took.Quantile(0.995)), short(c.Took.Quantile(1))
	default: // it has not come to an end of its own
	}
}

func (a *Advisor) toolStats(ctx context.Context, _ Caller, in struct {
	Task     string `json:"task,omitzero"`
	Schedule string `json:"schedule,omitzero" about:"instead of task"`
	Days     int    `json:"days,omitzero" about:"56 at most; default 7; of 1 to 3 you get the hours"`
},
) (any, error) {
	if (in.Task == "") == (in.Schedule == "") {
		return nil, fmt.Errorf("want either a task or a schedule: %w", scheduler.ErrInvalid)
	}
	now, n := time.Now(), min(cmp.Or(max(in.Days, 0), 7), 56)
	chosen := scheduler.RunFilter{Schedule: in.Schedule}
	if in.Task != "" {
		chosen.Tasks = []string{in.Task}
	}
	if n <= 3 {
		chosen.From = now.Add(-time.Duration(n) * 24 * time.Hour).Truncate(time.Hour)
		return a.byHour(ctx, chosen)
	}
	if in.Schedule != "" {
		return a.byDay(ctx, chosen, now, n)
	}
	days, err := a.lastDays(ctx, now, n)
	if err != nil {
		return nil, err
	}

	list := make([]period, len(days))
	for i, d := range days {
		f := d.Tasks[in.Task]
		list[i] = period{now.UTC().AddDate(0, 0, i+1-len(days)).Format(time.DateOnly), f.Runs, f.Failed, short(f.Median), short(f.Long), short(f.Longest)}
	}
	return list, nil
}

// byDay says how runs did in each of the last days, as far as the history reaches back: the advisor remembers tasks alone.
func (a *Advisor) byDay(ctx context.Context, chosen scheduler.RunFilter, now time.Time, n int) ([]period, error) {
	list := make([]period, n)
	for i := range list {
		chosen.From = now.UTC().Truncate(24*time.Hour).AddDate(0, 0, i+1-n)
		chosen.To = chosen.From.AddDate(0, 0, 1)
		counts, err := a.s.Count(ctx, chosen, "state")
		if err != nil {
			return nil, err
		}
		list[i].From = chosen.From.Format(time.DateOnly)
		for j := range counts {
			list[i].add(&counts[j])
		}
	}
	return list, nil
}

// byHour says how runs did in each hour, for whoever wants to know since when it is different.
func (a *Advisor) byHour(ctx context.Context, chosen scheduler.RunFilter) ([]period, error) {
	counts, err := a.s.Count(ctx, chosen, "hour", "state")
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(counts, func(x, y scheduler.Count) int { return x.Time.Compare(y.Time) })

	list := []period{}
	for i := range counts {
		if hour := counts[i].Time.UTC().Format("2006-01-02 15:04 MST"); len(list) == 0 || list[len(list)-1].From != hour {
			list = append(list, period{From: hour})
		}
		list[len(list)-1].add(&counts[i])
	}
	return list, nil
}

func (a *Advisor) toolFailures(ctx context.Context, c Caller, in struct {
	Task string    `json:"task,omitzero"`
	From time.Time `json:"from,omitzero" about:"default: a day ago"`
},
) (any, error) {
	f := c.of(scheduler.RunFilter{From: in.From})
	if f.From.IsZero() {
		f.From = time.Now().Add(-24 * time.Hour)
	}
	if in.Task != "" {
		f.Tasks = []string{in.Task}
	}
	return a.failures(ctx, f)
}

func (a *Advisor) toolForecast(ctx context.Context, _ Caller, in struct {
	Days int `json:"days,omitzero" about:"14 at most; default 1"`
},
) (any, error) {
	now := time.Now()
	return a.Forecast(ctx, now, now.Add(time.Duration(min(cmp.Or(max(in.Days, 0), 1), 14))*24*time.Hour))
}

type checked struct {
	When     string      `json:"when"`
	Next     []time.Time `json:"next,omitempty"`
	Changes  []Change    `json:"changes,omitempty"`
	Findings []string    `json:"findings,omitempty"`
}

func (a *Advisor) toolCheck(ctx context.Context, c Caller, in struct {
	ID         string          `json:"id"`
	Definition json.RawMessage `json:"definition" about:"fields as in schedule files, such as cron, zone, task, timeout; of a schedule that exists those to change"`
},
) (any, error) {
	before := make(map[string]json.RawMessage)
	was, err := a.seen(ctx, c, in.ID)
	if err == nil {
		err = json.Unmarshal(a.withoutInput(was.Definition()), &before)
	}
	if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
		return nil, err
	}
	if err != nil && c.Tenant != "" {
		if _, err := a.schedule(ctx, in.ID); err == nil {
			return nil, fmt.Errorf("schedule ID %q is taken: %w", in.ID, scheduler.ErrConflict)
		}
	}

	meant, found, err := a.s.PreviewSchedule(ctx, in.ID, 0, in.Definition)
	if err != nil {
		return nil, err
	}
	out := checked{When: meant.Trigger.Describe(), Findings: without(found, nil)}
	if out.Changes, err = differences(before, a.withoutInput(meant.Definition())); err != nil {
		return nil, err
	}
	out.Next, _ = meant.Trigger.Next(time.Now(), 12) // not for Go triggers and named calendars
	return out, nil
}

func (a *Advisor) toolFindings(ctx context.Context, _ Caller, in struct {
	Rule string `json:"rule,omitzero"`
},
) (any, error) {
	const most = 50
	found, fault, err := a.found(ctx)
	if in.Rule != "" {
		found = slices.DeleteFunc(found, func(f Finding) bool { return f.Rule != in.Rule })
	}
	p := page[Finding]{List: append([]Finding{}, found[:min(len(found), most)]...), Fault: fault}
	if len(found) > most {
		p.More = fmt.Sprintf("%d more: ask for one rule", len(found)-most)
	}
	return p, err
}

func (a *Advisor) toolProposals(ctx context.Context, c Caller, in struct {
	ID string `json:"id,omitzero" about:"without it: the newest 20 in short"`
},
) (any, error) {
	if in.ID != "" {
		p, err := a.Proposal(ctx, in.ID)
		if err == nil && c.Tenant != "" && p.Tenant != c.Tenant {
			return nil, fmt.Errorf("proposal %q: %w", in.ID, scheduler.ErrNotFound)
		}
		return a.told(p), err
	}

	type line struct {
		ID       string   `json:"id"`
		State    State    `json:"state"`
		Schedule string   `json:"schedule,omitzero"`
		Changes  []Change `json:"changes,omitempty"`
		Author   string   `json:"author"`
	}
	list := []line{}
	for p, err := range a.Proposals(ctx) {
		if err != nil {
			return nil, err
		}
		if c.Tenant == "" || p.Tenant == c.Tenant {
			list = append(list, line{p.ID, p.State, p.Schedule, a.told(p).Changes, p.Author})
		}
		if len(list) == 20 {
			break
		}
	}
	return list, nil
}
