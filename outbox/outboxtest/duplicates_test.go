//go:build unix

package outboxtest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/outbox"
	"github.com/escapement-go/scheduler/schedulertest"
)

// enqueue commits calls in one transaction.
func (p *fixture) enqueue(t *testing.T, calls ...scheduler.Call) (ids []scheduler.RunID) {
	t.Helper()
	p.write(t, func(ctx context.Context, tx *sql.Tx) (err error) {
		ids, err = p.EnqueueMany(ctx, tx, calls)
		return err
	})
	return ids
}

// holding returns a call that holds a unique key for an hour.
func holding(key string, opts ...scheduler.RunOption) scheduler.Call {
	return ship.With(order{}, append(opts, scheduler.Unique(key), scheduler.In(time.Hour))...)
}

func TestRelay_KeepsKeyOrderAndCost(t *testing.T) {
	post := scheduler.NewJob[int]("post", scheduler.InQueue("ledger"), scheduler.Key("account"))
	var costs []int
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		p := newSQLiteFixture(t)
		p.enqueue(t, post.With(1, scheduler.Cost(5), scheduler.In(10*time.Second)), post.With(2, scheduler.Cost(7)))
		p.relay(t, s.Scheduler)
		s.Advance(time.Minute)
		if !slices.Equal(costs, []int{5, 7}) {
			t.Errorf("costs in execution order: got %v, want [5 7]", costs)
		}
	}, scheduler.WithQueue("ledger", scheduler.Queue{Ordered: true}), scheduler.WithFunc(post, func(ctx context.Context, _ int) error {
		costs = append(costs, int(scheduler.Current(ctx).Run().Options["cost"].(float64)))
		return nil
	}))
}

// The slow client spreads the larger cases over several rounds.
func TestRelay_RejectionsPreserveOrder(t *testing.T) {
	const entries = 100
	post := scheduler.NewJob[int]("post", scheduler.InQueue("ledger"))
	for name, rejected := range map[string]func(i int) scheduler.Call{
		"one held key":      func(int) scheduler.Call { return holding("0") },
		"many held keys":    func(i int) scheduler.Call { return holding(fmt.Sprint(i)) },
		"key held in batch": func(int) scheduler.Call { return holding("new") },
		"unknown task":      func(i int) scheduler.Call { return scheduler.NewJob[int]("lost").With(i) },
	} {
		t.Run(name, func(t *testing.T) {
			var got, want []int
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				var calls []scheduler.Call
				for i := range entries {
					if i%3 == 0 {
						if _, err := s.Enqueue(t.Context(), holding(fmt.Sprint(i))); err != nil {
							t.Fatal(err)
						}
						calls = append(calls, rejected(i))
					}
					calls, want = append(calls, post.With(i, scheduler.Key("account"))), append(want, i)
				}
				p := newSQLiteFixture(t)
				p.enqueue(t, calls...)
				p.relay(t, slowClient{Client: s.Scheduler})
				s.Advance(time.Minute)
				if diff := cmp.Diff(want, got); diff != "" {
					t.Errorf("execution order (-want +got):\n%s", diff)
				}
			}, scheduler.WithHandler(ship, doShip), scheduler.WithQueue("ledger", scheduler.Queue{KeyLimit: 1}),
				scheduler.WithFunc(post, func(_ context.Context, n int) error { got = append(got, n); return nil }))
		})
	}
}

// Neither the bisection of a batch nor a duplicate is a rejection.
func TestRelay_CountsRejectedRowOnce(t *testing.T) {
	reader := sdkmetric.NewManualReader()
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		p := newSQLiteFixture(t)
		p.enqueue(t, holding("a"), holding("a"), scheduler.NewJob[int]("lost").With(0), holding("b"))
		p.relay(t, s.Scheduler)
		s.Advance(100 * time.Millisecond) // before the row is retried

		var collected metricdata.ResourceMetrics
		apitest.NoError(t, reader.Collect(t.Context(), &collected))
		counted := make(map[string]int64)
		for _, m := range collected.ScopeMetrics[0].Metrics {
			if sum, ok := m.Data.(metricdata.Sum[int64]); ok && m.Name == "escapement.enqueues.rejected" {
				for _, point := range sum.DataPoints {
					reason, _ := point.Attributes.Value("reason")
					counted[reason.AsString()] += point.Value
				}
			}
		}
		apitest.WantEqual(t, "rejections", counted, map[string]int64{"unknown_task": 1})
	}, scheduler.WithHandler(ship, doShip), scheduler.WithMeterProvider(sdkmetric.NewMeterProvider(sdkmetric.WithReader(reader))))
}

func TestRelay_ReportsDroppedDuplicates(t *testing.T) {
	var logs strings.Builder
	reader := sdkmetric.NewManualReader()
	other := scheduler.NewTask[order, int]("other")
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		holder := scheduler.NewRunID()
		first := holding("k", scheduler.WithID(holder), scheduler.ForTenant("a"))
		if _, err := s.Enqueue(t.Context(), first); err != nil {
			t.Fatal(err)
		}

		// Neither a redelivery nor another task's key is a duplicate.
		p := newSQLiteFixture(t)
		p.enqueue(t, first, holding("k", scheduler.ForTenant("b")), holding("k"), other.With(order{}, scheduler.Unique("k")))
		p.relay(t, s.Scheduler)
		for range 3 {
			s.Advance(5 * time.Second)
			p.enqueue(t, holding("k"))
		}
		s.Advance(time.Minute)
		s.WantRuns(t, "other", 1)

		var warned []string
		for _, m := range regexp.MustCompile(`unique key".* task=ship calls=(\d+) .*holder_id=`+holder.String()).FindAllStringSubmatch(logs.String(), -1) {
			warned = append(warned, m[1])
		}
		if !slices.Equal(warned, []string{"2", "3"}) {
			t.Errorf("warnings report %v rows, want 2 and 3:\n%s", warned, &logs)
		}

		var collected metricdata.ResourceMetrics
		if err := reader.Collect(t.Context(), &collected); err != nil {
			t.Fatal(err)
		}
		var counted int64
		for _, m := range collected.ScopeMetrics[0].Metrics {
			if m.Name == "escapement.outbox.duplicates" {
				counted = m.Data.(metricdata.Sum[int64]).DataPoints[0].Value
			}
		}
		if counted != 5 || p.rows(t) != 0 {
			t.Errorf("counted %d duplicates with %d rows left, want 5 and 0", counted, p.rows(t))
		}
	}, scheduler.WithHandler(ship, doShip), scheduler.WithHandler(other, doShip),
		scheduler.WithLogger(slog.New(slog.NewTextHandler(&logs, nil))),
		scheduler.WithMeterProvider(sdkmetric.NewMeterProvider(sdkmetric.WithReader(reader))))
}

func TestOnce_WarnsAboutReusedName(t *testing.T) {
	var logs strings.Builder
	var p *fixture
	once := func(ctx context.Context, name string, result int, err error) (int, error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		return outbox.Once(ctx, p.Box, p.db, name, func(context.Context, *sql.Tx) (int, error) { return result, err })
	}
	handler := func(ctx context.Context, _ order) (int, error) {
		// Repeating a name after an error or in a later attempt is expected.
		if scheduler.Current(ctx).Attempt() == 1 {
			return 0, errors.Join(second(once(ctx, "retried", 0, errors.New("deadlock"))), second(once(ctx, "retried", 1, nil)))
		}
		sum := 0
		for i, name := range []string{"retried", "loop", "loop", "loop"} {
			n, err := once(ctx, name, 10*i, nil)
			if err != nil {
				return 0, err
			}
			sum += n
		}
		return sum, nil
	}

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		p = newSQLiteFixture(t)
		f := apitest.Enqueue(t, s.Scheduler, ship, order{})
		if got, err := f.Wait(t.Context()); got != 31 || err != nil {
			t.Errorf("Wait() = %d, %v; want 31", got, err)
		}
		s.Advance(time.Second)
		if got := logs.String(); strings.Count(got, "name reused") != 1 || !strings.Contains(got, "name=loop") {
			t.Errorf("want one warning, about loop; got:\n%s", got)
		}
	}, scheduler.WithHandler(ship, handler), scheduler.WithLogger(slog.New(slog.NewTextHandler(&logs, nil))))
}
