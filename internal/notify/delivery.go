package notify

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/records"
)

// A Failure is the last attempt to send a notification that is still pending.
type Failure[T any] struct {
	Problem T
	At      time.Time
	Err     error
}

const (
	// SendTimeout is enough time to send one notification and record its delivery.
	SendTimeout = RequestTimeout + 5*time.Second

	// maxRepeatPause limits the pause before another tracker repeats a notification.
	maxRepeatPause = 10 * time.Minute

	// retryBudget is how long one call of Deliver goes on after a failure.
	retryBudget = 30 * time.Second

	// deliveryBudget keeps a slow receiver from delaying the next observation for longer.
	deliveryBudget = 5 * time.Minute

	// An undeliverable incident must expire, or it would count toward MaxIncidents
	// forever and hide a recurrence of its problem. These are the times from its
	// resolution, for [ErrRejected] and for other errors.
	rejectionTimeout = time.Hour
	failureTimeout   = 24 * time.Hour
)

// Deliver sends the pending notifications, and leaves failed ones for the next call.
// New notifications go first, and then those that failed longest ago, so none can
// block another. It stops early at [ErrPaused] or a failure of the store.
func (t *IncidentTracker[T]) Deliver(ctx context.Context) error {
	pending, err := t.loadPending(ctx)
	if err != nil {
		return err
	}

	failed := t.refresh(ctx, pending)
	started := timeskip.From(ctx).Now()
	for _, r := range pending {
		if timeskip.From(ctx).Since(started) >= deliveryBudget {
			break
		}
		sendErr, err := t.deliver(ctx, &r)
		if err != nil {
			return err
		}
		if sendErr == nil {
			delete(t.failures, r.Key)
			continue
		}

		failed = sendErr
		t.failures[r.Key] = Failure[T]{r.Value.Problem, timeskip.From(ctx).Now(), sendErr}
		if err := t.dropIfExpired(ctx, r, sendErr); err != nil {
			return err
		}
		if errors.Is(sendErr, ErrPaused) || ctx.Err() != nil || timeskip.From(ctx).Since(started) >= retryBudget {
			break
		}
	}
	return failed
}

// Failures returns the failed deliveries that will be retried, newest first.
func (t *IncidentTracker[T]) Failures() []Failure[T] {
	failures := slices.AppendSeq(slices.Clone(t.refreshFailures), maps.Values(t.failures))
	slices.SortStableFunc(failures, func(a, b Failure[T]) int { return b.At.Compare(a.At) })
	return failures
}

// loadPending returns the incidents that have a notification to send, in the order of
// sending. It forgets the failures of all others.
func (t *IncidentTracker[T]) loadPending(ctx context.Context) (pending []records.Record[Incident[T]], _ error) {
	failures := make(map[string]Failure[T])
	for r, err := range t.Store.All(ctx) {
		if err != nil {
			return nil, err
		}
		if r.Value.Announced && r.Value.Resolved.IsZero() {
			continue
		}
		if f, ok := t.failures[r.Key]; ok {
			failures[r.Key] = f
		} else if r.Value.awaitsEarlierSender(timeskip.From(ctx).Now()) {
			continue
		}
		pending = append(pending, r)
	}
	t.failures = failures
	slices.SortStableFunc(pending, func(a, b records.Record[Incident[T]]) int {
		return failures[a.Key].At.Compare(failures[b.Key].At)
	})
	return pending, nil
}

// awaitsEarlierSender reports whether a tracker that did not record a delivery began to
// send too recently to repeat it. Its request may still be in flight. It may also have
// died after sending, so the pause doubles, or a crash loop would repeat the message
// at every restart.
func (i *Incident[T]) awaitsEarlierSender(now time.Time) bool {
	// Abs tolerates a clock that was set back.
	return i.Senders > 0 && now.Sub(i.SendingSince).Abs() < min(SendTimeout<<min(i.Senders-1, 10), maxRepeatPause)
}

// deliver sends an incident's opening and resolution notifications, if pending. It
// records each delivery in the store, and updates r's version to match.
func (t *IncidentTracker[T]) deliver(ctx context.Context, r *records.Record[Incident[T]]) (sendErr, storeErr error) {
	key, _ := splitKey(r.Key)
	recipients, err := t.recordKeys(ctx, key, r.Value.Problem)
	if err != nil {
		return nil, err
	}
	to, ok := recipients[r.Key]
	if !ok { // the recipient was removed
		return nil, t.Store.Delete(ctx, r.Key, r.Version)
	}
	r.Value.To = to

	if _, retrying := t.failures[r.Key]; !retrying {
		r.Value.Senders, r.Value.SendingSince = r.Value.Senders+1, timeskip.From(ctx).Now().UTC()
		if r.Version, storeErr = t.Store.Put(ctx, r.Key, r.Value, r.Version); storeErr != nil {
			return nil, storeErr
		}
	}

	if !r.Value.Announced {
		opening := r.Value
		opening.Resolved = time.Time{} // it may have cleared while the receiver was down
		if err := t.Send(ctx, opening); err != nil {
			return err, nil
		}
		if r.Value.Announced = true; r.Value.Resolved.IsZero() {
			r.Value.Senders, r.Value.SendingSince = 0, time.Time{}
		}
		if r.Version, storeErr = t.Store.Put(ctx, r.Key, r.Value, r.Version); storeErr != nil {
			return nil, storeErr
		}
	}

	if r.Value.Resolved.IsZero() {
		return nil, nil
	}
	if err := t.Send(ctx, r.Value); err != nil {
		return err, nil
	}
	return nil, t.Store.Delete(ctx, r.Key, r.Version)
}

// dropIfExpired deletes incident r, whose notification failed with sendErr, if it was
// resolved long enough ago.
func (t *IncidentTracker[T]) dropIfExpired(ctx context.Context, r records.Record[Incident[T]], sendErr error) error {
	timeout := failureTimeout
	if errors.Is(sendErr, ErrRejected) {
		timeout = rejectionTimeout
	}
	if r.Value.Resolved.IsZero() || timeskip.From(ctx).Since(r.Value.Resolved) < timeout {
		return nil
	}
	delete(t.failures, r.Key)
	return t.Store.Delete(ctx, r.Key, r.Version)
}
