//go:build unix

package outboxtest

import (
	"context"
	"database/sql"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

// everyBenchmark runs a benchmark against each database.
func everyBenchmark(b *testing.B, f func(b *testing.B, p *fixture)) {
	for _, kind := range kinds {
		b.Run(kind.name, func(b *testing.B) { f(b, newFixture(b, shared(b, kind.name, kind.make))) })
	}
}

// BenchmarkLatency measures commit to handler start with Wake, when polling at ten
// rows per second, and when polling after an idle period.
func BenchmarkLatency(b *testing.B) {
	everyBenchmark(b, func(b *testing.B, p *fixture) {
		for _, way := range []struct {
			name string
			wake bool
			gap  time.Duration
		}{{"woken", true, 0}, {"ten_a_second", false, 100 * time.Millisecond}, {"after_idle", false, 11 * time.Second}} {
			b.Run(way.name, func(b *testing.B) {
				if testing.Short() && way.gap > time.Second {
					b.Skip("waits for 11 s before each row")
				}
				began := make(chan time.Time, 1)
				s := start(b, scheduler.WithDataDir(b.TempDir()), scheduler.WithHandler(ship, func(_ context.Context, o order) (int, error) {
					began <- time.Now()
					return o.N, nil
				}))
				stop := p.relay(b, s)
				var took []time.Duration
				for b.Loop() {
					time.Sleep(way.gap)
					p.write(b, func(ctx context.Context, tx *sql.Tx) error { return second(p.Enqueue(ctx, tx, ship.With(order{}))) })
					committed := time.Now()
					if way.wake {
						p.Wake()
					}
					took = append(took, (<-began).Sub(committed))
				}
				stop()
				slices.Sort(took)
				b.ReportMetric(took[len(took)/2].Seconds()*1000, "p50-ms")
				b.ReportMetric(took[len(took)*99/100].Seconds()*1000, "p99-ms")
			})
		}
	})
}

// BenchmarkThroughput measures one relay draining a backlog.
func BenchmarkThroughput(b *testing.B) {
	everyBenchmark(b, func(b *testing.B, p *fixture) {
		const each = 20_000
		s := start(b, scheduler.WithDataDir(b.TempDir()), scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks(ship.Name()))
		var spent time.Duration
		for b.Loop() {
			for range each / 1000 {
				calls := slices.Repeat([]scheduler.Call{ship.With(order{1})}, 1000)
				p.write(b, func(ctx context.Context, tx *sql.Tx) error { return second(p.EnqueueMany(ctx, tx, calls)) })
			}
			from := time.Now()
			stop := p.relay(b, s)
			for p.rows(b) > 0 {
				time.Sleep(5 * time.Millisecond)
			}
			spent += time.Since(from)
			stop()
		}
		b.ReportMetric(float64(each*b.N)/spent.Seconds(), "rows/s")
	})
}

// BenchmarkIdle measures an idle relay's share of one core.
func BenchmarkIdle(b *testing.B) {
	if testing.Short() {
		b.Skip("waits for 10 s until the relays are idle")
	}
	everyBenchmark(b, func(b *testing.B, p *fixture) {
		p.relay(b, unusedClient{})
		time.Sleep(10 * time.Second) // until polling has backed off
		from, used := time.Now(), cpuTime(b)
		for b.Loop() {
			time.Sleep(5 * time.Second)
		}
		b.ReportMetric(100*(cpuTime(b)-used).Seconds()/time.Since(from).Seconds(), "%core")
	})
}

// unusedClient is a Client that is never called.
type unusedClient struct{ scheduler.Client }

// cpuTime returns this process's CPU time.
func cpuTime(b *testing.B) time.Duration {
	b.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
