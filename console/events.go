package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
)

type eventHTTPHandler struct {
	sched    *scheduler.Scheduler
	shutdown *serverShutdownWatcher
	feed     changeFeed
}

func (h *eventHTTPHandler) subscribe(q *apiRequest, in eventsQuery) (*streamResponse, error) {
	if len(in.Topics) == 0 {
		in.Topics = []string{"runs", "schedules", "queues", "health"}
	}
	topics := make([]*topicSubscription, len(in.Topics))
	for i, name := range in.Topics {
		var err error
		if topics[i], err = newTopic(name); err != nil {
			return nil, err
		}
	}

	if !q.scope.unrestricted() {
		// Global topics would reveal other tenants' activity.
		if topics = slices.DeleteFunc(topics, func(t *topicSubscription) bool { return !h.inScope(q, t) }); len(topics) == 0 {
			return nil, fmt.Errorf("%w: a user with restricted access can subscribe only to their own runs and schedules", errForbidden)
		}
	}

	lastIndex := in.After
	if header := q.http.Header.Get("Last-Event-ID"); header != "" {
		var err error
		if lastIndex, err = strconv.ParseUint(header, 10, 64); err != nil {
			return nil, invalid("header Last-Event-ID must be a log index, got %.40q", header)
		}
	}
	sub, err := h.feed.subscribe(q.ctx(), q.user, topics, lastIndex)
	if err != nil {
		return nil, err
	}

	ctx, cancel := h.shutdown.watch(q.http)
	return &streamResponse{mediaType: "text/event-stream", write: func(w io.Writer, flush func() error) error {
		defer cancel()
		defer h.feed.unsubscribe(sub)
		ctx, stop := context.WithTimeout(ctx, q.maxWait())
		defer stop()
		return h.streamChanges(ctx, sub, !q.buffered(), func(event string, m *Message) error {
			if err := writeMessage(w, event, m); err != nil {
				return err
			}
			return flush()
		})
	}}, nil
}

// inScope reports whether a user with restricted access may subscribe to topic t.
// The topic must be a single run or schedule that the user can see.
func (h *eventHTTPHandler) inScope(q *apiRequest, t *topicSubscription) bool {
	if t.run.IsZero() && t.schedule != "" {
		_, err := (&schedulePathParams{ID: t.schedule}).load(q, h.sched)
		return err == nil
	}
	return !t.run.IsZero() && canSeeRun(q, h.sched, t.run)
}

// writeMessage writes a server-sent event, or a comment if m is nil.
func writeMessage(w io.Writer, event string, m *Message) error {
	if m == nil {
		_, err := io.WriteString(w, ":\n\n")
		return err
	}
	data, err := json.Marshal(m)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "id: %d\nevent: %s\ndata: %s\n\n", m.Index, event, data)
	return err
}

// streamChanges sends change events until ctx is done, the scheduler shuts down or send fails.
// Without follow, it sends only the changes that the client has missed.
func (h *eventHTTPHandler) streamChanges(ctx context.Context, sub *feedSubscriber, follow bool, send func(event string, m *Message) error) error {
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	lastSent := time.Now()

	for event := "ready"; ; event = "" {
		changed, index, err := h.feed.next(ctx, sub)
		if err == nil && event != "" {
			err = send(event, &Message{Index: index})
		}
		if err != nil {
			return err
		}

		for _, m := range changed {
			if err := send("change", m); err != nil {
				return err
			}
			lastSent = time.Now()
		}
		if !follow {
			return nil
		}
		if time.Since(lastSent) >= heartbeatInterval {
			if err := send("", nil); err != nil {
				return err
			}
			lastSent = time.Now()
		}

		select {
		case <-ticker.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// journal long-polls for events and returns them as JSON Lines.
func (h *eventHTTPHandler) journal(q *apiRequest, in eventJournalQuery) (*streamResponse, error) {
	if !q.scope.unrestricted() {
		return nil, errForbidden
	}
	wait, err := in.waitTime()
	if err != nil {
		return nil, err
	}
	canReadAudit := q.authorize(ReadAudit, Target{}) == nil

	// Detect a truncated history while the status can still be set.
	for _, err := range h.sched.Events(q.ctx(), scheduler.EventFilter{After: in.After}) {
		if errors.Is(err, scheduler.ErrNotFound) {
			err = fmt.Errorf("%w: %w", errHistoryTruncated, err)
		}
		if err != nil {
			return nil, err
		}
		break
	}

	return &streamResponse{mediaType: "application/jsonl", write: func(w io.Writer, flush func() error) error {
		waiting, cancel := h.shutdown.watch(q.http)
		defer cancel()

		enc := json.NewEncoder(w)
		for deadline := time.Now().Add(min(wait, q.maxWait())); ; {
			found := false
			for e, err := range h.sched.Events(q.ctx(), scheduler.EventFilter{After: in.After, Run: in.Run, Schedule: in.Schedule, Target: in.Target}) {
				if err != nil {
					return err
				}
				if !canReadAudit && (e.Kind == "changed" || e.Kind == "refused") {
					continue // audit events require ReadAudit
				}
				found = true
				if err := enc.Encode(redactEvent(q, e)); err != nil {
					return err
				}
			}

			if found || !time.Now().Before(deadline) {
				return flush()
			}

			if !clock.Sleep(waiting, min(pollInterval, time.Until(deadline))) {
				return waiting.Err()
			}
		}
	}}, nil
}
