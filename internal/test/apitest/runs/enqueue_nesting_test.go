package runs_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/outbox"
	"github.com/escapement-go/scheduler/store"
)

var (
	measure     = scheduler.NewTask[json.RawMessage, int]("measure")
	withMeasure = scheduler.WithHandler(measure, func(_ context.Context, in json.RawMessage) (int, error) { return len(in) / 2, nil })
)

func nested(depth int) json.RawMessage {
	return json.RawMessage(strings.Repeat("[", depth) + strings.Repeat("]", depth))
}

// uncheckedCall returns a call as a release without the nesting limit would build it.
func uncheckedCall(input json.RawMessage) scheduler.Call {
	return apitest.Root.Call(new(runspec.Default(measure.Name())), &store.NewRun{Input: input})
}

func TestInputDepth_LimitedAtEveryEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		s := apitest.Start(t, withMeasure)
		client, _ := remotetest.NewClient(t, s)
		api := console.New(s, console.Config{Token: "a token for this test"})
		post := func(path, format string, in json.RawMessage) error {
			r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/api/v1/"+path, strings.NewReader(fmt.Sprintf(format, in)))
			r.Header.Set("Authorization", "Bearer a token for this test")
			r.Header.Set("Content-Type", "application/json")
			w := httptest.NewRecorder()
			switch api.ServeHTTP(w, r); w.Code {
			case http.StatusOK, http.StatusCreated:
				return nil
			case http.StatusBadRequest, http.StatusUnprocessableEntity:
				return fmt.Errorf("%s: %w", w.Body, scheduler.ErrInvalid)
			default:
				return fmt.Errorf("status %d: %s", w.Code, w.Body)
			}
		}

		for name, submit := range map[string]func(in json.RawMessage) error{
			"Enqueue": func(in json.RawMessage) error { return apitest.ErrOf(measure.Enqueue(ctx, s, in)) },
			"SendOrStart": func(in json.RawMessage) error {
				return apitest.ErrOf(scheduler.NewSignal[int]("wake").SendOrStart(ctx, s, measure.With(in, scheduler.Unique("k")), 1))
			},
			"Schedule": func(in json.RawMessage) error {
				return s.Schedule(ctx, "go", scheduler.Cron("@yearly"), measure.With(in))
			},
			"DefineSchedule": func(in json.RawMessage) error {
				return s.DefineSchedule(ctx, "json", 0, fmt.Appendf(nil, `{"cron": "@yearly", "task": "measure", "input": %s}`, in))
			},
			"POST runs": func(in json.RawMessage) error { return post("runs", `{"task": "measure", "input": %s}`, in) },
			"POST schedules": func(in json.RawMessage) error {
				return post("schedules", `{"id": "http", "cron": "@yearly", "task": "measure", "input": %s}`, in)
			},
			"gRPC server": func(in json.RawMessage) error { return apitest.ErrOf(client.Enqueue(ctx, uncheckedCall(in))) },
			"outbox": func(in json.RawMessage) error {
				tx := outbox.Exec(func(context.Context, string, ...any) error { return nil })
				return apitest.ErrOf(outbox.New(outbox.SQLite).Enqueue(ctx, tx, measure.With(in)))
			},
		} {
			if err := submit(nested(runspec.MaxInputDepth)); err != nil {
				t.Errorf("%s at the limit: %.300v", name, err)
			}
			err := submit(nested(runspec.MaxInputDepth + 1))
			if apitest.WantErr(t, name, err, scheduler.ErrInvalid); err != nil && !strings.Contains(err.Error(), "1000 levels") {
				t.Errorf("%s: %v does not state the limit", name, err)
			}
		}
	})
}

func TestInputDepth_StoredInputsStillRun(t *testing.T) {
	const depth = 5000
	synctest.Test(t, func(t *testing.T) {
		ctx, dir := t.Context(), scheduler.WithDataDir(t.TempDir())
		s := apitest.Start(t, dir, scheduler.WithTasks(measure.Name()))
		id, err := s.Enqueue(ctx, uncheckedCall(nested(depth)))
		apitest.NoError(t, err)
		apitest.NoError(t, s.Schedule(ctx, "deep", scheduler.Cron("@yearly"), uncheckedCall(nested(depth))))
		apitest.Shutdown(t, s)

		s = apitest.Start(t, dir, withMeasure)
		apitest.NoError(t, s.DefineSchedule(ctx, "deep", 0, []byte(`{"cron": "@monthly"}`)))
		scheduled, err := s.RunNow(ctx, "deep")
		apitest.NoError(t, err)
		again, err := s.RunAgain(ctx, id)
		apitest.NoError(t, err)
		for _, id := range []scheduler.RunID{id, scheduled, again} {
			if got, err := measure.Future(s, id).Wait(ctx); err != nil || got != depth {
				t.Errorf("got %d, %v, want %d", got, err, depth)
			}
		}
	})
}

// A replay must get past a recorded step, whose input may predate the limit.
func TestInputDepth_LimitsOnlyNewSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		flow := scheduler.NewJob[scheduler.None]("flow", apitest.ExactBackoff(time.Second, 2))
		s := apitest.Start(t, withMeasure, scheduler.WithFunc(flow, func(ctx context.Context, _ scheduler.None) error {
			if scheduler.Current(ctx).Attempt() == 1 {
				_, err := measure.Step(ctx, "recorded", nested(1)).Wait(ctx)
				return fmt.Errorf("replay after %v", err)
			}
			if _, err := measure.Step(ctx, "recorded", nested(2000)).Wait(ctx); err != nil {
				t.Errorf("recorded step: %v", err)
			}
			_, err := measure.Step(ctx, "new", nested(2000)).Wait(ctx)
			apitest.WantErr(t, "new step", err, scheduler.ErrInvalid)
			return nil
		}))
		run, err := s.Await(t.Context(), apitest.Enqueue(t, s, flow, scheduler.None{}).ID())
		if err != nil || run.Attempt != 2 {
			t.Errorf("got attempt %d, %v, want a replay", run.Attempt, err)
		}
	})
}
