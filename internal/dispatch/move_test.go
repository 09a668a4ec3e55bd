package dispatch_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/load"
	"github.com/escapement-go/scheduler/store"
)

func scored(score int) dispatch.Heartbeat {
	return dispatch.Heartbeat{Report: load.Report{Score: score, Cause: load.CPU, MemoryUsed: 800, MemoryAvailable: 800}}
}

// beat sends each worker's heartbeat once a second.
func (f *fleet) beat(seconds int, beats ...dispatch.Heartbeat) {
	for range seconds {
		for i, b := range beats {
			f.d.SetHealth(f.sessions[i], b)
		}
		f.pass(time.Second)
	}
}

// loadedFleet returns two workers, the first of which has all the runs.
func loadedFleet(t *testing.T, level uint16, runs int, preemptible bool) *fleet {
	f := newFleet(t, store.RouteLeastLoaded, runs, runs)
	f.batch(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: level}})
	f.d.SetCapacity(f.sessions[1], 0, 0)
	for range runs {
		f.wantGranted(f.enqueue(spec(func(s *store.Spec) { s.Preemptible = preemptible }), 0))
	}
	f.d.SetCapacity(f.sessions[1], runs, 0)
	return f
}

func (f *fleet) wantMoves(n int) {
	f.t.Helper()
	if got := len(f.worker.preempted); got != n {
		f.t.Fatalf("%d runs were asked to stop, want %d", got, n)
	}
}

// finishMove reports the first move's outcome, and checks that the run restarts on
// the second worker.
func (f *fleet) finishMove(outcome store.Outcome) {
	f.t.Helper()
	id := f.worker.preempted[0]
	f.end(dispatch.LeaseGrant{Run: f.st.LiveRun(id)}, outcome)
	f.batch()
	if r := f.st.LiveRun(id); r.State != store.Running || r.Session != f.sessions[1] || r.Failures+r.Crashes > 0 {
		f.t.Fatalf("moved run = %+v, want it running on the healthy worker", r)
	}
}

func TestMove_ThreeAMinuteAfterAMinute(t *testing.T) {
	f := loadedFleet(t, store.Level5, 8, true)
	f.beat(50, scored(10), scored(100))
	f.beat(1, scored(50), scored(100))
	f.beat(60, scored(10), scored(100))
	f.wantMoves(0)
	f.beat(60, scored(10), scored(100))
	f.wantMoves(3)
}

func TestMove_OnceEvenUnderNewLeader(t *testing.T) {
	for _, outcome := range []store.Outcome{store.OutcomeInterrupted, store.OutcomeSnoozed} {
		f := loadedFleet(t, store.Level5, 1, true)
		f.beat(62, scored(10), scored(100))
		f.wantMoves(1)
		f.d.Lead(f.st, false)
		f.d.Lead(f.st, true)
		f.finishMove(outcome)
		f.beat(120, scored(100), scored(10))
		f.wantMoves(1)
	}
}

func TestMove_NewLeaderRepeatsLostRequest(t *testing.T) {
	f := loadedFleet(t, store.Level5, 1, true)
	f.beat(62, scored(10), scored(100))
	f.d.Lead(f.st, true)
	f.beat(62, scored(10), scored(100))
	f.wantMoves(2)
	f.finishMove(store.OutcomeInterrupted)
}

func TestMove_KeepsSlotAndPermitFromOtherRuns(t *testing.T) {
	for _, limit := range []uint32{0, 1} {
		f := loadedFleet(t, store.Level5, 1, true)
		f.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Limit: limit}})
		f.beat(62, scored(10), scored(100))
		f.wantMoves(1)
		f.enqueue(spec(), 0)
		f.finishMove(store.OutcomeInterrupted)
	}
}

func TestMove_TenantAtResourceQuota(t *testing.T) {
	for quota, moves := range map[string]int{"cpu=2\n": 1, "cpu=1\n": 0} {
		w := newResourceFixture(t, 1, cpus(2))
		w.batch(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: store.Level5}})
		w.wantGranted(w.enqueue(spec(func(s *store.Spec) { s.Tenant, s.Uses, s.Preemptible = "a", []store.Use{cpus(2)}, true }), 0))
		w.enqueue(using("a", cpus(2)), 0)
		w.setTenant("a", store.Queue{MaxUses: quota})

		f := &fleet{fixture: w.fixture, sessions: []uint64{w.session, w.addWorker("idle", 1, cpus(2))}}
		f.beat(62, scored(10), scored(100))
		f.wantMoves(moves)
		if moves > 0 {
			f.finishMove(store.OutcomeInterrupted)
		}
	}
}

func TestMove_NotToSilentWorker(t *testing.T) {
	f := loadedFleet(t, store.Level5, 1, true)
	f.beat(57, scored(10), scored(100))
	f.beat(5, scored(10))
	f.wantMoves(0)
	f.beat(30, scored(10), scored(100))
	f.wantMoves(1)
}

func TestMove_StaysWithoutBetterPlace(t *testing.T) {
	small := scored(100)
	small.MemoryAvailable = 799
	for name, c := range map[string]struct {
		level       uint16
		preemptible bool
		other       dispatch.Heartbeat
		prepare     func(*fleet)
	}{
		"not preemptible":   {store.Level5, false, scored(100), nil},
		"level 4":           {store.Level4, true, scored(100), nil},
		"all are loaded":    {store.Level5, true, scored(60), nil},
		"health unknown":    {store.Level5, true, scored(0), nil},
		"too little memory": {store.Level5, true, small, nil},
		"no slot":           {store.Level5, true, scored(100), func(f *fleet) { f.enqueue(spec(), 0) }},
		"draining":          {store.Level5, true, scored(100), func(f *fleet) { f.d.SetCapacity(f.sessions[1], 0, 0) }},
		"queue paused": {store.Level5, true, scored(100), func(f *fleet) {
			f.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Paused: true}})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			f := loadedFleet(t, c.level, 1, c.preemptible)
			if c.prepare != nil {
				c.prepare(f)
			}
			f.beat(90, scored(10), c.other)
			f.wantMoves(0)
		})
	}
}

func TestHealth_NamesWhatLoweredIt(t *testing.T) {
	for name, c := range map[string]struct {
		beat  dispatch.Heartbeat
		every time.Duration
		want  dispatch.WorkerStatus
	}{
		"reported":      {scored(20), time.Second, dispatch.WorkerStatus{Health: 20, HealthCause: load.CPU}},
		"unknown cause": {dispatch.Heartbeat{Report: load.Report{Score: 20, Cause: "<b>"}}, time.Second, dispatch.WorkerStatus{Health: 20}},
		"slow":          {dispatch.Heartbeat{RoundTrip: time.Hour}, time.Second, dispatch.WorkerStatus{Health: 40, HealthCause: load.HeartbeatLatency}},
		"missed":        {scored(100), 3 * time.Second, dispatch.WorkerStatus{Health: 40, HealthCause: load.MissedHeartbeats}},
		"idle":          {dispatch.Heartbeat{Pause: 2 * time.Second}, 3 * time.Second, dispatch.WorkerStatus{Health: 100}},
	} {
		f := newFleet(t, store.RouteLeastLoaded, 1)
		for range 20 {
			f.pass(c.every)
			f.d.SetHealth(f.sessions[0], c.beat)
		}
		if got := f.d.Attached()[f.sessions[0]]; got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
		f.beat(30, scored(100))
		if got := f.d.Attached()[f.sessions[0]]; got != (dispatch.WorkerStatus{Health: 100}) {
			t.Errorf("%s: after recovery, got %+v", name, got)
		}
	}
}
