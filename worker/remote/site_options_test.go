package remote_test

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// siteOptions checks, for each run option, that it has its usual meaning through a site
// or is refused by name. The site has one GPU.
var siteOptions = map[string]func(f *hubFixture, site *scheduler.Scheduler){
	"Preemptible":    refusedForSites("Preemptible", scheduler.Preemptible()),
	"PauseOnFailure": refusedForSites("PauseOnFailure", scheduler.PauseOnFailure(time.Hour)),

	"Exclusive":   copiedToSite(scheduler.Exclusive()),
	"ForTenant":   copiedToSite(scheduler.ForTenant("acme")),
	"Meta":        copiedToSite(scheduler.Meta("k", "v")),
	"Priority":    copiedToSite(scheduler.Priority(scheduler.High)),
	"SharedTrace": copiedToSite(scheduler.SharedTrace()),
	"StartWithin": copiedToSite(scheduler.StartWithin(time.Minute)),
	"StrictRetry": copiedToSite(scheduler.StrictRetry()),

	"InQueue": serialAtSite(scheduler.InQueue("single")),
	"Key":     serialAtSite(scheduler.InQueue("keyed"), scheduler.Key("k")),
	"Cost":    serialAtSite(scheduler.InQueue("rated"), scheduler.Cost(5)),
	"Uses":    serialAtSite(scheduler.Uses("gpu", 1)),

	"In":               delayedAtHub(scheduler.In(5 * time.Second)),
	"Debounce":         delayedAtHub(scheduler.Debounce("k", 5*time.Second)),
	"DebounceMaxDelay": delayedAtHub(scheduler.Debounce("k", 5*time.Second), scheduler.DebounceMaxDelay(6*time.Second)),
	"At": func(f *hubFixture, site *scheduler.Scheduler) {
		delayedAtHub(scheduler.At(time.Now().Add(5*time.Second)))(f, site)
	},

	"Unique":          uniqueAtHub(5*time.Second, scheduler.Unique("k")),
	"UniqueFor":       uniqueAtHub(0, scheduler.Unique("k"), scheduler.UniqueFor(5*time.Second)),
	"UniquePerTenant": uniqueAtHub(5*time.Second, scheduler.Unique("k"), scheduler.UniquePerTenant(), scheduler.ForTenant("acme")),

	"Timeout":          failsAtSite(1, false, scheduler.Timeout(time.Second), apitest.ExactBackoff(time.Second, 1)),
	"HeartbeatTimeout": failsAtSite(1, false, scheduler.HeartbeatTimeout(2*time.Second), apitest.ExactBackoff(time.Second, 1)),
	"Retry":            failsAtSite(3, false, scheduler.Timeout(time.Second), apitest.ExactBackoff(time.Second, 3)),
	"TotalTimeout":     failsAtSite(1, false, scheduler.TotalTimeout(5*time.Second)),
	"AtMostOnce":       failsAtSite(1, true, scheduler.Timeout(time.Second), scheduler.AtMostOnce()),

	"Retain":       retainedAtHub(scheduler.Retain(time.Hour)),
	"RetainFailed": retainedAtHub(scheduler.RetainFailed(time.Hour), scheduler.TotalTimeout(time.Second)),

	"ExpireAfter": func(f *hubFixture, _ *scheduler.Scheduler) {
		started := f.ship(10*time.Second, scheduler.ExpireAfter(5*time.Second))
		f.cut("berlin")
		undelivered := f.ship(0, scheduler.ExpireAfter(5*time.Second))
		time.Sleep(reconnectTime)
		f.heal("berlin")
		f.want(started, scheduler.Succeeded)
		f.want(undelivered, scheduler.Expired)
		f.wantStarts(undelivered, 0)
	},
	"FromTask": func(f *hubFixture, _ *scheduler.Scheduler) { // only ChangeRuns takes it
		_, err := ship.Enqueue(f.Context(), f.hub, 0, atBerlin, scheduler.FromTask("timeout"))
		apitest.WantErr(f.T, "Enqueue", err, scheduler.ErrInvalid)
	},
	"Expect": func(f *hubFixture, _ *scheduler.Scheduler) { // only a task takes it, and its runs are delegated as usual
		objective := scheduler.Expect(scheduler.Objective{Within: time.Minute})
		_, err := ship.Enqueue(f.Context(), f.hub, 0, atBerlin, objective)
		apitest.WantErr(f.T, "Enqueue", err, scheduler.ErrInvalid)

		id := apitest.Enqueue(f.T, f.hub, scheduler.NewTask[time.Duration, string](ship.Name(), objective), 0, atBerlin).ID()
		time.Sleep(time.Second)
		f.want(id, scheduler.Succeeded)
	},
	"Requires": func(f *hubFixture, _ *scheduler.Scheduler) {
		f.want(f.ship(0, scheduler.Requires("site", "berlin", "paris")), scheduler.Succeeded)
		f.want(f.ship(0, scheduler.Requires("arch")), scheduler.Ready)
	},
	"WithID": func(f *hubFixture, _ *scheduler.Scheduler) { // a reused ID must not get the old copy's outcome
		id := scheduler.NewRunID()
		for range 3 {
			f.want(f.ship(0, scheduler.WithID(id)), scheduler.Succeeded)
			f.ok(f.hub.DeleteRun(f.Context(), id))
		}
		f.wantStarts(id, 3)
	},
}

func TestSite_EveryRunOptionIsClassified(t *testing.T) {
	files, err := filepath.Glob("../../*.go")
	apitest.NoError(t, err)
	declaration := regexp.MustCompile(`(?m)^func ([A-Z]\w*).*\) RunOption \{`)
	var names []string
	for _, file := range files {
		source, err := os.ReadFile(file)
		apitest.NoError(t, err)
		for _, match := range declaration.FindAllSubmatch(source, -1) {
			names = append(names, string(match[1]))
		}
	}
	slices.Sort(names)
	apitest.WantEqual(t, "siteOptions", slices.Sorted(maps.Keys(siteOptions)), names)
}

func TestLongSite_RunOptions(t *testing.T) {
	for name, check := range siteOptions {
		t.Run(name, func(t *testing.T) {
			withHub(t, func(f *hubFixture) { check(f, f.site("berlin", scheduler.WithResource("gpu", 1))) },
				scheduler.WithQueue("single", scheduler.Queue{Limit: 1}),
				scheduler.WithQueue("keyed", scheduler.Queue{KeyLimit: 1}),
				scheduler.WithQueue("rated", scheduler.Queue{Rate: scheduler.Rate{N: 1, Per: time.Second, Burst: 5}}))
		})
	}
}

func TestSite_RefusesWhatWouldStayAtTheSite(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		early := f.ship(0, scheduler.Preemptible())
		f.site("berlin")
		if run := f.want(early, scheduler.Failed); !strings.Contains(run.Error, "Preemptible") {
			f.Errorf("got error %q, want the option's name", run.Error)
		}

		ctx, cancel := context.WithTimeout(f.Context(), 5*time.Second)
		defer cancel()
		id := f.ship(10 * time.Second)
		f.wantRefusal("PauseRun", f.hub.PauseRun(ctx, id))
		f.wantRefusal("signal", scheduler.NewSignal[int]("go").Send(ctx, f.hub, id, 1))
		f.wantRefusal("update", apitest.ErrOf(scheduler.NewUpdate[int, int]("set").Call(ctx, f.hub, id, 1)))
		var err error
		for _, err = range scheduler.Watch[int](ctx, f.hub, id) {
			break
		}
		f.wantRefusal("Watch", err)
		for _, err = range scheduler.NewStream[int]("items").Read(ctx, f.hub, id, 0) {
			break
		}
		f.wantRefusal("stream", err)
	}, scheduler.WithTasks("ship"))
}

func TestSite_FutureOfHubFailsWithoutRetries(t *testing.T) {
	join := scheduler.NewJob[scheduler.Future[scheduler.None]]("join", atBerlin)
	withHub(t, func(f *hubFixture) {
		f.site("berlin", scheduler.WithFunc(join, func(ctx context.Context, in scheduler.Future[scheduler.None]) error {
			return apitest.ErrOf(in.Wait(ctx))
		}))
		if run := f.want(f.retryFlow(0), scheduler.Failed); !strings.Contains(run.Error, "Future") {
			f.Errorf("got error %q, want one that names Future", run.Error)
		}
	}, withNoEffect, scheduler.WithFunc(hubFlow, func(ctx context.Context, _ int) error {
		return apitest.ErrOf(join.Step(ctx, "join", noEffect.Step(ctx, "local", 0)).Wait(ctx))
	}))
}

func (f *hubFixture) wantRefusal(name string, err error) {
	f.Helper()
	if !errors.Is(err, scheduler.ErrInvalid) || !strings.Contains(err.Error(), name) {
		f.Errorf("got %v, want ErrInvalid that names %s", err, name)
	}
}

func refusedForSites(name string, opt scheduler.RunOption) func(*hubFixture, *scheduler.Scheduler) {
	return func(f *hubFixture, _ *scheduler.Scheduler) {
		f.wantRefusal(name, apitest.ErrOf(ship.Enqueue(f.Context(), f.hub, 0, atBerlin, opt)))
		f.wantRefusal(name, f.hub.Schedule(f.Context(), "s", scheduler.Every(time.Hour), ship.With(0, atBerlin, opt)))
	}
}

// copiedToSite checks that the copy has the option just as the site's own run would.
func copiedToSite(opt scheduler.RunOption) func(*hubFixture, *scheduler.Scheduler) {
	return func(f *hubFixture, site *scheduler.Scheduler) {
		const retention = 35 * 24 * time.Hour
		own := apitest.Enqueue(f.T, site, ship, 0, opt, scheduler.Retain(retention), scheduler.RetainFailed(retention))
		settings := func(id scheduler.RunID) []any {
			r := apitest.Get(f.T, site, id)
			return []any{r.Options, r.Tenant, r.Meta, r.Priority}
		}
		apitest.WantEqual(f.T, "settings", settings(f.ship(0, opt)), settings(own.ID()))
	}
}

func serialAtSite(opts ...scheduler.RunOption) func(*hubFixture, *scheduler.Scheduler) {
	return func(f *hubFixture, _ *scheduler.Scheduler) {
		first, second := f.ship(5*time.Second, opts...), f.ship(0, opts...)
		f.wantStarts(first, 1)
		f.wantStarts(second, 0)
		time.Sleep(5 * time.Second)
		f.want(second, scheduler.Succeeded)
	}
}

func delayedAtHub(opts ...scheduler.RunOption) func(*hubFixture, *scheduler.Scheduler) {
	return func(f *hubFixture, _ *scheduler.Scheduler) {
		id := f.ship(0, opts...)
		time.Sleep(4*time.Second - time.Millisecond)
		f.wantStarts(id, 0)
		time.Sleep(time.Second)
		f.want(id, scheduler.Succeeded)
	}
}

func uniqueAtHub(d time.Duration, opts ...scheduler.RunOption) func(*hubFixture, *scheduler.Scheduler) {
	return func(f *hubFixture, _ *scheduler.Scheduler) {
		f.ship(d, opts...)
		apitest.WantErr(f.T, "duplicate", apitest.ErrOf(ship.Enqueue(f.Context(), f.hub, 0, opts...)), scheduler.ErrConflict)
		time.Sleep(5 * time.Second)
		f.want(f.ship(0, opts...), scheduler.Succeeded)
	}
}

func failsAtSite(starts int, unknown bool, opts ...scheduler.RunOption) func(*hubFixture, *scheduler.Scheduler) {
	return func(f *hubFixture, site *scheduler.Scheduler) {
		id := f.ship(time.Hour, opts...)
		time.Sleep(10 * time.Second)
		run := f.want(id, scheduler.Failed)
		apitest.WantEqual(f.T, "error", run.Error, apitest.Get(f.T, site, id).Error)
		apitest.WantEqual(f.T, "unknown", run.OutcomeUnknown, unknown)
		f.wantStarts(id, starts)
	}
}

func retainedAtHub(opts ...scheduler.RunOption) func(*hubFixture, *scheduler.Scheduler) {
	return func(f *hubFixture, site *scheduler.Scheduler) {
		id := f.ship(2*time.Second, opts...)
		time.Sleep(3 * time.Hour)
		apitest.WantErr(f.T, "at the hub", apitest.ErrOf(f.hub.Get(f.Context(), id)), scheduler.ErrNotFound)
		f.ok(apitest.ErrOf(site.Get(f.Context(), id)))
	}
}
