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
)

// In a seating program, goroutines collect payments, and announce the next free seat after
// each. Some payments fail, and an operator resolves or repeats them in random order. Any
// seating is valid, but every replay must agree with the announcements so far.

type paymentKind int

const (
	payByTask paymentKind = iota
	payInline
	payInRace
	payThenBook // the wait is for a dependent step
	payOrLinger // a failure is followed by a wait that the retry does not reach
	paymentKinds
)

type seatPayment struct {
	Guest string
	Kind  paymentKind
	Takes time.Duration
}

var (
	seatingTask = scheduler.NewTask[[][]seatPayment, []string]("seating")
	seatFeeTask = scheduler.NewTask[seatPayment, seatPayment]("seat fee", scheduler.AtMostOnce())
	seatLogTask = scheduler.NewTask[seatPayment, seatPayment]("seat log")
)

type seatingProgram struct {
	t   *testing.T
	rng *rand.Rand

	mu        sync.Mutex
	failures  map[string]int // left, by guest
	tried     map[string]bool
	announced map[string]int
}

func (p *seatingProgram) generate() [][]seatPayment {
	lanes := make([][]seatPayment, 2+p.rng.IntN(3))
	for i := range lanes {
		for j := range 1 + p.rng.IntN(2) {
			guest := fmt.Sprint(i, ".", j)
			lanes[i] = append(lanes[i], seatPayment{guest, paymentKind(p.rng.IntN(int(paymentKinds))), time.Duration(1+p.rng.IntN(9)) * time.Second})
			p.failures[guest] = max(p.rng.IntN(5)-2, 0)
		}
	}
	return lanes
}

// charge is slow only at first, so that a repetition races with the replay.
func (p *seatingProgram) charge(_ context.Context, pay seatPayment) (seatPayment, error) {
	p.mu.Lock()
	fails, first := p.failures[pay.Guest] > 0, !p.tried[pay.Guest]
	p.failures[pay.Guest]--
	p.tried[pay.Guest] = true
	p.mu.Unlock()

	if first {
		time.Sleep(pay.Takes)
	}
	if fails {
		return pay, scheduler.Permanent(errors.New("no answer"))
	}
	return pay, nil
}

func (p *seatingProgram) collect(ctx context.Context, pay seatPayment) error {
	if pay.Kind == payInline {
		_, err := scheduler.Step(ctx, pay.Guest, func(ctx context.Context) (seatPayment, error) { return p.charge(ctx, pay) })
		return err
	}
	paid := seatFeeTask.Step(ctx, pay.Guest, pay)
	switch pay.Kind {
	case payThenBook:
		paid = seatLogTask.From(ctx, "book "+pay.Guest, paid)
	case payInRace:
		if _, err := scheduler.WaitAny(ctx, "race "+pay.Guest, paid, scheduler.Timer(ctx, "limit "+pay.Guest, 1000*time.Hour)); err != nil {
			return err
		}
	}
	_, err := paid.Wait(ctx)
	if err != nil && pay.Kind == payOrLinger {
		return errors.Join(err, scheduler.Sleep(ctx, "linger "+pay.Guest, 2*time.Second))
	}
	return err
}

func (p *seatingProgram) announce(ctx context.Context, guest string, seat int) error {
	told, err := scheduler.Step(ctx, "announce "+guest, func(context.Context) (int, error) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.announced[guest] = seat
		return seat, nil
	})
	if err == nil && told != seat {
		p.t.Errorf("guest %s was told seat %d, but a replay assigned %d", guest, told, seat)
	}
	return err
}

func (p *seatingProgram) seat(ctx context.Context, lanes [][]seatPayment) (seated []string, _ error) {
	var mu sync.Mutex
	serve := func(pay seatPayment) error {
		if err := p.collect(ctx, pay); err != nil {
			return err
		}
		mu.Lock()
		seat := len(seated)
		seated = append(seated, pay.Guest)
		mu.Unlock()
		return p.announce(ctx, pay.Guest, seat)
	}

	var wg sync.WaitGroup
	errs := make([]error, len(lanes))
	for i, lane := range lanes {
		wg.Go(func() {
			for j := 0; j < len(lane) && errs[i] == nil; j++ {
				errs[i] = serve(lane[j])
			}
		})
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		return nil, scheduler.Permanent(err)
	}
	return seated, scheduler.Sleep(ctx, "replay once more", time.Minute)
}

// repair resolves some of the failed payments, and retries the workflow if that did not.
func (p *seatingProgram) repair(s *scheduler.Scheduler, id scheduler.RunID) {
	ctx := p.t.Context()
	plan, err := s.PlanRetry(ctx, id)
	apitest.NoError(p.t, err)

	var named []scheduler.RunID
	for _, i := range p.rng.Perm(len(plan.Steps)) {
		step := plan.Steps[i]
		if step.State != scheduler.Failed {
			continue
		}
		named = append(named, step.Run)
		if step.Task == seatFeeTask.Name() && p.rng.IntN(3) > 0 {
			continued, err := s.Resolve(ctx, step.Run, seatPayment{})
			apitest.NoError(p.t, err)
			if continued {
				return
			}
		}
	}
	if len(named) == 0 {
		apitest.NoError(p.t, s.RetryNow(ctx, id))
	} else {
		apitest.NoError(p.t, s.RetrySteps(ctx, id, named...))
	}
}

func checkSeating(t *testing.T, seed uint64) {
	p := &seatingProgram{t: t, rng: rand.New(rand.NewPCG(seed, 4)), failures: map[string]int{}, tried: map[string]bool{}, announced: map[string]int{}}
	handlers := []scheduler.Option{
		apitest.Quiet, scheduler.WithConcurrency(8), scheduler.WithHandler(seatingTask, p.seat), scheduler.WithHandler(seatFeeTask, p.charge),
		scheduler.WithHandler(seatLogTask, func(_ context.Context, pay seatPayment) (seatPayment, error) { return pay, nil }),
	}
	var s *scheduler.Scheduler
	if seed%5 == 0 {
		s = apitest.Start(t, apitest.Quiet, scheduler.WithConcurrency(scheduler.NoWorkers))
		remotetest.StartWorker(t, s, handlers...)
	} else {
		s = apitest.Start(t, handlers...)
	}

	lanes := p.generate()
	t.Logf("payments %v, failures %v", lanes, p.failures)
	modes := [][]scheduler.RunOption{nil, {scheduler.StrictRetry()}, {pauseAnHour}, {scheduler.StrictRetry(), pauseAnHour}}
	run := apitest.Enqueue(t, s, seatingTask, lanes, modes[seed%4]...)
	for range 10 {
		time.Sleep(2 * time.Minute)
		if apitest.Get(t, s, run.ID()).State == scheduler.Succeeded {
			break
		}
		p.repair(s, run.ID())
	}

	seated, err := run.Wait(t.Context())
	apitest.NoError(t, err)
	apitest.WantEqual(t, "guests", len(seated), len(slices.Concat(lanes...)))
	for seat, guest := range seated {
		apitest.WantEqual(t, "seat announced to "+guest, p.announced[guest], seat)
	}
}

func TestLongPrograms_ResolveAndRetryAgreeWithAnnouncements(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 30, 600)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { checkSeating(t, seed) })
		})
	}
}
