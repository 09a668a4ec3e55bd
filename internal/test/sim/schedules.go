package sim

import (
	"time"

	"github.com/escapement-go/scheduler"
)

// Queues of the workload. The concurrency limit of queue "narrow" changes with each
// node restart, and is at most narrowLimit.
const (
	narrow       = "narrow"
	narrowLimit  = 4
	steadyQueue  = "steady"
	breakerQueue = "fragile"
	wide         = "wide" // its limit often exceeds the cluster's slots
)

// slots is how many runs a node executes at once.
const slots = 64

// The simulation has one scarce worker resource, gpu. One in eight runs needs it.
const (
	gpu         = "press"
	gpusPerNode = 2
)

// acme is the default workload's only named tenant.
const acme = "acme"

// Schedule IDs of the workload. Clients update, delete and recreate the schedules
// named "edited ...". Each of the others exercises one scheduling policy.
const (
	pausable       = "pausable"
	skipping       = "skip"
	queued         = "queued"
	rationed       = "rationed" // subject to a tenant quota
	replaced       = "replaced"
	catchingUp     = "catching up"
	backfilled     = "filled"
	blackedOut     = "closed" // uses the holidays calendar
	editedCron     = "edited cron"
	editedInterval = "edited interval"
	editedOverlap  = "edited overlap"
)

const holidays = "holidays"

// Settings of the schedules that queue overlapping ticks or catch up on missed ones.
const (
	queueMax    = 3
	catchUpMax  = 4
	catchUpPace = 300 * time.Millisecond
)

// plans returns the expected ticks of each schedule with a fixed trigger, by ID.
func plans() map[string]ExpectedTicks {
	const window = 100 * time.Millisecond
	return map[string]ExpectedTicks{
		"steady":   {Every: time.Second, Steady: true, Window: window},
		"wall":     {Every: 2 * time.Second, Wall: true, Steady: true, Window: window},
		"none":     {Every: 3 * time.Second, Wall: true, Steady: true, Window: window},
		skipping:   {Every: 700 * time.Millisecond},
		pausable:   {Every: 1500 * time.Millisecond},
		queued:     {Every: 900 * time.Millisecond},
		rationed:   {Every: 600 * time.Millisecond},
		replaced:   {Every: 1100 * time.Millisecond},
		catchingUp: {Every: time.Second, Wall: true},
		backfilled: {Every: 2 * time.Second, Wall: true},
	}
}

func narrowSettings(limit, ofKey int) scheduler.Queue {
	return scheduler.Queue{
		Limit: limit, KeyLimit: ofKey,
		Rate: scheduler.Rate{N: 20, Per: time.Second, Burst: 3}, KeyRate: scheduler.Rate{N: 1, Per: 500 * time.Millisecond},
	}
}

func acmeSettings(limit int) scheduler.Tenant {
	return scheduler.Tenant{Weight: 2, Limit: limit, Rate: scheduler.Rate{N: 50, Per: time.Second}, MaxWaiting: 12}
}

// options returns the handlers, queues and schedules of a process.
func (l *nodeProcess) options() []scheduler.Option {
	steady := func(n int) scheduler.Call {
		return job.With(HandlerInput{Kind: Plain, N: n}, scheduler.InQueue(steadyQueue))
	}
	slow := func(n int, d time.Duration) scheduler.Call { return job.With(HandlerInput{Kind: Slow, N: n, For: d}) }
	allow := scheduler.Overlap(scheduler.OverlapAllow)
	none := scheduler.CatchUp{Policy: scheduler.CatchUpNone}

	opts := []scheduler.Option{
		scheduler.WithHandler(job, l.handle),
		scheduler.WithHandler(badJob, l.handle),
		scheduler.WithHandler(relay, l.relay),
		scheduler.WithWorkflow(graph, l.graph),
	}

	if l.sim.o.Overload {
		return append(opts, overloadOptions()...)
	}

	opts = append(opts,
		scheduler.WithConcurrency(slots),
		scheduler.WithResource(gpu, gpusPerNode),
		scheduler.WithQueue(narrow, narrowSettings(1+l.node.starts%narrowLimit, 1+l.node.starts%2)),
		scheduler.WithQueue(wide, scheduler.Queue{Limit: slots * (1 + l.node.starts%3)}),
		scheduler.WithTenant(acme, acmeSettings(2+l.node.starts%narrowLimit)),
		scheduler.WithQueue(breakerQueue, scheduler.Queue{Breaker: scheduler.Breaker{Share: 0.5, Min: 4, Within: 10 * time.Second}}))

	if l.sim.o.Admission {
		for _, q := range admissionQueues {
			opts = append(opts, scheduler.WithQueue(q.name, q.settings))
		}
	}
	if dir := l.sim.o.Backups; dir != "" {
		opts = append(opts, scheduler.WithBackups(dir, time.Hour, 3))
	}
	if maximum := l.sim.o.Keep; maximum > 0 {
		opts = append(opts, scheduler.WithRetention(scheduler.Retention{MaxRuns: maximum}))
	}
	if l.sim.o.NoSchedules {
		return opts
	}
	return append(opts,
		scheduler.WithSchedule("steady", scheduler.Every(time.Second), steady(1), allow),
		scheduler.WithSchedule("wall", scheduler.Cron("*/2 * * * * *"), steady(2), allow),
		scheduler.WithSchedule("none", scheduler.Cron("*/3 * * * * *"), steady(3), allow, none),
		scheduler.WithSchedule(skipping, scheduler.Every(700*time.Millisecond), slow(4, time.Second)),
		scheduler.WithSchedule(pausable, scheduler.Every(1500*time.Millisecond), job.With(HandlerInput{Kind: Flaky, N: 5})),
		scheduler.WithSchedule(queued, scheduler.Every(900*time.Millisecond), slow(6, 1200*time.Millisecond),
			scheduler.Overlap(scheduler.OverlapQueue(queueMax))),
		scheduler.WithSchedule(rationed, scheduler.Every(600*time.Millisecond), job.With(HandlerInput{Kind: Slow, N: 11, For: 1500 * time.Millisecond}, scheduler.ForTenant(acme)), allow),
		scheduler.WithSchedule(replaced, scheduler.Every(1100*time.Millisecond), slow(7, 1600*time.Millisecond),
			scheduler.Overlap(scheduler.OverlapReplace)),
		scheduler.WithSchedule(catchingUp, scheduler.Cron("* * * * * *"), job.With(HandlerInput{Kind: Plain, N: 8}), allow,
			scheduler.CatchUp{Policy: scheduler.CatchUpAll, MaxCount: catchUpMax, Pace: catchUpPace}),
		scheduler.WithSchedule(backfilled, scheduler.Cron("*/2 * * * * *"), job.With(HandlerInput{Kind: Plain, N: 9}), allow, none),
	)
}
