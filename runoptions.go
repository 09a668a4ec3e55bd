package scheduler

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A RunOption configures one run, or all runs of a task or schedule.
type RunOption interface {
	ScheduleOption
	StepOption
	applyRun(*runSettings)
}

type runOption func(*runSettings)

func (f runOption) applyRun(s *runSettings)          { f(s) }
func (f runOption) applySchedule(d *scheduleBuilder) { d.runOpts = append(d.runOpts, f) }

// runSettings holds resolved run options. It is shared and immutable once encode has run.
type runSettings struct {
	spec   store.Spec
	raw    []byte // spec, encoded
	unique string
	meta   []store.Pair
	id     store.RunID
	delay  time.Duration
	at     time.Time
	tried  int64  // see [store.NewRun]
	trace  string // captured by the original caller of a relayed call
	err    error

	debounce    *store.Debounce // immutable; may be nil
	debounceMax time.Duration
	attempts    uint32 // as passed to [Retry] in the last list of options, or 0

	replacedAttempts uint32 // the limit before a [Backoff] that set only other fields, or 0
	choseLimit       bool   // an option set the attempt limit, even if to the default

	own store.ByName // which options were set; see [runSettings.byName]

	ofTask bool // they derive from [NewTask], not from a stored run or registered defaults

	objective *store.Objective // immutable; may be nil
	declaring bool             // the options being applied are those of a task

	overrides []RunOption // applied after the task's; see [Call.origin]
	removed   []string    // resources, as entries of a [runspec.Origin]

	inputSchedule string         // see [store.NewRun]
	tick          *store.RunTick // see [store.NewRun]
}

// DefaultQueue is the queue used when [InQueue] is not set.
const DefaultQueue = runspec.DefaultQueue

func newSettings(task string) *runSettings {
	s := &runSettings{spec: runspec.Default(task)}
	s.check(runspec.CheckUnreservedName("task name", task))
	return s
}

func (s *runSettings) check(err error) {
	if s.err == nil {
		s.err = err
	}
}

func (s *runSettings) apply(opts []RunOption) {
	s.attempts = 0
	for _, o := range opts {
		if o == nil {
			s.check(fmt.Errorf("option must not be nil: %w", ErrInvalid))
			continue
		}
		o.applyRun(s)
	}
	s.check(s.checkDebounce(s.debounce))
	_, err := runspec.Resolve(&s.spec, s.attempts)
	s.check(err)

	if s.spec.SiteDefaults != 0 && s.err == nil { // opts override the site's defaults too
		own := newSettings(s.spec.Task)
		own.apply(opts)
		s.spec.SiteDefaults &= runspec.Unset(&own.spec, own.own)
	}
}

// declare applies the options of a task.
func (s *runSettings) declare(opts []RunOption) {
	s.declaring = true
	s.apply(opts)
	s.declaring = false
}

// parsedOptions returns an option that applies options in their text form.
func parsedOptions(values runspec.OptionValues) RunOption {
	return runOption(func(s *runSettings) {
		current := runspec.RunTemplate{Spec: &s.spec, Meta: s.meta, Unique: s.unique, DebounceMaxDelay: int64(s.debounceMax), Objective: s.objective}
		if s.debounce != nil {
			current.DebounceKey, current.DebounceDelay = s.debounce.Key, s.debounce.Delay
		}
		t, _, err := values.Apply(nil, current)
		s.check(err)
		s.setTemplate(t)
		if attempts, _ := values["attempts"].(uint32); attempts != 0 {
			s.choseLimit = true
		}

		// These options also reject reserved names.
		if queue, _ := values["queue"].(string); queue != "" {
			InQueue(queue).applyRun(s)
		}
		if tenant, _ := values["tenant"].(string); tenant != "" {
			ForTenant(tenant).applyRun(s)
		}
	})
}

func (s *runSettings) setTemplate(t runspec.RunTemplate) {
	s.spec, s.meta = *t.Spec, t.Meta
	s.unique, s.objective = t.Unique, t.Objective
	s.debounceMax = time.Duration(t.DebounceMaxDelay)
	if t.DebounceKey != "" {
		s.debounce = &store.Debounce{Key: t.DebounceKey, Delay: t.DebounceDelay}
	}
}

// chosenAttempts returns [store.NewRun].ChosenAttempts. Any other limit is evidently a choice.
func (s *runSettings) chosenAttempts() bool { return s.choseLimit && runspec.HasDefaultLimit(&s.spec) }

// due returns when the run is due. If [At] was used, the result is [store.Wall] and
// a Unix time. Otherwise it is [store.Elapsed] and a delay. Both are in nanoseconds.
func (s *runSettings) due() (store.Clock, int64) {
	if s.at.IsZero() {
		return store.Elapsed, int64(s.delay)
	}
	return store.Wall, s.at.UnixNano()
}

// encode serializes the run options and caches the bytes in s.raw. It omits the
// concurrency key, so that runs with different keys can share the bytes.
func (s *runSettings) encode() { s.raw = s.encodeFor(s.spec.Tenant) }

// encodeFor returns what s.raw would be with the given tenant.
func (s *runSettings) encodeFor(tenant string) []byte {
	bare := s.spec.Copy() // a decoded spec would embed its earlier encoding
	bare.Key, bare.Tenant = "", tenant
	return bare.Encode()
}

func (s *runSettings) with(opts []RunOption) *runSettings {
	n := *s
	n.meta, n.overrides = slices.Clone(s.meta), slices.Concat(s.overrides, opts)
	n.apply(opts)
	if n.unique == "" && n.spec.UniqueFor != s.spec.UniqueFor { // a task default applies only to calls with a key
		n.check(fmt.Errorf("UniqueFor requires Unique: %w", ErrInvalid))
	}
	if n.unique == "" && n.spec.UniquePerTenant != s.spec.UniquePerTenant {
		n.check(fmt.Errorf("UniquePerTenant requires Unique: %w", ErrInvalid))
	}
	if n.debounce == nil && n.debounceMax != s.debounceMax {
		n.check(fmt.Errorf("DebounceMaxDelay requires Debounce: %w", ErrInvalid))
	}
	n.encode()
	return &n
}

// In delays the run by d, regardless of wall-clock adjustments. If d is not
// positive, the run is due immediately.
func In(d time.Duration) RunOption {
	return runOption(func(s *runSettings) { s.delay, s.at, s.own = max(d, 0), time.Time{}, s.own|store.OwnDue })
}

// At makes the run due at wall-clock time t, or immediately if t has passed.
func At(t time.Time) RunOption {
	return runOption(func(s *runSettings) {
		if err := runspec.CheckTime(t); err != nil {
			s.check(err)
			return
		}
		s.at, s.delay = t, 0
		if epoch := time.Unix(0, 1); t.Before(epoch) {
			s.at = epoch // keep time differences within int64
		}
	})
}

// InQueue sets the run's queue. The default is [DefaultQueue].
func InQueue(name string) RunOption {
	return runOption(func(s *runSettings) {
		s.check(runspec.CheckUnreservedName("queue name", name))
		s.spec.Queue, s.own = name, s.own|store.OwnQueue
	})
}

// Key sets the run's concurrency key, such as a customer or account ID, for
// [Queue].Ordered and the per-key limits. Keys are scoped to a queue and tenant.
func Key(key string) RunOption {
	return concurrencyKeyOption(key)
}

// PriorityClass is a run's priority. Higher classes start first.
type PriorityClass uint8

// The priority classes. The default is Normal.
const (
	Low PriorityClass = iota
	Normal
	High
	Critical
)

// String returns the class's name, such as "high".
func (p PriorityClass) String() string { return store.Priority(p).String() }

// MarshalText implements [encoding.TextMarshaler].
func (p PriorityClass) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (p *PriorityClass) UnmarshalText(text []byte) error {
	return parseEnum(p, Critical, "priority class", text)
}

// Priority sets the run's priority. To prevent starvation, it rises as the run
// waits; see [StartWithin]. A run overtakes an older backlog of a lower declared
// priority on a quarter of the slots; see [WithoutOvertaking].
func Priority(class PriorityClass) RunOption {
	return runOption(func(s *runSettings) {
		if class > Critical {
			s.check(fmt.Errorf("unknown priority class %d: %w", class, ErrInvalid))
		}
		s.spec.Priority, s.own = store.Priority(class), s.own|store.OwnPriority
	})
}

// StartWithin sets how long a waiting run takes to reach the highest priority,
// [Critical]. Its priority rises steadily over d. Without this option, it rises one
// [PriorityClass] every 30 seconds. Priority has no effect between tenants.
//
// Give bulk work a long d, so that other runs precede it on all slots instead of a
// quarter. A run that rises more slowly than by default never overtakes.
//
// d is rounded up to 1, 2 or 5 times a power of ten, so 3s becomes 5s.
func StartWithin(d time.Duration) RunOption {
	return runOption(func(s *runSettings) {
		if d <= 0 {
			s.check(fmt.Errorf("StartWithin must be positive, got %v: %w", d, ErrInvalid))
		}
		s.spec.Within = runspec.RoundUp(int64(d))
	})
}

// ForTenant assigns the run and its steps to a tenant; see [Tenant].
func ForTenant(name string) RunOption {
	return tenantOption(name)
}

// NoTimeout, passed to [Timeout], disables a scheduled run's default timeout. It also
// satisfies [WithEdition], which requires a timeout for each task that has a handler.
const NoTimeout time.Duration = store.NoTimeout

// Timeout cancels each attempt's context after d, with cause [ErrTimeout]. A handler
// that ignores its context keeps its slot and blocks its schedule until it returns; see
// [HeartbeatTimeout].
//
// By default, only runs created by a schedule time out. The default limit lasts until the
// schedule has come due three more times, and is at least an hour. With a [Custom] trigger,
// it is one day. If the schedule has fewer than three ticks left, there is no default timeout.
func Timeout(d time.Duration) RunOption {
	return runOption(func(s *runSettings) {
		s.check(runspec.CheckPositive("timeout", d))
		s.spec.Timeout = int64(d)
	})
}

// Exclusive prevents a run's attempts from overlapping during a network partition.
// A disconnected worker cancels the handler's context with [ErrLeaseLost] after 7
// seconds, leaving it 3 seconds to return. Both periods are longer on a remote
// worker with a longer lease timeout.
//
// By default the attempt continues, and its result is accepted if the worker
// reconnects before the run is reassigned. A worker cannot distinguish a partition
// from a cluster outage, so an outage also stops exclusive runs.
//
// If the run is canceled or exceeds its [TotalTimeout], its retry, or that of its workflow,
// waits up to ten minutes for the handler to return. The retry's deadlines start afterward.
func Exclusive() RunOption {
	return runOption(func(s *runSettings) { s.spec.Exclusive = true })
}

// TotalTimeout limits the whole run, including retries and steps, to d. After that the
// run fails with [ErrTimeout] regardless of its [Backoff]. Timing starts when the run
// is due. If the run is itself a step, timing starts when its dependencies succeed.
// [Undo] and [Finally] steps still run and are not subject to d. The default is no limit.
func TotalTimeout(d time.Duration) RunOption {
	return runOption(func(s *runSettings) {
		if d <= 0 {
			s.check(fmt.Errorf("TotalTimeout must be positive, got %v: %w", d, ErrInvalid))
		}
		s.spec.EndAfter = int64(d)
	})
}

// ExpireAfter marks the run [Expired] if it has not started within d of being
// enqueued, so d must include the delay of [In] or [At]. By default, runs do not expire.
//
// For a schedule's tick, d counts from the scheduled time, and a tick more than d late
// is recorded as missed. For a schedule's manual, backfilled and retried runs, d counts
// from when the overlap policy allows the run to start.
func ExpireAfter(d time.Duration) RunOption {
	return runOption(func(s *runSettings) {
		s.check(runspec.CheckPositive("expiry", d))
		s.spec.ExpireAfter = max(int64(d), 1) // a wait for a signal accepts a deadline that has passed
	})
}

// Unlimited, used as Backoff.Attempts, retries indefinitely.
const Unlimited = store.Unlimited

// NoJitter, used as Backoff.Jitter, disables jitter.
const NoJitter = 1e-300

// Backoff configures retries. Retry n waits min(Initial × Factorⁿ⁻¹, Max),
// reduced by a random fraction of up to Jitter. Zero fields use their defaults.
//
// With [WithEdition], a workflow and its task steps have no attempt limit unless Attempts is set.
//
// Worker crashes have their own counter. A run fails after three crashes that it
// caused, or after Attempts crashes if that is fewer or it was alone in its process.
// Other losses of its worker rarely fail it. After a crash, check the run's side effects
// before calling [Scheduler.RetryNow]. With Attempts set to 1, a run still starts
// again if a graceful shutdown interrupts it. Use [AtMostOnce] to prevent that too.
//
// Workers prefetch runs. If a process is killed, its prefetched runs do not fail. If
// the whole machine is lost, there is no record of which started, so they may count
// as crashed. Workers therefore prefetch few runs that are on their last attempt.
type Backoff struct {
	Initial  time.Duration // default 1 s
	Max      time.Duration // default 1 h
	Factor   float64       // default 2; at least 1
	Jitter   float64       // default 1 (full jitter); see [NoJitter]
	Attempts uint32        // including the first; default 25; see [Unlimited]
}

// Retry sets how handler errors are retried. It replaces the task's whole [Backoff], so the
// scheduler warns if b sets only other fields and thereby raises the task's Attempts. With
// [WithEdition], such a call is refused.
func Retry(b Backoff) RunOption {
	return runOption(func(s *runSettings) {
		retry, err := runspec.Backoff(b).Retry()
		s.check(err)
		s.replacedAttempts = cmp.Or(s.replacedAttempts, s.spec.Retry.Attempts)
		if b.Attempts != 0 || b == (Backoff{}) {
			s.replacedAttempts = 0
		}
		s.spec.Retry, s.attempts, s.choseLimit = retry, b.Attempts, b.Attempts != 0
		if s.own = s.own&^store.OwnAttempts | store.OwnRetry; b.Attempts > 1 {
			s.own |= store.OwnAttempts
		}
	})
}

// Unique allows only one unfinished run of the task with this key, which is at most
// 255 bytes. A duplicate returns a [*UniqueError]. The key is released when the run
// finishes, or later with [UniqueFor]. All tenants share it; see [UniquePerTenant].
func Unique(key string) RunOption {
	return uniqueOption(key)
}

// UniqueFor holds the [Unique] key for at least d after enqueueing, even if the run
// finishes sooner. Passing it to a call without a key is an error.
func UniqueFor(d time.Duration) RunOption {
	return runOption(func(s *runSettings) {
		if d <= 0 {
			s.check(fmt.Errorf("UniqueFor must be positive, got %v: %w", d, ErrInvalid))
		}
		s.spec.UniqueFor = int64(d)
	})
}

// UniquePerTenant scopes the [Unique] key to the run's tenant, so that each tenant can
// use the same key. Passing it to a call that has no key is an error.
//
// Set it on the task, so that every call uses it. If one call has the option
// and another does not, both create a run even though their keys are equal.
// Every node must support format level 2; see [ErrFormatLevel].
func UniquePerTenant() RunOption {
	return runOption(func(s *runSettings) { s.spec.UniquePerTenant = true })
}

// Meta attaches a searchable key-value pair to the run. Steps inherit it unless
// they set the same key.
func Meta(key, value string) RunOption {
	return &metaOption{Key: key, Value: value}
}

// WithID sets the run's ID, which should come from [NewRunID]. Reusing an ID
// returns [ErrConflict] on any node, even after the run has finished, so enqueueing
// is idempotent and safe to retry after [ErrOutcomeUnknown]. The guarantee lasts
// until retention deletes the run.
func WithID(id RunID) RunOption {
	return runOption(func(s *runSettings) {
		if s.id = store.RunID(id); !s.id.Valid() {
			s.check(fmt.Errorf("run ID %v is not a version 7 UUID: %w", id, ErrInvalid))
		}
	})
}

// ErrInterrupted means that an [AtMostOnce] run has an unknown outcome: its side
// effects may or may not have happened.
var ErrInterrupted = errors.New("outcome unknown: the run was interrupted")

// AtMostOnce prevents automatic retries of a run whose side effects cannot be made
// idempotent. Any error fails the run. If the handler gives no answer, because of a
// crash, shutdown, timeout, cancellation or panic, [Run].OutcomeUnknown is set, and the
// run's error matches [ErrInterrupted] as well as its cause, such as [ErrCanceled].
//
// The handler is called again only after a [Snooze], a manual retry of the run or its
// workflow, or a restore of a backup taken before the run started. To retry a workflow
// step that succeeded or whose outcome is unknown, pass its ID to [Scheduler.RetrySteps].
// If the side effects did happen, record the result with [Scheduler.Resolve] instead.
//
// AtMostOnce overrides a task's default [Retry]. It requires format level 2; see
// [ErrFormatLevel]. Combining it with [Preemptible], [Broadcast] or a Retry of several
// attempts is an [*OptionConflictError]. Calling a workflow function in the handler
// gives the same error, because workflows are replayed. Set the option on a step instead.
func AtMostOnce() RunOption {
	return runOption(func(s *runSettings) { s.spec.AtMostOnce = true })
}

// An unknownOutcomeError is the cause of an [AtMostOnce] run's end that also matches
// [ErrInterrupted].
type unknownOutcomeError struct{ error }

func (e unknownOutcomeError) Unwrap() error      { return e.error }
func (unknownOutcomeError) Is(target error) bool { return target == ErrInterrupted }

// ErrHeartbeatTimeout means that an attempt reported no progress for its
// [HeartbeatTimeout]. It matches the cause of the handler's context, which also matches
// [ErrTimeout], and the [RunError] of a run whose last attempt failed that way.
var ErrHeartbeatTimeout = worker.ErrHeartbeatTimeout

// HeartbeatTimeout fails an attempt that goes for d without calling [Execution.Progress]
// or [Execution.Checkpoint]. The failure uses one attempt, and the next one resumes from
// the last checkpoint. The default, 0, is no limit.
//
// Every workflow call, such as declaring a step, and [Stream.Append] count as progress
// too. The clock stops while the handler is in [Future.Wait], [WaitAny] or
// [Scheduler.Lock], so a workflow does not time out waiting for its steps. Steps do not
// inherit the option.
//
// The handler's context is canceled with [ErrHeartbeatTimeout]. If the handler does not
// return within d or 10 seconds, whichever is shorter, the worker abandons it: the run is
// retried while that goroutine may still be executing, and its result is discarded. An
// [Exclusive] run is never abandoned. An [AtMostOnce] run fails with an unknown outcome.
//
// The option requires format level 3; see [ErrFormatLevel]. Workers of earlier releases
// do not enforce it, and the node that they connect to logs a warning.
func HeartbeatTimeout(d time.Duration) RunOption {
	return runOption(func(s *runSettings) {
		if d < 0 {
			s.check(fmt.Errorf("HeartbeatTimeout must not be negative, got %v: %w", d, ErrInvalid))
		}
		s.spec.HeartbeatTimeout, s.own = int64(d), s.own|runspec.OwnHeartbeatTimeout
	})
}

// A heartbeatTimeoutError is the cause of a run's end that also matches [ErrHeartbeatTimeout].
type heartbeatTimeoutError struct{ error }

func (e heartbeatTimeoutError) Unwrap() []error { return []error{e.error, ErrHeartbeatTimeout} }

// PauseOnFailure makes a failing workflow wait up to d before its cleanup, so that an
// operator can deploy a fix and call [Scheduler.RetryNow]. No [Undo] or [Finally] step
// has run by then, and no step was canceled: the retry repeats the failure, and the
// unfinished steps continue. The default, 0, starts the cleanup at once.
//
// During the pause the run is [Running], with its error and [Run].PausedUntil set, and
// [Scheduler.Health] reports it. [Future.Wait] keeps waiting, and the run keeps its
// unique and ordered keys and its place in its schedule. No step starts, but running
// handlers and timers continue, and signals are delivered.
//
// The pause ends after d, at the run's [TotalTimeout], on [Scheduler.Cancel], or when a
// parent workflow fails or is canceled. The cleanup then runs, and the run ends as
// [Failed] with its original error. [Scheduler.PauseRun] extends the pause.
//
// A run does not pause if it is canceled, reaches its TotalTimeout or has declared no
// step. Child workflows do not inherit the option, because their parent may handle their
// failure; set it on each one that has cleanup of its own. It requires format level 3;
// see [ErrFormatLevel].
func PauseOnFailure(d time.Duration) RunOption {
	return runOption(func(s *runSettings) {
		if d < 0 {
			s.check(fmt.Errorf("PauseOnFailure must not be negative, got %v: %w", d, ErrInvalid))
		}
		s.spec.PauseOnFailure, s.own = int64(d), s.own|runspec.OwnPauseOnFailure
	})
}

// SharedTrace puts a run's attempts, and those of its steps and child workflows, in the
// OpenTelemetry trace of the caller that enqueues it. By default, each attempt starts a
// trace of its own; see [WithTracerProvider]. An inline [Step] gets a span when its
// function is called, and none when it is replayed.
//
// The caller's baggage reaches the handlers too. It is stored with the run and each step,
// is not encoded by [WithCodec], and is limited to 1 KiB: the longest members are dropped.
//
// A run without a calling span, such as a schedule's, has one trace of its own. So does
// each run after [Task.ContinueAsNew], which keeps the baggage and links to the caller.
//
// Every node must support format level 3; see [ErrFormatLevel].
func SharedTrace() RunOption {
	return runOption(func(s *runSettings) { s.spec.SharedTrace = true })
}

// Debounce merges a burst of enqueue calls with the same key into one run, for
// example to reindex a document once after many edits. The run gets the last call's
// input and is due delay after that call; [DebounceMaxDelay] limits the total wait.
// The key, of at most 255 bytes, is scoped to the task, queue and tenant.
//
// Runs with the same key execute in order, and the last input is never lost:
//   - Until the run is assigned to a worker, each call returns the run's ID and
//     replaces the run's input and all options except [Key].
//   - Later calls merge into one follow-up run, which waits for the first run. If
//     the first run then returns an error, it is canceled instead of retried, unless
//     it has declared workflow steps.
//   - With a zero delay, the first call runs immediately and later ones cause
//     exactly one more run.
//
// After [ErrOutcomeUnknown], repeat the call before sending newer input. [WithID]
// makes the repeat idempotent, until the cluster has accepted 250,000 more runs and
// merged calls. If the original call was merged into an existing run:
//   - The repeat returns the key's newest unfinished run.
//   - If there is none, it returns [ErrConflict]. [Scheduler.EnqueueEach] instead
//     reports a duplicate, with the ID of that existing run.
//
// Debounce requires format level 2; see [ErrFormatLevel]. Using it with [Unique],
// [In], [At] or an [ExpireAfter] within the delay returns an [*OptionConflictError].
// So does using it for a step, a schedule or [Signal.SendOrStart].
func Debounce(key string, delay time.Duration) RunOption {
	return &debounceOption{Key: key, Delay: int64(delay)}
}

// DebounceMaxDelay makes a debounced run due at most d after its first call, even if
// calls keep arriving. d must be at least the delay of [Debounce]. By default there
// is no limit. As a task default, it applies only to debounced calls.
func DebounceMaxDelay(d time.Duration) RunOption {
	return runOption(func(s *runSettings) {
		s.check(runspec.CheckPositive("DebounceMaxDelay", d))
		s.debounceMax = d
	})
}

// debounceOption is a distinct type so that [callOptions.with] can recognize [Debounce].
type debounceOption store.Debounce

func (o *debounceOption) applyRun(s *runSettings)          { s.debounce = (*store.Debounce)(o) }
func (o *debounceOption) applySchedule(d *scheduleBuilder) { d.runOpts = append(d.runOpts, o) }
func (o *debounceOption) applyStep(s *stepSettings)        { s.run = append(s.run, o) }

func (s *runSettings) checkDebounce(d *store.Debounce) error {
	switch {
	case d == nil:
		return nil
	case d.Delay < 0:
		return fmt.Errorf("debounce delay must not be negative, got %v: %w", time.Duration(d.Delay), ErrInvalid)
	case s.unique != "":
		return debounceConflict("Unique", "Debounce merges duplicate runs, but Unique rejects them")
	case s.delay != 0:
		return debounceConflict("In", "both options set when the run starts")
	case !s.at.IsZero():
		return debounceConflict("At", "both options set when the run starts")
	case s.spec.ExpireAfter > 0 && s.spec.ExpireAfter <= d.Delay:
		return debounceConflict("ExpireAfter", "the run would expire before the delay ends")
	case s.debounceMax > 0 && int64(s.debounceMax) < d.Delay:
		return debounceConflict("DebounceMaxDelay", fmt.Sprintf("the delay %v exceeds the maximum %v", time.Duration(d.Delay), s.debounceMax))
	}
	return runspec.CheckName("debounce key", d.Key)
}

func debounceConflict(other, reason string) error {
	return &OptionConflictError{Option: "Debounce", Other: other, Reason: reason}
}

func (c *Call) storedDebounce() *store.Debounce {
	d := cmp.Or(c.own.debounce, c.settings.debounce)
	if d != nil && c.settings.debounceMax > 0 {
		d = new(*d)
		d.MaxDelay = int64(c.settings.debounceMax)
	}
	if d != nil && !d.Relayed && !c.settings.id.IsZero() {
		d = new(*d)
		d.Redelivered = true
	}
	return d
}

// Cost makes each start of the run consume n units, such as LLM tokens, of its queue's
// Rate and KeyRate limits. The default is 1. A tenant's Rate ignores the cost.
//
// The run starts once n units are available, and cheaper runs cannot starve it. If
// n exceeds the rate's Burst, the run waits for only Burst units and the excess delays
// later runs. Retries and resumed workflows consume n units again, so set Cost on a
// step rather than on its workflow.
func Cost(n int) RunOption {
	return runOption(func(s *runSettings) {
		if n < 1 || n > math.MaxInt32 {
			s.check(fmt.Errorf("cost must be between 1 and 2147483647, got %d: %w", n, ErrInvalid))
		}
		s.spec.Cost = uint32(n)
	})
}

// Retain keeps the run in the history for d after it finishes, in place of the ages
// in [Retention]. It is usually set on a task. d is rounded up to whole hours, or beyond
// two days to whole days. A workflow's steps are kept with it, whatever their own options.
func Retain(d time.Duration) RunOption {
	return runOption(func(s *runSettings) {
		s.check(runspec.CheckPositive("retention", d))
		s.spec.Retain = int64(d)
	})
}

// RetainFailed is like [Retain], and takes precedence over it, for a run that fails,
// is canceled or expires.
func RetainFailed(d time.Duration) RunOption {
	return runOption(func(s *runSettings) {
		s.check(runspec.CheckPositive("retention", d))
		s.spec.RetainFailed = int64(d)
	})
}

// StrictRetry makes a manual retry of a workflow ([Scheduler.RetryNow]) follow three rules:
//
//  1. A step that succeeded never runs again.
//  2. Every other step continues as it was, with its idempotency key, checkpoint,
//     signal address and deadlines, except that those of the step that failed the workflow
//     start over. A race is reopened if its winner continues.
//  3. If anything ran after the failure, RetryNow returns [ErrConflict] and names it.
//     That is an [Undo] step, a [Finally] step, or a step that the handler declared after it
//     had received the error. [Scheduler.RetrySteps] and [Scheduler.RunAgain] remain.
//
// A failure that the handler recovered from, as with a fallback, is an outcome like a
// result and is kept. Any other deadline that passed before the retry takes effect at
// once. The workflow's own [TotalTimeout] starts over.
// [KeepDependents] and [RepeatWithNeeds] have no effect.
//
// Child workflows inherit the option. A retry of a parent that lacks it keeps or resumes
// a child that has it, and is rejected if the child would have to start over.
//
// StrictRetry requires format level 3 (see [ErrFormatLevel]), and workers of a release
// that supports it.
func StrictRetry() RunOption {
	return runOption(func(s *runSettings) { s.spec.StrictRetry = true })
}
