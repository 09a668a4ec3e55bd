package order_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var urgentJob = job{Kind: "urgent", Takes: time.Second}

func TestLongOvertaking_LatecomerGetsNextSlot(t *testing.T) {
	bottlenecks := maps.Clone(wideBottlenecks)
	bottlenecks["Rate"] = rateLimited
	bottlenecks["four slots"] = bottleneck{4, nil, nodeWith(4)}
	bottlenecks["beside idle tenants"] = bottleneck{slots, nil, func(s *shop) {
		s.open(slots)
		for i := range 10 {
			s.add(render, 1, job{}, scheduler.ForTenant(fmt.Sprint("idle-", i)))
		}
	}}
	bottlenecks["beside light tenants"] = bottleneck{slots, nil, func(s *shop) {
		s.open(slots + 3)
		for i := range 3 {
			s.add(render, 1, endlessJob, scheduler.ForTenant(fmt.Sprint("light-", i)))
		}
	}}
	for name, b := range bottlenecks {
		t.Run(name, func(t *testing.T) {
			runCases(t, latecomers, func(_ *testing.T, s *shop, arrive latecomer) {
				b.open(s)
				arrive(s, urgentJob, b.opts)
				time.Sleep(time.Second)
				s.addBacklog(b.width, b.opts...)
				time.Sleep(aged + bulkTime)
				s.wantStarted("urgent", 1)
				s.wantInOrder("bulk")
			})
		})
	}
}

func TestLongOvertaking_RequestGetsNextSlot(t *testing.T) {
	runCases(t, map[string]func(*shop){
		"same task":     func(s *shop) { s.add(render, 1, urgentJob, high) },
		"other queue":   func(s *shop) { s.add(render, 1, urgentJob, scheduler.InQueue("alerts")) },
		"serial queue":  func(s *shop) { s.add(notify, 1, urgentJob, scheduler.InQueue("serial")) },
		"ordered queue": func(s *shop) { s.add(notify, 1, urgentJob, scheduler.InQueue("ordered"), scheduler.Key("acme")) },
		"AtMostOnce":    func(s *shop) { s.add(notify, 1, urgentJob, high, scheduler.AtMostOnce()) },
		"Debounce":      func(s *shop) { s.add(notify, 1, urgentJob, high, scheduler.Debounce("acme", time.Second)) },
		"StartWithin":   func(s *shop) { s.add(notify, 1, urgentJob, high, scheduler.StartWithin(time.Second)) },
		"Reschedule":    func(s *shop) { apitest.NoError(s.t, s.Reschedule(s.t.Context(), s.add(render, 1, urgentJob)[0], high)) },
		"RunNow":        func(s *shop) { apitest.NoError(s.t, apitest.ErrOf(s.RunNow(s.t.Context(), "yearly"))) },
	}, func(_ *testing.T, s *shop, request func(*shop)) {
		s.open(slots, scheduler.WithSchedule("yearly", scheduler.Every(apitest.Year), notify.With(urgentJob)),
			scheduler.WithQueue("serial", scheduler.Queue{Limit: 1}), scheduler.WithQueue("ordered", scheduler.Queue{Ordered: true}))
		s.addBacklog(slots)
		time.Sleep(aged)
		for i := range 5 { // more than the quarter, so each must return its slot
			request(s)
			time.Sleep(bulkTime + 3*time.Second)
			s.wantStarted("urgent", i+1)
		}
	})
}

func TestOvertaking_EveryTickRuns(t *testing.T) {
	runShop(t, func(_ *testing.T, s *shop) {
		s.open(slots, scheduler.WithSchedule("probe", scheduler.Cron("* * * * *"), notify.With(urgentJob)))
		s.addBacklog(slots)
		time.Sleep(4*time.Minute + bulkTime)
		s.wantStarted("urgent", 4)
	})
}

func TestOvertaking_StartedWorkflowContinues(t *testing.T) {
	approved := scheduler.NewSignal[bool]("approved")
	runCases(t, map[string]func(*shop, scheduler.RunID) error{
		"step":         func(s *shop, id scheduler.RunID) error { return approved.Send(s.t.Context(), s.Scheduler, id, true) },
		"compensation": func(s *shop, id scheduler.RunID) error { return s.Cancel(s.t.Context(), id) },
	}, func(t *testing.T, s *shop, decide func(*shop, scheduler.RunID) error) {
		s.open(slots, scheduler.WithFunc(flow, func(ctx context.Context, j job) error {
			render.Step(ctx, "refund", j, scheduler.Undo())
			if _, err := approved.Receive(ctx, "approved").Wait(ctx); err != nil {
				return err
			}
			return apitest.ErrOf(render.Step(ctx, "ship", j).Wait(ctx))
		}))
		id := s.add(flow, 1, urgentJob)[0]
		time.Sleep(time.Second)
		s.addBacklog(slots)
		time.Sleep(aged)

		apitest.NoError(t, decide(s, id))
		time.Sleep(3 * bulkTime)
		s.wantStarted("urgent", 1)
		apitest.WantEqual(t, "finished", apitest.Get(t, s.Scheduler, id).State.Final(), true)
	})
}

// Workflows that wait in memory hold no slot, so they must not use up the quarter.
func TestOvertaking_UrgentWorkflowsDoNotBlockTheirSteps(t *testing.T) {
	runShop(t, func(_ *testing.T, s *shop) {
		s.open(slots, scheduler.WithFunc(flow, func(ctx context.Context, j job) error {
			return apitest.ErrOf(notify.Step(ctx, "notify", j, high).Wait(ctx))
		}))
		s.addBacklog(slots)
		time.Sleep(aged)
		s.add(flow, 4, urgentJob, high)
		time.Sleep(4 * bulkTime)
		s.wantStarted("urgent", 4)
	})
}

func TestLongOvertaking_TakesExactlyAQuarter(t *testing.T) {
	runCases(t, wideBottlenecks, func(t *testing.T, s *shop, b bottleneck) {
		b.open(s)
		s.addBacklog(b.width, b.opts...)
		time.Sleep(aged)
		ids := s.add(notify, slots, endlessJob, append(slices.Clip(b.opts), high)...)
		time.Sleep(3 * bulkTime)
		s.wantStarted("flood", 2)
		s.wantStarted("bulk", 10*b.width+3*(b.width-2)) // no slot was idle

		apitest.NoError(t, s.Cancel(t.Context(), ids[0]))
		time.Sleep(3 * bulkTime)
		s.wantStarted("flood", 3)
		s.wantInOrder("flood")
	})
}

// A worker holds many more quick jobs than it has slots.
func TestLongOvertaking_TakesAQuarterBesidePrefetchedRuns(t *testing.T) {
	runCases(t, map[string]func(*shop){
		"node": nodeWith(slots),
		"remote worker": func(s *shop) {
			s.open(0)
			s.connect(slots)
		},
	}, func(_ *testing.T, s *shop, open func(*shop)) {
		open(s)
		s.add(render, 4000, job{Kind: "bulk", Takes: time.Millisecond})
		time.Sleep(50 * time.Millisecond)
		s.add(notify, 20, endlessJob, scheduler.InQueue("exports"))
		time.Sleep(300 * time.Millisecond)
		s.wantStarted("flood", 2)
	})
}

func TestOvertaking_LeavesNoSlotEmpty(t *testing.T) {
	runShop(t, func(t *testing.T, s *shop) {
		s.open(slots)
		s.addBacklog(slots, scheduler.InQueue("newsletter"))
		time.Sleep(aged)
		s.add(notify, slots, endlessJob, high)
		time.Sleep(bulkTime)
		s.wantStarted("flood", 2)

		apitest.NoError(t, s.SetQueue(t.Context(), "newsletter", scheduler.Queue{Limit: 3}))
		time.Sleep(bulkTime)
		s.wantStarted("flood", slots-3)
	})
}

func TestOvertaking_PrefersPriorityThenSmallestLine(t *testing.T) {
	runShop(t, func(_ *testing.T, s *shop) {
		s.open(slots)
		s.addBacklog(slots)
		time.Sleep(time.Second)
		s.add(notify, 1, endlessJob, scheduler.InQueue("exports"))
		s.add(notify, 50, floodJob, scheduler.InQueue("exports"))
		time.Sleep(aged)

		s.add(notify, 1, job{Kind: "urgent", N: 2, Takes: time.Second}, scheduler.InQueue("alerts"))
		s.add(notify, 1, job{Kind: "urgent", N: 1, Takes: time.Second}, high)
		time.Sleep(bulkTime)
		s.wantStarted("urgent", 2)
		s.wantInOrder("urgent")
	})
}

func TestLongOvertaking_Batches(t *testing.T) {
	type tasks struct {
		bulk, urgent scheduler.Task[job, scheduler.None]
	}
	runCases(t, map[string]tasks{
		"batched backlog": {batched, notify},
		"batched request": {render, batched},
		"both":            {batched, batched},
	}, func(_ *testing.T, s *shop, c tasks) {
		s.open(slots, s.batchesOf(4))
		s.add(c.bulk, 1000, job{Kind: "bulk", Takes: bulkTime})
		time.Sleep(aged)
		s.add(c.urgent, 2, urgentJob, high)
		time.Sleep(3 * bulkTime) // a batch collects its runs, and then waits for a slot again
		s.wantStarted("urgent", 2)
	})
}

func TestLongOvertaking_QuarterSurvivesLeaderCrash(t *testing.T) {
	s := new(shop)
	apitest.RunSimCluster(t, func(id string) options {
		if id == "worker" {
			return s.worker(slots)
		}
		return nil
	}, func(w *apitest.SimCluster) {
		s.t, s.Scheduler = w.T, w.AddObserver("worker")
		s.addBacklog(slots)
		time.Sleep(aged)
		ids := s.add(notify, slots, endlessJob, high)
		time.Sleep(bulkTime)
		s.wantStarted("flood", 2)

		w.Kill(w.Leader())
		s.add(notify, 1, urgentJob, high, scheduler.InQueue("alerts"))
		time.Sleep(4 * bulkTime)
		s.wantStarted("flood", 2)
		s.wantStarted("urgent", 0)

		apitest.NoError(w.T, s.Cancel(w.T.Context(), ids[0]))
		time.Sleep(2 * bulkTime)
		s.wantStarted("urgent", 1)
		s.wantStarted("flood", 3)
		s.wantInOrder("bulk")
		w.Stop("worker") // while a quorum can take its reports
	})
}

func TestLongOvertaking_LinesSurviveRestart(t *testing.T) {
	runCases(t, latecomers, func(t *testing.T, s *shop, arrive latecomer) {
		dir := scheduler.WithDataDir(t.TempDir())
		s.open(slots, dir, apitest.TinyRunCache)
		arrive(s, urgentJob, nil)
		time.Sleep(time.Second)
		s.addBacklog(slots)
		time.Sleep(aged)
		apitest.Shutdown(t, s.Scheduler)
		s.wantStarted("urgent", 0)

		s.open(slots, dir, apitest.TinyRunCache)
		time.Sleep(2 * bulkTime)
		s.wantStarted("urgent", 1)
	})
}

func TestRetryNow_DueRunKeepsItsPlace(t *testing.T) {
	runShop(t, func(t *testing.T, s *shop) {
		s.open(1)
		ids := s.add(render, 5, job{Kind: "bulk", Takes: bulkTime})
		time.Sleep(time.Second)
		apitest.NoError(t, s.RetryNow(t.Context(), ids[2]))
		time.Sleep(5 * bulkTime)
		s.wantStarted("bulk", 5)
		s.wantInOrder("bulk")
	})
}

func TestLongWithoutOvertaking_LatecomerWaits(t *testing.T) {
	runCases(t, latecomers, func(_ *testing.T, s *shop, arrive latecomer) {
		wantOldestFirst(s, bottleneck{slots, nil, nodeWith(slots, scheduler.WithoutOvertaking())}, arrive)
	})
}
