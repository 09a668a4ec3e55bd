package order_test

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A bottleneck opens a shop in which jobs with opts execute width at a time.
type bottleneck struct {
	width int
	opts  runOptions
	open  func(*shop)
}

func nodeWith(n int, opts ...scheduler.Option) func(*shop) {
	return func(s *shop) { s.open(n, opts...) }
}

func queueWith(width int, q scheduler.Queue) bottleneck {
	return bottleneck{width, runOptions{scheduler.InQueue("ledger"), scheduler.Key("acme")}, nodeWith(4*slots, scheduler.WithQueue("ledger", q))}
}

func tenantWith(width int, limits scheduler.Tenant) bottleneck {
	return bottleneck{width, runOptions{scheduler.ForTenant("acme")}, nodeWith(4*slots, scheduler.WithTenant(scheduler.AnyTenant, limits))}
}

// strictBottlenecks are too narrow to have a quarter, or are excluded from overtaking.
var strictBottlenecks = map[string]bottleneck{
	"one slot":     {1, nil, nodeWith(1)},
	"three slots":  {3, nil, nodeWith(3)},
	"Limit 1":      queueWith(1, scheduler.Queue{Limit: 1}),
	"Limit 3":      queueWith(3, scheduler.Queue{Limit: 3}),
	"Limit, Rate":  queueWith(1, scheduler.Queue{Limit: 1, Rate: scheduler.Rate{N: 100, Per: time.Second}}),
	"KeyLimit":     queueWith(1, scheduler.Queue{KeyLimit: 1}),
	"KeyRate":      queueWith(1, scheduler.Queue{KeyRate: scheduler.Rate{N: 1, Per: bulkTime}}),
	"tenant Limit": tenantWith(1, scheduler.Tenant{Limit: 1}),
	"tenant Rate":  tenantWith(1, scheduler.Tenant{Rate: scheduler.Rate{N: 1, Per: bulkTime}}),
	"resource":     {1, runOptions{scheduler.Uses("tape", 1)}, nodeWith(slots, scheduler.WithResource("tape", 1))},

	"one slot that also takes batches": {1, nil, func(s *shop) { s.open(1, s.batchesOf(50)) }},
	"one slot after quick jobs": {1, nil, func(s *shop) {
		s.open(1)
		s.add(notify, 200, job{Kind: "quick", Takes: time.Millisecond})
		time.Sleep(time.Second)
	}},
	"one labeled slot beside a large node": {1, runOptions{scheduler.Requires("printer")}, func(s *shop) {
		s.open(4 * slots)
		s.connect(1, scheduler.WithLabel("printer", "yes"))
	}},
	"one remote slot beside a node with other tasks": {1, nil, func(s *shop) {
		s.open(0, scheduler.WithConcurrency(4*slots), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		s.connect(1)
	}},
	"one slot after a large worker was lost": {1, nil, func(s *shop) {
		s.open(1)
		partition := s.connect(4 * slots)
		partition(true)
		s.t.Cleanup(func() { partition(false) })
		time.Sleep(time.Minute)
	}},
}

// wantOldestFirst checks that a latecomer waits for the whole backlog.
func wantOldestFirst(s *shop, b bottleneck, arrive latecomer) {
	s.t.Helper()
	b.open(s)
	arrive(s, job{Kind: "bulk", N: math.MaxInt32}, b.opts)
	time.Sleep(time.Second)
	n := s.addBacklog(b.width, b.opts...)
	time.Sleep(backlogTime + 2*bulkTime)
	s.wantStarted("bulk", n+1)
	s.wantInOrder("bulk")
}

func TestLongOrder_NothingPassesInStrictBottleneck(t *testing.T) {
	for name, b := range strictBottlenecks {
		t.Run(name, func(t *testing.T) {
			runCases(t, latecomers, func(_ *testing.T, s *shop, arrive latecomer) { wantOldestFirst(s, b, arrive) })
		})
	}
}

func TestOrder_SerialQueuesShareTheirBottleneckInOrder(t *testing.T) {
	runCases(t, map[string]bottleneck{
		"one slot":     strictBottlenecks["one slot"],
		"tenant Limit": strictBottlenecks["tenant Limit"],
	}, func(_ *testing.T, s *shop, b bottleneck) {
		wantOldestFirst(s, b, func(s *shop, j job, opts runOptions) {
			latecomers["priority"](s, j, append(slices.Clip(opts), scheduler.InQueue("receipts")))
		})
	})
}

// The queue as a whole may pass the backlog, but its runs may not pass each other.
func TestLongOrder_SerialQueueBesideBacklog(t *testing.T) {
	runCases(t, map[string]scheduler.Queue{
		"Limit": {Limit: 1}, "KeyLimit": {KeyLimit: 1}, "MaxActive": {MaxActive: 1}, "KeyMaxActive": {KeyMaxActive: 1}, "Ordered": {Ordered: true},
	}, func(t *testing.T, s *shop, q scheduler.Queue) {
		s.open(slots, scheduler.WithLabel("vault", "yes"), scheduler.WithQueue("ledger", scheduler.Queue{Limit: slots}))
		s.addBacklog(slots)
		ledger, key := scheduler.InQueue("ledger"), scheduler.Key("acme")
		apitest.NoError(t, s.PauseQueue(t.Context(), "ledger"))
		time.Sleep(time.Second)
		s.add(render, 5, job{Kind: "entry", Takes: time.Second}, ledger, key)
		time.Sleep(aged)
		s.add(notify, 1, job{Kind: "entry", N: 5, Takes: time.Second}, ledger, key, high)
		time.Sleep(time.Second)
		s.add(notify, 1, job{Kind: "entry", N: 6, Takes: time.Second}, ledger, key, high, scheduler.Requires("vault"))

		apitest.NoError(t, s.SetQueue(t.Context(), "ledger", q)) // while its runs wait
		apitest.NoError(t, s.ResumeQueue(t.Context(), "ledger"))
		time.Sleep(backlogTime)
		s.wantStarted("entry", 7)
		s.wantInOrder("entry")
	})
}

func TestOrder_SerialStepsStartAsDeclared(t *testing.T) {
	runShop(t, func(_ *testing.T, s *shop) {
		s.open(slots, scheduler.WithQueue("ledger", scheduler.Queue{Limit: 1}), scheduler.WithFunc(flow, func(ctx context.Context, _ job) error {
			for i, task := range []scheduler.Task[job, scheduler.None]{render, render, render, notify, render, notify} {
				task.Step(ctx, strconv.Itoa(i), job{Kind: "entry", N: i, Takes: bulkTime}, scheduler.InQueue("ledger"))
			}
			return nil
		}))
		s.add(flow, 1, job{})
		time.Sleep(7 * bulkTime)
		s.wantStarted("entry", 6)
		s.wantInOrder("entry")
	})
}

func TestLongOrder_LatecomerWithoutUrgencyWaits(t *testing.T) {
	runCases(t, map[string]runOptions{
		"other task":       nil,
		"other timeout":    {scheduler.Timeout(time.Minute)},
		"label":            {scheduler.Requires("vault")},
		"key":              {scheduler.Key("acme")},
		"AtMostOnce":       {scheduler.AtMostOnce()},
		"lower priority":   {scheduler.Priority(scheduler.Low), scheduler.InQueue("archive")},
		"slow StartWithin": {scheduler.StartWithin(time.Hour), scheduler.InQueue("archive")},
	}, func(_ *testing.T, s *shop, opts runOptions) {
		wantOldestFirst(s, bottleneck{slots, nil, nodeWith(slots, scheduler.WithLabel("vault", "yes"))}, func(s *shop, j job, _ runOptions) {
			s.add(notify, 1, j, append(slices.Clip(opts), scheduler.In(aged))...)
		})
	})
}

// wideBottlenecks have a quarter of two.
var wideBottlenecks = map[string]bottleneck{
	"node":         {slots, nil, nodeWith(slots)},
	"eleven slots": {11, nil, nodeWith(11)},
	"Limit":        queueWith(slots, scheduler.Queue{Limit: slots}),
	"tenant Limit": tenantWith(slots, scheduler.Tenant{Limit: slots}),
	"small remote workers": {slots, nil, func(s *shop) {
		s.open(0)
		for range slots / 2 {
			s.connect(2)
		}
	}},
}

var rateLimited = queueWith(slots, scheduler.Queue{Rate: scheduler.Rate{N: slots, Per: bulkTime}})

// wantBacklogOnTime checks that a flood of later work delays the standard backlog by at most a third.
func wantBacklogOnTime(s *shop, b bottleneck, flood func()) {
	s.t.Helper()
	b.open(s)
	n := s.addBacklog(b.width, b.opts...)
	time.Sleep(aged)
	flood()
	time.Sleep((backlogTime-aged)*4/3 + bulkTime)
	s.wantStarted("bulk", n)
}

var (
	floodJob   = job{Kind: "flood", Takes: bulkTime}
	endlessJob = job{Kind: "flood", Takes: time.Hour}
)

func TestLongOrder_BacklogKeepsThreeQuartersOfBottleneck(t *testing.T) {
	bottlenecks := maps.Clone(wideBottlenecks)
	bottlenecks["Rate"] = rateLimited
	runCases(t, bottlenecks, func(_ *testing.T, s *shop, b bottleneck) {
		wantBacklogOnTime(s, b, func() { s.add(notify, 200, floodJob, append(slices.Clip(b.opts), high)...) })
	})
}

func TestLongOrder_BacklogKeepsThreeQuartersInFlood(t *testing.T) {
	runCases(t, map[string]func(*shop){
		"endless jobs":                      func(s *shop) { s.add(notify, 20, endlessJob, high) },
		"batches":                           func(s *shop) { s.add(batched, 200, endlessJob, high) },
		"handlers that resume after a wait": func(s *shop) { s.add(flow, 20, endlessJob, high) },
		"retries":                           func(s *shop) { s.add(notify, 20, job{Takes: time.Hour, RetryIn: time.Second}, high) },
		"queues": func(s *shop) {
			for i := range 20 {
				s.add(notify, 1, endlessJob, scheduler.InQueue(fmt.Sprint("customer-", i)))
			}
		},
		"requirements": func(s *shop) {
			for i := range 20 {
				s.add(notify, 1, endlessJob, high, scheduler.Requires("zone", "a", strconv.Itoa(i)))
			}
		},
		"ticks": func(s *shop) {
			apitest.NoError(s.t, s.Schedule(s.t.Context(), "poll", scheduler.Every(5*time.Second), notify.With(endlessJob), scheduler.Overlap(scheduler.OverlapAllow)))
		},
	}, func(_ *testing.T, s *shop, flood func(*shop)) {
		resume := scheduler.WithFunc(flow, func(ctx context.Context, j job) error {
			if err := scheduler.Sleep(ctx, "settle", 15*time.Second); err != nil {
				return err
			}
			return s.perform(ctx, j)
		})
		wantBacklogOnTime(s, bottleneck{slots, nil, nodeWith(slots, resume, s.batchesOf(5), scheduler.WithLabel("zone", "a"))}, func() { flood(s) })
	})
}

func TestOrder_BacklogKeepsThreeQuartersOfRateAgainstCostlyRuns(t *testing.T) {
	runShop(t, func(_ *testing.T, s *shop) {
		wantBacklogOnTime(s, rateLimited, func() { s.add(notify, 100, floodJob, scheduler.InQueue("ledger"), high, scheduler.Cost(6)) })
	})
}

// The flood can run anywhere, and a quarter of all slots is more than the backlog's worker has.
func TestLongOrder_BacklogKeepsItsOnlyWorker(t *testing.T) {
	runCases(t, map[string]int{"one slot": 1, "four slots": 4}, func(_ *testing.T, s *shop, width int) {
		b := bottleneck{width, runOptions{scheduler.Requires("printer")}, func(s *shop) {
			s.open(2 * slots)
			s.connect(width, scheduler.WithLabel("printer", "yes"))
		}}
		wantBacklogOnTime(s, b, func() { s.add(notify, 40, endlessJob, high) })
	})
}

// Each of four tenants gets a quarter of the slots, which its flood must not take entirely.
func TestLongOrder_BacklogKeepsThreeQuartersOfItsTenantsShare(t *testing.T) {
	runShop(t, func(_ *testing.T, s *shop) {
		acme := scheduler.ForTenant("acme")
		b := bottleneck{4, runOptions{acme}, func(s *shop) {
			s.open(16)
			for _, tenant := range []string{"elm", "fir", "oak"} {
				s.add(render, 200, job{Takes: bulkTime}, scheduler.ForTenant(tenant), scheduler.In(time.Second))
			}
		}}
		wantBacklogOnTime(s, b, func() { s.add(notify, 200, floodJob, acme, high) })
	})
}

// A worker holds more batched runs than it has slots, which must not enlarge the quarter.
func TestOrder_BatchedBacklogKeepsThreeQuarters(t *testing.T) {
	runShop(t, func(t *testing.T, s *shop) {
		s.open(4, s.batchesOf(5))
		s.add(batched, 600, job{Kind: "bulk", Takes: bulkTime})
		time.Sleep(aged)
		s.add(notify, 20, endlessJob, high)
		time.Sleep(aged)
		if got := len(s.started("flood")); got > 1 {
			t.Errorf("later jobs hold %d of 4 slots, want at most 1", got)
		}
	})
}

// Without the backlog's head start, these reports would fill every slot and wait forever.
func TestOrder_HandlersMayBlockOnEarlierWork(t *testing.T) {
	runShop(t, func(_ *testing.T, s *shop) {
		var last scheduler.RunID
		s.open(4, scheduler.WithFunc(flow, func(ctx context.Context, j job) error {
			for block(ctx, bulkTime) == nil {
				if r, err := s.Get(ctx, last); err == nil && r.State == scheduler.Succeeded {
					return s.perform(ctx, j)
				}
			}
			return ctx.Err()
		}))
		last = s.add(render, 20, job{Takes: bulkTime})[19]
		time.Sleep(time.Second)
		for i := range 6 {
			s.add(flow, 1, job{Kind: "report"}, scheduler.InQueue(fmt.Sprint("team-", i)))
		}
		time.Sleep(12 * bulkTime)
		s.wantStarted("report", 6)
	})
}

// The quarter limits overtaking, not work that is first by priority or that finds free slots.
func TestOrder_UrgentWorkMayFillEverySlot(t *testing.T) {
	runCases(t, map[string]func(*shop){
		"recent backlog": func(s *shop) { s.addBacklog(slots) },
		"patient backlog": func(s *shop) {
			s.addBacklog(slots, scheduler.StartWithin(24*time.Hour))
			time.Sleep(aged)
		},
		"backlog without a worker": func(s *shop) {
			s.addBacklog(1, scheduler.Requires("printer"))
			time.Sleep(aged)
		},
	}, func(_ *testing.T, s *shop, backlog func(*shop)) {
		s.open(slots)
		backlog(s)
		time.Sleep(time.Second)
		s.add(notify, slots, endlessJob, high)
		time.Sleep(bulkTime)
		s.wantStarted("flood", slots)
	})
}

func TestOrder_CriticalRunKeepsItsExtraSlot(t *testing.T) {
	runShop(t, func(_ *testing.T, s *shop) {
		s.open(slots)
		s.addBacklog(slots)
		time.Sleep(aged)
		s.add(notify, slots, endlessJob, high)
		time.Sleep(bulkTime)
		s.add(notify, 1, job{Kind: "page"}, scheduler.Priority(scheduler.Critical))
		time.Sleep(time.Second)
		s.wantStarted("page", 1)
	})
}
