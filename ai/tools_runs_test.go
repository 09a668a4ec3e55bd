package ai_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestCall_FindsRetryingRuns(t *testing.T) {
	job := scheduler.NewJob[int]("sync", scheduler.Retry(scheduler.Backoff{Initial: time.Hour, Attempts: 5, Jitter: scheduler.NoJitter}))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		a := newAdvisor(t, s.Scheduler, ai.Config{})
		// The IDs share their last six digits. Only the first run starts.
		for i, delay := range []time.Duration{0, time.Hour} {
			id := scheduler.NewRunID()
			copy(id[12:], []byte{byte(i), 0xab, 0xcd, 0xef})
			apitest.Enqueue(t, s.Scheduler, job, i, scheduler.WithID(id), scheduler.In(delay))
		}
		s.Advance(time.Second)

		for _, c := range []struct{ tool, input, want string }{
			{"get_run", `{"id": "00ABCDEF"}`, `unreachable`},
			{"list_runs", `{"states": ["retrying"]}`, `"counts":{"scheduled":1}`},
			{"list_runs", `{"states": ["retrying"]}`, `"retrying":true`},
			{"list_runs", `{"worker": "other"}`, `"list":[]`},
			{"task_stats", `{"task": "sync"}`, `"failed":0,"failed_attempts":1`},
			{"task_stats", `{"task": "sync", "days": 1}`, `"failed":0,"failed_attempts":1`},
		} {
			if got, err := a.Call(t.Context(), reader, c.tool, []byte(c.input)); err != nil || !strings.Contains(string(got), c.want) {
				t.Errorf("%s %s = %s, %v, want %s", c.tool, c.input, got, err, c.want)
			}
		}

		for _, c := range []struct {
			name, id, tenant string
			want             error
		}{
			{"ambiguous", "abcdef", "", scheduler.ErrInvalid},
			{"too short", "def", "", scheduler.ErrInvalid},
			{"unknown", "02abcdef", "", scheduler.ErrNotFound},
			{"other tenant", "abcdef", "acme", scheduler.ErrNotFound},
		} {
			caller := reader
			caller.Tenant = c.tenant
			if _, err := a.Call(t.Context(), caller, "get_run", fmt.Appendf(nil, `{"id": %q}`, c.id)); !errors.Is(err, c.want) {
				t.Errorf("%s: got %v, want %v", c.name, err, c.want)
			}
		}
	}, scheduler.WithFunc(job, func(context.Context, int) error { return errors.New("unreachable") }))
}
