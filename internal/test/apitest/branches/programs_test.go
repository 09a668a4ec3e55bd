package branches_test

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/worker"
)

// A random program keeps one digest of everything that its branches have seen, in order
// and without a lock. Each step stores the digest from the time of its call, so a replay
// that sees another sequence gets back a value other than the one that it passed.

type witnessInput struct {
	Digest   uint32
	FailOnce string // if set, the first execution with this key fails permanently
}

var witness = scheduler.NewTask[witnessInput, uint32]("witness")

// A laboratory is the world outside of the programs.
type laboratory struct {
	unit                  time.Duration // of delays
	seen                  sync.Map
	examples              sync.Map // the first difference, by seed
	executions, witnessed atomic.Int32
	differences           atomic.Int32
}

func (l *laboratory) firstTime(key string) bool {
	_, seen := l.seen.LoadOrStore(key, true)
	return !seen
}

// delay varies between executions, and is often equal between steps.
func (l *laboratory) delay() { time.Sleep(rand.N[time.Duration](4) * l.unit) }

func (l *laboratory) options() []scheduler.Option {
	return []scheduler.Option{
		silent, scheduler.WithConcurrency(1000),
		scheduler.WithHandler(witness, func(_ context.Context, in witnessInput) (uint32, error) {
			l.delay()
			if in.FailOnce != "" && l.firstTime(in.FailOnce) {
				return 0, scheduler.Permanent(errRefused)
			}
			return in.Digest, nil
		}),
		scheduler.WithHandler(subject, func(ctx context.Context, seed int) (string, error) {
			l.executions.Add(1)
			return "", (&program{laboratory: l, seed: seed}).main(ctx)
		}),
	}
}

// A program is one execution of a handler.
type program struct {
	*laboratory
	seed    int
	digest  uint32
	holders int
	common  branch
}

func (p *program) see(events ...any) {
	p.digest = crc32.Update(p.digest, crc32.IEEETable, fmt.Append(nil, events...))
}

func (p *program) compare(ctx context.Context, name string, sent, stored uint32, err error) error {
	p.witnessed.Add(1)
	if err == nil && sent != stored {
		p.differences.Add(1)
		p.examples.LoadOrStore(p.seed, fmt.Sprintf("step %q, after %d manual retries", name, retryplan.Generation(worker.Current(ctx).Run())))
	}
	return err
}

func (p *program) task(ctx context.Context, name, failOnce string) error {
	sent := p.digest
	stored, err := witness.Step(ctx, name, witnessInput{sent, failOnce}).Wait(ctx)
	return p.compare(ctx, name, sent, stored, err)
}

func (p *program) inline(ctx context.Context, name string, fails func() bool) error {
	sent := p.digest
	stored, err := scheduler.Step(ctx, name, func(context.Context) (uint32, error) {
		p.delay()
		if fails() {
			return 0, errRefused
		}
		return sent, nil
	})
	if err == nil {
		witness.Step(ctx, name+" cleanup", witnessInput{Digest: p.digest}, scheduler.Finally())
	}
	return p.compare(ctx, name, sent, stored, err)
}

func (p *program) main(ctx context.Context) error {
	if err := p.task(ctx, "before", ""); err != nil {
		return err
	}
	p.common = scheduler.Timer(ctx, "common", 5*p.unit)
	err := each(ctx, func(ctx context.Context, name string) error { return p.sequence(ctx, name, 0) }, "a", "b", "c", "d")
	if err != nil {
		return err
	}

	// One more attempt checks the whole sequence.
	if err := p.task(ctx, "after", ""); err != nil {
		return err
	}
	if p.firstTime(fmt.Sprint(p.seed)) {
		return errRefused
	}
	return nil
}

func (p *program) sequence(ctx context.Context, path string, depth int) error {
	random := rand.New(rand.NewPCG(uint64(p.seed), uint64(crc32.ChecksumIEEE([]byte(path)))))
	for i := range 6 >> depth {
		name := fmt.Sprint(path, "/", i)
		key := fmt.Sprint(p.seed, name)
		var err error
		switch fault := random.IntN(30); {
		case fault == 0 && depth == 0: // needs a manual retry
			err = p.task(ctx, name, key)
		case fault == 1: // needs another attempt
			err = p.inline(ctx, name, func() bool { return p.firstTime(key) })
		case fault == 2 && p.firstTime(key):
			panic("injected")
		default:
			p.see(p.operation(ctx, name, depth, random) == nil)
		}
		if err != nil {
			return err
		}
		p.see(name)
		if random.IntN(3) == 0 {
			p.checkVersion(ctx, name)
		}
	}
	return nil
}

// checkVersion checks that no interruption makes the run look like one of older code. A manual
// retry may, since it reaches new code before recorded steps.
func (p *program) checkVersion(ctx context.Context, name string) {
	version, err := scheduler.Version(ctx, name, 1)
	if retryplan.Generation(worker.Current(ctx).Run()) == 0 {
		_ = p.compare(ctx, "version "+name, 1, uint32(version), err) // only an invalid call has an error
	}
}

// operation performs a random wait, whose error the program handles.
func (p *program) operation(ctx context.Context, name string, depth int, random *rand.Rand) error {
	timer := func() branch { return scheduler.Timer(ctx, name+" timer", time.Duration(random.IntN(6))*p.unit) }
	nested := func(ctx context.Context, name string) error { return p.sequence(ctx, name, depth+1) }

	switch random.IntN(12) {
	case 0:
		return p.inline(ctx, name, func() bool { return false })
	case 1:
		return p.inline(ctx, name, func() bool { return rand.N(2) == 0 })
	case 2:
		return scheduler.Sleep(ctx, name, time.Duration(random.IntN(80))*p.unit)
	case 3:
		return join(ctx, p.common)
	case 4:
		next := message.Next(ctx)
		if winner, err := scheduler.WaitAny(ctx, name, next, timer()); winner != 0 {
			return errors.Join(err, errRefused)
		}
		value, err := next.Wait(ctx)
		p.see(value)
		return err
	case 5:
		value, err := message.Receive(ctx, name, scheduler.ExpireAfter(20*p.unit)).Wait(ctx)
		p.see(value)
		return err
	case 6:
		if err := scheduler.WaitUntil(ctx, func() bool { return p.holders == 0 }); err != nil {
			return err
		}
		p.holders++
		defer func() { p.holders-- }()
	case 7:
		group, cancel := context.WithCancel(ctx)
		x := spawn(group, name+"x", func(ctx context.Context) error { return nested(ctx, name+"x") })
		y := spawn(ctx, name+"y", func(ctx context.Context) error { return nested(ctx, name+"y") })
		winner, err := scheduler.WaitAny(ctx, name, x, y, timer())
		p.see(winner)
		cancel()
		lasting := context.WithoutCancel(ctx)
		return errors.Join(err, y.Cancel(ctx), join(lasting, x), join(lasting, y))
	case 8:
		return each(ctx, nested, name+"x", name+"y")
	case 9:
		other, err := scheduler.Step(ctx, name, func(ctx context.Context) (scheduler.Future[uint32], error) {
			return witness.Enqueue(ctx, scheduler.Current(ctx).Client(), witnessInput{})
		})
		if err != nil {
			return err
		}
		return apitest.ErrOf(other.Wait(ctx))
	}
	return p.task(ctx, name, "")
}

// drive runs programs through signals, faults and manual retries, and returns those
// that did not succeed.
func (l *laboratory) drive(t *testing.T, s *schedulertest.Scheduler, firstSeed, count int, fault func(round int)) (unfinished []scheduler.Run) {
	var ids []scheduler.RunID
	for i := range count {
		retries := scheduler.Retry(scheduler.Backoff{Initial: l.unit, Max: l.unit, Attempts: 100})
		ids = append(ids, apitest.Enqueue(t, s.Scheduler, subject, firstSeed+i, retries).ID())
	}

	for round := range 80 {
		s.Advance(time.Duration(1+round) * l.unit / 2)
		fault(round)
		unfinished = nil
		for _, id := range ids {
			r := apitest.Get(t, s.Scheduler, id)
			switch {
			case r.State == scheduler.Succeeded:
				continue
			case r.State == scheduler.Failed:
				apitest.NoError(t, s.RetryNow(t.Context(), id))
			case rand.N(3) == 0:
				if err := message.Send(t.Context(), s, id, fmt.Sprint(round)); !errors.Is(err, scheduler.ErrConflict) {
					apitest.NoError(t, err)
				}
			}
			unfinished = append(unfinished, r)
		}
		if len(unfinished) == 0 {
			break
		}
	}
	return unfinished
}

func (l *laboratory) wantExact(t *testing.T, unfinished []scheduler.Run) {
	t.Helper()
	for _, r := range unfinished {
		t.Errorf("program %s is %v: %.400s", r.Input, r.State, r.Error)
	}
	for seed, where := range l.examples.Range {
		t.Errorf("program %d first differs at %s", seed, where)
	}
	if l.differences.Load() > 0 || l.witnessed.Load() == 0 {
		t.Errorf("%d of %d steps were replayed after another sequence", l.differences.Load(), l.witnessed.Load())
	}
	t.Logf("%d executions compared %d steps", l.executions.Load(), l.witnessed.Load())
}

func crashAndRestart(s *schedulertest.Scheduler) func(int) {
	return func(round int) {
		switch round {
		case 3, 6, 12:
			s.CrashWorker()
		case 8, 15:
			s.Outage(7 * time.Second)
		}
	}
}

func TestLongPrograms_ReplaySameSequence(t *testing.T) {
	count := thorough.Rounds(t, 10, 100)
	for i, mode := range []string{"plain", "forced replays", "small limits"} {
		t.Run(mode, func(t *testing.T) {
			l := &laboratory{unit: time.Second}
			opts := append(l.options(), scheduler.WithDataDir("data"))
			switch mode {
			case "forced replays":
				opts = append(opts, schedulertest.ForceReplay(t))
			case "small limits":
				t.Cleanup(threshold.Shrink(rand.IntN))
			}
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				l.wantExact(t, l.drive(t, s, i*count, count, crashAndRestart(s)))
				apitest.WantLines(t, "problems", problemKinds(t, s.Scheduler))
			}, opts...)
		})
	}
}

// The programs prove nothing unless they depend on the recorded order.
func TestLongPrograms_DifferWithoutRecordedOrder(t *testing.T) {
	forgetOrder := scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		if x := worker.Current(ctx); x.Task() == subject.Name() {
			scheduler.WorkflowLogger(ctx) // creates the tracker
			log := reflect.ValueOf(x.Flow(nil)).Elem().FieldByName("order").FieldByName("log")
			for _, name := range []string{"stored", "positions"} {
				field := log.FieldByName(name)
				reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem().SetZero()
			}
		}
		return next(ctx)
	})

	l := &laboratory{unit: time.Second}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		l.drive(t, s, 0, 15, func(int) {})
	}, append(l.options(), forgetOrder)...)
	if l.differences.Load() == 0 {
		t.Error("no replay differed")
	}
	t.Logf("%d of %d steps differed", l.differences.Load(), l.witnessed.Load())
}
