package schedules_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/reload"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// placedIn returns a label and a tenant with the same name.
func placedIn(name string) []scheduler.RunOption {
	return []scheduler.RunOption{scheduler.Requires("region", name), scheduler.ForTenant(name)}
}

func handlerIn(name string) scheduler.Option { return withIdleTask("invoice", placedIn(name)...) }

func callIn(name string) scheduler.Call {
	return scheduler.NewJob[any]("invoice", placedIn(name)...).With(nil)
}

// wantPlaced checks what schedules or their steps inherit.
func wantPlaced(t *testing.T, s *scheduler.Scheduler, name string, ids ...string) {
	t.Helper()
	for _, id := range ids {
		if got := fmt.Sprint(getSchedule(t, s, id).Inherited); !strings.Contains(got, "region:["+name+"]] tenant:"+name) {
			t.Errorf("%s inherits %s, want the region and tenant %s", id, got, name)
		}
	}
}

func wantPlacementProblems(t *testing.T, s *scheduler.Scheduler, kinds ...string) (reasons string) {
	t.Helper()
	var got []string
	for _, p := range s.Health(t.Context()).Problems {
		if p.Kind == "schedules_stranded" {
			got, reasons = append(got, p.Kind), reasons+p.Reason
		}
	}
	apitest.WantLines(t, "problems", got, kinds...)
	return reasons
}

func followInvoice(t *testing.T, s *scheduler.Scheduler, dryRun bool) (string, error) {
	t.Helper()
	plan, err := apitest.Root.Reconciler(s).FollowTask(t.Context(), "invoice", dryRun)
	return fmt.Sprint(plan), err
}

const invoiceSteps = `{"cron": "@yearly", "steps": [{"name": "one", "task": "invoice"}]}`

func TestSchedule_KeepsItsPlacementAtANewDisagreement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		start := workerPools(t, s)
		stop := start(handlerIn("old"), scheduler.WithApp("shop", 1))
		setOutcome(t, s, "go", callIn("old"))
		setOutcome(t, s, "named", invoiceByName.With(nil))
		setOutcome(t, s, "own", invoiceByName.With(nil, placedIn("old")...))
		define(t, s, "steps", invoiceSteps)
		start(handlerIn("eu"), scheduler.WithApp("shop", 2))
		stop()
		pending, err := s.RunNow(t.Context(), "named")
		apitest.NoError(t, err)

		start(handlerIn("us"), scheduler.WithApp("shop", 2))
		setOutcome(t, s, "later", callIn("us"))
		define(t, s, "later-steps", invoiceSteps)
		wantPlaced(t, s, "eu", "go", "named", "steps")
		wantPlaced(t, s, "us", "later", "later-steps")
		wantRegion(t, s, "go", "eu")
		wantRegion(t, s, "own", "old")
		apitest.WantLines(t, "tenants", []string{apitest.Get(t, s, pending).Tenant, sampleRun(t, s, "own").Tenant}, "eu", "old")
		apitest.WantLines(t, "found", foundIDs(t, s, scheduler.ScheduleFilter{Tenants: []string{"eu"}}), "go", "named")
		time.Sleep(2 * time.Minute)
		wantPlacementProblems(t, s)

		define(t, s, "go", `{"overlap": "allow"}`)
		setOutcome(t, s, "named", invoiceByName.With(nil))
		define(t, s, "steps", invoiceSteps)
		wantPlaced(t, s, "eu", "go", "named", "steps")
		apitest.NoError(t, s.RollbackSchedule(t.Context(), "go", 1))
		wantPlaced(t, s, "eu", "go")
	})
}

func TestLongSchedule_PlacementSurvivesARestart(t *testing.T) {
	for level, want := range map[uint16]string{store.Level8: "old", store.Level9: "eu"} {
		inDeployment(t, func(t *testing.T, d *deployment) {
			d.release(apitest.WithMaxLevel(level))
			start := workerPools(t, d.Scheduler)
			start(handlerIn("old"))()
			setOutcome(t, d.Scheduler, "a", callIn("old"))
			stop := start(handlerIn("eu"))
			start(handlerIn("us"))()
			stop()
			if level == store.Level8 {
				apitest.WantErr(t, "follow", apitest.ErrOf(followInvoice(t, d.Scheduler, true)), store.ErrFormatLevel)
			}

			d.release(handlerIn("new"))
			time.Sleep(2 * time.Minute)
			wantPlaced(t, d.Scheduler, want, "a")
			wantPlacementProblems(t, d.Scheduler, "schedules_stranded")
			apitest.NoError(t, apitest.ErrOf(followInvoice(t, d.Scheduler, false)))
			d.release(handlerIn("newer"))
			wantPlaced(t, d.Scheduler, "newer", "a")
		})
	}
}

func TestSchedule_GetsALabelOnceAllProcessesRequireIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		start := workerPools(t, s)
		stop := start(withIdleTask("invoice"))
		setOutcome(t, s, "a", invoiceByName.With(nil))
		start(idleIn("us"))
		if labels := sampleRun(t, s, "a").Options["requires"]; labels != nil {
			t.Errorf("got the labels %v during the overlap, want none", labels)
		}
		stop()
		wantRegion(t, s, "a", "us")
	})
}

func TestSchedule_ReturnsOnlyToARegionThatIsDeclaredAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		pools := workerPools(t, s)
		start := func(region string, gen uint64) func() {
			return pools(handlerIn(region), scheduler.WithApp("shop", gen))
		}
		start("eu", 1)
		setOutcome(t, s, "a", callIn("eu"))
		setOutcome(t, s, "again", callIn("eu"))
		start("us", 2)
		start("ap", 2)
		start("eu", 1)
		wantPlaced(t, s, "us", "a")
		pending, err := s.RunNow(t.Context(), "a")
		apitest.NoError(t, err)

		apitest.WantEqual(t, "outcome", setOutcome(t, s, "again", callIn("eu")), "updated")
		wantPlaced(t, s, "eu", "again")

		start("eu", 2)()
		time.Sleep(2 * time.Minute)
		wantPlaced(t, s, "eu", "a")
		apitest.WantEqual(t, "tenant", apitest.Get(t, s, pending).Tenant, "eu")
	})
}

func TestFollowTask_FreesStrandedSchedules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		start := workerPools(t, s)
		stop := start(handlerIn("old"))
		setOutcome(t, s, "a", callIn("old"))
		setOutcome(t, s, "own", invoiceByName.With(nil, placedIn("old")...))
		define(t, s, "steps", invoiceSteps)
		start(handlerIn("new"), scheduler.WithLabel("region", "new"))
		apitest.WantErr(t, "with both", apitest.ErrOf(followInvoice(t, s, false)), scheduler.ErrConflict)
		pending, err := s.RunNow(t.Context(), "a")
		apitest.NoError(t, err)

		stop()
		wantPlacementProblems(t, s) // it may be restarting
		time.Sleep(2 * time.Minute)
		for _, dryRun := range []bool{true, false} {
			wantPlacementProblems(t, s, "schedules_stranded")
			plan, err := followInvoice(t, s, dryRun)
			apitest.NoError(t, err)
			apitest.WantEqual(t, "plan", plan, "{[requires.region tenant] [] 2 [{requires.region old new 2 a} {tenant old new 2 a}]}")
		}
		wantPlacementProblems(t, s)
		wantRegion(t, s, "own", "old")
		time.Sleep(time.Minute)
		apitest.WantState(t, s, pending, scheduler.Succeeded)
		apitest.WantLines(t, "problems after the run", s.Health(t.Context()).Reasons)

		start(handlerIn("other"))
		wantPlaced(t, s, "new", "a", "steps")
	})
}

func TestFollowTask_LeavesRegionsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		start := workerPools(t, s)
		stop := start(handlerIn("eu"))
		setOutcome(t, s, "a", callIn("eu"))
		start(idleIn("eu"))
		start(idleIn("us"))
		stop()

		plan, err := followInvoice(t, s, false)
		apitest.NoError(t, err)
		apitest.WantEqual(t, "plan", plan, "{[tenant] [requires.region] 1 [{tenant eu  1 a}]}")
		wantRegion(t, s, "a", "eu")
	})
}

func TestHealth_NoticesChangesOfStrandedSchedules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		start := workerPools(t, s)
		start(handlerIn("old"))()
		setOutcome(t, s, "a", callIn("old"))
		start(handlerIn("eu"))
		start(handlerIn("us"))
		time.Sleep(2 * time.Minute)
		wantPlacementProblems(t, s)

		start(handlerIn("old"))() // between two checks
		time.Sleep(3 * time.Minute)
		wantPlacementProblems(t, s, "schedules_stranded")

		stop := start(handlerIn("old"))
		wantPlacementProblems(t, s)
		stop()
		time.Sleep(3 * time.Minute)
		wantPlacementProblems(t, s, "schedules_stranded")

		setOutcome(t, s, "a", callIn("eu"))
		wantPlacementProblems(t, s)
	})
}

func TestHealth_WarnsOfStrandedSchedulesOnlyWhileARunWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		wantSeverities := func(want ...string) {
			t.Helper()
			var got []string
			for _, p := range s.Health(t.Context()).Problems {
				if p.Kind == "schedules_stranded" {
					got = append(got, p.Severity)
				}
			}
			apitest.WantLines(t, "severities", got, want...)
		}
		start := workerPools(t, s)
		stop := start(handlerIn("eu"), scheduler.WithLabel("region", "eu"))
		setOutcome(t, s, "a", callIn("eu"))
		start(handlerIn("us"), scheduler.WithLabel("region", "us"))
		stop()
		time.Sleep(3 * time.Minute)
		wantSeverities("info")

		run, err := s.RunNow(t.Context(), "a")
		apitest.NoError(t, err)
		time.Sleep(time.Second)
		wantSeverities("warning")

		apitest.NoError(t, s.Cancel(t.Context(), run))
		time.Sleep(time.Second)
		wantSeverities("info")
	})
}

func TestLongHealth_CountsManyStrandedSchedules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		start := workerPools(t, s)
		stop := start(handlerIn("old"))
		for i := range 2500 {
			setOutcome(t, s, fmt.Sprint(i), callIn("old"))
		}
		start(handlerIn("new"))
		stop()
		time.Sleep(2 * time.Minute)

		s.Health(t.Context()) // starts the scan
		synctest.Wait()
		if got := wantPlacementProblems(t, s, "schedules_stranded"); !strings.Contains(got, "(2500, ") {
			t.Errorf("got %q, want all schedules counted", got)
		}
	})
}

func TestLongSchedule_FollowsReloadedCommands(t *testing.T) {
	// A step gives a process its region, by starting it or by a reload. "-" stops it. The
	// schedule is set after the first step.
	for name, c := range map[string]struct {
		steps, want string
		varies      bool
	}{
		"all reload":             {"1=a 2=a 3=a 1=b 2=b 3=b", "b", false},
		"one is left":            {"1=a 2=a 3=a 1=b 2=b", "a", true},
		"twice":                  {"1=a 2=a 1=b 2=b 1=c 2=c", "c", false},
		"an edit is skipped":     {"1=a 2=a 1=b 1=c 2=c", "c", false},
		"reverted":               {"1=a 2=a 1=b 1=a", "a", false},
		"a new process is first": {"1=a 2=b 1=b", "b", false},
		"regions merge":          {"1=a 2=b 1=c 2=c", "c", false},
		"a region is stopped":    {"1=a 2=b 3=b 1=- 2=c 3=c", "a", true},
		"a reload adds a region": {"1=a 2=a 2=b 1=-", "a", true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t)
				start := workerPools(t, s)
				feeds, stops := make(map[string]*node.HandlerFeed), make(map[string]func())
				for i, step := range strings.Fields(c.steps) {
					switch process, region, _ := strings.Cut(step, "="); {
					case region == "-":
						stops[process]()
					case feeds[process] == nil:
						feeds[process] = node.NewHandlerFeed(commandIn(t, region))
						stops[process] = start(apitest.Root.HandlerFeed(feeds[process]))
					default:
						feeds[process].Publish(commandIn(t, region))
					}
					time.Sleep(5 * time.Second)
					if i == 0 {
						setOutcome(t, s, "s", invoiceByName.With(nil))
					}
				}

				wantRegion(t, s, "s", c.want)
				time.Sleep(2 * time.Minute)
				wantRegion(t, s, "s", c.want)
				apitest.WantEqual(t, "varies", len(apitest.Root.Node(s).Replica.TaskDefaults("invoice").Varying) > 0, c.varies)
			})
		})
	}
}

func commandIn(t *testing.T, region string) *node.HandlerSet {
	t.Helper()
	file, err := commandfile.Parse([]byte("commands:\n- {task: invoice, shell: 'true', requires: {region: [" + region + "]}}"))
	apitest.NoError(t, err)
	_, set, err := reload.Handlers(file, func(string) string { return "" })
	apitest.NoError(t, err)
	return set
}
