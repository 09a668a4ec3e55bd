package console_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestUpdateQueue_ChangesOnlyGivenLimits(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		had := scheduler.Queue{
			Limit: 5, KeyLimit: 2, MaxWaiting: 7, Routing: scheduler.ByKey,
			Rate: scheduler.Rate{N: 9, Per: time.Second, Burst: 2}, KeyRate: scheduler.Rate{N: 3, Per: time.Second, Burst: 2},
			Breaker: scheduler.Breaker{Share: 0.5, Min: 9, Within: time.Hour},
		}
		if err := w.s.SetQueue(w.Context(), "bounded", had); err != nil {
			t.Fatal(err)
		}

		tag := w.mustDo(nil, "GET queues/bounded", "").Header.Get("ETag")
		w.mustDo(nil, "PATCH queues/bounded", `{"limit": 20, "rate": {"n": 6, "per": "1m"}, "key_rate": {}}`, "If-Match: "+tag)
		w.wantProblem(http.StatusPreconditionFailed, "PATCH queues/bounded", `{"limit": 30}`, "If-Match: "+tag) // stale update
		w.wantProblem(http.StatusBadRequest, "PATCH queues/bounded", `{"rate": {"n": 6, "per": "soon"}}`)       // invalid rate
		// Decoding these as {} would remove the limit.
		for _, misspelled := range []string{`{"rate": {"runs": 6}}`, `{"breaker": {"shares": 0.5}}`} {
			w.wantProblem(http.StatusBadRequest, "PATCH queues/bounded", misspelled)
		}

		stats, err := w.s.Stats(w.Context())
		if err != nil {
			t.Fatal(err)
		}
		had.Limit, had.Rate, had.KeyRate = 20, scheduler.Rate{N: 6, Per: time.Minute}, scheduler.Rate{}
		for _, q := range stats.Queues {
			if now := q.Queue(); q.Name == "bounded" && now != had {
				t.Errorf("queue = %+v, want %+v", now, had)
			}
		}
	})
}

func TestUpdateQueue_RejectsTenantScope(t *testing.T) {
	withConsole(t, console.Config{Scope: acmeScope}, func(w *fixture) {
		w.mustDo(nil, "GET queues/shared", "")
		for _, call := range []string{"PATCH queues/shared", "POST queues/shared/pause", "POST queues/shared/resume"} {
			w.wantProblem(http.StatusForbidden, call, "{}")
		}
	}, scheduler.WithQueue("shared", scheduler.Queue{Limit: 5}))
}

func TestTenant_SetsLimits(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		var tenant scheduler.TenantStats
		w.mustDo(&tenant, "PUT tenants/acme", `{"like": "pro", "limit": 3, "calls": {"n": 10, "per": "1s"}}`)
		if tenant.Weight != 4 || tenant.Limit != 3 {
			t.Errorf("got %+v, want the weight of pro and a limit of 3", tenant)
		}
		tenant = scheduler.TenantStats{}
		if w.mustDo(&tenant, "PUT tenants/acme", `{"like": "pro", "limit": -1, "max_waiting": -1, "max_schedules": -1}`); tenant.Limit != 0 || tenant.Weight != 4 {
			t.Errorf("got %+v, want the weight of pro and no limit", tenant)
		}
		w.wantProblem(http.StatusBadRequest, "PUT tenants/acme", `{"limit": -2}`)
		w.wantProblem(http.StatusBadRequest, "PUT tenants/acme", `{"like": "nobody"}`) // unknown template tenant
	}, scheduler.WithTenant("pro", scheduler.Tenant{Weight: 4, Limit: 50}))
}

func TestTenant_PausesAndResumes(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		var tenant scheduler.TenantStats
		if w.mustDo(&tenant, "POST tenants/acme/pause", ""); !tenant.Paused || tenant.Limit != 2 {
			t.Errorf("got %+v, want paused with limit 2", tenant)
		}
		if w.mustDo(&tenant, "POST tenants/acme/resume", ""); tenant.Name != "acme" {
			t.Errorf("got %+v", tenant)
		}
		tenant = scheduler.TenantStats{}
		if w.mustDo(&tenant, "GET tenants/acme", ""); tenant.Paused {
			t.Error("tenant is still paused")
		}
		w.wantProblem(http.StatusNotFound, "POST tenants/nobody/pause", "") // unknown tenant
	}, scheduler.WithTenant("acme", scheduler.Tenant{Limit: 2}))
}

// KEDA divides "slots" by the concurrency of one worker.
func TestDemand_ReportsSlotsPerQueue(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for range 3 {
			w.greet("Mei")
		}
		if err := w.s.PauseQueue(w.Context(), "default"); err != nil {
			t.Fatal(err)
		}
		for _, queue := range []string{"narrow", "narrow", "narrow", "default"} {
			apitest.Enqueue(w.T, w.s, scheduler.NewJob[int]("unhandled"), 0, scheduler.InQueue(queue))
		}
		time.Sleep(10 * time.Second)

		var got console.Demands
		w.mustDo(&got, "GET demand?within=30s&queue=narrow&queue=default&queue=other", "")
		want := console.Demands{Slots: 1, Queues: []console.Demand{
			{Queue: "default", Held: 1, Oldest: "10s", Work: "0s"},
			{Queue: "narrow", Slots: 1, Ready: 2, Held: 1, Oldest: "10s", Work: "0s"},
		}}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("demand (-want +got):\n%s", diff)
		}

		apitest.Enqueue(w.T, w.s, scheduler.NewJob[int]("unhandled"), 0, scheduler.InQueue("later"), scheduler.In(4*time.Minute))
		var ahead console.Demands
		w.mustDo(&ahead, "GET demand?lead=5m&queue=later", "")
		apitest.WantEqual(w.T, "upcoming demand", ahead, console.Demands{Slots: 1, Queues: []console.Demand{
			{Queue: "later", Slots: 1, Oldest: "0s", Work: "0s", Upcoming: 1, UpcomingWork: "1m0s", UpcomingPeak: 1},
		}})
		for _, lead := range []string{"-1m", "61m", "soon"} {
			w.wantProblem(http.StatusBadRequest, "GET demand?lead="+lead, "")
		}

		var queue console.Queue
		if w.mustDo(&queue, "GET queues/narrow", ""); queue.Gates["handler"] != 3 {
			t.Errorf("gates: %v, want three runs that wait for a handler", queue.Gates)
		}
		if w.mustDo(&queue, "GET queues/default", ""); queue.Gates["paused"] != 1 {
			t.Errorf("gates = %v, want one paused run", queue.Gates)
		}
		w.wantProblem(http.StatusBadRequest, "GET demand?within=soon", "") // invalid duration
	}, scheduler.WithTasks("unhandled"), scheduler.WithQueue("narrow", scheduler.Queue{Limit: 2}))
}

func TestDemand_RejectsTenantScope(t *testing.T) {
	withConsole(t, console.Config{Scope: acmeScope}, func(w *fixture) {
		w.wantProblem(http.StatusForbidden, "GET demand", "")
	})
}
