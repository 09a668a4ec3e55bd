package dispatch_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
)

// Each seed plays one workload with and without overtaking. The order without it is the oracle.
func TestLongOvertaking_KeepsThreeQuartersOfTheRegularOrder(t *testing.T) {
	overtook, seeds := 0, thorough.Rounds(t, 24, 300)
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			width := 1 + int(seed/3%8*2)
			oracle, got := playWorkload(t, seed, width, false, withoutOvertaking), playWorkload(t, seed, width, false)
			if len(got) != len(oracle) {
				t.Fatalf("got %d starts, want %d", len(got), len(oracle))
			}
			turn := make(map[int]int)
			for i, s := range oracle {
				turn[s.job] = i
			}

			lastOfLine := make(map[string]int)
			for i, s := range got {
				if turn[s.job] < lastOfLine[s.line] {
					t.Errorf("job %d was overtaken in its line %s", s.job, s.line)
				}
				lastOfLine[s.line] = turn[s.job]

				next := slices.MinFunc(got[i:], func(a, b playedStart) int { return turn[a.job] - turn[b.job] })
				if next.job == s.job {
					continue
				}
				overtook++
				early := 0
				for _, other := range got[:i+1] {
					if turn[other.job] > turn[next.job] && other.ends > s.at {
						early++
					}
				}
				if early > width/4 || s.class < next.class {
					t.Errorf("%+v overtook %+v, and %d of %d slots are out of order", s, next, early, width)
				}
			}
		})
	}
	if overtook < 5*seeds {
		t.Errorf("only %d runs overtook; the test is ineffective", overtook)
	}
}

func TestLongOvertaking_NeverReordersFewerThanFourSlots(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 9, 150)) {
		width := 1 + int(seed/3%3)
		oracle, got := playWorkload(t, seed, width, true, withoutOvertaking), playWorkload(t, seed, width, true)
		if !slices.Equal(got, oracle) {
			t.Errorf("seed %d: got %v, want %v", seed, got, oracle)
		}
	}
}

// A playedStart is an attempt. Its times are in rounds.
type playedStart struct {
	job, at, ends int
	class         store.Priority
	line          string
}

// playWorkload executes random jobs through a bottleneck of the given width, which it checks
// is never idle. If live is set, jobs also arrive meanwhile, and some are retried. Otherwise all
// have aged before the first starts, so that the regular order does not depend on time.
func playWorkload(t *testing.T, seed uint64, width int, live bool, opts ...option) (starts []playedStart) {
	t.Helper()
	w, rnd := newFixture(t, 0, opts...), rand.New(rand.NewPCG(seed, 3))
	slots, queues := width, []string{"default", "a", "b", "c"}
	switch seed % 3 {
	case 1:
		slots, queues = 32, queues[:1]
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Limit: uint32(width)}})
	case 2:
		slots = 32
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: store.TenantQueue(""), Limit: uint32(width)}})
	}

	jobs := make(map[store.RunID]int)
	var lengths []int
	enqueue := func() {
		s := spec(classed(store.Priority(rnd.IntN(store.NumPriorities))), queuedIn(queues[rnd.IntN(len(queues))]))
		s.Task, s.Retry.Attempts = []string{"work", "other"}[rnd.IntN(2)], uint32(1+rnd.IntN(3))
		for range 1 + rnd.IntN(6) {
			jobs[w.enqueue(s, 0)] = len(lengths)
			lengths = append(lengths, 1+rnd.IntN(4))
		}
	}
	for len(jobs) < 60 {
		enqueue()
	}
	if !live {
		w.pass(2 * time.Minute)
	}
	w.reopen(slots, slots)
	w.d.SetCapacity(w.session, slots, 0)

	reports := make(map[int][]store.Report) // by round
	for round := 0; w.st.Live() > 0; round++ {
		w.wall, w.elapsed = w.wall+5*second, w.elapsed+5*second
		w.batch(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: w.session, Reports: reports[round]}})
		if live && round < 50 && round%5 == 0 {
			enqueue()
		}
		for _, g := range w.take() {
			job, s := jobs[g.Run.ID], g.Run.Spec
			ends := round + lengths[job]
			starts = append(starts, playedStart{job, round, ends, s.Priority, fmt.Sprint(s.Queue, s.Priority)})
			reports[ends] = append(reports[ends], reportOf(g, live && job%3 == 0))
		}

		stats := w.st.Queue(store.TenantQueue(""))
		if round > 2000 || !live && stats.Waiting > 0 && stats.Leased != width {
			t.Fatalf("round %d: %d of %d slots are used while %d runs wait", round, stats.Leased, width, stats.Waiting)
		}
	}
	if n := w.d.LineIndexes(); n > 0 {
		t.Errorf("%d indexes remain", n)
	}
	return starts
}

func reportOf(g dispatch.LeaseGrant, fails bool) store.Report {
	if fails {
		return store.Report{Run: g.Run.ID, Fence: g.Run.Fence, Outcome: store.OutcomeFailed, Error: "failed", Backoff: second}
	}
	return store.Report{Run: g.Run.ID, Fence: g.Run.Fence, Outcome: store.OutcomeSucceeded}
}

// The audit after each entry checks the index while workers, limits and keys change.
func TestLongOvertaking_IndexFollowsRandomChanges(t *testing.T) {
	indexed := 0
	for seed := range uint64(thorough.Rounds(t, 4, 60)) {
		c := newRandomFixture(t, seed)
		c.extraSlots = 4
		for i := range c.sessions {
			c.attach(i)
		}
		for range 150 {
			c.step()
			indexed += c.d.LineIndexes()
		}
	}
	if indexed < 100 {
		t.Errorf("only %d steps had an index; the test is ineffective", indexed)
	}
}
