//go:build unix

package outboxtest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/outbox"
)

type order struct{ N int }

var ship = scheduler.NewTask[order, int]("ship")

func doShip(_ context.Context, o order) (int, error) { return o.N, nil }

// start starts a scheduler that shuts down with the test.
func start(tb testing.TB, opts ...scheduler.Option) *scheduler.Scheduler {
	tb.Helper()
	s, err := scheduler.New(append([]scheduler.Option{scheduler.WithLogger(slog.New(slog.NewTextHandler(tb.Output(), nil)))}, opts...)...)
	if err != nil {
		tb.Fatal(err)
	}
	if err := s.Start(tb.Context()); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { s.Shutdown(context.WithoutCancel(tb.Context())) })
	return s
}

// relay runs a relay until the test ends, or the returned function is called.
func (p *fixture) relay(tb testing.TB, to scheduler.Client) (stop func()) {
	tb.Helper()
	ctx, cancel := context.WithCancel(tb.Context())
	ended := make(chan error, 1)
	go func() { ended <- p.Relay(ctx, p.db, to) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			tb.Errorf("relay: %v", err)
		}
	})
	tb.Cleanup(stop)
	return stop
}

// eventually waits until f reports true.
func eventually(tb testing.TB, what string, f func() bool) {
	tb.Helper()
	for end := time.Now().Add(hangTimeout); !f(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			tb.Fatalf("timed out waiting until %s", what)
		}
	}
}

func TestEnqueue_FollowsTransaction(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		s := start(t, scheduler.WithHandler(ship, doShip))
		var kept, gone scheduler.RunID
		p.write(t, func(ctx context.Context, tx *sql.Tx) (err error) {
			kept, err = p.Enqueue(ctx, tx, ship.With(order{1}))
			return err
		})

		tx, err := p.db.BeginTx(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		if gone, err = p.Enqueue(t.Context(), tx, ship.With(order{2})); err != nil {
			t.Fatal(err)
		}
		if err := tx.Rollback(); err != nil {
			t.Fatal(err)
		}

		p.relay(t, s)
		eventually(t, "the box is empty", func() bool { return p.rows(t) == 0 })
		if n, err := ship.Future(s, kept).Wait(t.Context()); n != 1 || err != nil {
			t.Errorf("committed run: Wait() = %d, %v; want 1", n, err)
		}
		if _, err := s.Get(t.Context(), gone); !errors.Is(err, scheduler.ErrNotFound) {
			t.Errorf("rolled-back run: Get() = %v, want ErrNotFound", err)
		}
	})
}

func TestEnqueueMany_PreservesOrderAndOptions(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		s := start(t, scheduler.WithHandler(ship, doShip))
		at := time.Now().Add(time.Hour).UTC()
		calls := make([]scheduler.Call, 300)
		for i := range calls {
			calls[i] = ship.With(order{i}, scheduler.At(at), scheduler.InQueue("parcels"), scheduler.Priority(scheduler.High),
				scheduler.ForTenant("acme"), scheduler.Meta("order", fmt.Sprint(i)), scheduler.Unique(fmt.Sprint("order ", i)), scheduler.Timeout(time.Minute))
		}
		ids := p.enqueue(t, calls...)

		p.relay(t, s)
		eventually(t, "the box is empty", func() bool { return p.rows(t) == 0 })
		direct, err := s.Enqueue(t.Context(), ship.With(order{7}, scheduler.At(at), scheduler.InQueue("parcels"), scheduler.Priority(scheduler.High),
			scheduler.ForTenant("acme"), scheduler.Meta("order", "7"), scheduler.Unique("another"), scheduler.Timeout(time.Minute)))
		if err != nil {
			t.Fatal(err)
		}
		want, _ := s.Get(t.Context(), direct)
		got := apitest.Get(t, s, ids[7])
		want.ID, want.Created, want.UniqueKey = ids[7], got.Created, "order 7"
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("run mismatch (-direct +outbox):\n%s", diff)
		}
	})
}

func TestEnqueue_DelayCountsFromCall(t *testing.T) {
	p := newFixture(t, shared(t, "SQLite", sqlite))
	s := start(t, scheduler.WithHandler(ship, doShip))
	before := time.Now()
	id := p.enqueue(t, ship.With(order{1}, scheduler.In(time.Hour)))[0]
	after := time.Now()
	p.relay(t, s)
	eventually(t, "there is a run", func() bool { return p.rows(t) == 0 })
	r, err := s.Get(t.Context(), id)
	if err != nil || r.Due.Before(before.Add(time.Hour)) || r.Due.After(after.Add(time.Hour)) {
		t.Errorf("due %v, %v; want an hour after the call", r.Due, err)
	}
}

func TestRelay_RedeliveryIsIdempotent(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		var executed atomic.Int64
		s := start(t, scheduler.WithHandler(ship, func(_ context.Context, o order) (int, error) { return int(executed.Add(1)), nil }))

		// Simulate a crash between enqueueing and deleting: some runs already exist.
		calls := make([]scheduler.Call, 100)
		for i := range calls {
			id := scheduler.NewRunID()
			calls[i] = ship.With(order{i}, scheduler.WithID(id))
			if i%3 == 0 {
				if _, err := s.Enqueue(t.Context(), calls[i]); err != nil {
					t.Fatal(err)
				}
			}
		}
		ids := p.enqueue(t, calls...)
		p.relay(t, s)
		eventually(t, "the box is empty", func() bool { return p.rows(t) == 0 })
		for _, id := range ids {
			if _, err := ship.Future(s, id).Wait(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if n := executed.Load(); n != 100 {
			t.Errorf("100 calls were executed %d times", n)
		}
	})
}

func TestRelay_Concurrent(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		s := start(t, scheduler.WithHandler(ship, doShip))
		for range 4 {
			p.relay(t, s)
		}
		var ids []scheduler.RunID
		for i := range 50 {
			ids = append(ids, p.enqueue(t, ship.With(order{i}), ship.With(order{i}))...)
			p.Wake()
		}
		for _, id := range ids {
			eventually(t, "there is a run", func() bool { _, err := s.Get(t.Context(), id); return err == nil })
		}
		eventually(t, "the box is empty", func() bool { return p.rows(t) == 0 })
		if counts, err := s.Count(t.Context(), scheduler.RunFilter{}); err != nil || counts[0].N != 100 {
			t.Errorf("Count() = %v, %v; want 100", counts, err)
		}
	})
}

func TestRelay_RejectedRowDoesNotBlock(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		s := start(t, scheduler.WithHandler(ship, doShip), scheduler.WithMaxPayload(1000))
		lost := scheduler.NewJob[string]("lost")
		calls := []scheduler.Call{lost.With("x"), ship.With(order{1}), scheduler.NewJob[string]("ship").With(string(make([]byte, 2000))), ship.With(order{2})}
		ids := p.enqueue(t, calls...)
		p.relay(t, s)
		eventually(t, "the valid rows are delivered", func() bool { return p.rows(t) == 2 })
		for _, i := range []int{1, 3} {
			if _, err := ship.Future(s, ids[i]).Wait(t.Context()); err != nil {
				t.Errorf("call %d: %v", i, err)
			}
		}
		eventually(t, "Health names both", func() bool { return len(s.Health(t.Context()).Reasons) == 2 })
	})
}

func TestMigrate_Concurrent(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		box := outbox.New(p.server.database, outbox.Table(p.table+"_new"))
		errs := make(chan error, 8)
		for range cap(errs) {
			go func() { errs <- box.Migrate(t.Context(), p.db) }()
		}
		for range cap(errs) {
			if err := <-errs; err != nil {
				t.Error(err)
			}
		}
	})
}

// Every process migrates at startup, and a pending table lock would block all writers.
func TestMigrate_DoesNotWaitForTransactions(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		p.write(t, func(ctx context.Context, tx *sql.Tx) error {
			if _, err := p.Enqueue(ctx, tx, ship.With(order{1})); err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(ctx, hangTimeout)
			defer cancel()
			return p.Migrate(ctx, p.db)
		})
	})
}

func TestMigrate_QualifiedTableName(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		schema := map[outbox.Database]string{outbox.Postgres: "public", outbox.MySQL: "mysql", outbox.SQLite: "main"}[p.server.database]
		box := outbox.New(p.server.database, outbox.Table(schema+"."+p.table+"_of_a_schema"))
		for range 2 {
			if err := box.Migrate(t.Context(), p.db); err != nil {
				t.Fatal(err)
			}
		}
		p.write(t, func(ctx context.Context, tx *sql.Tx) error { return second(box.Enqueue(ctx, tx, ship.With(order{1}))) })
	})
}

func TestOnce_AppliesOnceAcrossAttempts(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		p.exec(t, "CREATE TABLE "+p.table+"_stock (n integer)")
		tries := 0
		quick := scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond, Max: time.Millisecond})
		book := scheduler.NewTask[order, int]("book", quick)
		s := start(t, scheduler.WithHandler(book, func(ctx context.Context, o order) (int, error) {
			tries++
			left, err := outbox.Once(ctx, p.Box, p.db, "book", func(ctx context.Context, tx *sql.Tx) (int, error) {
				_, err := tx.ExecContext(ctx, fmt.Sprintf("INSERT INTO %s_stock VALUES (%d)", p.table, o.N))
				if tries == 1 {
					err = errors.New("rolled back")
				}
				return 100 * tries, err
			})
			if err == nil && tries < 4 {
				err = errors.New("after the commit")
			}
			return left, err
		}))
		f := apitest.Enqueue(t, s, book, order{7})
		if left, err := f.Wait(t.Context()); left != 200 || err != nil {
			t.Errorf("Wait() = %d, %v; want 200 from the second attempt", left, err)
		}
		var n int
		if err := p.db.QueryRowContext(t.Context(), "SELECT count(*) FROM "+p.table+"_stock").Scan(&n); err != nil || n != 1 {
			t.Errorf("%d rows were booked in %d attempts, %v", n, tries, err)
		}
	})
}

func TestOnce_SurvivesWorkflowRetry(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		book, shop := scheduler.NewTask[order, int]("book"), scheduler.NewTask[order, int]("shop")
		tries, done := 0, 0
		s := start(t, scheduler.WithHandler(book, func(ctx context.Context, _ order) (int, error) {
			n, err := outbox.Once(ctx, p.Box, p.db, "book", func(context.Context, *sql.Tx) (int, error) { done++; return done, nil })
			if tries++; tries == 1 {
				err = scheduler.Permanent(errors.New("after the commit"))
			}
			return n, err
		}), scheduler.WithHandler(shop, func(ctx context.Context, o order) (int, error) { return book.Step(ctx, "book", o).Wait(ctx) }))
		f := apitest.Enqueue(t, s, shop, order{7})
		if _, err := f.Wait(t.Context()); err == nil {
			t.Fatal("Wait() succeeded, want an error")
		}
		if err := s.RetryNow(t.Context(), f.ID()); err != nil {
			t.Fatal(err)
		}
		if n, err := f.Wait(t.Context()); n != 1 || err != nil || tries != 2 || done != 1 {
			t.Errorf("Wait() = %d, %v after %d attempts and %d writes; want 2 attempts and 1 write", n, err, tries, done)
		}
	})
}

func TestOnce_ConcurrentAttempts(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		if p.server.database == outbox.SQLite {
			t.Skip("SQLite has one writer at a time")
		}
		// The nested call simulates a second attempt that commits first.
		book := scheduler.NewTask[order, string]("book")
		s := start(t, scheduler.WithHandler(book, func(ctx context.Context, _ order) (string, error) {
			return outbox.Once(ctx, p.Box, p.db, "book", func(context.Context, *sql.Tx) (string, error) {
				return "slow", second(outbox.Once(ctx, p.Box, p.db, "book", func(context.Context, *sql.Tx) (string, error) { return "fast", nil }))
			})
		}))
		f := apitest.Enqueue(t, s, book, order{7})
		if got, err := f.Wait(t.Context()); got != "fast" || err != nil {
			t.Errorf("Wait() = %q, %v; want the first committed result", got, err)
		}
	})
}

// f fails because a concurrent attempt took the last item.
func TestOnce_PrefersConcurrentResultToError(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		if p.server.database == outbox.SQLite {
			t.Skip("SQLite has one writer at a time")
		}
		book := scheduler.NewTask[order, string]("book")
		s := start(t, scheduler.WithHandler(book, func(ctx context.Context, o order) (string, error) {
			return outbox.Once(ctx, p.Box, p.db, "book", func(context.Context, *sql.Tx) (string, error) {
				if o.N > 0 {
					err := second(outbox.Once(ctx, p.Box, p.db, "book", func(context.Context, *sql.Tx) (string, error) { return "the last one", nil }))
					if err != nil {
						return "", err
					}
				}
				return "", scheduler.Permanent(errors.New("sold out"))
			})
		}))
		for n, want := range []string{"", "the last one"} {
			f := apitest.Enqueue(t, s, book, order{n})
			if got, err := f.Wait(t.Context()); got != want || (err == nil) != (want != "") {
				t.Errorf("after %d other attempts: got %q, %v; want %q", n, got, err, want)
			}
		}
	})
}

func second[T any](_ T, err error) error { return err }

// Applications often enqueue in every transaction and rely on Unique to deduplicate.
func TestRelay_ManyDuplicateKeys(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		index, release := scheduler.NewTask[order, int]("index"), make(chan struct{})
		s := start(t, scheduler.WithHandler(index, func(_ context.Context, o order) (int, error) {
			<-release
			return o.N, nil
		}), scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error { return p.Relay(ctx, p.db, s) }))
		calls := make([]scheduler.Call, 600)
		for i := range calls {
			calls[i] = index.With(order{i}, scheduler.Unique(fmt.Sprint("key ", i%2*i)))
		}
		p.enqueue(t, calls...)
		eventually(t, "the box is empty", func() bool { return p.rows(t) == 0 })
		if st, err := s.Stats(t.Context()); err != nil || st.Live != 301 {
			t.Errorf("there are %d runs, %v; want one for each of 301 keys", st.Live, err)
		}
		close(release)
	})
}
