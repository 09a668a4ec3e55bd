//go:build unix

package outboxtest

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/store"
)

func (p *fixture) exec(t *testing.T, statement string, args ...any) {
	t.Helper()
	if _, err := p.db.ExecContext(t.Context(), statement, args...); err != nil {
		t.Fatal(err)
	}
}

// rejectOnce makes the delivery of all due rows fail.
func (p *fixture) rejectOnce(t *testing.T) {
	t.Helper()
	stop := p.relay(t, rejectingClient{})
	defer stop()
	eventually(t, "a rejection", func() bool {
		var n int
		return p.db.QueryRowContext(t.Context(), "SELECT count(*) FROM "+p.table+" WHERE tries > 0").Scan(&n) == nil && n > 0
	})
}

func TestRelay_RedeliversOlderDebouncedRow(t *testing.T) {
	// Each script is a sequence of events. The older row is hidden in a second
	// table while it is uncommitted or waiting for its retry.
	for name, tt := range map[string]struct{ script, want []string }{
		"committed last and rejected":    {[]string{"old", "hide", "new", "run", "show", "reject", "run"}, []string{"new", "old"}},
		"rejected before the newer edit": {[]string{"old", "reject", "hide", "new", "run", "show", "run"}, []string{"new"}},
		"overtaken and delivered twice":  {[]string{"old", "hide", "new", "deliver", "show", "run", "show", "reject", "run"}, []string{"new"}},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				p := newSQLiteFixture(t)
				relayFor := func(d time.Duration) {
					defer p.relay(t, s.Scheduler)()
					s.Advance(d)
				}
				for _, event := range tt.script {
					switch s.Advance(time.Millisecond); event {
					case "hide":
						p.exec(t, "CREATE TABLE hidden AS SELECT * FROM "+p.table+"; DELETE FROM "+p.table)
					case "show":
						p.exec(t, "INSERT INTO "+p.table+" SELECT * FROM hidden")
					case "reject":
						p.rejectOnce(t)
					case "deliver":
						relayFor(time.Second)
					case "run":
						relayFor(10 * time.Second)
					default:
						p.enqueue(t, publish.With(event, scheduler.Debounce("page", 3*time.Second)))
					}
				}
				if !slices.Equal(got, tt.want) || p.rows(t) != 0 {
					t.Errorf("got runs %q and %d rows, want %q and none", got, p.rows(t), tt.want)
				}
			}, scheduler.WithFunc(publish, func(_ context.Context, in string) error {
				got = append(got, in)
				return nil
			}))
		})
	}
}

func TestRelay_DebounceIgnoresWriterClocks(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		s := start(t, scheduler.WithFunc(publish, func(context.Context, string) error { return nil }))
		edit := func(in string, skew time.Duration) scheduler.RunID {
			id := scheduler.RunID(store.NewRunID(time.Now().Add(skew), store.Entropy(0, 1)))
			return p.enqueue(t, publish.With(in, scheduler.Debounce("page", time.Hour), scheduler.WithID(id)), publish.With("plain"))[0]
		}
		wantInput := func(id scheduler.RunID, want string) {
			t.Helper()
			eventually(t, "delivery", func() bool { return p.rows(t) == 0 })
			if got := string(apitest.Get(t, s, id).Input); got != want {
				t.Errorf("got input %s, want %s", got, want)
			}
		}

		edit("first", 0)
		run := edit("second", -time.Hour)
		p.rejectOnce(t)
		p.exec(t, "UPDATE "+p.table+" SET due = 0")
		p.relay(t, s)
		wantInput(run, `"second"`)
		edit("third", -2*time.Hour)
		wantInput(run, `"third"`)
	})
}
