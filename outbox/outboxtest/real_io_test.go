//go:build unix

package outboxtest

import (
	"context"
	"database/sql"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

func (p *fixture) realIO(more ...scheduler.Option) []scheduler.Option {
	return append(more, schedulertest.RealIO(), scheduler.WithHandler(ship, doShip),
		scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
			if err := p.Migrate(ctx, p.db); err != nil {
				return err
			}
			return p.Relay(ctx, p.db, s)
		}))
}

func wantFinishedAt(t *testing.T, s *schedulertest.Scheduler, id scheduler.RunID, want time.Time) {
	t.Helper()
	if run, err := s.Get(t.Context(), id); err != nil || !run.Finished.Equal(want) {
		t.Errorf("run finished at %v, %v; want %v", run.Finished, err, want)
	}
}

func TestRealIO_DelaysUseTestClock(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		var fromHandler scheduler.RunID
		schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
			begin := s.Now()
			ids := p.enqueue(t, ship.With(order{1}), ship.With(order{2}, scheduler.In(time.Hour)),
				ship.With(order{3}, scheduler.At(begin.Add(2*time.Hour))), ship.With(order{4}, scheduler.Debounce("key", 3*time.Hour)))
			s.Advance(8 * time.Hour)
			for hours, id := range ids {
				wantFinishedAt(t, s, id, begin.Add(time.Duration(hours)*time.Hour))
			}
			wantFinishedAt(t, s, fromHandler, begin.Add(7*time.Hour))

			ids = p.enqueue(t, ship.With(order{5}, scheduler.In(2*time.Hour)))
			s.Outage(time.Hour)
			s.Advance(3 * time.Hour)
			wantFinishedAt(t, s, ids[0], begin.Add(10*time.Hour))
		}, p.realIO(scheduler.WithDataDir("data"), scheduler.WithCron("morning", "0 6 * * *", func(context.Context) error {
			p.write(t, func(ctx context.Context, tx *sql.Tx) (err error) {
				fromHandler, err = p.Enqueue(ctx, tx, ship.With(order{6}, scheduler.In(time.Hour)))
				return err
			})
			return nil
		}))...)
	})
}

func TestRealIO_TestsShareBox(t *testing.T) {
	early, late := newSQLiteFixture(t), newSQLiteFixture(t)
	late.Box = early.Box
	schedulertest.Run(t, func(t *testing.T, first *schedulertest.Scheduler) {
		schedulertest.RunAt(t, time.Date(2090, 1, 1, 0, 0, 0, 0, time.UTC), func(t *testing.T, second *schedulertest.Scheduler) {
			for p, s := range map[*fixture]*schedulertest.Scheduler{early: first, late: second} {
				id := p.enqueue(t, ship.With(order{1}, scheduler.In(time.Hour)))[0]
				s.Advance(time.Hour)
				wantFinishedAt(t, s, id, s.Now())
			}
		}, late.realIO()...)
	}, early.realIO()...)
}

// The second row is rejected until the first run leaves the queue.
func TestRealIO_SkipsBackoffOfRejectedRow(t *testing.T) {
	p := newSQLiteFixture(t)
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		small := scheduler.InQueue("small")
		ids := p.enqueue(t, ship.With(order{1}, small, scheduler.In(5*time.Minute)), ship.With(order{2}, small, scheduler.In(time.Hour)))
		s.Advance(time.Minute)
		if got := p.rows(t); got != 1 {
			t.Errorf("%d rows remain, want the rejected one", got)
		}
		s.Advance(59 * time.Minute)
		wantFinishedAt(t, s, ids[1], s.Now())
	}, p.realIO(scheduler.WithQueue("small", scheduler.Queue{MaxWaiting: 1}))...)
}
