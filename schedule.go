package scheduler

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// A ScheduleOption configures a schedule. Every [TriggerOption] can be used as one,
// as can every [RunOption] except [In], [At], [WithID], [Unique] and [Debounce]. An
// option passed this way overrides the same one on the schedule's [Trigger] or [Call].
type ScheduleOption interface {
	applySchedule(*scheduleBuilder)
}

type scheduleOption func(*scheduleBuilder)

func (f scheduleOption) applySchedule(d *scheduleBuilder) { f(d) }

type scheduleBuilder struct {
	def     reconcile.ScheduleDefinition
	when    []TriggerOption // override the trigger's options
	runOpts []RunOption     // override the call's options
}

// OverlapPolicy determines what a tick or [Scheduler.RunNow] does while an earlier
// run of the schedule is unfinished. Catch-up and backfilled ticks run
// sequentially, except under [OverlapAllow].
//
// A run that is waiting to be retried does not stall its schedule. At the next tick:
//
//   - [OverlapSkip] retries the run immediately in place of a new run, which can
//     exhaust its attempts sooner. RunNow is rejected; use [Scheduler.RetryNow].
//   - [OverlapQueue] retries the run immediately and queues the tick.
//   - [OverlapReplace] replaces the run. If the run has never started, the tick is
//     merged into it instead.
//
// Delays requested with [Snooze] or [RetryAfter] are not shortened, but a replacement does not
// inherit them. A tick inherits only the Retry-After header of an unchanged HTTP task.
//
// A run that takes the place of a tick gets the schedule's current timeouts, retries, queue,
// priority, labels and resources, except those that an operator changed on the run. Once it has
// started, it keeps its input. If a declaration has changed the input, and the run has no steps or
// checkpoint, its next error cancels it, and the tick gets a new run.
// [docs/reference/schedules.md] lists the exceptions.
//
// A handler that ignores cancellation keeps its worker slot, and is logged as stuck.
// One schedule could fill a worker this way. A worker therefore stops starting a
// schedule's runs while too many of that schedule's handlers are stuck. The limit is
// an eighth of the worker's slots, but at least two. With one or two slots, it is one.
//
// [docs/reference/schedules.md]: https://github.com/escapement-go/scheduler/blob/main/docs/reference/schedules.md
type OverlapPolicy uint32

// Overlap policies; see also [OverlapQueue].
const (
	OverlapSkip    = OverlapPolicy(store.OverlapSkip)    // default: skip the tick or merge it into a pending run; reject RunNow
	OverlapAllow   = OverlapPolicy(store.OverlapAllow)   // run concurrently
	OverlapReplace = OverlapPolicy(store.OverlapReplace) // cancel the earlier run; wait for its Undo and Finally steps and, with [WithEdition], its handler
)

// OverlapQueue returns a policy that queues up to n runs (1 to 1,000) behind a schedule's
// active run. While that queue is full, ticks are skipped and RunNow is rejected.
// Under [CatchUpAll] without a Pace, new ticks run after the missed ones.
func OverlapQueue(n int) OverlapPolicy {
	return OverlapPolicy(store.OverlapQueue) | OverlapPolicy(min(max(n, 0), 1<<20))<<overlapBits
}

// An [OverlapPolicy] stores its kind in the low overlapBits bits, and the argument of
// [OverlapQueue] above them.
const overlapBits = 8

// String returns "skip", "allow", "queue(n)" or "replace".
func (p OverlapPolicy) String() string {
	return reconcile.OverlapText(store.Overlap(p), uint32(p>>overlapBits))
}

// Overlap sets the schedule's overlap policy. Default: [OverlapSkip].
func Overlap(p OverlapPolicy) ScheduleOption {
	return scheduleOption(func(d *scheduleBuilder) {
		d.def.Schedule.Overlap, d.def.Schedule.QueueMax = store.Overlap(p), uint32(p>>overlapBits)
	})
}

// CatchUpPolicy determines what happens to ticks missed because of downtime, a
// forward clock jump or a pause.
type CatchUpPolicy uint8

// Policies for the ticks that a schedule missed, for example during downtime.
const (
	CatchUpLatest CatchUpPolicy = iota // default: run the latest tick and merge the others into it
	CatchUpNone                        // run none, except the latest if it is at most 10 s late and was not paused
	CatchUpAll                         // run all sequentially, oldest first
)

// String returns the policy's name, such as "latest".
func (p CatchUpPolicy) String() string { return store.CatchUp(p).String() }

// CatchUp is a [ScheduleOption] that configures the handling of missed ticks. The
// default is [CatchUpLatest] with no age limit. Missed ticks that do not run are
// recorded together as one entry in the tick history.
type CatchUp struct {
	Policy   CatchUpPolicy
	MaxAge   time.Duration // older ticks are missed, or merged under CatchUpLatest; 0 means no limit
	MaxCount int           // CatchUpAll only: run the last MaxCount ticks, up to 10,000; 0 means all
	Pace     time.Duration // CatchUpAll only: minimum time between catch-up starts
}

func (c CatchUp) applySchedule(d *scheduleBuilder) {
	sc := &d.def.Schedule
	sc.CatchUp, sc.MaxAge, sc.Pace = store.CatchUp(c.Policy), int64(c.MaxAge), int64(c.Pace)
	sc.MaxCount = uint32(max(min(c.MaxCount, math.MaxInt32), -1)) // out-of-range values remain invalid
}

// MaxRuns stops a schedule after its ticks have created n runs, not counting manual
// runs and backfills. Raising n later restarts it. The default, 0, means no limit.
func MaxRuns(n int) ScheduleOption {
	return scheduleOption(func(d *scheduleBuilder) { d.def.Schedule.MaxRuns = uint64(n) })
}

// Paused creates the schedule paused. With [WithEdition], a declaration that adds or removes
// it also pauses or resumes an existing schedule, unless its generation is older; see [WithApp].
// An unchanged declaration leaves a pause or resume at run time alone.
//
// Otherwise, and in [Scheduler.Schedule], it has no effect on an existing schedule. The log and
// [Scheduler.Lint] report a declaration's change that is ignored.
func Paused() ScheduleOption {
	return scheduleOption(func(d *scheduleBuilder) { d.def.Schedule.Paused = true })
}

// WithScheduleFile declares the schedules in a YAML or JSON file, or in a
// directory's .yaml, .yml and .json files. The files and the iCalendar files they
// reference are polled every second and reloaded once stable for a second. As with
// [WithSchedule], only changed declarations are applied. The JSON Schema is
// internal/schedfile/schedules.schema.json.
//
// If any file is invalid, nothing is applied, and the log and [Scheduler.Health]
// report the line and column. An empty directory is an error, since it may be an
// unmounted volume. An unavailable [Custom] trigger or exhausted tenant quota
// delays only the affected schedule.
//
// An entry can list steps instead of a task, defining a workflow without a handler.
// A run keeps the steps it started with.
//
// All the files share two settings, whose defaults come from [WithApp]:
//   - "owner" names the application that the schedules belong to. Declaring a
//     schedule that belongs to another owner or to [WithSchedule] is an error.
//   - "generation" is a release number. Files from an older release are ignored.
//
// Removing an entry deletes the schedule only if the files set "prune" or the
// application uses [WithPrune].
func WithScheduleFile(path string) Option {
	return declaration(func(c *schedulerConfig) {
		switch {
		case path == "":
			c.addError(fmt.Errorf("schedule file: empty path: %w", ErrInvalid))
		case c.scheduleFile != "":
			c.addError(fmt.Errorf("WithScheduleFile: %w", ErrDuplicate))
		}
		c.scheduleFile = path
	})
}

// WithStrictScheduleFiles makes [Scheduler.Start] fail if the schedules of
// [WithScheduleFile] or [WithScheduleSource] are rejected. By default, the scheduler
// starts with its stored schedules, if any, and reports the error in the log and in
// [Scheduler.Health]. A later invalid edit never stops a running scheduler. An error
// from a source's function does not fail Start; the call is retried in the background.
func WithStrictScheduleFiles() Option {
	return optionFunc(func(c *schedulerConfig) { c.strictFiles = true })
}

// WithScheduleSource declares the schedules that f returns in [WithScheduleFile] format,
// for example from a database table. Each node calls f at startup, every 10 seconds and
// before deleting schedules that are no longer declared. f must be safe for concurrent
// use and return within 5 seconds. name identifies it in logs and [Scheduler.Health].
//
// The result is treated as one more schedule file and follows the same rules. In
// particular, all sources and files must belong to the same application, which their
// "owner" field names. While f fails, its last result stays in effect.
func WithScheduleSource(name string, f func(ctx context.Context) ([]byte, error)) Option {
	return declaration(func(c *schedulerConfig) {
		c.addError(runspec.CheckName("schedule source name", name))
		switch {
		case f == nil:
			c.addError(fmt.Errorf("schedule source %q: nil function: %w", name, ErrInvalid))
		case slices.ContainsFunc(c.sources, func(other reconcile.ScheduleFileSource) bool { return other.Name == name }):
			c.addError(fmt.Errorf("schedule source %q: %w", name, ErrDuplicate))
		}
		c.sources = append(c.sources, reconcile.ScheduleFileSource{Name: name, Read: f})
	})
}

func newDefinition(id string, when Trigger, call Call, opts []ScheduleOption) (*reconcile.ScheduleDefinition, error) {
	d := &scheduleBuilder{}
	d.def.Schedule.ID = id
	for _, o := range opts {
		if o == nil {
			return &d.def, fmt.Errorf("option must not be nil: %w", ErrInvalid)
		}
		o.applySchedule(d)
	}

	// Apply options together, since one may be valid only with another.
	if len(d.when) > 0 && when.data.Kind != 0 {
		when = when.With(d.when...)
	}
	call = call.with(d.runOpts)
	if err := cmp.Or(when.err, call.check(math.MaxInt)); err != nil { // Finalize checks sizes
		return &d.def, err
	}

	set := call.mergedSettings()
	if set.delay != 0 || !set.at.IsZero() || set.unique != "" || !set.id.IsZero() {
		return &d.def, fmt.Errorf("scheduled runs cannot use the options In, At, Unique or WithID: %w", ErrInvalid)
	}
	if set.debounce != nil {
		return &d.def, debounceConflict("Schedule", "scheduled runs cannot be debounced; use an Overlap policy instead")
	}

	sc, spec := &d.def.Schedule, set.spec
	sc.Trigger, sc.Spec, sc.Input, sc.Meta = when.data, &spec, call.input, set.meta
	d.def.ZoneResolved, d.def.ICSFiles, d.def.ByName = when.id != "", when.icsFiles, set.byName()
	d.def.Origin = call.origin()
	return &d.def, d.def.Check()
}

func (c *schedulerConfig) declarations() *reconcile.Config {
	return &reconcile.Config{
		App: c.App, Generation: c.Generation, Prune: c.prune, Zone: c.zone, MaxPayload: c.MaxPayload,
		Schedules: c.schedules, File: c.scheduleFile, Sources: c.sources, StrictFiles: c.strictFiles, Calendars: c.calendars,
		Queues: c.Queues, Tenants: c.Tenants, Authoritative: c.hasAuthoritativeFiles(),
		AppliesChanges: c.Edition.Has(edition.DeclaredChanges), SkipsDrain: c.Edition.Has(edition.DrainIsOutage),
		Task: func(name string) *reconcile.TaskDefaults {
			strict := c.strictInputs
			c := c.handlerSource(name)
			base := c.taskDefaults[name]
			if base == nil {
				return nil
			}
			in := c.inputs[name]
			return &reconcile.TaskDefaults{Spec: base.spec, Meta: base.meta, CheckInput: in.decodes, InputType: in.inputType, ResultType: in.resultType, Command: in.command, Strict: strict}
		},
		HasTask: func(task string) bool {
			return c.handlerSource(task).Handlers[task] != nil || slices.Contains(c.Tasks, task)
		},
		TaskNames: slices.Collect(maps.Keys(c.taskDefaults)),
		NoTasks:   len(c.Handlers)+len(c.Tasks) == 0,
		Codec:     c.Codec,
	}
}

func (c *schedulerConfig) addSchedule(d *reconcile.ScheduleDefinition, err error) {
	id := d.Schedule.ID
	if slices.ContainsFunc(c.schedules, func(other *reconcile.ScheduleDefinition) bool { return other.Schedule.ID == id }) {
		c.addError(fmt.Errorf("schedule %q: %w", id, ErrDuplicate))
		return
	}
	if d.Invalid = err != nil; d.Invalid {
		c.addError(fmt.Errorf("schedule %q: %w", id, err))
	}
	c.schedules = append(c.schedules, d)
}

// finalizeSchedules applies scheduler-wide defaults to newly declared schedules and
// validates them. Errors are added to c.errs.
func (c *schedulerConfig) finalizeSchedules(defs []*reconcile.ScheduleDefinition) {
	c.errs = append(c.errs, c.declarations().FinalizeDeclared(defs)...)
	for _, d := range defs {
		if c.Edition.Has(edition.RegisteredOptions) && d.Origin != nil {
			d.ByName = d.Origin.Flags | store.Inherits
		}
		if err := d.CheckFires(); err != nil {
			c.addError(fmt.Errorf("schedule %q: %w", d.Schedule.ID, err))
		}
	}
}

// Schedule creates or updates a schedule. A changed definition becomes a new
// version; an identical one has no effect.
//
// A new trigger fires only from now on. Ticks that were already due under the old
// trigger, but have no run yet, are recorded as missed. Manual runs and backfills that
// are still queued use the new input and options. Other existing runs are unaffected, unless
// they cannot execute: one that lacks a handler gets a new task, and one whose input cannot be
// decoded gets a new input or task. A later tick may also update a run; see [OverlapPolicy].
//
// The schedule stores the options passed to the call or to this method, and takes the rest
// from its task at each tick. It also keeps those of [NewTask] that differ from the task's
// registered defaults.
//
// If a tenant's handler names no tenant, a new schedule belongs to the handler's tenant, and
// an existing one keeps its own.
//
// Errors: [ErrInvalid], [*cron.SyntaxError], [ErrUnknownTask], [ErrTriggerUnavailable]
// and the common write errors listed in the package documentation.
func (s *Scheduler) Schedule(ctx context.Context, id string, when Trigger, call Call, opts ...ScheduleOption) (err error) {
	defer annotate(&err, "schedule %q", id)
	if err := s.checkOrForward(ctx); err != nil {
		return err
	}
	d, err := newReviewedDefinition(ctx, s, ScheduleSpec{id, when, call, opts})
	if err != nil {
		return err
	}

	by, err := authorFromContext(ctx)
	if err != nil {
		return err
	}

	if err := componentsOf(s).cfg.declarations().Finalize(d); err != nil {
		return err
	}
	d.Author, d.Note = by.Name, by.Note
	if owner := ownerOf(ctx, s); owner != nil {
		return owner.SetSchedule(ctx, d)
	}
	if ctx, err = s.catchUp(ctx); err != nil { // the first tick depends on stored calendars
		return err
	}
	return componentsOf(s).reconciler.Set(ctx, d)
}

// DefineSchedule patches or creates a schedule from a JSON object in the format of
// [WithScheduleFile] entries and [Schedule.Definition].
//
// Omitted fields are unchanged, and null resets a field to its default, which for a run
// option is the task's. A new task brings its own defaults: the schedule keeps only the
// options that it sets. A new trigger keeps the old trigger's
// compatible options, such as the zone. An interval loses the calendars, which is logged.
//
// A new schedule requires a task and a trigger. iCalendar data must be inline. A note
// set with [By] overrides the note field.
//
// A nonzero version makes the update conditional: it returns [ErrConflict] if the
// schedule has another version and [ErrNotFound] if it does not exist. In all other
// respects, DefineSchedule behaves like [Scheduler.Schedule].
func (s *Scheduler) DefineSchedule(ctx context.Context, id string, version int, fields json.RawMessage) (err error) {
	defer annotate(&err, "define schedule %q", id)
	if version < 0 {
		return fmt.Errorf("schedule version %d is negative: %w", version, ErrInvalid)
	}
	by, err := authorFromContext(ctx)
	if err != nil {
		return err
	}
	if owner := ownerOf(ctx, s); owner != nil {
		return owner.DefineSchedule(ctx, id, version, fields)
	}
	if ctx, err = s.catchUp(ctx); err != nil { // patch the latest version
		return err
	}
	return componentsOf(s).reconciler.Change(ctx, id, uint64(version), fields, by.Name, by.Note)
}

// A Schedule is a snapshot of a schedule's definition and status.
type Schedule struct {
	ID      string    `json:"id"`
	Version int       `json:"version,omitzero"`
	Task    string    `json:"task,omitzero"`
	Queue   string    `json:"queue,omitzero"`  // of its runs
	Tenant  string    `json:"tenant,omitzero"` // of its runs
	Trigger Trigger   `json:"trigger,omitzero"`
	Paused  bool      `json:"paused,omitzero"`
	Next    time.Time `json:"next,omitzero"`    // the next tick, in the trigger's zone; zero if there is none or it is paused
	Live    []RunID   `json:"live,omitempty"`   // unfinished runs
	Waiting int       `json:"waiting,omitzero"` // queued starts; a span of ticks counts as one
	Trial   int       `json:"trial,omitzero"`   // canary version; 0 if none
	Created time.Time `json:"created,omitzero"`
	Changed time.Time `json:"changed,omitzero"`

	// Upcoming is set only by [Scheduler.PreviewSchedule]. It holds up to twelve ticks, which
	// begin with Next or, for a paused schedule, with the first in the future. Unlike
	// [Trigger.Next], it accounts for named calendars, [MaxRuns] and a period that has had its tick.
	Upcoming []time.Time `json:"-"`

	// Declared reports whether the schedule comes from an option or file. A changed
	// declaration overwrites runtime edits.
	Declared bool `json:"declared,omitzero"`

	// Inherited holds the options that the schedule now takes from its task, in the form of
	// [Run].Options. Those of its steps are under "steps", by name. It includes built-in
	// defaults, and is nil for a schedule that keeps a copy, such as a declared one.
	Inherited map[string]any `json:"inherited,omitempty"`

	record     *store.Schedule       // read-only
	defaults   []*store.TaskDefaults // of its tasks; read-only
	definition json.RawMessage       // if a node has already rendered it
}

// Definition returns the active version as a JSON object in schedule file format,
// or nil if s was not read from a [Scheduler] or [ScheduleClient].
//
// [Scheduler.DefineSchedule] can recreate the schedule from it in any cluster.
// It omits the options in Inherited, and default values that do not override the task's, so
// writing it back changes nothing.
func (s Schedule) Definition() json.RawMessage {
	if s.record == nil || s.definition != nil {
		return slices.Clone(s.definition)
	}
	return reconcile.Fields(s.record, s.defaults...)
}

// Schedules yields the schedules with the given IDs, or all if none is given,
// sorted by ID. Unknown IDs are ignored. Schedules created or deleted during the
// iteration may be missed. [Scheduler.FindSchedules] takes a filter and a cursor.
func (s *Scheduler) Schedules(ctx context.Context, ids ...string) iter.Seq2[Schedule, error] {
	if len(ids) == 0 {
		return s.FindSchedules(ctx, ScheduleFilter{})
	}
	return func(yield func(Schedule, error) bool) {
		if owner := ownerOf(ctx, s); owner != nil {
			forwardSchedules(ctx, owner, slices.Compact(slices.Sorted(slices.Values(ids))), yield)
			return
		}
		if err := s.awaitReadable(ctx); err != nil {
			yield(Schedule{}, opError(err, "schedules"))
			return
		}
		wall, elapsed := componentsOf(s).node.Replica.Now()
		for _, sc := range slices.SortedFunc(componentsOf(s).reconciler.Schedules(ids...), func(a, b *store.Schedule) int { return cmp.Compare(a.ID, b.ID) }) {
			if err := ctx.Err(); err != nil {
				yield(Schedule{}, opError(err, "schedules"))
				return
			}
			if !yield(publicSchedule(s, sc, wall, elapsed), nil) {
				return
			}
		}
	}
}

func publicTrigger(sc *store.Schedule) Trigger { return Trigger{data: sc.Trigger, id: sc.ID} }

func loadZoneOrUTC(name string) *time.Location {
	if name == "" {
		return time.UTC
	}
	loc, err := trigger.Location(&store.Trigger{Kind: store.TriggerTimes, Zone: name}, "")
	if err != nil {
		return time.UTC
	}
	return loc
}

// publicSchedule must not be called while the state is locked.
func publicSchedule(s *Scheduler, sc *store.Schedule, wall, elapsed int64) Schedule {
	o := componentsOf(s).reconciler.OptionsOf(sc)
	v := scheduleOfView(reconcile.View{Record: o.Resolved, Next: reconcile.NextTick(sc, wall, elapsed), Inherited: o.Inherited})
	v.record, v.defaults = o.Own, o.Defaults
	return v
}

func scheduleOfView(view reconcile.View) Schedule {
	sc := view.Record
	v := Schedule{
		ID: sc.ID, Version: int(sc.Version), Task: sc.Spec.Task, Queue: sc.Spec.Queue, Tenant: sc.Spec.Tenant, Trigger: publicTrigger(sc),
		Paused: sc.Paused, Live: runIDs(sc.Live), Waiting: len(sc.Waiting), Created: timeFromNanos(sc.CreatedAt), Changed: timeFromNanos(sc.ChangedAt),
		Declared: sc.Declared != 0, Inherited: view.Inherited, record: sc, definition: view.Definition,
	}

	if sc.Canary != nil {
		v.Trial = int(sc.Canary.Version)
	}
	if view.Next != 0 {
		v.Next = timeFromNanos(view.Next).In(loadZoneOrUTC(sc.Spec.Zone))
	}
	return v
}

// PauseSchedule stops a schedule's ticks, even queued ones, from creating runs until
// [Scheduler.ResumeSchedule]. Manual runs and existing runs continue, even if delayed
// by jitter. No tick fires after the call returns, but one due in the next 100 ms may
// fire during the call. Errors: [ErrNotFound].
func (s *Scheduler) PauseSchedule(ctx context.Context, id string) error {
	return setPaused(ctx, s, "pause", id, true)
}

// ResumeSchedule resumes a paused schedule. Ticks missed during the pause run if
// [CatchUp] allows, and are otherwise recorded as paused. Errors: [ErrNotFound].
func (s *Scheduler) ResumeSchedule(ctx context.Context, id string) error {
	return setPaused(ctx, s, "resume", id, false)
}

func setPaused(ctx context.Context, s *Scheduler, verb, id string, paused bool) (err error) {
	defer annotate(&err, "%s schedule %q", verb, id)
	if err := s.checkOrForward(ctx); err != nil {
		return err
	}
	if owner := ownerOf(ctx, s); owner != nil {
		action := reconcile.Resume
		if paused {
			action = reconcile.Pause
		}
		return owner.ChangeSchedule(ctx, action, id, RunID{}, givenOperation(ctx))
	}
	c := store.Command{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: id, Paused: paused}}
	if ctx, err = joinOperation(ctx, s, &c); err != nil {
		return err
	}
	return componentsOf(s).reconciler.StopTicks(ctx, c)
}

// RunNow starts a manual run of a schedule, even a paused one, subject to its
// overlap policy. The run belongs to no tick, so [Scheduler.Ticks] omits it and
// [Run].Nominal, the tick's time, is zero. [Execution.ScheduledAt] is the time of the
// call. A run queued by [OverlapQueue] uses the definition current when it starts,
// and is canceled if the schedule is deleted first.
//
// Errors: [ErrNotFound]; a [*UniqueError] identifying the overlapping run; an
// [*OverloadedError] if too many runs are pending; the common write errors listed in
// the package documentation. [ErrOutcomeUnknown] is returned with the run's ID.
func (s *Scheduler) RunNow(ctx context.Context, id string) (run RunID, err error) {
	defer annotate(&err, "run schedule %q now", id)
	if err := s.checkOrForward(ctx); err != nil {
		return RunID{}, err
	}
	run = RunID(componentsOf(s).node.Runs.NewRunID())
	if owner := ownerOf(ctx, s); owner != nil {
		err = owner.ChangeSchedule(ctx, reconcile.Run, id, run, nil)
	} else {
		err = componentsOf(s).node.Runs.RunNow(ctx, id, store.RunID(run))
	}
	if err != nil && !errors.Is(err, ErrOutcomeUnknown) {
		return RunID{}, err
	}
	return run, err
}

// DeleteSchedule deletes a schedule; no tick fires after it returns. It cancels work
// that is still waiting for its turn in the schedule, whether from [Scheduler.RunNow],
// [Scheduler.RetryNow] or [Scheduler.Backfill]. All other existing runs continue.
//
// The tick history remains until retention removes it. A later schedule with
// the same ID continues the version and tick histories, so no tick is repeated.
//
// Errors: [ErrNotFound]. If a bulk deletion came first, the call still keeps
// [Scheduler.UndoSchedules] from restoring the schedule.
func (s *Scheduler) DeleteSchedule(ctx context.Context, id string) (err error) {
	defer annotate(&err, "delete schedule %q", id)
	if err := s.checkOrForward(ctx); err != nil {
		return err
	}
	if owner := ownerOf(ctx, s); owner != nil {
		return owner.ChangeSchedule(ctx, reconcile.Delete, id, RunID{}, nil)
	}
	return componentsOf(s).reconciler.StopTicks(ctx, store.Command{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: id}})
}
