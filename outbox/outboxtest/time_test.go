//go:build unix

package outboxtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/outbox"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/store"
)

// newSQLiteFixture returns a fixture that works in virtual time.
func newSQLiteFixture(t *testing.T) *fixture {
	t.Helper()
	s, err := sqlite(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	p := &fixture{outbox.New(outbox.SQLite), "escapement_outbox", s.open(t, ""), s}
	if err := p.Migrate(t.Context(), p.db); err != nil {
		t.Fatal(err)
	}
	return p
}

func TestRelay_SetsRowAsideAfterTenTries(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		p := newSQLiteFixture(t)
		p.relay(t, s.Scheduler)
		p.enqueue(t, scheduler.NewJob[int]("lost").With(1))

		s.Advance(9 * time.Minute)
		reasons := s.Health(t.Context()).Reasons
		if len(reasons) != 1 || !strings.Contains(reasons[0], `"lost" (attempts: 10)`) {
			t.Errorf("Health().Reasons = %q", reasons)
		}
		s.Advance(20 * time.Minute)
		var tries int
		if err := p.db.QueryRowContext(t.Context(), "SELECT tries FROM escapement_outbox").Scan(&tries); err != nil || tries != 10 {
			t.Errorf("twenty minutes later it was tried %d times, %v; want 10", tries, err)
		}
	})
}

// The producer is deployed an hour before the handler.
func TestRelay_RetriesSetAsideRowsAtStartup(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		p := newSQLiteFixture(t)
		p.enqueue(t, ship.With(order{1}))
		stop := p.relay(t, start(t))
		s.Advance(time.Hour)
		stop()

		p.exec(t, "ALTER TABLE escapement_outbox RENAME TO away") // the database is briefly unavailable at startup
		p.relay(t, s.Scheduler)
		s.Advance(time.Second)
		p.exec(t, "ALTER TABLE away RENAME TO escapement_outbox")
		s.Advance(time.Minute)
		s.WantRuns(t, "ship", 1)
	}, scheduler.WithHandler(ship, doShip))
}

// A row for another queue is behind more rows than the full queue accepts.
func TestRelay_FullQueueDoesNotBlock(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(time.Second) // until the queue is declared
		if err := s.PauseQueue(t.Context(), "small"); err != nil {
			t.Fatal(err)
		}
		p := newSQLiteFixture(t)
		calls := slices.Repeat([]scheduler.Call{ship.With(order{1}, scheduler.InQueue("small"))}, 20)
		calls = append(calls, ship.With(order{2}))
		p.enqueue(t, calls...)

		p.relay(t, s.Scheduler)
		s.Advance(10 * time.Second)
		s.WantRuns(t, "ship", 1)
		if reasons := fmt.Sprint(s.Health(t.Context()).Reasons); p.rows(t) != 10 || !strings.Contains(reasons, "the limit is 10") {
			t.Errorf("rows = %d, want 10; health: %s", p.rows(t), reasons)
		}

		if err := s.ResumeQueue(t.Context(), "small"); err != nil {
			t.Fatal(err)
		}
		s.Advance(time.Minute)
		s.WantRuns(t, "ship", 21)
	}, scheduler.WithHandler(ship, doShip), scheduler.WithQueue("small", scheduler.Queue{MaxWaiting: 10}))
}

func TestRelay_WarnsAboutInMemoryScheduler(t *testing.T) {
	var logs strings.Builder
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		newSQLiteFixture(t).relay(t, s.Scheduler)
		s.Advance(time.Second)
		if !strings.Contains(logs.String(), "without WithDataDir") {
			t.Errorf("log = %q, want a warning", logs.String())
		}
	}, scheduler.WithLogger(slog.New(slog.NewTextHandler(&logs, nil))))
}

// An unbounded delay holds a run until RetryNow.
func TestEnqueue_UnboundedDelay(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		p := newSQLiteFixture(t)
		id := p.enqueue(t, ship.With(order{1}, scheduler.In(math.MaxInt64)))[0]
		p.relay(t, s.Scheduler)
		s.Advance(time.Hour)
		if r, err := s.Get(t.Context(), id); err != nil || r.State != scheduler.Scheduled {
			t.Errorf("state = %v, %v; want scheduled", r.State, err)
		}
	}, scheduler.WithHandler(ship, doShip))
}

// slowClient enqueues about 100 calls per second. No batch takes exactly as long as the
// relay's timeout, which would leave its outcome to chance.
type slowClient struct {
	scheduler.Client
	commitLate bool // a call that times out takes effect
}

func (f slowClient) EnqueueMany(ctx context.Context, calls []scheduler.Call) ([]scheduler.RunID, error) {
	select {
	case <-time.After(time.Duration(len(calls))*10*time.Millisecond + time.Microsecond):
		return f.Client.EnqueueMany(ctx, calls)
	case <-ctx.Done():
	}
	if !f.commitLate {
		return nil, ctx.Err()
	}
	_, _ = f.Client.EnqueueMany(context.WithoutCancel(ctx), calls) // the response is lost
	return nil, scheduler.ErrOutcomeUnknown
}

// A full batch cannot be delivered within the call timeout.
func TestRelay_ShrinksBatchOnTimeout(t *testing.T) {
	for name, commitLate := range map[string]bool{"not committed": false, "committed": true} {
		t.Run(name, func(t *testing.T) {
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				p := newSQLiteFixture(t)
				calls := slices.Repeat([]scheduler.Call{ship.With(order{1})}, 2000)
				p.enqueue(t, calls...)
				p.relay(t, slowClient{s.Scheduler, commitLate})
				s.Advance(2 * time.Minute)
				s.WantRuns(t, "ship", len(calls))
			}, scheduler.WithHandler(ship, doShip))
		})
	}
}

func TestRelay_PrunesResultsInBatches(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		p := newSQLiteFixture(t)
		p.exec(t, `WITH RECURSIVE old(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM old WHERE n < 25000)
			INSERT INTO escapement_outbox_done (run, name, done, result) SELECT 'old', n, n, '1' FROM old`)
		p.exec(t, "INSERT INTO escapement_outbox_done (run, name, done, result) VALUES ('new', '1', ?, '1')", time.Now().UnixMilli())
		p.relay(t, s.Scheduler)
		s.Advance(10 * time.Second)
		var left int
		if err := p.db.QueryRowContext(t.Context(), "SELECT count(*) FROM escapement_outbox_done").Scan(&left); err != nil || left != 1 {
			t.Errorf("%d results are left, %v; want the new one", left, err)
		}

		// A pruning failure must not stop delivery.
		p.exec(t, "DROP TABLE escapement_outbox_done")
		s.Advance(2 * time.Minute)
		p.enqueue(t, ship.With(order{1}))
		s.Advance(10 * time.Second)
		s.WantRuns(t, "ship", 1)
		if reasons := fmt.Sprint(s.Health(t.Context()).Reasons); !strings.Contains(reasons, "expired outbox.Once results") {
			t.Errorf("Health().Reasons = %s", reasons)
		}
	}, scheduler.WithHandler(ship, doShip))
}

// reverseCodec reverses bytes.
type reverseCodec struct{}

func (reverseCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	data := slices.Clone(plain)
	slices.Reverse(data)
	return data, nil
}

func (b reverseCodec) Decode(ctx context.Context, r scheduler.Run, data []byte) ([]byte, error) {
	return b.Encode(ctx, r, data)
}

func TestCodec_EncodesStoredRows(t *testing.T) {
	letter, got := scheduler.NewJob[string]("letter"), ""
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		p := newSQLiteFixture(t)
		p.Box = outbox.New(outbox.SQLite, outbox.Codec(reverseCodec{}))
		p.enqueue(t, letter.With("a secret"))
		var body []byte
		if err := p.db.QueryRowContext(t.Context(), "SELECT body FROM escapement_outbox").Scan(&body); err != nil || bytes.Contains(body, []byte("secret")) {
			t.Errorf("the row has %q, %v", body, err)
		}

		p.relay(t, s.Scheduler)
		s.Advance(time.Second)
		if got != "a secret" {
			t.Errorf("the handler got %q", got)
		}
	}, scheduler.WithCodec(reverseCodec{}), scheduler.WithFunc(letter, func(_ context.Context, text string) error { got = text; return nil }))
}

// A relay dies after a delivery, and the next starts after retention deleted the run.
func TestRelay_SetsAsideUnverifiableDelivery(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		p := newSQLiteFixture(t)
		ids := p.enqueue(t, ship.With(order{1}), ship.With(order{2}))
		if _, err := s.Enqueue(t.Context(), ship.With(order{1}, scheduler.WithID(ids[0]))); err != nil {
			t.Fatal(err)
		}
		p.exec(t, "UPDATE escapement_outbox SET tried = ? WHERE id = ?", time.Now().UnixMilli(), ids[0].String())
		s.Advance(3 * time.Hour)
		if _, err := s.Get(t.Context(), ids[0]); err == nil {
			t.Fatal("the history still has the run")
		}

		stop := p.relay(t, s.Scheduler)
		s.Advance(time.Minute)
		reasons := fmt.Sprint(s.Health(t.Context()).Reasons)
		if p.rows(t) != 1 || !strings.Contains(reasons, "history does not reach back to ") || !strings.Contains(reasons, ids[0].String()) {
			t.Errorf("Health().Reasons = %s with %d rows, want one set aside", reasons, p.rows(t))
		}
		if _, err := s.Get(t.Context(), ids[1]); err != nil {
			t.Errorf("Get(untried row) = %v", err)
		}

		stop()
		p.relay(t, start(t, scheduler.WithHandler(ship, doShip))) // has no history, so it would repeat the run
		s.Advance(time.Minute)
		if p.rows(t) != 1 {
			t.Error("another scheduler got the call")
		}
	}, scheduler.WithHandler(ship, doShip), scheduler.WithRetention(scheduler.Retention{MaxAge: time.Hour}))
}

// During a rolling upgrade, an old relay may find rows in a newer format.
func TestRelay_KeepsRetryingNewerFormat(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		p := newSQLiteFixture(t)
		p.enqueue(t, ship.With(order{1}))
		var body []byte
		if err := p.db.QueryRowContext(t.Context(), "SELECT body FROM escapement_outbox").Scan(&body); err != nil {
			t.Fatal(err)
		}
		batch, err := store.DecodeBatch(body)
		if err != nil {
			t.Fatal(err)
		}
		batch.Level = store.FormatLevel + 1
		newer, err := store.EncodeBatch(nil, batch)
		if err != nil {
			t.Fatal(err)
		}

		p.exec(t, "UPDATE escapement_outbox SET body = ?", newer)
		p.relay(t, s.Scheduler)
		s.Advance(time.Hour)
		if reasons := fmt.Sprint(s.Health(t.Context()).Reasons); !strings.Contains(reasons, `task "ship"`) || !strings.Contains(reasons, "written by a newer build") {
			t.Errorf("Health().Reasons = %s", reasons)
		}
		p.exec(t, "UPDATE escapement_outbox SET body = ?", body) // as if the next relay were a newer one
		s.Advance(time.Minute)
		s.WantRuns(t, "ship", 1)
	}, scheduler.WithHandler(ship, doShip))
}

func TestRelay_SurvivesLeaderFailure(t *testing.T) {
	opts := func(string) []scheduler.Option { return []scheduler.Option{scheduler.WithHandler(ship, doShip)} }
	apitest.RunSimCluster(t, opts, func(w *apitest.SimCluster) {
		t, p := w.T, newSQLiteFixture(w.T)
		stop := make(map[string]func())
		for id, s := range w.Nodes {
			stop[id] = p.relay(t, s)
			defer stop[id]()
		}

		const orders = 200
		ids := make([]scheduler.RunID, orders)
		for n := range orders {
			ids[n] = p.enqueue(t, ship.With(order{n}))[0]
			if n == orders/2 {
				leader := w.Leader()
				w.Kill(leader)
				stop[leader]()
			}
			time.Sleep(20 * time.Millisecond)
		}

		time.Sleep(time.Minute)
		s := w.Nodes[w.Leader()]
		for n, id := range ids {
			if run, err := s.Get(t.Context(), id); err != nil || run.State != scheduler.Succeeded {
				t.Errorf("order %d: got %v, %v", n, run.State, err)
			}
		}
		if stats, err := s.Stats(t.Context()); err != nil || stats.History != orders || p.rows(t) != 0 {
			t.Errorf("got %d runs and %d rows, %v; want a run of each order", stats.History, p.rows(t), err)
		}
	})
}

// rejectingClient rejects every task as unknown.
type rejectingClient struct{ scheduler.Client }

func (rejectingClient) EnqueueMany(context.Context, []scheduler.Call) ([]scheduler.RunID, error) {
	return nil, scheduler.ErrUnknownTask
}

// A relay's wrong clock must not affect the times that other relays read.
func TestRelay_UsesDatabaseClock(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		if p.server.database == outbox.SQLite {
			t.Skip("SQLite uses the local clock")
		}
		p.enqueue(t, ship.With(order{1}))
		done := fmt.Sprintf("INSERT INTO %s_done (run, name, done, result) VALUES ('%v', 'pay', %d, '1')", p.table, scheduler.NewRunID(), time.Now().UnixMilli())
		p.exec(t, done)

		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)))
			db := p.server.open(t, "")
			ctx, stop := context.WithTimeout(t.Context(), 5*time.Second)
			defer stop()
			if err := p.Relay(ctx, db, rejectingClient{}); err != nil {
				t.Error(err)
			}
		})

		var results int
		var due, tries int64
		err := errors.Join(p.db.QueryRowContext(t.Context(), "SELECT count(*) FROM "+p.table+"_done").Scan(&results),
			p.db.QueryRowContext(t.Context(), "SELECT due, tries FROM "+p.table).Scan(&due, &tries))
		if err != nil || results != 1 {
			t.Errorf("%d Once results remain, %v: the writes would be repeated", results, err)
		}
		if at := time.UnixMilli(due); tries == 0 || time.Until(at) > time.Minute {
			t.Errorf("after %d tries no other relay can claim the row before %v", tries, at)
		}
	})
}
