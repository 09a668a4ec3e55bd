package store_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
	"github.com/escapement-go/scheduler/store/storetest"
)

// entries generates n encoded batches from a seed.
func entries(tb testing.TB, seed uint64, n int) [][]byte {
	tb.Helper()
	g, s := storetest.NewGenerator(seed), store.NewState()
	g.Leaps, g.Steps = true, true
	log := make([][]byte, 0, n)
	for index := uint64(1); index <= uint64(n); index++ {
		b := g.Next(s)
		log = append(log, encodeBatch(tb, b))
		_, events := s.Apply(index, 1, b)
		g.Observe(index, events)
	}
	return log
}

func encodeBatch(tb testing.TB, b *store.Batch) []byte {
	tb.Helper()
	data, err := store.EncodeBatch(nil, b)
	if err != nil {
		tb.Fatal(err)
	}
	return data
}

func decode(tb testing.TB, data []byte) *store.Batch {
	tb.Helper()
	b, err := store.DecodeBatch(data)
	if err != nil {
		tb.Fatal(err)
	}
	return b
}

// Replicas that flush and restart at different times must agree.
func TestLongState_Replay(t *testing.T) {
	const n = 1200
	for seed := range uint64(thorough.Rounds(t, 1, 6)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			log := entries(t, seed, n)
			rng := rand.New(rand.NewPCG(seed, 9))
			eager, lazy, restarted := newReplica(1), newReplica(0), newReplica(5)
			for i, data := range log {
				index := uint64(i + 1)
				want := eager.apply(t, index, data)
				for name, r := range map[string]*replica{"that never flushes": lazy, "that restarts": restarted} {
					if diff := cmp.Diff(want, r.apply(t, index, data)); diff != "" {
						t.Fatalf("index %d: results of the state %s: -want +got\n%s", index, name, diff)
					}
				}
				if rng.IntN(40) == 0 {
					restarted.restart(t, log[:i+1])
				}
				if i%20 == 0 || i == n-1 {
					want := eager.s.Digest()
					if got := lazy.s.Digest(); got != want {
						t.Fatalf("index %d: digest %x without flushes, %x with", index, got, want)
					}
					if got := restarted.s.Digest(); got != want {
						t.Fatalf("index %d: digest %x with restarts, %x without", index, got, want)
					}
				}
			}
		})
	}
}

// replica is a state with its backend. every is the number of entries between
// flushes; 0 means never.
type replica struct {
	s       *store.State
	backend *memstore.Store
	every   uint64
}

func newReplica(every uint64) *replica {
	return &replica{s: store.NewState(), backend: memstore.New(memstore.Options{}), every: every}
}

func (r *replica) apply(t *testing.T, index uint64, data []byte) []store.Result {
	t.Helper()
	results, _ := r.s.Apply(index, 1, decode(t, data))
	if r.every == 0 || index%r.every != 0 {
		return results
	}
	if f := r.s.TakeFlush(); f != nil {
		if err := r.backend.Commit(f, nil); err != nil {
			t.Fatal(err)
		}
		if index%2 == 0 { // packing is optional
			f.Rest()
		}
		r.s.Flushed(f)
	}
	return results
}

// restart reloads the state and replays the whole log. Entries that the image
// already covers must have no effect.
func (r *replica) restart(t *testing.T, log [][]byte) {
	t.Helper()
	r.s = loadState(t, r.backend)
	from := r.s.Meta().Index
	for i, data := range log {
		results, events := r.s.Apply(uint64(i+1), 1, decode(t, data))
		if uint64(i+1) <= from && (results != nil || events != nil) {
			t.Fatalf("index %d is in the snapshot and was applied again", i+1)
		}
	}
}

func TestLongFlush_ContainsEveryFinishedRunAndTick(t *testing.T) {
	s, kept := store.NewState(), memstore.New(memstore.Options{})
	g := storetest.NewGenerator(3)
	g.Prune = false
	last, ticks := make(map[store.RunID]*store.Run), make(map[uint64][]store.Tick)
	flush := func() {
		f := s.TakeFlush()
		if f == nil {
			return
		}
		for _, row := range f.Ticks {
			if w := row.Tick; isWithdrawal(&w) {
				ticks[w.Schedule] = slices.DeleteFunc(ticks[w.Schedule], func(old store.Tick) bool { return old.To == w.To && old.Index <= w.Index })
			}
		}
		if err := kept.Commit(f, nil); err != nil {
			t.Fatal(err)
		}
		f.Rest()
		s.Flushed(f)
	}
	for index := uint64(1); index <= 1500; index++ {
		// The generator guesses the segment of a row. A node flushes, and reads it from storage.
		b := g.Next(s)
		for _, c := range b.Commands {
			if c.Resolve != nil {
				flush()
				_, c.Resolve.Run.Segment, _ = kept.FinalRun(c.Resolve.Run.ID)
			}
			if c.ChangeRun != nil {
				flush()
				_, c.ChangeRun.Run.Segment, _ = kept.FinalRun(c.ChangeRun.Run.ID)
			}
			if c.LateResult != nil {
				flush()
				_, c.LateResult.Run.Segment, _ = kept.FinalRun(c.LateResult.Run.ID)
			}
		}
		_, events := s.Apply(index, 1, b)
		g.Observe(index, events)
		for _, e := range events {
			switch {
			case e.Kind == store.EventTick:
				if cancelsCatchUp(e.Tick) {
					ticks[e.Tick.Schedule] = slices.DeleteFunc(ticks[e.Tick.Schedule], func(old store.Tick) bool { return old.From == e.Tick.From && old.Run == e.Tick.Run })
				}
				ticks[e.Tick.Schedule] = append(ticks[e.Tick.Schedule], *e.Tick)
			case e.Run != nil:
				last[e.Run.ID] = e.Run
			}
		}
		if index%13 == 0 || index == 1500 {
			flush()
		}
	}
	for id, want := range last {
		got := s.LiveRun(id)
		if want.State.Final() {
			got, _, _ = kept.FinalRun(id)
		}
		if got == nil || encoded(t, got) != encoded(t, want) {
			t.Errorf("run %v: %+v, want %+v", id, got, want)
		}
	}
	for schedule, decided := range ticks {
		checkLedger(t, kept, schedule, decided)
	}
}

// isWithdrawal reports whether the undo of a deletion wrote row, to erase the outcome that the
// deletion had recorded. Readers skip such a row, and it has no event.
func isWithdrawal(row *store.Tick) bool { return row.Outcome == 0 }

// checkLedger checks that a schedule's rows are disjoint and cover every decided tick.
func checkLedger(t *testing.T, kept *memstore.Store, schedule uint64, decided []store.Tick) {
	t.Helper()
	rows := make(map[int64]store.Tick)
	end := int64(math.MinInt64)
	for row, err := range kept.Ticks(schedule, math.MinInt64, math.MaxInt64, false) {
		if err != nil {
			t.Fatal(err)
		}
		if row.Backfill || isWithdrawal(row) {
			continue // may overlap other rows
		}
		if row.From <= end {
			t.Errorf("schedule %d: row %d to %d begins before %d, where the last one ends", schedule, row.From, row.To, end)
		}
		end = row.To
		rows[row.To] = *row
	}
	for _, d := range decided {
		if d.LetGo() || d.Backfill {
			continue
		}
		if got := rows[d.To]; got.Outcome != d.Outcome || got.From > d.From && d.From == d.To {
			t.Errorf("schedule %d: tick %d has the row %+v, want %+v", schedule, d.To, got, d)
		}
	}
}

func encoded(tb testing.TB, r *store.Run) string {
	tb.Helper()
	b, err := r.MarshalMsg(nil)
	if err != nil {
		tb.Fatal(err)
	}
	return string(b)
}

// The buffer belongs to the log or to a network frame.
func TestState_DoesNotAliasEntryBuffer(t *testing.T) {
	m := newMachine(t)
	apply := func(cmds ...store.Command) {
		t.Helper()
		data := encodeBatch(t, &store.Batch{Level: 1, Wall: m.wall, Elapsed: m.elapsed, Commands: cmds})
		m.index++
		results, _ := m.s.Apply(m.index, 1, decode(t, data))
		for _, res := range results {
			if res.Code != store.OK || res.Each != nil {
				t.Fatalf("got %+v", res)
			}
		}
		clear(data)
	}
	apply(enqueue(mail, store.NewRun{ID: id(1), Input: []byte("input"), Unique: "key", Trace: "trace", Meta: []store.Pair{{Key: "k", Value: "v"}}}))
	apply(lease(id(1)))
	fence := m.s.Meta().Fence
	apply(store.Command{Kind: store.KindCheckpoint, Checkpoint: &store.Checkpoint{Run: id(1), Fence: fence, Data: []byte("so far")}})
	if r := m.s.Run(id(1)); string(r.Input) != "input" || string(r.More.Checkpoint) != "so far" || r.Spec.Task != mail.Task {
		t.Errorf("running: got %+v, %+v", r, r.More)
	}
	apply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{
		Session: 1, Reports: []store.Report{{Run: id(1), Fence: fence, Outcome: store.OutcomeSucceeded, Result: []byte("result")}},
	}})
	r := m.s.Run(id(1))
	if got := string(r.Input) + " " + string(r.More.Result) + " " + r.More.Unique + " " + r.More.Trace + " " + r.More.Meta[0].Value; got != "input result key trace v" {
		t.Errorf("finished: got %q", got)
	}
}

// loadState returns the state that a node would restart with.
func loadState(t *testing.T, backend *memstore.Store) *store.State {
	t.Helper()
	img, err := backend.Image()
	if err != nil {
		t.Fatal(err)
	}
	s := store.NewState()
	if err := s.Load(img); err != nil {
		t.Fatal(err)
	}
	return s
}
