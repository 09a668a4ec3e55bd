package exec_test

import (
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/exec"
)

func TestHTTP_ShowsHeadersOnlyToJudge(t *testing.T) {
	const session = "session=0123456789"
	headers := make(chan http.Header, 1)
	address := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Set-Cookie", session)
		w.Header().Set("X-Echo", r.Header.Get("Authorization"))
	})
	endpoint := exec.Endpoint{
		URL: address, Allow: loopback,
		Header: map[string]string{"Authorization": "Bearer {token}"}, Secrets: map[string]exec.Secret{"token": secret("s3cr3t")},
		Judge: func(r exec.Response) error {
			headers <- r.Header
			return nil
		},
	}

	var log apitest.LogBuffer
	task := exec.HTTP("fetch")
	s := apitest.StartRealTime(t, exec.WithHTTP(task, endpoint), log.Capture(slog.LevelDebug))
	run, response, err := runTask(t, s, task, exec.Request{})
	apitest.NoError(t, err)

	seen := <-headers
	apitest.WantEqual(t, "cookie", seen.Get("Set-Cookie"), session)
	apitest.WantEqual(t, "echoed secret", seen.Get("X-Echo"), "Bearer ***")
	apitest.WantEqual(t, "result", response, exec.Response{Status: http.StatusOK})
	if text := string(run.Result) + log.String(); strings.Contains(text, session) {
		t.Errorf("the result or the log has a header: %s", text)
	}
}

func TestHTTP_WaitsForFractionOfSecond(t *testing.T) {
	endpoint, requests := refuseOnce(t, http.StatusTooManyRequests, map[string]string{"Retry-After": "4.5"})
	task := exec.HTTP("fetch", apitest.ExactBackoff(time.Second, 2))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		apitest.Enqueue(t, s.Scheduler, task, exec.Request{})
		s.Advance(4400 * time.Millisecond)
		apitest.WantEqual(t, "requests during the delay", requests.Load(), 1)
		s.Advance(200 * time.Millisecond)
		apitest.WantEqual(t, "requests after it", requests.Load(), 2)
	}, schedulertest.RealIO(), exec.WithHTTP(task, endpoint))
}

// The server rejects the tick of minute 1, and accepts requests again at 6:30.
func TestLongHTTP_ReplacingTickInheritsDelay(t *testing.T) {
	task := exec.HTTP("fetch", apitest.ExactBackoff(time.Hour, 2), scheduler.ExpireAfter(10*time.Second), scheduler.TotalTimeout(2*time.Hour))
	define := func(t *testing.T, s *schedulertest.Scheduler, body string) {
		t.Helper()
		call := task.With(exec.Request{Body: json.RawMessage(body)})
		apitest.NoError(t, s.Schedule(t.Context(), "fetch", scheduler.Cron("* * * * *"), call, scheduler.Overlap(scheduler.OverlapReplace)))
	}
	runNow := func(t *testing.T, s *schedulertest.Scheduler) {
		t.Helper()
		apitest.NoError(t, apitest.ErrOf(s.RunNow(t.Context(), "fetch")))
	}
	correctInput := func(t *testing.T, s *schedulertest.Scheduler) {
		t.Helper()
		define(t, s, `"new"`)
	}
	restart := func(_ *testing.T, s *schedulertest.Scheduler) { s.Outage(time.Second) }

	for name, c := range map[string]struct {
		level  uint16
		judged error                                      // nil for the default Judge
		then   func(*testing.T, *schedulertest.Scheduler) // at 3:10
		want   int32                                      // requests by 6:20
	}{
		"unchanged":       {want: 1},
		"Judge's error":   {judged: errors.New("busy"), want: 1},
		"Judge's delay":   {judged: scheduler.RetryAfter(errors.New("busy"), time.Hour), want: 6},
		"level 9":         {level: store.Level9, want: 6},
		"RunNow":          {then: runNow, want: 5},
		"corrected input": {then: correctInput, want: 4},
		"restart":         {then: restart, want: 4},
	} {
		t.Run(name, func(t *testing.T) {
			endpoint, requests := refuseOnce(t, http.StatusTooManyRequests, map[string]string{"Retry-After": "330"})
			if c.judged != nil {
				endpoint.Judge = func(r exec.Response) error {
					if r.Status == http.StatusOK {
						return nil
					}
					return c.judged
				}
			}

			schedulertest.RunAt(t, apitest.Epoch.Add(10*time.Second), func(t *testing.T, s *schedulertest.Scheduler) {
				define(t, s, `"old"`)
				s.Advance(3 * time.Minute)
				if c.then != nil {
					c.then(t, s)
				}
				s.Advance(3*time.Minute + 10*time.Second)
				apitest.WantEqual(t, "requests during the delay", requests.Load(), c.want)
				if c.want > 1 {
					return
				}

				// The latest tick runs, although it waited for longer than ExpireAfter.
				s.Advance(20 * time.Second)
				ticks := apitest.Collect(t, s.Ticks(t.Context(), "fetch", apitest.Epoch.Add(6*time.Minute), s.Now()))
				apitest.WantEqual(t, "ticks from minute 6", len(ticks), 1)
				apitest.WantState(t, s.Scheduler, ticks[0].Run, scheduler.Succeeded)
				apitest.WantEqual(t, "requests after the delay", requests.Load(), 2)
			}, schedulertest.RealIO(), exec.WithHTTP(task, endpoint), apitest.WithMaxLevel(c.level), scheduler.WithDataDir(t.TempDir()))
		})
	}
}
