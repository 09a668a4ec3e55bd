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

// A source returns different content to each node, like a table read at different times.
type source struct {
	mu        sync.Mutex          // guards responses
	responses map[string][]string // by node; the last response repeats
}

// set queues responses for the given nodes.
func (s *source) set(nodes string, responses ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range nodes {
		s.responses[string(id)] = responses
	}
}

func (s *source) options(id string) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithTasks("echo"), scheduler.WithApp("mailer", 1),
		scheduler.WithScheduleSource("table", func(context.Context) ([]byte, error) {
			s.mu.Lock()
			defer s.mu.Unlock()
			all := s.responses[id]
			s.responses[id] = all[min(1, len(all)-1):]
			return []byte(all[0]), nil
		}),
	}
}

// wantSchedules compares each node's schedules with lines such as "x v1 at 01:00
// every day".
func wantSchedules(w *apitest.SimCluster, what string, want ...string) {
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

// One node reads the table before a change but applies it after a node that saw the change.
func TestLongWithScheduleSource_StaleReadRevertsNothing(t *testing.T) {
	rows := func(x, y int) string {
		return fmt.Sprintf("schedules:\n  - {id: x, cron: '0 %d * * *', task: echo}\n  - {id: y, cron: '0 %d * * *', task: echo}\n", x, y)
	}
	table := &source{responses: make(map[string][]string)}
	table.set("abc", rows(1, 1))
	apitest.RunSimCluster(t, table.options, func(w *apitest.SimCluster) {
		time.Sleep(20 * time.Second)
		wantSchedules(w, "initially", "x v1 at 01:00 every day", "y v1 at 01:00 every day")
		table.set("bc", rows(2, 2))
		time.Sleep(20 * time.Second)
		table.set("a", rows(2, 1), rows(2, 2))
		time.Sleep(40 * time.Second)
		wantSchedules(w, "after one change each", "x v2 at 02:00 every day", "y v2 at 02:00 every day")
	})
}

// A schedule missing from a stale read may be new rather than deleted.
func TestLongWithScheduleSource_StaleReadPrunesNothing(t *testing.T) {
	const old, more = "x v1 at 01:00 every day", "\n  - {id: new, cron: '@hourly', task: echo}\n"
	rows := func(hour int) string {
		return fmt.Sprintf("prune: true\nschedules:\n  - {id: x, cron: '0 %d * * *', task: echo}", hour)
	}
	table := &source{responses: make(map[string][]string)}
	table.set("abc", rows(1))
	apitest.RunSimCluster(t, table.options, func(w *apitest.SimCluster) {
		wantSchedules(w, "initially", old)
		table.set("bc", rows(1)+more)
		time.Sleep(20 * time.Second)
		wantSchedules(w, "after adding", "new v1 every hour", old)
		table.set("a", rows(2), rows(2)+more)
		table.set("bc", rows(2)+more)
		time.Sleep(40 * time.Second)
		wantSchedules(w, "after a stale read", "new v1 every hour", "x v2 at 02:00 every day")
		table.set("abc", rows(2))
		time.Sleep(40 * time.Second)
		wantSchedules(w, "after deleting", "x v2 at 02:00 every day")
	})
}
