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
	// look is how often the journal is read while somebody listens: a topic has four messages a second at most.
	look = 250 * time.Millisecond

	// mostRead is how many events are read at a look. Where more happen, nobody can follow them one by one: streams say that runs and
	// schedules have changed, without looking which, and they say so once a second. So open consoles cost as much by the second,
	// however many runs there are.
	mostRead  = 1000
	floodLook = time.Second
)

// A feed reads the journal of events for all streams together, so that ten open consoles cost what one does, and none costs
// nothing. It has no goroutine: the first stream whose time has come reads for all.
type feed struct {
	s     *scheduler.Scheduler
	seats seats

	mu        sync.Mutex // guards what follows
	listeners map[*listener]bool
	index     uint64    // all events up to this log entry were read
	at        time.Time // when it was read
	flood     bool      // more has happened then than anybody could follow
	mood      string    // what a person would notice of this node's health
}

// A listener is what a feed knows of a stream.
type listener struct {
	topics []*topic
	leave  func() // gives its seat back
}

// A topic is what a stream wants to know about, and whether that has changed since its last message.
type topic struct {
	name    string
	run     scheduler.RunID // of "run:{id}"
	id      string          // of "schedule:{id}"
	changed bool
}

// kinds of topics, by what their names begin with.
var topicKinds = []string{"runs", "schedules", "queues", "health", "run", "schedule"}

func newTopic(name string) (*topic, error) {
	t := &topic{name: name}
	kind, id, hasID := strings.Cut(name, ":")
	if !slices.Contains(topicKinds, kind) || hasID != (kind == "run" || kind == "schedule") || hasID && id == "" {
		return nil, invalid("there is no topic %q", name)
	}
	if t.id = id; kind != "run" {
		return t, nil
	}
	var err error
	if t.run, err = scheduler.ParseRunID(id); err != nil {
		return nil, invalid("read topic %q: %w", name, err)
	}
	return t, nil
}

// of reports whether an event belongs to the topic.
func (t *topic) of(e *scheduler.Event) bool {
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
		return !t.run.IsZero() && t.run == e.Run || t.id != "" && t.id == e.Schedule
	}
}

// open adds a stream that has seen the log up to an entry; 0: it is new. It has to be closed.
func (f *feed) open(ctx context.Context, user string, topics []*topic, seen uint64) (*listener, error) {
	leave, err := f.seats.take(user)
	if err != nil {
		return nil, fmt.Errorf("%w: ask again every few seconds instead", err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.listeners) == 0 { // nobody has read for a while, and nobody wants what was before
		f.index, f.mood, f.flood = f.s.Health(ctx).Applied, f.feels(ctx), false
	}
	l := &listener{topics: topics, leave: leave}
	if f.listeners == nil {
		f.listeners = make(map[*listener]bool)
	}
	f.listeners[l] = true

	// Whoever comes back has missed something, unless nothing has happened: what it was is not worth a look.
	if seen != 0 && seen != f.index {
		l.change(func(*topic) bool { return true })
	}
	return l, nil
}

func (f *feed) close(l *listener) {
	l.leave()
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.listeners, l)
}

// next returns what has changed for a stream since it last asked, and up to which log entry that is all.
func (f *feed) next(ctx context.Context, l *listener) (changed []*Message, index uint64, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	pause := look / 2
	if f.flood {
		pause = floodLook
	}
	if now := time.Now(); now.Sub(f.at) >= pause {
		// The stream that reads may end meanwhile, but the others need what it reads.
		if err := f.read(context.WithoutCancel(ctx)); err != nil {
			return nil, 0, err
		}
		f.at = now
	}

	for _, t := range l.topics {
		if t.changed {
			changed = append(changed, &Message{Topic: t.name, Index: f.index})
			t.changed = false
		}
	}
	return changed, f.index, nil
}

// read reads the journal from where it was read to. The caller holds mu.
func (f *feed) read(ctx context.Context) error {
	n, flood := 0, false
	for e, err := range f.s.Events(ctx, scheduler.EventFilter{After: f.index}) {
		gone := errors.Is(err, scheduler.ErrNotFound) // more than the journal keeps has happened since
		if err != nil && !gone {
			return err
		}
		if n++; n > mostRead || gone {
			flood = true
			f.index = f.s.Health(ctx).Applied
			f.tell(func(t *topic) bool { return t.name != "health" })
			break
		}
		f.index = e.Index
		f.tell(func(t *topic) bool { return t.of(&e) })
	}

	// In a flood nobody has looked whether nodes and workers came or went: that is told once it is over.
	mood, over := f.feels(ctx), f.flood && !flood
	if mood != f.mood || over {
		f.tell(func(t *topic) bool { return t.name == "health" })
	}
	f.mood, f.flood = mood, flood
	return nil
}

// tell notes that some topics have changed.
func (f *feed) tell(which func(*topic) bool) {
	for l := range f.listeners {
		l.change(which)
	}
}

func (l *listener) change(which func(*topic) bool) {
	for _, t := range l.topics {
		t.changed = t.changed || which(t)
	}
}

// feels returns what a person would notice of this node's health.
func (f *feed) feels(ctx context.Context) string {
	h := f.s.Health(ctx)
	return fmt.Sprint(h.Role, h.Leader, h.OK, len(h.Reasons))
}
