package runs_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// A rateSetter limits the runs of a rateFixture through one of the rate settings.
type rateSetter func(context.Context, *scheduler.Scheduler, scheduler.Rate) error

var rateSetters = map[string]rateSetter{
	"queue": func(ctx context.Context, s *scheduler.Scheduler, r scheduler.Rate) error {
		return s.SetQueue(ctx, "default", scheduler.Queue{Rate: r, StrictRate: true})
	},
	"key": func(ctx context.Context, s *scheduler.Scheduler, r scheduler.Rate) error {
		return s.SetQueue(ctx, "default", scheduler.Queue{KeyRate: r, StrictRate: true})
	},
	"tenant": func(ctx context.Context, s *scheduler.Scheduler, r scheduler.Rate) error {
		return s.SetTenant(ctx, "acme", scheduler.Tenant{Rate: r})
	},
	"inherited": func(ctx context.Context, s *scheduler.Scheduler, r scheduler.Rate) error {
		return s.SetTenant(ctx, scheduler.AnyTenant, scheduler.Tenant{Rate: r})
	},
}

// A rateFixture counts the starts of a rate-limited task.
type rateFixture struct {
	t      *testing.T
	setter rateSetter
	s      *scheduler.Scheduler
	starts atomic.Int64

	runTime time.Duration // duration of each handler call
	finish  chan struct{} // if closed, handlers return at once
}

func (f *rateFixture) start(opts ...scheduler.Option) {
	f.s = apitest.Start(f.t, append(opts, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
		f.starts.Add(1)
		select {
		case <-time.After(f.runTime):
		case <-f.finish:
		case <-ctx.Done():
		}
		return "", ctx.Err()
	}))...)
}

// interrupt shuts the scheduler down without waiting for its handlers.
func (f *rateFixture) interrupt() {
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Millisecond)
	defer cancel()
	_ = f.s.Shutdown(ctx) // may report the deadline
	synctest.Wait()
}

func (f *rateFixture) setRate(perMinute, burst int) {
	apitest.NoError(f.t, f.setter(f.t.Context(), f.s, scheduler.Rate{N: perMinute, Per: time.Minute, Burst: burst}))
}

func (f *rateFixture) enqueue(n int) {
	if _, err := apitest.Echo.EnqueueMany(f.t.Context(), f.s, make([]string, n), scheduler.ForTenant("acme"), scheduler.Key("k")); err != nil {
		f.t.Fatal(err)
	}
}

// takeStarts waits for d and returns the number of starts since the previous call.
func (f *rateFixture) takeStarts(d time.Duration) int {
	time.Sleep(d)
	synctest.Wait()
	return int(f.starts.Swap(0))
}

func TestRate_ChangeCarriesOverUsage(t *testing.T) {
	for name, setter := range rateSetters {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &rateFixture{t: t, setter: setter}
				f.start()
				for _, step := range []struct {
					name                      string
					perMinute, burst, enqueue int
					wait                      time.Duration
					want                      int
				}{
					{"initial burst", 60, 20, 20, 0, 20},
					{"idle under a low burst", 60, 1, 0, 3500 * time.Millisecond, 0},
					{"restored burst has only refilled", 60, 20, 50, 0, 3},
					{"similar rate gives no burst", 59, 20, 0, 0, 0},
					{"lower rate slows the refill", 1, 1, 0, 29 * time.Second, 0},
					{"lower burst does not stall", 1, 1, 0, 2 * time.Second, 1},
					{"higher rate applies at once", 60, 1, 0, 5 * time.Second, 5},
					{"higher burst adds the difference", 60, 25, 0, 0, 5},
				} {
					f.setRate(step.perMinute, step.burst)
					if step.enqueue > 0 {
						f.enqueue(step.enqueue)
					}
					if got := f.takeStarts(step.wait); got != step.want {
						t.Errorf("%s: got %d starts, want %d", step.name, got, step.want)
					}
				}
			})
		})
	}
}

// The starts must fit a reference token bucket that has the largest Burst used and
// always refills at the current rate. Crashes and restarts interrupt running handlers.
func TestLongRate_HoldsThroughChangesCrashesAndRestarts(t *testing.T) {
	for name, setter := range rateSetters {
		for seed := range uint64(thorough.Rounds(t, 1, 4)) {
			t.Run(fmt.Sprintf("%s/seed %d", name, seed), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					checkRateHolds(&rateFixture{t: t, setter: setter, runTime: 5 * time.Second, finish: make(chan struct{})}, rand.New(rand.NewPCG(seed, uint64(len(name)))))
				})
			})
		}
	}
}

func checkRateHolds(f *rateFixture, rng *rand.Rand) {
	const maxBurst = 8
	t, dir := f.t, f.t.TempDir()
	perMinute, tokens := 60, float64(maxBurst)
	f.start(scheduler.WithDataDir(dir), scheduler.WithQueue("default", scheduler.Queue{StrictRate: true}))
	f.setRate(perMinute, maxBurst)

	for step := range 60 {
		began := time.Now()
		switch op := rng.IntN(20); {
		case op < 8:
			perMinute = 1 + rng.IntN(90)
			f.setRate(perMinute, []int{0, 3, maxBurst}[rng.IntN(3)])
		case op < 11:
			f.enqueue(1 + rng.IntN(maxBurst))
		case op < 18:
			time.Sleep(time.Duration(rng.Int64N(int64(3 * time.Second))))
		default:
			if op == 18 {
				dir = apitest.CrashCopy(t, dir)
			}
			f.interrupt()
			f.start(scheduler.WithDataDir(dir))
		}

		starts := f.takeStarts(0)
		tokens = min(tokens+time.Since(began).Minutes()*float64(perMinute)-float64(starts), maxBurst)
		if tokens < -1e-6 {
			t.Fatalf("step %d: %d starts exceed the limit by %.2f", step, starts, -tokens)
		}
	}

	// No sequence may leave a debt that stalls the backlog. A run that was lost twice
	// executes alone, so it must not take long.
	close(f.finish)
	f.setRate(60, 1)
	f.enqueue(3)
	if got := f.takeStarts(3100 * time.Millisecond); got < 3 {
		t.Errorf("got %d starts in three seconds at one per second, want at least 3", got)
	}
}

func TestStrictRate_CountsInterruptedAttempts(t *testing.T) {
	for _, crash := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			f, dir := &rateFixture{t: t, setter: rateSetters["queue"], runTime: time.Hour}, t.TempDir()
			f.start(scheduler.WithDataDir(dir))
			f.setRate(1, 1)
			f.enqueue(2)
			time.Sleep(time.Second)
			if crash {
				dir = apitest.CrashCopy(t, dir)
			}
			f.interrupt()
			f.start(scheduler.WithDataDir(dir))
			if first, second := f.takeStarts(50*time.Second), f.takeStarts(time.Minute); first != 1 || second != 1 {
				t.Errorf("crash %v: got %d and %d starts, want one in each minute", crash, first, second)
			}
		})
	}
}

func TestStrictRate_RequiresLevel2(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, apitest.WithMaxLevel(1))
		apitest.WantErr(t, "SetQueue", s.SetQueue(t.Context(), "q", scheduler.Queue{StrictRate: true}), scheduler.ErrFormatLevel)
	})
}
