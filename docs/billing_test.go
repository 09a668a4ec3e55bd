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

type Due struct{ Customer, Day string }

var Invoice = scheduler.NewTask[Due, string]("invoice", scheduler.Timeout(time.Minute))

var customers = []string{"ann", "bob", "cem"}

func billing(ctx context.Context) error {
	run := scheduler.Current(ctx)
	day := run.ScheduledAt().Format(time.DateOnly)
	// The batch is atomic, so one unique key deduplicates the whole day.
	once := []scheduler.RunOption{scheduler.Unique(day), scheduler.UniqueFor(7 * 24 * time.Hour)}
	calls := []scheduler.Call{Invoice.With(Due{Customer: customers[0], Day: day}, once...)}
	for _, customer := range customers[1:] {
		calls = append(calls, Invoice.With(Due{Customer: customer, Day: day}))
	}
	_, err := run.Client().EnqueueMany(ctx, calls)
	if errors.Is(err, scheduler.ErrConflict) {
		return nil // already enqueued
	}
	return err
}

type inProcess struct{ http.Handler }

func (p inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	p.ServeHTTP(w, r)
	return w.Result(), nil
}

// One of three customers cannot pay at first. The billing handler runs twice a day
// and once manually.
func TestBilling(t *testing.T) {
	funded := false
	service := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/bob" && !funded {
			w.WriteHeader(http.StatusPaymentRequired)
		}
	})
	client := &http.Client{Transport: inProcess{service}}
	invoice := func(ctx context.Context, due Due) (string, error) {
		r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://payments/"+due.Customer, http.NoBody)
		if err != nil {
			return "", err
		}
		resp, err := client.Do(r)
		if err != nil {
			return "", err
		}
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return "", scheduler.Permanent(errors.New(resp.Status))
		}
		return "paid", nil
	}
	twice := func(ctx context.Context) error {
		err := billing(ctx)
		if err == nil && scheduler.Current(ctx).Attempt() == 1 {
			err = errors.New("the connection was lost")
		}
		return err
	}

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(60 * time.Hour)
		if _, err := s.RunNow(t.Context(), "billing"); err != nil { // repeat the third day
			t.Fatal(err)
		}
		s.Advance(12 * time.Hour)
		s.WantRuns(t, "billing", 4)
		s.WantRuns(t, "invoice", 3*2)

		funded = true
		n, err := s.RetryMany(t.Context(), scheduler.RunFilter{Tasks: []string{"invoice"}, States: []scheduler.RunState{scheduler.Failed}})
		if n != 3 || err != nil {
			t.Errorf("RetryMany = %d, %v; want 3", n, err)
		}
		s.Advance(time.Minute)
		s.WantRuns(t, "invoice", 3*3)
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithHandler(Invoice, invoice), scheduler.WithCron("billing", "0 2 * * *", twice))
}
