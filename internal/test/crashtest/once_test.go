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
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/crashtest"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

// payment allows a single attempt.
var payment = scheduler.NewJob[int]("payment", scheduler.Retry(scheduler.Backoff{Attempts: 1}))

func paymentHandler(w *crashtest.EventLog) scheduler.Option {
	return scheduler.WithFunc(payment, func(ctx context.Context, _ int) error {
		w.Add(ctx, crashtest.HandlerEvent{Kind: crashtest.Started})
		return nil
	})
}

// paymentsRole enqueues payments until it is killed.
func paymentsRole(c *harness.ParentProcessConn) error {
	var a loadArgs
	if err := c.Parse(&a); err != nil {
		return err
	}
	w, err := crashtest.OpenEventLog(a.EventLog, a.Generation)
	if err != nil {
		return err
	}
	s, err := scheduler.New(scheduler.WithDataDir(a.Dir), paymentHandler(w))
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
	a := newLoadArgs(t.TempDir())
	var journals []*node.PreviousProcessAttempts
	kills := killRounds(t)
	for range kills {
		p := spawn(t, "payments", a)
		p.expect("started")
		time.Sleep(time.Duration(20+time.Now().UnixNano()%80) * time.Millisecond)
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
	w, err := crashtest.OpenEventLog(a.EventLog, a.Generation)
	if err != nil {
		t.Fatal(err)
	}
	s := startEcho(t, a.Dir, paymentHandler(w))
	eventually(t, "all payments have finished", func(ctx context.Context) bool {
		st, err := s.Stats(ctx)
		return err == nil && st.Live == 0
	})

	began := make(map[scheduler.RunID]int)
	for _, f := range readEvents(t, a.EventLog) {
		began[f.Run]++
	}
	all, failed, unstarted, repeated := 0, 0, 0, 0
	for _, r := range apitest.Collect(t, s.Runs(apitest.Context(t), scheduler.RunFilter{})) {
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
