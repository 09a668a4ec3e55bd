package scheduler

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// A Queue says what holds for the runs of a queue, over all nodes. A field of zero is no bound.
type Queue struct {
	// Limit is how many runs are executed at a time. One whose handler waits for another run ([Future.Wait]) does not count meanwhile.
	Limit int
	// KeyLimit is the same for the runs of each [Key]. With 1, the next run about a thing starts once the one before has ended.
	KeyLimit int

	// Rate is how often a run starts, retries included. A run that a deploy has interrupted gives its start back. KeyRate is the same for
	// the runs of each key.
	Rate, KeyRate Rate

	// MaxWaiting is how many runs may wait. A call that asks for more gets an [*OverloadedError], and a schedule's tick is [TickBlocked].
	MaxWaiting int

	// Breaker closes the queue while what its handlers call is down.
	Breaker Breaker

	// Routing says which worker gets a run, of those that have room: [LeastLoaded], which is the default, [RoundRobin], [Weighted] or [ByKey].
	Routing Routing
}

// A Routing is how the runs of a queue are shared among the workers.
type Routing string

// The values of [Queue].Routing.
const (
	LeastLoaded Routing = "least_loaded" // the worker with the fewest runs for its slots and its health
	RoundRobin  Routing = store.RouteInTurn
	Weighted    Routing = store.RouteWeighted // in turn, and more often to those with more slots and better health
	// ByKey sends the runs of a [Key] to the same worker as far as possible, which may have loaded what they are about. If that worker has much
	// more to do than others, they go to another one, always the same too. Runs without a key go to the least loaded.
	ByKey Routing = store.RouteByKey
)

// record returns the routing as it is kept.
func (r Routing) record() (string, error) {
	switch r {
	case "", LeastLoaded:
		return store.RouteLeastLoaded, nil
	case RoundRobin, Weighted, ByKey:
		return string(r), nil
	}
	return "", fmt.Errorf("routing %.40q: want %s, %s, %s or %s: %w", string(r), LeastLoaded, RoundRobin, Weighted, ByKey, ErrInvalid)
}

// A Breaker keeps the runs of a queue from starting when most attempts fail, so that the outage of a service costs the runs that wait none
// of their attempts. It closes the queue for ten seconds, then lets one run through. If that succeeds, the queue opens; if it fails, the
// queue stays closed for twice as long, up to ten minutes. [Scheduler.ResumeQueue] opens it at once.
//
// The zero Breaker does nothing. If one field is set, the others have their defaults.
type Breaker struct {
	Share  float64       // of the attempts that have failed, from which on the queue closes; default 0.8
	Min    int           // attempts that it takes to judge; default 20
	Within time.Duration // the time for which attempts count; default a minute
}

type breakerJSON struct {
	Share  float64 `json:"share"`
	Min    int     `json:"min"`
	Within string  `json:"within"`
}

// MarshalJSON implements [json.Marshaler].
func (b Breaker) MarshalJSON() ([]byte, error) {
	return json.Marshal(breakerJSON{b.Share, b.Min, b.Within.String()})
}

// UnmarshalJSON implements [json.Unmarshaler]. Within is a duration such as "1m". A field with another name is an error.
func (b *Breaker) UnmarshalJSON(data []byte) (err error) {
	var read breakerJSON
	if err := readExactly(data, &read); err != nil {
		return err
	}
	*b = Breaker{Share: read.Share, Min: read.Min}
	b.Within, err = durationOf("within", read.Within)
	return err
}

// readExactly reads JSON and refuses fields that are not there: a bound of which only the name of a field is wrong would be taken for none.
func readExactly(data []byte, to any) error {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields()
	return dec.Decode(to)
}

// durationOf reads a duration as Go writes it; an empty text is none.
func durationOf(field, text string) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		return 0, fmt.Errorf("%s: %.40q is not a duration such as 1m: %w", field, text, ErrInvalid)
	}
	return d, nil
}

func breakerOf(b store.Breaker) Breaker { return Breaker{b.Share, int(b.Min), time.Duration(b.Within)} }

// record returns the breaker as data, or what is wrong with it.
func (b Breaker) record() (store.Breaker, error) {
	switch {
	case b == Breaker{}:
		return store.Breaker{}, nil
	case !(b.Share >= 0 && b.Share <= 1): // so that NaN is none
		return store.Breaker{}, fmt.Errorf("breaker with a share of %v: it is from 0 to 1: %w", b.Share, ErrInvalid)
	case b.Min < 0 || b.Min > math.MaxInt32:
		return store.Breaker{}, fmt.Errorf("breaker after %d attempts: %w", b.Min, ErrInvalid)
	case b.Within < 0:
		return store.Breaker{}, fmt.Errorf("breaker for the attempts within %v: %w", b.Within, ErrInvalid)
	}
	return store.Breaker{Share: cmp.Or(b.Share, 0.8), Min: uint32(cmp.Or(b.Min, 20)), Within: int64(cmp.Or(b.Within, time.Minute))}, nil
}

// A Rate is N runs in each Per. Their starts are evenly spaced: with N = 10 and Per = time.Minute, one run may start every six seconds,
// and never more than ten in a minute; with a Burst, that many more less one.
type Rate struct {
	N   int
	Per time.Duration
	// Burst is how many may start at once when none has started for a while; default 1.
	Burst int
}

type rateJSON struct {
	N     int    `json:"n"`
	Per   string `json:"per"`
	Burst int    `json:"burst,omitzero"`
}

// MarshalJSON implements [json.Marshaler].
func (r Rate) MarshalJSON() ([]byte, error) {
	return json.Marshal(rateJSON{r.N, r.Per.String(), r.Burst})
}

// UnmarshalJSON implements [json.Unmarshaler]. Per is a duration such as "1m". A field with another name is an error.
func (r *Rate) UnmarshalJSON(data []byte) (err error) {
	var read rateJSON
	if err := readExactly(data, &read); err != nil {
		return err
	}
	*r = Rate{N: read.N, Burst: read.Burst}
	r.Per, err = durationOf("per", read.Per)
	return err
}

func rateOf(r store.Rate) Rate { return Rate{int(r.N), time.Duration(r.Per), int(r.Burst)} }

// record returns the rate as data, or what is wrong with it.
func (r Rate) record(what string) (store.Rate, error) {
	switch {
	case r == Rate{}:
		return store.Rate{}, nil
	case r.N <= 0 || r.N > math.MaxInt32 || r.Per <= 0:
		return store.Rate{}, fmt.Errorf("%s of %d runs in %v: N and Per must be positive: %w", what, r.N, r.Per, ErrInvalid)
	case r.Burst < 0 || r.Burst > math.MaxInt32:
		return store.Rate{}, fmt.Errorf("%s with a burst of %d runs: %w", what, r.Burst, ErrInvalid)
	}
	return store.Rate{N: uint32(r.N), Per: int64(r.Per), Burst: uint32(r.Burst)}, nil
}

func (q Queue) record(name string) (store.Queue, error) {
	if err := reconcile.Name("queue name", name); err != nil {
		return store.Queue{}, err
	}
	if q.Limit < 0 || q.Limit > math.MaxInt32 {
		return store.Queue{}, fmt.Errorf("limit of %d runs at a time: %w", q.Limit, ErrInvalid)
	}
	if q.KeyLimit < 0 || q.KeyLimit > math.MaxInt32 {
		return store.Queue{}, fmt.Errorf("limit of %d runs of a key at a time: %w", q.KeyLimit, ErrInvalid)
	}
	if q.MaxWaiting < 0 || q.MaxWaiting > math.MaxInt32 {
		return store.Queue{}, fmt.Errorf("%d waiting runs at most: %w", q.MaxWaiting, ErrInvalid)
	}
	rate, err := q.Rate.record("rate")
	keyRate, keyErr := q.KeyRate.record("rate of a key")
	breaker, breakerErr := q.Breaker.record()
	routing, routeErr := q.Routing.record()
	return store.Queue{
		Name: name, Limit: uint32(q.Limit), KeyLimit: uint32(q.KeyLimit), Rate: rate, KeyRate: keyRate, MaxWaiting: uint32(q.MaxWaiting),
		Breaker: breaker, Routing: routing,
	}, cmp.Or(err, keyErr, breakerErr, routeErr)
}

// SetQueue configures a queue. A pause that is in force stays, and runs that have started go
// on, even if they are more than a new limit. Queues need not be configured: one that is not
// has no limit. A queue that was configured stays in the lists: Queue{} takes its bounds away, and not the queue.
func (s *Scheduler) SetQueue(ctx context.Context, name string, q Queue) (err error) {
	defer during(&err, "set queue %q", name)
	rec, err := q.record(name)
	if err := cmp.Or(s.check(), err); err != nil {
		return err
	}
	return in(s).node.PutQueue(ctx, rec, store.QueueConfig)
}

// PauseQueue keeps the queue's runs from starting; those that have started go
// on. Calls are still accepted.
//
// Errors: [ErrNotFound] for a queue that has no runs and that nobody has named: neither [WithQueue] or
// [Scheduler.SetQueue], nor a schedule, nor a task with a handler. It is probably misspelled.
func (s *Scheduler) PauseQueue(ctx context.Context, name string) (err error) {
	defer during(&err, "pause queue %q", name)
	return pauseQueue(ctx, s, name, true)
}

// ResumeQueue ends a pause, also that of a [Breaker].
func (s *Scheduler) ResumeQueue(ctx context.Context, name string) (err error) {
	defer during(&err, "resume queue %q", name)
	return pauseQueue(ctx, s, name, false)
}

func pauseQueue(ctx context.Context, s *Scheduler, name string, paused bool) error {
	if err := cmp.Or(s.check(), reconcile.Name("queue name", name)); err != nil {
		return err
	}
	return in(s).node.PutQueue(ctx, store.Queue{Name: name, Paused: paused, Known: name == DefaultQueue}, store.QueuePause)
}

// WithQueue declares a queue when the scheduler starts. As with schedules, a declaration counts
// when it is new or another one than the last time: what [Scheduler.SetQueue] has set since
// stays, and an older generation of the application ([WithApp]) takes nothing back.
func WithQueue(name string, q Queue) Option {
	rec, err := q.record(name)
	return option(func(c *config) { c.addQueue(c.Queues, "queue", name, rec, err) })
}

// addQueue adds the record of a queue, or of a tenant, to those that are declared. err says what is wrong with the record.
func (c *config) addQueue(all map[string]store.Queue, what, name string, rec store.Queue, err error) {
	if _, twice := all[name]; twice {
		err = cmp.Or(err, ErrDuplicate)
	}
	if err != nil {
		c.fault(fmt.Errorf("%s %q: %w", what, name, err))
		return
	}
	all[name] = rec
}

// AnyTenant is the tenant whose [Tenant] holds for all others, in place of fields that are zero. Runs that have no tenant are those of
// the tenant "", and it holds for them too.
const AnyTenant = store.AnyTenant

// A Tenant says what holds for the runs of a tenant ([ForTenant]) in all queues, over all nodes.
//
// A free slot of a worker goes to the tenant that has had least: so one that asks for a million runs does not hold up the others. No
// tenant has to be configured for that.
//
// A field that is zero is as the tenant Like has it, then as [AnyTenant] has it.
type Tenant struct {
	Like   string // another tenant, often one that stands for a tier, such as "pro"
	Weight int    // of its share of the workers; default 1: one with 4 gets four times as much while both have enough to do
	Limit  int    // runs at a time, counted as in [Queue]; [Unlimited] lifts the limit of Like and AnyTenant
	Rate   Rate   // of starts

	// Quotas: who asks for more gets an [*OverloadedError] with the tenant's name. What is in already is not refused: retries, and steps of
	// workflows that have begun.
	MaxWaiting   int  // runs that wait, in all queues. A schedule's tick beyond it is [TickBlocked]
	MaxSchedules int  // schedules whose runs are the tenant's; for a version on trial that counts when the trial begins
	Calls        Rate // runs asked for, and schedules set. A call may ask for many runs at once, and the next has to wait the longer
}

func (t Tenant) record(name string) (store.Queue, error) {
	if name != "" { // which is the tenant of runs that have none
		if err := reconcile.Name("tenant name", name); err != nil {
			return store.Queue{}, err
		}
	}

	for _, bound := range []struct {
		n    int
		what string
	}{{t.Limit, "limit of %d runs at a time"}, {t.MaxWaiting, "%d waiting runs at most"}, {t.MaxSchedules, "%d schedules at most"}} {
		if bound.n < 0 || bound.n > Unlimited {
			return store.Queue{}, fmt.Errorf(bound.what+": %w", bound.n, ErrInvalid)
		}
	}

	if t.Weight < 0 || t.Weight > math.MaxInt32 {
		return store.Queue{}, fmt.Errorf("weight of %d: %w", t.Weight, ErrInvalid)
	}
	if t.Like == name && name != "" || t.Like == AnyTenant {
		return store.Queue{}, fmt.Errorf("it is like %q: name another tenant, or none: %w", t.Like, ErrInvalid)
	}
	if name == AnyTenant && t.Like != "" { // nobody would look for its bounds there
		return store.Queue{}, fmt.Errorf("it is like %q, and holds for all others: give it bounds of its own: %w", t.Like, ErrInvalid)
	}
	rate, err := t.Rate.record("rate")
	calls, callsErr := t.Calls.record("rate of calls")
	return store.Queue{
		Name: store.TenantQueue(name), Like: t.Like, Weight: uint32(t.Weight), Limit: uint32(t.Limit), Rate: rate,
		MaxWaiting: uint32(t.MaxWaiting), MaxSchedules: uint32(t.MaxSchedules), Calls: calls,
	}, cmp.Or(err, callsErr)
}

// SetTenant configures a tenant. A pause that is in force stays, and runs that have started go on. Errors: [ErrInvalid], also if Like
// names a tenant that was never configured, or that is like another one itself.
func (s *Scheduler) SetTenant(ctx context.Context, name string, t Tenant) (err error) {
	defer during(&err, "set tenant %q", name)
	rec, err := t.record(name)
	if err := cmp.Or(s.check(), err); err != nil {
		return err
	}
	return in(s).node.PutQueue(ctx, rec, store.QueueConfig)
}

// PauseTenant keeps the tenant's runs from starting; those that have started go on. Calls are still accepted.
//
// Errors: [ErrNotFound] for a tenant that has no runs and was never configured. It is probably misspelled. [ErrInvalid] for [AnyTenant]:
// name the tenants, or the queues.
func (s *Scheduler) PauseTenant(ctx context.Context, name string) (err error) {
	defer during(&err, "pause tenant %q", name)
	return pauseTenant(ctx, s, name, true)
}

// ResumeTenant ends a pause.
func (s *Scheduler) ResumeTenant(ctx context.Context, name string) (err error) {
	defer during(&err, "resume tenant %q", name)
	return pauseTenant(ctx, s, name, false)
}

func pauseTenant(ctx context.Context, s *Scheduler, name string, paused bool) error {
	rec, err := Tenant{}.record(name)
	if err := cmp.Or(s.check(), err); err != nil {
		return err
	}
	if name == AnyTenant { // who pauses everything in an emergency must not believe that it was done
		return fmt.Errorf("it stands for the bounds of others, and has no runs: %w", ErrInvalid)
	}
	rec.Paused = paused
	return in(s).node.PutQueue(ctx, rec, store.QueuePause)
}

// WithTenant declares a tenant when the scheduler starts. It counts as [WithQueue] does.
func WithTenant(name string, t Tenant) Option {
	rec, err := t.record(name)
	return option(func(c *config) { c.addQueue(c.Tenants, "tenant", name, rec, err) })
}
