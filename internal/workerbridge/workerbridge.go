// Package workerbridge gives the module's other packages access to operations
// on a worker.Execution that applications do not need, and keeps them out of the public API.
//
// The type parameter E stands for *worker.Execution, since importing it would be a cycle.
// The functions panic for any other type.
package workerbridge

import (
	"context"
	"log/slog"
	"time"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/store"
)

// Operations implements the functions of the same names.
type Operations[E any] struct {
	PauseHeartbeat func(E) (resume func())
	AwaitAbandoned func(E, context.Context, <-chan struct{}, func(error)) bool
	Now            func(E) time.Time
	HasCodec       func(E) bool
	GoroutineID    func(E) int64
	CopyLog        func(E, context.Context, *slog.Logger)
	DiscardReplay  func(E, error)
	AwaitsReplay   func(E) bool
	SharedState    func(E, func() any) any
	Edition        func(E) edition.Edition

	AppendItem       func(E, context.Context, store.StreamItem, []byte) error
	FlushStreams     func(E, context.Context) error
	EndStreamReplay  func(E)
	EndStreamSegment func(E, bool)
	LastAppend       func(E) (uint64, bool)

	RetryAfterServer func(err error, asked, backoff time.Duration) error
	DescribeWait     func(context.Context) HandlerWait
	YieldBatchSlot   func(context.Context) (resume func(context.Context) error)

	Activity    func(pool any) Activity
	GrowSlots   func(pool any, n int)
	SetHandlers func(pool, handlers any)
	SetEdition  func(pool any, e edition.Edition)
}

var (
	registered  any
	activity    func(pool any) Activity
	growSlots   func(pool any, n int)
	setHandlers func(pool, handlers any)
	setEdition  func(pool any, e edition.Edition)

	retryAfterServer func(err error, asked, backoff time.Duration) error
	describeWait     func(context.Context) HandlerWait
	yieldBatchSlot   func(context.Context) (resume func(context.Context) error)
)

// Register installs ops. Package worker calls it once, as "var _ = Register(...)", hence
// the empty result.
func Register[E any](ops Operations[E]) struct{} {
	registered, setHandlers, growSlots, activity = &ops, ops.SetHandlers, ops.GrowSlots, ops.Activity
	setEdition, retryAfterServer = ops.SetEdition, ops.RetryAfterServer
	describeWait, yieldBatchSlot = ops.DescribeWait, ops.YieldBatchSlot
	return struct{}{}
}

func operations[E any]() *Operations[E] { return registered.(*Operations[E]) }

// PauseHeartbeat suspends the heartbeat timeout of attempt x, if any, while its handler
// waits for the scheduler. Call resume once; it counts as progress. x may be nil.
func PauseHeartbeat[E any](x E) (resume func()) { return operations[E]().PauseHeartbeat(x) }

// AwaitAbandoned supervises something that the handler of attempt x holds, until released
// is closed, ctx is done or the handler returns. It calls interrupt if the handler appears
// to hang, and returns true once the attempt is over without it.
func AwaitAbandoned[E any](ctx context.Context, x E, released <-chan struct{}, interrupt func(cause error)) bool {
	return operations[E]().AwaitAbandoned(x, ctx, released, interrupt)
}

// Now returns the time on the wall clock of the pool that executes attempt x.
func Now[E any](x E) time.Time { return operations[E]().Now(x) }

// HasCodec reports whether a codec protects the payloads of x.
func HasCodec[E any](x E) bool { return operations[E]().HasCodec(x) }

// GoroutineID returns the number of the goroutine on which the handler of x was called, or 0.
func GoroutineID[E any](x E) int64 { return operations[E]().GoroutineID(x) }

// CopyLog also writes each further line of the run log of attempt x to a logger, which must
// not block. The records have the context ctx.
func CopyLog[E any](ctx context.Context, x E, to *slog.Logger) { operations[E]().CopyLog(x, ctx, to) }

// DiscardReplay cancels the context of the workflow attempt x as a shutdown does, and
// ignores its handler's result. The run is replayed at once if mismatch is nil, and
// otherwise waits for compatible code. Any goroutine may call it.
func DiscardReplay[E any](x E, mismatch error) { operations[E]().DiscardReplay(x, mismatch) }

// AwaitsReplay reports whether the workflow attempt x is ending for a suspension, a shutdown or
// a mismatch. Only its handler and its branches may call it.
func AwaitsReplay[E any](x E) bool { return operations[E]().AwaitsReplay(x) }

// SharedState returns the one value that the workflows in the pool of x share. The first
// call creates it.
func SharedState[E any](x E, create func() any) any { return operations[E]().SharedState(x, create) }

// EditionOf returns the edition of the process that executes attempt x.
func EditionOf[E any](x E) edition.Edition { return operations[E]().Edition(x) }

// Follows reports whether rule applies in the process that executes attempt x.
func Follows[E any](x E, rule edition.Rule) bool { return EditionOf(x).Has(rule) }

// AppendItem queues a stream item of attempt x. It blocks only while many items are queued.
// plain is the item's value before the codec.
func AppendItem[E any](ctx context.Context, x E, item store.StreamItem, plain []byte) error {
	return operations[E]().AppendItem(x, ctx, item, plain)
}

// FlushStreams blocks until the queued items of attempt x are committed or rejected.
func FlushStreams[E any](ctx context.Context, x E) error { return operations[E]().FlushStreams(x, ctx) }

// LastAppend returns the position of the latest item that x appended outside of steps,
// from 1, and whether it was skipped because an earlier attempt had appended it.
func LastAppend[E any](x E) (position uint64, skipped bool) { return operations[E]().LastAppend(x) }

// EndStreamReplay stops a retried attempt x from skipping the items of earlier attempts.
func EndStreamReplay[E any](x E) { operations[E]().EndStreamReplay(x) }

// EndStreamSegment notes that the handler of x has reached a step. If isNew, a retry first
// compares the items that it has skipped since the previous step with the stored ones.
func EndStreamSegment[E any](x E, isNew bool) { operations[E]().EndStreamSegment(x, isNew) }

// RetryAfterServer wraps err like worker.RetryAfter. The run waits for the longer of its backoff
// and the delay that a server asked for. Other runs that the error holds back wait only for the latter.
func RetryAfterServer(err error, asked, backoff time.Duration) error {
	return retryAfterServer(err, asked, backoff)
}

// SetHandlers adds a map[string]worker.Handler to a *worker.Pool that already has handlers.
// They replace those of the same tasks, except in attempts that have started.
func SetHandlers(pool, handlers any) { setHandlers(pool, handlers) }

// SetEdition sets the edition of a *worker.Pool that has not been opened.
func SetEdition(pool any, e edition.Edition) { setEdition(pool, e) }

// An Activity is the work that a pool has in progress.
type Activity struct {
	Busy     bool // with anything other than handlers
	Attempts []Attempt
}

// An Attempt is a handler that has not returned.
type Attempt struct {
	Run       store.RunID
	Task      string
	Worker    string // empty unless it is remote
	Goroutine int64  // 0 if it is remote
	Waiting   bool   // it has yielded, collects a batch or represents a lock
}

// PoolActivity returns the activity of a *worker.Pool.
func PoolActivity(pool any) Activity { return activity(pool) }

// GrowSlots raises the number of slots of a *worker.Pool to n.
func GrowSlots(pool any, n int) { growSlots(pool, n) }
