package schedules_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

func TestLongCatchUp_DeployedPolicyDecides(t *testing.T) {
	none, lastTwo := scheduler.CatchUp{Policy: scheduler.CatchUpNone}, scheduler.CatchUp{Policy: scheduler.CatchUpAll, MaxCount: 2}
	moved := func(policy scheduler.CatchUp) scheduler.Option {
		return scheduler.WithSchedule("settle", scheduler.Cron("0 9 * * *"), settlement.With("1s"), policy)
	}
	all, three := settles("0s", allTicks), []string{"10 1s", "20 1s", "30 1s"}
	for name, c := range map[string]struct {
		from, to scheduler.Option
		want     []string
	}{
		"none":              {all, settles("1s", none), nil},
		"all":               {settles("0s", none), settles("1s", allTicks), three},
		"count":             {all, settles("1s", lastTwo), three[1:]},
		"expiry":            {all, settles("1s", allTicks, scheduler.ExpireAfter(8*time.Minute)), three[2:]},
		"file":              {all, settlesFromFile("task: settlement, input: 1s, catch_up: none"), nil},
		"trigger and none":  {all, moved(none), nil},
		"trigger and count": {settles("0s"), moved(lastTwo), three[1:]},
	} {
		for _, level := range []uint16{store.Level8, store.Level9} {
			install(t, fmt.Sprint(name, " from level ", level), func(_ *testing.T, in *installation) {
				in.release(c.from, apitest.WithMaxLevel(level))
				in.stop()
				in.until(35)
				in.release(c.to)
				in.until(36)
				in.wantDone(c.want...)
			})
		}
	}
}

func TestLongCatchUp_DeployedPolicyDecidesInCluster(t *testing.T) {
	for _, expr := range []string{"* * * * *", "0 9 * * *"} {
		t.Run(expr, func(t *testing.T) {
			in := new(installation)
			declared := scheduler.WithSchedule("settle", scheduler.Cron("* * * * *"), settlement.With("0s"), allTicks)
			options := func(string) []scheduler.Option {
				return []scheduler.Option{declared, scheduler.WithFunc(settlement, in.settle)}
			}
			apitest.RunSimCluster(t, options, func(w *apitest.SimCluster) {
				in.t = w.T
				for _, id := range w.IDs {
					w.Kill(id)
				}
				in.until(5)

				declared = scheduler.WithSchedule("settle", scheduler.Cron(expr), settlement.With("0s"), scheduler.CatchUp{Policy: scheduler.CatchUpAll, MaxCount: 2})
				started := make(chan error)
				for _, id := range w.IDs {
					s, ctx := w.NewNode(id, cluster.Config{Peers: w.Peers()}), w.Timeout(time.Minute)
					go func() { started <- s.Start(ctx) }()
				}
				for range w.IDs {
					apitest.NoError(w.T, <-started)
				}
				time.Sleep(20 * time.Second)
				in.wantDone("4 0s", "5 0s")
			})
		})
	}
}

func TestLongCatchUp_TakesNewPace(t *testing.T) {
	paced := func(d time.Duration) scheduler.CatchUp {
		return scheduler.CatchUp{Policy: scheduler.CatchUpAll, Pace: d}
	}
	for name, c := range map[string]struct {
		to   scheduler.CatchUp
		want []string
	}{
		"lowered":        {paced(time.Second), []string{"10 0s", "20 0s", "30 0s"}},
		"removed":        {allTicks, []string{"10 0s", "20 0s", "30 0s"}},
		"raised":         {paced(time.Hour), []string{"10 0s"}},
		"another policy": {scheduler.CatchUp{}, []string{"10 0s", "20 0s"}},
	} {
		install(t, name, func(_ *testing.T, in *installation) {
			in.release(settles("0s", paced(5*time.Minute)))
			in.stop()
			in.until(31)
			in.release(settles("0s", paced(5*time.Minute)))
			in.until(32)
			in.release(settles("0s", c.to))
			in.until(39)
			in.wantDone(c.want...)
		})
	}
}

func TestLongOverlapQueue_RunsMissedTicksFirst(t *testing.T) {
	for name, when := range map[string]scheduler.Trigger{
		"cron":     tenMinutely,
		"interval": scheduler.Every(10 * time.Minute),
		"calendar": tenMinutely.With(scheduler.Except(scheduler.NamedCalendar("closed"))),
	} {
		for _, level := range []uint16{store.Level8, store.Level9} {
			install(t, fmt.Sprint(name, " at level ", level), func(t *testing.T, in *installation) {
				in.release(apitest.WithMaxLevel(level), scheduler.WithCalendar("closed", scheduler.Days("2000-05-01")),
					scheduler.WithSchedule("settle", when, settlement.With("7m"), allTicks, scheduler.Overlap(scheduler.OverlapQueue(1)), scheduler.Paused()))
				in.until(65)
				apitest.NoError(t, in.ResumeSchedule(t.Context(), "settle"))
				in.until(249)

				var want []string
				for minute := 10; minute <= 240; minute += 10 {
					want = append(want, fmt.Sprint(minute, " 7m"))
				}
				got := in.done.Take()
				if len(got) != len(want) || slices.Equal(got, want) != (level == store.Level9) {
					t.Errorf("got %q, want all ticks, in order only from level 9", got)
				}
			})
		}
	}
}
