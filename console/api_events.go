package console

import (
	"time"

	"github.com/escapement-go/scheduler"
)

type eventsQuery struct {
	Topics []string `query:"topics"` // runs, schedules, queues, health, run:{id}, schedule:{id}
	After  uint64   `query:"after"`  // the log entry that the client has seen the effect of; Last-Event-ID wins
}

// A Message of the stream of events says that something has changed; what it is now, the other calls say. Its ID is the
// index of the log, which is the same on all nodes: after a reconnect, Last-Event-ID has the stream go on, also at another
// node. The event "ready" begins a stream, and "change" names a topic.
type Message struct {
	Topic string `json:"topic,omitempty"`
	Index uint64 `json:"index"`
}

type journalQuery struct {
	After    uint64          `query:"after"` // only what is later than this log entry
	Run      scheduler.RunID `query:"run"`
	Schedule string          `query:"schedule"`
	Wait     string          `query:"wait"` // if there is nothing new, wait so long for it; at most 25s
}

// waitTime reads how long a call may wait.
func (in *journalQuery) waitTime() (time.Duration, error) {
	if in.Wait == "" {
		return 0, nil
	}
	d, err := time.ParseDuration(in.Wait)
	if err != nil || d < 0 {
		return 0, invalid("read parameter wait=%q: want a duration such as 20s", in.Wait)
	}
	return min(d, 25*time.Second), nil
}
