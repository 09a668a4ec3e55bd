package store_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/store"
)

// withCatchUp returns a machine whose schedule has a live run and three queued
// catch-up ticks.
func withCatchUp(t *testing.T, overlap store.Overlap) *machine {
	t.Helper()
	m := newMachine(t)
	c := put(minute, epoch+minute)
	c.Schedule.Schedule.Overlap, c.Schedule.Schedule.QueueMax = overlap, 1
	m.mustApply(c)
	m.sleep(minute)
	m.fire(epoch+minute, epoch+2*minute)
	m.sleep(3 * minute)
	sc := m.s.Schedule("s")
	m.mustApply(store.Command{Kind: store.KindTick, Tick: &store.TickCommand{
		Schedule: "s", Version: sc.Version, Armed: sc.Next, Next: epoch + 5*minute,
		Waits: []store.Span{{From: epoch + 2*minute, To: epoch + 4*minute}},
	}})
	return m
}

// startQueued starts queued ticks, given in minutes.
func (m *machine) startQueued(left int64, ticks ...int64) store.Result {
	c := &store.StartCommand{Schedule: "s", Wait: m.s.Schedule("s").Waiting[0]}
	for _, at := range ticks {
		c.Ticks = append(c.Ticks, store.RunNow{Nominal: epoch + at*minute, Run: id(100 + uint64(at))})
	}
	if left != 0 {
		c.Left = epoch + left*minute
	}
	return m.do(store.Command{Kind: store.KindStart, Start: c})
}

func TestStart_RevalidatesLeaderDecision(t *testing.T) {
	m := withCatchUp(t, store.OverlapSkip)
	if res := m.startQueued(3, 2); res.Code != store.CodeConflict {
		t.Errorf("with a live run: %+v, want CodeConflict", res)
	}
	m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: m.s.Schedule("s").Live[0]}})
	for what, res := range map[string]store.Result{
		"a tick before the span": m.startQueued(2, 1), "ticks out of order": m.startQueued(0, 3, 2), "next tick beyond the span": m.startQueued(5, 2),
		"none": m.startQueued(2),
	} {
		if res.Code != store.CodeInvalid {
			t.Errorf("%s: %+v, want CodeInvalid", what, res)
		}
	}
	stale := *m.s.Schedule("s")
	if res := m.startQueued(0, 2, 3, 4); res.Code != store.OK { // only one starts
		t.Fatal(res)
	}
	sc := m.s.Schedule("s")
	if len(sc.Live) != 1 || len(sc.Waiting) != 1 || sc.Waiting[0].From != epoch+3*minute {
		t.Errorf("schedule = %+v, want one live run and the rest queued", sc)
	}
	res := m.do(store.Command{Kind: store.KindStart, Start: &store.StartCommand{
		Schedule: "s", Wait: stale.Waiting[0], Ticks: []store.RunNow{{Nominal: epoch + 2*minute, Run: id(200)}},
	}})
	if res.Code != store.CodeConflict {
		t.Errorf("stale start: %+v, want CodeConflict", res)
	}
}

func TestSchedule_OrdersWaitingByKind(t *testing.T) {
	m := withCatchUp(t, store.OverlapQueue)
	m.mustApply(store.Command{Kind: store.KindBackfill, Backfill: &store.Backfill{
		Schedule: "s", Version: 1, Spans: []store.Span{{From: epoch - 2*minute, To: epoch - minute}},
	}})
	m.sleep(minute)
	m.fire(epoch+5*minute, epoch+6*minute)
	if res := m.do(store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: "s", Run: id(300)}}); res.Code != store.CodeOverlap {
		t.Errorf("manual start with a full queue: %+v, want CodeOverlap", res)
	}
	var kinds []store.WaitKind
	for _, w := range m.s.Schedule("s").Waiting {
		kinds = append(kinds, w.Kind)
	}
	if diff := cmp.Diff([]store.WaitKind{store.WaitQueued, store.WaitMissed, store.WaitBackfill}, kinds); diff != "" {
		t.Errorf("waiting: -want +got\n%s", diff)
	}
	for what, b := range map[string]*store.Backfill{
		"stale version": {Schedule: "s", Version: 2, Before: 1}, "stale backfill count": {Schedule: "s", Version: 1},
		"future ticks": {Schedule: "s", Version: 1, Before: 1, Spans: []store.Span{{From: epoch, To: epoch + 6*minute}}},
	} {
		if res := m.do(store.Command{Kind: store.KindBackfill, Backfill: b}); res.Code == store.OK {
			t.Errorf("%s: accepted", what)
		}
	}
}

func TestBackfill_RetainsReplacedTriggerAndCalendar(t *testing.T) {
	m := withCatchUp(t, store.OverlapSkip)
	m.mustApply(store.Command{Kind: store.KindPutCalendar, Calendar: &store.PutCalendar{Calendar: store.Calendar{Name: "c"}}})
	with := put(minute, epoch+6*minute)
	with.Schedule.Schedule.Trigger.Except = []store.Exclusion{{Calendar: "c"}}
	m.mustApply(with)
	m.mustApply(store.Command{Kind: store.KindBackfill, Backfill: &store.Backfill{
		Schedule: "s", Version: 2, Spans: []store.Span{{From: epoch - 2*minute, To: epoch - minute}},
	}})
	m.mustApply(put(2*minute, epoch+6*minute))
	m.mustApply(put(3*minute, epoch+6*minute))
	sc := m.s.Schedule("s")
	if len(sc.Waiting) != 1 || len(sc.Earlier) != 1 || sc.TriggerOf(&sc.Waiting[0]).Every != minute {
		t.Fatalf("after two edits: Waiting = %+v, Earlier = %+v", sc.Waiting, sc.Earlier)
	}
	drop := store.Command{Kind: store.KindPutCalendar, Calendar: &store.PutCalendar{Calendar: store.Calendar{Name: "c"}, Delete: true}}
	if res := m.do(drop); res.Code != store.CodeConflict {
		t.Errorf("deleting a calendar in use: %+v, want CodeConflict", res)
	}
	for at := int64(-2); at < 0; at++ {
		m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: m.s.Schedule("s").Live[0]}})
		c := &store.StartCommand{Schedule: "s", Wait: m.s.Schedule("s").Waiting[0], Ticks: []store.RunNow{{Nominal: epoch + at*minute, Run: id(uint64(200 + at))}}}
		if at < -1 {
			c.Left = epoch - minute
		}
		m.mustApply(store.Command{Kind: store.KindStart, Start: c})
	}
	if sc := m.s.Schedule("s"); len(sc.Waiting)+len(sc.Earlier) != 0 {
		t.Errorf("Waiting = %+v, Earlier = %+v, want both empty", sc.Waiting, sc.Earlier)
	}
	m.mustApply(drop)
}

func TestQuota_DiscountsReplacedRun(t *testing.T) {
	m := newMachine(t)
	c := put(minute, epoch+minute)
	c.Schedule.Schedule.Overlap = store.OverlapReplace
	m.mustApply(c)
	m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: mail.Queue, MaxWaiting: 1}})
	for i := range uint64(2) {
		m.mustApply(store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: "s", Run: id(300 + i)}})
	}
	if live := m.s.Schedule("s").Live; len(live) != 1 || live[0] != id(301) {
		t.Errorf("live runs = %v, want only the second", live)
	}
	if res := m.do(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{mail.Encode()}, Runs: []store.NewRun{{ID: id(400)}}}}); res.Code != store.CodeQuota {
		t.Errorf("additional run: got %+v, want CodeQuota", res)
	}
}

// Queues are often full after an outage, which must not lose the missed tick.
func TestQuota_QueuesLateTick(t *testing.T) {
	for late, waits := range map[int64]int{second: 0, 60 * minute: 1} {
		m := minutely(t)
		m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: mail.Queue, MaxWaiting: 1}})
		m.mustApply(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{mail.Encode()}, Runs: []store.NewRun{{ID: id(400)}}}})
		m.sleep(minute + late)
		if res := m.fire(epoch+minute, epoch+1000*minute); res.Code != store.OK {
			t.Fatal(res)
		}
		sc := m.s.Schedule("s")
		if len(sc.Live) != 0 || len(sc.Waiting) != waits {
			t.Fatalf("%v late: %d live, %+v waits, want %d", time.Duration(late), len(sc.Live), sc.Waiting, waits)
		}
		if waits == 0 {
			continue
		}

		m.mustApply(cancel(id(400)))
		m.mustApply(store.Command{Kind: store.KindStart, Start: &store.StartCommand{
			Schedule: "s", Wait: sc.Waiting[0], Ticks: []store.RunNow{{Nominal: epoch + minute, Run: id(401)}},
		}})
		if r := m.s.LiveRun(id(401)); r == nil || r.More.Nominal != epoch+minute {
			t.Errorf("after the queue drained: run = %+v", r)
		}
	}
}

// The tick is recorded as missed while the queue is still full.
func TestQuota_QueuedTickStillExpires(t *testing.T) {
	for reason, set := range map[string]func(*store.Schedule){
		store.TooOld: func(sc *store.Schedule) { sc.MaxAge = 15 * minute },
		store.HadExpired: func(sc *store.Schedule) {
			spec := mail
			sc.Spec, spec.ExpireAfter = &spec, 15*minute
		},
	} {
		m := newMachine(t)
		c := put(minute, epoch+minute)
		set(&c.Schedule.Schedule)
		m.mustApply(c)
		m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: mail.Queue, MaxWaiting: 1}})
		m.mustApply(enqueue(mail, store.NewRun{ID: id(400)}))
		m.sleep(10 * minute)
		if res := m.fire(epoch+minute, epoch+1000*minute); res.Code != store.OK {
			t.Fatal(res)
		}

		var last store.Tick
		for range 2 {
			m.sleep(5 * minute)
			m.mustApply(store.Command{Kind: store.KindStart, Start: &store.StartCommand{
				Schedule: "s", Wait: m.s.Schedule("s").Waiting[0], Ticks: []store.RunNow{{Nominal: epoch + minute, Run: id(401)}},
			}})
			for tick := range m.s.UnflushedTicks() {
				last = *tick
			}
			if late := time.Duration(m.wall - epoch - minute); last.Outcome != 0 && late < 15*time.Minute {
				t.Errorf("%v late: got %+v, want it to wait", late, last)
			}
		}
		if m.s.LiveRun(id(401)) != nil || last.Outcome != store.TickMissed || last.Reason != reason {
			t.Errorf("19 minutes late: got %+v, want it missed: %s", last, reason)
		}
	}
}

// Its other options come from the current schedule.
func TestStart_KeepsPauseAndSignalsOfQueuedRun(t *testing.T) {
	m := newMachine(t)
	c := put(minute, epoch+minute)
	c.Schedule.Schedule.Overlap, c.Schedule.Schedule.QueueMax = store.OverlapQueue, 1
	m.mustApply(c)
	for i := range uint64(2) {
		m.mustApply(store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: "s", Run: id(300 + i)}})
	}
	m.mustApply(store.Command{Kind: store.KindPauseRun, Run: &store.RunCommand{ID: id(301)}})
	m.mustApply(store.Command{Kind: store.KindSignal, Signal: &store.SendSignal{Run: id(301), Signal: store.Signal{Name: "go", Value: []byte("1")}}})

	keyed := mail
	keyed.Key = "ann"
	c = put(minute, epoch+minute)
	c.Schedule.Schedule.Spec, c.Schedule.Schedule.Overlap, c.Schedule.Schedule.QueueMax = &keyed, store.OverlapQueue, 1
	m.mustApply(c)
	m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(300)}})
	m.mustApply(store.Command{Kind: store.KindStart, Start: &store.StartCommand{
		Schedule: "s", Wait: m.s.Schedule("s").Waiting[0], Ticks: []store.RunNow{{Run: id(301)}},
	}})

	r := m.s.LiveRun(id(301))
	if st := r.Steps(); r.Due != m.elapsed || st == nil || !st.Paused || len(st.Signals) != 1 {
		t.Errorf("run = %+v, want due, paused and with a signal", r)
	}
	if r.KeyID().Key != "ann" {
		t.Errorf("key = %q, want ann", r.KeyID().Key)
	}
}

func TestRunNow_IsIdempotent(t *testing.T) {
	m := newMachine(t)
	m.mustApply(put(minute, epoch+minute))
	again := store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: "s", Run: id(1)}}
	m.mustApply(again)
	for _, now := range []string{"live", "ended"} {
		if res := m.do(again); res.Code != store.CodeConflict {
			t.Errorf("while the run is %s: got %+v, want a conflict", now, res)
		}
		m.do(cancel(id(1)))
	}
}

func TestStart_AppliesLimitOfUpdatedKey(t *testing.T) {
	m := newMachine(t)
	m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", KeyLimit: 1}})
	define := func(key string) {
		t.Helper()
		spec := mail
		spec.Key = key
		c := put(minute, epoch+10_000*minute)
		c.Schedule.Schedule.Overlap, c.Schedule.Schedule.QueueMax, c.Schedule.Schedule.Spec = store.OverlapQueue, 1, &spec
		m.mustApply(c)
	}
	define("old")
	for n := range uint64(2) { // the second waits for the first
		m.mustApply(store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: "s", Run: id(1 + n)}})
	}
	define("new")
	m.mustApply(enqueue(mail, store.NewRun{ID: id(3), Key: "new"}))
	m.mustApply(lease(id(3)))

	m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(1)}})
	m.mustApply(store.Command{Kind: store.KindStart, Start: &store.StartCommand{
		Schedule: "s", Wait: m.s.Schedule("s").Waiting[0], Ticks: []store.RunNow{{Run: id(2)}},
	}})
	r := m.s.LiveRun(id(2))
	if r.Key != "new" {
		t.Fatalf("key = %q, want new", r.Key)
	}
	m.do(lease(id(2)))
	if m.s.LiveRun(id(2)).State == store.Running {
		t.Error("two runs leased despite KeyLimit 1")
	}

	m.complete(id(3))
	m.mustApply(lease(id(2)))
	m.complete(id(2))
	if n := m.s.KeyAtWork(r.KeyID()); n != 0 {
		t.Errorf("KeyAtWork = %d, want 0", n)
	}
}

// A quota can cause skips without a blocking run, but callers of Silenced report that run.
func TestSilenced_RequiresLiveRun(t *testing.T) {
	m := newMachine(t)
	c := put(minute, epoch+minute)
	c.Schedule.Schedule.Overlap, c.Schedule.Schedule.QueueMax = store.OverlapQueue, 1
	m.mustApply(c)
	for n := range int64(6) {
		m.sleep(minute)
		if res := m.fire(epoch+(n+1)*minute, epoch+(n+2)*minute); res.Code != store.OK {
			t.Fatalf("tick %d: %+v", n, res)
		}
		if n == 1 { // the first run finishes and the next tick stays queued
			m.mustApply(cancel(m.s.Schedule("s").Live[0]))
		}
	}
	if sc := m.s.Schedule("s"); len(sc.Live) != 0 || len(sc.Waiting) != 1 {
		t.Fatalf("got %d live runs and %d queued ticks, want 0 and 1", len(sc.Live), len(sc.Waiting))
	}
	for sc := range m.s.Silenced() {
		t.Errorf("schedule %q is silenced without a live run", sc.ID)
	}
}
