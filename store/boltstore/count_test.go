package boltstore_test

import (
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Runs move between the live and history buckets during a count that spans several
// transactions. Each must be counted exactly once.
func TestLongCount_IsExactDuringCommits(t *testing.T) {
	const runs, hours = 6_000, 5
	s := mustOpen(t, t.TempDir())
	defer s.Close()
	spec := sharedSpec(t)
	begin := time.UnixMilli(1_780_000_000_000)
	f := emptyFlush(1)
	for n := range uint64(runs) {
		r := benchRun(n, spec, []byte("1"), false)
		r.ID = store.NewRunID(begin.Add(time.Duration(n)*hours*time.Hour/runs), store.Entropy(0, n))
		addLive(f, r)
	}
	mustCommit(t, s, f)

	var all sync.WaitGroup
	all.Go(func() {
		rng := rand.New(rand.NewPCG(1, 2))
		for i := range uint64(150) {
			next := emptyFlush(2 + i)
			for _, n := range rng.Perm(runs)[:20] {
				c := f.Runs[n]
				if c.Final = !c.Final; c.Final {
					ended := *c.Run
					ended.State, ended.Started, ended.Finished = store.Succeeded, 1, 2
					c.Run, c.Gone, c.Segment = &ended, true, store.SegmentKey{Time: uint32(c.ID.Time().UnixMilli() / 3_600_000)}
				} else {
					live := *c.Run
					live.State, live.Started, live.Finished = store.Scheduled, 0, 0
					live.More = &store.RunMore{Home: 1, Revived: 1}
					c.Run, c.Gone = &live, false
				}
				next.Runs = append(next.Runs, c)
				f.Runs[n] = c
			}
			if err := s.Commit(next, nil); err != nil {
				t.Error(err)
			}
		}
	})
	defer all.Wait()
	for range 150 {
		tally, err := s.Count(t.Context(), &store.Query{Wall: 1, Elapsed: 1}, store.ByState, nil)
		if err != nil {
			t.Fatal(err)
		}
		n := int64(0)
		for _, c := range tally {
			n += c.N
		}
		if n != runs {
			t.Fatalf("%d runs, want %d: %v", n, runs, tally)
		}
	}
}
