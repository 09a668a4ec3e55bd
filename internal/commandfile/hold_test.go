package commandfile_test

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/worker/exec"
)

// The queue waits for the server's delay, and only the refused run for its longer backoff.
func TestOptions_RequestHoldsQueueForServerDelay(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 {
			w.Header().Set("Retry-After", "2.5")
			w.WriteHeader(http.StatusTooManyRequests)
		}
	}))
	defer server.Close()
	opts, err := load(`queues:
  crm: {limit: 1, breaker: {on_retry_after: true}}
commands:
  - task: push
    queue: crm
    http: {url: "` + server.URL + `", allow: [127.0.0.0/8]}
`)
	apitest.NoError(t, err)

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		for range 3 {
			apitest.Enqueue(t, s.Scheduler, exec.HTTP("push"), exec.Request{}, scheduler.InQueue("crm"), apitest.ExactBackoff(time.Minute, 2))
		}
		s.Advance(2400 * time.Millisecond)
		apitest.WantEqual(t, "requests during the hold", requests.Load(), 1)
		s.Advance(200 * time.Millisecond)
		apitest.WantEqual(t, "requests after the hold", requests.Load(), 3)
		s.Advance(57 * time.Second)
		apitest.WantEqual(t, "requests during the backoff", requests.Load(), 3)
		s.Advance(time.Second)
		apitest.WantEqual(t, "unfinished runs", apitest.Live(t, s.Scheduler), 0)
	}, append(opts, schedulertest.RealIO(), scheduler.WithEdition(2027))...)
}
