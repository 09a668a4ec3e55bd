package dispatch

import (
	"log/slog"
	"time"

	"github.com/escapement-go/scheduler/store"
)

const (
	keyBy       = "by" // a duration
	keyError    = "error"
	keySchedule = "schedule_id"
	keyStack    = "stack"
	keyTrigger  = "trigger"
)

// A CompiledTrigger computes a schedule's fire times. They are in ns on the clock
// that the trigger uses, which is either the wall clock or the monotonic one.
type CompiledTrigger interface {
	// Next returns the first tick strictly after the given time, 0 if there is
	// none.
	Next(after int64) int64
	// Last returns the latest tick <= at, searching from the known tick armed <= at.
	Last(armed, at int64) int64
}

// A LeaseGrant delivers a leased run to its worker.
type LeaseGrant struct {
	Run *store.Run
	In  time.Duration // time until due; ≤ 0 if already due
}

// A Worker receives leased runs. Its methods are called under locks, so they must
// be fast and must not call the dispatcher.
type Worker interface {
	// Assign delivers grants at least once. The worker must execute each run only
	// once per fence.
	Assign(grants []LeaseGrant)
	// Cancel reports that a lease was revoked.
	Cancel(run *store.Run, fence uint64)
	// Preempt requests that a run stop. It keeps its lease until the worker reports.
	Preempt(run *store.Run, fence uint64)
}

// WakeTimer is the timer the dispatcher sleeps on. Reset must discard any earlier
// firing that is still in the channel.
type WakeTimer interface {
	Reset(d time.Duration)
	C() <-chan time.Time
}

// Config holds a dispatcher's dependencies.
type Config struct {
	// Kick requests a batch even if no command is pending. It must not block.
	Kick func()
	// Flush requests that the state be written to disk now. It must not block, and may be nil.
	Flush func()
	// Now returns the leader's clocks in ns.
	Now func() (wall, elapsed int64)
	// Compile compiles a schedule's trigger.
	Compile func(*store.State, *store.Schedule) (CompiledTrigger, error)
	// PlanPeriods returns the plan by which put replaces the trigger of old, or nil if the
	// new trigger cannot be compiled.
	PlanPeriods func(st *store.State, old *store.Schedule, put *store.PutSchedule, now store.Moment) *store.PeriodPlan
	// Query starts evaluating a custom trigger and must eventually cause a call to
	// [Dispatcher.Deliver]. It is called under locks and must not block. If nil,
	// custom triggers use Compile.
	Query func(*TriggerEvalRequest)
	// Random returns 64 uniform random bits; safe for concurrent use.
	Random func() uint64
	// Mint, if set, returns the original run ID of a tick that is being replayed.
	Mint func(schedule string, nominal int64) store.RunID

	// HoldsForDeclarations, if set, reports whether ticks wait for [Dispatcher.Declared] once a
	// declared schedule has missed one. It is called under locks.
	HoldsForDeclarations func(*store.State) bool

	// MemoryUsage, if set, returns the fraction of the memory limit that would be used if the
	// heap grew by the given bytes; see [tickThrottle]. It is called under locks.
	MemoryUsage func(growth uint64) float64

	// Voters, if set, returns the cluster's voters. It is called without locks, and only
	// while runs that may crash their process are waiting.
	Voters func() []Voter

	// NoOvertaking starts all runs in the regular order; see [overtakingRule].
	NoOvertaking bool

	// NoIsolation charges every lost attempt to its run. Tests use it as a baseline.
	NoIsolation bool

	// Likewise, these order all runs by slot time, and let small runs starve a large one
	// under a resource quota.
	NoDominantShares, NoQuotaReservations bool

	// Repaired, if set, is called under locks when a fault causes a rebuild.
	Repaired func()

	// Steady disables polling for wall clock steps.
	Steady bool

	// Only tests turn a defense off, to measure what it costs.
	NoSuspension     bool // a failing worker stays in its task's group
	NoFailureRouting bool // the choice of a worker ignores failures
	NoHealthRouting  bool // or its health
	NoMoves          bool // runs stay on an overloaded worker
	NoExtendedLeases bool // a silent worker loses all its runs after LostAfter

	MoveInterval time.Duration // replaces defaultMoveInterval in tests

	Alarm     WakeTimer
	Logger    *slog.Logger // called under locks: it must not block
	Retention RetentionPolicy
	// LostAfter is how long a worker that is not attached may keep its leases.
	LostAfter time.Duration
}

// RetentionPolicy limits the history of runs and schedule ticks. A zero field means
// no limit. History is deleted in chunks, so it may exceed the limits.
type RetentionPolicy struct {
	MaxAge   time.Duration
	MaxRuns  int64
	MaxTicks int64 // rows of the ledger
	MaxBytes int64

	FailedMaxAge time.Duration // 0 means MaxAge
}
