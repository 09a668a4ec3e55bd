package dispatch_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

func TestBacklog_SelectsAndLimits(t *testing.T) {
	w := newFixture(t, 0)
	w.d.Detach(w.session)
	w.d.Attach(w.session, &w.worker, []string{"work"}, 1)
	runs := make(map[string]store.RunID)
	for _, name := range []string{"b/acme", "a/zeta", "c/zeta", "a/acme"} {
		runs[name] = w.enqueue(spec(of(name[2:]), func(s *store.Spec) { s.Queue, s.Task = name[:1], "other" }), 0)
		w.pass(time.Second)
	}
	reply, err := json.Marshal(w.d.Ready())
	if err != nil {
		t.Fatal(err)
	}
	var ready map[string]dispatch.ReadyRunStats
	if err := json.Unmarshal(reply, &ready); err != nil {
		t.Fatal(err)
	}

	for name, tc := range map[string]struct {
		query   dispatch.BacklogQuery
		first   []string // longest wait first
		omitted int
	}{
		"all":          {dispatch.BacklogQuery{}, []string{"b/acme", "a/zeta", "c/zeta"}, 0},
		"limit":        {dispatch.BacklogQuery{Limit: 2}, []string{"b/acme", "a/zeta"}, 1},
		"limit of one": {dispatch.BacklogQuery{Limit: 1}, []string{"b/acme"}, 2},
		"queue":        {dispatch.BacklogQuery{Queues: []string{"c", "unknown"}}, []string{"c/zeta"}, 0},
		"tenant":       {dispatch.BacklogQuery{Tenants: []string{"acme", "unknown"}}, []string{"b/acme", "a/acme"}, 0},
		"both filters": {dispatch.BacklogQuery{Tenants: []string{"acme"}, Queues: []string{"a"}}, []string{"a/acme"}, 0},
	} {
		got := w.d.Backlog(tc.query)
		if len(got.Queues) != len(tc.first) || got.Omitted != tc.omitted {
			t.Errorf("%s: got %d queues and %d omitted, want %d and %d", name, len(got.Queues), got.Omitted, len(tc.first), tc.omitted)
		}
		for _, run := range tc.first {
			if got.Queues[run[:1]].First.ID != runs[run] {
				t.Errorf("%s: %s is not the first of its queue", name, run)
			}
		}
		if len(got.Unschedulable) != 1 || got.Unschedulable[0].ID != runs[tc.first[0]] {
			t.Errorf("%s: unschedulable = %v, want only %s", name, got.Unschedulable, tc.first[0])
		}
		if diff := cmp.Diff(got.Queues, dispatch.BacklogOf(ready, tc.query).Queues); diff != "" && tc.query.Tenants == nil {
			t.Errorf("%s: the reply of an earlier release gives other queues:\n%s", name, diff)
		}
	}
}
