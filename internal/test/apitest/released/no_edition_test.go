package released_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestNoEdition_NeedsNoDataDirectoryOrTimeout(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.Scheduler = apitest.NewScheduler(t, scheduler.WithFunc(notice, a.record))
		apitest.NoError(t, a.Add(scheduler.WithFunc(onboarding, a.record)))
		apitest.NoError(t, a.Start(t.Context()))
		defer a.stop()

		a.wantSuccess(a.enqueue(notice.With("declared")))
		a.wantSuccess(a.enqueue(onboarding.With("added")))
		a.wantEffects("declared", "added")
		apitest.WantEqual(t, "volatile", a.Health(t.Context()).Volatile, true)
	})
}

func TestNoEdition_ConsoleServesLocalRequestsWithoutCredentials(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deploy()
		handler := console.New(a.Scheduler, console.Config{})
		for from, served := range map[string]bool{"127.0.0.1:5000": true, "192.0.2.1:5000": false} {
			req := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/api/v1/queues", http.NoBody)
			req.RemoteAddr = from
			res := httptest.NewRecorder()
			handler.ServeHTTP(res, req)
			apitest.WantEqual(t, "served for "+from, res.Code == http.StatusOK, served)
		}
	})
}

func TestNoEdition_AcceptsPartialBackoffAndRetention(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		task := scheduler.NewJob[string]("sync", apitest.ExactBackoff(time.Hour, 2))
		partial := scheduler.Retry(scheduler.Backoff{Initial: time.Second, Max: time.Second})
		a.deploy(scheduler.WithRetention(scheduler.Retention{FailedMaxAge: time.Hour}), scheduler.WithSchedule("sync", yearly, task.With("", partial)),
			scheduler.WithFunc(task, func(ctx context.Context, _ string) error {
				if scheduler.Current(ctx).Attempt() < 4 {
					return errUpstream
				}
				return nil
			}))
		a.wantSuccess(a.enqueue(task.With("", partial)))
	})
}

// A namedCodec leaves values as they are, and records its use.
type namedCodec struct {
	name string
	used *apitest.LineRecorder
}

func (c namedCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	c.used.Add("%s", c.name)
	return plain, nil
}

func (namedCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	return data, nil
}

// A program appends its own options to a shared list, to override some of them.
func TestNoEdition_LastCodecAndHookApply(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		opts := []scheduler.Option{scheduler.WithFunc(notice, failWith(errUpstream))}
		for _, name := range []string{"shared", "own"} {
			opts = append(opts, scheduler.WithCodec(namedCodec{name + " codec", &a.effects}),
				scheduler.WithOnFailed(func(context.Context, scheduler.Run) { a.effects.Add("%s hook", name) }))
		}
		a.deploy(opts...)
		a.enqueue(notice.With("hello"))
		advanceTo(time.Second)
		a.wantEffects("own codec", "own hook")
	})
}

func TestNoEdition_AcceptsInputThatJSONChanges(t *testing.T) {
	type request struct {
		Count any
		Name  string
		cache string
	}
	runApp(t, func(t *testing.T, a *app) {
		task := scheduler.NewJob[request]("request")
		a.deploy(scheduler.WithFunc(task, func(_ context.Context, in request) error {
			a.effects.Add("%T %q %q", in.Count, in.Name, in.cache)
			return nil
		}))
		a.wantSuccess(a.enqueue(task.With(request{Count: 1, Name: "a\xff", cache: "warm"})))
		a.wantEffects("float64 \"a\ufffd\" \"\"")
	})
}
