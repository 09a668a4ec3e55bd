package outbox

import (
	"context"
	"database/sql"
	"runtime"
	"sync"
	"weak"

	"github.com/escapement-go/scheduler/worker"
)

// An idempotencyKeyTracker detects an attempt that calls [Once] twice with the same name.
// This typically happens in a loop, where Once then skips all work after the first call.
//
// An attempt's counts are removed when the attempt is garbage collected. Cleanup cannot
// rely on Once's context, which may be done before or after the attempt ends.
type idempotencyKeyTracker struct {
	mu     sync.Mutex // guards counts
	counts map[weak.Pointer[worker.Execution]]map[idempotencyKey]int
}

// An idempotencyKey identifies a stored [Once] result within a run.
type idempotencyKey struct {
	db   *sql.DB
	name string
}

// record counts a [Once] call that returned no error. It logs a warning the second
// time that an attempt uses the same name with db.
func (t *idempotencyKeyTracker) record(ctx context.Context, db *sql.DB, name string) {
	if x := worker.Current(ctx); x != nil && t.increment(x, idempotencyKey{db, name}) == 2 {
		x.Logger().WarnContext(ctx, "outbox.Once name reused within an attempt; returning the first result without repeating the writes", keyName, name)
	}
}

func (t *idempotencyKeyTracker) increment(x *worker.Execution, call idempotencyKey) int {
	attempt := weak.Make(x)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.counts == nil {
		t.counts = make(map[weak.Pointer[worker.Execution]]map[idempotencyKey]int)
	}
	if t.counts[attempt] == nil {
		t.counts[attempt] = make(map[idempotencyKey]int)
		runtime.AddCleanup(x, t.forget, attempt)
	}
	t.counts[attempt][call]++
	return t.counts[attempt][call]
}

func (t *idempotencyKeyTracker) forget(attempt weak.Pointer[worker.Execution]) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.counts, attempt)
}
