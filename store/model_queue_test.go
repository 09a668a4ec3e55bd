package store_test

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

func TestRate_SpacesStarts(t *testing.T) {
	const second = int64(time.Second)
	for name, c := range map[string]struct {
		rate store.Rate
		want []int64 // start times with a permanent backlog
	}{
		"evenly spaced":    {store.Rate{N: 2, Per: second}, []int64{100, 100 + second/2, 100 + second}},
		"two at once":      {store.Rate{N: 1, Per: second, Burst: 2}, []int64{100, 100, 100 + second, 100 + 2*second}},
		"no limit":         {store.Rate{}, []int64{100, 100, 100}},
		"fractional gap":   {store.Rate{N: 3, Per: 10}, []int64{100, 104, 108}},
		"one in 146 years": {store.Rate{N: 2, Per: math.MaxInt64}, []int64{100, 100 + 1<<62}},
		"huge burst":       {store.Rate{N: 1, Per: math.MaxInt64 / 2, Burst: math.MaxUint32}, []int64{100, 100, 100}},
	} {
		t.Run(name, func(t *testing.T) {
			now, next := int64(100), int64(0)
			for i, want := range c.want {
				if now = max(now, c.rate.Opens(next)); now != want {
					t.Errorf("start %d: at %d, want %d", i, now, want)
				}
				next = c.rate.After(next, now)
			}
		})
	}
}

func TestRate_SurvivesRestartAndResetsOnChangeAtLevel1(t *testing.T) {
	s := newReplica(1)
	var log [][]byte
	now := int64(time.Hour)
	apply := func(cmd store.Command) store.Result {
		b := &store.Batch{Level: store.FormatLevel, Wall: now, Elapsed: now, Commands: []store.Command{cmd}}
		data := encodeBatch(t, b)
		log = append(log, data)
		return s.apply(t, uint64(len(log)), data)[0]
	}
	lease := func(n uint64) store.Code {
		res := apply(store.Command{Kind: store.KindLease, Lease: &store.Lease{Session: 1, Runs: []store.RunID{id(n)}}})
		if len(res.Each) > 0 {
			return res.Each[0]
		}
		return res.Code
	}
	want := func(what string, got, want store.Code) {
		t.Helper()
		if got != want {
			t.Errorf("%s: got %v, want %v", what, got, want)
		}
	}

	daily := &store.Queue{Name: "mail", KeyRate: store.Rate{N: 1, Per: int64(24 * time.Hour)}}
	spec := store.Spec{Task: "job", Queue: "mail", Retry: store.Retry{Attempts: 1}}
	enqueue := &store.Enqueue{Specs: [][]byte{spec.Encode()}}
	for n, key := range []string{"a", "a", "b", "a"} {
		enqueue.Runs = append(enqueue.Runs, store.NewRun{ID: id(uint64(n)), Key: key})
	}
	apply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n", Tasks: []string{"job"}}})
	apply(store.Command{Kind: store.KindPutQueue, Queue: daily})
	apply(store.Command{Kind: store.KindEnqueue, Enqueue: enqueue})

	want("the first of a day", lease(0), store.OK)
	want("the second", lease(1), store.CodeFull)
	want("the first of another key", lease(2), store.OK)

	s.restart(t, log)
	now += int64(23 * time.Hour)
	want("the second, after a restart", lease(1), store.CodeFull)
	now += int64(time.Hour)
	want("the second, a day later", lease(1), store.OK)

	want("the third", lease(3), store.CodeFull)
	daily.KeyRate.N = 2
	apply(store.Command{Kind: store.KindPutQueue, Queue: daily})
	want("the third, under a new rate", lease(3), store.OK)
}

// Nodes flush at different times, so a flush must not discard state that a leap
// correction needs.
func TestLongRate_LeapCorrectionIsIndependentOfFlushes(t *testing.T) {
	const tenants = 5000 // exceeds minSweepSize
	digest := func(flushes bool) uint64 {
		m := newMachine(t)
		m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{
			Name: store.TenantQueue(store.AnyTenant), Calls: store.Rate{N: 1, Per: 60 * minute},
		}})
		e := new(store.Enqueue)
		for n := range uint64(tenants) {
			spec := mail
			spec.Tenant = fmt.Sprint(n)
			e.Specs = append(e.Specs, spec.Encode())
			e.Runs = append(e.Runs, store.NewRun{ID: id(n), Spec: uint32(n)})
		}
		m.mustApply(store.Command{Kind: store.KindEnqueue, Enqueue: e})

		m.sleep(120 * minute)
		m.s.Apply(m.index+1, 2, &store.Batch{Level: 1, Wall: m.wall, Elapsed: m.elapsed, Leap: store.LeapInDoubt})
		if flushes {
			m.s.Flushed(m.s.TakeFlush())
		}
		m.s.Apply(m.index+2, 2, &store.Batch{Level: 1, Wall: m.wall, Elapsed: m.elapsed, Leap: store.LeapSettled, False: 120 * minute})
		return m.s.Digest()
	}
	if digest(true) != digest(false) {
		t.Error("a flush changed the digest")
	}
}

func TestRate_SurvivesRestartDuringLeap(t *testing.T) {
	digest := func(restarts bool) uint64 {
		m, kept := newMachine(t), memstore.New(memstore.Options{})
		flush := func() {
			f := m.s.TakeFlush()
			if err := kept.Commit(f, nil); err != nil {
				t.Fatal(err)
			}
			m.s.Flushed(f)
		}
		leap := func(b store.Batch) {
			m.index++
			b.Level, b.Wall, b.Elapsed = 1, m.wall, m.elapsed
			m.s.Apply(m.index, 1, &b)
		}

		m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Rate: store.Rate{N: 1, Per: 60 * minute, Burst: 3}}})
		m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}, store.NewRun{ID: id(2)}, store.NewRun{ID: id(3)}))
		m.mustApply(lease(id(1), id(2)))
		flush() // the starts are two hours ahead of their rate

		m.sleep(180 * minute)
		leap(store.Batch{Leap: store.LeapInDoubt})
		m.mustApply(lease(id(3)))
		m.sleep(61 * minute)
		m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "other", Limit: 1}})
		flush() // the rate limiter has refilled

		if restarts {
			m.s = loadState(t, kept)
		}
		leap(store.Batch{Leap: store.LeapSettled, False: 180 * minute})
		return m.s.Digest()
	}
	if digest(true) != digest(false) {
		t.Error("a restart changed the digest")
	}
}

func TestRate_RoomMatchesOpens(t *testing.T) {
	for _, r := range []store.Rate{
		{N: 1, Per: 10}, {N: 3, Per: 10}, {N: 2, Per: 7, Burst: 5}, {N: 1_000_000, Per: 1e9, Burst: 100}, {N: 1, Per: math.MaxInt64},
	} {
		for _, next := range []int64{0, 90, 100, 101, 107, 113, 120, 1000} {
			const now = 100
			want, at := 0, next
			for r.Opens(at) <= now {
				want, at = want+1, r.After(at, now)
			}
			if got := r.Room(next, now); got != want {
				t.Errorf("%+v: Room(%d) = %d, want %d", r, next, got, want)
			}

			const end = now + 25
			want, at = 0, next
			for t := int64(now); t <= end; t++ {
				for r.Opens(at) <= t && want < 1000 {
					want, at = want+1, r.After(at, t)
				}
			}
			if got := r.RoomUntil(next, now, end); min(got, 1000) != want {
				t.Errorf("%+v: RoomUntil(%d) = %d, want %d", r, next, got, want)
			}
		}
	}
}

func TestFormat2_RateStateMatchesGolden(t *testing.T) {
	checkGoldens(t, store.Level2, map[string]record{"rated": &store.Rated{Key: "mail", Next: 77, Excess: 5}})
}
