package workflows_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

// batchSize is the number of programs that share a scheduler.
const batchSize = 50

// quietTime is long enough for abandoned handlers to have their effects.
const quietTime = 2 * time.Minute

var quiet = scheduler.WithLogger(slog.New(slog.DiscardHandler))

// A batch runs programs concurrently on one scheduler, in virtual time.
type batch struct {
	number     uint64
	executions map[uint64]*execution // by seed
	crashes    atomic.Int64
	operator   func(*execution, context.Context, *scheduler.Scheduler) error
}

// An execution is a program and the outside world that it acts on.
type execution struct {
	*program
	batch *batch

	repaired   atomic.Bool
	flaked     sync.Map // keyed by *op
	inDoubt    sync.Map // keyed by idempotency key
	usedKeys   sync.Map // idempotency keys that have had an effect
	confirmed  sync.Map // idempotency keys whose signal was sent
	results    sync.Map // of inline steps, by the workflow's run ID and the step's name
	lastResult atomic.Int64
	sent       int  // messages accepted
	reacts     bool // some errors are returned only after another step, and tasks save checkpoints

	mu    sync.Mutex
	trace []string
	calls []call // since the last retry
}

// A call is one attempt of a step that has an effect.
type call struct {
	effect       string
	key          scheduler.RunID
	resumed      bool // it found a checkpoint
	checkpointed bool // it saved one
}

// operatorFailed prefixes the last entry of a trace if the operator returned an error.
const operatorFailed = "operator: "

func newBatch(number uint64, f features) *batch {
	b := &batch{number: number, executions: make(map[uint64]*execution), operator: (*execution).operate}
	for i := range uint64(batchSize) {
		p := generate(number*batchSize+i, f)
		b.executions[p.seed] = &execution{program: p, batch: b}
	}
	return b
}

// runLocally executes the batch on the scheduler's own worker.
func (b *batch) runLocally(t *testing.T, opts ...scheduler.Option) {
	schedulertest.Run(t, b.run, append(append(b.handlers(), quiet), opts...)...)
}

func (b *batch) run(t *testing.T, s *schedulertest.Scheduler) {
	var wg sync.WaitGroup
	for _, x := range b.executions {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(t.Context(), 6*time.Hour)
			defer cancel()
			if err := b.operator(x, ctx, s.Scheduler); err != nil {
				x.emit(operatorFailed + err.Error())
			}
		})
	}

	rng := rand.New(rand.NewPCG(b.number, 1))
	for range rng.IntN(attempts) {
		time.Sleep(randomInstant(rng))
		b.crashes.Add(1)
		s.CrashWorker()
	}
	wg.Wait()
}

// violations describes the programs whose traces the interpreter rejects.
func (b *batch) violations() (found []string) {
	for _, x := range b.executions {
		allowed := allowedTraces(x.program)
		if !slices.ContainsFunc(allowed, func(want []string) bool { return slices.Equal(x.trace, want) }) {
			closest := slices.MaxFunc(allowed, func(a, b []string) int { return commonPrefix(x.trace, a) - commonPrefix(x.trace, b) })
			found = append(found, fmt.Sprintf("%vgot  %q\nwant %q", x.program, x.trace, closest))
		}
	}
	slices.Sort(found)
	return found
}

func commonPrefix(a, b []string) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

func (x *execution) emit(effect string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.trace = append(x.trace, effect)
}

// operate runs the program to its end. Then it repairs all faults and retries
// what can be retried.
func (x *execution) operate(ctx context.Context, s *scheduler.Scheduler) error {
	run, err := x.start(ctx, s)
	if err != nil {
		return err
	}

	// A resumed run would get its timeout again, so those are not resumed.
	x.repaired.Store(true)
	resume := run.State != scheduler.Succeeded && !run.Undone && x.timeout == 0
	if err := x.retryCleanup(ctx, s, run, resume); err != nil || !resume {
		return err
	}
	return x.retry(ctx, s, run.ID)
}

// start runs the program until it first ends.
func (x *execution) start(ctx context.Context, s *scheduler.Scheduler, opts ...scheduler.RunOption) (scheduler.Run, error) {
	if x.timeout > 0 {
		opts = append(opts, scheduler.TotalTimeout(x.timeout))
	}
	id, err := s.Enqueue(ctx, workflowTask.With(ref{Seed: x.seed, Op: -1}, opts...))
	if err != nil {
		return scheduler.Run{}, err
	}
	return x.await(ctx, s, id, x.cancelAfter)
}

// await sends a run its messages, and records its outcome after quietTime.
func (x *execution) await(ctx context.Context, s *scheduler.Scheduler, id scheduler.RunID, cancelAfter time.Duration) (scheduler.Run, error) {
	var wg sync.WaitGroup
	var canceled bool
	if cancelAfter > 0 {
		wg.Go(func() { canceled = sleep(ctx, cancelAfter) && s.Cancel(ctx, id) == nil })
	}
	for x.sent < len(x.signalGaps) && sleep(ctx, x.signalGaps[x.sent]) {
		if x.signalGaps[x.sent]%4 == 1 {
			_ = s.Signal(ctx, id, programSignal.Name(), json.RawMessage(`"undecodable"`)) // rejected or set aside
		}
		if programSignal.Send(ctx, s, id, x.sent+1) != nil {
			break // the run has ended
		}
		x.sent++
	}
	run, err := s.Await(ctx, id)
	wg.Wait()
	if err != nil {
		return run, err
	}

	time.Sleep(quietTime)
	if canceled != run.Canceled {
		return run, fmt.Errorf("Cancel succeeded is %v, but the run is %v", canceled, run.State)
	}
	if run.Canceled || run.TimedOut {
		x.emit(string(interrupted))
	} else {
		x.emit(run.State.String())
	}
	if err := x.checkStream(ctx, s, run); err != nil {
		return run, err
	}
	return run, x.checkUnread(run)
}
