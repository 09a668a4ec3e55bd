//go:build unix

package crashtest_test

import (
	"context"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/starts"
	"github.com/escapement-go/scheduler/internal/test/crashtest"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

// A payment may be attempted once.
var payment = scheduler.NewJob[int]("payment", scheduler.Retry(scheduler.Backoff{Attempts: 1}))

func paying(w *facts, life int) scheduler.Option {
	return scheduler.WithFunc(payment, func(ctx context.Context, _ int) error {
		x := scheduler.Current(ctx)
		w.add(crashtest.Fact{What: crashtest.Began, Run: x.ID(), Attempt: x.Attempt(), Fence: x.Fence(), Life: life})
		return nil
	})
}

// paymentsRole asks for payments until it is killed.
func paymentsRole(c *harness.Child) error {
	var a loadArgs
	if err := c.Parse(&a); err != nil {
		return err
	}
	w, err := openFacts(a.Facts)
	if err != nil {
		return err
	}
	s, err := scheduler.New(scheduler.WithDataDir(a.Dir), paying(w, a.Life))
	if err != nil {
		return err
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		return err
	}
	c.Say("started")
	for {
		if _, err := payment.EnqueueMany(ctx, s, make([]int, 200)); err != nil {
			return err
		}
	}
}

// A process that is killed has runs that it was about to start. Those that may be attempted once have not been, and must
// not fail; and none is attempted twice.
func TestKill_fails_no_payment_that_had_not_begun(t *testing.T) {
	t.Parallel()
	work := t.TempDir()
	a := loadArgs{Dir: filepath.Join(work, "data"), Facts: filepath.Join(work, "facts"), Life: 1}
	var pasts []*starts.Past
	kills := kills(t)
	for range kills {
		p := spawn(t, "payments", a)
		p.expect("started")
		timer := time.NewTimer(time.Duration(20+time.Now().UnixNano()%80) * time.Millisecond)
		<-timer.C
		p.kill()
		a.Life++

		// The process may have been killed between the call of a handler and its first line, so the handler's word alone is
		// not enough.
		log, past, err := starts.Open(filepath.Join(a.Dir, "starts"))
		if err != nil {
			t.Fatal(err)
		}
		if log == nil {
			t.Skip("this system does not tell one boot from another")
		}
		_ = log.Close()
		pasts = append(pasts, past)
	}
	w, err := openFacts(a.Facts)
	if err != nil {
		t.Fatal(err)
	}
	s := started(t, a.Dir, paying(w, a.Life))
	soon(t, "all payments have ended", func(ctx context.Context) bool {
		st, err := s.Stats(ctx)
		return err == nil && st.Live == 0
	})

	began := make(map[scheduler.RunID]int)
	for _, f := range readFacts(t, a.Facts) {
		began[f.Run]++
	}
	all, lost, never, twice := 0, 0, 0, 0
	for r, err := range s.Runs(guarded(t), scheduler.RunFilter{}) {
		if err != nil {
			t.Fatal(err)
		}
		all++
		if began[r.ID] > 1 {
			twice++
		}
		if r.State == scheduler.Failed {
			lost++
			if !slices.ContainsFunc(pasts, func(p *starts.Past) bool { return p.Begun(r.Fence) }) {
				never++
			}
		}
	}
	t.Logf("%d kills, %d payments, %d failed", kills, all, lost)
	if never+twice > 0 {
		t.Errorf("%d payments have failed and were never begun, %d were begun twice", never, twice)
	}
}
