// Package notify turns periodic observations of problems into one notification
// when a problem opens and one when it clears. Packages webhook and mail send them.
package notify

import (
	"context"
	"crypto/rand"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/records"
)

// An Incident is one occurrence of a problem, for one recipient. Each transition is
// stored before it is sent, so that another node can resume the delivery:
//
//	opened ─send─▶ Announced ─problem clears─▶ Resolved ─send─▶ deleted
type Incident[T any] struct {
	ID        string    `json:"id"`
	Problem   T         `json:"problem"` // as observed at Opened
	Opened    time.Time `json:"opened"`
	Announced bool      `json:"announced,omitzero"`
	Resolved  time.Time `json:"resolved,omitzero"`

	To string `json:"-"` // the recipient, set only for sending

	// Repeats counts how often the incident was opened again; see [ActiveProblems].
	Repeats int `json:"repeats,omitzero"`

	// Labels identify the incident to a receiver that keeps its state. They are stored
	// because its resolution must name them, even if Problem or the program has changed.
	Labels []Labels `json:"labels,omitzero"`

	// Senders counts the trackers that have begun to send the pending notification, the
	// last of them at SendingSince; see [Incident.awaitsEarlierSender].
	Senders      int       `json:"senders,omitzero"`
	SendingSince time.Time `json:"sending_since,omitzero"`
}

// Labels are the names and values by which a receiver routes an alert.
type Labels map[string]string

// An IncidentStore holds incidents by problem key. [records.Space] implements it.
type IncidentStore[T any] interface {
	All(ctx context.Context) iter.Seq2[records.Record[Incident[T]], error]
	Put(ctx context.Context, key string, value Incident[T], version uint64) (uint64, error)
	Delete(ctx context.Context, key string, version uint64) error
}

// An ActiveProblems lists the current problems by a key that is stable over time and has no @.
type ActiveProblems[T any] struct {
	Problems map[string]T

	// KeepOpen, if set, reports whether an incident must stay open although its
	// key is not in Problems.
	KeepOpen func(key string, problem T) bool

	// Immediate, if set, reports whether a problem opens its incident without delay.
	Immediate func(problem T) bool

	// Repeat, if set, reports whether an incident that was announced for the problem
	// sent, and opened some time ago, must be announced again for the current one.
	Repeat func(sent, current T, ago time.Duration) bool
}

const (
	// MaxIncidents limits the stored incidents of each recipient. At the limit, a new
	// problem gets no incident until another incident is deleted.
	MaxIncidents = 200

	maxRecords = 20 * MaxIncidents // of all recipients; the application shares the store's quota
)

// An IncidentTracker opens, resolves and delivers incidents. It is not safe for
// concurrent use.
type IncidentTracker[T any] struct {
	Store IncidentStore[T]
	Delay time.Duration // how long a problem must be present to open, or absent to resolve
	Send  func(context.Context, Incident[T]) error

	// Recipients, if set, returns who is told of a problem. Each has its own incident, so
	// one that is unreachable holds back no message of another.
	Recipients func(context.Context, T) ([]string, error)

	// Legacy, if set, is the store of a tracker without Recipients, whose incidents t takes over.
	Legacy IncidentStore[T]

	// Identify, if set, is called before an incident is stored with a new or changed
	// Problem. It may add Labels, and replace the ID of a new incident.
	Identify func(key string, incident *Incident[T])

	// Refresh, if set, sends the open incidents again, for a receiver that may lose them.
	Refresh func(context.Context, []Incident[T]) error

	refreshed       time.Time // the last success of Refresh
	refreshFailures []Failure[T]

	changedSince map[string]time.Time  // by key: when a problem appeared or disappeared, until Delay has passed
	failures     map[string]Failure[T] // by record key
}

// Reset restarts the measurement of how long each problem has been present or absent.
// It also forgets failed deliveries. Call it after a gap in the calls to Observe.
func (t *IncidentTracker[T]) Reset() {
	t.changedSince, t.failures = nil, nil
	t.refreshed, t.refreshFailures = time.Time{}, nil
}

// Observe opens an incident for each problem that has lasted for t.Delay, and
// resolves those whose problem has been absent that long.
func (t *IncidentTracker[T]) Observe(ctx context.Context, active ActiveProblems[T]) error {
	if err := t.adoptLegacy(ctx); err != nil {
		return err
	}

	now, previous := timeskip.From(ctx).Now(), t.changedSince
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

	for r, err := range t.Store.All(ctx) {
		if err != nil {
			return err
		}
		key, _ := splitKey(r.Key)
		current, present := active.Problems[key]
		if i := &r.Value; present && active.Repeat != nil && i.Announced && i.Resolved.IsZero() && active.Repeat(i.Problem, current, now.Sub(i.Opened)) {
			repeated := Incident[T]{ID: i.ID, Problem: current, Opened: now.UTC(), Repeats: i.Repeats + 1, Labels: i.Labels}
			if _, err := t.Store.Put(ctx, r.Key, t.identified(key, repeated), r.Version); err != nil {
				return err
			}
		}

		present = present || active.KeepOpen != nil && active.KeepOpen(key, r.Value.Problem)
		if present || !r.Value.Resolved.IsZero() || !delayElapsed(key) {
			continue
		}
		r.Value.Resolved = now.UTC()
		if _, err := t.Store.Put(ctx, r.Key, r.Value, r.Version); err != nil {
			return err
		}
	}
	return t.open(ctx, active.Problems, func(key string) bool {
		return active.Immediate != nil && active.Immediate(active.Problems[key]) || delayElapsed(key)
	})
}

// OpenNow opens an incident for each problem that has none, without waiting for t.Delay.
func (t *IncidentTracker[T]) OpenNow(ctx context.Context, problems map[string]T) error {
	return t.open(ctx, problems, func(string) bool { return true })
}

func (t *IncidentTracker[T]) open(ctx context.Context, problems map[string]T, due func(key string) bool) error {
	if len(problems) == 0 {
		return nil
	}
	if err := t.adoptLegacy(ctx); err != nil {
		return err
	}
	stored, err := t.loadIndex(ctx)
	if err != nil {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(problems)) {
		incident := Incident[T]{ID: rand.Text(), Problem: problems[key], Opened: timeskip.From(ctx).Now().UTC()}
		if err := t.create(ctx, stored, key, incident, due); err != nil {
			return err
		}
	}
	return nil
}

// create stores incident for each recipient that has none with its key, if that key is due.
func (t *IncidentTracker[T]) create(ctx context.Context, stored recordIndex, key string, incident Incident[T], due func(key string) bool) error {
	recordKeys, err := t.recordKeys(ctx, key, incident.Problem)
	if err != nil {
		return err
	}
	for recordKey := range recordKeys {
		if !stored.admits(recordKey) || !due(key) {
			continue
		}
		stored.add(recordKey)
		if _, err := t.Store.Put(ctx, recordKey, t.identified(key, incident), 0); err != nil {
			return err
		}
	}
	return nil
}

func (t *IncidentTracker[T]) identified(key string, incident Incident[T]) Incident[T] {
	if t.Identify != nil {
		t.Identify(key, &incident)
	}
	return incident
}

// A recordIndex lists the stored incidents.
type recordIndex struct {
	keys        map[string]bool
	byRecipient map[string]int
}

func (t *IncidentTracker[T]) loadIndex(ctx context.Context) (recordIndex, error) {
	index := recordIndex{make(map[string]bool), make(map[string]int)}
	for r, err := range t.Store.All(ctx) {
		if err != nil {
			return index, err
		}
		index.add(r.Key)
	}
	return index, nil
}

func (x recordIndex) add(key string) {
	_, recipient := splitKey(key)
	x.keys[key] = true
	x.byRecipient[recipient]++
}

// admits reports whether key is new and within the limits.
func (x recordIndex) admits(key string) bool {
	_, recipient := splitKey(key)
	return !x.keys[key] && x.byRecipient[recipient] < MaxIncidents && len(x.keys) < maxRecords
}
