package cluster_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// A part of a group takes one second. The first two fail once, so they finish last
// and together.
type part struct{ Round, N int }

var (
	work          = scheduler.NewTask[part, int]("work", apitest.ExactBackoff(time.Second, 3))
	join          = scheduler.NewTask[[]scheduler.Future[int], int]("join")
	waitingGroup  = scheduler.NewTask[part, int]("waiting group")
	declaredGroup = scheduler.NewTask[part, int]("declared group")
	groups        = []scheduler.Task[part, int]{waitingGroup, declaredGroup}
)

// joinRecorder records how the groups finished.
type joinRecorder struct {
	mu    sync.Mutex       // guards the fields below
	last  map[int][]string // nodes that finished the first two parts, by round
	joins map[scheduler.RunID]int
}

func (r *joinRecorder) options(id string) []scheduler.Option {
	parts := func(ctx context.Context, group part) []scheduler.Future[int] {
		all := make([]scheduler.Future[int], group.N)
		for i := range all {
			all[i] = work.Step(ctx, string(rune('a'+i)), part{group.Round, i})
		}
		return all
	}
	return []scheduler.Option{
		scheduler.WithConcurrency(2),
		scheduler.WithHandler(work, func(ctx context.Context, p part) (int, error) {
			time.Sleep(time.Second)
			if p.N > 1 {
				return p.N, nil
			}
			if scheduler.Current(ctx).Attempt() == 1 {
				return 0, errors.New("not yet")
			}
			r.mu.Lock()
			defer r.mu.Unlock()
			r.last[p.Round] = append(r.last[p.Round], id)
			return p.N, nil
		}),
		scheduler.WithHandler(join, func(ctx context.Context, parts []scheduler.Future[int]) (int, error) {
			r.mu.Lock()
			r.joins[scheduler.Current(ctx).ID()]++
			r.mu.Unlock()
			results, err := scheduler.WaitAll(ctx, parts)
			slices.Sort(results)
			return len(slices.Compact(results)), err
		}),
		scheduler.WithHandler(waitingGroup, func(ctx context.Context, group part) (int, error) {
			all := parts(ctx, group)
			if _, err := scheduler.WaitAll(ctx, all); err != nil {
				return 0, err
			}
			return join.Step(ctx, "join", all).Wait(ctx)
		}),
		scheduler.WithWorkflow(declaredGroup, func(ctx context.Context, group part) (scheduler.Future[int], error) {
			return join.Step(ctx, "join", parts(ctx, group)), nil
		}),
	}
}

// The step after a parallel group runs exactly once, after the whole group has
// succeeded, even across leader changes.
func TestLongFieldBug24_JoinOfAGroup(t *testing.T) {
	e := &joinRecorder{last: make(map[int][]string), joins: make(map[scheduler.RunID]int)}
	rounds := thorough.Rounds(t, 6, 200)
	splitRounds := 0
	apitest.RunSimCluster(t, e.options, func(w *apitest.SimCluster) {
		t := w.T
		time.Sleep(3 * time.Second) // let all nodes connect
		for round := range rounds {
			leader := w.Leader()
			s := w.Nodes[w.Followers()[0]]
			n, forms := []int{5, 1, 5, 0}[round%4], groups
			if round%4 == 0 { // run one form, alternating
				forms = groups[round/4%2:][:1]
			}
			var runs []scheduler.Future[int]
			for _, group := range forms {
				runs = append(runs, apitest.Enqueue(t, s, group, part{round, n}))
			}

			// The first two parts retry a second after failing. Stop the leader as
			// they finish.
			time.Sleep(3*time.Second - 5*time.Millisecond + time.Duration(round%20)*time.Millisecond)
			w.Stop(leader)
			if err := w.NewNode(leader, cluster.Config{Peers: w.Peers()}).Start(w.Timeout(time.Minute)); err != nil {
				t.Fatal(err)
			}
			for _, run := range runs {
				if got, err := run.Wait(w.Timeout(time.Minute)); got != n || err != nil {
					t.Errorf("round %d: %d results, %v; want %d", round, got, err, n)
				}
			}
			e.mu.Lock()
			if last := e.last[round]; len(last) >= 2 && last[0] != last[1] {
				splitRounds++
			}
			for id, times := range e.joins {
				if times != 1 {
					t.Errorf("round %d: join %v ran %d times", round, id, times)
				}
			}
			clear(e.joins)
			e.mu.Unlock()
		}
	})
	if splitRounds == 0 && rounds > 100 { // a few rounds may never hit this case
		t.Error("the last two parts never finished on different nodes")
	}
}
