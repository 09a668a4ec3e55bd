package console

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
)

const (
	// pollInterval is how often scheduler events are read while there are subscribers.
	pollInterval = 250 * time.Millisecond

	// When a poll finds more than maxEventsPerPoll events, the feed skips them,
	// marks all topics except health as changed, and slows to floodPollInterval.
	// This keeps its cost independent of throughput.
	maxEventsPerPoll  = 1000
	floodPollInterval = time.Second
)

// A changeFeed polls the scheduler's events on behalf of all server-sent event streams.
// It has no goroutine: when a poll is due, the first subscriber to notice performs it.
type changeFeed struct {
	sched   *scheduler.Scheduler
	limiter concurrentStreamLimiter

	mu          sync.Mutex // guards the fields below
	subscribers map[*feedSubscriber]bool
	index       uint64    // last log index read
	polledAt    time.Time // time of the last poll
	flood       bool      // the last poll skipped events
	health      string    // see healthSummary
}

type feedSubscriber struct {
	topics  []*topicSubscription
	release func() // frees its place in the stream limit
}

// A topicSubscription tracks whether a watched resource, such as a run, has changes
// not yet sent to the client.
type topicSubscription struct {
	name     string
	run      scheduler.RunID // set for "run:{id}"
	schedule string          // set for "schedule:{id}"
	changed  bool
}

var topicKinds = []string{"runs", "schedules", "queues", "health", "run", "schedule"}

func newTopic(name string) (*topicSubscription, error) {
	t := &topicSubscription{name: name}
	kind, id, hasID := strings.Cut(name, ":")
	if !slices.Contains(topicKinds, kind) || hasID != (kind == "run" || kind == "schedule") || hasID && id == "" {
		return nil, invalid("unknown topic %q", name)
	}
	if t.schedule = id; kind != "run" {
		return t, nil
	}
	var err error
	if t.run, err = scheduler.ParseRunID(id); err != nil {
		return nil, invalid("topic %q: %w", name, err)
	}
	return t, nil
}

func (t *topicSubscription) matches(e *scheduler.Event) bool {
	switch t.name {
	case "runs":
		return !e.Run.IsZero()
	case "schedules":
		return e.Schedule != ""
	case "queues":
		return !e.Run.IsZero() || e.Kind == "queue_set"
	case "health":
		return e.Kind == "cluster_set" || strings.HasPrefix(e.Kind, "session")
	default:
		return !t.run.IsZero() && t.run == e.Run || t.schedule != "" && t.schedule == e.Schedule
	}
}

// subscribe adds an event stream that has seen the Raft log up to the given index,
// or 0 if it is new. The caller must unsubscribe.
func (f *changeFeed) subscribe(ctx context.Context, user string, topics []*topicSubscription, lastIndex uint64) (*feedSubscriber, error) {
	release, err := f.limiter.acquire(user)
	if err != nil {
		return nil, fmt.Errorf("%w: poll the API instead of streaming events", err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.subscribers) == 0 { // the feed was idle; skip to the present
		f.index, f.health, f.flood = internals.Node(f.sched).Applied(), f.healthSummary(ctx), false
	}
	sub := &feedSubscriber{topics: topics, release: release}
	f.subscribers[sub] = true

	// A reconnecting client that is behind refetches everything.
	if lastIndex != 0 && lastIndex != f.index {
		sub.markChanged(func(*topicSubscription) bool { return true })
	}
	return sub, nil
}

func (f *changeFeed) unsubscribe(sub *feedSubscriber) {
	sub.release()
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.subscribers, sub)
}

// next returns the subscribed topics that changed since the previous call, and the
// Raft log index read so far.
func (f *changeFeed) next(ctx context.Context, sub *feedSubscriber) (changed []*Message, index uint64, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	interval := pollInterval / 2
	if f.flood {
		interval = floodPollInterval
	}
	if now := time.Now(); now.Sub(f.polledAt) >= interval {
		// Other subscribers depend on this poll even if this one disconnects.
		if err := f.pollLocked(context.WithoutCancel(ctx)); err != nil {
			return nil, 0, err
		}
		f.polledAt = now
	}

	for _, t := range sub.topics {
		if t.changed {
			changed = append(changed, &Message{Topic: t.name, Index: f.index})
			t.changed = false
		}
	}
	return changed, f.index, nil
}

func (f *changeFeed) pollLocked(ctx context.Context) error {
	n, flood := 0, false
	for e, err := range f.sched.Events(ctx, scheduler.EventFilter{After: f.index}) {
		truncated := errors.Is(err, scheduler.ErrNotFound) // events after f.index were deleted
		if err != nil && !truncated {
			return err
		}
		if n++; n > maxEventsPerPoll || truncated {
			flood = true
			f.index = internals.Node(f.sched).Applied()
			f.notifyLocked(func(t *topicSubscription) bool { return t.name != "health" })
			break
		}
		f.index = e.Index
		f.notifyLocked(func(t *topicSubscription) bool { return t.matches(&e) })
	}

	// Membership events may have been skipped during a flood, so refresh health after it.
	health, floodEnded := f.healthSummary(ctx), f.flood && !flood
	if health != f.health || floodEnded {
		f.notifyLocked(func(t *topicSubscription) bool { return t.name == "health" })
	}
	f.health, f.flood = health, flood
	return nil
}

func (f *changeFeed) notifyLocked(matches func(*topicSubscription) bool) {
	for sub := range f.subscribers {
		sub.markChanged(matches)
	}
}

func (sub *feedSubscriber) markChanged(matches func(*topicSubscription) bool) {
	for _, t := range sub.topics {
		t.changed = t.changed || matches(t)
	}
}

// healthSummary returns a fingerprint of the node's health, used to detect changes.
func (f *changeFeed) healthSummary(ctx context.Context) string {
	h := f.sched.Health(ctx)
	return fmt.Sprint(h.Role, h.Leader, h.OK, len(h.Reasons))
}
