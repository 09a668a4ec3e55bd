package cluster_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A source says something else to each node, as a table does that is read at different times.
type source struct {
	mu   sync.Mutex          // guards says
	says map[string][]string // by node: one answer after the other, and then the last one again
}

// say sets what nodes are answered.
func (s *source) say(nodes string, answers ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range nodes {
		s.says[string(id)] = answers
	}
}

func (s *source) options(id string) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithTasks("echo"), scheduler.WithApp("mailer", 1),
		scheduler.WithScheduleSource("table", func(context.Context) ([]byte, error) {
			s.mu.Lock()
			defer s.mu.Unlock()
			all := s.says[id]
			s.says[id] = all[min(1, len(all)-1):]
			return []byte(all[0]), nil
		}),
	}
}

// wantSchedules compares the schedules that each node has with lines such as "x v1 at 01:00 every day".
func wantSchedules(w *apitest.World, what string, want ...string) {
	w.T.Helper()
	for id, s := range w.Nodes {
		var got []string
		for _, sc := range apitest.Collect(w.T, s.Schedules(w.T.Context())) {
			got = append(got, fmt.Sprintf("%s v%d %s", sc.ID, sc.Version, sc.Trigger.Describe()))
		}
		if !slices.Equal(got, want) {
			w.T.Errorf("%s, node %s: got %q, want %q", what, id, got, want)
		}
	}
}

// One node has read the table before its last change, and applies what it knows after another one that has seen the change.
func TestWithScheduleSource_who_hears_late_takes_nothing_back(t *testing.T) {
	rows := func(x, y int) string {
		return fmt.Sprintf("schedules:\n  - {id: x, cron: '0 %d * * *', task: echo}\n  - {id: y, cron: '0 %d * * *', task: echo}\n", x, y)
	}
	table := &source{says: make(map[string][]string)}
	table.say("abc", rows(1, 1))
	apitest.InBubble(t, table.options, func(w *apitest.World) {
		time.Sleep(20 * time.Second)
		wantSchedules(w, "at first", "x v1 at 01:00 every day", "y v1 at 01:00 every day")
		table.say("bc", rows(2, 2))
		time.Sleep(20 * time.Second)
		table.say("a", rows(2, 1), rows(2, 2))
		time.Sleep(40 * time.Second)
		wantSchedules(w, "both have changed once", "x v2 at 02:00 every day", "y v2 at 02:00 every day")
	})
}

// What one node has not heard of yet may be new, and not gone.
func TestWithScheduleSource_prunes_nothing_that_is_new(t *testing.T) {
	const old, more = "x v1 at 01:00 every day", "\n  - {id: new, cron: '@hourly', task: echo}\n"
	rows := func(hour int) string {
		return fmt.Sprintf("prune: true\nschedules:\n  - {id: x, cron: '0 %d * * *', task: echo}", hour)
	}
	table := &source{says: make(map[string][]string)}
	table.say("abc", rows(1))
	apitest.InBubble(t, table.options, func(w *apitest.World) {
		wantSchedules(w, "at first", old)
		table.say("bc", rows(1)+more)
		time.Sleep(20 * time.Second)
		wantSchedules(w, "one is new", "new v1 every hour", old)
		table.say("a", rows(2), rows(2)+more)
		table.say("bc", rows(2)+more)
		time.Sleep(40 * time.Second)
		wantSchedules(w, "a node hears late", "new v1 every hour", "x v2 at 02:00 every day")
		table.say("abc", rows(2))
		time.Sleep(40 * time.Second)
		wantSchedules(w, "it is gone", "x v2 at 02:00 every day")
	})
}
