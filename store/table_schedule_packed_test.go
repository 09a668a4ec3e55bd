package store_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

// packed reports whether a schedule exists and is not held decoded.
func (m *machine) packed(id string) bool { return isPacked(m.s, id) }

func isPacked(s *store.State, id string) bool {
	return s.Schedule(id) != nil && !slices.ContainsFunc(slices.Collect(s.Awake()), func(sc *store.Schedule) bool { return sc.ID == id })
}

// flush calls meanwhile while a flush is in progress.
func (m *machine) flush(meanwhile func()) {
	f := m.s.TakeFlush()
	f.Rest()
	meanwhile()
	m.s.Flushed(f)
}

func TestPacking_PreservesSchedule(t *testing.T) {
	m := newMachine(t)
	m.mustApply(store.Command{Kind: store.KindPutCalendar, Calendar: &store.PutCalendar{
		Calendar: store.Calendar{Name: "holidays", Except: []store.Exclusion{{Days: []int32{1}}}},
	}})
	whole := put(0, m.wall+minute)
	sc := &whole.Schedule.Schedule
	sc.Trigger = store.Trigger{
		Kind: store.TriggerCron, Expr: "0 9 * * *", Zone: "Asia/Shanghai", Dialect: 3, Version: 1, DST: 2, HashKey: "key",
		Jitter: 5, From: 1, Until: m.wall * 2, Except: []store.Exclusion{{Spans: []store.Span{{From: 1, To: 2}}}, {Calendar: "holidays"}},
	}
	sc.Input, sc.Meta, sc.App, sc.Gen = []byte("{}"), []store.Pair{{Key: "a", Value: "b"}}, "payroll", 3
	sc.CatchUp, sc.MaxAge, sc.MaxCount, sc.Pace, sc.MaxRuns, sc.QueueMax = store.CatchUpAll, 4, 5, 6, 7, 8
	m.mustApply(whole)
	before, digest := m.s.Schedule("s"), m.s.Digest()
	if m.packed("s") {
		t.Error("packed before it was durable")
	}
	m.flush(func() {})
	if !m.packed("s") {
		t.Error("not packed after the flush")
	}
	same := cmp.Comparer(func(a, b *store.Spec) bool { return a == b })
	if diff := cmp.Diff(before, m.s.Schedule("s"), same); diff != "" {
		t.Errorf("packed: -want +got\n%s", diff)
	}
	if got := m.s.Digest(); got != digest {
		t.Errorf("packed digest = %x, want %x", got, digest)
	}
	for calendar, want := range map[string]int{"holidays": 1, "other": 0} {
		if got := len(slices.Collect(m.s.SchedulesWithout(calendar))); got != want {
			t.Errorf("schedules without %s: got %d, want %d", calendar, got, want)
		}
	}
	if m.s.NumSchedules() != 1 || len(slices.Collect(m.s.Schedules())) != 1 {
		t.Error("want exactly one listed schedule")
	}
}

// Schedules are packed only after a flush, so their size must trigger one.
func TestDirtyBytes_CountsScheduleDefinitions(t *testing.T) {
	m := &machine{tb: t, s: store.NewEvictingState(&store.Eviction{CacheBytes: store.DefaultCacheBytes}), wall: epoch, elapsed: epoch}
	m.mustApply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{"mail.send"}}})
	for _, size := range []int{0, 10_000} {
		c := put(0, m.wall+minute)
		c.Schedule.Schedule.Input = make([]byte, size)
		m.mustApply(c)
		if got := m.s.DirtyBytes(); got <= 2*size {
			t.Errorf("with an input of %d bytes: got %d, want more than %d", size, got, 2*size)
		}

		m.flush(func() {})
		if got := m.s.DirtyBytes(); got != 0 {
			t.Errorf("after a flush: got %d, want 0", got)
		}
	}
}

// Startup and bulk previews read these of every schedule, so they must not need decoding.
func TestPacking_PreservesFlagsAndNames(t *testing.T) {
	m, kept := newMachine(t), memstore.New(memstore.Options{})
	for id, sum := range map[string]uint64{"manual": 0, "declared": 7, "paused": 0} {
		c := put(0, m.wall+minute)
		c.Schedule.Schedule.ID, c.Schedule.Declared = id, sum
		m.mustApply(c)
	}
	m.mustApply(store.Command{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: "paused", Paused: true}})
	f := m.s.TakeFlush()
	f.Rest()
	if err := kept.Commit(f, nil); err != nil {
		t.Fatal(err)
	}
	m.s.Flushed(f)
	loaded := loadState(t, kept)
	for where, s := range map[string]*store.State{"after a flush": m.s, "after a restart": loaded} {
		for p := range s.Schedules() {
			sc := p.Schedule()
			if p.Declared() != (sc.ID == "declared") || p.Paused() != (sc.ID == "paused") {
				t.Errorf("%s: schedule %q: Declared = %v, Paused = %v", where, sc.ID, p.Declared(), p.Paused())
			}
			id, task, queue, tenant := p.Names()
			if got, want := [...]string{id, task, queue, tenant}, [...]string{sc.ID, sc.Spec.Task, sc.Spec.Queue, sc.Spec.Tenant}; got != want {
				t.Errorf("%s: Names = %q, want %q", where, got, want)
			}
		}
	}
}

func TestPacking_SkipsActiveSchedules(t *testing.T) {
	far := func(m *machine) int64 { return m.wall + minute }
	pause := store.Command{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: "s", Paused: true}}
	for name, c := range map[string]struct {
		next      func(m *machine) int64
		before    func(m *machine)
		meanwhile func(m *machine)
		except    []store.Exclusion
		rests     bool
	}{
		"far from its tick": {next: far, rests: true},
		"with an iCalendar": {next: far, except: []store.Exclusion{{ICS: []byte("BEGIN:VCALENDAR")}}},
		"near its tick":     {next: func(m *machine) int64 { return m.wall + 1e9 }},
		"paused near it":    {next: func(m *machine) int64 { return m.wall + 1e9 }, before: func(m *machine) { m.mustApply(pause) }, rests: true},
		"with a live run":   {next: far, before: func(m *machine) { m.fire(m.wall+minute, m.wall+2*minute) }, rests: true},
		"changed meanwhile": {next: far, meanwhile: func(m *machine) { m.mustApply(pause) }},
		"deleted meanwhile": {next: far, meanwhile: func(m *machine) {
			m.mustApply(store.Command{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: "s"}})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			first := put(0, c.next(m))
			if c.except != nil {
				first.Schedule.Schedule.Trigger.Except = c.except
			}
			m.mustApply(first)
			if c.before != nil {
				c.before(m)
			}
			m.flush(func() {
				if c.meanwhile != nil {
					c.meanwhile(m)
				}
			})
			if got := m.packed("s"); got != c.rests {
				t.Errorf("packed = %t, want %t", got, c.rests)
			}
			m.mustApply(put(1, c.next(m))) // updates work in every case
			if sc := m.s.Schedule("s"); sc == nil || sc.Trigger.Every != 1 || m.packed("s") {
				t.Errorf("after a change: %+v", sc)
			}
		})
	}
}

func TestPacking_MatchesAfterLoad(t *testing.T) {
	m, kept := newMachine(t), memstore.New(memstore.Options{})
	cron := store.Trigger{Kind: store.TriggerCron, Expr: "0 9 * * *", Zone: "Asia/Shanghai", Jitter: 5}
	except := cron
	except.Except = []store.Exclusion{{Days: []int32{1}}}
	for i, trigger := range []store.Trigger{
		{Kind: store.TriggerEvery, Every: 1e12},
		{Kind: store.TriggerDelay, Every: 1e12},
		{Kind: store.TriggerTimes, Times: []int64{1}},
		{Kind: store.TriggerCustom, Name: "moon"},
		cron, except,
	} {
		for _, next := range []int64{0, minute} {
			c := put(0, 0)
			c.Schedule.Schedule.ID = fmt.Sprint("s", i, "/", next)
			c.Schedule.Schedule.Trigger = trigger
			if next != 0 {
				c.Schedule.Next = m.wall + next
			}
			c.Schedule.Schedule.Input, c.Schedule.Schedule.Meta = []byte("{}"), []store.Pair{{Key: "a", Value: "b"}}
			m.mustApply(c)
			if i%2 == 0 {
				m.mustApply(store.Command{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: c.Schedule.Schedule.ID, Paused: true}})
			}
		}
	}
	m.mustApply(store.Command{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: "s0/0"}})
	f := m.s.TakeFlush()
	if err := kept.Commit(f, nil); err != nil {
		t.Fatal(err)
	}
	f.Rest()
	m.s.Flushed(f)

	loaded := loadState(t, kept)
	if got, want := loaded.Digest(), m.s.Digest(); got != want {
		t.Errorf("digest: got %x, want %x", got, want)
	}
	type pos struct {
		Schedule *store.Schedule
		Rests    bool
		Armed    store.Armed
	}
	positions := func(s *store.State) map[string]pos {
		all := make(map[string]pos)
		for at := range s.Schedules() {
			sc := at.Schedule()
			all[sc.ID] = pos{Schedule: sc, Rests: isPacked(s, sc.ID)}
		}
		for a := range s.Armed() {
			p := all[a.ID]
			p.Armed = a
			all[a.ID] = p
		}
		return all
	}
	before := positions(m.s)
	if diff := cmp.Diff(before, positions(loaded), cmpopts.IgnoreUnexported(store.Spec{})); diff != "" {
		t.Errorf("-before +after\n%s", diff)
	}
	var rest, armed int
	for _, p := range before {
		if p.Rests {
			rest++
		}
		if p.Armed != (store.Armed{}) {
			armed++
			if sc := p.Schedule; p.Armed != (store.Armed{ID: sc.ID, Number: sc.Number, Tick: sc.Next, Clock: sc.Trigger.TickClock()}) || !p.Rests || sc.Paused {
				t.Errorf("armed %+v of %+v", p.Armed, sc)
			}
		}
	}
	if rest == 0 || rest == len(before) || armed == 0 || armed == rest {
		t.Errorf("%d of %d packed and %d armed, want a mix", rest, len(before), armed)
	}
}

func TestPacking_PreservesTenantsThatShareOptions(t *testing.T) {
	m := newMachine(t)
	for _, tenant := range []string{"north", "s", "", strings.Repeat("long", 50), "north"} {
		c := put(0, m.wall+minute)
		sc := &c.Schedule.Schedule
		sc.Spec = sc.Spec.Copy()
		sc.Spec.Tenant = tenant
		m.mustApply(c)
		digest := m.s.Digest()
		m.flush(func() {})
		if got := m.s.Schedule("s").Spec.Tenant; !m.packed("s") || got != tenant || m.s.Digest() != digest {
			t.Errorf("tenant %q: got %q, packed %t, digest %x, want %x", tenant, got, m.packed("s"), m.s.Digest(), digest)
		}
	}
}
