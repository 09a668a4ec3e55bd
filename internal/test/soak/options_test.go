//go:build unix

package soak_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
)

// The first half of the queues keep their settings, since a change could end a stall
// that the test should find.
var (
	queues         = []string{"fixed-a", "fixed-b", "fixed-c", "fixed-d", "changing-a", "changing-b", "changing-c", "changing-d"}
	changingQueues = queues[len(queues)/2:]
	tenants        = []string{"acme", "globex", "initech"}
	keys           = []string{"k1", "k2", "k3", "k4", "k5"}
)

var internals = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// tableValues replaces the examples of the run option table where they are too slow
// or too uniform for the soak. Any other option, also a new one, uses its example.
var tableValues = map[string][]any{
	"timeout":          {"100ms", "2s", "30s", "none"},
	"total_timeout":    {"300ms", "5s", "1m"},
	"expire_after":     {"100ms", "3s", "1m"},
	"attempts":         {1, 2, 5},
	"backoff":          {"10ms", "200ms"},
	"max_backoff":      {"200ms", "1s"},
	"priority":         {"low", "normal", "high", "critical"},
	"cost":             {2, 5},
	"unique_for":       {"1s", "5s"},
	"pause_on_failure": {"300ms", "5s"},
	"queue":            {}, // chosen by the caller
	"tenant":           {"acme", "globex", "initech"},
	"key":              {"k1", "k2", "k3"},

	// drawRun draws these, to match the workers and each other.
	"requires": {}, "uses": {}, "unique": {}, "debounce": {}, "debounce_delay": {}, "debounce_max_delay": {},
}

func pick[T any](rnd *rand.Rand, values ...T) T { return values[rnd.IntN(len(values))] }

// sometimes returns one of the values once in n calls, and otherwise the zero value.
func sometimes[T any](rnd *rand.Rand, n int, values ...T) (v T) {
	if rnd.IntN(n) == 0 {
		v = pick(rnd, values...)
	}
	return v
}

func upTo(rnd *rand.Rand, d time.Duration) time.Duration {
	return time.Duration(1+rnd.Int64N(d.Milliseconds())) * time.Millisecond
}

// drawFields draws from a table of run options.
func drawFields(rnd *rand.Rand, fields []runspec.RunOptionField) scheduler.RunOption {
	values := make(runspec.OptionValues)
	for _, f := range fields {
		choices, ok := tableValues[f.Name]
		if !ok {
			choices = f.Schema()["examples"].([]any)
		}
		if len(choices) == 0 || rnd.IntN(12) > 0 {
			continue
		}
		data, err := json.Marshal(pick(rnd, choices...))
		if err == nil {
			values[f.Name], err = schedfile.ParseOption(f, data)
		}
		if err != nil {
			panic(fmt.Sprintf("option %s: %v", f.Name, err))
		}
	}
	return internals.RunOption(values).(scheduler.RunOption)
}

// drawRun draws the options of an enqueued run. Some combinations are invalid.
func drawRun(rnd *rand.Rand, queue string) []scheduler.RunOption {
	opts := []scheduler.RunOption{scheduler.InQueue(queue)}
	add := func(oneIn int, opt ...scheduler.RunOption) {
		if rnd.IntN(oneIn) == 0 {
			opts = append(opts, opt...)
		}
	}
	add(2, scheduler.Key(pick(rnd, keys...)))
	add(3, scheduler.ForTenant(pick(rnd, tenants...)))
	add(10, scheduler.Preemptible())
	add(10, scheduler.StartWithin(upTo(rnd, 5*time.Second)))
	add(10, scheduler.Requires("process", pick(rnd, steadyIDs...), deployedWorker))
	add(12, scheduler.Requires("site"))
	add(15, scheduler.Uses("gpu", 1))

	switch rnd.IntN(10) { // these exclude each other
	case 0:
		add(1, scheduler.Debounce(pick(rnd, keys[:2]...), upTo(rnd, time.Second)))
		add(2, scheduler.DebounceMaxDelay(2*time.Second))
	case 1:
		add(1, scheduler.Unique(pick(rnd, keys...)))
	case 2:
		add(1, scheduler.In(upTo(rnd, time.Second)))
	case 3:
		add(1, scheduler.At(time.Now().Add(upTo(rnd, time.Second))))
	}
	return append(opts, drawFields(rnd, runspec.FieldsFor(runspec.OnRun)))
}

func drawRate(rnd *rand.Rand) scheduler.Rate {
	return sometimes(rnd, 4, scheduler.Rate{N: 20 + rnd.IntN(50), Per: time.Second, Burst: rnd.IntN(10)})
}

func drawQueue(rnd *rand.Rand) scheduler.Queue {
	breakers := []scheduler.Breaker{{Min: 8, Within: 10 * time.Second}, {Min: 8, Within: 10 * time.Second, MaxPause: 2 * time.Second}, {OnRetryAfter: true}}
	q := scheduler.Queue{
		Limit: sometimes(rnd, 2, 1, 2, 5), KeyLimit: sometimes(rnd, 2, 1, 2),
		MaxActive: sometimes(rnd, 4, 2, 6), KeyMaxActive: sometimes(rnd, 4, 1, 2),
		Rate: drawRate(rnd), KeyRate: drawRate(rnd), StrictRate: sometimes(rnd, 3, true),
		Breaker: sometimes(rnd, 4, breakers...), KeyBreaker: sometimes(rnd, 4, breakers...),
		MaxWaiting: sometimes(rnd, 4, 10, 100), Ordered: sometimes(rnd, 3, true),
		Routing: pick(rnd, scheduler.LeastLoaded, scheduler.RoundRobin, scheduler.Weighted, scheduler.ByKey),
	}
	if q.Ordered {
		q.KeyLimit, q.KeyMaxActive = min(q.KeyLimit, 1), min(q.KeyMaxActive, 1)
	}
	return q
}

func drawTenant(rnd *rand.Rand) scheduler.Tenant {
	return scheduler.Tenant{
		Like: sometimes(rnd, 5, tenants[0]), Weight: sometimes(rnd, 2, 2, 10), Limit: sometimes(rnd, 3, 1, 3),
		Rate: drawRate(rnd), Calls: drawRate(rnd), MaxWaiting: sometimes(rnd, 4, 10, 100), MaxSchedules: sometimes(rnd, 4, 1, 5),
	}
}

func drawSchedule(rnd *rand.Rand) (scheduler.Trigger, []scheduler.ScheduleOption) {
	trigger := pick(rnd,
		scheduler.Every(2*time.Second), scheduler.Every(5*time.Second, scheduler.Jitter(time.Second)),
		scheduler.Cron("*/3 * * * * *"), scheduler.After(2*time.Second))
	return trigger, []scheduler.ScheduleOption{
		scheduler.Overlap(pick(rnd, scheduler.OverlapSkip, scheduler.OverlapAllow, scheduler.OverlapReplace, scheduler.OverlapQueue(2))),
		pick(rnd, scheduler.CatchUp{}, scheduler.CatchUp{Policy: scheduler.CatchUpAll, MaxCount: 3}),
	}
}

// drawWorker draws the options that nodes and remote workers have in common.
func drawWorker(rnd *rand.Rand, id string) []scheduler.Option {
	opts := []scheduler.Option{
		scheduler.WithConcurrency(pick(rnd, 2, 4, 16)),
		scheduler.WithDrainTimeout(pick(rnd, 0, 50*time.Millisecond, 2*time.Second)),
		scheduler.WithResource("gpu", 1+rnd.IntN(4)),
		scheduler.WithLabel("process", id),
	}
	if rnd.IntN(2) == 0 {
		opts = append(opts, scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error { return next(ctx) }))
	}
	if rnd.IntN(2) == 0 {
		opts = append(opts, scheduler.WithEdition(2027))
	}
	return opts
}

// untimed lets a process that draws the edition handle a task.
var untimed = scheduler.Timeout(scheduler.NoTimeout)
