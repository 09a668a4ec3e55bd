package stackdump_test

import (
	"context"
	"runtime/debug"
	"runtime/pprof"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler/internal/stackdump"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }

// waitDeep blocks below enough frames that a few callers outgrow the first buffer.
func waitDeep(depth int, stop <-chan struct{}) {
	if depth > 0 {
		waitDeep(depth-1, stop)
	}
	<-stop
}

func TestAll_DescribesRealGoroutines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const started = 20
		stop := make(chan struct{})
		defer close(stop)
		for range started {
			go waitDeep(50, stop)
		}
		synctest.Wait()

		dump, _ := stackdump.All(stackdump.NoLimit)
		all := slices.Collect(stackdump.Entries(dump))
		self := all[0]
		if self.ID == 0 || self.ID != stackdump.CurrentID() || self.State != "running" || self.Bubble() == "" || self.IsDurablyBlocked() {
			t.Fatalf("the first entry is not the caller:\n%v", self)
		}

		children := slices.DeleteFunc(all, func(g stackdump.Goroutine) bool { return g.Parent() != self.ID })
		if len(children) != started {
			t.Fatalf("got %d children, want %d", len(children), started)
		}
		for _, g := range children {
			if g.State != "chan receive" || g.Bubble() != self.Bubble() || !g.IsDurablyBlocked() {
				t.Errorf("state %q and bubble %q from %s", g.State, g.Bubble(), g.Header)
			}
			frames, creator := g.Frames()
			waits := slices.ContainsFunc(frames, func(f stackdump.Frame) bool { return strings.HasSuffix(f.Function, ".waitDeep") })
			if !waits || !strings.Contains(creator.Function, t.Name()) {
				t.Errorf("got frames %v and creator %v", frames, creator)
			}
		}
	})
}

func TestAll_StopsAtLimit(t *testing.T) {
	if dump, _ := stackdump.All(100); len(dump) != 100 {
		t.Errorf("got %d bytes, want 100", len(dump))
	}
}

func TestPlainHeader_OmitsLabels(t *testing.T) {
	t.Setenv("GODEBUG", "tracebacklabels=1")
	pprof.Do(t.Context(), pprof.Labels("customer", "secret"), func(context.Context) {
		g := stackdump.Parse(string(debug.Stack()))
		if !strings.Contains(g.Header, "secret") || strings.Contains(g.PlainHeader(), "secret") || g.State != "running" {
			t.Errorf("got %q and state %q from %q", g.PlainHeader(), g.State, g.Header)
		}
	})
}
