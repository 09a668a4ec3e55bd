package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// A Plan is a dry run: the schedules as they would be after applying declarations.
type Plan struct {
	Wall      int64
	Schedules []forecast.Schedule // sorted by ID
	Refused   []forecast.Finding  // declarations that would be rejected or ignored
	Past      forecast.History
}

// Plan overlays the proposed declarations on the stored schedules. If the node has
// not started, it uses only the declarations and takes now as the current time. The
// error joins all problems with the files and sources.
func (k *Keeper) Plan(ctx context.Context, as *Config, started bool, now int64) (*Plan, error) {
	var files *Set // nil if there are none
	if as.File != "" || len(as.Sources) > 0 {
		sources := voices(as.Sources)
		if err := askAll(ctx, sources); err != nil {
			return nil, err
		}
		var err error
		if files, err = as.ReadFiles(as.File, sources...); err != nil {
			return nil, err
		}
	}
	p, elapsed := &Plan{Wall: now}, now
	if started {
		var err error
		if p.Schedules, err = k.meanings(ctx); err != nil {
			return nil, err
		}
		p.Wall, elapsed = k.node.Replica.Now()
	}

	defs := as.Schedules
	if files != nil {
		defs = append(slices.Clip(defs), files.Definitions...)
		for _, f := range forgotten(p.records(), k.cfg.InCode(), files) {
			if f.by.Prune {
				p.Schedules = slices.DeleteFunc(p.Schedules, func(sc forecast.Schedule) bool { return sc.ID == f.sc.ID })
			}
		}
	}

	at := make(map[string]int)
	for i := range p.Schedules {
		at[p.Schedules[i].ID] = i
	}
	for _, next := range k.prospects(ctx, as, defs, started) {
		if !p.takes(&next) {
			continue
		}
		i, exists := at[next.sc.ID]
		if !exists {
			i = len(p.Schedules)
			at[next.sc.ID] = i
			p.Schedules = append(p.Schedules, forecast.Schedule{})
		}
		p.Schedules[i] = next.schedule(p.Wall, elapsed)
		if err := ctx.Err(); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(p.Schedules, byID)

	if gone := k.forgotten.Load(); gone != nil {
		p.Past.Forgotten = *gone
	}
	return p, nil
}

func byID(a, b forecast.Schedule) int { return cmp.Compare(a.ID, b.ID) }

func (p *Plan) records() iter.Seq[*store.Schedule] {
	return func(yield func(*store.Schedule) bool) {
		for i := range p.Schedules {
			if !yield(p.Schedules[i].Schedule) {
				return
			}
		}
	}
}

// accept reports whether a candidate replaces the stored schedule in the plan, and
// records why it would not be applied. Rejected candidates are included so that
// they are linted; outdated and repeated declarations are not.
func (p *Plan) takes(next *prospect) bool {
	say := func(severity cron.Severity, text string) {
		f := forecast.Finding{Schedule: next.sc.ID, Where: next.where()}
		f.Severity, f.Rule, f.Text = severity, forecast.RuleRefused, text
		p.Refused = append(p.Refused, f)
	}
	for _, err := range next.refusals {
		say(cron.Fault, fmt.Sprintf(message.LintRejected, err))
	}
	if next.def.Only != 0 {
		return true // a manual edit
	}

	if old := next.old; old != nil && old.App == next.sc.App && old.Gen > next.sc.Gen {
		say(cron.Warning, fmt.Sprintf(message.LintOldGeneration, next.sc.Gen, old.App, old.Gen))
		return false
	}
	if next.again() && !next.old.Stands(&next.sc) {
		say(cron.Warning, fmt.Sprintf(message.LintUnchanged, next.old.Version))
		return false
	}
	return true
}

// TriggerErrors reports up to ten schedules whose custom triggers are unavailable
// on this node, or returns nil.
func (p *Plan) Unanswered() error {
	const most = 10
	var faults []error
	n := 0
	for i := range p.Schedules {
		sc := &p.Schedules[i]
		err := sc.Fault
		if sc.Rule != nil {
			err = sc.Rule.Err()
		}

		if sc.Paused || !errors.Is(err, triggereval.ErrUnavailable) {
			continue
		}

		if n++; n <= most {
			faults = append(faults, fmt.Errorf("schedule %q: %w", sc.ID, err))
		}
	}

	if n == 0 {
		return nil
	}
	return fmt.Errorf("%d schedules are left out: %w", n, errors.Join(faults...))
}

// A candidateSchedule is a definition that has been checked but not applied.
type prospect struct {
	def      *Definition
	sc       store.Schedule
	env      trigger.Env
	old      *store.Schedule // the stored schedule, if any
	refusals []error         // validation errors, excluding those of the trigger
}

// unchanged reports whether the candidate repeats the last declaration.
func (p *prospect) again() bool {
	return p.old != nil && p.old.Declared == declarationSum(p.old, &p.sc, p.def.Canary)
}

// where returns the definition's file position, if any.
func (p *prospect) where() string {
	if p.def.At.File == "" {
		return ""
	}
	return p.def.At.String()
}

// schedule returns the candidate with the runtime state it would have if applied.
func (p *prospect) schedule(wall, elapsed int64) forecast.Schedule {
	now := clockTime(p.sc.Trigger.TickClock(), wall, elapsed)
	if p.old != nil {
		p.sc.Fired, p.sc.Paused = p.old.Fired, p.old.Paused
		if store.SameTrigger(&p.old.Trigger, &p.sc.Trigger) {
			p.sc.Next = p.old.Next
		}
	}

	sc := forecast.Schedule{Schedule: &p.sc, Where: p.where(), Shift: wall - now}
	sc.Rule, sc.Fault = triggereval.Compile(&p.sc.Trigger, p.env)
	if sc.Rule != nil && p.sc.Next == 0 && (p.sc.MaxRuns == 0 || p.sc.Fired < p.sc.MaxRuns) {
		p.sc.Next = sc.Rule.Next(now)
	}
	return sc
}

// candidates checks definitions against the state and the options.
func (k *Keeper) prospects(ctx context.Context, c *Config, defs []*Definition, started bool) []prospect {
	list := make([]prospect, len(defs))
	anyTask := !started && k.cfg.NoTasks // nothing to check task names against
	inCode := make(map[string]bool)
	for _, d := range slices.Concat(k.cfg.Schedules, defs) {
		inCode[d.Schedule.ID] = inCode[d.Schedule.ID] || d.At.File == ""
	}

	q := k.node.Triggers.Query(ctx)
	look := func(st *store.State, list []prospect, defs []*Definition) {
		for i, d := range defs {
			p := &list[i]
			p.def, p.sc, p.old = d, d.Schedule, st.Schedule(d.Schedule.ID)
			p.env = k.node.Triggers.Env(st.Calendar, &p.sc, q)

			ofFile := d.At.File != ""
			if ofFile && p.old != nil && p.old.App != "" && p.old.App != d.Schedule.App {
				p.refusals = append(p.refusals, fmt.Errorf("it is declared by %q: %w", p.old.App, store.ErrConflict))
			}
			if ofFile && inCode[d.Schedule.ID] {
				p.refusals = append(p.refusals, fmt.Errorf("%w: it is in the code too. Leave it out of one of them; its time can be changed in the console", store.ErrDuplicate))
			}
			if err := d.knowsTasks(func(task string) bool { return anyTask || c.Knows(task) || st.KnownTask(task) }); err != nil {
				p.refusals = append(p.refusals, err)
			}
		}
	}

	if !started {
		look(store.NewState(), list, defs)
		for i := range list {
			list[i].env.Calendar = anyCalendar
		}
		return list
	}

	// Work in batches to bound how long the state lock is held.
	for from := 0; from < len(defs); from += cluster.MaxHeld {
		to := min(from+cluster.MaxHeld, len(defs))
		k.node.Replica.View(func(st *store.State) { look(st, list[from:to], defs[from:to]) })
	}
	return list
}

// compileAll returns all schedules with their compiled triggers, sorted by ID.
func (k *Keeper) meanings(ctx context.Context) ([]forecast.Schedule, error) {
	calendars := make(map[string]*store.Calendar)
	for c := range node.Walk(k.node, (*store.State).AllCalendars) {
		calendars[c.Name] = c
	}
	named := func(name string) *store.Calendar { return calendars[name] }

	var all []forecast.Schedule
	q := k.node.Triggers.Query(ctx)
	wall, elapsed := k.node.Replica.Now()
	for sc := range k.Schedules() {
		next := forecast.Schedule{Schedule: sc, Shift: wall - clockTime(sc.Trigger.TickClock(), wall, elapsed)}
		if sc.Skips >= store.ManySkips {
			next.BlockingStep = k.node.Runs.BlockingStep(sc)
		}
		next.Rule, next.Fault = triggereval.Compile(&sc.Trigger, k.node.Triggers.Env(named, sc, q))
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		all = append(all, next)
	}

	slices.SortFunc(all, byID)
	return all, nil
}

// maxRecentRuns limits the history that the linter scans.
const maxLately = 10_000

// RecentDurations returns each schedule's longest recent successful run.
func (k *Keeper) Lately(ctx context.Context) (map[string]time.Duration, error) {
	took := make(map[string]time.Duration)
	n := 0

	for r, err := range k.node.Replica.Storage().Runs(ctx, &store.Query{States: store.Final}) {
		if err != nil {
			return nil, node.StorageError(err)
		}
		if r.More != nil && r.More.Schedule != "" && r.Started != 0 && r.State == store.Succeeded {
			took[r.More.Schedule] = max(took[r.More.Schedule], time.Duration(r.Finished-r.Started))
		}
		if n++; n == maxLately {
			break
		}
	}
	return took, nil
}
