package replay_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/schedulertest"
)

// A payout is a transfer to one payee. Without a payee, it is a fee that all of them share.
type payout struct {
	Run   int
	Payee string
	Takes time.Duration
}

var (
	transfer = scheduler.NewTask[payout, int]("transfer", apitest.Untimed)
	payAll   = scheduler.NewJob[int]("payAll", apitest.Untimed)
)

// A payoutLedger counts transfers by their idempotency keys.
type payoutLedger struct {
	mu      sync.Mutex
	refuses string // a payee
	paid    map[string]bool
}

func (b *payoutLedger) transfer(ctx context.Context, p payout) (int, error) {
	select {
	case <-time.After(p.Takes):
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if p.Payee != "" && p.Payee == b.refuses {
		return 0, scheduler.Permanent(errBroken)
	}
	b.paid[fmt.Sprint(scheduler.Current(ctx).IdempotencyKey(), p.Payee)] = true
	return 0, nil
}

type payFunc func(ctx context.Context, b *payoutLedger, p payout) error

func payByTask(ctx context.Context, _ *payoutLedger, p payout) error {
	return apitest.ErrOf(transfer.Step(ctx, "pay "+p.Payee, p).Wait(ctx))
}

func payInline(ctx context.Context, b *payoutLedger, p payout) error {
	return apitest.ErrOf(scheduler.Step(ctx, "pay "+p.Payee, func(ctx context.Context) (int, error) { return b.transfer(ctx, p) }))
}

func payFee(ctx context.Context, _ *payoutLedger, p payout) error {
	return apitest.ErrOf(transfer.Step(ctx, "pay "+p.Payee, payout{Takes: time.Second}).Wait(ctx))
}

func payWithUndo(ctx context.Context, _ *payoutLedger, p payout) error {
	paid := transfer.Step(ctx, "pay "+p.Payee, p)
	child.Step(ctx, "refund "+p.Payee, "", scheduler.Undo(), scheduler.Needs(paid))
	return apitest.ErrOf(paid.Wait(ctx))
}

func payAfterInlineError(ctx context.Context, b *payoutLedger, p payout) error {
	if _, err := scheduler.Step(ctx, "find "+p.Payee, func(context.Context) (int, error) { return 0, io.EOF }); !errors.Is(err, io.EOF) {
		return err
	}
	return payByTask(ctx, b, p)
}

func payAfterVersion(ctx context.Context, b *payoutLedger, p payout) error {
	if _, err := scheduler.Version(ctx, p.Payee, 1); err != nil {
		return err
	}
	return payByTask(ctx, b, p)
}

func payAfterTask(ctx context.Context, b *payoutLedger, p payout) error {
	if _, err := child.Step(ctx, "verify "+p.Payee, p.Payee).Wait(ctx); err != nil {
		return err
	}
	return payByTask(ctx, b, p)
}

// A loopShape is a way to make all payouts of a map.
type loopShape struct {
	pay      payFunc // nil to declare all steps before waiting
	workers  int     // that take payouts from a list; 0 for a plain loop
	branches bool    // instead of goroutines
	sorted   bool
	retried  bool // a payout fails, and the run is retried manually
}

func (l loopShape) run(ctx context.Context, b *payoutLedger, payouts map[string]payout) error {
	payees := slices.Collect(maps.Keys(payouts))
	if l.sorted {
		slices.Sort(payees)
	}
	if l.pay == nil {
		var all []scheduler.Future[int]
		for _, payee := range payees {
			all = append(all, transfer.Step(ctx, "pay "+payee, payouts[payee]))
		}
		return apitest.ErrOf(scheduler.WaitAll(ctx, all))
	}

	queue := make(chan string, len(payees))
	for _, payee := range payees {
		queue <- payee
	}
	close(queue)
	work := func(ctx context.Context) (int, error) {
		for payee := range queue {
			if err := l.pay(ctx, b, payouts[payee]); err != nil {
				return 0, err
			}
		}
		return 0, nil
	}
	if l.workers == 0 {
		return apitest.ErrOf(work(ctx))
	}

	var branches []scheduler.Future[int]
	var goroutines sync.WaitGroup
	errs := make([]error, min(l.workers, len(payees)))
	for i := range errs {
		if l.branches {
			branches = append(branches, scheduler.Go(ctx, fmt.Sprint("worker ", i), work))
		} else {
			goroutines.Go(func() { _, errs[i] = work(ctx) })
		}
	}
	goroutines.Wait()
	return errors.Join(errors.Join(errs...), apitest.ErrOf(scheduler.WaitAll(ctx, branches)))
}

// The seed fixes the durations and the moments of the crashes, but not the order of maps and
// goroutines. All rounds make 960 runs.
func TestLongWorkGuard_NeverStopsUnchangedLoops(t *testing.T) {
	shapes := map[string]loopShape{
		"map":                  {pay: payByTask},
		"map, inline":          {pay: payInline},
		"map, fan-out":         {},
		"map, equal inputs":    {pay: payFee},
		"map, Undo":            {pay: payWithUndo},
		"map, inline errors":   {pay: payAfterInlineError},
		"map, versions":        {pay: payAfterVersion},
		"map, retried":         {pay: payByTask, retried: true},
		"goroutines":           {pay: payAfterTask, workers: 200},
		"pool":                 {pay: payAfterTask, workers: 3, sorted: true},
		"pool, map":            {pay: payAfterTask, workers: 3},
		"pool, inline":         {pay: payInline, workers: 3, sorted: true},
		"branches":             {pay: payAfterTask, workers: 200, branches: true, sorted: true},
		"branch pool":          {pay: payAfterTask, workers: 3, branches: true, sorted: true},
		"branch pool, inline":  {pay: payInline, workers: 3, branches: true, sorted: true},
		"branch pool, retried": {pay: payAfterTask, workers: 3, branches: true, sorted: true, retried: true},
	}
	runs := map[int]int{3: thorough.Rounds(t, 3, 20), 20: thorough.Rounds(t, 1, 20), 200: thorough.Rounds(t, 0, 20)}
	for seed, name := range slices.Sorted(maps.Keys(shapes)) {
		for _, size := range []int{3, 20, 200} {
			if runs[size] > 0 {
				t.Run(fmt.Sprint(name, "/", size), func(t *testing.T) {
					crashLoops(t, rand.New(rand.NewPCG(uint64(seed), uint64(size))), shapes[name], size, runs[size])
				})
			}
		}
	}
}

// crashLoops crashes the worker twice during some runs, none of which may stop or pay twice.
func crashLoops(t *testing.T, random *rand.Rand, shape loopShape, size, runs int) {
	t.Helper()
	b := &payoutLedger{paid: make(map[string]bool)}
	if shape.retried {
		b.refuses = "payee 1"
	}
	durations := make([]time.Duration, size*runs)
	for i := range durations {
		durations[i] = time.Duration(1000+random.IntN(2000)) * time.Millisecond
	}
	pay := func(ctx context.Context, run int) error {
		payouts := make(map[string]payout)
		for i := range size {
			payee := fmt.Sprint("payee ", i)
			payouts[payee] = payout{run, payee, durations[run*size+i]}
		}
		return shape.run(ctx, b, payouts)
	}
	verify := func(context.Context, string) (string, error) { time.Sleep(time.Second); return "", nil }

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		var ids []scheduler.RunID
		for run := range runs {
			ids = append(ids, apitest.Enqueue(t, s.Scheduler, payAll, run).ID())
		}
		for range 2 {
			s.Advance(time.Duration(1500+random.IntN(1000)) * time.Millisecond)
			s.CrashWorker()
			s.Advance(time.Duration(random.IntN(1+size/4)) * time.Second)
		}
		s.Advance(time.Hour)
		if shape.retried {
			b.mu.Lock()
			b.refuses = ""
			b.mu.Unlock()
			for _, id := range ids {
				apitest.NoError(t, s.RetryNow(t.Context(), id))
			}
			s.Advance(time.Hour)
		}

		for _, id := range ids {
			run := apitest.Get(t, s.Scheduler, id)
			stopped := slices.ContainsFunc(run.Attempts, func(a scheduler.Attempt) bool { return a.Outcome == "misfit" })
			if stopped || run.State != scheduler.Succeeded {
				t.Errorf("run is %v after the attempts %+v, want it to succeed without stopping", run.State, run.Attempts)
			}
		}
	}, guarded, apitest.Quiet, scheduler.WithFunc(payAll, pay), scheduler.WithHandler(transfer, b.transfer), scheduler.WithHandler(child, verify))
	apitest.WantEqual(t, "transfers", len(b.paid), size*runs)
}
