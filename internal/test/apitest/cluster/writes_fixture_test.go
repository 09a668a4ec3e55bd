package cluster_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/records"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	job         = scheduler.NewJob[string]("job")
	failingFlow = scheduler.NewJob[string]("flow") // fails after one step
	proceed     = scheduler.NewSignal[int]("proceed")
	desk        = scheduler.NewJob[string]("desk") // replies to one update
	ask         = scheduler.NewUpdate[int, int]("ask")
	yearly      = scheduler.Cron("0 0 1 6 *")
)

// A fixture prepares data on the leader, and writes to it through a follower.
type fixture struct {
	*apitest.SimCluster
	leader, follower     *scheduler.Scheduler
	leaderID, followerID string
	api                  http.Handler   // of the follower
	client               *remote.Client // of the follower

	name    string          // of the current case's schedule, queue or other resource
	run     scheduler.RunID // the current case's run
	step    scheduler.RunID // of that run
	version uint64          // of the current case's record
	existed time.Time       // when the current case's schedule existed
}

func withCluster(t *testing.T, test func(f *fixture)) {
	t.Helper()
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		return []scheduler.Option{
			scheduler.WithLabel("node", id),
			scheduler.WithBackups(t.TempDir(), time.Hour, 1),
			scheduler.WithFunc(job, func(context.Context, string) error { return nil }),
			scheduler.WithFunc(desk, func(ctx context.Context, _ string) error {
				req, err := ask.Receive(ctx, "request").Wait(ctx)
				if err != nil {
					return err
				}
				return req.Reply(ctx, req.Value, nil)
			}),
			scheduler.WithFunc(failingFlow, func(ctx context.Context, _ string) error {
				_, err := job.Step(ctx, "step", "", scheduler.Requires("node", "none"), scheduler.ExpireAfter(time.Second)).Wait(ctx)
				return scheduler.Permanent(err)
			}),
		}
	}, func(w *apitest.SimCluster) {
		time.Sleep(10 * time.Second) // the format level rises
		f := &fixture{SimCluster: w, leaderID: w.Leader(), followerID: w.Followers()[0]}
		f.leader, f.follower = w.Nodes[f.leaderID], w.Nodes[f.followerID]
		f.api = console.New(f.follower, console.Config{AllowDelete: true, AllowResolve: true, Token: apitest.Secret})
		f.client, _ = remotetest.NewClient(w.T, f.follower)
		test(f)
	})
}

func (f *fixture) must(err error) {
	f.T.Helper()
	apitest.NoError(f.T, err)
}

// request calls the follower's HTTP API. The route's parameters become the current run
// or name, and NAME and STEP in the query and body the current name and step.
func (f *fixture) request(ctx context.Context, route, query, body string, out any) error {
	id := f.name
	if strings.Contains(route, " runs/") || strings.Contains(route, " operations/") {
		id = f.run.String()
	}
	fill := strings.NewReplacer("{id}", id, "{name}", f.name, "NAME", f.name, "STEP", f.step.String()).Replace
	method, path, _ := strings.Cut(fill(route), " ")
	req := httptest.NewRequestWithContext(ctx, method, "/api/v1/"+path+"?"+fill(query), strings.NewReader(fill(body)))
	req.Header.Set("Authorization", "Bearer "+apitest.Secret)
	req.Header.Set("Content-Type", "application/json")
	if route == "GET runs" {
		req.Header.Set("Escapement-Consistency", "linearizable")
	}

	res := httptest.NewRecorder()
	f.api.ServeHTTP(res, req)
	if res.Code >= http.StatusBadRequest {
		problem := new(console.Problem)
		f.must(json.Unmarshal(res.Body.Bytes(), problem))
		return problem
	}
	if out == nil {
		return nil
	}
	return json.Unmarshal(res.Body.Bytes(), out)
}

// The following methods change the leader's state.

func (f *fixture) nothing() {}

func (f *fixture) pendingRun() {
	f.run = apitest.Enqueue(f.T, f.leader, job, "", scheduler.In(apitest.Year), scheduler.InQueue(f.name), scheduler.ForTenant(f.name), scheduler.Unique(f.name)).ID()
}

// revivedRun makes a run pending again, after the follower has seen it canceled.
func (f *fixture) revivedRun() {
	f.pendingRun()
	f.must(f.leader.PauseQueue(f.T.Context(), f.name))
	f.must(f.leader.Cancel(f.T.Context(), f.run))
	time.Sleep(time.Second)
	f.must(f.leader.RetryNow(f.T.Context(), f.run))
}

// revivedDesk is revivedRun for a workflow that replies to an update.
func (f *fixture) revivedDesk() {
	f.run = apitest.Enqueue(f.T, f.leader, desk, "", scheduler.In(apitest.Year), scheduler.Requires("node", f.leaderID)).ID()
	f.must(f.leader.Cancel(f.T.Context(), f.run))
	time.Sleep(time.Second)
	f.must(f.leader.RetryNow(f.T.Context(), f.run))
}

func (f *fixture) canceledRun() {
	f.pendingRun()
	f.must(f.leader.Cancel(f.T.Context(), f.run))
}

func (f *fixture) failedWorkflow() {
	f.run = apitest.Enqueue(f.T, f.leader, failingFlow, "", scheduler.Requires("node", f.leaderID)).ID()
	f.must(apitest.ErrOf(f.leader.Await(f.T.Context(), f.run)))
	f.step = apitest.Steps(f.T, f.leader, f.run)["step"].ID
}

func (f *fixture) tenant() {
	f.must(f.leader.SetTenant(f.T.Context(), f.name, scheduler.Tenant{Limit: 1}))
}

// freedQuota lifts a limit after the follower has seen the queue full.
func (f *fixture) freedQuota() {
	f.must(f.leader.SetQueue(f.T.Context(), f.name, scheduler.Queue{MaxWaiting: 1}))
	f.pendingRun()
	time.Sleep(time.Second)
	f.must(f.leader.SetQueue(f.T.Context(), f.name, scheduler.Queue{}))
}

func (f *fixture) schedule() { f.must(f.leader.Schedule(f.T.Context(), f.name, yearly, job.With(""))) }

func (f *fixture) pausedSchedule() {
	f.schedule()
	f.must(f.leader.PauseSchedule(f.T.Context(), f.name))
}

// bulkPausedSchedule stores the ID of the operation in f.run.
func (f *fixture) bulkPausedSchedule() {
	f.schedule()
	f.run = scheduler.NewRunID()
	f.must(apitest.ErrOf(f.leader.PauseSchedules(scheduler.AsOperation(f.T.Context(), f.run), scheduler.ScheduleFilter{Prefix: f.name})))
}

func (f *fixture) changedSchedule() {
	f.schedule()
	f.must(f.leader.Schedule(f.T.Context(), f.name, yearly, job.With("changed")))
}

func (f *fixture) scheduleCanary() {
	f.schedule()
	f.must(f.leader.Schedule(f.T.Context(), f.name, yearly, job.With("changed"), scheduler.Canary{Share: 0.5, Runs: 10}))
}

// deletedSchedule deletes a schedule after the follower has seen it.
func (f *fixture) deletedSchedule() {
	f.schedule()
	time.Sleep(2 * time.Second)
	f.existed = time.Now()
	time.Sleep(2 * time.Second)
	f.must(f.leader.DeleteSchedule(f.T.Context(), f.name))
}

func (f *fixture) calendar() {
	f.must(f.leader.SetCalendar(f.T.Context(), f.name, scheduler.Days("2001-01-01")))
}

func (f *fixture) record() {
	var err error
	f.version, err = records.Open[int](f.leader, "space").Put(f.T.Context(), f.name, 1, 0)
	f.must(err)
}

// task registers a task through a new worker session.
func (f *fixture) task() {
	f.must(apitest.Root.Node(f.leader).Replica.Call(f.T.Context(), openSession(f.name)))
}

// varyingTask registers a task on whose tenant two processes have disagreed.
func (f *fixture) varyingTask() {
	replica := apitest.Root.Node(f.leader).Replica
	register := func(process, tenant string) {
		open := openSession(f.name)
		spec := &store.Spec{Task: f.name, Queue: scheduler.DefaultQueue, Tenant: tenant}
		open.Open.Node += process
		open.Open.Defaults = &store.SetDefaults{Started: true, Tasks: []store.TaskDefaults{{Task: f.name, Spec: spec}}}
		f.must(replica.Call(f.T.Context(), open))
	}
	register("1", "old")
	register("2", "new")
	confirm := &store.SettleVarying{Task: f.name, Confirmed: []string{"tenant"}}
	f.must(replica.Call(f.T.Context(), store.Command{Kind: store.KindSettleVarying, Varying: confirm}))
	register("1", "new")
}

func (f *fixture) site() {
	open := openSession(f.name)
	open.Open.Site = &store.SiteBinding{Cluster: f.name}
	f.must(apitest.Root.Node(f.leader).Replica.Call(f.T.Context(), open))
}

// operation stores the record of a bulk operation in progress on another node.
func (f *fixture) operation() {
	f.run = scheduler.NewRunID()
	op := console.Operation{ID: f.run, State: "running"}
	f.must(apitest.ErrOf(records.Open[console.Operation](f.leader, "console.operations").Put(f.T.Context(), f.run.String(), op, 0)))
}

func wantOne(n int, err error) error {
	if err == nil && n != 1 {
		return fmt.Errorf("selected %d runs, want 1", n)
	}
	return err
}
