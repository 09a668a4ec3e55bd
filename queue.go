package scheduler

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"time"

	"github.com/escapement-go/scheduler/internal/queuespec"
	"github.com/escapement-go/scheduler/internal/quota"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/textparse"
	"github.com/escapement-go/scheduler/store"
)

// A Queue configures a queue's cluster-wide limits. Zero fields mean no limit.
type Queue struct {
	// Limit is the maximum number of concurrent runs. Handlers blocked in
	// [Future.Wait] do not count.
	Limit int
	// KeyLimit is the maximum number of concurrent runs per [Key]. A workflow
	// also counts for up to ten minutes of its [Undo] and [Finally] steps, unless
	// its steps have keys of their own or wait for other runs.
	//
	// KeyLimit does not preserve order: another run may start while one waits for a
	// retry or a step. Use Ordered for that.
	KeyLimit int

	// Rate limits starts, including retries, and KeyRate does so per key. A start
	// interrupted by a crash or shutdown is refunded, unless StrictRate is set.
	// With [Cost], a start counts more than once.
	Rate, KeyRate Rate

	// MaxWaiting is the maximum number of pending runs. Beyond it, enqueueing
	// returns an [*OverloadedError] and ticks are recorded as [TickBlocked].
	MaxWaiting int

	// Breaker suspends the queue while most of its attempts fail, or for as long as
	// a handler asks.
	Breaker Breaker

	// Routing chooses among workers with capacity. The default is [LeastLoaded].
	Routing Routing

	// Ordered executes the runs of each [Key] one at a time, in the order in which
	// they were enqueued. A run starts only after the previous one has finished,
	// including its delay, retries, steps and cleanup. Priorities do not change the
	// order, and runs without a key are not ordered.
	//
	// A run that fails permanently, expires or is canceled lets the next one start;
	// [Scheduler.RetryNow] then puts it at the back. To block the key until a run
	// succeeds, give it [Unlimited] attempts. After a cancel or timeout, the next
	// run waits up to ten minutes for the handler to return.
	//
	// A handler that waits for a later run of its own key gets [ErrInvalid]. Its
	// steps are exempt from the order, as for MaxActive.
	Ordered bool

	// MaxActive is the maximum number of runs that have started and not finished,
	// and KeyMaxActive the maximum per key. Unlike Limit, they count runs that are
	// waiting for a step, signal, timer or retry.
	//
	// To prevent deadlock, the steps of this queue's runs, at any depth, are exempt
	// from Ordered, MaxActive and KeyMaxActive in every queue.
	MaxActive, KeyMaxActive int

	// KeyBreaker is a separate circuit breaker for each key. When it trips, only
	// that key's runs are suspended.
	KeyBreaker Breaker

	// StrictRate makes attempts that are interrupted by a crash, shutdown or
	// preemption count against Rate, KeyRate and their tenant's rate. Set it to stay
	// within an external limit. An interrupted run then waits for the next start
	// that the rate allows.
	StrictRate bool
}

// A Routing is a strategy for distributing a queue's runs among workers.
type Routing string

// Routing strategies.
const (
	LeastLoaded Routing = "least_loaded" // fewest runs relative to concurrency and health
	RoundRobin  Routing = store.RouteInTurn
	Weighted    Routing = store.RouteWeighted // round-robin, weighted by concurrency and health
	// ByKey sends runs with the same [Key] to the same worker, for cache locality.
	// If that worker is overloaded, they spill to a consistent second choice. Runs
	// without a key use LeastLoaded.
	ByKey Routing = store.RouteByKey
)

func (r Routing) toStored() (string, error) {
	switch r {
	case "", LeastLoaded:
		return store.RouteLeastLoaded, nil
	case RoundRobin, Weighted, ByKey:
		return string(r), nil
	}
	return "", fmt.Errorf("routing %.40q: want %s, %s, %s or %s: %w", string(r), LeastLoaded, RoundRobin, Weighted, ByKey, ErrInvalid)
}

// decodeStrict decodes JSON and rejects unknown fields, so that a typo cannot
// silently disable a limit.
func decodeStrict(data []byte, to any) error {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields()
	return dec.Decode(to)
}

func parseDurationField(field, text string) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	d, err := textparse.SignedDuration(text)
	if err != nil {
		return 0, fmt.Errorf("%s: %v: %w", field, err, ErrInvalid)
	}
	return d, nil
}

// A Rate allows N evenly spaced run starts in each period of length Per; 10 per minute
// means one every 6 seconds. No such period contains more than N+Burst-1 starts.
type Rate struct {
	N   int
	Per time.Duration
	// Burst is the number of starts allowed at once after an idle period; default 1.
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

// UnmarshalJSON implements [json.Unmarshaler]. Per is a string like "1m". Unknown
// fields are rejected.
func (r *Rate) UnmarshalJSON(data []byte) (err error) {
	var decoded rateJSON
	if err := decodeStrict(data, &decoded); err != nil {
		return err
	}
	*r = Rate{N: decoded.N, Burst: decoded.Burst}
	r.Per, err = parseDurationField("per", decoded.Per)
	return err
}

func publicRate(r store.Rate) Rate { return Rate{int(r.N), time.Duration(r.Per), int(r.Burst)} }

func (r Rate) toStored(label string) (store.Rate, error) {
	switch {
	case r == Rate{}:
		return store.Rate{}, nil
	case r.N <= 0 || r.N > math.MaxInt32 || r.Per <= 0:
		return store.Rate{}, fmt.Errorf("%s: N must be between 1 and 2147483647 and Per must be positive, got %d and %v: %w", label, r.N, r.Per, ErrInvalid)
	case r.Burst < 0 || r.Burst > math.MaxInt32:
		return store.Rate{}, fmt.Errorf("%s: Burst must be between 0 and 2147483647, got %d: %w", label, r.Burst, ErrInvalid)
	}
	return store.Rate{N: uint32(r.N), Per: int64(r.Per), Burst: uint32(r.Burst)}, nil
}

func (q Queue) toStored(name string) (store.Queue, error) {
	if err := runspec.CheckName("queue name", name); err != nil {
		return store.Queue{}, err
	}
	if err := q.checkLimits(); err != nil {
		return store.Queue{}, err
	}
	rate, err := q.Rate.toStored("rate")
	keyRate, keyErr := q.KeyRate.toStored("key rate")
	breaker, breakerErr := q.Breaker.toStored("Breaker")
	keyBreaker, keyBreakerErr := q.KeyBreaker.toStored("KeyBreaker")
	routing, routeErr := q.Routing.toStored()
	return store.Queue{
		Name: name, Limit: uint32(q.Limit), KeyLimit: uint32(q.KeyLimit), Rate: rate, KeyRate: keyRate, MaxWaiting: uint32(q.MaxWaiting),
		Breaker: breaker, Routing: routing, StrictRate: q.StrictRate,
		Ordered: q.Ordered, MaxActive: uint32(q.MaxActive), KeyMaxActive: uint32(q.KeyMaxActive), KeyBreaker: keyBreaker,
	}, cmp.Or(err, keyErr, breakerErr, keyBreakerErr, routeErr)
}

// encodeQueue returns the JSON of the [Queue] or [Tenant] that q was built from.
func encodeQueue(q store.Queue) ([]byte, error) {
	if _, isTenant := q.OfTenant(); isTenant {
		return json.Marshal(publicTenant(&q))
	}
	return json.Marshal(Queue{
		Limit: int(q.Limit), KeyLimit: int(q.KeyLimit), Rate: publicRate(q.Rate), KeyRate: publicRate(q.KeyRate), MaxWaiting: int(q.MaxWaiting),
		Breaker: publicBreaker(q.Breaker), Routing: Routing(q.Routing), StrictRate: q.StrictRate,
		Ordered: q.Ordered, MaxActive: int(q.MaxActive), KeyMaxActive: int(q.KeyMaxActive), KeyBreaker: publicBreaker(q.KeyBreaker),
	})
}

// decodeQueue validates the JSON of a [Queue] and converts it to its stored form.
func decodeQueue(name string, data []byte) (store.Queue, error) {
	var q Queue
	if err := queuespec.Queue.Merge(&q, data); err != nil {
		return store.Queue{}, fmt.Errorf("%v: %w", err, ErrInvalid)
	}
	return q.toStored(name)
}

func (q Queue) checkLimits() error {
	for _, limit := range []struct {
		name   string
		n      int
		perKey bool
	}{
		{"limit", q.Limit, false},
		{"KeyLimit", q.KeyLimit, true},
		{"MaxWaiting", q.MaxWaiting, false},
		{"MaxActive", q.MaxActive, false},
		{"KeyMaxActive", q.KeyMaxActive, true},
	} {
		switch {
		case limit.n < 0 || limit.n > math.MaxInt32:
			return fmt.Errorf("%s must be between 0 and 2147483647, got %d: %w", limit.name, limit.n, ErrInvalid)
		case q.Ordered && limit.perKey && limit.n > 1:
			return &OptionConflictError{Option: "Ordered", Other: limit.name, Reason: fmt.Sprintf("an ordered queue executes one run per key at a time, so its per-key limit cannot be %d", limit.n)}
		}
	}
	return nil
}

// SetQueue replaces a queue's configuration. It does not resume a paused queue or
// stop runs that exceed a new limit. Unconfigured queues have no limits. Setting
// Queue{} removes the limits, but the queue remains listed.
func (s *Scheduler) SetQueue(ctx context.Context, name string, q Queue) (err error) {
	defer annotate(&err, "set queue %q", name)
	rec, err := q.toStored(name)
	if err := cmp.Or(s.checkOrForward(ctx), err); err != nil {
		return err
	}
	return settingsOf(ctx, s).PutQueue(ctx, rec, store.QueueConfig)
}

// PauseQueue stops a queue's runs from starting. Running handlers continue, and
// runs can still be enqueued.
//
// To catch typos, it returns [ErrNotFound] if the queue is empty, unconfigured and
// not used by any schedule or handler.
func (s *Scheduler) PauseQueue(ctx context.Context, name string) (err error) {
	defer annotate(&err, "pause queue %q", name)
	return pauseQueue(ctx, s, name, true)
}

// ResumeQueue resumes a paused queue and resets its [Breaker] and those of its keys. It
// also releases its tasks that are held because their runs crashed their process.
func (s *Scheduler) ResumeQueue(ctx context.Context, name string) (err error) {
	defer annotate(&err, "resume queue %q", name)
	return pauseQueue(ctx, s, name, false)
}

func pauseQueue(ctx context.Context, s *Scheduler, name string, paused bool) error {
	if err := cmp.Or(s.checkOrForward(ctx), runspec.CheckName("queue name", name)); err != nil {
		return err
	}
	return settingsOf(ctx, s).PutQueue(ctx, store.Queue{Name: name, Paused: paused, Known: name == DefaultQueue}, store.QueuePause)
}

// WithQueue declares a queue's configuration at startup. Only a new or changed
// declaration is applied, so [Scheduler.SetQueue] changes survive restarts. An older
// release of the application (see [WithApp]) does not overwrite a newer declaration.
// Deleting the option leaves the settings in force; see [WithPrune].
func WithQueue(name string, q Queue) Option {
	rec, err := q.toStored(name)
	return declaration(func(c *schedulerConfig) { c.addQueue(c.Queues, "queue", name, rec, err) })
}

func (c *schedulerConfig) addQueue(all map[string]store.Queue, label, name string, rec store.Queue, err error) {
	if _, exists := all[name]; exists {
		err = cmp.Or(err, ErrDuplicate)
	}
	if err != nil {
		c.addError(fmt.Errorf("%s %q: %w", label, name, err))
		return
	}
	all[name] = rec
}

// AnyTenant names the [Tenant] configuration that supplies defaults for all
// tenants. Runs without a tenant belong to the tenant "", which also inherits them.
const AnyTenant = store.AnyTenant

// A Tenant configures cluster-wide limits for a tenant's runs ([ForTenant]) across all
// queues. Zero fields are inherited from the tenant named in Like, then from [AnyTenant].
//
// Fair sharing needs no configuration: a free slot goes to the least-served tenant,
// so one tenant's backlog does not block the others. Among runs with [Uses], a tenant's
// usage is its largest share of any resource.
type Tenant struct {
	Like   string // tenant to inherit from, often a tier such as "pro"
	Weight int    // relative share of workers under contention; default 1
	Limit  int    // concurrency, as in [Queue]; [Unlimited] overrides an inherited limit
	Rate   Rate   // rate limit on starts

	// Exceeding a quota returns an [*OverloadedError] that names the tenant.
	// Retries and steps of started workflows are exempt.
	MaxWaiting   int  // pending runs across all queues; further ticks are [TickBlocked]
	MaxSchedules int  // schedules; a canary version is checked when it starts
	Calls        Rate // rate limit on enqueued runs and schedule changes; a large batch delays the next call

	// MaxUses limits the resources ([Uses]) that the tenant's runs hold at once, and
	// MaxUsesPerRun those of each run. Enqueueing a run that alone exceeds either
	// returns [ErrInvalid]. Each resource is inherited separately: 0 allows none of it,
	// and [Unlimited] overrides an inherited limit. They require format level 5.
	MaxUses, MaxUsesPerRun Resources
}

func (t Tenant) toStored(name string) (store.Queue, error) {
	if name != "" { // "" is the default tenant
		if err := runspec.CheckName("tenant name", name); err != nil {
			return store.Queue{}, err
		}
	}

	for _, limit := range []struct {
		n     int
		label string
	}{{t.Limit, "limit"}, {t.MaxWaiting, "MaxWaiting"}, {t.MaxSchedules, "MaxSchedules"}} {
		if limit.n < 0 || limit.n > Unlimited {
			return store.Queue{}, fmt.Errorf("%s must be between 0 and Unlimited, got %d: %w", limit.label, limit.n, ErrInvalid)
		}
	}

	if t.Weight < 0 || t.Weight > math.MaxInt32 {
		return store.Queue{}, fmt.Errorf("weight must be between 0 and 2147483647, got %d: %w", t.Weight, ErrInvalid)
	}
	if t.Like == name && name != "" || t.Like == AnyTenant {
		return store.Queue{}, fmt.Errorf("Tenant.Like (the tenant to inherit settings from) must not be the tenant itself or AnyTenant, got %q: %w", t.Like, ErrInvalid)
	}
	if name == AnyTenant && t.Like != "" { // inheritance stops at AnyTenant
		return store.Queue{}, fmt.Errorf("Tenant.Like must be empty for AnyTenant, which cannot inherit settings from another tenant, got %q: %w", t.Like, ErrInvalid)
	}
	rate, err := t.Rate.toStored("rate")
	calls, callsErr := t.Calls.toStored("call rate")
	total, totalErr := t.MaxUses.toStored("MaxUses")
	perRun, perRunErr := t.MaxUsesPerRun.toStored("MaxUsesPerRun")
	return store.Queue{
		Name: store.TenantQueue(name), Like: t.Like, Weight: uint32(t.Weight), Limit: uint32(t.Limit), Rate: rate,
		MaxWaiting: uint32(t.MaxWaiting), MaxSchedules: uint32(t.MaxSchedules), Calls: calls,
		MaxUses: total, MaxUsesPerRun: perRun,
	}, cmp.Or(err, callsErr, totalErr, perRunErr)
}

func publicTenant(q *store.Queue) Tenant {
	return Tenant{
		Like: q.Like, Weight: int(q.Weight), Limit: int(q.Limit), Rate: publicRate(q.Rate),
		MaxWaiting: int(q.MaxWaiting), MaxSchedules: int(q.MaxSchedules), Calls: publicRate(q.Calls),
		MaxUses:       NewResources(maps.Collect(quota.All(q.MaxUses))),
		MaxUsesPerRun: NewResources(maps.Collect(quota.All(q.MaxUsesPerRun))),
	}
}

// Tenant returns a tenant's own configuration, as [Scheduler.SetTenant] takes it. Inherited
// fields are zero, as are all those of an unconfigured tenant. For the effective limits,
// see [Scheduler.StatsFor].
func (s *Scheduler) Tenant(ctx context.Context, name string) (_ Tenant, err error) {
	defer annotate(&err, "get tenant %q", name)
	if owner := ownerOf(ctx, s); owner != nil {
		q, err := owner.Queue(ctx, store.TenantQueue(name))
		if err != nil {
			return Tenant{}, err
		}
		return publicTenant(q), nil
	}
	if err := s.awaitReadable(ctx); err != nil {
		return Tenant{}, err
	}
	return publicTenant(&componentsOf(s).node.Replica.Queue(store.TenantQueue(name)).Queue), nil
}

// UpdateTenant passes a tenant's own configuration to change, and stores the result as
// [Scheduler.SetTenant] does. If change fails, it stores nothing and returns that error.
//
// After a concurrent update, it calls change again, so that neither is lost. Before format
// level 6, the later one wins.
func (s *Scheduler) UpdateTenant(ctx context.Context, name string, change func(*Tenant) error) (err error) {
	defer annotate(&err, "update tenant %q", name)
	if err := s.checkOrForward(ctx); err != nil {
		return err
	}
	if change == nil {
		return fmt.Errorf("change must not be nil: %w", ErrInvalid)
	}
	return settingsOf(ctx, s).UpdateQueue(ctx, store.TenantQueue(name), func(old *store.Queue) (store.Queue, error) {
		t := publicTenant(old)
		if err := change(&t); err != nil {
			return store.Queue{}, err
		}
		return t.toStored(name)
	})
}

// SetTenant replaces a tenant's configuration. It does not resume a paused tenant or
// stop running handlers. It returns [ErrInvalid] if t.Like, the tenant to inherit from,
// is unconfigured or itself inherits through Like.
func (s *Scheduler) SetTenant(ctx context.Context, name string, t Tenant) (err error) {
	defer annotate(&err, "set tenant %q", name)
	rec, err := t.toStored(name)
	if err := cmp.Or(s.checkOrForward(ctx), err); err != nil {
		return err
	}
	return settingsOf(ctx, s).PutQueue(ctx, rec, store.QueueConfig)
}

// PauseTenant stops a tenant's runs from starting. Running handlers continue, and
// runs can still be enqueued.
//
// Errors: [ErrNotFound] if the tenant has no runs and no configuration;
// [ErrInvalid] for [AnyTenant].
func (s *Scheduler) PauseTenant(ctx context.Context, name string) (err error) {
	defer annotate(&err, "pause tenant %q", name)
	return pauseTenant(ctx, s, name, true)
}

// ResumeTenant resumes a paused tenant.
func (s *Scheduler) ResumeTenant(ctx context.Context, name string) (err error) {
	defer annotate(&err, "resume tenant %q", name)
	return pauseTenant(ctx, s, name, false)
}

func pauseTenant(ctx context.Context, s *Scheduler, name string, paused bool) error {
	rec, err := Tenant{}.toStored(name)
	if err := cmp.Or(s.checkOrForward(ctx), err); err != nil {
		return err
	}
	if name == AnyTenant { // must not look like a successful global pause
		return fmt.Errorf("AnyTenant cannot be paused or resumed, because it only sets the default tenant limits; pause or resume a specific tenant or queue: %w", ErrInvalid)
	}
	rec.Paused = paused
	return settingsOf(ctx, s).PutQueue(ctx, rec, store.QueuePause)
}

// WithTenant declares a tenant's configuration at startup, like [WithQueue].
func WithTenant(name string, t Tenant) Option {
	rec, err := t.toStored(name)
	return declaration(func(c *schedulerConfig) { c.addQueue(c.Tenants, "tenant", name, rec, err) })
}
