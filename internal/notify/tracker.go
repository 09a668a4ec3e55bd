// Package notify turns periodic observations of problems into one notification
// when a problem opens and one when it clears, and posts them to a webhook.
package notify

import (
	"context"
	"crypto/rand"
	"errors"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/records"
)

// An Incident is one occurrence of a problem. Each transition is stored before
// it is sent, so that another node can resume the delivery:
//
//	opened ─send─▶ Announced ─problem clears─▶ Resolved ─send─▶ deleted
type Incident[T any] struct {
	ID        string    `json:"id"`
	Problem   T         `json:"problem"` // as observed when the incident opened
	Opened    time.Time `json:"opened"`
	Announced bool      `json:"announced,omitzero"`
	Resolved  time.Time `json:"resolved,omitzero"`
}

// An IncidentStore holds incidents by problem key. [records.Space] implements it.
type IncidentStore[T any] interface {
	All(ctx context.Context) iter.Seq2[records.Record[Incident[T]], error]
	Put(ctx context.Context, key string, value Incident[T], version uint64) (uint64, error)
	Delete(ctx context.Context, key string, version uint64) error
}

// An ActiveProblems lists the current problems by a key that is stable over time.
type ActiveProblems[T any] struct {
	Problems map[string]T

	// KeepOpen, if set, reports whether an incident must stay open although its
	// key is not in Problems.
	KeepOpen func(key string, problem T) bool
}

// MaxIncidents limits the stored incidents. At the limit, a new problem gets no
// incident until another incident is deleted.
const MaxIncidents = 200

// An IncidentTracker opens, resolves and delivers incidents. It is not safe for
// concurrent use.
type IncidentTracker[T any] struct {
	Store IncidentStore[T]
	Delay time.Duration // how long a problem must be present to open, or absent to resolve
	Send  func(context.Context, Incident[T]) error

	changedSince map[string]time.Time // by key: when a problem appeared or disappeared, until Delay has passed
}

// Reset restarts the measurement of how long each problem has been present or absent.
// Call it after a gap in the calls to Observe.
func (t *IncidentTracker[T]) Reset() { t.changedSince = nil }

// Observe opens an incident for each problem that has lasted for t.Delay, and
// resolves those whose problem has been absent that long.
func (t *IncidentTracker[T]) Observe(ctx context.Context, active ActiveProblems[T]) error {
	now, previous := time.Now(), t.changedSince
	t.changedSince = make(map[string]time.Time)
	delayElapsed := func(key string) bool {
		since, ok := previous[key]
		if !ok {
			since = now
		}
		if now.Sub(since) >= t.Delay {
			return true
		}
		t.changedSince[key] = since
		return false
	}

	stored := make(map[string]bool)
	for r, err := range t.Store.All(ctx) {
		if err != nil {
			return err
		}
		stored[r.Key] = true
		_, present := active.Problems[r.Key]
		present = present || active.KeepOpen != nil && active.KeepOpen(r.Key, r.Value.Problem)
		if present || !r.Value.Resolved.IsZero() || !delayElapsed(r.Key) {
			continue
		}
		r.Value.Resolved = now.UTC()
		if _, err := t.Store.Put(ctx, r.Key, r.Value, r.Version); err != nil {
			return err
		}
	}

	for _, key := range slices.Sorted(maps.Keys(active.Problems)) {
		if stored[key] || len(stored) >= MaxIncidents || !delayElapsed(key) {
			continue
		}
		stored[key] = true
		if _, err := t.Store.Put(ctx, key, Incident[T]{ID: rand.Text(), Problem: active.Problems[key], Opened: now.UTC()}, 0); err != nil {
			return err
		}
	}
	return nil
}

// Deliver sends the pending notifications, and leaves failed ones for the next
// call. It stops at the first error other than [ErrRejected].
func (t *IncidentTracker[T]) Deliver(ctx context.Context) error {
	var rejected error
	for r, err := range t.Store.All(ctx) {
		if err == nil {
			err = t.deliver(ctx, &r)
		}
		if errors.Is(err, ErrRejected) {
			// An incident that the webhook always rejects must expire, or it would count
			// toward MaxIncidents forever and block new incidents for the same problem.
			rejected, err = err, t.dropIfExpired(ctx, r)
		}
		if err != nil {
			return err
		}
	}
	return rejected
}

// rejectionTimeout is how long a resolved incident is kept so that notifications
// rejected by the webhook can be retried.
const rejectionTimeout = time.Hour

// dropIfExpired deletes incident r if it was resolved at least rejectionTimeout ago.
func (t *IncidentTracker[T]) dropIfExpired(ctx context.Context, r records.Record[Incident[T]]) error {
	if r.Value.Resolved.IsZero() || time.Since(r.Value.Resolved) < rejectionTimeout {
		return nil
	}
	return t.Store.Delete(ctx, r.Key, r.Version)
}

// deliver sends an incident's opening and resolution notifications, if pending. It
// records each delivery in the store, and updates r's version to match.
func (t *IncidentTracker[T]) deliver(ctx context.Context, r *records.Record[Incident[T]]) (err error) {
	if !r.Value.Announced {
		opening := r.Value
		opening.Resolved = time.Time{} // it may have cleared while the receiver was down
		if err := t.Send(ctx, opening); err != nil {
			return err
		}
		r.Value.Announced = true
		if r.Version, err = t.Store.Put(ctx, r.Key, r.Value, r.Version); err != nil {
			return err
		}
	}

	if r.Value.Resolved.IsZero() {
		return nil
	}
	if err := t.Send(ctx, r.Value); err != nil {
		return err
	}
	return t.Store.Delete(ctx, r.Key, r.Version)
}
