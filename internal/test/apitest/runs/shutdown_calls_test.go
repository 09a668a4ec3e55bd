package runs_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/records"
	"github.com/escapement-go/scheduler/store"
)

// A shutdownTarget is a scheduler with something on disk for each call to read.
type shutdownTarget struct {
	s                 *scheduler.Scheduler
	finished, pending scheduler.RunID
}

type shutdownCall func(ctx context.Context, f shutdownTarget) error

func newShutdownTarget(t *testing.T) shutdownTarget {
	opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), apitest.TinyRunCache, scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
	s := apitest.Start(t, opts...)
	finished := apitest.Enqueue(t, s, apitest.Echo, "")
	apitest.Wait(t, finished)
	pending := apitest.Enqueue(t, s, apitest.Echo, strings.Repeat("x", 4096), scheduler.In(time.Hour), scheduler.Unique("key"))
	apitest.NoError(t, s.Schedule(t.Context(), "echo", scheduler.Cron("0 12 * * *"), apitest.Echo.With("")))
	apitest.NoError(t, s.SetCalendar(t.Context(), "echo", scheduler.Days("2000-12-25")))
	apitest.Shutdown(t, s)
	return shutdownTarget{apitest.Start(t, opts...), finished.ID(), pending.ID()}
}

// arguments returns plausible arguments for a method, chosen by their types.
func (f shutdownTarget) arguments(ctx context.Context, method reflect.Type, run scheduler.RunID) (args []reflect.Value) {
	call := apitest.Echo.With("", scheduler.WithID(run))
	examples := []any{
		"echo", 1, ctx, run, call,
		[]scheduler.Call{call},
		time.Minute, io.Discard, json.RawMessage("{}"),
		scheduler.Cron("0 12 * * *"), scheduler.Days("2000-12-25"),
		scheduler.Canary{Share: 0.5},
		scheduler.RunFilter{Tasks: []string{"echo"}},
		scheduler.ScheduleFilter{Prefix: "echo"},
		func(*scheduler.Tenant) error { return nil },
		scheduler.SignalRequest{Run: run, Name: "echo"},
	}
	at := apitest.Epoch.Add(-24 * time.Hour)
	for i := range method.NumIn() {
		in := method.In(i)
		example := slices.IndexFunc(examples, func(v any) bool { return reflect.TypeOf(v).AssignableTo(in) })
		switch {
		case method.IsVariadic() && i == method.NumIn()-1:
		case in == reflect.TypeFor[time.Time]():
			args = append(args, reflect.ValueOf(at))
			at = at.Add(24 * time.Hour)
		case example >= 0:
			args = append(args, reflect.ValueOf(examples[example]))
		default:
			args = append(args, reflect.Zero(in))
		}
	}
	return args
}

// errorIn returns result if it is an error, or the error that it yields if it is an iterator.
func errorIn(result any) error {
	if seq := reflect.ValueOf(result); seq.Kind() == reflect.Func {
		for _, err := range seq.Seq2() {
			if !err.IsNil() {
				return err.Interface().(error)
			}
		}
	}
	err, _ := result.(error)
	return err
}

// shutdownCalls returns the typed calls, and every method of Scheduler that takes a context.
func shutdownCalls() map[string]shutdownCall {
	signal, stream := scheduler.NewSignal[int]("echo"), scheduler.NewStream[int]("echo")
	update, start := scheduler.NewUpdate[int, int]("echo"), apitest.Echo.With("", scheduler.Unique("key"))
	calls := map[string]shutdownCall{
		"Schedule": func(ctx context.Context, f shutdownTarget) error {
			return f.s.Schedule(ctx, "echo", scheduler.Every(time.Hour), apitest.Echo.With(""))
		},
		"ScheduleClient.Set": func(ctx context.Context, f shutdownTarget) error {
			return scheduler.SchedulesOf(f.s).Set(ctx, "echo", scheduler.Every(time.Hour), apitest.Echo.With(scheduler.NewRunID().String()))
		},
		"ScheduleClient.Pause": func(ctx context.Context, f shutdownTarget) error {
			return scheduler.SchedulesOf(f.s).Pause(ctx, "echo")
		},
		"ScheduleClient.List": func(ctx context.Context, f shutdownTarget) error {
			return errorIn(scheduler.SchedulesOf(f.s).List(ctx, scheduler.ScheduleFilter{}))
		},
		"ChangeRuns": func(ctx context.Context, f shutdownTarget) error {
			return apitest.ErrOf(f.s.ChangeRuns(ctx, scheduler.RunFilter{UniqueKey: "key"}, scheduler.Timeout(time.Minute)))
		},
		"PreviewRunChanges": func(ctx context.Context, f shutdownTarget) error {
			return apitest.ErrOf(f.s.PreviewRunChanges(ctx, scheduler.RunFilter{UniqueKey: "key"}, scheduler.Timeout(time.Minute)))
		},
		"Reschedule": func(ctx context.Context, f shutdownTarget) error {
			return f.s.Reschedule(ctx, f.pending, scheduler.In(time.Minute))
		},
		"RetrySteps": func(ctx context.Context, f shutdownTarget) error {
			return f.s.RetrySteps(ctx, f.finished, scheduler.NewRunID())
		},
		"Lock": func(ctx context.Context, f shutdownTarget) error {
			lock, err := f.s.Lock(ctx, "echo")
			if err == nil {
				lock.Unlock()
			}
			return err
		},
		"Events, following": func(ctx context.Context, f shutdownTarget) error {
			return errorIn(f.s.Events(ctx, scheduler.EventFilter{Follow: true}))
		},
		"Logs, following": func(ctx context.Context, f shutdownTarget) error {
			return errorIn(f.s.Logs(ctx, f.pending, scheduler.LogFilter{Follow: true}))
		},
		"Task.Enqueue": func(ctx context.Context, f shutdownTarget) error {
			return apitest.ErrOf(apitest.Echo.Enqueue(ctx, f.s, "", scheduler.WithID(scheduler.NewRunID()), scheduler.Unique("key")))
		},
		"Task.EnqueueMany": func(ctx context.Context, f shutdownTarget) error {
			return apitest.ErrOf(apitest.Echo.EnqueueMany(ctx, f.s, []string{"a", "b"}))
		},
		"Task.Find": func(ctx context.Context, f shutdownTarget) error {
			return apitest.ErrOf(apitest.Echo.Find(ctx, f.s, "key"))
		},
		"Future.Wait": func(ctx context.Context, f shutdownTarget) error {
			return apitest.ErrOf(apitest.Echo.Future(f.s, f.pending).Wait(ctx))
		},
		"Signal.Send": func(ctx context.Context, f shutdownTarget) error {
			return signal.Send(ctx, f.s, f.pending, 1)
		},
		"Signal.SendOrStart": func(ctx context.Context, f shutdownTarget) error {
			return apitest.ErrOf(signal.SendOrStart(ctx, f.s, start, 1))
		},
		"Update.Call": func(ctx context.Context, f shutdownTarget) error {
			return apitest.ErrOf(update.Call(ctx, f.s, f.pending, 1))
		},
		"Update.CallOrStart": func(ctx context.Context, f shutdownTarget) error {
			_, _, err := update.CallOrStart(ctx, f.s, start, 1)
			return err
		},
		"Stream.Read": func(ctx context.Context, f shutdownTarget) error {
			return errorIn(stream.Read(ctx, f.s, f.finished, 0))
		},
		"Stream.Follow": func(ctx context.Context, f shutdownTarget) error {
			return errorIn(stream.Follow(ctx, f.s, f.pending, 0))
		},
		"Watch": func(ctx context.Context, f shutdownTarget) error {
			return errorIn(scheduler.Watch[int](ctx, f.s, f.pending))
		},
		"Space.Put": func(ctx context.Context, f shutdownTarget) error {
			return apitest.ErrOf(records.Open[int](f.s, "echo").Put(ctx, "key", 1, 0))
		},
		"Space.Get": func(ctx context.Context, f shutdownTarget) error {
			return apitest.ErrOf(records.Open[int](f.s, "echo").Get(ctx, "key"))
		},
		"Space.Delete": func(ctx context.Context, f shutdownTarget) error {
			return records.Open[int](f.s, "echo").Delete(ctx, "key", 1)
		},
		"Space.All": func(ctx context.Context, f shutdownTarget) error {
			return errorIn(records.Open[int](f.s, "echo").All(ctx))
		},
	}

	for m := range reflect.TypeFor[*scheduler.Scheduler]().Methods() {
		params := slices.Collect(m.Type.Ins())
		needsNoRunningNode := slices.Contains([]string{"Start", "Run", "Shutdown", "Health", "Check"}, m.Name)
		if needsNoRunningNode || calls[m.Name] != nil || !slices.Contains(params, reflect.TypeFor[context.Context]()) {
			continue
		}
		call := func(ctx context.Context, f shutdownTarget, run scheduler.RunID) error {
			method := reflect.ValueOf(f.s).Method(m.Index)
			results := method.Call(f.arguments(ctx, method.Type(), run))
			return errorIn(results[len(results)-1].Interface())
		}
		calls[m.Name] = func(ctx context.Context, f shutdownTarget) error { return call(ctx, f, f.finished) }
		if slices.Contains(params, reflect.TypeFor[scheduler.RunID]()) {
			calls[m.Name+", pending run"] = func(ctx context.Context, f shutdownTarget) error { return call(ctx, f, f.pending) }
		}
	}
	return calls
}

// A call that races a shutdown has its usual outcome, or an error that callers retry.
func TestLongShutdown_RacingCallsReturnDocumentedErrors(t *testing.T) {
	for name, call := range shutdownCalls() {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newShutdownTarget(t)
				allowed := append(usualErrors(t, f, call), nil, scheduler.ErrClosed, scheduler.ErrNoLeader, scheduler.ErrOutcomeUnknown, scheduler.ErrOverloaded)

				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
				defer cancel()
				var callers sync.WaitGroup
				for range 4 {
					callers.Go(func() {
						for range 200 {
							err := call(ctx, f)
							if !slices.ContainsFunc(allowed, func(target error) bool { return errors.Is(err, target) }) {
								t.Errorf("during the shutdown: %v", err)
								return
							}
							runtime.Gosched()
						}
					})
				}
				runtime.Gosched()
				apitest.Shutdown(t, f.s)
				callers.Wait()
				apitest.NoError(t, ctx.Err())
				apitest.WantErr(t, "after the shutdown", call(ctx, f), scheduler.ErrClosed)
			})
		})
	}
}

// usualErrors returns the sentinels with which call fails when it is merely repeated.
func usualErrors(t *testing.T, f shutdownTarget, call shutdownCall) []error {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	var err error
	for range 3 {
		err = errors.Join(err, call(ctx, f))
	}
	if errors.Is(err, scheduler.ErrInvalid) {
		t.Errorf("add valid arguments to shutdownCalls: %v", err)
	}
	if errors.Is(err, scheduler.ErrNotFound) {
		return []error{scheduler.ErrConflict, scheduler.ErrNotFound}
	}
	return []error{scheduler.ErrConflict} // with a concurrent caller
}

// A hookCodec calls itself before it encodes, which is after an enqueue was admitted.
type hookCodec func()

func (c hookCodec) Encode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	c()
	return data, nil
}

func (hookCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	return data, nil
}

func TestShutdown_WithinEnqueueReturnsErrClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s *scheduler.Scheduler
		codec := hookCodec(func() { apitest.Shutdown(t, s) })
		s = apitest.Start(t, scheduler.WithCodec(codec), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		_, err := apitest.Echo.Enqueue(t.Context(), s, "text", scheduler.WithID(scheduler.NewRunID()), scheduler.Unique("key"))
		apitest.WantErr(t, "Enqueue", err, scheduler.ErrClosed)
		apitest.WantErr(t, "error of a closed store", store.ErrClosed, scheduler.ErrClosed)
	})
}
