//nolint:thelper // these are test bodies, so failures should report their own lines
package storetest

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
)

// A runReferenceModel generates random run changes and tracks a backend's expected contents.
type runReferenceModel struct {
	rng         *rand.Rand
	ids         []store.RunID
	live, final map[store.RunID]*store.Run
}

const modelHours = 4

func newRunReferenceModel(seed uint64, n int) *runReferenceModel {
	ref := &runReferenceModel{
		rng:  rand.New(rand.NewPCG(seed, 7)),
		live: make(map[store.RunID]*store.Run), final: make(map[store.RunID]*store.Run),
	}
	for i := range n {
		ref.ids = append(ref.ids, runID(start.Add(time.Duration(i)*modelHours*time.Hour/time.Duration(n)), uint64(i)))
	}
	return ref
}

func (ref *runReferenceModel) spec() *store.Spec {
	spec := *testSpec
	switch ref.rng.IntN(10) {
	case 0:
		spec.Timeout = ref.rng.Int64()
	case 1, 2, 3:
		spec.Queue = "other"
	case 4:
		spec.Task, spec.Tenant = "report.build", "acme"
	}
	return &spec
}

func (ref *runReferenceModel) more() *store.RunMore {
	m := new(store.RunMore)
	if ref.rng.IntN(5) == 0 {
		m.Schedule = pickOf(ref.rng, "nightly", "hourly", "rare")
	}
	if ref.rng.IntN(9) == 0 {
		m.Meta = []store.Pair{{Key: "order", Value: fmt.Sprint(ref.rng.IntN(30))}, {Key: "shop", Value: "1"}}
	}
	if ref.rng.IntN(6) == 0 {
		m.Unique = fmt.Sprint("invoice ", ref.rng.IntN(12))
	}
	if ref.rng.IntN(4) == 0 {
		m.Error = fmt.Sprintf(pickOf(ref.rng, "order %d: card declined", "dial tcp 10.0.0.%d: refused"), ref.rng.IntN(99))
	}
	if ref.rng.IntN(4) == 0 {
		m.FailedAttempts = 1 + ref.rng.Uint32N(3)
		m.Attempts = []store.Attempt{{Worker: pickOf(ref.rng, "a", "b")}}
	}
	return m
}

func pickOf[T any](rng *rand.Rand, list ...T) T { return list[rng.IntN(len(list))] }

func (ref *runReferenceModel) query() *store.Query {
	q := &store.Query{Wall: ref.rng.Int64N(3_000), Elapsed: ref.rng.Int64N(3_000)}
	oneIn := func(n int, then func()) {
		if ref.rng.IntN(n) == 0 {
			then()
		}
	}

	oneIn(4, func() { q.States = store.StatesOf(store.Failed) })
	oneIn(8, func() { q.States |= store.StatesOf(store.Ready, store.Running) })
	oneIn(12, func() { q.States = store.Final })
	oneIn(4, func() { q.Tasks = []string{"report.build", "no.such"} })
	oneIn(6, func() { q.Queues = []string{"other"} })
	oneIn(6, func() { q.Tenants = []string{pickOf(ref.rng, "acme", "")} })
	oneIn(6, func() { q.Schedule = pickOf(ref.rng, "rare", "hourly", "none") })
	oneIn(6, func() { q.Meta = []store.Pair{{Key: "order", Value: fmt.Sprint(ref.rng.IntN(40))}} })
	oneIn(10, func() { q.Unique = fmt.Sprint("invoice ", ref.rng.IntN(2)) })
	oneIn(8, func() { q.Cause = store.CauseOf("mail.send", "order 5: card declined") })
	oneIn(8, func() { q.Took = ref.rng.Int64N(3e9) })
	oneIn(10, func() { q.Workers = []string{"a"} })
	oneIn(8, func() { q.Retrying = true })
	oneIn(8, func() { q.Parent = ref.ids[ref.rng.IntN(10)] })
	oneIn(8, func() { q.Text = "declined"; q.Quoted = []byte(q.Text) })
	oneIn(8, func() { q.FinishedSince = 2e9 })
	oneIn(4, func() { q.From = start.UnixMilli() + ref.rng.Int64N(modelHours*msPerHour) })
	oneIn(2, func() { q.From -= q.From % 60_000 })
	oneIn(4, func() { q.To = start.UnixMilli() + ref.rng.Int64N(modelHours*msPerHour) })
	oneIn(4, func() { q.Before = ref.ids[ref.rng.IntN(len(ref.ids))] })
	return q
}

func (ref *runReferenceModel) input() []byte {
	size := 1 + ref.rng.IntN(120)
	switch ref.rng.IntN(40) {
	case 0:
		size += ref.rng.IntN(6_000)
	case 1:
		size += ref.rng.IntN(40_000)
	}
	return bytes.Repeat([]byte{byte(size)}, size)
}

// change adds a random insert, update, finish, retry or delete of a run to f.
func (ref *runReferenceModel) change(f *store.Flush, id store.RunID) {
	r := liveRun(id, "")
	r.Spec, r.Input, r.More = ref.spec(), ref.input(), ref.more()
	r.Due, r.Clock = ref.rng.Int64N(3_000), pickOf(ref.rng, store.Wall, store.Elapsed)
	r.State = pickOf(ref.rng, store.Scheduled, store.Running)
	if ref.rng.IntN(20) == 0 {
		r.Step = &store.Step{Parent: ref.ids[ref.rng.IntN(10)], Name: "s"}
	}
	wasLive := ref.live[id] != nil
	if ref.final[id] != nil || wasLive && ref.live[id].More.Home != 0 {
		r.More.Home, r.More.Revived = 1, 1
	}

	switch ref.rng.IntN(4) {
	case 0, 1:
		addLive(f, r)
		ref.live[id] = r
		delete(ref.final, id)
	case 2:
		r.State = pickOf(ref.rng, store.Succeeded, store.Succeeded, store.Failed, store.Canceled)
		r.Started, r.Finished = 1+ref.rng.Int64N(1e9), 1e9+ref.rng.Int64N(3e9)
		addFinal(f, r, 0, wasLive)
		ref.final[id] = r
		delete(ref.live, id)
	case 3:
		if wasLive {
			f.Runs = append(f.Runs, store.ChangedRun{ID: id, Gone: true})
			delete(ref.live, id)
		}
	}
}

func testRandomChanges(t *testing.T, p Place) {
	ref := newRunReferenceModel(1, 1500)
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	for round := range thorough.Rounds(t, 20, 40) {
		f := flushes.next()
		at, n := ref.rng.IntN(len(ref.ids)), 1+ref.rng.IntN(30)
		switch {
		case round < 10: // ascending IDs
			for _, id := range ref.ids[round*100 : round*100+100] {
				ref.change(f, id)
			}
		case round%4 == 0: // a contiguous range
			for _, id := range ref.ids[at:min(at+300, len(ref.ids))] {
				ref.change(f, id)
			}
		default:
			for _, i := range ref.rng.Perm(len(ref.ids))[:n] {
				ref.change(f, ref.ids[i])
			}
		}
		commit(t, b, f)
		if round%8 == 0 {
			b = reopen(t, p, b)
		}
		ref.check(t, b)
	}

	f := flushes.next()
	for id := range ref.live {
		f.Runs = append(f.Runs, store.ChangedRun{ID: id, Gone: true})
	}
	clear(ref.live)
	commit(t, b, f)
	ref.check(t, b)
	closeBackend(t, b)
}

func (ref *runReferenceModel) check(t *testing.T, b Backend) {
	if got := b.Stats(); got.LiveRuns != int64(len(ref.live)) || got.FinalRuns != int64(len(ref.final)) {
		t.Fatalf("Stats() = %+v, want %d live and %d final runs", got, len(ref.live), len(ref.final))
	}
	got, want := make(map[string]string), make(map[string]string)
	if err := image(t, b).Runs(func(r *store.Run) error { got[r.ID.String()] = encode(r); return nil }); err != nil {
		t.Fatal(err)
	}
	for id, r := range ref.live {
		want[id.String()] = encode(r)
	}
	if !maps.Equal(got, want) {
		checkEqual(t, "live runs", got, want)
	}
	for _, i := range ref.rng.Perm(len(ref.ids))[:100] {
		id := ref.ids[i]
		r, _, err := b.FinalRun(id)
		if want := ref.final[id]; err != nil || (r == nil) != (want == nil) || r != nil && encode(r) != encode(want) {
			t.Fatalf("FinalRun(%v) = %+v, %v, want %+v", id, r, err, want)
		}
	}

	ref.checkList(t, b, new(store.Query))
	for range 8 {
		ref.checkList(t, b, ref.query())
		ref.checkCount(t, b, ref.query())
	}

	ref.checkCount(t, b, &store.Query{Wall: 1_000, Elapsed: 2_000})
}

func (ref *runReferenceModel) checkCount(t *testing.T, b Backend, q *store.Query) {
	by := store.Field(ref.rng.IntN(1 << 7))
	if ref.rng.IntN(2) == 0 {
		by &= store.ByMinute | store.ByState // the grouping of time series
	}
	var exclude []store.Unflushed
	want := make(store.Tally)
	for _, id := range slices.Backward(ref.ids) {
		if ref.rng.IntN(50) == 0 {
			exclude = append(exclude, store.Unflushed{ID: id})
			continue
		}
		for _, r := range []*store.Run{ref.live[id], ref.final[id]} {
			if r != nil && q.Matches(r) {
				want.Of(by.GroupOf(r, q.Wall, q.Elapsed)).AddRun(1, r)
			}
		}
	}
	got, err := b.Count(t.Context(), q, by, exclude)
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); err != nil || diff != "" {
		t.Fatalf("Count(%+v, by %b): %v, -want +got\n%s", q, by, err, diff)
	}
}

func (ref *runReferenceModel) checkList(t *testing.T, b Backend, q *store.Query) {
	var want []string
	for _, id := range slices.Backward(ref.ids) {
		for _, r := range []*store.Run{ref.live[id], ref.final[id]} {
			if r != nil && q.Matches(r) {
				want = append(want, encode(r))
			}
		}
	}
	if got := collect(t, b.Runs(t.Context(), q), func(r *store.Run) string { return encode(r) }); !slices.Equal(got, want) {
		checkEqual(t, fmt.Sprintf("runs that match %+v", q), got, want)
	}
}
