package runs_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var failedRuns = scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}}

// post starts a bulk operation through the HTTP API.
func (f *gateFixture) post(path, body string) {
	f.t.Helper()
	req := httptest.NewRequestWithContext(f.t.Context(), http.MethodPost, "/api/v1/"+path, strings.NewReader(body))
	req.Header.Set("Authorization", "Bearer "+apitest.Secret)
	req.Header.Set("Content-Type", "application/json")
	res := httptest.NewRecorder()
	console.New(f.Scheduler, console.Config{Token: apitest.Secret}).ServeHTTP(res, req)
	if res.Code != http.StatusAccepted {
		f.t.Fatalf("POST %s: got status %d: %s", path, res.Code, res.Body)
	}
}

// bulkRetries holds the ways to retry all failed runs.
var bulkRetries = map[string]func(f *gateFixture){
	"Go": func(f *gateFixture) { f.must(apitest.ErrOf(f.RetryMany(f.t.Context(), failedRuns))) },
	"Go with a limit": func(f *gateFixture) {
		page := failedRuns
		page.Limit = 100
		for n := 1; n > 0; time.Sleep(time.Second) {
			var err error
			n, err = f.RetryMany(f.t.Context(), page)
			f.must(err)
		}
	},
	"HTTP":       func(f *gateFixture) { f.post("runs/retry?state=failed", `{}`) },
	"HTTP paced": func(f *gateFixture) { f.post("runs/retry?state=failed", `{"first": 2, "rate": 50}`) },
}

// enqueueLine enqueues n runs with one key in one entry. Their IDs descend.
func (f *gateFixture) enqueueLine(verb string, n int, opts ...scheduler.RunOption) (inputs []string) {
	f.t.Helper()
	calls := make([]scheduler.Call, n)
	for i := range calls {
		inputs = append(inputs, fmt.Sprint(verb, " ", i))
	}
	for i, in := range slices.Backward(inputs) {
		calls[i] = job.With(in, append(opts, keyA, scheduler.WithID(scheduler.NewRunID()))...)
		time.Sleep(time.Millisecond)
	}
	f.must(apitest.ErrOf(f.EnqueueMany(f.t.Context(), calls)))
	return inputs
}

func TestLongBulkRetry_KeepsOrderOfKey(t *testing.T) {
	for name, retry := range bulkRetries {
		t.Run(name, func(t *testing.T) {
			withQueue(t, ordered, func(f *gateFixture) {
				inputs := f.enqueueLine("down", 260)
				f.wantAfter(time.Minute, inputs...)
				f.recovered.Store(true)
				retry(f)
				f.wantAfter(time.Minute, inputs...)
			})
		})
	}
}

func TestBulkRetry_SkipsSupersededDebouncedRuns(t *testing.T) {
	for name, retry := range bulkRetries {
		t.Run(name, func(t *testing.T) {
			withQueue(t, scheduler.Queue{}, func(f *gateFixture) {
				for _, call := range [][2]string{{"down x1", "x"}, {"down x2", "x"}, {"down y1", "y"}, {"y2", "y"}} {
					f.enqueue(call[0], scheduler.Debounce(call[1], 0))
					f.wantAfter(time.Second, call[0])
				}
				f.recovered.Store(true)
				retry(f)
				f.wantAfter(time.Minute, "down x2")
			})
		})
	}
}

func TestLongBulkCancel_StartsNoSelectedRun(t *testing.T) {
	for name, cancel := range map[string]func(f *gateFixture){
		"Go": func(f *gateFixture) {
			f.must(apitest.ErrOf(f.CancelMany(f.t.Context(), scheduler.RunFilter{Queues: []string{"q"}})))
		},
		"HTTP paced": func(f *gateFixture) { f.post("runs/cancel?queue=q", `{"count": 301, "rate": 100}`) },
	} {
		t.Run(name, func(t *testing.T) {
			withQueue(t, ordered, func(f *gateFixture) {
				f.must(f.SetQueue(f.t.Context(), "parked", scheduler.Queue{}))
				f.must(f.PauseQueue(f.t.Context(), "parked"))
				var waiting []scheduler.RunID
				for range 300 {
					waiting = append(waiting, f.enqueue("waiting", keyA, scheduler.InQueue("parked")))
				}
				head := f.enqueue("head", keyA, scheduler.In(time.Hour)) // the newest ID, but first in line
				for _, id := range waiting {
					f.must(f.Reschedule(f.t.Context(), id, scheduler.InQueue("q")))
				}

				cancel(f)
				f.wantAfter(time.Minute)
				apitest.WantState(f.t, f.Scheduler, head, scheduler.Canceled)
				apitest.WantEqual(f.t, "unfinished runs", apitest.Live(f.t, f.Scheduler), 0)
			})
		})
	}
}
