package cluster_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// countingHandler prints one number per second and returns its node's ID.
func countingHandler(node string) scheduler.Option {
	return scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
		for i := range 10 {
			if _, err := fmt.Fprintln(scheduler.Current(ctx).Output(), node, i+1); err != nil {
				return "", err
			}
			select {
			case <-time.After(time.Second):
			case <-ctx.Done():
				return "", context.Cause(ctx)
			}
		}
		return node, nil
	})
}

func countingHandlers(id string) []scheduler.Option { return []scheduler.Option{countingHandler(id)} }

func TestLongLogs_SameOnEveryNode(t *testing.T) {
	apitest.RunSimCluster(t, countingHandlers, func(w *apitest.SimCluster) {
		f := apitest.Enqueue(w.T, w.Nodes["a"], apitest.Echo, "")
		time.Sleep(50 * time.Millisecond) // let the run replicate
		var reading sync.WaitGroup
		for id, s := range w.Nodes {
			reading.Go(func() {
				n := 0
				for l, err := range s.Logs(w.Timeout(time.Minute), f.ID(), scheduler.LogFilter{Follow: true}) {
					if n++; err != nil || !strings.HasSuffix(l.Text, fmt.Sprintf(" %d", n)) || time.Since(l.Time) > 400*time.Millisecond {
						w.T.Errorf("node %s: line %d is %+v, %v, at %v", id, n, l, err, time.Now())
					}
				}
				if n != 10 {
					w.T.Errorf("node %s returned %d lines, want 10", id, n)
				}
			})
		}
		reading.Wait()
	})
}

func TestLongLogs_ReportUnreachableNode(t *testing.T) {
	apitest.RunSimCluster(t, countingHandlers, func(w *apitest.SimCluster) {
		f := apitest.Enqueue(w.T, w.Nodes["a"], apitest.Echo, "")
		at, err := f.Wait(w.Timeout(time.Minute))
		if err != nil {
			w.T.Fatal(err)
		}
		w.Isolate(at)
		for id, s := range w.Nodes {
			if id == at {
				continue
			}
			lines := apitest.Collect(w.T, s.Logs(w.Timeout(time.Minute), f.ID(), scheduler.LogFilter{}))
			if want := fmt.Sprintf("there may be more lines: node %s is unreachable", at); len(lines) != 1 || lines[0].Text != want || lines[0].Source != "gap" {
				w.T.Errorf("node %s: got %+v, want %q", id, lines, want)
			}
		}
	})
}

// Under partitions, an attempt's line numbers increase and every missing line is
// covered by a gap marker.
func TestLongLogs_ReportEveryGap(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 1, 20)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			apitest.RunSimCluster(t, countingHandlers, func(w *apitest.SimCluster) {
				rnd := rand.New(rand.NewPCG(seed, 0))
				var reading sync.WaitGroup
				for range 5 {
					id := w.IDs[rnd.IntN(3)]
					f, err := apitest.Echo.Enqueue(w.Timeout(10*time.Minute), w.Nodes[id], "")
					if err != nil {
						w.T.Fatal(err)
					}
					for id, s := range w.Nodes {
						reading.Go(func() {
							if _, err := s.Get(scheduler.Linearizable(w.Timeout(time.Hour)), f.ID()); err != nil { // the run may not have replicated yet
								w.T.Errorf("node %s: %v", id, err)
							}
							checkLog(w, s, id, f.ID(), scheduler.LogFilter{Follow: true})
							checkLog(w, s, id, f.ID(), scheduler.LogFilter{})
						})
					}
					time.Sleep(time.Duration(rnd.IntN(5000)) * time.Millisecond)
					w.Isolate(w.IDs[rnd.IntN(3)])
					time.Sleep(time.Duration(rnd.IntN(15_000)) * time.Millisecond)
					w.Net.Heal()
				}
				reading.Wait()
			})
		})
	}
}

func checkLog(w *apitest.SimCluster, s *scheduler.Scheduler, node string, id scheduler.RunID, f scheduler.LogFilter) {
	last := make(map[int]int64) // by attempt
	for l, err := range s.Logs(w.Timeout(time.Hour), id, f) {
		if err != nil {
			w.T.Errorf("node %s: %v", node, err)
			return
		}
		switch before := last[l.Attempt]; {
		case l.Source == "gap" && l.Number >= before:
		case l.Source != "gap" && l.Number == before+1 && strings.HasSuffix(l.Text, fmt.Sprintf(" %d", l.Number)):
		default:
			w.T.Errorf("node %s, %+v: line %d is followed by %+v", node, f, before, l)
		}
		last[l.Attempt] = l.Number
	}
}
