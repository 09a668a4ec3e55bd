package store_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// declare sets schedule s for an application generation, or manually if app is "".
func declare(app string, generation uint64, input string) store.Command {
	c := put(minute, epoch+minute)
	c.Schedule.Schedule.App, c.Schedule.Schedule.Gen = app, generation
	c.Schedule.Schedule.Input = []byte(input)
	return c
}

func TestSchedule_GenerationSurvivesManualEdit(t *testing.T) {
	m := newMachine(t)
	m.mustApply(declare("app", 2, "two"))
	m.mustApply(declare("", 0, "manual edit"))
	m.mustApply(declare("app", 1, "one"))
	if got, want := string(m.s.Schedule("s").Input), "manual edit"; got != want {
		t.Errorf("after an older generation has started: got %q, want %q", got, want)
	}
	m.mustApply(declare("app", 3, "three"))
	if got, want := string(m.s.Schedule("s").Input), "three"; got != want {
		t.Errorf("after a newer generation has started: got %q, want %q", got, want)
	}
}

// A manual edit, by contrast, affects only future runs.
func TestSchedule_DeclarationUpdatesUnstartedRuns(t *testing.T) {
	m := newMachine(t)
	fire := func() *store.Run {
		t.Helper()
		m.sleep(minute)
		run := id(m.index)
		if res := m.fire(m.wall, m.wall+minute); res.Code != store.OK {
			t.Fatalf("tick: %+v", res)
		}
		return m.s.LiveRun(run)
	}
	redeclare := func(sum uint64, input, queue string) store.Command {
		c := declare("app", 1, input)
		spec := mail
		spec.Queue, spec.ExpireAfter = queue, int64(sum)*minute*60
		c.Schedule.Schedule.Spec, c.Schedule.Declared = &spec, sum
		return c
	}
	m.mustApply(redeclare(1, "one", "default"))
	began := fire()
	m.mustApply(lease(began.ID))
	waits := fire()
	m.mustApply(redeclare(0, "manual edit", "default"))
	if got := m.s.LiveRun(waits.ID); got != waits {
		t.Errorf("manual edit changed the run: %+v", got)
	}

	m.mustApply(redeclare(2, "two", "money"))
	if got := m.s.LiveRun(began.ID); string(got.Input) != "one" || got.Spec.Queue != "default" {
		t.Errorf("started run has input %q, queue %q, want the old ones", got.Input, got.Spec.Queue)
	}
	got := m.s.LiveRun(waits.ID)
	if string(got.Input) != "two" || got.Spec.Queue != "money" || got.More.Version != 3 || got.More.Nominal != waits.More.Nominal {
		t.Errorf("unstarted run has input %q, queue %q, version %d, want the new ones", got.Input, got.Spec.Queue, got.More.Version)
	}
	if want := waits.More.ExpireAt + 60*minute; got.More.ExpireAt != want {
		t.Errorf("ExpireAt = %d, want %d", got.More.ExpireAt, want)
	}
	if got.Due <= waits.Due || got.Due > waits.Due+second {
		t.Errorf("Due = %d, want just after %d", got.Due, waits.Due)
	}
}

// A tick may be overdue and undecided after a restart or an election.
func TestSchedule_OverdueTickSurvivesRedeclaration(t *testing.T) {
	for _, c := range []struct {
		name   string
		sum    uint64
		paused bool
		policy store.CatchUp
		want   int64
	}{
		{"declared", 2, false, store.CatchUpLatest, epoch + minute},
		{"manual edit", 0, false, store.CatchUpLatest, epoch + 10*minute},
		{"paused", 2, true, store.CatchUpLatest, epoch + 10*minute},
		{"catch up all", 2, false, store.CatchUpAll, epoch + 10*minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newMachine(t)
			first := put(minute, epoch+minute)
			first.Schedule.Declared = 1
			m.mustApply(first)
			m.mustApply(store.Command{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: "s", Paused: c.paused}})
			m.sleep(5 * minute)
			other := put(10*minute, epoch+10*minute)
			other.Schedule.Schedule.CatchUp, other.Schedule.Declared = c.policy, c.sum
			m.mustApply(other)
			if got := m.s.Schedule("s").Next; got != c.want {
				t.Errorf("the next tick is %v after the first one, want %v", time.Duration(got-epoch-minute), time.Duration(c.want-epoch-minute))
			}
			if res := m.fire(c.want, epoch+20*minute); !c.paused && res.Code != store.OK {
				t.Errorf("tick rejected: %+v", res)
			}
		})
	}
}

func TestSchedule_ChangedFixedDelayWaitsForLiveRun(t *testing.T) {
	m := newMachine(t)
	set := func(pause int64) {
		t.Helper()
		c := put(pause, m.elapsed+pause)
		c.Schedule.Schedule.Trigger.Kind = store.TriggerDelay
		m.mustApply(c)
	}
	set(minute)
	m.sleep(minute)
	run := id(m.index)
	if res := m.fire(m.elapsed, 0); res.Code != store.OK {
		t.Fatalf("tick: %+v", res)
	}

	set(2 * minute)
	if next := m.s.Schedule("s").Next; next != 0 {
		t.Errorf("next tick in %v, want none while the run is live", time.Duration(next-m.elapsed))
	}
	m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: run}})
	if next := m.s.Schedule("s").Next; next != m.elapsed+2*minute {
		t.Errorf("next tick %v after the run finished, want 2m", time.Duration(next-m.elapsed))
	}
}

func TestSchedule_OverdueTickSurvivesSwitchToFixedDelay(t *testing.T) {
	m := newMachine(t)
	set := func(sum uint64, kind store.TriggerKind) {
		t.Helper()
		c := put(minute, m.elapsed+minute)
		c.Schedule.Schedule.Trigger.Kind, c.Schedule.Schedule.Overlap, c.Schedule.Declared = kind, store.OverlapSkip, sum
		m.mustApply(c)
	}
	set(1, store.TriggerEvery)
	m.mustApply(store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: "s", Run: id(300)}})
	m.mustApply(lease(id(300)))
	m.sleep(2 * minute)
	set(2, store.TriggerDelay)

	if res := m.fire(epoch+minute, 0); res.Code != store.OK {
		t.Fatalf("tick rejected: %+v", res)
	}
	var last store.Tick
	for tick := range m.s.UnflushedTicks() {
		last = *tick
	}
	if last.From != epoch+minute || last.Outcome != store.TickSkipped {
		t.Errorf("tick = %+v, want skipped", last)
	}
	if next := m.s.Schedule("s").Next; next != 0 {
		t.Errorf("next tick in %v, want none while the run is live", time.Duration(next-m.elapsed))
	}
}

func TestDeleteSchedule_ByApplicationCancelsOnlyCatchUpRuns(t *testing.T) {
	for name, c := range map[string]struct {
		make func(m *machine)
		ends bool
	}{
		"missed": {func(m *machine) {
			m.sleep(60 * minute)
			m.fire(epoch+minute, epoch+100*minute)
		}, true},
		"on time": {func(m *machine) {
			m.sleep(minute)
			m.fire(epoch+minute, epoch+100*minute)
			m.sleep(60 * minute)
		}, false},
		"backfilled": {func(m *machine) {
			at := epoch - 60*minute
			m.mustApply(store.Command{Kind: store.KindBackfill, Backfill: &store.Backfill{Schedule: "s", Version: 1, Spans: []store.Span{{From: at, To: at}}}})
			m.mustApply(store.Command{Kind: store.KindStart, Start: &store.StartCommand{
				Schedule: "s", Wait: m.s.Schedule("s").Waiting[0], Ticks: []store.RunNow{{Nominal: at, Run: id(300)}},
			}})
		}, false},
		"behind an earlier run": {func(m *machine) {
			m.mustApply(store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: "s", Run: id(200)}})
			m.mustApply(lease(id(200)))
			m.sleep(minute)
			m.fire(epoch+minute, epoch+100*minute)
			m.sleep(60 * minute)
			m.mustApply(cancel(id(200)))
			m.mustApply(store.Command{Kind: store.KindStart, Start: &store.StartCommand{
				Schedule: "s", Wait: m.s.Schedule("s").Waiting[0], Ticks: []store.RunNow{{Nominal: epoch + minute, Run: id(300)}},
			}})
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			first := declare("app", 1, "")
			first.Schedule.Schedule.Overlap, first.Schedule.Schedule.QueueMax = store.OverlapQueue, 1
			m.mustApply(first)
			c.make(m)
			live := m.s.Schedule("s").Live
			if len(live) != 1 {
				t.Fatalf("live runs: %v, want one", live)
			}
			m.mustApply(store.Command{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: "s", App: "app", Gen: 2}})
			if ended := m.s.LiveRun(live[0]) == nil; ended != c.ends {
				t.Errorf("run finished = %v, want %v", ended, c.ends)
			}
		})
	}
}

func TestLongQueues_EvictsQueuesThatWereBusyAtAFlush(t *testing.T) {
	m := newMachine(t)
	const runs = 1000
	for n := range uint64(runs) {
		spec := mail
		spec.Queue, spec.Tenant = fmt.Sprintf("user-%d", n), fmt.Sprint(n)
		m.mustApply(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec.Encode()}, Runs: []store.NewRun{{ID: id(n)}}}})
	}
	m.s.Flushed(m.s.TakeFlush())
	queues, tenants := len(m.s.Queues()), len(m.s.Tenants())

	for n := range uint64(runs - 1) {
		m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(n)}})
	}
	m.s.Flushed(m.s.TakeFlush())
	if q, ts := queues-len(m.s.Queues()), tenants-len(m.s.Tenants()); q != runs-1 || ts != runs-1 {
		t.Errorf("evicted %d queues and %d tenants, want %d of each", q, ts, runs-1)
	}
}

func TestQueues_EvictsIdleUnconfiguredQueues(t *testing.T) {
	m := newMachine(t)
	m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "kept", Limit: 1}})
	before := m.s.Digest()
	for n := range uint64(2000) {
		spec := mail
		spec.Queue = fmt.Sprintf("user-%d", n)
		m.mustApply(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
			Specs: [][]byte{spec.Encode()}, Runs: []store.NewRun{{ID: id(n)}},
		}})
		if n > 0 {
			m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(n)}})
		}
	}
	m.s.Flushed(m.s.TakeFlush())
	var got []string
	for _, q := range m.s.Queues() {
		got = append(got, q.Name)
	}
	if len(got) != 2 || got[0] != "kept" || got[1] != "user-0" {
		t.Errorf("got %d queues %.100q, want the configured one and the one in use", len(got), got)
	}
	if m.s.Digest() == before {
		t.Error("digest did not change")
	}
}

// Editing a template at run time must not keep the next release from starting.
func TestTenant_RedeclaredAfterTemplateChanges(t *testing.T) {
	m := newMachine(t)
	set := func(part store.QueuePart, gen uint64, name, like string) {
		t.Helper()
		m.mustApply(store.Command{Kind: store.KindPutQueue, QueuePart: part, Queue: &store.Queue{
			Name: store.TenantQueue(name), Like: like, App: "shop", Gen: gen,
		}})
	}
	set(store.QueueConfig, 0, "gold", "")
	set(store.QueueDeclare, 1, "pro", "")
	set(store.QueueDeclare, 1, "acme", "pro")
	set(store.QueueConfig, 0, "pro", "gold")
	set(store.QueueDeclare, 2, "pro", "")
	set(store.QueueDeclare, 2, "acme", "pro")
	for name, want := range map[string]string{"pro": "gold", "acme": "pro"} {
		if got := m.s.Queue(store.TenantQueue(name)).Like; got != want {
			t.Errorf("tenant %s: Like = %q, want %q", name, got, want)
		}
	}
}

// A caller that skipped evaluating a custom trigger may have read a stale state.
func TestPutSchedule_KeepConflictsIfNextTickIsNeeded(t *testing.T) {
	m := newMachine(t)
	c := put(minute, 0)
	c.Schedule.Keep, c.Schedule.Declared = true, 1
	want := func(what string, want store.Code) {
		t.Helper()
		if res := m.do(c); res.Code != want {
			t.Errorf("%s: %+v, want %v", what, res, want)
		}
	}
	want("a new schedule", store.CodeConflict)
	first := put(minute, epoch+minute)
	first.Schedule.Declared = 1
	m.mustApply(first)
	want("same declaration", store.OK)
	c.Schedule.Schedule.Input, c.Schedule.Declared = []byte("2"), 2
	want("changed input", store.OK)
	m.mustApply(put(2*minute, epoch+2*minute)) // a manual edit
	want("repeated declaration", store.OK)
	m.mustApply(func() store.Command { // declare the active definition
		c := put(2*minute, 0)
		c.Schedule.Declared = 3
		return c
	}())
	want("declaration that changes the trigger", store.CodeConflict)
	if sc := m.s.Schedule("s"); sc.Version != 3 || sc.Next != epoch+2*minute || sc.Declared != 3 {
		t.Errorf("unexpected schedule %+v", sc)
	}
	m.do(store.Command{Kind: store.KindRearm, Rearm: &store.Rearm{Ticks: []store.RearmTick{{Schedule: "s", Version: 3, Armed: epoch + 2*minute}}}})
	c = put(2*minute, 0)
	c.Schedule.Keep, c.Schedule.Schedule.Input = true, []byte("3")
	want("no armed tick", store.CodeConflict)
}
