package scheduler

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// A ScheduleOption changes a schedule: when it has ticks, and how they become runs. Every
// [TriggerOption] is one, and every [RunOption] except [In], [At], [WithID] and [Unique].
// It wins over the same option of the trigger or the call.
type ScheduleOption interface {
	applySchedule(*scheduleDef)
}

type scheduleOption func(*scheduleDef)

func (f scheduleOption) applySchedule(d *scheduleDef) { f(d) }

// scheduleDef is what the options of a schedule are applied to.
type scheduleDef struct {
	def  reconcile.Definition
	when []TriggerOption // they win over the trigger's own
	how  []RunOption     // they win over the call's own
}

// OverlapPolicy says what a start does while an earlier run of its schedule has not ended. It holds for ticks and for
// starts by hand ([Scheduler.RunNow]). Ticks that are caught up or backfilled start one after another, except under
// [OverlapAllow].
//
// A run that has failed and waits for its next attempt does not silence its schedule. Under [OverlapSkip] the next tick
// makes that run try again now, and is merged into it: the tick has no run of its own. So once a database is back, its
// schedules work again from their next tick on. Such a run may use up its attempts sooner; when it has failed for good,
// the next tick makes a new run. Under [OverlapQueue] the tick waits for its turn, and the run before it tries again
// now. Under [OverlapReplace] a new run takes the place of one that has failed; a run that has not started yet keeps
// its place, and the tick is merged into it. Only a time that the handler has asked for, by [Snooze] or [RetryAfter],
// is kept. A start by hand is refused while a run waits: [Scheduler.RetryNow] makes that run try again.
//
// A handler that ignores the end of its context keeps its worker's slot. Once all slots of one schedule hold an eighth
// of a worker's slots (at least two, if there are more), its next runs wait there until some have returned; the log
// names the handlers that are stuck.
type OverlapPolicy uint32

// The overlap policies; and see [OverlapQueue].
const (
	OverlapSkip    = OverlapPolicy(store.OverlapSkip)    // the tick is skipped, or merged into a run that waits; the call is refused; the default
	OverlapAllow   = OverlapPolicy(store.OverlapAllow)   // it runs beside the other
	OverlapReplace = OverlapPolicy(store.OverlapReplace) // the other is canceled; the new run waits for its Undo and Finally steps, if any, but otherwise not for its handler
)

// OverlapQueue lets a start wait until its turn comes, if fewer than n do already;
// else the tick is skipped, the call refused. n is from 1 to 1,000.
func OverlapQueue(n int) OverlapPolicy {
	return OverlapPolicy(store.OverlapQueue) | OverlapPolicy(min(max(n, 0), 1<<20))<<overlapBits
}

// An OverlapPolicy has the kind in its low bits and the length of the queue above.
const overlapBits = 8

// String names the policy: "skip", "allow", "queue(3)", "replace".
func (p OverlapPolicy) String() string {
	return reconcile.OverlapText(store.Overlap(p), uint32(p>>overlapBits))
}

// Overlap sets the schedule's overlap policy. Default: [OverlapSkip].
func Overlap(p OverlapPolicy) ScheduleOption {
	return scheduleOption(func(d *scheduleDef) {
		d.def.Schedule.Overlap, d.def.Schedule.QueueMax = store.Overlap(p), uint32(p>>overlapBits)
	})
}

// CatchUpPolicy says what happens to ticks that were not decided in time, because
// no scheduler was there, the clock was put forward, or the schedule was paused.
type CatchUpPolicy uint8

// The catch-up policies.
const (
	CatchUpLatest CatchUpPolicy = iota // the latest runs late, the others are merged into it; the default
	CatchUpNone                        // missed ticks do not run; the latest one still does if it is at most 10 s late and no pause caused it
	CatchUpAll                         // all run, the earliest first, one after another
)

// String returns the policy's word, such as "latest".
func (p CatchUpPolicy) String() string { return store.CatchUp(p).String() }

// CatchUp is the [ScheduleOption] that says what happens to ticks that were not decided in
// time. Default: [CatchUpLatest] of any age. However many ticks were missed, only those that
// the policy asks for cost anything: the others are one row of the ledger.
type CatchUp struct {
	Policy   CatchUpPolicy
	MaxAge   time.Duration // ticks older than this do not run late: they are missed, or with CatchUpLatest merged into a younger one; 0 is no bound
	MaxCount int           // CatchUpAll: as many of the last ticks run, up to 10,000; 0 is no bound
	Pace     time.Duration // CatchUpAll: at least this long between two starts that are made up; 0 is no delay
}

func (c CatchUp) applySchedule(d *scheduleDef) {
	sc := &d.def.Schedule
	sc.CatchUp, sc.MaxAge, sc.Pace = store.CatchUp(c.Policy), int64(c.MaxAge), int64(c.Pace)
	sc.MaxCount = uint32(max(min(c.MaxCount, math.MaxInt32), -1)) // what cannot be, stays so
}

// MaxRuns ends a schedule once its ticks have made n runs; starts by hand and
// backfills do not count. Default: 0, no bound. A higher number later lets it go on, a
// lower one may end it at once.
func MaxRuns(n int) ScheduleOption {
	return scheduleOption(func(d *scheduleDef) { d.def.Schedule.MaxRuns = uint64(n) })
}

// Paused creates the schedule paused. It does not pause one that exists.
func Paused() ScheduleOption {
	return scheduleOption(func(d *scheduleDef) { d.def.Schedule.Paused = true })
}

// WithScheduleFile declares the schedules of a YAML or JSON file, or of all files of a folder that end in .yaml, .yml
// or .json, and follows the files while the scheduler runs. It applies only what has changed in them, so changes by
// hand stay ([WithSchedule]). Files with a fault change nothing: the log and [Scheduler.Health] say what is wrong, by
// line and column. A schedule whose Go trigger cannot be asked ([Custom]), or whose tenant has as many as it may, is no such
// fault: it waits, and the others do not. The form of the files is published as internal/schedule/schedfile/schedules.schema.json.
//
// An entry may have steps instead of a task with its input: a workflow that needs no handler of its own. A run keeps
// the steps that it began with.
//
// The files of one path have one owner, which is the application of [WithApp] unless they say otherwise, and a
// generation. A schedule that another owner has declared, or that [WithSchedule] declares too, is a fault, and files of
// an older generation change nothing. A schedule that is taken out of the files stays, unless they set prune, or are of
// an application with [WithPrune]: then it is deleted. A folder without any file is a fault, since it may not be mounted.
//
// The files, and the iCalendar files that they name, are looked at each second, and read once they have not changed for
// one.
func WithScheduleFile(path string) Option {
	return option(func(c *config) {
		switch {
		case path == "":
			c.fault(fmt.Errorf("schedule file: empty path: %w", ErrInvalid))
		case c.scheduleFile != "":
			c.fault(fmt.Errorf("schedule file: %w", ErrDuplicate))
		}
		c.scheduleFile = path
	})
}

// WithScheduleSource declares the schedules that f returns, for example from a table of your database, in the form of a file of
// [WithScheduleFile]. f is asked at the start and then each 10 s, on each node, and once more before a schedule is deleted by prune. It has 5 s to
// answer, and must be safe for concurrent use. The name says in the log and in [Scheduler.Health] what is meant.
//
// All that holds for files holds here: what f returns and the files, if there are any, are one set with one owner, and a fault in it changes
// nothing. While f returns an error its last answer counts, so an outage of your database takes no schedule away.
func WithScheduleSource(name string, f func(ctx context.Context) ([]byte, error)) Option {
	return option(func(c *config) {
		c.fault(reconcile.Name("name of a schedule source", name))
		switch {
		case f == nil:
			c.fault(fmt.Errorf("schedule source %q: nil function: %w", name, ErrInvalid))
		case slices.ContainsFunc(c.sources, func(other reconcile.Source) bool { return other.Name == name }):
			c.fault(fmt.Errorf("schedule source %q: %w", name, ErrDuplicate))
		}
		c.sources = append(c.sources, reconcile.Source{Name: name, Read: f})
	})
}

// newDefinition makes a definition of what the Go API has.
func newDefinition(id string, when Trigger, call Call, opts []ScheduleOption) (*reconcile.Definition, error) {
	d := &scheduleDef{}
	d.def.Schedule.ID = id
	for _, o := range opts {
		if o == nil {
			return &d.def, fmt.Errorf("nil option: %w", ErrInvalid)
		}
		o.applySchedule(d)
	}

	// All options of one kind are applied at once: one of them may be valid only beside
	// another.
	if len(d.when) > 0 && when.data.Kind != 0 {
		when = when.With(d.when...)
	}
	call = call.with(d.how)
	if err := cmp.Or(when.err, call.check(math.MaxInt)); err != nil { // sizes are for settle
		return &d.def, err
	}

	set := call.whole()
	if set.delay != 0 || !set.at.IsZero() || set.unique != "" || !set.id.IsZero() {
		return &d.def, fmt.Errorf("its runs cannot have In, At, Unique or WithID: %w", ErrInvalid)
	}

	sc, spec := &d.def.Schedule, set.spec
	sc.Trigger, sc.Spec, sc.Input, sc.Meta = when.data, &spec, call.input, set.meta
	d.def.Zoned = when.id != ""
	return &d.def, d.def.Check()
}

// declares returns what the options declare.
func (c *config) declares() *reconcile.Config {
	return &reconcile.Config{
		App: c.App, Generation: c.Generation, Prune: c.prune, Zone: c.zone, MaxPayload: c.MaxPayload,
		Schedules: c.schedules, File: c.scheduleFile, Sources: c.sources, Calendars: c.calendars,
		Task: func(name string) *reconcile.Task {
			base := c.bases[name]
			if base == nil {
				return nil
			}
			return &reconcile.Task{Spec: base.spec, Meta: base.meta, Reads: c.decodes[name]}
		},
		Knows:   func(task string) bool { return c.Handlers[task] != nil || slices.Contains(c.Tasks, task) },
		NoTasks: len(c.Handlers)+len(c.Tasks) == 0,
	}
}

// addSchedule adds a definition of an option, which may break a rule.
func (c *config) addSchedule(d *reconcile.Definition, err error) {
	id := d.Schedule.ID
	if slices.ContainsFunc(c.schedules, func(other *reconcile.Definition) bool { return other.Schedule.ID == id }) {
		c.fault(fmt.Errorf("schedule %q: %w", id, ErrDuplicate))
		return
	}
	if d.Refused = err != nil; d.Refused {
		c.fault(fmt.Errorf("schedule %q: %w", id, err))
	}
	c.schedules = append(c.schedules, d)
}

// settleSchedules gives the schedules of the options what the other options say for all of them.
func (c *config) settleSchedules() {
	as := c.declares()
	c.faults = append(c.faults, as.SettleDeclared(as.Schedules)...)
	for _, d := range as.Schedules {
		if err := d.Fires(); err != nil {
			c.fault(fmt.Errorf("schedule %q: %w", d.Schedule.ID, err))
		}
	}
}

// Schedule creates a schedule, or changes the one of this ID to this definition. A changed definition is a new version;
// an unchanged one changes nothing.
//
// When the trigger changes, the next tick is counted from the change: earlier times of the new trigger are not caught
// up, and ticks of the old one that have not run yet are missed. Runs that the schedule made before are not touched.
// Starts by hand and backfilled ticks that wait for their turn go on waiting, and run with the new input and options.
//
// Errors: [ErrInvalid], [*cron.SyntaxError], [ErrUnknownTask], [ErrTriggerUnavailable], and the errors of every call.
func (s *Scheduler) Schedule(ctx context.Context, id string, when Trigger, call Call, opts ...ScheduleOption) (err error) {
	defer during(&err, "schedule %q", id)
	if err := s.check(); err != nil {
		return err
	}
	d, err := newDefinition(id, when, call, opts)
	if err != nil {
		return err
	}

	by, err := changeOf(ctx)
	if err != nil {
		return err
	}

	if err := in(s).cfg.declares().Settle(d); err != nil {
		return err
	}
	d.Author, d.Note = by.author, by.note
	return in(s).keeper.Put(ctx, d)
}

// DefineSchedule changes some fields of a schedule, or makes one that is missing. The fields are a JSON object, with the names
// that they have in schedule files ([WithScheduleFile]) and in [Schedule.Definition].
//
// A field that is not there stays as it is, and null sets it back to its default. Another trigger keeps the options of the one
// before that fit it, such as the zone. A schedule that is new needs a task and a trigger. Nothing is read from the disk: an
// iCalendar file stands in the fields itself.
//
// version is the [Schedule].Version that the fields were made for: if it is another one by now, the error is [ErrConflict]. 0 is
// whatever is there. For all else it is as [Scheduler.Schedule]. By wins over the field note.
//
// Errors: [ErrNotFound] if a version is given of a schedule that does not exist; those of [Scheduler.Schedule].
func (s *Scheduler) DefineSchedule(ctx context.Context, id string, version int, fields json.RawMessage) (err error) {
	defer during(&err, "define schedule %q", id)
	if version < 0 {
		return fmt.Errorf("version %d is negative: %w", version, ErrInvalid)
	}
	by, err := changeOf(ctx)
	if err != nil {
		return err
	}
	if err := s.reading(Linearizable(ctx)); err != nil { // fields that are not named stay as in the newest version
		return err
	}
	return in(s).keeper.Change(ctx, id, uint64(version), fields, by.author, by.note)
}

// A Schedule is a schedule as it was when it was read.
type Schedule struct {
	ID      string    `json:"id"`
	Version int       `json:"version,omitzero"`
	Task    string    `json:"task,omitzero"`
	Queue   string    `json:"queue,omitzero"`  // of its runs
	Tenant  string    `json:"tenant,omitzero"` // of its runs
	Trigger Trigger   `json:"trigger,omitzero"`
	Paused  bool      `json:"paused,omitzero"`
	Next    time.Time `json:"next,omitzero"`    // the next tick, in the trigger's zone; zero if there is none or it is paused
	Live    []RunID   `json:"live,omitempty"`   // runs that have not ended
	Waiting int       `json:"waiting,omitzero"` // starts, or spans of them, whose turn has not come
	Trial   int       `json:"trial,omitzero"`   // the version that is on trial; 0 if none is
	Created time.Time `json:"created,omitzero"`
	Changed time.Time `json:"changed,omitzero"`

	// Declared is whether it was declared in code or in a file. Then another declaration takes the place of any other change.
	Declared bool `json:"declared,omitzero"`

	record *store.Schedule // read-only
}

// Definition returns all that defines the schedule, as a JSON object with the fields of a schedule file: the trigger, what it runs
// and with which options. A version on trial is not in it. It is nil for a Schedule that was not read from a [Scheduler].
//
// [Scheduler.DefineSchedule] makes the same schedule of it, in another cluster too. Fields that have their default are left out, so a
// schedule that exists already keeps what it has there.
func (s Schedule) Definition() json.RawMessage {
	if s.record == nil {
		return nil
	}
	return reconcile.Fields(s.record)
}

// Schedules yields the schedules of these IDs, or all if none is given, in the order of their IDs. An ID that no schedule has is
// left out. One that is there all the while is yielded once; one that comes or goes meanwhile may be missed.
func (s *Scheduler) Schedules(ctx context.Context, ids ...string) iter.Seq2[Schedule, error] {
	return func(yield func(Schedule, error) bool) {
		if err := s.reading(ctx); err != nil {
			yield(Schedule{}, failure(err, "schedules"))
			return
		}
		wall, elapsed := in(s).node.Now()
		for _, sc := range slices.SortedFunc(in(s).keeper.Schedules(ids...), func(a, b *store.Schedule) int { return cmp.Compare(a.ID, b.ID) }) {
			if err := ctx.Err(); err != nil {
				yield(Schedule{}, failure(err, "schedules"))
				return
			}
			if !yield(viewSchedule(sc, wall, elapsed), nil) {
				return
			}
		}
	}
}

// triggerOf returns the trigger of a schedule.
func triggerOf(sc *store.Schedule) Trigger { return Trigger{data: sc.Trigger, id: sc.ID} }

// zoneOf returns the zone of a schedule's trigger.
func zoneOf(sc *store.Schedule) *time.Location { return zoneNamed(sc.Spec.Zone) }

// zoneNamed returns a zone, UTC if this build does not know it.
func zoneNamed(name string) *time.Location {
	if name == "" {
		return time.UTC
	}
	loc, err := trigger.Location(&store.Trigger{Kind: store.TriggerTimes, Zone: name}, "")
	if err != nil {
		return time.UTC
	}
	return loc
}

func viewSchedule(sc *store.Schedule, wall, elapsed int64) Schedule {
	loc := zoneOf(sc)
	v := Schedule{
		ID: sc.ID, Version: int(sc.Version), Task: sc.Spec.Task, Queue: sc.Spec.Queue, Tenant: sc.Spec.Tenant, Trigger: triggerOf(sc),
		Paused: sc.Paused, Live: runIDs(sc.Live), Waiting: len(sc.Waiting), Created: instant(sc.CreatedAt), Changed: instant(sc.ChangedAt),
		Declared: sc.Declared != 0, record: sc,
	}

	if sc.Canary != nil {
		v.Trial = int(sc.Canary.Version)
	}
	if !sc.Paused && sc.Next != 0 {
		v.Next = instant(sc.Next).In(loc)
		if sc.Trigger.TickClock() == store.Elapsed {
			v.Next = instant(sc.Next + wall - elapsed).In(loc)
		}
	}
	return v
}

// PauseSchedule stops a schedule's ticks, and ticks that wait for their turn, until [Scheduler.ResumeSchedule]. Runs
// that it has made go on, also one that its trigger's jitter delays, and so do runs that are started by hand. A tick
// that is less than 100 ms away may still run. The call returns when that time has come, so no tick's run starts after
// it. Errors: [ErrNotFound].
func (s *Scheduler) PauseSchedule(ctx context.Context, id string) error {
	return setPaused(ctx, s, "pause", id, true)
}

// ResumeSchedule ends a pause. The catch-up policy ([CatchUp]) says which ticks of the pause run now; the others are
// recorded as paused. Errors: [ErrNotFound].
func (s *Scheduler) ResumeSchedule(ctx context.Context, id string) error {
	return setPaused(ctx, s, "resume", id, false)
}

func setPaused(ctx context.Context, s *Scheduler, verb, id string, paused bool) (err error) {
	defer during(&err, "%s schedule %q", verb, id)
	if err := s.check(); err != nil {
		return err
	}
	return still(ctx, s, store.Command{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: id, Paused: paused}})
}

// RunNow starts a run of a schedule now, as its overlap policy lets, whether the schedule is paused or not. It is no
// tick, so the ledger does not have it, and [Run].Nominal is zero. [Execution.ScheduledAt] is the time of the call. Under [OverlapQueue] the run may have
// to wait for its turn. It starts with the input and options that the schedule has then, and is canceled if the
// schedule is deleted before.
//
// Errors: [ErrNotFound]; a [*UniqueError] that names the earlier run which has not ended; an [*OverloadedError] if as many runs wait as
// may; the errors of every call. With [ErrOutcomeUnknown], look for the run by its ID later.
func (s *Scheduler) RunNow(ctx context.Context, id string) (run RunID, err error) {
	if err := s.check(); err != nil {
		return RunID{}, failure(err, "run schedule %q now", id)
	}
	run = RunID(in(s).node.NewRunID())
	if err = runNowAs(ctx, s, id, run); err != nil && !errors.Is(err, ErrOutcomeUnknown) {
		return RunID{}, err
	}
	return run, err
}

// runNowAs is RunNow for who has named the run: a call that is repeated gets [ErrConflict].
func runNowAs(ctx context.Context, s *Scheduler, id string, run RunID) (err error) {
	defer during(&err, "run schedule %q now", id)
	if err := s.check(); err != nil {
		return err
	}
	return in(s).node.Call(ctx, store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: id, Run: store.RunID(run)}})
}

// DeleteSchedule removes a schedule. Runs it has made go on, and its ledger can be
// asked for as long as retention keeps it. Runs that wait for their turn, started by hand or
// retried, are canceled, and ticks that wait to be backfilled do not run. A schedule that is
// made under the same ID later goes on with the versions and the ledger: no tick that was
// decided comes about again. As after [Scheduler.PauseSchedule], no tick's run starts once
// the call has returned. Errors: [ErrNotFound].
func (s *Scheduler) DeleteSchedule(ctx context.Context, id string) (err error) {
	defer during(&err, "delete schedule %q", id)
	if err := s.check(); err != nil {
		return err
	}
	return still(ctx, s, store.Command{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: id}})
}

// still proposes a command that ends the ticks of a schedule, and returns when the time of
// the last one that was released ahead has come, or ctx ends.
func still(ctx context.Context, s *Scheduler, c store.Command) error {
	res, err := in(s).node.Propose(ctx, c)
	if err != nil {
		return err
	}
	if err := node.ResultError(res); err != nil || res.N == 0 {
		return err
	}

	clock.Sleep(ctx, time.Duration(res.N)) // if ctx ends, it has happened all the same
	return nil
}
