package workflows_test

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var (
	edition2027 = scheduler.WithEdition(2027)
	errCarrier  = errors.New("the carrier is unreachable")
)

// everySecond retries once a second. It chooses no limit if attempts is 0.
func everySecond(attempts uint32) scheduler.RunOption {
	return scheduler.Retry(scheduler.Backoff{Initial: time.Second, Max: time.Second, Jitter: scheduler.NoJitter, Attempts: attempts})
}

// pastDefaultLimit is a time in which [everySecond] makes more than the default 25 attempts.
const pastDefaultLimit = 40 * time.Second

var (
	bookEntry  = scheduler.NewJob[string]("book", apitest.Untimed)
	sendParcel = scheduler.NewJob[string]("send parcel", apitest.Untimed, everySecond(0))
	fulfill    = scheduler.NewJob[string]("fulfill", apitest.Untimed, everySecond(0))
)

// A depot is an application whose releases share a data directory. Its carrier is down until
// the test repairs it.
type depot struct {
	t        *testing.T
	s        *scheduler.Scheduler
	dir      string
	log      apitest.LogBuffer
	repaired atomic.Bool

	mu     sync.Mutex
	booked map[string]int
}

func runDepot(t *testing.T, f func(t *testing.T, d *depot)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { f(t, &depot{t: t, dir: t.TempDir(), booked: make(map[string]int)}) })
}

// deploy replaces the running release.
func (d *depot) deploy(opts ...scheduler.Option) {
	d.t.Helper()
	if d.s != nil {
		apitest.Shutdown(d.t, d.s)
	}
	d.s = apitest.Start(d.t, append([]scheduler.Option{
		scheduler.WithDataDir(d.dir), d.log.Capture(slog.LevelWarn),
		scheduler.WithFunc(bookEntry, d.book), scheduler.WithFunc(sendParcel, d.send),
	}, opts...)...)
}

func (d *depot) book(_ context.Context, entry string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.booked[entry]++
	return nil
}

func (d *depot) send(ctx context.Context, entry string) error {
	if !d.repaired.Load() {
		return errCarrier
	}
	return d.book(ctx, entry)
}

func (d *depot) entries() map[string]int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.booked)
}

func (d *depot) start(opts ...scheduler.RunOption) scheduler.RunID {
	d.t.Helper()
	return apitest.Enqueue(d.t, d.s, fulfill, "", opts...).ID()
}

// wantWaitsForRepair checks that an order outlasts the default limit, and then succeeds.
func (d *depot) wantWaitsForRepair(id scheduler.RunID) {
	d.t.Helper()
	time.Sleep(pastDefaultLimit)
	if r := apitest.Get(d.t, d.s, id); !r.Finished.IsZero() {
		d.t.Fatalf("the order is %v before the repair: %s", r.State, r.Error)
	}
	d.repaired.Store(true)
	time.Sleep(2 * time.Second)
	apitest.WantState(d.t, d.s, id, scheduler.Succeeded)
	apitest.WantEqual(d.t, "entries", d.entries(), map[string]int{"charge": 1, "parcel": 1})
}

// wantRefunded checks that an order fails within the default limit.
func (d *depot) wantRefunded(id scheduler.RunID) {
	d.t.Helper()
	time.Sleep(pastDefaultLimit)
	apitest.WantState(d.t, d.s, id, scheduler.Failed)
	apitest.WantEqual(d.t, "entries", d.entries(), map[string]int{"charge": 1, "refund": 1})
}

// afterPayment returns a workflow that charges, declares the refund and calls rest.
func afterPayment(rest func(context.Context) error) func(context.Context, string) error {
	return func(ctx context.Context, _ string) error {
		charge := bookEntry.Step(ctx, "charge", "charge")
		bookEntry.Step(ctx, "refund", "refund", scheduler.Undo(), scheduler.Needs(charge))
		if _, err := charge.Wait(ctx); err != nil {
			return err
		}
		return rest(ctx)
	}
}

// sendsInHandler handles fulfill with a workflow whose own attempts fail.
func (d *depot) sendsInHandler() scheduler.Option {
	return scheduler.WithFunc(fulfill, afterPayment(func(ctx context.Context) error { return d.send(ctx, "parcel") }))
}

// sendsInStep handles fulfill with a workflow that waits for a step of task.
func sendsInStep(task scheduler.Task[string, scheduler.None], opts ...scheduler.StepOption) scheduler.Option {
	return scheduler.WithFunc(fulfill, afterPayment(awaitsStep(task, opts...)))
}

func awaitsStep(task scheduler.Task[string, scheduler.None], opts ...scheduler.StepOption) func(context.Context) error {
	return func(ctx context.Context) error {
		return apitest.ErrOf(task.Step(ctx, "send", "parcel", opts...).Wait(ctx))
	}
}

var arrangeDelivery = scheduler.NewJob[string]("arrange delivery", apitest.Untimed, everySecond(0))

// childWorkflow handles arrangeDelivery with a workflow that waits for a step of sendParcel.
var childWorkflow = scheduler.WithFunc(arrangeDelivery, func(ctx context.Context, _ string) error { return awaitsStep(sendParcel)(ctx) })
