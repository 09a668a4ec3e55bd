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
	c := &runReferenceModel{
		rng:  rand.New(rand.NewPCG(seed, 7)),
		live: make(map[store.RunID]*store.Run), final: make(map[store.RunID]*store.Run),
	}
	for i := range n {
		c.ids = append(c.ids, runID(start.Add(time.Duration(i)*modelHours*time.Hour/time.Duration(n)), uint64(i)))
	}
	return c
}

func (c *runReferenceModel) spec() *store.Spec {
	spec := *someSpec
	switch c.rng.IntN(10) {
	case 0:
		spec.Timeout = c.rng.Int64()
	case 1, 2, 3:
		spec.Queue = "other"
	case 4:
		spec.Task, spec.Tenant = "report.build", "acme"
	}
	return &spec
}

func (c *runReferenceModel) more() *store.RunMore {
	m := new(store.RunMore)
	if c.rng.IntN(5) == 0 {
		m.Schedule = pickOf(c.rng, "nightly", "hourly", "rare")
	}
	if c.rng.IntN(9) == 0 {
		m.Meta = []store.Pair{{Key: "order", Value: fmt.Sprint(c.rng.IntN(30))}, {Key: "shop", Value: "1"}}
	}
	if c.rng.IntN(4) == 0 {
		m.Error = fmt.Sprintf(pickOf(c.rng, "order %d: card declined", "dial tcp 10.0.0.%d: refused"), c.rng.IntN(99))
	}
	if c.rng.IntN(4) == 0 {
		m.FailedAttempts = 1 + c.rng.Uint32N(3)
		m.Attempts = []store.Attempt{{Worker: pickOf(c.rng, "a", "b")}}
	}
	return m
}

func pickOf[T any](rng *rand.Rand, list ...T) T { return list[rng.IntN(len(list))] }

func (c *runReferenceModel) query() *store.Query {
	q := &store.Query{Wall: c.rng.Int64N(3_000), Elapsed: c.rng.Int64N(3_000)}
	some := func(n int, then func()) {
		if c.rng.IntN(n) == 0 {
			then()
		}
	}

	some(4, func() { q.States = store.StatesOf(store.Failed) })
	some(8, func() { q.States |= store.StatesOf(store.Ready, store.Running) })
	some(12, func() { q.States = store.Final })
	some(4, func() { q.Tasks = []string{"report.build", "no.such"} })
	some(6, func() { q.Queues = []string{"other"} })
	some(6, func() { q.Tenants = []string{pickOf(c.rng, "acme", "")} })
	some(6, func() { q.Schedule = pickOf(c.rng, "rare", "hourly", "none") })
	some(6, func() { q.Meta = []store.Pair{{Key: "order", Value: fmt.Sprint(c.rng.IntN(40))}} })
	some(8, func() { q.Cause = store.CauseOf("mail.send", "order 5: card declined") })
	some(8, func() { q.Took = c.rng.Int64N(3e9) })
	some(10, func() { q.Workers = []string{"a"} })
	some(8, func() { q.Retrying = true })
	some(8, func() { q.Parent = c.ids[c.rng.IntN(10)] })
	some(8, func() { q.Text = "declined"; q.Quoted = []byte(q.Text) })
	some(8, func() { q.FinishedSince = 2e9 })
	some(4, func() { q.From = start.UnixMilli() + c.rng.Int64N(modelHours*hour) })
	some(2, func() { q.From -= q.From % 60_000 })
	some(4, func() { q.To = start.UnixMilli() + c.rng.Int64N(modelHours*hour) })
	some(4, func() { q.Before = c.ids[c.rng.IntN(len(c.ids))] })
	return q
}

// input returns a small random run input, or occasionally one of up to 40 KB.
func (c *runReferenceModel) input() []byte {
	size := 1 + c.rng.IntN(120)
	switch c.rng.IntN(40) {
	case 0:
		size += c.rng.IntN(6_000)
	case 1:
		size += c.rng.IntN(40_000)
	}
	return bytes.Repeat([]byte{byte(size)}, size)
}

// change adds a random insert, update, finish, retry or delete of a run to f.
func (c *runReferenceModel) change(f *store.Flush, id store.RunID) {
	r := liveRun(id, "")
	r.Spec, r.Input, r.More = c.spec(), c.input(), c.more()
	r.Due, r.Clock = c.rng.Int64N(3_000), pickOf(c.rng, store.Wall, store.Elapsed)
	r.State = pickOf(c.rng, store.Scheduled, store.Running)
	if c.rng.IntN(20) == 0 {
		r.Step = &store.Step{Parent: c.ids[c.rng.IntN(10)], Name: "s"}
	}
	wasLive := c.live[id] != nil
	if c.final[id] != nil || wasLive && c.live[id].More.Home != 0 {
		r.More.Home, r.More.Revived = 1, 1
	}

	switch c.rng.IntN(4) {
	case 0, 1:
		addLive(f, r)
		c.live[id] = r
		delete(c.final, id)
	case 2:
		r.State = pickOf(c.rng, store.Succeeded, store.Succeeded, store.Failed, store.Canceled)
		r.Started, r.Finished = 1+c.rng.Int64N(1e9), 1e9+c.rng.Int64N(3e9)
		addFinal(f, r, 0, wasLive)
		c.final[id] = r
		delete(c.live, id)
	case 3:
		if wasLive {
			f.Runs = append(f.Runs, store.ChangedRun{ID: id, Gone: true})
			delete(c.live, id)
		}
	}
}

func testRandomChanges(t *testing.T, p Place) {
	c := newRunReferenceModel(1, 1500)
	var fl writeBatchGenerator
	b := p.Open(t, Bounds{})
	for round := range thorough.Rounds(t, 20, 40) {
		f := fl.next()
		at, n := c.rng.IntN(len(c.ids)), 1+c.rng.IntN(30)
		switch {
		case round < 10: // ascending IDs
			for _, id := range c.ids[round*100 : round*100+100] {
				c.change(f, id)
			}
		case round%4 == 0: // a contiguous range
			for _, id := range c.ids[at:min(at+300, len(c.ids))] {
				c.change(f, id)
			}
		default:
			for _, i := range c.rng.Perm(len(c.ids))[:n] {
				c.change(f, c.ids[i])
			}
		}
		commit(t, b, f)
		if round%8 == 0 {
			b = reopened(t, p, b)
		}
		c.check(t, b)
	}

	f := fl.next()
	for id := range c.live {
		f.Runs = append(f.Runs, store.ChangedRun{ID: id, Gone: true})
	}
	clear(c.live)
	commit(t, b, f)
	c.check(t, b)
	closeBackend(t, b)
}

func (c *runReferenceModel) check(t *testing.T, b Backend) {
	if got := b.Stats(); got.LiveRuns != int64(len(c.live)) || got.FinalRuns != int64(len(c.final)) {
		t.Fatalf("Stats() = %+v, want %d live and %d final runs", got, len(c.live), len(c.final))
	}
	img, err := b.Image()
	if err != nil {
		t.Fatal(err)
	}
	got, want := make(map[string]string), make(map[string]string)
	if err := img.Runs(func(r *store.Run) error { got[r.ID.String()] = encode(r); return nil }); err != nil {
		t.Fatal(err)
	}
	for id, r := range c.live {
		want[id.String()] = encode(r)
	}
	if !maps.Equal(got, want) {
		checkEqual(t, "live runs", got, want)
	}
	for _, i := range c.rng.Perm(len(c.ids))[:100] {
		id := c.ids[i]
		r, _, err := b.FinalRun(id)
		if want := c.final[id]; err != nil || (r == nil) != (want == nil) || r != nil && encode(r) != encode(want) {
			t.Fatalf("FinalRun(%v) = %+v, %v, want %+v", id, r, err, want)
		}
	}

	c.checkList(t, b, new(store.Query))
	for range 8 {
		c.checkList(t, b, c.query())
		c.checkCount(t, b, c.query())
	}

	c.checkCount(t, b, &store.Query{Wall: 1_000, Elapsed: 2_000})
}

// checkCount compares Count with a brute-force count.
func (c *runReferenceModel) checkCount(t *testing.T, b Backend, q *store.Query) {
	by := store.Field(c.rng.IntN(1 << 7))
	if c.rng.IntN(2) == 0 {
		by &= store.ByMinute | store.ByState // the grouping of time series
	}
	var exclude []store.Unflushed
	want := make(store.Tally)
	for _, id := range slices.Backward(c.ids) {
		if c.rng.IntN(50) == 0 {
			exclude = append(exclude, store.Unflushed{ID: id})
			continue
		}
		for _, r := range []*store.Run{c.live[id], c.final[id]} {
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

// checkList compares Runs with a brute-force listing.
func (c *runReferenceModel) checkList(t *testing.T, b Backend, q *store.Query) {
	var want []string
	for _, id := range slices.Backward(c.ids) {
		for _, r := range []*store.Run{c.live[id], c.final[id]} {
			if r != nil && q.Matches(r) {
				want = append(want, encode(r))
			}
		}
	}
	if got := list(t, b.Runs(t.Context(), q), func(r *store.Run) string { return encode(r) }); !slices.Equal(got, want) {
		checkEqual(t, fmt.Sprintf("runs that match %+v", q), got, want)
	}
}
