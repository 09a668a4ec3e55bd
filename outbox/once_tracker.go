package outbox

import (
	"context"
	"database/sql"
	"runtime"
	"sync"
	"weak"

	"github.com/escapement-go/scheduler/worker"
)

// An idempotencyKeyTracker detects [Once] names that are reused within an attempt,
// typically by a loop whose later iterations are then skipped.
//
// An attempt's entries are removed when the attempt is garbage collected, because the
// context passed to Once may be done earlier or later than the attempt ends.
type idempotencyKeyTracker struct {
	mu     sync.Mutex // guards counts
	counts map[weak.Pointer[worker.Execution]]map[idempotencyKey]int
}

// An idempotencyKey identifies a stored [Once] result within a run.
type idempotencyKey struct {
	db   *sql.DB
	name string
}

// record counts a successful [Once] call and warns the first time an attempt reuses name.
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
