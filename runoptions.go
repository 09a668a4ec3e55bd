package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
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

	own store.ByName // which options were set; see [runSettings.byName]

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

// parsedOptions returns an option that applies options in their text form.
func parsedOptions(values runspec.OptionValues) RunOption {
	return runOption(func(s *runSettings) {
		current := runspec.RunTemplate{Spec: &s.spec, Meta: s.meta, Unique: s.unique, DebounceMaxDelay: int64(s.debounceMax)}
		if s.debounce != nil {
			current.DebounceKey, current.DebounceDelay = s.debounce.Key, s.debounce.Delay
		}
		t, _, err := values.Apply(nil, current)
		s.check(err)
		s.setTemplate(t)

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
	s.unique = t.Unique
	s.debounceMax = time.Duration(t.DebounceMaxDelay)
	if t.DebounceKey != "" {
		s.debounce = &store.Debounce{Key: t.DebounceKey, Delay: t.DebounceDelay}
	}
}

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

// NoTimeout, passed to [Timeout], disables a scheduled run's default timeout.
const NoTimeout time.Duration = store.NoTimeout

// Timeout cancels each attempt's context after d, with cause [ErrTimeout].
//
// By default, only runs created by a schedule time out, so that a hung handler cannot
// block the schedule. The default limit lasts until the schedule has come due three more
// times, and is at least an hour. With a [Custom] trigger, it is one day. If the schedule
// has fewer than three ticks left, there is no default timeout.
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
// enqueued. By default, runs do not expire.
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
// scheduler warns if b sets only other fields and thereby raises the task's Attempts.
func Retry(b Backoff) RunOption {
	return runOption(func(s *runSettings) {
		retry, err := runspec.Backoff(b).Retry()
		s.check(err)
		s.replacedAttempts = cmp.Or(s.replacedAttempts, s.spec.Retry.Attempts)
		if b.Attempts != 0 || b == (Backoff{}) {
			s.replacedAttempts = 0
		}
		s.spec.Retry, s.attempts = retry, b.Attempts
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
