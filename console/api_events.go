package console

import (
	"time"

	"github.com/escapement-go/scheduler"
)

type eventsQuery struct {
	Topics []string `query:"topics" exact:"topics_exact"` // runs, schedules, queues, health, run:{id}, schedule:{id}
	After  uint64   `query:"after"`                       // last log index the client has seen; Last-Event-ID takes precedence
}

// A Message is the data of a server-sent event. A stream starts with a "ready"
// event, and each "change" event names a topic to fetch again. The event ID is a
// Raft log index, so a client can resume on any node with Last-Event-ID.
type Message struct {
	Topic string `json:"topic,omitempty"`
	Index uint64 `json:"index"`
}

type eventJournalQuery struct {
	After    uint64          `query:"after"` // return events after this log index
	Run      scheduler.RunID `query:"run"`
	Schedule string          `query:"schedule"`
	Target   string          `query:"target"` // only audit events for this name or run ID
	Wait     string          `query:"wait"`   // long-poll timeout, capped at 25s
}

func (in *eventJournalQuery) waitTime() (time.Duration, error) {
	if in.Wait == "" {
		return 0, nil
	}
	d, err := parseDuration("parameter wait", in.Wait)
	if err != nil {
		return 0, err
	}
	if d < 0 {
		return 0, invalid("parameter wait must be a non-negative duration such as 20s, got %q", in.Wait)
	}
	return min(d, 25*time.Second), nil
}
