//go:build !legacy

package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/schedulertest"
)

// In a ticket program, goroutines receive simultaneous requests, wait for something else,
// and reply with their position in a shared list. Any order is valid, but the list that
// the final replay returns must agree with the replies.

var ticketTask = scheduler.NewTask[uint64, []string]("tickets")

func ticketUpdate(lane int) scheduler.Update[string, int] {
	return scheduler.NewUpdate[string, int](fmt.Sprint("ticket ", lane))
}

// generateTickets returns, for each goroutine, the wait that follows each of its requests.
func generateTickets(seed uint64) [][]waitKind {
	rng := rand.New(rand.NewPCG(seed, 3))
	lanes := make([][]waitKind, 2+rng.IntN(3))
	for i := range lanes {
		for range 1 + rng.IntN(3) {
			lanes[i] = append(lanes[i], waitKind(rng.IntN(int(waitKinds))))
		}
	}
	return lanes
}

func issueTickets(ctx context.Context, seed uint64) (holders []string, _ error) {
	var mu sync.Mutex
	serve := func(lane int, name string, kind waitKind) error {
		req, err := ticketUpdate(lane).Receive(ctx, "request "+name).Wait(ctx)
		if err == nil && kind != waitSignal { // the request is the only signal
			p := concurrentProgram{started: time.Now()}
			err = p.wait(ctx, &laneWait{name: name, kind: kind, to: time.Second})
		}
		if err != nil {
			return err
		}
		mu.Lock()
		position := len(holders)
		holders = append(holders, req.Value)
		mu.Unlock()
		return req.Reply(ctx, position, nil)
	}

	var wg sync.WaitGroup
	lanes := generateTickets(seed)
	errs := make([]error, len(lanes))
	for lane, kinds := range lanes {
		wg.Go(func() {
			for i := 0; i < len(kinds) && errs[lane] == nil; i++ {
				errs[lane] = serve(lane, fmt.Sprint(lane, ".", i), kinds[i])
			}
		})
	}
	wg.Wait()
	return holders, errors.Join(append(errs, scheduler.Sleep(ctx, "rest", time.Hour))...)
}

func requestTickets(t *testing.T, s *scheduler.Scheduler, seed uint64) {
	run := apitest.Enqueue(t, s, ticketTask, seed)
	lanes := generateTickets(seed)
	told := make([]string, len(slices.Concat(lanes...)))
	var mu sync.Mutex
	var callers sync.WaitGroup
	for lane, kinds := range lanes {
		callers.Go(func() {
			for i := range kinds {
				name := fmt.Sprint(lane, ".", i)
				position, err := ticketUpdate(lane).Call(t.Context(), s, run.ID(), name)
				if err != nil {
					t.Errorf("program %d: %v", seed, err)
				}
				mu.Lock()
				told[position] = name
				mu.Unlock()
			}
		})
	}
	callers.Wait()
	if holders, err := run.Wait(t.Context()); err != nil || !slices.Equal(holders, told) {
		t.Errorf("program %d %v: result %v, %v, but the replies were %v", seed, lanes, holders, err, told)
	}
}

func TestLongPrograms_SharedStateAgreesWithReplies(t *testing.T) {
	const size = 15
	for round := range uint64(thorough.Rounds(t, 1, 20)) {
		for i, mode := range []string{"node", "remote"} {
			t.Run(fmt.Sprint(mode, " ", round), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					handlers := []scheduler.Option{
						scheduler.WithHandler(ticketTask, issueTickets), schedulertest.CheckInputs(t),
						scheduler.WithFunc(idleTask, func(context.Context, int) error { return nil }),
					}
					var s *scheduler.Scheduler
					if mode == "remote" {
						s = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers))
						remotetest.StartWorker(t, s, handlers...)
					} else {
						s = apitest.Start(t, handlers...)
					}
					for n := range uint64(size) {
						requestTickets(t, s, (2*round+uint64(i))*size+n)
					}
				})
			})
		}
	}
}
