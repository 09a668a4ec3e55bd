package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/realistic"
)

// An invoicePayload is a typical input whose JSON encoding is inputBytes long.
type invoicePayload struct {
	Number   int64   `json:"number"`
	Customer string  `json:"customer"`
	Email    string  `json:"email"`
	Amount   float64 `json:"amount"`
	Currency string  `json:"currency"`
	Paid     bool    `json:"paid"`
	Note     string  `json:"note"`
}

var invoice = invoicePayload{
	Number: 20260417, Customer: "Jane Appleseed", Email: "jane.appleseed@example.com", Amount: 1249.95, Currency: "EUR",
	Note: "Deliver to the back door, please; ring twice. " + strings.Repeat("x", 69),
}

// inputs creates each workload on first use, after the flags are parsed.
var inputs = map[string]func() workload{
	"text":   sync.OnceValue(func() workload { return newWorkload("text", strings.Repeat("x", inputBytes-2)) }),
	"struct": sync.OnceValue(func() workload { return newWorkload("struct", invoice) }),
}

type workload interface {
	call(opts ...scheduler.RunOption) scheduler.Call
	handlers(done *cpuSampler) []scheduler.Option
}

// A taskWorkload runs jobs with one input: plain ones, or realistic ones with -realistic.
type taskWorkload[In any] struct {
	plain     scheduler.Task[In, scheduler.None]
	realistic realistic.TaskSet[In]
	in        In
}

func newWorkload[In any](name string, in In) *taskWorkload[In] {
	var defaults []scheduler.RunOption
	if *objectives {
		defaults = append(defaults, scheduler.Expect(scheduler.Objective{Within: 10 * time.Minute, Tolerate: 0.02, Every: time.Hour}))
	}
	if *edition {
		defaults = append(defaults, scheduler.Timeout(10*time.Minute))
	}
	return &taskWorkload[In]{scheduler.NewJob[In](name, defaults...), realistic.NewTaskSet[In](defaults...), in}
}

func (k *taskWorkload[In]) call(opts ...scheduler.RunOption) scheduler.Call {
	if *attempts > 0 {
		opts = append(opts, scheduler.Retry(scheduler.Backoff{Attempts: uint32(*attempts)}))
	}
	if *realisticJobs {
		return k.realistic.With(k.in, opts...)
	}
	return k.plain.With(k.in, opts...)
}

func (k *taskWorkload[In]) handlers(done *cpuSampler) []scheduler.Option {
	handle := func(In) {
		if *takes > 0 {
			time.Sleep(*takes)
		}
		done.add()
	}
	if *realisticJobs {
		return k.realistic.Options(handle)
	}
	return []scheduler.Option{scheduler.WithFunc(k.plain, func(_ context.Context, in In) error {
		handle(in)
		return nil
	})}
}

// readEvery is the number of runs between CPU samples.
const readEvery = 40_000

type cpuSampler struct {
	executed atomic.Int64

	mu   sync.Mutex // guards all below
	last time.Duration
	took []time.Duration // CPU time per run, one sample per readEvery runs
}

func (w *cpuSampler) begin() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.last = conditions.CPU()
}

func (w *cpuSampler) add() {
	if w.executed.Add(1)%readEvery != 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	now := conditions.CPU()
	w.took = append(w.took, (now-w.last)/readEvery)
	w.last = now
}

// String reports the 20th percentile of CPU µs per run, or "" without samples. A low
// percentile is the most stable, because contention only adds cost.
func (w *cpuSampler) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.took) == 0 {
		return ""
	}
	slices.Sort(w.took)
	return fmt.Sprintf(" (p20 of %d readings: %.2f)", len(w.took), float64(w.took[len(w.took)/5].Nanoseconds())/1e3)
}
