package schedules_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

func invoiceIn(region string, opts ...scheduler.RunOption) scheduler.Task[any, scheduler.None] {
	return scheduler.NewJob[any]("invoice", append(opts, scheduler.Requires("region", region))...)
}

func idleIn(region string) scheduler.Option {
	return withIdleTask("invoice", scheduler.Requires("region", region))
}

// sampleRun starts a run of a schedule, which need not have a worker, and ends it.
func sampleRun(t *testing.T, s *scheduler.Scheduler, id string) scheduler.Run {
	t.Helper()
	run, err := s.RunNow(t.Context(), id)
	apitest.NoError(t, err)
	time.Sleep(time.Second)
	r := apitest.Get(t, s, run)
	if !r.State.Final() {
		apitest.NoError(t, s.Cancel(t.Context(), run))
	}
	return r
}

func wantRegion(t *testing.T, s *scheduler.Scheduler, id, region string) {
	t.Helper()
	apitest.WantEqual(t, "labels of "+id, fmt.Sprint(sampleRun(t, s, id).Options["requires"]), "map[region:["+region+"]]")
}

func wantTaskFinding(t *testing.T, s *scheduler.Scheduler, parts ...string) {
	t.Helper()
	got := taskOptionFindings(t, s)
	if len(got) != 1 || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(got[0], part) }) {
		t.Errorf("got findings %q, want one with %q", got, parts)
	}
}

// setOutcome sets a schedule, and returns the outcome and the kinds of its warnings.
func setOutcome(t *testing.T, s *scheduler.Scheduler, id string, call scheduler.Call) string {
	t.Helper()
	results, err := scheduler.SchedulesOf(s).SetEach(t.Context(), []scheduler.ScheduleSpec{{ID: id, When: atEight, Call: call}})
	apitest.NoError(t, err)
	words := []string{results[0].Outcome}
	for kind := range results[0].Warnings.All() {
		words = append(words, kind)
	}
	return strings.Join(words, " ")
}

func TestSchedule_StaysInItsRegion(t *testing.T) {
	taskOf := func(region string) scheduler.Task[any, scheduler.None] {
		return invoiceIn(region, scheduler.ForTenant("of-"+region))
	}
	type setter func(t *testing.T, s *scheduler.Scheduler, cron string) error
	withFields := func(fields string) setter {
		return func(t *testing.T, s *scheduler.Scheduler, cron string) error {
			return s.DefineSchedule(t.Context(), "a", 0, json.RawMessage(fmt.Sprintf(`{"cron": %q, %s}`, cron, fields)))
		}
	}
	for name, set := range map[string]setter{
		"node": func(t *testing.T, s *scheduler.Scheduler, cron string) error {
			return s.Schedule(t.Context(), "a", scheduler.Cron(cron), taskOf("eu").With(nil))
		},
		"remote": func(t *testing.T, s *scheduler.Scheduler, cron string) error {
			client, _ := remotetest.NewClient(t, s, remote.AllowSchedules())
			defer client.Close()
			return scheduler.SchedulesOf(client).Set(t.Context(), "a", scheduler.Cron(cron), taskOf("eu").With(nil))
		},
		"by name": func(t *testing.T, s *scheduler.Scheduler, cron string) error {
			return s.Schedule(t.Context(), "a", scheduler.Cron(cron), invoiceByName.With(nil))
		},
		"fields": withFields(`"task": "invoice"`),
		"steps":  withFields(`"steps": [{"name": "one", "task": "invoice"}]`),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var calls apitest.LineRecorder
				s := apitest.Start(t)
				pools := workerPools(t, s)
				start := func(region string) func() {
					return pools(scheduler.WithLabel("region", region), scheduler.WithFunc(taskOf(region), func(ctx context.Context, _ any) error {
						calls.Add("%s in %s", scheduler.Current(ctx).Run().Tenant, region)
						return nil
					}))
				}

				stop := start("eu")
				apitest.NoError(t, set(t, s, "1 0 * * *"))
				start("us")
				time.Sleep(time.Minute)
				apitest.WantLines(t, "with both regions", calls.Take(), "of-eu in eu")
				apitest.WantLines(t, "findings", taskOptionFindings(t, s))

				define(t, s, "a", string(getSchedule(t, s, "a").Definition()))
				apitest.NoError(t, set(t, s, "1 0 * * *"))
				sc := getSchedule(t, s, "a")
				if got := fmt.Sprint(sc.Inherited); sc.Version != 1 || !strings.Contains(got, "region:[eu]] tenant:of-eu") {
					t.Errorf("got version %d and inherited options %s, want version 1 and those of eu", sc.Version, got)
				}

				stop()
				apitest.NoError(t, set(t, s, "3 0 * * *"))
				define(t, s, "a", `{"timeout": "1h"}`)
				time.Sleep(2 * time.Minute)
				apitest.WantLines(t, "scaled to zero", calls.Take())
				wantTaskFinding(t, s, "no process declares", "requires.region, tenant")

				start("eu")
				apitest.WantLines(t, "scaled up", calls.Take(), "of-eu in eu")
			})
		})
	}
}

func TestSchedule_KeepsItsCallersTenant(t *testing.T) {
	for _, scheduleFirst := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithTasks("invoice"))
			start := workerPools(t, s)
			for _, tenant := range []string{"elm", "oak"} {
				handler := withIdleTask("invoice", scheduler.ForTenant(tenant))
				if !scheduleFirst {
					start(handler)
				}
				setOutcome(t, s, tenant, scheduler.NewJob[any]("invoice", scheduler.ForTenant(tenant)).With(nil))
				start(handler)
			}
			setOutcome(t, s, "shared", scheduler.NewJob[any]("invoice", maxAttempts(2)).With(nil))

			counts, err := s.DeleteSchedules(t.Context(), scheduler.ScheduleFilter{Tenants: []string{"oak"}})
			apitest.NoError(t, err)
			apitest.WantEqual(t, "deleted", counts.Changed, 1)
			apitest.WantLines(t, "found", foundIDs(t, s, scheduler.ScheduleFilter{Tenants: []string{"elm"}}), "elm")
			apitest.WantLines(t, "tenants", []string{sampleRun(t, s, "elm").Tenant, sampleRun(t, s, "shared").Tenant}, "elm", "")
		})
	}
}

func TestSchedule_FollowsADeployThatChangesLabels(t *testing.T) {
	t.Run("restart", func(t *testing.T) {
		inDeployment(t, func(t *testing.T, d *deployment) {
			d.release(idleIn("old"))
			setOutcome(t, d.Scheduler, "a", invoiceIn("old").With(nil))
			d.release(idleIn("new"))
			wantRegion(t, d.Scheduler, "a", "new")
			apitest.WantLines(t, "findings", taskOptionFindings(t, d.Scheduler))
		})
	})
	t.Run("rolling without generations", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t)
			start := workerPools(t, s)
			stop := start(idleIn("old"))
			setOutcome(t, s, "set", invoiceIn("old").With(nil))
			setOutcome(t, s, "unset", invoiceByName.With(nil))
			start(idleIn("new"))
			apitest.WantEqual(t, "by name", setOutcome(t, s, "late", invoiceByName.With(nil)), "created task_varies")
			stop()
			wantTaskFinding(t, s, "requires.region", `(2, such as "set")`)

			apitest.WantEqual(t, "outcome", setOutcome(t, s, "set", invoiceIn("new").With(nil)), "updated")
			define(t, s, "unset", `{"requires": null}`)
			apitest.WantEqual(t, "by name", setOutcome(t, s, "later", invoiceByName.With(nil)), "created")
			for _, id := range []string{"set", "unset", "late", "later"} {
				wantRegion(t, s, id, "new")
			}
			apitest.WantLines(t, "findings", taskOptionFindings(t, s))
		})
	})
}

func TestSchedule_CallerOfAnotherRelease(t *testing.T) {
	inDeployment(t, func(t *testing.T, d *deployment) {
		set := func(id string, attempts uint32, opts ...scheduler.RunOption) string {
			return setOutcome(t, d.Scheduler, id, scheduler.NewJob[any]("invoice", maxAttempts(attempts)).With(nil, opts...))
		}
		d.release(withIdleTask("invoice", maxAttempts(5)))
		set("behind", 5)
		set("ahead", 4)
		set("apart", 9)

		d.release(withIdleTask("invoice", maxAttempts(4)))
		apitest.WantEqual(t, "outcome", set("behind", 5), "unchanged")
		set("chosen", 5, maxAttempts(5))
		apitest.WantLines(t, "findings", taskOptionFindings(t, d.Scheduler))

		d.release(withIdleTask("invoice", maxAttempts(3)))
		wantTaskFinding(t, d.Scheduler, "attempts", `(1, such as "ahead")`)
		set("ahead", 4)
		for id, want := range map[string]string{"behind": "3", "ahead": "3", "apart": "9", "chosen": "5"} {
			apitest.WantEqual(t, id, fmt.Sprint(sampleRun(t, d.Scheduler, id).Options["attempts"]), want)
		}
	})
}

func TestLongSchedule_RegionsAfterAnUpgrade(t *testing.T) {
	level, regions := uint16(store.Level7), make(map[string]string)
	opts := func(id string) []scheduler.Option {
		if regions[id] == "" {
			regions[id] = fmt.Sprint("r", len(regions))
		}
		return []scheduler.Option{idleIn(regions[id]), apitest.WithMaxLevel(level)}
	}
	apitest.RunSimCluster(t, opts, func(w *apitest.SimCluster) {
		t := w.T
		for _, region := range regions { // one of them is in force, and is therefore not stored
			setOutcome(t, w.Nodes[w.Leader()], region, invoiceIn(region).With(nil))
		}
		level = store.Level8
		for _, id := range w.IDs {
			w.Stop(id)
			apitest.NoError(t, w.NewNode(id, cluster.Config{Peers: w.Peers()}).Start(w.Timeout(time.Minute)))
		}
		time.Sleep(time.Minute) // the leader raises the level

		leader, follower := w.Leader(), w.Nodes[w.Followers()[0]]
		wantTaskFinding(t, follower, "differ in requires.region", "(1, ")
		for _, region := range regions {
			setOutcome(t, follower, region, invoiceIn(region).With(nil))
		}
		apitest.WantLines(t, "findings", taskOptionFindings(t, follower))

		w.Kill(leader)
		w.Leader()
		for _, region := range regions {
			wantRegion(t, follower, region, region)
		}
	})
}

func TestSchedule_UnstartedRunsFollowTheirTask(t *testing.T) {
	const before, after = "old  map[] map[attempts:5]", "new  map[team:tax] map[attempts:1]"
	for name, c := range map[string]struct {
		level   uint16
		prepare func(context.Context, *scheduler.Scheduler, scheduler.RunID) error
		want    string
	}{
		"waiting": {level: store.Level8, want: after},
		"level 7": {level: store.Level7, want: before},
		"paused queue": {level: store.Level8, want: before, prepare: func(ctx context.Context, s *scheduler.Scheduler, _ scheduler.RunID) error {
			return s.PauseQueue(ctx, "old")
		}},
		"moved": {level: store.Level8, want: "default  map[] map[attempts:5]", prepare: func(ctx context.Context, s *scheduler.Scheduler, id scheduler.RunID) error {
			return s.Reschedule(ctx, id, scheduler.InQueue("default"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t, apitest.WithMaxLevel(c.level))
				start := workerPools(t, s)
				start(withIdleTask("invoice", scheduler.InQueue("old"), maxAttempts(5)))()
				define(t, s, "a", `{"cron": "1 * * * *", "zone": "Asia/Tokyo", "task": "invoice"}`)
				time.Sleep(2 * time.Minute)
				run := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{}))[0].ID
				if c.prepare != nil {
					apitest.NoError(t, c.prepare(t.Context(), s, run))
				}

				start(withIdleTask("invoice", scheduler.InQueue("new"), maxAttempts(1), scheduler.Meta("team", "tax")))
				r := apitest.Get(t, s, run)
				apitest.WantEqual(t, "options", placementOf(r), c.want)
				apitest.WantEqual(t, "succeeded", r.State == scheduler.Succeeded, name != "paused queue")
			})
		})
	}
}

func TestSchedule_UnstartedRunStaysInItsRegion(t *testing.T) {
	inDeployment(t, func(t *testing.T, d *deployment) {
		d.release(idleIn("eu"), apitest.WithMaxLevel(store.Level7))
		setOutcome(t, d.Scheduler, "a", invoiceIn("eu").With(nil))
		run, err := d.RunNow(t.Context(), "a")
		apitest.NoError(t, err)

		d.release(idleIn("eu"))
		workerPools(t, d.Scheduler)(idleIn("us"), scheduler.WithLabel("region", "us"))
		apitest.WantState(t, d.Scheduler, run, scheduler.Ready)
		wantTaskFinding(t, d.Scheduler, "differ in requires.region")
	})
}

func TestSchedule_RollbackFreesUnstartedRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		start := workerPools(t, s)
		start(withIdleTask("invoice"), scheduler.WithApp("shop", 1))
		setOutcome(t, s, "a", invoiceByName.With(nil))
		stop := start(idleIn("nowhere"), scheduler.WithApp("shop", 2))
		run, err := s.RunNow(t.Context(), "a")
		apitest.NoError(t, err)

		stop()
		time.Sleep(3 * time.Minute)
		apitest.WantState(t, s, run, scheduler.Succeeded)
	})
}

func TestSchedule_KeepsItsRegionsQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		pools := workerPools(t, s)
		start := func(region string) func() {
			return pools(withIdleTask("invoice", scheduler.Requires("region", region), scheduler.InQueue(region)))
		}
		set := func(region string) { setOutcome(t, s, region, invoiceIn(region, scheduler.InQueue(region)).With(nil)) }

		stop := start("eu")
		set("eu")
		start("us")
		set("us")
		wantTaskFinding(t, s, "differ in queue", `(1, such as "eu")`)
		set("eu")
		apitest.WantEqual(t, "queue", sampleRun(t, s, "eu").Queue, "eu")

		stop()
		set("us")
		start("eu")
		apitest.WantEqual(t, "queue", sampleRun(t, s, "us").Queue, "us")
		apitest.WantLines(t, "findings", taskOptionFindings(t, s))
	})
}

func TestSchedule_FollowsAQueueThatRegionsShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		pools := workerPools(t, s)
		regions := []string{"eu", "us"}
		for gen, queue := range []string{"old", "new", "newer"} {
			for _, region := range regions {
				pools(scheduler.WithApp("shop", uint64(gen+1)), withIdleTask("invoice", scheduler.Requires("region", region), scheduler.InQueue(queue)))
				for _, caller := range regions {
					setOutcome(t, s, queue+region+caller, invoiceIn(caller, scheduler.InQueue("old")).With(nil))
				}
				setOutcome(t, s, queue+region, invoiceIn(region, scheduler.InQueue(queue)).With(nil))
			}
		}
		apitest.WantLines(t, "pinned", foundIDs(t, s, scheduler.ScheduleFilter{Queues: []string{"old", "new"}}))
	})
}
