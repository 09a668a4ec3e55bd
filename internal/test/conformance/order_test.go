//go:build unix

package conformance

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

// startBacklog fills a worker's slots with held runs. Eight more wait behind them, and then two
// of another queue.
func (f *fixture) startBacklog(slots int) *process {
	f.Helper()
	f.startNode()
	w := f.startWorker(workerConfig{Concurrency: slots})
	for i := range slots + 8 {
		f.enqueue(script{Name: fmt.Sprint("bulk", i), Hold: true})
	}
	for i := range slots {
		w.await(fmt.Sprintf("started bulk%d 1", i))
	}
	for i := range 2 {
		f.enqueue(script{Name: fmt.Sprint("alert", i), Hold: true}, scheduler.InQueue("alerts"))
	}

	// After a handler that took under 50 ms per slot, a worker would prefetch the next runs.
	time.Sleep(500 * time.Millisecond)
	return w
}

// wantSuccessor finishes a held run, and checks which one gets its slot.
func (p *process) wantSuccessor(finished, want string) {
	p.f.Helper()
	starts := func() int { return strings.Count("\n"+p.output(), "\nstarted ") }
	before := starts()
	p.f.open(finished)
	p.f.until("the next start", func() bool { return starts() > before })
	if p.count("started "+want+" 1") != 1 {
		p.f.Fatalf("%s did not get the slot of %s", want, finished)
	}
}

func TestRun_OvertakesOnAQuarterOfTheSlots(t *testing.T) {
	conform(t, func(f *fixture) {
		w := f.startBacklog(4)
		w.wantSuccessor("bulk0", "alert0")
		w.wantSuccessor("bulk1", "bulk4")
		w.wantSuccessor("alert0", "alert1")
		w.wantSuccessor("alert1", "bulk5")
	})
}

func TestRun_KeepsItsOrderOnOneSlot(t *testing.T) {
	conform(t, func(f *fixture) {
		w := f.startBacklog(1)
		for i := range 8 {
			w.wantSuccessor(fmt.Sprint("bulk", i), fmt.Sprint("bulk", i+1))
		}
		w.wantSuccessor("bulk8", "alert0")
	})
}
