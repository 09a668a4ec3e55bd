package objectives_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

// Retries on the other workers hide the fault from the objective, which must not silence it.
func TestLongFailingWorker_PagesAlthoughObjectiveIsMet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pager
		var diskFull atomic.Bool
		s := apitest.Start(t, p.option(), scheduler.WithNodeID("node"), scheduler.WithTasks("charge"))
		job := scheduler.NewJob[script]("charge", scheduler.Expect(scheduler.Objective{Within: 10 * minute, Tolerate: 0.02}))
		for i := range 5 {
			remotetest.StartNamedWorker(t, s, fmt.Sprint("worker-", i), scheduler.WithFunc(job, func(ctx context.Context, in script) error {
				if i == 2 && diskFull.Load() {
					return errors.New("no space left on device")
				}
				return follow(ctx, in)
			}))
		}

		// Runs arrive in bursts, since one at a time would all go to the first worker.
		rng := rand.New(rand.NewPCG(1, 1))
		work := func(d time.Duration) {
			const gap = 10 * time.Second
			for range d / gap {
				for range rng.IntN(7) {
					in := script{Takes: time.Second}
					if rng.IntN(100) == 0 {
						in.Failures = 1
					}
					apitest.Enqueue(t, s, charge, in)
				}
				time.Sleep(gap)
			}
		}

		work(10 * minute)
		p.want(t, "before the incident")

		diskFull.Store(true)
		work(10 * minute)
		for _, n := range p.want(t, "after ten minutes", "firing: Node node reports a problem") {
			if n.Alert.Values.Problem != "worker_failing" || !strings.Contains(n.Alert.Text, "worker-2") || !strings.Contains(n.Alert.Text, "no space left") {
				t.Errorf("got %+v, want the failing worker and its error", n.Alert)
			}
		}
		work(30 * minute)
		p.want(t, "during the incident")
		wantMet(t, s, 0, "during the incident")

		diskFull.Store(false)
		work(10 * minute)
		p.want(t, "after the repair", "resolved: Node node reports a problem")
	})
}
