package store

//msgp:ignore Breaker

import (
	"cmp"
	"math"
	"math/bits"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/quota"
)

// A Queue is the configuration of a queue or tenant. A zero limit means no limit.
//
// A tenant is stored as a queue named by [TenantQueue]. Every run belongs to both
// its own queue and its tenant's, so they share the code for limits, pausing and storage.
type Queue struct {
	Name   string `msg:"n"`
	Limit  uint32 `msg:"l,omitempty"` // maximum concurrency
	Paused bool   `msg:"p,omitempty"`
	Known  bool   `msg:"k,omitempty"` // configured, or used by a registered task

	KeyLimit uint32 `msg:"kl,omitempty"` // maximum concurrency per key
	Rate     Rate   `msg:"r,omitzero"`   // start rate limit
	KeyRate  Rate   `msg:"kr,omitzero"`  // start rate limit per key

	Routing string `msg:"ro,omitempty"` // worker selection, such as [RouteByKey]

	Breaker Breaker `msg:"b,omitzero"`
	Shut    Shut    `msg:"s,omitzero"` // circuit breaker state

	// These settings require format level 2.
	Ordered      bool    `msg:"or,omitempty"` // runs with the same key execute one at a time, in log order
	MaxActive    uint32  `msg:"ma,omitempty"` // maximum runs that have started and not finished
	KeyMaxActive uint32  `msg:"ka,omitempty"` // the same per key
	KeyBreaker   Breaker `msg:"kb,omitzero"`  // circuit breaker per key
	StrictRate   bool    `msg:"sr,omitempty"` // crashed and interrupted attempts still count against rate limits

	// Tenants only.
	Like   string `msg:"lk,omitempty"` // tenant from which zero limits are inherited
	Weight uint32 `msg:"w,omitempty"`  // fair-share weight; 0 means 1

	// Quotas. MaxSchedules and Calls apply only to tenants.
	MaxWaiting   uint32 `msg:"mw,omitempty"` // pending runs
	MaxSchedules uint32 `msg:"ms,omitempty"`
	Calls        Rate   `msg:"cl,omitzero"` // rate limit on enqueued runs and schedule updates

	// Quotas on a tenant's [Spec].Uses, as sorted lines such as "gpu=2\n". Here 0 allows
	// none. They require format level 5.
	MaxUses       string `msg:"mu,omitempty"` // of all its leased runs
	MaxUsesPerRun string `msg:"mr,omitempty"`

	App      string `msg:"a,omitempty"` // the application that declared it last
	Gen      uint64 `msg:"g,omitempty"` // application generation
	Declared uint64 `msg:"d,omitempty"` // hash of the settings last declared in code; 0 if there were none
}

// Locks is the reserved task, queue and tenant name for distributed locks. Each lock
// request is a run whose concurrency key is the lock name, and the queue allows one run
// per key. Default tenant limits ([AnyTenant]) do not apply to lock requests.
const Locks = "scheduler.locks"

// NewQueue returns a queue with the default configuration.
func NewQueue(name string) Queue {
	q := Queue{Name: name}
	if name == Locks {
		q.KeyLimit = 1
	}
	return q
}

// AnyTenant is the tenant whose limits are the defaults for all others.
const AnyTenant = "*"

// TenantQueue returns the reserved queue name under which a tenant's limits are stored.
func TenantQueue(tenant string) string { return "\x00" + tenant }

// OfTenant reports whether q configures a tenant rather than a queue, and if so
// returns the tenant's name.
func (q *Queue) OfTenant() (tenant string, ok bool) { return strings.CutPrefix(q.Name, "\x00") }

// As returns a tenant's effective limits. q holds the tenant's own settings, and others
// holds the settings to inherit, in order of preference. Nil elements are skipped.
//
// In q, a zero limit is unset and inherits the first nonzero value. [Unlimited] inherits
// nothing and becomes zero. In the result, zero always means no limit.
// Resource quotas are inherited per resource, and keep their amounts.
func (q Queue) As(others ...*Queue) Queue {
	for _, o := range others {
		// Locks inherit no limits: delaying one would stall the handler that needs it.
		if o == nil || q.Name == TenantQueue(Locks) {
			continue
		}
		q.Limit = cmp.Or(q.Limit, o.Limit)
		q.Weight = cmp.Or(q.Weight, o.Weight)
		if q.Rate.N == 0 {
			q.Rate = o.Rate
		}
		q.MaxWaiting = cmp.Or(q.MaxWaiting, o.MaxWaiting)
		q.MaxSchedules = cmp.Or(q.MaxSchedules, o.MaxSchedules)
		q.MaxUses = quota.Inherit(q.MaxUses, o.MaxUses)
		q.MaxUsesPerRun = quota.Inherit(q.MaxUsesPerRun, o.MaxUsesPerRun)
		if q.Calls.N == 0 {
			q.Calls = o.Calls
		}
	}

	// Unlimited only serves to block inheritance.
	for _, limit := range [...]*uint32{&q.Limit, &q.MaxWaiting, &q.MaxSchedules} {
		if *limit == Unlimited {
			*limit = 0
		}
	}
	return q
}

// configure copies a queue's user settings into q. A changed circuit breaker is reset.
func (q *Queue) configure(src *Queue) {
	if q.Breaker != src.Breaker {
		q.Shut = Shut{}
	}
	q.Limit, q.KeyLimit, q.Rate, q.KeyRate, q.Breaker = src.Limit, src.KeyLimit, src.Rate, src.KeyRate, src.Breaker
	q.Like, q.Weight, q.Routing = src.Like, src.Weight, src.Routing
	q.MaxWaiting, q.MaxSchedules, q.Calls = src.MaxWaiting, src.MaxSchedules, src.Calls
	q.Ordered, q.MaxActive, q.KeyMaxActive, q.KeyBreaker = src.Ordered, src.MaxActive, src.KeyMaxActive, src.KeyBreaker
	q.StrictRate = src.StrictRate
	q.MaxUses, q.MaxUsesPerRun = src.MaxUses, src.MaxUsesPerRun
}

// RefundsStart reports whether an attempt with outcome o gets its rate limit tokens
// back; see [Outcome.ReturnsStart]. If the queue has StrictRate set, crashed and
// interrupted attempts do not.
func (q *Queue) RefundsStart(o Outcome) bool {
	return o.ReturnsStart() && (!q.StrictRate || !o.abandoned())
}

// SettingsHash returns a nonzero hash of the queue's user settings.
func (q *Queue) SettingsHash() uint64 {
	var settings Queue
	settings.configure(q)
	data := mustEncode(settings.MarshalMsg(nil))
	return xxhash.Sum64(data) | 1
}

// FromDeclaration reports whether q has settings, and they are those last declared in code.
func (q *Queue) FromDeclaration() bool {
	return q.Declared != 0 && q.Declared == q.SettingsHash() && q.Declared != new(Queue).SettingsHash()
}

// Keyed reports whether the queue has limits or routing by concurrency key.
func (q *Queue) Keyed() bool {
	return q.KeyLimit > 0 || q.KeyRate.N > 0 || q.KeyMaxActive > 0 || q.KeyBreaker.Min > 0 || q.Routing == RouteByKey
}

// The values of [Queue].Routing.
const (
	RouteLeastLoaded = ""
	RouteInTurn      = "round_robin"
	RouteWeighted    = "weighted"
	RouteByKey       = "by_key"
)

// A Rate allows N evenly spaced starts every Per, and up to Burst at once after an
// idle period. N = 0 means no limit.
//
// It uses the generic cell rate algorithm, whose only state is the theoretical time
// of the next start. That needs no extra log entries and survives a leader change.
type Rate struct {
	N     uint32 `msg:"n,omitempty"`
	Per   int64  `msg:"p,omitempty"` // ns
	Burst uint32 `msg:"b,omitempty"` // 0 means 1
}

// IsZero reports whether r is the zero Rate.
func (r Rate) IsZero() bool { return r == Rate{} }

// interval returns the time between two run starts at this rate, in ns.
func (r Rate) interval() int64 { return divCeil(r.Per, int64(r.N)) }

// divCeil returns a/b rounded up, without overflowing.
func divCeil(a, b int64) int64 {
	if a%b > 0 {
		return a/b + 1
	}
	return a / b
}

// slowInterval is the threshold for [Rate.Slow], in ns. If a rate limit spaces starts
// further apart than this, its runs are not sent to workers in advance.
const slowInterval = int64(10e6)

// Slow reports whether the interval between run starts exceeds 10 ms. Runs under such
// a limit are not sent to workers in advance, since they could then start in a burst.
func (r Rate) Slow() bool { return r.N > 0 && r.interval() > slowInterval }

// Opens returns the earliest monotonic time, in ns, at which the rate limit lets a run
// start. next is what [Rate.After] returned for the previous start, or 0 if none.
func (r Rate) Opens(next int64) int64 {
	if r.N == 0 || next == 0 {
		return math.MinInt64
	}
	overflow, burstWindow := bits.Mul64(uint64(max(r.Burst, 1)-1), uint64(max(r.interval(), 1)))
	if overflow > 0 || burstWindow > math.MaxInt64 {
		return math.MinInt64
	}
	return next - int64(burstWindow)
}

// Room returns how many runs the rate limit allows to start at monotonic time now,
// in ns. next is the limiter's state: the last result of [Rate.After], or 0.
func (r Rate) Room(next, now int64) int { return r.RoomUntil(next, now, now) }

// RoomUntil returns how many runs the rate limit allows to start between the monotonic
// times now and end, in ns. next is the limiter's state, as for [Rate.Opens].
func (r Rate) RoomUntil(next, now, end int64) int {
	if r.N == 0 {
		return math.MaxInt
	}
	gap, first := max(r.interval(), 1), max(next, now)
	if first <= end {
		return int(min(int64(max(r.Burst, 1))+(end-first)/gap, math.MaxInt32))
	}
	return int(max(int64(max(r.Burst, 1))-divCeil(first-end, gap), 0))
}

// After returns the rate limiter's new state after a run starts at monotonic time now (ns).
func (r Rate) After(next, now int64) int64 {
	if r.N == 0 {
		return 0
	}
	next = max(next, now)
	return next + min(r.interval(), math.MaxInt64-next)
}

// Undo refunds one run start to a rate limiter. The limiter's whole state is one
// timestamp, which [Rate.After] advances for each start. Undo takes that timestamp as
// its argument and returns it moved back by one start.
func (r Rate) Undo(next int64) int64 {
	if r.N == 0 {
		return 0
	}
	return max(next-r.interval(), 0)
}

// A Breaker configures a queue's circuit breaker, which keeps pending runs from
// wasting their attempts during an outage. It trips when enough attempts (Min)
// finish in a time window (Within) and a large enough fraction of them (Share)
// fail. Min = 0 disables it.
//
// The leader counts attempts in memory. Only the tripped state, [Shut], is replicated.
type Breaker struct {
	Share  float64 `msg:"s,omitempty"`
	Min    uint32  `msg:"m,omitempty"`
	Within int64   `msg:"w,omitempty"` // ns

	// MaxPause is the longest time between probes, in ns; 0 means ten minutes. Level 10.
	MaxPause int64 `msg:"p,omitempty" json:",omitempty"`

	// OnRetryAfter makes [OutcomeRetryAfter] trip it, and nothing else. Min is then 1, and
	// the other fields are zero. Level 10.
	OnRetryAfter bool `msg:"r,omitempty" json:",omitempty"`
}

// encodedBreaker carries the generated codec for [Breaker]. Generating the codec on Breaker
// itself would change its public methods from value to pointer receivers.
type encodedBreaker struct {
	Share        float64 `msg:"s,omitempty"`
	Min          uint32  `msg:"m,omitempty"`
	Within       int64   `msg:"w,omitempty"`
	MaxPause     int64   `msg:"p,omitempty"`
	OnRetryAfter bool    `msg:"r,omitempty"`
}

// MarshalMsg implements msgp.Marshaler.
func (b Breaker) MarshalMsg(to []byte) ([]byte, error) { return (*encodedBreaker)(&b).MarshalMsg(to) }

// UnmarshalMsg implements msgp.Unmarshaler.
func (b *Breaker) UnmarshalMsg(data []byte) ([]byte, error) {
	return (*encodedBreaker)(b).UnmarshalMsg(data)
}

// Msgsize implements msgp.Sizer.
func (b Breaker) Msgsize() int { return (*encodedBreaker)(&b).Msgsize() }

// IsZero reports whether there is no breaker.
func (b Breaker) IsZero() bool { return b == Breaker{} }

// Shut is the state of a tripped circuit breaker ([Breaker]) of a queue or concurrency
// key. No run starts before the time Until. After that, one trial run (a probe) starts
// every Pause ns until the breaker resets.
type Shut struct {
	Until  int64  `msg:"u,omitempty"` // ns elapsed
	Pause  int64  `msg:"p,omitempty"` // ns between probes; 0 if not tripped
	Failed uint32 `msg:"f,omitempty"` // failed attempts when it tripped
	Of     uint32 `msg:"o,omitempty"` // total attempts when it tripped
	Fence  uint64 `msg:"g,omitempty"` // last lease before it tripped; later ones are probes

	// The rest is set only by a breaker with OnRetryAfter, for which Failed and Of count the
	// refusals, and Fence precedes the last. The times are in ns elapsed. Level 10.
	Since     int64 `msg:"s,omitempty" json:",omitempty"` // the first refusal
	Asked     int64 `msg:"a,omitempty" json:",omitempty"` // the end of the hold; unlike Until, probes do not move it
	Announced int64 `msg:"e,omitempty" json:",omitempty"` // the end that the early refusals announced
	Spent     int64 `msg:"m,omitempty" json:",omitempty"` // the last start of an at-most-once probe, or else Since
	Overdue   bool  `msg:"l,omitempty" json:",omitempty"` // refusals continue well beyond Announced
}

// IsZero reports whether s is empty, as it is while the circuit breaker is not tripped.
func (s Shut) IsZero() bool { return s == Shut{} }

// After returns the tripped breaker's state once a trial run starts at monotonic time
// now. The next trial must wait Pause ns.
func (s Shut) After(now int64) Shut {
	s.Until = now + s.Pause
	return s
}

// Rated is the stored state of a queue's, key's or tenant's rate limiter.
type Rated struct {
	Key  string `msg:"k"` // identifies the limiter; see [KeyID.Name]
	Next int64  `msg:"n"` // ns elapsed at which the token bucket is full again; see [Rate.Opens]

	// Excess is how long after Next, in ns, past starts would still count under a
	// higher Burst. It is nonzero only after Burst was lowered, and matters only if
	// it is raised.
	Excess int64 `msg:"x,omitempty"` // since [Level2]
}
