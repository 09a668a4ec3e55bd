package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// ruleScheduleFile is the lint rule for the warnings of the schedule file parser.
const ruleScheduleFile = "schedule-file"

// A Plan is a dry run: the schedules as they would be after applying declarations.
type Plan struct {
	Wall     int64                  // when the plan was computed, in Unix nanoseconds
	Rejected []forecast.LintFinding // declarations that would be rejected, ignored or misread, and doubtful queue settings
	History  forecast.LintRuntimeData

	stored  *Reconciler                   // nil before the node has started
	changes map[string]*forecast.Schedule // by ID; nil for a schedule that would be pruned

	files     *DeclaredSchedules // nil without files or sources
	redefined map[string]bool    // by ID: the declaration differs from the stored one
	work      *workLinter

	calendars     map[string][]store.Exclusion // as declared, if their changes are ignored
	ignoredPauses map[string]bool              // by ID of a proposed declaration; see [pauseIgnored]
}

// Plan computes the schedules that would exist if proposed were applied, without
// changing anything. If the node has not started, Plan ignores stored schedules and
// uses now as the current time. The error lists all problems with the schedule files.
func (r *Reconciler) Plan(ctx context.Context, proposed *Config, started bool, now int64) (*Plan, error) {
	if proposed = new(*proposed); started {
		proposed.registered = r.cfg.registered
	}

	var files *DeclaredSchedules // nil without files or sources
	if proposed.File != "" || len(proposed.Sources) > 0 {
		sources := newCachedSources(proposed.Sources)
		if err := refreshSources(ctx, sources); err != nil {
			return nil, err
		}
		var err error
		if files, err = proposed.ReadFiles(proposed.File, sources...); err != nil {
			return nil, err
		}
	}
	p, elapsed := &Plan{Wall: now, changes: make(map[string]*forecast.Schedule)}, now
	p.files, p.redefined = files, make(map[string]bool)
	p.ignoredPauses = make(map[string]bool)
	if !proposed.AppliesChanges {
		p.calendars = proposed.Calendars
	}
	if started {
		p.stored = r
		p.Wall, elapsed = r.node.Replica.Now()
	}

	defs := proposed.Schedules
	if files != nil {
		p.addWarnings(files.Warnings)
		defs = append(slices.Clip(defs), files.Definitions...)
		p.prune(files)
	} else if applied := r.fileWarnings.Load(); applied != nil && len(defs) == 0 {
		p.addWarnings(*applied)
	}

	for _, next := range r.checkDefinitions(ctx, proposed, defs, started) {
		if next.def.Only == 0 { // otherwise it is an edit
			p.ignoredPauses[next.sc.ID] = !proposed.Authoritative && !proposed.AppliesChanges && pauseIgnored(next.old, next.sc.Paused)
		}
		if !p.accept(&next) {
			continue
		}
		p.redefined[next.sc.ID] = !next.unchanged()
		p.changes[next.sc.ID] = new(next.toForecast(p.Wall, elapsed))
		if err := ctx.Err(); err != nil {
			return nil, err
		}
	}

	p.Rejected = append(p.Rejected, r.lintQueues(proposed, started)...)
	if started {
		p.Rejected = append(p.Rejected, r.lintEditions()...)
	}
	describe := r.inputLinter(ctx, proposed, started)
	p.work, p.History.Exists = newWorkLinter(p.stored, proposed, true), p.exists
	p.History.Inputs = func(sc *forecast.Schedule) []forecast.LintFinding {
		return append(p.lintCalls(sc, describe), p.lintPause(sc)...)
	}
	if undeclared := r.undeclared.Load(); undeclared != nil {
		p.History.Undeclared = slices.DeleteFunc(slices.Clone(*undeclared), func(id string) bool {
			sc := r.stored(id)
			return sc != nil && r.declaredOnMember(sc)
		})
	}
	return p, nil
}

func (p *Plan) addWarnings(warnings []schedfile.Warning) {
	for _, w := range warnings {
		f := forecast.LintFinding{Schedule: w.Schedule, Where: w.Pos.String()}
		f.Severity, f.Rule, f.Text = cron.Warning, ruleScheduleFile, w.Text
		p.Rejected = append(p.Rejected, f)
	}
}

// prune removes the schedules that applying files would delete.
func (p *Plan) prune(files *DeclaredSchedules) {
	if p.stored == nil {
		return
	}
	for _, f := range findUndeclared(p.stored.declaredSchedules(), p.stored.cfg.InCode(), files) {
		if f.owner.Prune {
			p.changes[f.sc.ID] = nil
		}
	}
}

func (p *Plan) exists(id string) bool {
	if sc, changed := p.changes[id]; changed {
		return sc != nil
	}
	return p.stored != nil && p.stored.stored(id) != nil
}

// accept reports whether a proposed schedule should replace the stored one in the
// plan. It adds any problems to p.Rejected.
func (p *Plan) accept(next *proposedSchedule) bool {
	report := func(severity cron.Severity, text string) {
		f := forecast.LintFinding{Schedule: next.sc.ID, Where: next.position()}
		f.Severity, f.Rule, f.Text = severity, forecast.RuleRefused, text
		p.Rejected = append(p.Rejected, f)
	}
	// Validation errors do not exclude the schedule, so that it is still linted.
	for _, err := range next.errs {
		report(cron.Fault, fmt.Sprintf(message.LintRejected, err))
	}
	if next.def.Only != 0 {
		return true // a manual edit
	}

	// A newer version of the application owns the stored schedule.
	if old := next.old; old != nil && old.App == next.sc.App && old.Gen > next.sc.Gen {
		report(cron.Warning, fmt.Sprintf(message.LintOldGeneration, next.sc.Gen, old.App, old.Gen))
		return false
	}
	// An unchanged declaration must not overwrite a later manual edit.
	if next.unchanged() && !next.old.Stands(&next.sc) {
		report(cron.Warning, fmt.Sprintf(message.LintUnchanged, next.old.Version))
		return false
	}
	return true
}

// A proposedSchedule is a schedule that is not stored yet, with any validation errors.
type proposedSchedule struct {
	def  *ScheduleDefinition
	sc   store.Schedule
	env  trigger.CompileDependencies
	old  *store.Schedule // the stored schedule, if any
	errs []error         // validation errors, excluding those of the trigger

	sum uint64 // of the declaration

	replaces    *store.Schedule // old or its tombstone, if that affects the first tick
	oldCalendar func(name string) *store.Calendar
}

// unchanged reports whether the schedule's definition in code or a file is the same
// as when it was last stored. Manual edits since then are ignored.
func (u *proposedSchedule) unchanged() bool {
	return u.old != nil && u.old.Declared == u.sum
}

func (u *proposedSchedule) position() string {
	if u.def.At.File == "" {
		return ""
	}
	return u.def.At.String()
}

// toForecast prepares the proposed schedule for forecasting: it compiles the trigger
// and sets the next tick. wall and elapsed are the current clock readings.
func (u *proposedSchedule) toForecast(wall, elapsed int64) forecast.Schedule {
	now := selectClock(u.sc.Trigger.TickClock(), wall, elapsed)
	if u.old != nil {
		u.sc.Fired, u.sc.Paused = u.old.Fired, u.old.Paused
		if trigger.SameTicks(u.old.Trigger, u.sc.Trigger) {
			u.sc.Next = u.old.Next
		}
	}

	sc := forecast.Schedule{Schedule: &u.sc, Where: u.position(), Shift: wall - now}
	sc.Rule, sc.RuleErr = triggereval.Compile(&u.sc.Trigger, u.env)
	if sc.Rule != nil && u.sc.Next == 0 && (u.sc.MaxRuns == 0 || u.sc.Fired < u.sc.MaxRuns) {
		u.sc.Next = u.firstTick(sc.Rule, wall, elapsed)
	}
	return sc
}

// checkDefinitions returns one result per definition, with any validation errors: the
// schedule belongs to another application, is declared both in code and in a file, or
// uses an unknown task. Stored schedules are consulted only if started is true.
func (r *Reconciler) checkDefinitions(ctx context.Context, c *Config, defs []*ScheduleDefinition, started bool) []proposedSchedule {
	list := make([]proposedSchedule, len(defs))
	anyTask := !started && r.cfg.NoTasks // nothing to check task names against
	inCode := make(map[string]bool)
	for _, d := range slices.Concat(r.cfg.Schedules, defs) {
		inCode[d.Schedule.ID] = inCode[d.Schedule.ID] || d.At.File == ""
	}

	defs = slices.Clone(defs)
	for i, d := range defs {
		if complete, err := c.Complete(d); err != nil {
			list[i].errs = append(list[i].errs, err)
		} else {
			defs[i] = complete
		}
		r.prepare(c, &list[i], defs[i], started)
	}

	q := r.node.Triggers.Query(ctx)
	read := func(st *store.State, list []proposedSchedule, defs []*ScheduleDefinition) {
		for i, d := range defs {
			p := &list[i]
			p.env = r.node.Triggers.Env(st.Calendar, &p.sc, q)
			if old := findWithDeleted(st, p.sc.ID); old.NeedsPeriodPlan(&p.sc.Trigger) {
				p.replaces, p.oldCalendar = old, r.node.Triggers.Env(st.Calendar, old, nil).Calendar
			}

			fromFile := d.At.File != ""
			if (fromFile || c.ofWorker) && p.old != nil && p.old.App != "" && p.old.App != d.Schedule.App {
				p.errs = append(p.errs, fmt.Errorf("already declared by app %q: %w", p.old.App, store.ErrConflict))
			}
			if fromFile && inCode[d.Schedule.ID] {
				p.errs = append(p.errs, fmt.Errorf("%w: also declared in code; remove one declaration (to change when it fires without editing the code, use the console)", store.ErrDuplicate))
			}
			if err := d.checkTasks(func(task string) bool { return anyTask || c.HasTask(task) || st.KnownTask(task) }); err != nil {
				p.errs = append(p.errs, err)
			}
		}
	}

	if !started {
		read(store.NewState(), list, defs)
		for i := range list {
			list[i].env.Calendar = anyCalendar
		}
		return list
	}

	// Work in batches to bound how long the state lock is held.
	for from := 0; from < len(defs); from += cluster.MaxHeld {
		to := min(from+cluster.MaxHeld, len(defs))
		r.node.Replica.View(func(st *store.State) { read(st, list[from:to], defs[from:to]) })
	}
	return list
}

// prepare sets p to what storing d, which c declares, would make of its schedule.
func (r *Reconciler) prepare(c *Config, p *proposedSchedule, d *ScheduleDefinition, started bool) {
	if started {
		p.old = r.stored(d.Schedule.ID)
	}
	p.def, p.sc = d, d.scheduleToStore(p.old)
	if p.old == nil {
		return
	}
	p.sum = declarationSum(p.old, &p.sc, d.Canary)
	if d.Only != 0 { // an edit
		return
	}

	declared := *d
	declared.Schedule, declared.Declared = p.sc, p.sum
	if merge, err := r.mergeEdits(c, p.old, &declared); err == nil { // storing d reports the error
		p.sc = merge.schedule
	}
}

// maxRecentRuns limits the history that the linter scans.
const maxRecentRuns = 10_000

// RecentDurations returns the duration of each schedule's longest successful run, by
// schedule ID. It scans at most maxRecentRuns finished runs.
func (r *Reconciler) RecentDurations(ctx context.Context) (map[string]time.Duration, error) {
	longest := make(map[string]time.Duration)
	n := 0

	for run, err := range r.node.Replica.Storage().Runs(ctx, &store.Query{States: store.Final}) {
		if errors.Is(err, store.ErrCorrupt) { // a sample is enough, and Health reports it
			continue
		}
		if err != nil {
			return nil, nodeerr.StorageError(err)
		}
		if run.More != nil && run.More.Schedule != "" && run.Started != 0 && run.State == store.Succeeded {
			longest[run.More.Schedule] = max(longest[run.More.Schedule], time.Duration(run.Finished-run.Started))
		}
		if n++; n == maxRecentRuns {
			break
		}
	}
	return longest, nil
}
