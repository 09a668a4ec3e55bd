//go:build !legacy

package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/schedulertest"
)

// A concurrent program is a tree of goroutines. Each performs a series of waits, and
// after each one increments a shared counter and reports its value in a step. No two
// waits end at about the same time, so a program that is never suspended has exactly
// one schedule. Suspensions and replays must change neither the times nor the values.

// slot is the spacing of the times at which waits end. It absorbs network latency.
const slot = 20 * time.Second

type waitKind int

const (
	waitTimer waitKind = iota
	waitTask
	waitSignal
	waitRace
	waitInline
	waitDeadline
	waitKinds
)

// A laneWait is one wait of a goroutine.
type laneWait struct {
	name     string
	kind     waitKind
	from, to time.Duration // since the program started
	starts   []*laneWait   // a goroutine that starts before the wait, if any
	awaited  bool          // the goroutine waits for its report
	rank     int64         // among the program's waits, by their end
}

type concurrentProgram struct {
	seed    uint64
	main    []*laneWait
	waits   map[string]*laneWait
	started time.Time

	mu       sync.Mutex
	reported map[string]bool
}

type laneReport struct {
	Seed  uint64
	Wait  string
	Count int64
}

var (
	concurrentTask = scheduler.NewTask[uint64, int64]("concurrent")
	reportTask     = scheduler.NewJob[laneReport]("report")
	idleTask       = scheduler.NewJob[int]("idle")
)

func generateConcurrent(seed uint64) *concurrentProgram {
	rng := rand.New(rand.NewPCG(seed, 2))
	p := &concurrentProgram{seed: seed, waits: make(map[string]*laneWait), reported: make(map[string]bool)}
	taken := make(map[time.Duration]bool)

	var lane func(prefix string, at time.Duration, depth int) []*laneWait
	lane = func(prefix string, at time.Duration, depth int) (waits []*laneWait) {
		for i := range 1 + rng.IntN(4-depth) {
			w := &laneWait{name: fmt.Sprint(prefix, i), kind: waitKind(rng.IntN(int(waitKinds))), from: at, awaited: rng.IntN(2) == 0}
			for w.to = at + slot*time.Duration(1+rng.IntN(1+20*rng.IntN(2))); taken[w.to]; {
				w.to += slot
			}
			taken[w.to], p.waits[w.name], at = true, w, w.to
			if depth < 2 && (depth+i == 0 || rng.IntN(3) == 0) {
				w.starts = lane(w.name+".", w.from, depth+1)
			}
			waits = append(waits, w)
		}
		return waits
	}
	p.main = lane("", 0, 0)

	for _, w := range p.waits {
		for end := range taken {
			if end <= w.to {
				w.rank++
			}
		}
	}
	return p
}

// runLane executes one goroutine, and joins those that it started.
func (p *concurrentProgram) runLane(ctx context.Context, waits []*laneWait, count *atomic.Int64, check func(*laneWait, int64)) error {
	var wg sync.WaitGroup
	errs := make([]error, len(waits))
	for i, w := range waits {
		if w.starts != nil {
			wg.Go(func() { errs[i] = p.runLane(ctx, w.starts, count, check) })
		}
		if err := p.wait(ctx, w); err != nil {
			return err
		}
		n := count.Add(1)
		check(w, n)
		if report := reportTask.Step(ctx, "report "+w.name, laneReport{p.seed, w.name, n}); w.awaited {
			if _, err := report.Wait(ctx); err != nil {
				return err
			}
		} else if _, err := scheduler.Current(ctx).Client().Get(ctx, report.ID()); err != nil {
			return err
		}
	}
	wg.Wait()
	return errors.Join(errs...)
}

func (p *concurrentProgram) wait(ctx context.Context, w *laneWait) (err error) {
	end := p.started.Add(w.to)
	switch w.kind {
	case waitTimer:
		err = scheduler.Sleep(ctx, w.name, time.Until(end))
	case waitTask:
		_, err = idleTask.Step(ctx, w.name, 0, scheduler.At(end)).Wait(ctx)
	case waitSignal:
		_, err = scheduler.NewSignal[int](w.name).Next(ctx).Wait(ctx)
	case waitRace:
		_, err = scheduler.WaitAny(ctx, w.name, scheduler.Timer(ctx, "early "+w.name, time.Until(end)), scheduler.Timer(ctx, "late "+w.name, 24*time.Hour))
	case waitInline:
		_, err = scheduler.Step(ctx, w.name, func(ctx context.Context) (int, error) {
			sleep(ctx, time.Until(end))
			return 0, ctx.Err()
		})
	case waitDeadline:
		limited, cancel := context.WithDeadline(ctx, end)
		defer cancel()
		if _, err = scheduler.NewSignal[int]("never").Receive(ctx, w.name).Wait(limited); errors.Is(err, context.DeadlineExceeded) {
			err = nil
		}
	}
	return err
}

// concurrentBatch holds programs by seed.
type concurrentBatch map[uint64]*concurrentProgram

func (b concurrentBatch) handlers(t *testing.T, replays *atomic.Int64) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithConcurrency(4 * batchSize),
		scheduler.WithFunc(idleTask, func(context.Context, int) error { return nil }),
		scheduler.WithHandler(concurrentTask, func(ctx context.Context, seed uint64) (int64, error) {
			replays.Add(1)
			var count atomic.Int64
			err := b[seed].runLane(ctx, b[seed].main, &count, func(w *laneWait, n int64) {
				if n != w.rank && ctx.Err() == nil {
					t.Errorf("program %d: wait %s (kind %d) returned as number %d, want %d", seed, w.name, w.kind, n, w.rank)
				}
			})
			return count.Load(), err
		}),
		scheduler.WithFunc(reportTask, func(_ context.Context, r laneReport) error {
			p := b[r.Seed]
			w := p.waits[r.Wait]
			if late := time.Since(p.started) - w.to; late < 0 || late > slot/2 || r.Count != w.rank {
				t.Errorf("program %d: wait %s (kind %d) reported %d after a delay of %v, want %d at once", p.seed, w.name, w.kind, r.Count, late, w.rank)
			}
			p.mu.Lock()
			defer p.mu.Unlock()
			p.reported[r.Wait] = true
			return nil
		}),
	}
}

func (p *concurrentProgram) operate(t *testing.T, s *scheduler.Scheduler) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Hour)
	defer cancel()
	p.started = time.Now()
	run, err := concurrentTask.Enqueue(ctx, s, p.seed)
	if err != nil {
		t.Error(err)
		return
	}
	var senders sync.WaitGroup
	defer senders.Wait()
	for _, w := range p.waits {
		if w.kind == waitSignal {
			senders.Go(func() {
				time.Sleep(w.to)
				if err := scheduler.NewSignal[int](w.name).Send(ctx, s, run.ID(), 1); err != nil {
					t.Errorf("program %d: %v", p.seed, err)
				}
			})
		}
	}

	count, err := run.Wait(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	if err != nil || int(count) != len(p.waits) || len(p.reported) != len(p.waits) {
		t.Errorf("program %d: result %d, %v with %d reports, want %d", p.seed, count, err, len(p.reported), len(p.waits))
	}
}

func TestLongPrograms_ConcurrentKeepTheirSchedule(t *testing.T) {
	const size = 15
	for round := range uint64(thorough.Rounds(t, 1, 20)) {
		for i, mode := range []string{"node", "remote", "forced replay"} {
			t.Run(fmt.Sprint(mode, " ", round), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					b := make(concurrentBatch)
					for n := range uint64(size) {
						seed := (3*round+uint64(i))*size + n
						b[seed] = generateConcurrent(seed)
					}

					var replays atomic.Int64
					var s *scheduler.Scheduler
					switch handlers := b.handlers(t, &replays); mode {
					case "remote":
						s = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers))
						remotetest.StartWorker(t, s, handlers...)
					case "forced replay":
						s = apitest.Start(t, append(handlers, schedulertest.ForceReplay(t), schedulertest.CheckInputs(t))...)
					default:
						s = apitest.Start(t, handlers...)
					}

					var wg sync.WaitGroup
					for _, p := range b {
						wg.Go(func() { p.operate(t, s) })
					}
					wg.Wait()
					if replays.Load() <= size {
						t.Error("no program was suspended")
					}
				})
			})
		}
	}
}
