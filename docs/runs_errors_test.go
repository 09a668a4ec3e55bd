package docs_test

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func outcomeOf(response *http.Response) error {
	switch response.StatusCode {
	case http.StatusOK:
		return nil
	case http.StatusAccepted: // not ready: run again later, without counting a failure
		return scheduler.Snooze(time.Minute)
	case http.StatusNotFound: // fail without a retry
		return scheduler.Permanent(errors.New("no such report"))
	case http.StatusLocked: // retry this run after a delay instead of the backoff
		return scheduler.RetryAfter(errors.New("the report is being rebuilt"), time.Hour)
	default:
		return errors.New(response.Status)
	}
}

func TestOutcomeOf_ControlsRetries(t *testing.T) {
	fetch := scheduler.NewJob[int]("report.fetch", scheduler.Timeout(time.Minute), scheduler.Retry(scheduler.Backoff{Attempts: 3}))
	for _, c := range []struct {
		status   int
		finished bool
		failures int
	}{
		{http.StatusOK, true, 0},
		{http.StatusAccepted, false, 0},
		{http.StatusNotFound, true, 1},
		{http.StatusLocked, false, 1},
		{http.StatusBadGateway, true, 3},
	} {
		t.Run(http.StatusText(c.status), func(t *testing.T) {
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				id, err := s.Enqueue(t.Context(), fetch.With(c.status))
				if err != nil {
					t.Fatal(err)
				}
				s.Advance(10*time.Minute + 30*time.Second)
				run, err := s.Get(t.Context(), id)
				if finished := !run.Finished.IsZero(); err != nil || finished != c.finished || run.Failures != c.failures {
					t.Errorf("got finished %v, %d failures and error %v; want %v and %d", finished, run.Failures, err, c.finished, c.failures)
				}
			}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(fetch, func(_ context.Context, status int) error {
				return outcomeOf(&http.Response{StatusCode: status, Status: http.StatusText(status)})
			}))
		})
	}
}
