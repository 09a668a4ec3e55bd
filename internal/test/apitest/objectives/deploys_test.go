package objectives_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

// deployer returns a function that replaces a single node with another release.
func deployer(t *testing.T, always ...scheduler.Option) func(...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	always = append(always, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("node"))
	var s *scheduler.Scheduler
	return func(opts ...scheduler.Option) *scheduler.Scheduler {
		if s != nil {
			apitest.Shutdown(t, s)
		}
		s = apitest.Start(t, append(opts, always...)...)
		return s
	}
}

func TestLongDeploy_AppliesObjectiveToStoredRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		deploy := deployer(t)
		s := deploy(scheduler.WithFunc(charge, follow))
		apitest.Enqueue(t, s, charge, script{Fails: true})
		time.Sleep(time.Second)
		apitest.NoError(t, s.PauseQueue(t.Context(), scheduler.DefaultQueue))
		apitest.Enqueue(t, s, charge, script{})
		time.Sleep(30 * minute)

		s = deploy(expecting(scheduler.Objective{Within: hour, Every: 20 * minute}))
		wantMet(t, s, minute, "with old failures and no success")
		s = deploy(expecting(tenMinutes))
		wantMissed(t, s, 2*check, "with a shorter deadline", "paused")
		s = deploy(expecting(scheduler.Objective{Within: hour}))
		wantMet(t, s, 2*check, "with the longer one again")
		wantMissed(t, s, 30*minute, "after that has passed too")

		s = deploy(scheduler.WithFunc(charge, follow))
		wantMet(t, s, 0, "without an objective")
		apitest.WantEqual(t, "objectives", listObjectives(t, s, console.Scope{}), []objectiveRow{})
	})
}

// A restart would recount the runs, so the change comes from a worker.
func TestLongRemoteWorker_ShorterDeadlineAppliesAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("charge"))
		remotetest.StartWorker(t, s, expecting(scheduler.Objective{Within: 30 * day}), scheduler.WithApp("billing", 1))
		apitest.NoError(t, s.PauseQueue(t.Context(), scheduler.DefaultQueue))
		apitest.Enqueue(t, s, charge, script{})
		time.Sleep(11 * minute)
		apitest.Enqueue(t, s, charge, script{})

		remotetest.StartWorker(t, s, expecting(tenMinutes), scheduler.WithApp("billing", 2))
		wantMissed(t, s, 2*check, "with the shorter deadline", "1 of 2 runs", "paused")
	})
}

func TestLongRestart_KeepsMissesAndProblem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pager
		deploy := deployer(t, expecting(tenMinutes), p.option())
		_, _ = apitest.Enqueue(t, deploy(), charge, script{Fails: true}).Wait(t.Context())

		s := deploy() // before any check
		wantMissed(t, s, 3*minute, "after a restart", "card declined")
		p.want(t, "after the failure", "firing: charge misses its objective")

		s = deploy()
		wantMissed(t, s, 0, "right after another restart", "card declined")
		time.Sleep(10 * minute)
		p.want(t, "after that restart")

		apitest.Enqueue(t, s, charge, script{})
		time.Sleep(10 * minute)
		p.want(t, "after a success", "resolved: charge misses its objective")
	})
}

func TestLongDeploy_EndsObjectiveOfDroppedTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		deploy := deployer(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		often := expecting(scheduler.Objective{Every: 5 * minute})
		deploy(often)

		s := deploy()
		wantMet(t, s, 8*minute, "soon after it was dropped")
		wantMet(t, s, hour, "later")
		apitest.WantEqual(t, "objectives", listObjectives(t, s, console.Scope{}), []objectiveRow{{Task: "charge", Every: "5m0s", State: "inactive"}})

		s = deploy(often)
		wantMet(t, s, 4*minute, "after it returned")
		wantMissed(t, s, 2*minute, "without a success since", "enqueued")
	})
}

// The objective replaces the alert about the missing worker, so it must report the backlog itself.
func TestLongDeploy_DroppedTaskWithBacklogMisses(t *testing.T) {
	const firing, resolved = "firing: charge misses its objective", "resolved: charge misses its objective"
	oneMinute := expecting(scheduler.Objective{Within: minute})

	for _, remedy := range []string{"rollback", "cancel"} {
		t.Run(remedy, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var p pager
				deploy := deployer(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), p.option())
				run := apitest.Enqueue(t, deploy(oneMinute), charge, script{}, scheduler.In(time.Second))

				s := deploy()
				wantMissed(t, s, minute+2*check, "once the run is overdue", "1 of 1 runs")
				want := []objectiveRow{{Task: "charge", Within: "1m0s", State: "missed", Reason: problem(t, s), Runs: 1, Missed: 1, Overdue: 1}}
				apitest.WantEqual(t, "objectives", listObjectives(t, s, console.Scope{}), want)
				time.Sleep(3 * minute)
				p.want(t, "after the deploy", firing)
				wantMissed(t, s, hour, "while the run waits", "1 of 1 runs")
				p.want(t, "while the run waits")

				if remedy == "rollback" {
					s = deploy(oneMinute)
				} else {
					apitest.NoError(t, s.Cancel(t.Context(), run.ID()))
				}
				wantMet(t, s, 15*minute, "after the "+remedy)
				p.want(t, "after the "+remedy, resolved)

				wantMet(t, deploy(oneMinute), 15*minute, "in a later release with the task")
				p.want(t, "in that release")
			})
		})
	}
}

// A run that is not overdue leaves the objective inactive, and the usual alert takes its place.
func TestLongDeploy_DroppedTaskWithLongDeadlineRaisesUsualAlert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pager
		deploy := deployer(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), p.option())
		apitest.Enqueue(t, deploy(expecting(scheduler.Objective{Within: hour})), charge, script{}, scheduler.In(time.Second))

		s := deploy()
		time.Sleep(9 * minute)
		p.want(t, "while the task may be moving")
		wantMet(t, s, 2*hour, "once it is inactive")
		p.want(t, "once it is inactive", "firing: No worker for charge")
	})
}

func TestLongDeploy_TaskThatMovesInTimeDoesNotPage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pager
		deploy := deployer(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithTasks("charge"), p.option())
		fiveMinutes := expecting(scheduler.Objective{Within: 5 * minute})
		apitest.Enqueue(t, deploy(fiveMinutes), charge, script{}, scheduler.In(time.Second))

		s := deploy()
		wantMet(t, s, 4*minute, "before its worker starts")
		remotetest.StartWorker(t, s, fiveMinutes)
		wantMet(t, s, hour, "after the move")
		apitest.WantEqual(t, "objectives", listObjectives(t, s, console.Scope{}), []objectiveRow{{Task: "charge", Within: "5m0s", State: "met", Runs: 1}})
		p.want(t, "after the move")
	})
}

func TestLongDeploy_ReturningTaskReportsOnlyNewMisses(t *testing.T) {
	for _, tolerate := range []float64{0, 0.02} {
		t.Run(fmt.Sprint(tolerate), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				deploy := deployer(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
				handler := expecting(scheduler.Objective{Within: minute, Tolerate: tolerate})
				fail := func(s *scheduler.Scheduler, when string) {
					for range 5 {
						apitest.Enqueue(t, s, charge, script{Fails: true})
					}
					wantMissed(t, s, 3*minute, when, "5 of 5 runs")
				}

				fail(deploy(handler), "before it is dropped")
				wantMet(t, deploy(), 15*minute, "once it is inactive")
				s := deploy(handler)
				wantMet(t, s, 15*minute, "after it returned")
				fail(s, "after new failures")
			})
		})
	}
}

func TestLongRemoteWorker_ReactivatesObjectiveBetweenChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		deploy := deployer(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithTasks("charge"))
		often := expecting(scheduler.Objective{Every: 5 * minute})
		deploy(often)
		s := deploy()
		wantMet(t, s, 15*minute+2*time.Second, "once it is inactive")

		stop := remotetest.StartStoppableWorker(t, s, often)
		stop()
		wantMissed(t, s, 6*minute, "after its worker has left", "no run has succeeded")
	})
}

func TestLongDowntime_KeepsObjectiveOfDroppedTaskInactive(t *testing.T) {
	handlers := []scheduler.Option{scheduler.WithHandler(apitest.Echo, apitest.Echoes), expecting(scheduler.Objective{Every: 2 * minute})}
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return slices.Clone(handlers) }, func(w *apitest.SimCluster) {
		t := w.T
		start := func(id string) {
			w.Nodes[id] = w.NewNode(id, cluster.Config{Peers: w.Peers()})
			apitest.NoError(t, w.Nodes[id].Start(t.Context()))
			time.Sleep(check)
		}
		time.Sleep(check)

		handlers = handlers[:1]
		for _, id := range w.IDs {
			w.Stop(id)
			start(id)
		}
		time.Sleep(11 * minute)

		for i, id := range w.IDs {
			w.Stop(id)
			time.Sleep(3 * minute)
			got := listObjectives(t, w.Nodes[w.IDs[(i+1)%len(w.IDs)]], console.Scope{})
			apitest.WantEqual(t, "objectives while "+id+" is down", got, []objectiveRow{{Task: "charge", Every: "2m0s", State: "inactive"}})
			start(id)
		}
	})
}

func TestLongUpgrade_StoresObjectiveFromLevel10(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		deploy := deployer(t, expecting(tenMinutes))
		s := deploy(apitest.WithMaxLevel(store.Level9))
		apitest.Enqueue(t, s, charge, script{Fails: true})
		apitest.Enqueue(t, s, charge, script{Snoozes: true})
		wantMet(t, s, 15*minute, "at level 9")
		apitest.WantEqual(t, "objectives", listObjectives(t, s, console.Scope{}), []objectiveRow{})

		s = deploy()
		wantMet(t, s, 5*minute, "after the upgrade")
		wantMissed(t, s, 7*minute, "a deadline after its last attempt at level 9", "1 of 1 runs")
	})
}

func TestLongRemoteWorker_DeclaresObjectiveThatOutlivesIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("charge"))
		partition := remotetest.StartWorker(t, s, expecting(tenMinutes))
		apitest.Wait(t, apitest.Enqueue(t, s, charge, script{}))

		partition(true)
		time.Sleep(5 * minute)
		apitest.Enqueue(t, s, charge, script{})
		wantMissed(t, s, 10*minute+2*check, "without the worker", "worker")
		partition(false)
		wantMet(t, s, 10*minute, "after it returned")
	})
}

func TestLongFailover_NeitherPagesNorResolves(t *testing.T) {
	var p pager
	opts := func(string) []scheduler.Option {
		return []scheduler.Option{expecting(scheduler.Objective{Within: minute, Every: hour}), p.option()}
	}
	apitest.RunSimCluster(t, opts, func(w *apitest.SimCluster) {
		t := w.T
		apitest.Enqueue(t, w.Nodes[w.Leader()], charge, script{Takes: 5 * time.Second})
		first := w.Leader()
		w.Isolate(first)
		time.Sleep(2 * minute)
		w.Net.Heal()
		for id, s := range w.Nodes {
			wantMet(t, s, check, "on "+id+" after a failover")
		}

		apitest.Enqueue(t, w.Nodes[w.Leader()], charge, script{Fails: true})
		time.Sleep(2 * minute)
		follower := w.Nodes[w.Followers()[0]]
		if rows := listObjectives(t, follower, console.Scope{}); len(rows) != 1 || rows[0].State != "missed" || rows[0].Missed != 1 {
			t.Errorf("a follower lists %+v", rows)
		}

		w.Kill(w.Leader())
		for range 120 {
			wantMissed(t, follower, time.Second, "during a failover", "card declined")
		}

		p.mu.Lock()
		defer p.mu.Unlock()
		var statuses []string
		for _, n := range p.received {
			if n.Alert.Values.Problem == "objective_missed" {
				statuses = append(statuses, n.Status)
			}
		}
		apitest.WantLines(t, "notifications", statuses, "firing")
	})
}
