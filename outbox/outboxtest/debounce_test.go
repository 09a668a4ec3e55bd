//go:build unix

package outboxtest

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

var publish = scheduler.NewJob[string]("publish")

// published relays the rows that fill commits, and returns the inputs of the runs.
func published(t *testing.T, fill func(t *testing.T, p *fixture)) (inputs []string) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		p := newSQLiteFixture(t)
		fill(t, p)
		p.relay(t, s.Scheduler)
		if s.Advance(2 * time.Minute); p.rows(t) != 0 {
			t.Errorf("%d rows were not delivered", p.rows(t))
		}
	}, scheduler.WithQueue(scheduler.DefaultQueue, scheduler.Queue{Limit: 1}), scheduler.WithFunc(publish, func(_ context.Context, in string) error {
		inputs = append(inputs, in)
		return nil
	}))
	return inputs
}

func TestRelay_DebouncesDelayedRows(t *testing.T) {
	for name, tt := range map[string]struct {
		late  time.Duration // delay of the older row
		tries int
		want  []string
	}{
		"retried in the same batch": {0, 1, []string{"new"}},
		"overtaken before the run":  {5 * time.Second, 0, []string{"new"}},
		"committed after the run":   {time.Minute, 0, []string{"new", "old"}},
	} {
		t.Run(name, func(t *testing.T) {
			got := published(t, func(t *testing.T, p *fixture) {
				page := scheduler.Debounce("page", 10*time.Second)
				ids := p.enqueue(t, publish.With("old", page), publish.With("new", page))
				delay := fmt.Sprintf("UPDATE %s SET due = %d, tries = %d WHERE id = '%v'", p.table, time.Now().Add(tt.late).UnixMilli(), tt.tries, ids[0])
				p.exec(t, delay)
			})
			if !slices.Equal(got, tt.want) {
				t.Errorf("got runs %q, want %q", got, tt.want)
			}
		})
	}
}

func TestRelay_ScopesUniqueKeysToTenants(t *testing.T) {
	got := published(t, func(t *testing.T, p *fixture) {
		for _, tenant := range []string{"a", "a", "b"} {
			p.enqueue(t, publish.With(tenant, scheduler.ForTenant(tenant), scheduler.Unique("7"), scheduler.UniquePerTenant(), scheduler.UniqueFor(time.Hour)))
		}
	})
	if want := []string{"a", "b"}; !slices.Equal(got, want) {
		t.Errorf("got runs %q, want %q", got, want)
	}
}
