package runs_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

func startAdded(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	apitest.NoError(t, s.Start(t.Context()))
	t.Cleanup(func() { apitest.Shutdown(t, s) })
}

func scheduleIDs(t *testing.T, s *scheduler.Scheduler) (ids []string) {
	t.Helper()
	for _, sc := range apitest.Collect(t, s.Schedules(t.Context())) {
		ids = append(ids, sc.ID)
	}
	return ids
}

func noWork(context.Context) error { return nil }

func TestAdd_Handlers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls apitest.LineRecorder
		middleware := func(name string) scheduler.Option {
			return scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
				calls.Add("%s", name)
				return next(ctx)
			})
		}
		sizes := scheduler.NewTask[int, int]("sizes")
		graph := scheduler.NewTask[string, string]("graph")
		elsewhere := scheduler.NewJob[string]("elsewhere")

		s := apitest.NewScheduler(t, middleware("first"), scheduler.WithConcurrency(1))
		apitest.NoError(t, s.Add(middleware("second"), scheduler.WithHandler(apitest.Echo, apitest.Echoes)))
		apitest.NoError(t, s.Add(middleware("third"), scheduler.WithTasks(elsewhere.Name()),
			scheduler.WithBatch(sizes, 3, time.Second, func(_ context.Context, in []int) ([]int, error) {
				return slices.Repeat([]int{len(in)}, len(in)), nil
			}),
			scheduler.WithGraph(graph, func(ctx context.Context, in string) (scheduler.Future[string], error) {
				return apitest.Echo.Step(ctx, "echo", in), nil
			})))
		startAdded(t, s)

		apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, "a"))
		apitest.WantLines(t, "middleware", calls.Take(), "first", "second", "third")
		apitest.Wait(t, apitest.Enqueue(t, s, graph, "b"))
		apitest.Enqueue(t, s, elsewhere, "c")

		batch, err := sizes.EnqueueMany(t.Context(), s, []int{1, 2, 3})
		apitest.NoError(t, err)
		if size, err := batch[0].Wait(t.Context()); err != nil || size != 3 {
			t.Errorf("batch size: got %d, %v, want 3", size, err)
		}
	})
}

type hourly struct{}

func (hourly) Next(t time.Time) time.Time { return t.Truncate(time.Hour).Add(time.Hour) }

var withHourly = scheduler.WithTrigger("hourly", func(json.RawMessage) (cron.Schedule, error) { return hourly{}, nil })

func TestLongAdd_SchedulesAndQueues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const entry = "schedules: [{id: %s, cron: '0 6 * * *', task: echo, input: x}]"
		file := filepath.Join(t.TempDir(), "schedules.yaml")
		apitest.NoError(t, os.WriteFile(file, fmt.Appendf(nil, entry, "file"), 0o600))

		s := apitest.NewScheduler(t, scheduler.WithZone("Asia/Tokyo"), scheduler.WithCron("new", "0 6 * * *", noWork))
		for _, o := range []scheduler.Option{
			scheduler.WithSchedule("custom", scheduler.Custom("hourly", nil), apitest.Echo.With("x")), // before its trigger and handler
			scheduler.WithCron("added", "0 6 * * *", noWork),
			scheduler.WithScheduleFile(file),
			scheduler.WithScheduleSource("table", func(context.Context) ([]byte, error) { return fmt.Appendf(nil, entry, "source"), nil }),
			scheduler.WithCalendar("closed", scheduler.Days("2000-12-25")),
			scheduler.WithQueue("mail", scheduler.Queue{MaxWaiting: 1}),
			scheduler.WithTenant("acme", scheduler.Tenant{MaxWaiting: 1}),
			withHourly,
			scheduler.WithHandler(apitest.Echo, apitest.Echoes),
		} {
			apitest.NoError(t, s.Add(o))
		}
		startAdded(t, s)

		apitest.WantLines(t, "schedules", scheduleIDs(t, s), "added", "custom", "file", "new", "source")
		apitest.NoError(t, apitest.ErrOf(s.Calendar(t.Context(), "closed")))
		for _, limited := range []scheduler.RunOption{scheduler.InQueue("mail"), scheduler.ForTenant("acme")} {
			apitest.Enqueue(t, s, apitest.Echo, "a", limited, scheduler.In(time.Hour))
			_, err := apitest.Echo.Enqueue(t.Context(), s, "b", limited)
			apitest.WantErr(t, "a second run under a limit of one", err, scheduler.ErrOverloaded)
		}

		time.Sleep(21*time.Hour + time.Minute) // 06:01 in Tokyo
		for id, want := range map[string]int{"added": 1, "custom": 21, "file": 1, "new": 1, "source": 1} {
			runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Schedule: id, States: []scheduler.RunState{scheduler.Succeeded}}))
			if len(runs) != want || id != "custom" && runs[0].Nominal.UTC().Hour() != 21 {
				t.Errorf("schedule %q: got %d runs, want %d, in the scheduler's zone", id, len(runs), want)
			}
		}
	})
}

func TestAdd_FailureChangesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		option scheduler.Option
		want   error
		text   string
	}{
		"duplicate handler":  {scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.ErrDuplicate, `task "echo"`},
		"duplicate schedule": {scheduler.WithSchedule("nightly", scheduler.Every(time.Hour), apitest.Echo.With("")), scheduler.ErrDuplicate, `schedule "nightly"`},
		"large input":        {scheduler.WithSchedule("large", scheduler.Every(time.Hour), apitest.Echo.With(strings.Repeat("x", 2000))), scheduler.ErrPayloadTooLarge, `schedule "large"`},
		"nil handler":        {scheduler.WithHandler(apitest.Block, nil), scheduler.ErrInvalid, `task "block" is nil`},
		"nil option":         {nil, scheduler.ErrInvalid, "must not be nil"},
		"setting":            {scheduler.WithConcurrency(0), scheduler.ErrInvalid, "WithConcurrency must be passed to New"},
		"unlisted setting":   {apitest.Quiet, scheduler.ErrInvalid, "option 4 must be passed to New"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.NewScheduler(t, scheduler.WithMaxPayload(1<<10), scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithCron("nightly", "@daily", noWork))
				valid := []scheduler.Option{scheduler.WithCron("extra", "@daily", noWork), scheduler.WithQueue("extra", scheduler.Queue{Limit: 1})}
				failing := scheduler.WithMiddleware(func(context.Context, func(context.Context) error) error {
					return scheduler.Permanent(errors.New("middleware of a failed Add"))
				})

				err := s.Add(append(valid, failing, c.option)...)
				if !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.text) {
					t.Errorf("Add: got %v, want %v with %q", err, c.want, c.text)
				}
				apitest.NoError(t, s.Add(valid...)) // not duplicates
				startAdded(t, s)
				apitest.WantLines(t, "schedules", scheduleIDs(t, s), "extra", "nightly")
				apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, "a"))
			})
		})
	}
}

func TestAdd_TooLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		echo := scheduler.WithHandler(apitest.Echo, apitest.Echoes)
		started := apitest.Start(t)
		apitest.WantErr(t, "Add after Start", started.Add(echo), scheduler.ErrClosed)
		apitest.WantErr(t, "Enqueue", apitest.ErrOf(apitest.Echo.Enqueue(t.Context(), started, "a")), scheduler.ErrUnknownTask)

		closed := apitest.NewScheduler(t)
		apitest.Shutdown(t, closed)
		apitest.WantErr(t, "Add after Shutdown", closed.Add(echo), scheduler.ErrClosed)
	})
}

// Each Add that races with Start must take full effect or none.
func TestAdd_Concurrent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.NewScheduler(t, withHourly, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithSchedule("custom", scheduler.Custom("hourly", nil, scheduler.Between(time.Time{}, apitest.Epoch.Add(3*time.Hour))), apitest.Echo.With("")))
		errs := make([]error, 16)
		var callers sync.WaitGroup
		add := func(i int) {
			callers.Go(func() { errs[i] = s.Add(scheduler.WithCron(fmt.Sprint("job", i), "@daily", noWork)) })
			callers.Go(func() { s.Health(t.Context()) })
		}
		for i := range 8 {
			add(i)
		}
		apitest.NoError(t, apitest.ErrOf(s.Lint(t.Context())))
		callers.Wait()
		apitest.NoError(t, errors.Join(errs...))

		for i := range 8 {
			add(8 + i)
		}
		startAdded(t, s)
		callers.Wait()

		ids := scheduleIDs(t, s)
		for i, err := range errs {
			name := fmt.Sprint("job", i)
			run, enqueueErr := scheduler.NewJob[scheduler.None](name).Enqueue(t.Context(), s, scheduler.None{})
			if added := err == nil; added != slices.Contains(ids, name) || added != (enqueueErr == nil) {
				t.Errorf("%s: Add returned %v, but Enqueue returned %v and the schedules are %v", name, err, enqueueErr, ids)
			} else if added {
				apitest.Wait(t, run)
			} else {
				apitest.WantErr(t, "Add", err, scheduler.ErrClosed)
			}
		}
	})
}

func TestAdd_SeenByLint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.NewScheduler(t, scheduler.WithTasks("other"))
		refused := func() bool {
			found, err := s.Lint(t.Context())
			apitest.NoError(t, err)
			return slices.ContainsFunc(found, func(f scheduler.Finding) bool { return f.Rule == scheduler.RuleRefused })
		}
		apitest.NoError(t, s.Add(scheduler.WithSchedule("daily", scheduler.Cron("0 6 * * *"), apitest.Echo.With(""))))
		if !refused() {
			t.Error("Lint accepts a schedule whose task has no handler")
		}
		apitest.NoError(t, s.Add(scheduler.WithHandler(apitest.Echo, apitest.Echoes)))
		if refused() {
			t.Error("Lint does not see the added handler")
		}
	})
}

func TestAdd_SeenByEarlierConsole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.NewScheduler(t)
		api := console.New(s, console.Config{Token: "a token for this test"})
		request := func(method, path, body string) *httptest.ResponseRecorder {
			r := httptest.NewRequestWithContext(t.Context(), method, "/api/v1/"+path, strings.NewReader(body))
			r.Header.Set("Authorization", "Bearer a token for this test")
			r.Header.Set("Content-Type", "application/json")
			w := httptest.NewRecorder()
			api.ServeHTTP(w, r)
			return w
		}
		request(http.MethodGet, "tasks", "") // must not be cached

		pay := scheduler.NewTask[string, string]("pay", scheduler.InQueue("payments"))
		apitest.NoError(t, s.Add(scheduler.WithHandler(pay, apitest.Echoes)))
		startAdded(t, s)

		if w := request(http.MethodGet, "tasks", ""); !strings.Contains(w.Body.String(), `"pay"`) {
			t.Errorf("GET tasks: got %d %s, want the added task", w.Code, w.Body)
		}
		if w := request(http.MethodPost, "runs", `{"task": "pay", "input": "a"}`); !strings.Contains(w.Body.String(), `"queue":"payments"`) {
			t.Errorf("POST runs: got %d %s, want a run in the task's default queue", w.Code, w.Body)
		}
	})
}

func TestAdd_SeenByEarlierRemoteServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.NewScheduler(t)
		client, _ := remotetest.NewClient(t, s)
		apitest.NoError(t, s.Add(scheduler.WithHandler(apitest.Echo, apitest.Echoes)))
		startAdded(t, s)

		run, err := apitest.Echo.Enqueue(t.Context(), client, "a")
		apitest.NoError(t, err)
		apitest.Wait(t, run)
	})
}
