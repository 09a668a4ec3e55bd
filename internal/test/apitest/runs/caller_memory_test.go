package runs_test

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/records"
	"github.com/escapement-go/scheduler/store"
)

// wantDetached overwrites the arguments of a call. Nothing may refer to them any longer,
// and the leader's state must equal that of the followers, which decoded the log.
func wantDetached(w *apitest.SimCluster, l *apitest.Lender, call string) {
	w.T.Helper()
	l.Overwrite()
	time.Sleep(1234 * time.Millisecond)
	synctest.Wait()

	apitest.WantLines(w.T, call+": retained arguments", l.Retained())
	for range 100 {
		indexes, digests := make(map[uint64]bool), make(map[uint64]bool)
		for _, s := range w.Nodes {
			apitest.Root.Node(s).Replica.View(func(st *store.State) { indexes[st.Meta().Index], digests[st.Digest()] = true, true })
		}
		if len(indexes) == 1 {
			apitest.WantEqual(w.T, call+": distinct states", len(digests), 1)
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	w.T.Fatalf("%s: the nodes never reached the same log index", call)
}

func lentOptions(l *apitest.Lender, more ...scheduler.RunOption) []scheduler.RunOption {
	return append(more, scheduler.InQueue(l.Text("ordered")), scheduler.ForTenant(l.Text("acme")), scheduler.Key(l.Text("account")),
		scheduler.Meta(l.Text("user"), l.Text("ann")), scheduler.Requires(l.Text("zone"), l.Text("eu")), scheduler.Uses(l.Text("gpu"), 1))
}

func TestLongCalls_KeepNothingOfTheCaller(t *testing.T) {
	options := func(string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithQueue("ordered", scheduler.Queue{Ordered: true})}
	}
	for _, via := range []string{"leader", "follower", "remote client"} {
		t.Run(via, func(t *testing.T) {
			apitest.RunSimCluster(t, options, func(w *apitest.SimCluster) {
				t, ctx, l := w.T, w.T.Context(), new(apitest.Lender)
				s := w.Nodes[w.Leader()]
				if via == "follower" {
					s = w.Nodes[w.Followers()[0]]
				}
				var c scheduler.Client = s
				if via == "remote client" {
					c, _ = remotetest.NewClient(t, s)
				}
				later := scheduler.In(time.Hour)
				task := scheduler.NewTask[string, string]("echo", later)
				run := apitest.Enqueue(t, s, task, "").ID()
				signal := func() scheduler.Signal[json.RawMessage] {
					return scheduler.NewSignal[json.RawMessage](l.Text("paid")).WithKey(l.Text("payment"))
				}

				for name, call := range map[string]func() error{
					"all options": func() error {
						return apitest.ErrOf(task.Enqueue(ctx, c, l.Text("input"), lentOptions(l, scheduler.Unique(l.Text("order")))...))
					},
					"batch": func() error {
						return apitest.ErrOf(task.EnqueueMany(ctx, c, []string{"a", "b"}, scheduler.Key(l.Text("key"))))
					},
					"debounce": func() error {
						return apitest.ErrOf(apitest.Echo.Enqueue(ctx, c, "", scheduler.ForTenant(l.Text(via)), scheduler.Debounce(l.Text("document"), time.Hour)))
					},
					"author": func() error {
						by := scheduler.By(ctx, l.Text("bob"), l.Text("by request"))
						return apitest.ErrOf(scheduler.NewJob[json.RawMessage](l.Text("echo")).Enqueue(by, c, l.Bytes(`"raw"`), later))
					},
					"signal":       func() error { return c.Signal(ctx, run, l.Text("shipped"), l.Bytes("12")) },
					"typed signal": func() error { return signal().Send(ctx, c, run, l.Bytes("34")) },
					"signal or start": func() error {
						return apitest.ErrOf(signal().SendOrStart(ctx, c, task.With("", lentOptions(l, scheduler.Unique(l.Text("cart")))...), l.Bytes("56")))
					},
					"reschedule": func() error { return task.Future(c, run).Reschedule(ctx, scheduler.InQueue(l.Text("slow"))) },
					"schedule": func() error {
						when := scheduler.Cron(l.Text("H 9 * * *"), scheduler.Zone(l.Text("Asia/Thimphu")), scheduler.HashKey(l.Text("hash")),
							scheduler.Except(scheduler.Days(l.Text("2000-02-01")), scheduler.BlackoutWindow(l.Text("0 1 * * *"), time.Hour)))
						return s.Schedule(ctx, l.Text("digest"), when, apitest.Echo.With("", lentOptions(l)...))
					},
					"schedule client": func() error {
						return scheduler.SchedulesOf(s).Set(ctx, l.Text("report"), scheduler.AfterAll(l.Text("digest")), apitest.Echo.With("", lentOptions(l)...))
					},
					"definition": func() error {
						return s.DefineSchedule(ctx, l.Text("defined"), 0, l.Bytes(`{"cron":"0 9 * * *","task":"echo","input":"x"}`))
					},
					"record": func() error {
						return apitest.ErrOf(records.Open[string](s, l.Text("notes")).Put(ctx, l.Text("first"), "", 0))
					},
				} {
					apitest.WantErr(t, name, call(), nil)
					wantDetached(w, l, name)
				}
			})
		})
	}
}

// Each method that takes a name is called with that of an existing task, queue, tenant and
// schedule, so a new method is covered too.
func TestLongMethods_KeepNoName(t *testing.T) {
	options := func(string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
	}
	apitest.RunSimCluster(t, options, func(w *apitest.SimCluster) {
		t, s, l := w.T, w.Nodes[w.Leader()], new(apitest.Lender)
		succeeded := 0
		for method, call := range reflect.ValueOf(s).Methods() {
			params := slices.Collect(call.Type().Ins())
			if call.Type().IsVariadic() {
				params = params[:len(params)-1]
			}
			if !slices.Contains(params, reflect.TypeFor[string]()) {
				continue
			}
			ctx := w.Timeout(time.Minute)
			apitest.NoError(t, errors.Join(s.SetQueue(ctx, "echo", scheduler.Queue{Limit: 9}), s.SetTenant(ctx, "echo", scheduler.Tenant{Limit: 9}),
				s.Schedule(ctx, "echo", scheduler.Every(time.Hour), apitest.Echo.With(""))))

			unlock := func() {}
			for _, result := range callWithLentName(ctx, call, params, l) {
				if lock, ok := reflect.TypeAssert[*scheduler.Lock](result); ok {
					unlock = lock.Unlock
				}
				if result.Type() == reflect.TypeFor[error]() && result.IsNil() {
					succeeded++
				}
			}
			wantDetached(w, l, method.Name)
			unlock()
		}
		if succeeded < 15 {
			t.Errorf("%d calls succeeded, want at least 15", succeeded)
		}
	})
}

func callWithLentName(ctx context.Context, call reflect.Value, params []reflect.Type, l *apitest.Lender) []reflect.Value {
	args := make([]reflect.Value, len(params))
	for i, param := range params {
		switch param {
		case reflect.TypeFor[context.Context]():
			args[i] = reflect.ValueOf(ctx)
		case reflect.TypeFor[string]():
			args[i] = reflect.ValueOf(l.Text("echo"))
		case reflect.TypeFor[func(*scheduler.Tenant) error]():
			args[i] = reflect.ValueOf(func(t *scheduler.Tenant) error { t.Limit++; return nil })
		default:
			args[i] = reflect.Zero(param)
		}
	}
	return call.Call(args)
}

// Steps and stream items are buffered, so they must be copied before they reach a command.
func TestLongHandlerCalls_KeepNothingOfTheCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := new(apitest.Lender)
		stepOptions := func() (opts []scheduler.StepOption) {
			for _, o := range lentOptions(l) {
				opts = append(opts, o)
			}
			return opts
		}
		flow := scheduler.NewTask[int, json.RawMessage]("flow", apitest.ExactBackoff(time.Second, 1))
		s := apitest.Start(t, scheduler.WithLabel("zone", "eu"), scheduler.WithResource("gpu", 1), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithHandler(flow, func(ctx context.Context, _ int) (json.RawMessage, error) {
				var step scheduler.Future[string]
				for i, call := range []func() error{
					func() error { return apitest.ErrOf(scheduler.Version(ctx, l.Text("change"), 1)) },
					func() error {
						step = apitest.Echo.Step(ctx, l.Text("task step"), l.Text("input"), stepOptions()...)
						return nil
					},
					func() error { return apitest.ErrOf(scheduler.WaitAny(ctx, l.Text("race"), step)) },
					func() error { return apitest.ErrOf(scheduler.Now(ctx, l.Text("inline step"))) },
					func() error { return scheduler.Sleep(ctx, l.Text("timer"), time.Millisecond) },
					func() error {
						scheduler.NewSignal[int](l.Text("signal")).Next(ctx, append(stepOptions(), scheduler.ExpireAfter(time.Millisecond))...)
						return nil
					},
					func() error { return scheduler.NewStream[json.RawMessage](l.Text("stream")).Append(ctx, l.Bytes("1")) },
					func() error { return scheduler.Publish(ctx, json.RawMessage(l.Bytes("2"))) },
					func() error { return scheduler.Current(ctx).Checkpoint(json.RawMessage(l.Bytes("3"))) },
					func() error { scheduler.Current(ctx).Progress(0.5, l.Text("note")); return nil },
					func() error { return apitest.ErrOf(scheduler.Current(ctx).Output().Write(l.Bytes("output"))) },
				} {
					err := call()
					l.Overwrite()
					if retained := l.Retained(); err != nil || len(retained) > 0 {
						t.Errorf("call %d returned %v and retained %q", i, err, retained)
					}
				}
				return l.Bytes(`"result"`), nil
			}))

		f := apitest.Enqueue(t, s, flow, 0)
		apitest.Wait(t, f)
		l.Overwrite()
		apitest.WantEqual(t, "result", string(apitest.Get(t, s, f.ID()).Result), `"result"`)
	})
}

func TestLogger_QueuedRecordsKeepNothingOfTheCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines apitest.LineRecorder
		s := apitest.Start(t, scheduler.WithLogger(slog.New(apitest.LogHandler(func(r slog.Record) {
			time.Sleep(time.Millisecond)
			r.Attrs(func(a slog.Attr) bool { lines.Add("%v", a); return true })
		}))))

		var l apitest.Lender
		apitest.Root.Node(s).Logger().Warn("test", "schedule", l.Text("digest"))
		l.Overwrite()
		time.Sleep(time.Second)
		if got := strings.Join(lines.Take(), " "); !strings.Contains(got, "schedule=digest") {
			t.Errorf("logged %s, want schedule=digest", got)
		}
	})
}

// One op is a batch of 100 runs, which stay pending.
func BenchmarkEnqueueMany(b *testing.B) {
	type order struct {
		ID    int
		Buyer string
	}
	task := scheduler.NewJob[order]("order", scheduler.In(time.Hour))
	for name, opts := range map[string][]scheduler.RunOption{"plain": nil, "key and meta": {scheduler.Key("account"), scheduler.Meta("user", "ann")}} {
		b.Run(name, func(b *testing.B) {
			s, err := scheduler.New(apitest.Quiet, scheduler.WithTasks("order"))
			if err == nil {
				err = s.Start(b.Context())
			}
			if err != nil {
				b.Fatal(err)
			}
			defer s.Shutdown(b.Context())

			inputs := slices.Repeat([]order{{1234567, "ann@example.com"}}, 100)
			b.ReportAllocs()
			for b.Loop() {
				if _, err := task.EnqueueMany(b.Context(), s, inputs, opts...); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
