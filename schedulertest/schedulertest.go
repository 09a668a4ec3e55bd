package schedulertest

import (
	"context"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
)

// behind reaches what a scheduler does not show its users.
var behind = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call]()

// A Scheduler is one that runs in a test. All methods of [scheduler.Scheduler] work as ever.
type Scheduler struct {
	*scheduler.Scheduler

	t     *testing.T
	opts  []scheduler.Option
	moved bool      // to a folder of the test
	began time.Time // virtual

	mu      sync.Mutex // guards failing
	failing map[string][]error
}

// Run calls f with a scheduler that has started, in a bubble of testing/synctest, and shuts the scheduler down after it.
// The options are the application's own: its handlers and its schedules. Without
// [scheduler.WithDataDir] everything is in memory; with it the test has a folder of its own, and never touches the one that is
// named. Nothing is forgotten, unless the options have a [scheduler.WithRetention]. A node of several ([scheduler.WithCluster]) is alone in a test.
// Leave out [scheduler.WithBackups], which would write into the folder that it names.
//
// The test begins at midnight UTC on Saturday, 2000-01-01; [RunAt] begins at another time. What the scheduler logs is part of the test's output.
func Run(t *testing.T, f func(t *testing.T, s *Scheduler), opts ...scheduler.Option) {
	t.Helper()
	RunAt(t, time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC), f, opts...)
}

// RunAt is [Run] from a time that matters, such as the evening before the clocks change. It cannot be before the year 2000.
func RunAt(t *testing.T, begin time.Time, f func(t *testing.T, s *Scheduler), opts ...scheduler.Option) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		if time.Until(begin) < 0 {
			t.Fatalf("a test cannot begin at %v: virtual time begins with the year 2000", begin)
		}
		time.Sleep(time.Until(begin)) // nothing is there yet that could happen meanwhile

		// Some connections and timers end a while after the scheduler. A bubble must not end before them.
		t.Cleanup(func() { time.Sleep(time.Hour) })

		s := &Scheduler{t: t, began: time.Now(), failing: make(map[string][]error)}
		s.opts = append([]scheduler.Option{
			scheduler.WithLogger(slog.New(slog.NewTextHandler(t.Output(), nil))), scheduler.WithMiddleware(s.spoil),
			scheduler.WithRetention(scheduler.Retention{}), // a test of a year can look at all of it
		}, opts...)
		s.opts = append(s.opts, behind.Test(bridge.Parts{Alone: true})) // in virtual time no network answers
		s.start()
		t.Cleanup(s.stop)
		f(t, s)
		s.wantFailed()
	})
}

// Advance lets d pass, and returns once all handlers that began in it have returned or wait for something.
func (s *Scheduler) Advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// Outage stops the application, lets d pass, and starts it again with the same options, as a failed deploy would do. Handlers have the time of
// [scheduler.WithDrainTimeout] to return.
// It needs [scheduler.WithDataDir], with any name: a scheduler in memory forgets everything.
func (s *Scheduler) Outage(d time.Duration) {
	s.t.Helper()
	if s.Health(s.t.Context()).Volatile {
		s.t.Fatal("an outage needs scheduler.WithDataDir, with any name: a scheduler in memory forgets everything")
	}

	s.shutDown(behind.Drain(s.Scheduler))
	time.Sleep(d)
	s.start()
}

func (s *Scheduler) start() {
	s.t.Helper()
	made, err := scheduler.New(s.opts...)
	if err == nil && !s.moved && behind.Node(made).Dir() != "" {
		s.moved = true
		s.opts = append(s.opts, scheduler.WithDataDir(s.t.TempDir()))
		made, err = scheduler.New(s.opts...)
	}
	if err != nil {
		s.t.Fatal(err)
	}
	s.Scheduler = made // before handlers begin, which may use it
	if err := made.Start(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
}

// stop ends the test's scheduler. Handlers have a virtual minute to return.
func (s *Scheduler) stop() {
	s.t.Helper()
	s.shutDown(time.Minute)
}

func (s *Scheduler) shutDown(within time.Duration) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.t.Context()), within)
	defer cancel()
	if err := s.Shutdown(ctx); err != nil {
		s.t.Errorf("shutdown: %v", err)
	}
}
