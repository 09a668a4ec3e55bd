package spawn_test

import (
	"context"
	"runtime"
	"runtime/pprof"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/internal/spawn"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }

func count(ctx context.Context, g *spawn.Group, nested bool) spawn.Count {
	g.Hide()
	defer g.Show(ctx)
	c, _ := g.Count(spawn.Query{After: spawn.Now(), Nested: nested, Urgent: true})
	return c
}

// This test fails if a Go release changes the profile's format or the names of the
// functions that block.
func TestGroup_CountsDescendants(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		done := make(chan struct{})
		go func() { <-done }() // not a member
		ctx, g := spawn.Watch(t.Context())
		defer g.Close()

		var sleeper sync.WaitGroup
		sleeper.Go(func() { time.Sleep(time.Hour) })
		go sleeper.Wait()
		go func() { go func() { <-done }() }() // outlives its parent
		go pprof.Do(ctx, pprof.Labels("other", "label"), func(ctx context.Context) {
			select {
			case <-done:
			case <-ctx.Done():
			}
		})
		g.Nest(ctx)
		go func() { <-done }()
		g.Show(ctx)
		synctest.Wait()

		if c := count(ctx, g, false); c.Live != 4 || c.Running != 0 {
			t.Errorf("Count = %+v, want 4 live and none running", c)
		}
		if c := count(ctx, g, true); c.Live != 5 {
			t.Errorf("nested Count = %+v, want 5 live", c)
		}
		close(done)
		sleeper.Wait()
		synctest.Wait()
		if c := count(ctx, g, true); c.Live != 0 {
			t.Errorf("Count after all returned = %+v, want none", c)
		}
	})
}

func TestGroup_CountsRunningGoroutine(t *testing.T) {
	ctx, g := spawn.Watch(t.Context())
	defer g.Close()
	var stop atomic.Bool
	var wg sync.WaitGroup
	wg.Go(func() {
		for !stop.Load() {
			runtime.Gosched()
		}
	})
	if c := count(ctx, g, false); c.Live != 1 || c.Running != 1 {
		t.Errorf("Count = %+v, want one running", c)
	}
	stop.Store(true)
	wg.Wait()
}

func TestGroup_AloneIgnoresPauses(t *testing.T) {
	var wg sync.WaitGroup
	defer wg.Wait()
	// The runtime may start a goroutine of its own at any time, so one success suffices.
	for range 100 {
		_, g := spawn.Watch(t.Context())
		g.Pause()
		wg.Go(func() {})
		g.Resume()
		g.Pause()
		ignored := g.Alone()
		g.Resume()
		wg.Go(func() {})
		g.Pause()
		g.Close()
		if g.Alone() {
			t.Fatal("Alone after starting a goroutine")
		}
		if ignored {
			return
		}
	}
	t.Error("a goroutine that started during a pause ended Alone")
}

func TestGroup_SharesAndLimitsCensuses(t *testing.T) {
	_, g := spawn.Watch(t.Context())
	g.Close()
	before := spawn.Now()
	first, _ := g.Count(spawn.Query{After: before, Urgent: true})
	if again, wait := g.Count(spawn.Query{After: before}); again.Taken != first.Taken || wait != 0 {
		t.Errorf("Count = %+v, %v, want census %d again", again, wait, first.Taken)
	}
	for range 100 {
		if _, wait := g.Count(spawn.Query{After: spawn.Now()}); wait > 0 {
			return
		}
	}
	t.Error("took 100 censuses in a row")
}

// This test fails if a Go release changes the format of a dump.
func TestActivityOf_FollowsDescendants(t *testing.T) {
	var stop atomic.Bool
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop.Store(true)
	spin := func() {
		for !stop.Load() {
			runtime.Gosched()
		}
	}
	wg.Go(spin) // not a descendant

	names, wake := make(chan string), make(chan struct{})
	wg.Go(func() {
		wg.Go(func() {
			<-wake
			spin()
		})
		names <- spawn.Name()
	})
	parent := <-names
	classify := func(name string) (known, ignored bool) { return name == parent, false }

	for spawn.ActivityOf(classify) != spawn.Idle { // until its child has blocked
		runtime.Gosched()
	}
	close(wake)
	if got := spawn.ActivityOf(classify); got != spawn.Runnable {
		t.Errorf("activity after waking a child = %v, want Runnable", got)
	}
}

func TestActivityOf_DumpsNoStacksOfLargeProcess(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var wg sync.WaitGroup
	defer wg.Wait()
	done := make(chan struct{})
	defer close(done)
	for range 2001 {
		wg.Go(func() { <-done })
	}
	unknown := func(string) (known, ignored bool) { return false, false }
	before := spawn.Now()

	// With one processor, this goroutine is runnable whenever the test is running.
	var stop atomic.Bool
	wg.Go(func() {
		for !stop.Load() {
			runtime.Gosched()
		}
	})
	if got := spawn.ActivityOf(unknown); got != spawn.Runnable {
		t.Errorf("got activity %d, want Runnable, since any goroutine may be the handler's", got)
	}

	stop.Store(true)
	for spawn.ActivityOf(unknown) == spawn.Runnable {
		runtime.Gosched()
	}
	if dumps := spawn.Now() - before; dumps != 0 {
		t.Errorf("got %d dumps, want none", dumps)
	}
}

func TestProcessIdle_SeesAnyGoroutine(t *testing.T) {
	var stop atomic.Bool
	var wg sync.WaitGroup
	wg.Go(func() {
		for !stop.Load() {
			runtime.Gosched()
		}
	})
	if spawn.ProcessIdle() {
		t.Error("the process is idle while a goroutine spins")
	}

	stop.Store(true)
	wg.Wait()
	for !spawn.ProcessIdle() { // until the runtime's own work has ended
		time.Sleep(time.Millisecond)
	}
}
