package triggereval_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

const minute = int64(time.Minute)

// A fakeTrigger ticks every minute, calling its hook first.
type fakeTrigger struct {
	mu        sync.Mutex // guards the fields below
	hook      func()
	active    int // calls that have not returned
	maxActive int
}

func (m *fakeTrigger) Next(after time.Time) time.Time {
	m.mu.Lock()
	m.active++
	m.maxActive = max(m.maxActive, m.active)
	hook := m.hook
	m.mu.Unlock()
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.active--
	}()
	if hook != nil {
		hook()
	}
	return after.Truncate(time.Minute).Add(time.Minute)
}

func (m *fakeTrigger) set(hook func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hook = hook
}

// peak returns the maximum number of concurrent calls.
func (m *fakeTrigger) peak() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.maxActive
}

// A resultRecorder holds the latest result for each schedule.
type resultRecorder struct {
	mu      sync.Mutex // guards the fields below
	results map[string]dispatch.TriggerEvalResult
	errs    map[string]error
}

func (g *resultRecorder) of(id string) (dispatch.TriggerEvalResult, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.results[id], g.errs[id]
}

func (g *resultRecorder) len() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.errs)
}

// newEvaluator registers m as "fake" and routes other triggers to peer.
func newEvaluator(t *testing.T, m *fakeTrigger, peer func(ctx context.Context, node string, req *triggereval.Request) (*triggereval.Response, error)) (*triggereval.Evaluator, *resultRecorder) {
	t.Helper()
	got := &resultRecorder{results: make(map[string]dispatch.TriggerEvalResult), errs: make(map[string]error)}
	a := triggereval.New(triggereval.Config{
		Trigger: func(name string) triggereval.TriggerFactory {
			if name != "fake" {
				return nil
			}
			return func(json.RawMessage) (cron.Schedule, error) { return m, nil }
		},
		Calendars: new(trigger.CalendarCache),
		Peers: func() []string {
			if peer == nil {
				return nil
			}
			return []string{"peer"}
		},
		CallPeer: peer,
		OnResult: func(q *dispatch.TriggerEvalRequest, result dispatch.TriggerEvalResult, err error) {
			got.mu.Lock()
			defer got.mu.Unlock()
			got.results[q.Schedule.ID], got.errs[q.Schedule.ID] = result, err
		},
	})
	a.Start(t.Context())
	t.Cleanup(a.Close)
	return a, got
}

// nextTickQuery requests the first tick after noon, excluding the given minutes.
func nextTickQuery(id, name string, except ...int64) *dispatch.TriggerEvalRequest {
	sc := &store.Schedule{ID: id, Number: 7, Version: 1, Trigger: store.Trigger{Kind: store.TriggerCustom, Name: name}}
	for _, at := range except {
		sc.Trigger.Except = append(sc.Trigger.Except, store.Exclusion{Spans: []store.Span{{From: at * minute, To: at*minute + 1}}})
	}
	return &dispatch.TriggerEvalRequest{Kind: dispatch.QueryNext, Now: 720 * minute, Schedule: sc}
}

func TestEvaluator_Begin(t *testing.T) {
	t.Run("changed calendar causes a new call", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			m := &fakeTrigger{hook: func() { time.Sleep(1500 * time.Millisecond) }}
			a, got := newEvaluator(t, m, nil)
			a.Begin(nextTickQuery("s", "fake"))
			time.Sleep(time.Second)
			a.Begin(nextTickQuery("s", "fake", 721))
			time.Sleep(time.Minute)
			if a, err := got.of("s"); a.Next != 722*minute || m.peak() != 1 {
				t.Errorf("next: noon + %v, %v, %d calls at a time; want noon + 2m and 1", time.Duration(a.Next-720*minute), err, m.peak())
			}
		})
	})
	t.Run("late result is cached for a retry", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			m := &fakeTrigger{hook: func() { time.Sleep(8 * time.Second) }}
			a, got := newEvaluator(t, m, nil)
			for _, id := range []string{"a", "b"} {
				a.Begin(nextTickQuery(id, "fake"))
			}
			time.Sleep(9 * time.Second)
			if _, err := got.of("a"); !errors.Is(err, dispatch.ErrSlow) || a.Calls() != 2 {
				t.Errorf("%v, %d calls; want %v and 2", err, a.Calls(), dispatch.ErrSlow)
			}
			m.set(func() { t.Error("called again") })
			a.Begin(nextTickQuery("a", "fake"))
			synctest.Wait()
			if result, err := got.of("a"); err != nil || result.Next != 721*minute {
				t.Errorf("retry = %+v, %v, want the cached result", result, err)
			}
			time.Sleep(time.Minute)
			if n := a.Calls(); n != 0 {
				t.Errorf("cached results = %d, want 0", n)
			}
		})
	})
	t.Run("panic stack appears only in logs", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			a, got := newEvaluator(t, &fakeTrigger{hook: func() { panic("on fire") }}, nil)
			a.Begin(nextTickQuery("s", "fake"))
			synctest.Wait()
			_, err := got.of("s")
			if v, ok := err.(slog.LogValuer); !ok || err.Error() != "panic: on fire" || !strings.Contains(v.LogValue().String(), "evaluator_test.go") {
				t.Errorf("%v", err)
			}
		})
	})
	t.Run("limits concurrent peer requests", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			inFlight, peak := 0, 0
			a, got := newEvaluator(t, new(fakeTrigger), func(ctx context.Context, _ string, _ *triggereval.Request) (*triggereval.Response, error) {
				mu.Lock()
				inFlight++
				peak = max(peak, inFlight)
				mu.Unlock()
				<-ctx.Done()
				mu.Lock()
				defer mu.Unlock()
				inFlight--
				return nil, ctx.Err()
			})
			const n = 3 * triggereval.MaxWorkers
			for i := range n {
				a.Begin(nextTickQuery(fmt.Sprint(i), "elsewhere"))
			}
			a.Begin(nextTickQuery("near", "fake"))
			synctest.Wait()
			if result, _ := got.of("near"); result.Next == 0 {
				t.Error("local trigger was blocked by remote ones")
			}
			time.Sleep(3 * triggereval.Timeout)
			synctest.Wait()
			if got.len() != n+1 || peak != triggereval.MaxWorkers {
				t.Errorf("failures = %d, peak concurrency = %d; want %d and %d", got.len()-1, peak, n, triggereval.MaxWorkers)
			}
		})
	})
}

func TestEvaluator_First(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := new(fakeTrigger)
		var replier *triggereval.Evaluator
		a, _ := newEvaluator(t, m, func(_ context.Context, _ string, req *triggereval.Request) (*triggereval.Response, error) {
			if replier == nil {
				return nil, errors.New("no route")
			}
			q := *req
			return replier.Handle(&q), nil
		})
		first := func(name string) error {
			_, err := a.First(t.Context(), nextTickQuery("s", name), triggereval.Timeout)
			return err
		}
		want := func(what string, err, is error) {
			t.Helper()
			if !errors.Is(err, is) {
				t.Errorf("%s: got %v, want %v", what, err, is)
			}
		}
		want("a peer that cannot be reached", first("elsewhere"), triggereval.ErrUnavailable)
		replier, _ = newEvaluator(t, m, nil)
		want("unregistered trigger", first("elsewhere"), triggereval.ErrMissing)
		m.set(func() { panic("on fire") })
		_, err := a.First(t.Context(), nextTickQuery("s", "fake"), triggereval.Timeout)
		want("a panic", err, triggereval.ErrUnavailable)
		p, ok := errors.AsType[*worker.PanicError](err)
		if !ok || p.Value != "on fire" || !strings.Contains(string(p.Stack), "fakeTrigger") || strings.Contains(err.Error(), "goroutine") {
			t.Errorf("a panic: %v", err)
		}
		m.set(runtime.Goexit)
		if err = first("fake"); err == nil || !strings.Contains(err.Error(), "trigger called runtime.Goexit") {
			t.Errorf("Goexit: %v", err)
		}
		m.set(func() { time.Sleep(time.Hour) })
		want("hung trigger", first("fake"), triggereval.ErrUnavailable)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		_, err = a.First(ctx, nextTickQuery("other", "fake"), triggereval.Timeout)
		want("a call that is canceled", err, context.Canceled)
		time.Sleep(2 * time.Hour)
	})
}

func TestEvaluator_PropagatesPeerResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := new(fakeTrigger)
		has, _ := newEvaluator(t, m, nil)
		rename := func(req *triggereval.Request) *triggereval.Request {
			sc := new(store.Schedule)
			if _, err := sc.UnmarshalMsg(req.Schedule); err != nil {
				t.Error(err)
			}
			sc.Trigger.Name = "fake" // its name on the peer
			q := *req
			q.Schedule, _ = sc.MarshalMsg(nil)
			return &q
		}
		a, _ := newEvaluator(t, m, func(_ context.Context, _ string, req *triggereval.Request) (*triggereval.Response, error) {
			return has.Handle(rename(req)), nil
		})
		next, err := a.First(t.Context(), nextTickQuery("s", "there", 721), triggereval.Timeout)
		if err != nil || next != 722*minute {
			t.Errorf("First = %v, %v, want noon + 2m", next, err)
		}
		m.set(func() { panic("on fire") })
		_, err = a.First(t.Context(), nextTickQuery("s", "there"), triggereval.Timeout)
		p, ok := errors.AsType[*worker.PanicError](err)
		if !ok || p.Value != "on fire" || len(p.Stack) == 0 || !errors.Is(err, triggereval.ErrUnavailable) || !strings.Contains(err.Error(), `node "peer": panic: on fire`) {
			t.Errorf("a panic: %v", err)
		}
		m.set(func() { time.Sleep(time.Hour) })
		if _, err = a.First(t.Context(), nextTickQuery("s", "there"), triggereval.Timeout); !errors.Is(err, dispatch.ErrSlow) || !errors.Is(err, triggereval.ErrUnavailable) {
			t.Errorf("hung trigger: %v", err)
		}
		time.Sleep(2 * time.Hour)
	})
}

func TestPreview(t *testing.T) {
	t.Run("hung triggers cost bounded goroutines and time", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			release := make(chan struct{})
			m := &fakeTrigger{hook: func() { <-release }}
			a, _ := newEvaluator(t, m, nil)
			const schedules = 20
			var queries sync.WaitGroup
			began := time.Now()
			for range 10 {
				queries.Go(func() {
					q := a.Preview(t.Context())
					for i := range schedules {
						s, err := q.Build(fmt.Sprint(i), "fake", nil)
						if err != nil {
							continue // blocked by another preview's call
						}
						if at := s.Next(time.Unix(0, 0)); !at.IsZero() || !errors.Is(s.(interface{ Err() error }).Err(), triggereval.ErrUnavailable) {
							t.Errorf("schedule %d: %v, %v", i, at, s)
						}
					}
				})
			}
			queries.Wait()
			if took := time.Since(began); m.peak() > schedules || took > 2*triggereval.Timeout+schedules*10*time.Millisecond {
				t.Errorf("%d calls hang, and the queries took %v", m.peak(), took)
			}
			close(release)
		})
	})
	t.Run("stops when the context is done", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			m := &fakeTrigger{hook: func() { time.Sleep(time.Second) }}
			a, _ := newEvaluator(t, m, nil)
			ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
			defer cancel()
			s, err := a.Preview(ctx).Build("s", "fake", nil)
			if err != nil {
				t.Fatal(err)
			}
			got := slices.Collect(cron.All(s, time.Unix(0, 0)))
			if err := s.(interface{ Err() error }).Err(); len(got) != 2 || !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, triggereval.ErrUnavailable) {
				t.Errorf("got %v, %v; want two ticks and DeadlineExceeded", got, err)
			}
			time.Sleep(time.Minute)
		})
	})
	t.Run("before Start", func(t *testing.T) {
		a := triggereval.New(triggereval.Config{Trigger: func(string) triggereval.TriggerFactory {
			return func(json.RawMessage) (cron.Schedule, error) { panic("no") }
		}})
		if _, err := a.Preview(t.Context()).Build("s", "any", nil); !errors.Is(err, triggereval.ErrUnavailable) {
			t.Errorf("Build of a panicking trigger = %v, want ErrUnavailable", err)
		}
		a.Close()
	})
}
