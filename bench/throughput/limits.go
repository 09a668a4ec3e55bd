package main

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

var under = flag.String("limits", "", "comma-separated configurations to compare with the first: none, queue, tenants, keys, ordered, debounced, delayed, all")

var debounceDelay = flag.Duration("debounce", 0, "delay of the debounced and delayed configurations")

// A queueLimitConfig selects the queue and tenant limits to benchmark.
type queueLimitConfig struct {
	name          string
	bounded       bool // queue limit equal to the slot count
	tenants, keys int  // cardinalities
	rated         bool // rate limits too high to throttle
	ordered       bool // Queue.Ordered instead of a key limit
	debounced     bool // calls cycle through manyKeys debounce keys
	delayed       bool // plain runs with the same delay, as the baseline for debounced
}

const manyKeys = 100_000

// debouncedCalls rotates through the debounce keys, so that few enqueues are merged.
var debouncedCalls atomic.Int64

var limits = map[string]queueLimitConfig{
	"none":      {},
	"queue":     {bounded: true},
	"tenants":   {tenants: 10_000},
	"keys":      {keys: manyKeys},
	"ordered":   {keys: manyKeys, ordered: true},
	"debounced": {debounced: true},
	"delayed":   {delayed: true},
	"all":       {bounded: true, tenants: 10_000, keys: manyKeys, rated: true},
}

func (l queueLimitConfig) options() []scheduler.Option {
	var q scheduler.Queue
	var t scheduler.Tenant
	if l.bounded {
		q.Limit = max(32, 4*runtime.GOMAXPROCS(0)) * program.Nodes()
	}
	if q.Ordered = l.ordered; l.keys > 0 && !l.ordered {
		q.KeyLimit = 10
	}
	if l.tenants > 0 {
		t.Limit = 1000
	}
	if l.rated {
		much := scheduler.Rate{N: 1_000_000, Per: time.Second, Burst: 1_000_000}
		q.Rate, q.KeyRate, t.Rate = much, much, much
	}

	var opts []scheduler.Option
	if q != (scheduler.Queue{}) {
		opts = append(opts, scheduler.WithQueue(scheduler.DefaultQueue, q))
	}
	if t != (scheduler.Tenant{}) {
		opts = append(opts, scheduler.WithTenant(scheduler.AnyTenant, t))
	}
	return opts
}

func (l queueLimitConfig) tenant() scheduler.RunOption {
	if l.tenants == 0 {
		return nil
	}
	return scheduler.ForTenant(fmt.Sprint("tenant ", rand.IntN(l.tenants)))
}

// with appends the tenant and concurrency key to opts. It formats a key even if
// none is used, so that all benchmark configurations pay the same cost.
func (l queueLimitConfig) with(opts []scheduler.RunOption, tenant scheduler.RunOption) []scheduler.RunOption {
	if tenant != nil {
		opts = append(opts, tenant)
	}
	if l.debounced {
		return append(opts, scheduler.Debounce("key "+strconv.FormatInt(debouncedCalls.Add(1)%manyKeys, 10), *debounceDelay))
	}
	if l.delayed {
		opts = append(opts, scheduler.In(*debounceDelay))
	}
	about := "key " + strconv.Itoa(rand.IntN(manyKeys))
	if l.keys > 0 {
		opts = append(opts, scheduler.Key(about))
	}
	return opts
}

// compare benchmarks the named limit configurations and prints their results
// relative to the first. It alternates between them to even out machine load.
func (k *enqueueScenario) compare(ctx context.Context, p *program.BenchmarkConfig, names []string) error {
	fmt.Printf("\n%s, alternating\n", k.title)
	rates, cpus := make(map[string][]float64), make(map[string][]float64)
	passes := program.Pick(p, *repeat, 1)
	for i := range passes {
		for _, name := range names {
			l, known := limits[name]
			if !known {
				return fmt.Errorf("-limits %s: want none, queue, tenants, keys, ordered, debounced, delayed or all", name)
			}
			k.limit, k.limit.name = l, name
			fmt.Printf("%s:\n", name)
			rate, cpu, err := k.pass(ctx, p, i == passes-1)
			if err != nil {
				return err
			}
			rates[name], cpus[name] = append(rates[name], rate), append(cpus[name], cpu)
		}
	}

	first := names[0]
	for _, name := range names {
		var faster, cheaper []float64
		for i := range rates[name] {
			faster = append(faster, rates[name][i]/rates[first][i])
			cheaper = append(cheaper, cpus[first][i]/cpus[name][i])
		}
		rate, cpu := spread.Median(faster), spread.Median(cheaper) // Median sorts them
		fmt.Printf("  %-8s %.2f of the runs/s of %s (%.2f … %.2f); by CPU time %.2f (%.2f … %.2f)\n", name,
			rate, first, faster[0], faster[len(faster)-1], cpu, cheaper[0], cheaper[len(cheaper)-1])
	}
	for _, name := range names {
		fmt.Printf("  %-8s %.0f runs/s, %.2f µs CPU per run\n", name, spread.Median(rates[name]), spread.Median(cpus[name]))
	}
	return nil
}
