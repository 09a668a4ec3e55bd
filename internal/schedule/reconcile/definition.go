package reconcile

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A ScheduleDefinition is the desired state of a schedule. It is validated by
// [ScheduleDefinition.Check], completed by [Config.Finalize] and stored by a [Reconciler].
type ScheduleDefinition struct {
	store.PutSchedule

	At           schedfile.Pos       // zero if not from a file
	ZoneResolved bool                // an empty zone means UTC rather than Config.Zone
	Invalid      bool                // a validation error was already reported; skip further checks
	Timeout      time.Duration       // for a custom trigger; 0 means [triggereval.Timeout]
	ICSFiles     []ICSFile           // the files that the trigger was built from
	steps        *WorkflowDefinition // set if this definition specifies steps
	entrySum     uint64              // of its entry in an authoritative file; see [Config.entryDigest]

	options       runspec.OptionValues // as written in its file
	declaresPause bool                 // Schedule.Paused as declared, which a returning schedule may override

	guard       *store.ScheduleGuard // set by a [Manager]
	namesTenant bool                 // the caller that set it at run time chose its tenant
	converts    uint64               // for [store.PutSchedule].Converts, which a client must not set

	// ByName is nonzero until the task's defaults are applied; see [Config.Complete].
	ByName store.ByName
	// Origin is set if the definition comes from Go options, except for an older client's.
	Origin *runspec.Origin
	// rebuild returns the definition with the current defaults of its tasks. It may be nil.
	rebuild func() (*ScheduleDefinition, error)
	// legacy returns the definition as release 0.6.0 built it from a file. It may be nil.
	legacy func() (*ScheduleDefinition, error)
}

// Check validates d on its own, without the scheduler's configuration or state.
func (d *ScheduleDefinition) Check() error {
	sc := &d.Schedule
	if err := runspec.CheckName("schedule ID", sc.ID); err != nil {
		return err
	}
	if err := cmp.Or(CheckTrigger(&sc.Trigger), trigger.CheckPeriod(&sc.Trigger, sc.ID)); err != nil {
		return err
	}

	if sc.Spec.AtMostOnce && sc.Spec.Task == StepsTask {
		return runspec.ErrAtMostOnceWorkflow
	}
	if c := d.Canary; c != nil && (c.Share < 1 || c.Share > 1000) {
		return fmt.Errorf("canary share must be between 0.001 and 1, got %d/1000: %w", c.Share, store.ErrInvalid)
	}
	if limit := int64(sc.MaxRuns); limit < 0 || limit > math.MaxInt32 {
		return fmt.Errorf("MaxRuns must be between 0 and 2147483647, got %d: %w", limit, store.ErrInvalid)
	}

	return cmp.Or(checkOverlap(sc), checkCatchUp(sc))
}

// maxOverlapQueue is the largest n in the queue(n) overlap policy.
const maxOverlapQueue = 1000

func checkOverlap(sc *store.Schedule) error {
	queues := sc.Overlap == store.OverlapQueue
	if sc.Overlap > store.OverlapReplace || queues != (sc.QueueMax > 0) || sc.QueueMax > maxOverlapQueue {
		return fmt.Errorf("overlap policy %v is not supported: %w", OverlapText(sc.Overlap, sc.QueueMax), store.ErrInvalid)
	}
	return nil
}

var overlapNames = [...]string{store.OverlapSkip: "skip", store.OverlapAllow: "allow", store.OverlapQueue: "queue", store.OverlapReplace: "replace"}

// OverlapText names an overlap policy: "skip", "allow", "queue(3)", "replace".
func OverlapText(o store.Overlap, queue uint32) string {
	switch {
	case o == store.OverlapQueue:
		return fmt.Sprintf("queue(%d)", queue)
	case o <= store.OverlapReplace && queue == 0:
		return overlapNames[o]
	}
	return fmt.Sprintf("overlap-policy-%d", uint32(o)|queue<<8)
}

func setOverlap(sc *store.Schedule, text string) error {
	kind, queue := store.OverlapQueue, uint32(0)
	if at := slices.Index(overlapNames[:], text); at >= 0 {
		kind = store.Overlap(at)
	} else if n, err := fmt.Sscanf(text, "queue(%d)", &queue); n != 1 || err != nil {
		kind = 0
	}
	sc.Overlap, sc.QueueMax = kind, queue
	if OverlapText(kind, queue) != text || checkOverlap(sc) != nil {
		return fmt.Errorf("overlap policy %q is not supported: want skip, allow, replace or queue(n): %w", text, store.ErrInvalid)
	}
	return nil
}

const maxCatchUp = 10_000

func checkCatchUp(sc *store.Schedule) error {
	age, count, pace := time.Duration(sc.MaxAge), int32(sc.MaxCount), time.Duration(sc.Pace)
	switch {
	case sc.CatchUp > store.CatchUpAll:
		return fmt.Errorf("unknown catch-up policy %d: %w", sc.CatchUp, store.ErrInvalid)
	case age < 0:
		return fmt.Errorf("catch-up age must not be negative, got %v: %w", age, store.ErrInvalid)
	case count < 0 || count > maxCatchUp:
		return fmt.Errorf("catch-up count %d must be between 0 and %d: %w", count, maxCatchUp, store.ErrInvalid)
	case pace < 0:
		return fmt.Errorf("catch-up pace must not be negative, got %v: %w", pace, store.ErrInvalid)
	case sc.CatchUp != store.CatchUpAll && (count != 0 || pace != 0):
		return fmt.Errorf("a maximum number of catch-up runs (%d) or a minimum time between them (%v) can be set only with CatchUpAll: %w", count, pace, store.ErrInvalid)
	}
	return nil
}

// Config holds the schedules and calendars that an application declares, and its
// defaults for all schedules.
type Config struct {
	App        string // "" for an unnamed application
	Generation uint64 // application version; an older one never overrides a newer one's schedules
	Prune      bool   // delete schedules and queue settings that are no longer declared
	Zone       string // default for cron expressions; "" is UTC
	MaxPayload int    // bytes

	Schedules   []*ScheduleDefinition // declared in code
	File        string                // schedule file or directory, if any
	Sources     []ScheduleFileSource
	StrictFiles bool // fail Start if the files or sources are rejected
	Calendars   map[string][]store.Exclusion

	// AppliesChanges is the rule edition.DeclaredChanges of the declaring process: a changed
	// declaration replaces a calendar, and pauses or resumes a schedule.
	AppliesChanges bool

	// SkipsDrain is the rule edition.DrainIsOutage of that process, for its declarations and for
	// edits of fields. A Go caller's definition has its own, in Schedule.SkipsDrain.
	SkipsDrain bool

	// Authoritative makes File the definition of the cluster's jobs, as a crontab is:
	// removing a schedule deletes it, editing its paused field pauses or resumes it, it may
	// precede its task, and an outdated version of it is not applied. It must not be
	// combined with Schedules or Sources.
	Authoritative bool

	Queues, Tenants map[string]store.Queue // by name; the node stores them

	// Task returns the defaults of a task with a local handler, or nil.
	Task func(name string) *TaskDefaults
	// TaskNames lists the tasks with a handler in the options.
	TaskNames []string
	// HasTask reports whether the options register a task. NoTasks is set if they
	// register none.
	HasTask func(task string) bool
	NoTasks bool

	Codec worker.Codec // of the inputs of runs; may be nil

	registered  func(task string) *store.TaskDefaults // see [replica.Replica.TaskDefaults]; may be nil
	inCluster   func(task string) *store.TaskDefaults // see [Reconciler.clusterDefaults]; set if follows is
	releases    func(task string) runspec.Releases    // nil unless schedules record their placement
	previous    *store.Schedule                       // the one that is being replaced, if any; see [Reconciler.settled]
	follows     bool                                  // schedules may follow their tasks
	tenant      string                                // of a definition that names none; see [Reconciler.defaultTenant]
	adHoc       bool                                  // see [Config.forAdHoc]
	legacyMerge bool                                  // see [runspec.OptionValues.LegacyDefaults]
	ofWorker    bool                                  // a remote worker sent the declarations
	unprunable  map[string]bool                       // by schedule ID; see NewHubRequest

	// workerDefaults returns a task's options as that worker defines them. It is nil unless ofWorker is set.
	workerDefaults func(task string) runspec.RunTemplate
}

// TaskDefaults holds a task's default run options and its input validator.
type TaskDefaults struct {
	Spec       store.Spec
	Meta       []store.Pair
	CheckInput func(input []byte) error // fails if the handler cannot decode input

	InputType  reflect.Type       // of the handler; may be nil
	ResultType reflect.Type       // likewise
	Strict     bool               // the handler rejects unknown fields instead
	Command    *store.CommandInfo // nil for other tasks
}

func (t *TaskDefaults) template() runspec.RunTemplate {
	return runspec.RunTemplate{Spec: &t.Spec, Meta: t.Meta}
}

// Author returns the default author of schedule changes: c.App and c.Generation, as in
// "billing/3". It returns "" if c.App is empty.
func (c *Config) Author() string { return node.AppAuthor(c.App, c.Generation) }

// Finalize applies the default time zone to d and checks its payload size.
func (c *Config) Finalize(d *ScheduleDefinition) error {
	sc := &d.Schedule
	unwrapAWS(&sc.Trigger)
	if !d.ZoneResolved {
		setDefaultZone(&sc.Trigger, sc.ID, c.Zone)
	}

	// Runs report nominal times in the trigger's zone. An unknown zone is reported
	// when the trigger is compiled.
	sc.Spec.Zone = ""
	if loc, err := trigger.Location(&sc.Trigger, sc.ID); err == nil && loc != time.UTC {
		sc.Spec.Zone = loc.String()
	}
	return runspec.CheckPayload(sc.Input, sc.Meta, c.MaxPayload)
}

// FinalizeDeclared marks each schedule in defs as owned by this application and calls
// [Config.Finalize] on the valid ones. It returns all errors.
func (c *Config) FinalizeDeclared(defs []*ScheduleDefinition) (errs []error) {
	for _, d := range defs {
		d.Schedule.App, d.Schedule.Gen = c.App, c.Generation
		if d.Invalid {
			continue
		}
		if err := c.Finalize(d); err != nil {
			errs = append(errs, fmt.Errorf("schedule %q: %w", d.Schedule.ID, err))
		}
	}
	return errs
}
