package store

//msgp:ignore Spec Specs

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/threshold"
)

// Priority is a run's priority class. Aging raises a pending run's class to prevent
// starvation; the declared class decides which runs overtake a backlog.
type Priority uint8

// The priority classes.
const (
	Low Priority = iota
	Normal
	High
	Critical
	priorityEnd
)

// NoTimeout is the [Spec].Timeout value that disables a scheduled run's default timeout.
const NoTimeout = math.MaxInt64

// NumPriorities is the number of priority classes.
const NumPriorities = int(priorityEnd)

var priorityNames = [...]string{"low", "normal", "high", "critical"}

// String returns the priority's name.
func (p Priority) String() string { return enumName(priorityNames[:], p) }

// MarshalText implements [encoding.TextMarshaler].
func (p Priority) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// Unlimited means no limit when used as a number of attempts or as a tenant's limit.
const Unlimited = math.MaxInt32

// A Spec holds a run's options: everything except its ID, input and due time. Runs
// with equal specs share one in memory. Build a Spec as a literal and encode it
// with [Spec.Encode]; one returned by [Specs.Intern] is immutable.
type Spec struct {
	Task     string
	Queue    string
	Tenant   string
	Key      string // concurrency key of scheduled runs; others set [Run].Key
	Priority Priority
	Within   int64 // ns of waiting until the priority has risen to Critical; 0 means 30 s per class

	Exclusive   bool // a disconnected attempt stops before another may start
	Preemptible bool // a Critical run may take its slot

	AtMostOnce      bool // any unsuccessful attempt fails the run, even an interrupted one; level 2
	UniquePerTenant bool // its unique key is scoped to the tenant as well as the task; level 2

	StrictRetry bool `json:",omitempty"` // a retry of the workflow repeats no successful step; level 3
	SharedTrace bool `json:",omitempty"` // its attempts and steps continue the trace in [RunMore].Trace; level 3

	Cost uint32 // units of its queue's Rate and KeyRate per start; 0 means 1; level 2

	Timeout     int64 // ns an attempt may run; 0 = no limit, but see [RunMore].Limit; [NoTimeout]
	ExpireAfter int64 // start deadline in ns from creation, nominal time or release; 0 = none
	EndAfter    int64 // total timeout in ns from the due time, for all attempts and steps; 0 = none
	UniqueFor   int64 // minimum time that its unique key is held, in ns from creation

	PauseOnFailure int64 `json:",omitempty"` // ns that a failing workflow waits before its cleanup; level 3
	Retain         int64 `json:",omitempty"` // ns that it is kept after finishing; 0 means the cluster's setting; level 3
	RetainFailed   int64 `json:",omitempty"` // replaces Retain, if set, for a run that did not succeed; level 3

	HeartbeatTimeout int64 `json:",omitempty"` // ns that an attempt may report no progress; 0 = no limit; level 3

	Retry  Retry
	Labels []Pair // sorted; a worker must match one pair per key, and "" matches any value
	Uses   []Use  // worker resources required, sorted by name

	Zone string `json:"-"` // time zone for reporting nominal times; "" is UTC

	// SiteDefaults has a bit for each option that the executing site supplies, in the order
	// of the run option table. Their values above apply only at the hub. Level 6.
	SiteDefaults uint64 `json:"-"`

	// Own is nonzero only in a schedule that follows its task. It then has [FollowsTask] set,
	// and a bit for each scalar option that the schedule sets, in the order of the run option
	// table. Labels, Uses and the schedule's Meta hold only its own entries, and an amount of 0
	// removes a resource. An inherited Queue is the task's as of the last edit, and for an
	// inherited Tenant see [CallerOptions]. See [TaskDefaults.Complete]. Level 7.
	Own uint64 `json:"-"`

	// Assumed marks those own options that came from the caller's definition of the task, before
	// any worker had registered it. They follow the task if it first registers equal ones.
	// For Labels, Uses and Meta, that applies to the AssumedEntries, such as "meta=team".
	Assumed        uint64   `json:"-"`
	AssumedEntries []string `json:"-"`

	// Caller is set only in a schedule that follows its task, and is nil if empty. Level 8.
	Caller *CallerOptions `json:"-"`

	// At most one of these is set, and only in a run. ChosenAttempts means that Retry.Attempts equals
	// the default because someone chose so. LiftedAttempts means that it is [Unlimited] in place
	// of the default; see [AddSteps].LiftAttempts. Level 10.
	ChosenAttempts bool `json:"-"`
	LiftedAttempts bool `json:"-"`

	raw []byte
}

// CallerOptions describes the definition of the task with which a schedule was set: the caller's,
// or the one in force if the caller only named the task. Its tenant is [Spec].Tenant.
type CallerOptions struct {
	// Labels are sorted. Each replaces the task's once it is in [TaskVersions].Varying.
	Labels []Pair `msg:"l,omitempty"`

	// Kept lists the options, such as "timeout" or "meta=team", that became the schedule's own
	// because no registered definition had their values.
	Kept []string `msg:"k,omitempty"`

	// Mark is the task's [PlacementMarks].Last at that time. Level 9.
	Mark uint64 `msg:"mk,omitempty" json:",omitempty"`
}

// encodedRunSpec is the encoded form of a Spec's fields. It is a type of its own so
// that a Spec can be written as one opaque, comparable blob.
type encodedRunSpec struct {
	Task             string   `msg:"t"`
	Queue            string   `msg:"q"`
	Tenant           string   `msg:"n,omitempty"`
	Key              string   `msg:"k,omitempty"`
	Priority         Priority `msg:"p"`
	Within           int64    `msg:"w,omitempty"`
	Exclusive        bool     `msg:"v,omitempty"`
	Preemptible      bool     `msg:"g,omitempty"`
	AtMostOnce       bool     `msg:"ao,omitempty"`
	UniquePerTenant  bool     `msg:"ut,omitempty"`
	StrictRetry      bool     `msg:"sr,omitempty"`
	SharedTrace      bool     `msg:"sh,omitempty"`
	Cost             uint32   `msg:"co,omitempty"`
	Timeout          int64    `msg:"o,omitempty"`
	ExpireAfter      int64    `msg:"x,omitempty"`
	EndAfter         int64    `msg:"e,omitempty"`
	UniqueFor        int64    `msg:"u,omitempty"`
	PauseOnFailure   int64    `msg:"pf,omitempty"`
	Retain           int64    `msg:"rt,omitempty"`
	RetainFailed     int64    `msg:"rf,omitempty"`
	HeartbeatTimeout int64    `msg:"hb,omitempty"`
	Retry            Retry    `msg:"r"`
	Labels           []Pair   `msg:"l,omitempty"`
	Uses             []Use    `msg:"us,omitempty"`
	Zone             string   `msg:"z,omitempty"`
	SiteDefaults     uint64   `msg:"sd,omitempty"`
	Own              uint64   `msg:"ow,omitempty"`
	Assumed          uint64   `msg:"as,omitempty"`
	AssumedEntries   []string `msg:"ae,omitempty"`

	Caller *CallerOptions `msg:"ca,omitempty"`

	ChosenAttempts bool `msg:"ch,omitempty"`
	LiftedAttempts bool `msg:"li,omitempty"`

	raw []byte
}

// specFeatures lists the run options added after [Level1]. A run, step or schedule
// that uses one is rejected until its format level is active.
var specFeatures = []struct {
	name   string // as shown in a [LevelError]
	level  uint16
	tag    string // the msg tag or label that the encoded spec then contains
	usedBy func(*Spec) bool
}{
	{"AtMostOnce", Level2, "ao", func(s *Spec) bool { return s.AtMostOnce }},
	{"UniquePerTenant", Level2, "ut", func(s *Spec) bool { return s.UniquePerTenant }},
	{"Cost", Level2, "co", func(s *Spec) bool { return s.Cost > 0 }},
	{"PauseOnFailure", format.PauseOnFailure.Level(), "pf", func(s *Spec) bool { return s.PauseOnFailure != 0 }},
	{"Retain", format.RetentionClasses.Level(), "rt", func(s *Spec) bool { return s.Retain > 0 }},
	{"RetainFailed", format.RetentionClasses.Level(), "rf", func(s *Spec) bool { return s.RetainFailed > 0 }},
	{"StrictRetry", format.StrictRetry.Level(), "sr", func(s *Spec) bool { return s.StrictRetry }},
	{"SharedTrace", format.SharedTrace.Level(), "sh", func(s *Spec) bool { return s.SharedTrace }},
	{"HeartbeatTimeout", format.HeartbeatTimeout.Level(), "hb", func(s *Spec) bool { return s.HeartbeatTimeout != 0 }},
	{"using a site's defaults", format.SiteDefaults.Level(), "sd", func(s *Spec) bool { return s.SiteDefaults != 0 }},
	{"following a task's options", format.FollowingSchedules.Level(), "ow", func(s *Spec) bool { return s.Own != 0 }},
	{"following a task's options", format.FollowingSchedules.Level(), "as", func(s *Spec) bool { return s.Assumed != 0 }},
	{"following a task's options", format.FollowingSchedules.Level(), "ae", func(s *Spec) bool { return len(s.AssumedEntries) > 0 }},
	{"keeping a caller's options", format.VaryingPlacement.Level(), "ca", func(s *Spec) bool { return s.Caller != nil }},
	{"recording when a schedule took its placement", format.PlacementMarks.Level(), "mk", func(s *Spec) bool { return s.Caller != nil && s.Caller.Mark != 0 }},
	{"recording a chosen attempt limit", format.LiftedAttempts.Level(), "ch", func(s *Spec) bool { return s.ChosenAttempts }},
	{"lifting an attempt limit", format.LiftedAttempts.Level(), "li", func(s *Spec) bool { return s.LiftedAttempts }},
	{"Broadcast", Level2, BroadcastLabel, (*Spec).broadcasts},
}

func (s *Spec) broadcasts() bool {
	return slices.ContainsFunc(s.Labels, func(l Pair) bool { return l.Key == BroadcastLabel })
}

// BroadcastsToSites reports whether s is a broadcast that requires [SiteLabel]. From level 6,
// a node can coordinate it without having its handler, labels or resources.
func (s *Spec) BroadcastsToSites() bool { return s.broadcasts() && requiresSite(s.Labels) }

// Pair is a key-value pair, such as a label or a metadata entry. Wherever the
// order of a []Pair could affect a result, the slice is sorted by key.
type Pair struct {
	Key   string `msg:"k"`
	Value string `msg:"v"`
}

// Use is an amount of a resource, such as GPUs, that a worker offers or a run requires.
type Use struct {
	Name string `msg:"n"`
	N    uint32 `msg:"c"`
}

// SessionLabel is an implicit worker label whose value is the session ID.
const SessionLabel = "scheduler.session"

// BroadcastLabel marks the workers that support broadcasts, which run a task on
// every matching worker. Broadcasts need [Level2].
const BroadcastLabel = "scheduler.broadcast"

// VersionLabel is the worker label that holds the application's version. It defaults
// to the application's release number, [Session].Gen.
const VersionLabel = "version"

// Retry is an exponential backoff policy. The delay before retry n (from 1) is
// min(Initial × Factorⁿ⁻¹, Max), reduced by a random fraction of up to Jitter.
type Retry struct {
	Initial  int64   `msg:"i"`           // ns, ≥ 0
	Max      int64   `msg:"m"`           // ns, ≥ Initial
	Factor   float64 `msg:"f"`           // ≥ 1
	Jitter   float64 `msg:"j,omitempty"` // 0 … 1; 1 is full jitter
	Attempts uint32  `msg:"a"`           // number of handler errors that fails the run; ≥ 1
}

// minRetryDelay, in ns, prevents a busy loop when the backoff would be close to zero.
const minRetryDelay = int64(1e6)

// Delay returns the backoff in ns after the given number of failures (≥ 1), using
// the uniform random bits rnd for jitter. The result is deterministic and always
// between min(1 ms, Max) and Max.
func (r Retry) Delay(failures uint32, rnd uint64) int64 {
	backoff := float64(r.Initial) * math.Pow(max(r.Factor, 1), float64(max(failures, 1)-1))
	d := r.Max
	if backoff < float64(r.Max) { // false for +Inf and NaN too
		d = int64(backoff)
	}
	d = max(d, min(r.Initial, r.Max))
	if r.Jitter > 0 { // false for NaN too
		d -= int64(float64(d) * min(r.Jitter, 1) * float64(rnd>>11) / (1 << 53))
	}
	return max(d, min(minRetryDelay, r.Max), 0)
}

// CrashBudget returns how many times a run may lose its worker before it fails, not
// counting the losses that it is not known to have caused ([Suspicion].Shared).
// This stops runs that crash their workers. It is 1 for a single-attempt run.
func (s *Spec) CrashBudget() uint32 { return min(3, max(s.Retry.Attempts, 1)) }

// LastChance reports whether a run that has lost its worker the given number of
// times might fail if that happened again; see [Spec.CrashBudget].
func (s *Spec) LastChance(crashes uint32) bool { return crashes+1 >= s.CrashBudget() }

// Copy returns a shallow copy that may be modified. Do not modify a decoded Spec
// directly: it caches its encoding, so the changes would not be stored.
func (s *Spec) Copy() *Spec {
	clone := *s
	clone.raw = nil
	return &clone
}

// Encode returns the canonical encoding of s. Equal specs produce the same bytes,
// so the bytes can serve as the spec's identity.
func (s *Spec) Encode() []byte {
	var buf [1024]byte // the encoder reserves several times the space that it needs
	encoded := mustEncode((*encodedRunSpec)(s).MarshalMsg(buf[:0]))
	return append(make([]byte, 0, len(encoded)), encoded...)
}

// SpecTask returns the task of an encoded [Spec] without decoding the rest, or "" if
// raw is malformed.
func SpecTask(raw []byte) string {
	task, _, _ := msgp.ReadStringBytes(seekField(raw, "t"))
	return task
}

// MarshalMsg implements [msgp.Marshaler] by writing [Spec.Encode] as one binary value.
func (s *Spec) MarshalMsg(b []byte) ([]byte, error) {
	if s.raw == nil {
		return msgp.AppendBytes(b, s.Encode()), nil
	}
	return msgp.AppendBytes(b, s.raw), nil
}

// UnmarshalMsg implements [msgp.Unmarshaler].
func (s *Spec) UnmarshalMsg(b []byte) ([]byte, error) {
	raw, rest, err := msgp.ReadBytesZC(b)
	if err != nil {
		return b, err
	}
	return rest, s.decode(append([]byte(nil), raw...))
}

func (s *Spec) decode(raw []byte) error {
	if _, err := msgp.Skip(raw); err != nil { // a false length must not cause a huge allocation
		return err
	}
	var body encodedRunSpec
	if _, err := body.UnmarshalMsg(raw); err != nil {
		return err
	}
	if body.Priority > Critical { // priorities index arrays
		return fmt.Errorf("unknown priority class %d: %w", uint8(body.Priority), ErrInvalid)
	}
	*s = Spec(body)
	s.raw = raw
	return nil
}

// Msgsize implements [msgp.Sizer].
func (s *Spec) Msgsize() int {
	if s.raw == nil {
		return msgp.BytesPrefixSize + (*encodedRunSpec)(s).Msgsize()
	}
	return msgp.BytesPrefixSize + len(s.raw)
}

// Specs is a cache that interns equal run options. It is not safe for concurrent use.
type Specs struct {
	byHash map[uint64]*Spec // by the hash of raw; a collision replaces the entry

	variants map[specVariant]*Spec // see [Specs.withLimit]
}

// maxSharedSpecs limits the cache of run options, which would grow without bound
// if every run had, for example, a different timeout.
var maxSharedSpecs = threshold.New(1<<15, 2).Named("shared specs")

// Intern returns the shared Spec for an encoded form, decoding it the first time
// it is seen. raw is not kept.
func (c *Specs) Intern(raw []byte) (*Spec, error) {
	if s := c.find(raw); s != nil {
		return s, nil
	}
	s := new(Spec)
	if err := s.decode(append([]byte(nil), raw...)); err != nil {
		return nil, err
	}
	c.add(s)
	return s, nil
}

// share returns the shared instance of the immutable s, which becomes that if there is none.
func (c *Specs) share(s *Spec) *Spec {
	if s.raw == nil {
		return s
	}
	if shared := c.find(s.raw); shared != nil {
		return shared
	}
	c.add(s)
	return s
}

// find returns the cached Spec with the given encoding, or nil.
func (c *Specs) find(raw []byte) *Spec {
	if s := c.byHash[xxhash.Sum64(raw)]; s != nil && bytes.Equal(s.raw, raw) {
		return s
	}
	return nil
}

func (c *Specs) add(s *Spec) {
	if c.byHash == nil {
		c.byHash = make(map[uint64]*Spec)
	}
	if len(c.byHash) >= maxSharedSpecs.Get() {
		clear(c.byHash)
	}
	c.byHash[xxhash.Sum64(s.raw)] = s
}

// dropTenants removes the specs that name a tenant.
func (c *Specs) dropTenants() {
	maps.DeleteFunc(c.byHash, func(_ uint64, s *Spec) bool { return s.Tenant != "" })
	clear(c.variants)
}

func (c *Specs) internAll(raws [][]byte) ([]*Spec, error) {
	specs := make([]*Spec, len(raws))
	for i, raw := range raws {
		spec, err := c.Intern(raw)
		if err != nil {
			return nil, err
		}
		specs[i] = spec
	}
	return specs, nil
}

func (c *Specs) internSpec(s *Spec) *Spec {
	raw := s.raw
	if raw == nil {
		raw = s.Encode()
	}
	shared, err := c.Intern(raw)
	if err != nil {
		panic("store: decode spec: " + err.Error()) // raw is a valid encoding
	}
	return shared
}
