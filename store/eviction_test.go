package store_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

// An evictingReplica is a state that evicts every run that it can.
type evictingReplica struct {
	*store.State
	eviction *store.Eviction
	backend  *memstore.Store

	flush *store.Flush
	stage int
}

func newEvictingReplica() *evictingReplica {
	backend := memstore.New(memstore.Options{})
	e := &store.Eviction{Source: backend}
	return &evictingReplica{State: store.NewEvictingState(e), eviction: e, backend: backend}
}

const flushStages = 4

// advance performs the next stages of flushing, between which entries may be applied.
func (r *evictingReplica) advance(t *testing.T, stages int) {
	t.Helper()
	for range stages {
		switch r.stage {
		case 0:
			if r.flush = r.TakeFlush(); r.flush == nil {
				return
			}
		case 1:
			whole, err := r.eviction.LoadFlush(r.flush)
			if err == nil {
				err = r.backend.Commit(whole, nil)
			}
			if err != nil {
				t.Fatal(err)
			}
		case 2:
			r.Flushed(r.flush)
		case 3:
			for r.Evict(r.flush) {
			}
		}
		r.stage = (r.stage + 1) % flushStages
	}
}

func (r *evictingReplica) do(t *testing.T, c store.Command) {
	t.Helper()
	if results, _ := r.Apply(r.Meta().Index+1, 1, &store.Batch{Commands: []store.Command{c}}); results[0].Code != store.OK {
		t.Fatalf("command %v: %+v", c.Kind, results[0])
	}
}

// enqueue adds and evicts n runs with random IDs. Each input is the run's ID.
func (r *evictingReplica) enqueue(t *testing.T, rng *rand.Rand, n int) (ids []store.RunID) {
	t.Helper()
	r.do(t, store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{"task"}}})
	e := &store.Enqueue{Specs: [][]byte{(&store.Spec{Task: "task", Queue: "a"}).Encode(), (&store.Spec{Task: "task", Queue: "b"}).Encode()}}
	for range n {
		id := store.NewRunID(time.UnixMilli(rng.Int64N(1e6)), store.Entropy(0, rng.Uint64()))
		run := store.NewRun{ID: id, Input: id[:]}
		if id[15]%2 == 1 {
			run.Spec, run.Key = 1, id.String()
		}
		e.Runs, ids = append(e.Runs, run), append(ids, id)
	}
	r.do(t, store.Command{Kind: store.KindEnqueue, Enqueue: e})
	r.advance(t, flushStages)
	return ids
}

// checkFlushedRuns checks that the state can rebuild the backend's live runs.
func (r *evictingReplica) checkFlushedRuns(t *testing.T) {
	t.Helper()
	runs := slices.Collect(r.FlushedRuns(store.RunID{}, store.RunID{0xff}))
	if want := r.backend.Stats().LiveRuns; int64(len(runs)) != want {
		t.Fatalf("FlushedRuns: got %d runs, want %d", len(runs), want)
	}
	for _, run := range runs {
		stored, _ := r.backend.StoredRuns([]store.RunID{run.ID})
		want, _ := stored[0].MarshalMsg(nil)
		if got, _ := run.SalvagePayloads(want).MarshalMsg(nil); !bytes.Equal(got, want) {
			t.Fatalf("FlushedRuns: got %+v, want %+v", run, stored[0])
		}
	}
}

// A runMap is a [store.RunSource].
type runMap map[store.RunID]*store.Run

func (m runMap) StoredRuns(ids []store.RunID) (runs []*store.Run, _ error) {
	for _, id := range ids {
		runs = append(runs, m[id])
	}
	return runs, nil
}

// encodeEventRuns returns the complete encoding of the runs in events.
func encodeEventRuns(t *testing.T, e *store.Eviction, events []store.Event) (data []byte, evicted int) {
	t.Helper()
	for _, event := range events {
		if event.Run == nil {
			continue
		}
		if event.Run.Evicted() {
			evicted++
		}
		runs := []*store.Run{event.Run}
		if err := e.Load(runs); err != nil {
			t.Fatal(err)
		}
		data, _ = runs[0].MarshalMsg(data)
	}
	return data, evicted
}

func TestLongEviction_DoesNotChangeBehavior(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 1, 12)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			rng, spilled := rand.New(rand.NewPCG(seed, 1)), make(runMap)
			spill := &store.Eviction{Source: spilled, Spill: func(r *store.Run) error { spilled[r.ID] = r; return nil }}
			plain, flushing, spilling := store.NewState(), newEvictingReplica(), store.NewEvictingState(spill)

			evicted := 0
			for i, data := range entries(t, seed, 1000) {
				index := uint64(i + 1)
				wantResults, events := plain.Apply(index, 1, decode(t, data))
				wantRuns, _ := encodeEventRuns(t, nil, events)
				for e, s := range map[*store.Eviction]*store.State{flushing.eviction: flushing.State, spill: spilling} {
					results, events := s.Apply(index, 1, decode(t, data))
					runs, n := encodeEventRuns(t, e, events)
					evicted += n
					if !reflect.DeepEqual(results, wantResults) || !bytes.Equal(runs, wantRuns) || s.Live() != plain.Live() || i%25 == 0 && s.Digest() != plain.Digest() {
						t.Fatalf("index %d: state diverged (spilling: %v)", index, s == spilling)
					}
				}

				if err := spilling.Spill(); err != nil {
					t.Fatal(err)
				}
				flushing.advance(t, rng.IntN(flushStages+1))
				if i%5 == 0 && flushing.stage != 2 { // at that stage the backend is ahead
					flushing.checkFlushedRuns(t)
				}
				if flushing.backend.Stats().Index == index && rng.IntN(20) == 0 {
					img, err := flushing.backend.Image()
					flushing.State, flushing.stage = store.NewEvictingState(flushing.eviction), 0
					if err := errors.Join(err, flushing.Load(img)); err != nil {
						t.Fatal(err)
					}
				}
			}

			for u := range plain.UnflushedRuns() {
				if got := spilling.Run(u.ID); u.Run != nil && (got == nil || got.State != u.Run.State) {
					t.Errorf("run %v after spilling: got %+v, want %+v", u.ID, got, u.Run)
				}
			}
			if evicted == 0 || len(spilled) == 0 {
				t.Errorf("%d events had evicted runs and %d runs were spilled, want some of each", evicted, len(spilled))
			}
		})
	}
}

func TestEviction_ListsEachRunOnceWhileRunsChangeForm(t *testing.T) {
	r, rng := newEvictingReplica(), rand.New(rand.NewPCG(1, 2))
	ids := r.enqueue(t, rng, 3000)
	kept, doomed := ids[:800], ids[800:]

	seen := make(map[store.RunID]int)
	for run := range r.LiveRuns() {
		seen[run.ID]++
		r.do(t, store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: kept[rng.IntN(len(kept))]}})
		for range min(3, len(doomed)) {
			r.do(t, store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: doomed[0]}})
			doomed = doomed[1:]
		}
		r.advance(t, rng.IntN(2))
	}
	for run := range r.ScanRuns() {
		seen[run.ID]++
	}

	runs := slices.Collect(r.NewestRuns())
	if err := r.eviction.Load(runs); err != nil || len(runs) != len(kept) || r.Live() != len(kept) {
		t.Fatalf("listed %d of %d live runs (%v), want %d", len(runs), r.Live(), err, len(kept))
	}
	slices.SortFunc(kept, func(a, b store.RunID) int { return b.Compare(a) })
	for i, id := range kept {
		run, keyed := runs[i], id[15]%2 == 1
		if seen[id] != 2 || run.ID != id || !bytes.Equal(run.Input, id[:]) || keyed != (run.Key == id.String()) || keyed != (run.Spec.Queue == "b") {
			t.Fatalf("run %v was seen %d times in two listings, and is %+v", id, seen[id], run)
		}
	}
}

func TestEviction_RejectsWrongPayload(t *testing.T) {
	r := newEvictingReplica()
	id := r.enqueue(t, rand.New(rand.NewPCG(1, 2)), 1)[0]
	intact := r.Digest()

	for name, source := range map[string]runMap{"missing": {}, "empty": {id: {}}, "changed": {id: {Input: make([]byte, len(id))}}} {
		r.eviction.Source = source
		runs := []*store.Run{r.LiveRun(id)}
		if err := r.eviction.Load(runs); !errors.Is(err, store.ErrCorrupt) || !strings.Contains(err.Error(), id.String()) {
			t.Errorf("%s: got %v, want ErrCorrupt with the run's ID", name, err)
		}
		if !runs[0].Evicted() || r.Digest() == intact {
			t.Errorf("%s: the payload was accepted", name)
		}
	}
}

func TestEviction_PlaceholderIsNeverStored(t *testing.T) {
	r := newEvictingReplica()
	id := r.enqueue(t, rand.New(rand.NewPCG(1, 2)), 1)[0]
	if lookalike := (&store.Run{Input: bytes.Clone(r.LiveRun(id).Input)}); lookalike.Evicted() {
		t.Error("an input with the placeholder's text counts as evicted")
	}

	r.do(t, store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id}})
	if got := r.DirtyBytes(); got != len(id) {
		t.Errorf("DirtyBytes: got %d, want %d", got, len(id))
	}
	if err := r.backend.Commit(r.TakeFlush(), nil); !errors.Is(err, store.ErrEvicted) {
		t.Errorf("Commit without LoadFlush: got %v, want ErrEvicted", err)
	}
}

func TestLongEviction_ClockCorrectionResumesAfterRestart(t *testing.T) {
	const runs, ahead, hold = 20, 120 * minute, 60 * minute
	e := &store.Enqueue{Specs: [][]byte{(&store.Spec{Task: "task", Queue: "a", UniqueFor: hold}).Encode()}}
	input := make([]byte, 1<<20)
	for n := range uint64(runs) {
		e.Runs = append(e.Runs, store.NewRun{ID: id(n + 1), Input: input, Due: hold, Unique: fmt.Sprint(n)})
	}
	cancel := func(n uint64) store.Command {
		return store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(n)}}
	}

	for level, wantEntries := range map[uint16]int{store.Level1: 1, store.Level2: 3} {
		plain, restarting := store.NewState(), newEvictingReplica()
		apply := func(b store.Batch) {
			plain.Apply(plain.Meta().Index+1, 1, &b)
			restarting.Apply(plain.Meta().Index, 1, &b)
			restarting.advance(t, flushStages)
			img, err := restarting.backend.Image()
			restarting.State = store.NewEvictingState(restarting.eviction)
			if err := errors.Join(err, restarting.Load(img)); err != nil || plain.Digest() != restarting.Digest() {
				t.Fatalf("level %d: states differ at index %d (%v)", level, plain.Meta().Index, err)
			}
		}
		apply(store.Batch{Wall: epoch, Elapsed: epoch, Commands: []store.Command{
			{Kind: store.KindSetCluster, Cluster: &store.SetCluster{ID: "c", Level: level}},
			{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{"task"}}},
			{Kind: store.KindEnqueue, Enqueue: e},
		}})
		apply(store.Batch{Wall: epoch + ahead, Elapsed: epoch + ahead, Leap: store.LeapInDoubt})
		apply(store.Batch{Wall: epoch, Leap: store.LeapSettled, False: ahead, Commands: []store.Command{cancel(1), cancel(runs)}})
		entries := 1
		for ; plain.CorrectingLeap(); entries++ {
			apply(store.Batch{Wall: epoch, Leap: store.LeapCorrecting})
		}
		if entries != wantEntries || plain.Live() != runs-2 {
			t.Errorf("level %d: corrected %d runs in %d entries, want %d in %d", level, plain.Live(), entries, runs-2, wantEntries)
		}

		want := epoch + ahead + hold
		for _, n := range e.Runs {
			r := plain.LiveRun(n.ID)
			_, held := plain.UniqueHolder("task", n.Unique, want-1)
			_, heldLater := plain.UniqueHolder("task", n.Unique, want)
			if !held || heldLater != (r != nil) || r != nil && r.Due != want {
				t.Errorf("level %d: run %s was not shifted exactly once", level, n.Unique)
			}
		}
	}
}
