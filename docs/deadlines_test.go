package docs_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

var fetchQuote = scheduler.NewJob[string]("quote.fetch", scheduler.Timeout(time.Minute), scheduler.Retry(scheduler.Backoff{Initial: time.Hour}))

// quoteEndpoint responds with 200 if the run finishes in time, and otherwise with 202.
func quoteEndpoint(c scheduler.Client, patience time.Duration) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		run, err := fetchQuote.Enqueue(r.Context(), c, "")
		if err != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), patience)
		defer cancel()
		if _, err := run.Wait(ctx); err != nil {
			w.WriteHeader(http.StatusAccepted)
		}
	}
}

func TestLongTesting_EndpointWithDeadline(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		endpoint := quoteEndpoint(s, 500*time.Millisecond)

		s.FailNext("quote.fetch", errors.New("unavailable"))
		response, done := httptest.NewRecorder(), make(chan struct{})
		go func() {
			defer close(done)
			endpoint.ServeHTTP(response, httptest.NewRequest("POST", "/quotes", nil))
		}()
		select { // unlike a plain receive, this keeps the clock still
		case <-done:
		case <-t.Context().Done():
		}
		if response.Code != http.StatusAccepted {
			t.Errorf("got status %d, want 202", response.Code)
		}
		s.Advance(2 * time.Hour)
		s.WantRuns(t, "quote.fetch", 1)
	}, schedulertest.RealIO(), scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(fetchQuote, func(context.Context, string) error { return nil }))
}

func TestLongTesting_HungUpstream(t *testing.T) {
	fetch := func(ctx context.Context, url string) error {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			return err
		}
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			return err
		}
		return response.Body.Close()
	}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		release := make(chan struct{})
		upstream := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-release }))
		defer upstream.Close()
		defer close(release)

		run, err := fetchQuote.Enqueue(t.Context(), s, upstream.URL,
			scheduler.Timeout(100*time.Millisecond), scheduler.Retry(scheduler.Backoff{Attempts: 2}))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := run.Wait(t.Context()); !errors.As(err, new(*scheduler.RunError)) {
			t.Errorf("got %v, want a failed run", err)
		}
	}, schedulertest.RealIO(), scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(fetchQuote, fetch))
}
