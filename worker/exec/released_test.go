package exec_test

// These programs were correct in a published release, and use only its API. See also
// internal/test/apitest/released.

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/worker/exec"
)

// refuseOnce returns an endpoint that responds to its first request with status and header, and to
// later ones with 200. It counts the requests.
func refuseOnce(t *testing.T, status int, header map[string]string) (exec.Endpoint, *atomic.Int32) {
	t.Helper()
	requests := new(atomic.Int32)
	return exec.Endpoint{Allow: loopback, URL: serve(t, func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) > 1 {
			return
		}
		for name, value := range header {
			w.Header().Set(name, value)
		}
		w.WriteHeader(status)
		fmt.Fprint(w, `{"id":1}`)
	})}, requests
}

// Headers may hold a session, and programs decode and compare the stored result.
func TestReleasedHTTP_StoresNoHeaders(t *testing.T) {
	endpoint, _ := refuseOnce(t, http.StatusCreated, map[string]string{"Set-Cookie": "session=1"})
	endpoint.Judge = func(exec.Response) error { return nil }
	task := exec.HTTP("create")
	s, _ := start(t, exec.WithHTTP(task, endpoint))

	run, response, err := runTask(t, s, task, exec.Request{})
	apitest.NoError(t, err)
	apitest.WantEqual(t, "stored result", string(run.Result), `{"status":201,"body":{"id":1}}`)
	apitest.WantEqual(t, "response", response, exec.Response{Status: http.StatusCreated, Body: json.RawMessage(`{"id":1}`)})
}

func TestReleasedHTTP_JudgeOutranksRetryAfterHeader(t *testing.T) {
	busy := errors.New("busy")
	for name, c := range map[string]struct {
		judged   error
		state    scheduler.RunState
		requests int32
	}{
		"success":        {nil, scheduler.Succeeded, 1},
		"permanent":      {scheduler.Permanent(busy), scheduler.Failed, 1},
		"shorter delay":  {scheduler.RetryAfter(busy, time.Second), scheduler.Succeeded, 2},
		"zero delay":     {scheduler.RetryAfter(busy, 0), scheduler.Succeeded, 2},
		"snooze":         {scheduler.Snooze(time.Second), scheduler.Succeeded, 2},
		"ordinary error": {busy, scheduler.Scheduled, 1},
	} {
		t.Run(name, func(t *testing.T) {
			endpoint, requests := refuseOnce(t, http.StatusTooManyRequests, map[string]string{"Retry-After": "1800"})
			endpoint.Judge = func(r exec.Response) error {
				if r.Status == http.StatusOK {
					return nil
				}
				return c.judged
			}
			task := exec.HTTP("fetch", apitest.ExactBackoff(time.Minute, 2))
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				id := apitest.Enqueue(t, s.Scheduler, task, exec.Request{}).ID()
				s.Advance(5 * time.Second)
				apitest.WantState(t, s.Scheduler, id, c.state)
				apitest.WantEqual(t, "requests", requests.Load(), c.requests)
			}, schedulertest.RealIO(), exec.WithHTTP(task, endpoint))
		})
	}
}

// A float parser accepts more than decimals. The backoff also remains the least delay.
func TestReleasedHTTP_KeepsBackoffForUnusableDelay(t *testing.T) {
	for _, delay := range []string{"NaN", "Inf", "-30", "0.5"} {
		t.Run(delay, func(t *testing.T) {
			endpoint, requests := refuseOnce(t, http.StatusServiceUnavailable, map[string]string{"Retry-After": delay})
			task := exec.HTTP("fetch", apitest.ExactBackoff(10*time.Second, 2))
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				id := apitest.Enqueue(t, s.Scheduler, task, exec.Request{}).ID()
				s.Advance(9 * time.Second)
				apitest.WantEqual(t, "requests during the backoff", requests.Load(), 1)
				s.Advance(2 * time.Second)
				apitest.WantState(t, s.Scheduler, id, scheduler.Succeeded)
			}, schedulertest.RealIO(), exec.WithHTTP(task, endpoint))
		})
	}
}

// Only the delay of a header may hold back a tick, and only if the tick repeats the request.
func TestReleasedHTTP_ReplacementStartsAtOnce(t *testing.T) {
	task := exec.HTTP("fetch", apitest.ExactBackoff(30*time.Minute, 2))
	define := func(t *testing.T, s *schedulertest.Scheduler, body string) {
		t.Helper()
		call := task.With(exec.Request{Body: json.RawMessage(body)})
		apitest.NoError(t, s.Schedule(t.Context(), "fetch", scheduler.Cron("* * * * *"), call, scheduler.Overlap(scheduler.OverlapReplace)))
	}
	nextTick := func(_ *testing.T, s *schedulertest.Scheduler) { s.Advance(time.Minute) }
	long := map[string]string{"Retry-After": "1800"}

	for name, c := range map[string]struct {
		header map[string]string
		judged error // nil for the default Judge
		then   func(*testing.T, *schedulertest.Scheduler)
	}{
		"backoff without a header":     {then: nextTick},
		"backoff beyond the header":    {header: map[string]string{"Retry-After": "5"}, then: nextTick},
		"Judge's delay with no header": {judged: scheduler.RetryAfter(errors.New("not ready"), time.Hour), then: nextTick},
		"RunNow": {header: long, then: func(t *testing.T, s *schedulertest.Scheduler) {
			t.Helper()
			apitest.NoError(t, apitest.ErrOf(s.RunNow(t.Context(), "fetch")))
			s.Advance(time.Second)
		}},
		"corrected input": {header: long, then: func(t *testing.T, s *schedulertest.Scheduler) {
			t.Helper()
			define(t, s, `"new"`)
			nextTick(t, s)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			endpoint, requests := refuseOnce(t, http.StatusTooManyRequests, c.header)
			if c.judged != nil {
				endpoint.Judge = func(exec.Response) error { return c.judged }
			}
			schedulertest.RunAt(t, apitest.Epoch.Add(30*time.Second), func(t *testing.T, s *schedulertest.Scheduler) {
				define(t, s, `"old"`)
				nextTick(t, s)
				apitest.WantEqual(t, "requests after the first tick", requests.Load(), 1)
				c.then(t, s)
				apitest.WantEqual(t, "requests after the replacement", requests.Load(), 2)
			}, schedulertest.RealIO(), exec.WithHTTP(task, endpoint))
		})
	}
}
