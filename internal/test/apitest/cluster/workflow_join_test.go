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

// A part of a group takes a second. The first two fail once, and so end last and together.
type part struct{ Round, N int }

var (
	work   = scheduler.NewTask[part, int]("work", apitest.Exact(time.Second, 3))
	join   = scheduler.NewTask[[]scheduler.Future[int], int]("join")
	waits  = scheduler.NewTask[part, int]("group that waits")
	hands  = scheduler.NewTask[part, int]("group that is handed over")
	groups = []scheduler.Task[part, int]{waits, hands}
)

// ends are what became of the groups.
type ends struct {
	mu    sync.Mutex       // guards all below
	last  map[int][]string // by round: the nodes on which the first two parts have ended
	joins map[scheduler.RunID]int
}

func (e *ends) options(id string) []scheduler.Option {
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
			e.mu.Lock()
			defer e.mu.Unlock()
			e.last[p.Round] = append(e.last[p.Round], id)
			return p.N, nil
		}),
		scheduler.WithHandler(join, func(ctx context.Context, parts []scheduler.Future[int]) (int, error) {
			e.mu.Lock()
			e.joins[scheduler.Current(ctx).ID()]++
			e.mu.Unlock()
			results, err := scheduler.WaitAll(ctx, parts)
			slices.Sort(results)
			return len(slices.Compact(results)), err
		}),
		scheduler.WithHandler(waits, func(ctx context.Context, group part) (int, error) {
			all := parts(ctx, group)
			if _, err := scheduler.WaitAll(ctx, all); err != nil {
				return 0, err
			}
			return join.Step(ctx, "join", all).Wait(ctx)
		}),
		scheduler.WithWorkflow(hands, func(ctx context.Context, group part) (scheduler.Future[int], error) {
			return join.Step(ctx, "join", parts(ctx, group)), nil
		}),
	}
}

// The step after a parallel group runs once, when all of the group have succeeded, whoever leads meanwhile.
func TestFieldBug24_JoinOfAGroup(t *testing.T) {
	e := &ends{last: make(map[int][]string), joins: make(map[scheduler.RunID]int)}
	rounds := thorough.Rounds(t, 6, 200)
	apart := 0
	apitest.InBubble(t, e.options, func(w *apitest.World) {
		t := w.T
		time.Sleep(3 * time.Second) // all are in contact
		for round := range rounds {
			leader := w.Leader()
			s := w.Nodes[w.Followers()[0]]
			n, forms := []int{5, 1, 5, 0}[round%4], groups
			if round%4 == 0 { // one alone, in turn
				forms = groups[round/4%2:][:1]
			}
			var runs []scheduler.Future[int]
			for _, group := range forms {
				runs = append(runs, apitest.Enqueue(t, s, group, part{round, n}))
			}

			// The first two begin again a second after they have failed. As they end, the leader goes.
			time.Sleep(3*time.Second - 5*time.Millisecond + time.Duration(round%20)*time.Millisecond)
			w.Stop(leader)
			if err := w.Make(leader, cluster.Config{Peers: w.Peers()}).Start(w.Soon(time.Minute)); err != nil {
				t.Fatal(err)
			}
			for _, run := range runs {
				if got, err := run.Wait(w.Soon(time.Minute)); got != n || err != nil {
					t.Errorf("round %d: %d results, %v; want %d", round, got, err, n)
				}
			}
			e.mu.Lock()
			if last := e.last[round]; len(last) >= 2 && last[0] != last[1] {
				apart++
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
	if apart == 0 && rounds > 100 { // a few may all miss it
		t.Error("in no round have the last two ended on two nodes")
	}
}
