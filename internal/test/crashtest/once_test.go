//go:build unix

package crashtest_test

import (
	"context"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/test/crashtest"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

// payment allows a single attempt.
var payment = scheduler.NewJob[int]("payment", scheduler.Retry(scheduler.Backoff{Attempts: 1}))

func paymentHandler(w *eventLog, generation int) scheduler.Option {
	return scheduler.WithFunc(payment, func(ctx context.Context, _ int) error {
		x := scheduler.Current(ctx)
		w.add(crashtest.HandlerEvent{Kind: crashtest.Started, Run: x.ID(), Attempt: x.Attempt(), Fence: x.Fence(), Generation: generation})
		return nil
	})
}

// paymentsRole enqueues payments until it is killed.
func paymentsRole(c *harness.ParentProcessConn) error {
	var a loadArgs
	if err := c.Parse(&a); err != nil {
		return err
	}
	w, err := openEventLog(a.EventLog)
	if err != nil {
		return err
	}
	s, err := scheduler.New(scheduler.WithDataDir(a.Dir), paymentHandler(w, a.Generation))
	if err != nil {
		return err
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		return err
	}
	c.Report("started")
	for {
		if _, err := payment.EnqueueMany(ctx, s, make([]int, 200)); err != nil {
			return err
		}
	}
}

// A killed process holds runs that it was about to start. Single-attempt runs among
// them must neither fail nor run twice.
func TestKill_DoesNotFailUnstartedSingleAttemptRuns(t *testing.T) {
	t.Parallel()
	work := t.TempDir()
	a := loadArgs{Dir: filepath.Join(work, "data"), EventLog: filepath.Join(work, "events"), Generation: 1}
	var journals []*node.PreviousProcessAttempts
	kills := killRounds(t)
	for range kills {
		p := spawn(t, "payments", a)
		p.expect("started")
		timer := time.NewTimer(time.Duration(20+time.Now().UnixNano()%80) * time.Millisecond)
		<-timer.C
		p.kill()
		a.Generation++

		// The kill may land between the handler call and its first line, so handler
		// events alone are insufficient.
		log, past, err := node.OpenAttemptJournal(filepath.Join(a.Dir, "starts"))
		if err != nil {
			t.Fatal(err)
		}
		if log == nil {
			t.Skip("this system has no boot ID")
		}
		_ = log.Close()
		journals = append(journals, past)
	}
	w, err := openEventLog(a.EventLog)
	if err != nil {
		t.Fatal(err)
	}
	s := startEcho(t, a.Dir, paymentHandler(w, a.Generation))
	eventually(t, "all payments have finished", func(ctx context.Context) bool {
		st, err := s.Stats(ctx)
		return err == nil && st.Live == 0
	})

	began := make(map[scheduler.RunID]int)
	for _, f := range readEvents(t, a.EventLog) {
		began[f.Run]++
	}
	all, failed, unstarted, repeated := 0, 0, 0, 0
	for r, err := range s.Runs(testContext(t), scheduler.RunFilter{}) {
		if err != nil {
			t.Fatal(err)
		}
		all++
		if began[r.ID] > 1 {
			repeated++
		}
		if r.State == scheduler.Failed {
			failed++
			if !slices.ContainsFunc(journals, func(p *node.PreviousProcessAttempts) bool { return p.Started(r.Fence) }) {
				unstarted++
			}
		}
	}
	t.Logf("%d kills, %d payments, %d failed", kills, all, failed)
	if unstarted+repeated > 0 {
		t.Errorf("%d payments failed without starting, %d started twice", unstarted, repeated)
	}
}
