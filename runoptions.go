package scheduler

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// A RunOption changes how one run, or the runs of a task or of a schedule, are handled.
type RunOption interface {
	ScheduleOption
	StepOption
	applyRun(*settings)
}

type runOption func(*settings)

func (f runOption) applyRun(s *settings)         { f(s) }
func (f runOption) applySchedule(d *scheduleDef) { d.how = append(d.how, f) }

// settings are a run's options, resolved. They are shared and never changed once
// encode was called.
type settings struct {
	spec   store.Spec
	raw    []byte // spec, encoded
	unique string
	meta   []store.Pair
	id     store.RunID
	delay  time.Duration
	at     time.Time
	tried  int64 // see [store.NewRun]
	err    error

	tenants *tenants // settings like these; nil unless they are those of a task
}

// DefaultQueue is the queue of runs that name none.
const DefaultQueue = reconcile.DefaultQueue

func newSettings(task string) *settings {
	s := &settings{spec: reconcile.NewSpec(task)}
	s.check(reconcile.Own("task name", task))
	return s
}

func (s *settings) check(err error) {
	if s.err == nil {
		s.err = err
	}
}

func (s *settings) apply(opts []RunOption) {
	for _, o := range opts {
		if o == nil {
			s.check(fmt.Errorf("nil option: %w", ErrInvalid))
			continue
		}
		o.applyRun(s)
	}
}

// encode makes raw. A key is not in it: each run has its own, and a spec is shared by many.
func (s *settings) encode() {
	bare := s.spec
	bare.Key = ""
	s.raw = bare.Encode()
}

// aboutKey and ofTenant are the options in which the runs of a task differ most often, see [settings.like].
type (
	aboutKey string
	ofTenant string
)

func (k aboutKey) applyRun(s *settings) {
	s.check(reconcile.Name("key", string(k)))
	s.spec.Key = string(k)
}

func (k aboutKey) applySchedule(d *scheduleDef) { d.how = append(d.how, k) }
func (k aboutKey) applyStep(s *stepSettings)    { s.run = append(s.run, k) }

func (name ofTenant) applyRun(s *settings) {
	s.check(reconcile.Own("tenant name", string(name)))
	if name == AnyTenant {
		s.check(fmt.Errorf("tenant %q stands for all others: %w", string(name), ErrInvalid))
	}
	s.spec.Tenant = string(name)
}

func (name ofTenant) applySchedule(d *scheduleDef) { d.how = append(d.how, name) }
func (name ofTenant) applyStep(s *stepSettings)    { s.run = append(s.run, name) }

// like returns settings that others share, and a key beside them, if the options say nothing but whose runs they are and what about. So a call
// for each customer's order copies no settings.
func (s *settings) like(opts []RunOption) (of *settings, key string, shared bool) {
	of = s
	for _, o := range opts {
		switch o := o.(type) {
		case aboutKey:
			if reconcile.Name("key", string(o)) != nil {
				return nil, "", false // with says what is wrong
			}
			key = string(o)
		case ofTenant:
			if of.tenants == nil {
				return nil, "", false
			}
			of = of.tenants.of(of, o)
		default:
			return nil, "", false
		}
	}
	return of, key, s.raw != nil
}

// tenants are settings of a task that were asked for lately and differ from the task's by the tenant alone.
type tenants struct {
	seed maphash.Seed
	sets [64]atomic.Pointer[settings]
}

func newTenants() *tenants { return &tenants{seed: maphash.MakeSeed()} }

func (t *tenants) of(s *settings, name ofTenant) *settings {
	at := &t.sets[maphash.String(t.seed, string(name))%uint64(len(t.sets))]
	if set := at.Load(); set != nil && set.spec.Tenant == string(name) {
		return set
	}
	set := s.with([]RunOption{name})
	if set.err == nil {
		at.Store(set)
	}
	return set
}

// with returns a copy of s with more options applied.
func (s *settings) with(opts []RunOption) *settings {
	n := *s
	n.tenants = nil
	n.meta = slices.Clone(s.meta)
	n.apply(opts)
	if n.unique == "" && n.spec.UniqueFor != s.spec.UniqueFor { // as a task's default it is for the calls that have a key
		n.check(fmt.Errorf("UniqueFor holds the key of Unique, which is missing: %w", ErrInvalid))
	}
	n.encode()
	return &n
}

// In delays the run by d; if d is not positive, it is due at once. A change of the machine's time of day does not matter.
func In(d time.Duration) RunOption {
	return runOption(func(s *settings) { s.delay, s.at = max(d, 0), time.Time{} })
}

// At makes the run due at a time of day. A time that has passed is due at once.
func At(t time.Time) RunOption {
	return runOption(func(s *settings) {
		if err := reconcile.Time(t); err != nil {
			s.check(err)
			return
		}
		if epoch := time.Unix(0, 1); t.Before(epoch) {
			t = epoch // so that the time until then fits into 64 bits
		}
		s.at, s.delay = t, 0
	})
}

// InQueue names the queue in which the run waits. Default: [DefaultQueue].
func InQueue(name string) RunOption {
	return runOption(func(s *settings) {
		s.check(reconcile.Own("queue name", name))
		s.spec.Queue = name
	})
}

// Key says what the run is about: a customer, a repository, an account. [Queue].KeyLimit and [Queue].KeyRate bound the runs of each
// key. A key belongs to its queue and its tenant, so the same text elsewhere is another key.
func Key(key string) RunOption {
	return aboutKey(key)
}

// PriorityClass is the class of a run; a higher one is served first.
type PriorityClass uint8

// The priority classes. The default is Normal.
const (
	Low PriorityClass = iota
	Normal
	High
	Critical
)

// String returns the class's word, such as "high".
func (p PriorityClass) String() string { return store.Priority(p).String() }

// MarshalText implements [encoding.TextMarshaler].
func (p PriorityClass) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (p *PriorityClass) UnmarshalText(text []byte) error {
	return parseWord(p, Critical, "priority class", text)
}

// Priority sets the run's class. A run that waits rises step by step, so that a stream of more urgent runs
// cannot hold it up for ever.
func Priority(class PriorityClass) RunOption {
	return runOption(func(s *settings) {
		if class > Critical {
			s.check(fmt.Errorf("priority class %d: %w", class, ErrInvalid))
		}
		s.spec.Priority = store.Priority(class)
	})
}

// StartWithin says how fast the run becomes urgent: waiting raises its class evenly, to [Critical] after d. Default: 30 seconds for each
// class. Of the runs of one tenant, those of a higher class start first.
//
// d is rounded up to 1, 2 or 5 times a power of ten.
func StartWithin(d time.Duration) RunOption {
	return runOption(func(s *settings) {
		if d <= 0 {
			s.check(fmt.Errorf("start within %v: it must be positive: %w", d, ErrInvalid))
		}
		s.spec.Within = reconcile.Round(int64(d))
	})
}

// ForTenant says whose run it is. Tenants share the workers evenly, see [Tenant]. A step has the tenant of its run.
func ForTenant(name string) RunOption {
	return ofTenant(name)
}

// NoTimeout as the argument of [Timeout] lets a schedule's run take as long as it likes.
const NoTimeout time.Duration = store.NoTimeout

// Timeout ends an attempt's context after d with cause [ErrTimeout].
//
// Default: a run of a schedule may take until the third tick after its start, and at least an hour. So a
// handler that hangs does not stop its schedule for ever. If the schedule has a Go trigger, the limit is a day;
// if it has fewer than three ticks to come, there is none. Other runs have no limit.
func Timeout(d time.Duration) RunOption {
	return runOption(func(s *settings) {
		s.check(reconcile.Timeout(d))
		s.spec.Timeout = int64(d)
	})
}

// Exclusive makes sure that an attempt has stopped before the next one of the run begins, also if its worker cannot reach the
// scheduler. Such a worker ends the handler's context with [ErrLeaseLost] seven seconds after the last contact, and the handler has
// three more seconds to return. A worker of package worker/remote with more patience has more time for both.
//
// Default: the attempt goes on, and its result counts if there is contact again before the run is given to another worker. An outage
// of all nodes looks the same to a worker, and would end all that runs.
func Exclusive() RunOption {
	return runOption(func(s *settings) { s.spec.Exclusive = true })
}

// TotalTimeout ends the run d after it was due, with all its attempts and its steps: it fails with [ErrTimeout], whatever
// its [Backoff] says, and what was done is undone. For a step d counts from when it has all that it needs. Steps with [Undo]
// and [Finally] take the time that they need. Default: no limit.
func TotalTimeout(d time.Duration) RunOption {
	return runOption(func(s *settings) {
		if d <= 0 {
			s.check(fmt.Errorf("total timeout %v is not positive: %w", d, ErrInvalid))
		}
		s.spec.EndAfter = int64(d)
	})
}

// ExpireAfter ends the run as [Expired] if it has not started d after it was asked for. Default: it never
// expires.
//
// The run of a schedule's tick expires d after the tick's nominal time. A tick that is later than that, for
// example after an outage, makes no run and is missed. For a run that is started by hand, backfilled or
// retried, d counts from when its turn has come.
func ExpireAfter(d time.Duration) RunOption {
	return runOption(func(s *settings) {
		s.check(reconcile.Expiry(d))
		s.spec.ExpireAfter = int64(d)
	})
}

// Unlimited as Backoff.Attempts retries for ever.
const Unlimited = store.Unlimited

// NoJitter as Backoff.Jitter makes every delay exactly the computed one.
const NoJitter = 1e-300

// Backoff says how handler errors are retried: retry n waits Initial × Factorⁿ⁻¹,
// at most Max, less a random share of up to Jitter. A zero field has its default.
//
// A process that dies in the middle of a run counts too: after Attempts such deaths, or three, the run fails. So a run
// with one attempt, such as a payment, never begins twice, unless its process was stopping. If its process dies, it has
// failed, and somebody has to find out how far it came before [Scheduler.RetryNow].
//
// Runs that a killed process had not begun yet do not fail. If a whole machine is lost, a few of them may.
type Backoff struct {
	Initial  time.Duration // default 1 s
	Max      time.Duration // default 1 h
	Factor   float64       // default 2; at least 1
	Jitter   float64       // default 1, which is full jitter; [NoJitter] is none
	Attempts uint32        // default 25, the first one included; [Unlimited] is no bound
}

// Retry sets how handler errors are retried.
func Retry(b Backoff) RunOption {
	return runOption(func(s *settings) {
		retry, err := reconcile.Backoff(b).Retry()
		s.check(err)
		s.spec.Retry = retry
	})
}

// Unique allows one live run of the task with this key. Another call is refused with a [*UniqueError], which names
// that run. The key has at most 255 bytes. It is free again when the run has ended, or later with [UniqueFor].
func Unique(key string) RunOption {
	return runOption(func(s *settings) {
		s.check(reconcile.Name("unique key", key))
		s.unique = key
	})
}

// UniqueFor holds the run's key of [Unique] for at least d from when it was asked for, even if the run ends sooner. A call with UniqueFor
// and without a key is refused.
func UniqueFor(d time.Duration) RunOption {
	return runOption(func(s *settings) {
		if d <= 0 {
			s.check(fmt.Errorf("unique window %v is not positive: %w", d, ErrInvalid))
		}
		s.spec.UniqueFor = int64(d)
	})
}

// Meta attaches a key with a value to the run, to be found again on it. The steps of the run have it too, unless they have another value for the key.
func Meta(key, value string) RunOption {
	return runOption(func(s *settings) {
		s.check(reconcile.Name("meta key", key))
		at, found := slices.BinarySearchFunc(s.meta, key, func(p store.Pair, k string) int { return cmp.Compare(p.Key, k) })
		if found {
			s.meta[at].Value = value
			return
		}
		s.meta = slices.Insert(s.meta, at, store.Pair{Key: key, Value: value})
	})
}

// WithID gives the run an ID that the caller has made by [NewRunID]. A second call with the same ID is refused
// with [ErrConflict], on every node, also if the first run has ended. So a call can be repeated safely, also after
// [ErrOutcomeUnknown].
//
// This holds as long as the history has the first run. Once retention has deleted it, the ID may be used again.
func WithID(id RunID) RunOption {
	return runOption(func(s *settings) {
		if s.id = store.RunID(id); !s.id.Valid() {
			s.check(fmt.Errorf("run ID %v is not a UUID of version 7: %w", id, ErrInvalid))
		}
	})
}
