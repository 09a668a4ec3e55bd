package remote_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

var (
	atAnySite = scheduler.Requires("site")

	// inspect returns the options with which it executes.
	inspect = scheduler.NewTask[int, map[string]any]("inspect")
)

// inspectingSite starts a site at which inspect has the given defaults.
func (f *hubFixture) inspectingSite(name, dir string, defaults ...scheduler.RunOption) *scheduler.Scheduler {
	return f.siteOn(name, name, dir, withInspect(defaults...))
}

func withInspect(defaults ...scheduler.RunOption) scheduler.Option {
	task := scheduler.NewTask[int, map[string]any](inspect.Name(), defaults...)
	return scheduler.WithHandler(task, func(ctx context.Context, _ int) (map[string]any, error) {
		options := scheduler.Current(ctx).Run().Options
		delete(options, "retain")
		delete(options, "retain_failed")
		time.Sleep(2 * time.Second)
		return options, nil
	})
}

func resultAtHub[Out any](f *hubFixture, run scheduler.Future[Out]) Out {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.Context(), 5*time.Minute)
	defer cancel()
	out, err := run.Wait(ctx)
	f.ok(err)
	return out
}

func TestLongSite_SuppliesUnsetOptions(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.inspectingSite("kiosk", f.TempDir(), scheduler.Timeout(3*time.Second), scheduler.TotalTimeout(time.Second))
		site := f.inspectingSite("berlin", f.TempDir(), scheduler.Timeout(time.Hour), scheduler.Retry(scheduler.Backoff{Attempts: 2}))
		check := func(want map[string]any, opts ...scheduler.RunOption) scheduler.RunID {
			f.Helper()
			run := apitest.Enqueue(f.T, f.hub, inspect, 0, append(opts, atBerlin)...)
			apitest.WantEqual(f.T, "options", resultAtHub(f, run), want)
			return run.ID()
		}
		id := check(map[string]any{"timeout": "1h0m0s", "attempts": 2.0})

		// The caller's values apply even if they equal the hub's or the built-in ones.
		check(map[string]any{"timeout": "3s", "attempts": 2.0}, scheduler.Timeout(3*time.Second))
		check(map[string]any{"timeout": "1h0m0s"}, scheduler.Retry(scheduler.Backoff{}))

		again, err := f.hub.RunAgain(f.Context(), id, scheduler.Timeout(3*time.Second))
		f.ok(err)
		time.Sleep(time.Second)
		options := apitest.Get(f.T, site, again).Options
		apitest.WantEqual(f.T, "run again", []any{options["timeout"], options["attempts"]}, []any{"3s", 2.0})
	})
}

func TestLongSite_HubShowsOptions(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.inspectingSite("berlin", f.TempDir(), scheduler.Timeout(time.Hour))
		run := apitest.Enqueue(f.T, f.hub, inspect, 0, atBerlin)
		want := resultAtHub(f, run)
		want["requires"] = map[string]any{"site": []any{"berlin"}} // only the hub routes by it
		apitest.WantEqual(f.T, "options", apitest.Get(f.T, f.hub, run.ID()).Options, want)
	})
}

func TestLongSite_EditLeavesOthersAlone(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		dir := f.TempDir()
		apitest.Shutdown(f.T, f.inspectingSite("kiosk", dir))
		f.inspectingSite("berlin", f.TempDir())
		f.inspectingSite("kiosk", dir, scheduler.InQueue("slow"), scheduler.Timeout(3*time.Second))
		time.Sleep(2 * time.Minute)

		run := apitest.Enqueue(f.T, f.hub, scheduler.Broadcast(inspect, scheduler.FailIfLost), 0, atAnySite)
		apitest.WantEqual(f.T, "shards", resultAtHub(f, run), []scheduler.ShardResult[map[string]any]{
			{Worker: "berlin", Value: map[string]any{}}, {Worker: "kiosk", Value: map[string]any{"timeout": "3s"}},
		})
		apitest.WantEqual(f.T, "queue", apitest.Get(f.T, f.hub, run.ID()).Queue, scheduler.DefaultQueue)
	})
}

func TestLongSite_FirstSiteDoesNotGovernWaitingRuns(t *testing.T) {
	for name, option := range map[string]scheduler.RunOption{
		"total_timeout": scheduler.TotalTimeout(3 * time.Second), "expire_after": scheduler.ExpireAfter(3 * time.Second),
		"uses": scheduler.Uses("gpu", 1), "requires": scheduler.Requires("printer"), "at_most_once": scheduler.AtMostOnce(),
	} {
		t.Run(name, func(t *testing.T) {
			withHub(t, func(f *hubFixture) {
				f.inspectingSite("kiosk", f.TempDir(), option)
				f.inspectingSite("berlin", f.TempDir())
				f.cut("berlin")
				time.Sleep(2 * reconnectTime)
				run := apitest.Enqueue(f.T, f.hub, inspect, 0, atBerlin)
				time.Sleep(time.Minute)
				f.heal("berlin")
				apitest.WantEqual(f.T, "options", resultAtHub(f, run), map[string]any{})
			})
		})
	}
}

func TestLongSite_ExpiryIncludesTimeAtHub(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.inspectingSite("kiosk", f.TempDir())
		f.inspectingSite("berlin", f.TempDir(), scheduler.ExpireAfter(time.Minute))
		f.cut("berlin")
		time.Sleep(2 * reconnectTime)
		stale := apitest.Enqueue(f.T, f.hub, inspect, 0, atBerlin)
		delayed := apitest.Enqueue(f.T, f.hub, inspect, 0, atBerlin, scheduler.In(2*time.Minute))
		time.Sleep(2 * time.Minute)
		f.heal("berlin")
		resultAtHub(f, delayed)
		f.want(stale.ID(), scheduler.Expired)
	})
}

func TestLongSite_SchedulesAndStepsNameSite(t *testing.T) {
	const fields = "task: inspect, input: 0, requires: {site: berlin}, heartbeat_timeout: none"
	file := filepath.Join(t.TempDir(), "schedules.yaml")
	text := "schedules:\n- {id: file, every: 5m, " + fields + "}\n- {id: steps, every: 5m, steps: [{name: a, " + fields + "}]}\n"
	apitest.NoError(t, os.WriteFile(file, []byte(text), 0o600))

	for name, declaration := range map[string]scheduler.Option{
		"only at sites": scheduler.WithTasks("inspect"), "also at the hub": withInspect(scheduler.Timeout(time.Second)),
	} {
		t.Run(name, func(t *testing.T) {
			withHub(t, func(f *hubFixture) {
				f.inspectingSite("kiosk", f.TempDir(), scheduler.Timeout(time.Second))
				site := f.inspectingSite("berlin", f.TempDir(), scheduler.Timeout(time.Hour), scheduler.HeartbeatTimeout(time.Minute))
				call := inspect.With(0, atBerlin, scheduler.HeartbeatTimeout(0))
				f.ok(f.hub.Schedule(f.Context(), "go", scheduler.Every(5*time.Minute), call))
				time.Sleep(6 * time.Minute)

				runs := apitest.Collect(f.T, site.Runs(f.Context(), scheduler.RunFilter{}))
				apitest.WantEqual(f.T, "runs", len(runs), 3)
				for _, r := range runs {
					apitest.WantEqual(f.T, "options", string(f.want(r.ID, scheduler.Succeeded).Result), `{"timeout":"1h0m0s"}`)
				}
			}, declaration, scheduler.WithScheduleFile(file))
		})
	}
}

func TestLongSite_NameMatchesOnlyTheSite(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.want(f.ship(0), scheduler.Succeeded) // still an ordinary label
		f.site("berlin")
		f.cut("berlin")
		time.Sleep(2 * reconnectTime)
		id := f.ship(0)
		f.want(id, scheduler.Ready)
		f.heal("berlin")
		apitest.WantEqual(f.T, "worker", f.want(id, scheduler.Succeeded).Worker, "berlin")
	}, scheduler.WithLabel("site", "berlin"), scheduler.WithHandler(ship, func(context.Context, time.Duration) (string, error) { return "hub", nil }))
}

func TestLongSite_SpreadsBacklogByFreeSlots(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		berlin := f.site("berlin", scheduler.WithConcurrency(2))
		f.site("paris", scheduler.WithConcurrency(6))
		f.cut("berlin")
		f.cut("paris")
		time.Sleep(2 * reconnectTime)
		var ids []scheduler.RunID
		for range 24 {
			ids = append(ids, f.ship(2*time.Minute, atAnySite))
		}
		f.heal("berlin")
		f.heal("paris")
		time.Sleep(10 * time.Minute)
		bySite := make(map[string]int)
		for _, id := range ids {
			bySite[f.want(id, scheduler.Succeeded).Worker]++
		}
		apitest.WantEqual(f.T, "runs", bySite, map[string]int{"berlin": 6, "paris": 18})

		for range 10 {
			f.ship(time.Minute, scheduler.AtMostOnce())
		}
		apitest.WantEqual(f.T, "queued runs that name the site", apitest.Live(f.T, berlin), 10)
		time.Sleep(5 * time.Minute)
	})
}

func TestLongSite_WaitingCopiesTakeNoSlot(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.site("berlin", scheduler.WithConcurrency(1))
		f.site("paris", scheduler.WithConcurrency(1))
		for range 4 {
			f.ship(time.Hour, atAnySite, scheduler.Timeout(time.Second), apitest.ExactBackoff(time.Hour, 2))
		}
		id := f.ship(0, atAnySite)
		time.Sleep(reconnectTime)
		f.want(id, scheduler.Succeeded)
	})
}

func TestLongSite_Broadcast(t *testing.T) {
	type shards = []scheduler.ShardResult[string]
	withHub(t, func(f *hubFixture) {
		broadcast := func(policy scheduler.BroadcastPolicy, opts ...scheduler.RunOption) scheduler.Future[shards] {
			opts = append([]scheduler.RunOption{atAnySite, scheduler.Uses("gpu", 1)}, opts...)
			return apitest.Enqueue(f.T, f.hub, scheduler.Broadcast(ship, policy), 0, opts...)
		}
		both := shards{{Worker: "berlin", Value: "berlin"}, {Worker: "paris", Value: "paris"}}
		lost := scheduler.ShardResult[string]{Worker: "paris", Lost: true}

		early := broadcast(scheduler.FailIfLost)
		f.site("kiosk")
		f.site("berlin", scheduler.WithResource("gpu", 1))
		apitest.WantEqual(f.T, "before any site", resultAtHub(f, early), both[:1])

		f.site("paris", scheduler.WithResource("gpu", 1))
		f.cut("paris")
		time.Sleep(2 * reconnectTime)
		expiry := scheduler.ExpireAfter(time.Minute)
		waiting, failing := broadcast(scheduler.FailIfLost), broadcast(scheduler.FailIfLost, expiry)
		apitest.WantEqual(f.T, "skipped", resultAtHub(f, broadcast(scheduler.SkipIfLost, expiry)), shards{both[0], lost})
		apitest.WantEqual(f.T, "reassigned", resultAtHub(f, broadcast(scheduler.ReassignIfLost, expiry)), shards{both[0], both[0]})
		f.want(failing.ID(), scheduler.Failed)

		f.heal("paris")
		apitest.WantEqual(f.T, "after the outage", resultAtHub(f, waiting), both)
		f.ok(f.hub.RetryNow(f.Context(), failing.ID()))
		apitest.WantEqual(f.T, "retried", resultAtHub(f, failing), both)
		f.wantStarts(apitest.Steps(f.T, f.hub, failing.ID())["shard 0 on berlin"].ID, 1)

		f.cut("paris")
		time.Sleep(2 * reconnectTime)
		orphan := broadcast(scheduler.SkipIfLost, scheduler.Requires("site", "paris"))
		time.Sleep(time.Second)
		f.ok(f.hub.RemoveSite(f.Context(), "paris"))
		apitest.WantEqual(f.T, "removed", resultAtHub(f, orphan), shards{lost})
	}, scheduler.WithTasks("ship"))
}

func TestSite_RoutingAtLevel5(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.site("berlin")
		f.want(f.ship(0), scheduler.Succeeded)
		f.wantRefusal("Broadcast", apitest.ErrOf(scheduler.Broadcast(ship, scheduler.FailIfLost).Enqueue(f.Context(), f.hub, 0, atBerlin)))
	}, apitest.WithMaxLevel(store.Level5))
}
