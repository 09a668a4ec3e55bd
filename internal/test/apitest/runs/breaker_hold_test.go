package runs_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/store"
)

var (
	callPartner  = scheduler.NewJob[string]("call-partner", scheduler.InQueue("partner"))
	onRetryAfter = scheduler.Breaker{OnRetryAfter: true}
	errRefused   = errors.New("too many requests")

	// holdingQueues have a hold of each scope, for runs with the same key.
	holdingQueues = map[string]scheduler.Queue{
		"breaker":     {Limit: 1, Breaker: onRetryAfter},
		"key_breaker": {KeyLimit: 1, KeyBreaker: onRetryAfter},
	}
)

// A partnerAPI serves the calls of callPartner. A success takes 200 ms, and an error 50 ms.
type partnerAPI struct {
	began  time.Time
	varies bool // a success takes between 100 and 300 ms

	mu        sync.Mutex
	answer    func(input string, now time.Duration) error
	errors    int
	succeeded map[string][]time.Duration // by input
}

func newPartnerAPI(answer func(input string, now time.Duration) error) *partnerAPI {
	return &partnerAPI{began: time.Now(), answer: answer, succeeded: make(map[string][]time.Duration)}
}

// refusingUntil announces the time that is left.
func refusingUntil(end time.Duration) func(string, time.Duration) error {
	return func(_ string, now time.Duration) error {
		if now < end {
			return scheduler.RetryAfter(errRefused, end-now)
		}
		return nil
	}
}

// refusingInput always refuses one input.
func refusingInput(refused string) func(string, time.Duration) error {
	return func(input string, _ time.Duration) error {
		if input == refused {
			return scheduler.RetryAfter(errRefused, time.Minute)
		}
		return nil
	}
}

func (p *partnerAPI) handle(_ context.Context, input string) error {
	p.mu.Lock()
	now := time.Since(p.began)
	err := p.answer(input, now)
	took := 200 * time.Millisecond
	if p.varies {
		took = time.Duration(100+len(p.succeeded[input])*77%200) * time.Millisecond
	}
	if err != nil {
		p.errors++
		took = 50 * time.Millisecond
	} else {
		p.succeeded[input] = append(p.succeeded[input], now+took)
	}
	p.mu.Unlock()

	time.Sleep(took)
	return err
}

func (p *partnerAPI) options(q scheduler.Queue) []scheduler.Option {
	return []scheduler.Option{scheduler.WithConcurrency(32), scheduler.WithQueue("partner", q), scheduler.WithFunc(callPartner, p.handle)}
}

func (p *partnerAPI) start(t *testing.T, q scheduler.Queue) *scheduler.Scheduler {
	t.Helper()
	return apitest.Start(t, p.options(q)...)
}

func (p *partnerAPI) wasted() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.errors
}

func (p *partnerAPI) successes(input string) []time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.succeeded[input])
}

// longestWait returns the longest time from due to success of n runs from enqueueCalls.
func (p *partnerAPI) longestWait(t *testing.T, input string, n int, every time.Duration) (longest time.Duration) {
	t.Helper()
	ends := p.successes(input)
	apitest.WantEqual(t, "successes", len(ends), n)
	for i, end := range ends {
		longest = max(longest, end-time.Duration(i)*every)
	}
	return longest
}

// enqueueCalls makes n runs due at intervals.
func enqueueCalls(t *testing.T, s *scheduler.Scheduler, input string, n int, every time.Duration, opts ...scheduler.RunOption) {
	t.Helper()
	calls := make([]scheduler.Call, n)
	for i := range calls {
		calls[i] = callPartner.With(input, append([]scheduler.RunOption{scheduler.In(time.Duration(i) * every)}, opts...)...)
	}
	apitest.NoError(t, apitest.ErrOf(s.EnqueueMany(t.Context(), calls)))
}

func problemKinds(t *testing.T, s *scheduler.Scheduler) (kinds []string) {
	t.Helper()
	for _, p := range s.Health(t.Context()).Problems {
		kinds = append(kinds, p.Kind)
	}
	return kinds
}

func failedCalls(t *testing.T, s *scheduler.Scheduler) (n int) {
	t.Helper()
	counts, err := s.Count(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}})
	apitest.NoError(t, err)
	for _, c := range counts {
		n += c.N
	}
	return n
}

// Others leave 20, 60 and 100 calls of each minute's quota in turn.
func TestLongHold_WastesFewCallsUnderSharedQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		used := make(map[time.Duration]int)
		api := newPartnerAPI(func(_ string, now time.Duration) error {
			minute := now / time.Minute
			used[minute]++
			if used[minute] > 20+int(minute%3)*40 {
				return scheduler.RetryAfter(errRefused, time.Minute-now%time.Minute)
			}
			return nil
		})
		api.varies = true
		s := api.start(t, scheduler.Queue{Limit: 4, Breaker: onRetryAfter})
		enqueueCalls(t, s, "order", 1800, 0)
		for range 30 {
			time.Sleep(time.Minute)
			apitest.WantLines(t, "health", problemKinds(t, s))
		}

		apitest.WantEqual(t, "successes", len(api.successes("order")), 1800)
		t.Logf("wasted calls: %d", api.wasted())
		if limit := 2 * 29; api.wasted() > limit { // one refusal starts each of 29 holds, and another may be in flight
			t.Errorf("got %d wasted calls, want at most %d", api.wasted(), limit)
		}
	})
}

func TestLongBreaker_RecoversSoonAfterOutage(t *testing.T) {
	const outage, backlog = 12 * time.Minute, 720
	for name, c := range map[string]struct {
		breaker scheduler.Breaker
		err     error
		within  time.Duration
	}{
		"OnRetryAfter": {onRetryAfter, scheduler.RetryAfter(errRefused, 30*time.Second), 9 * time.Second},
		"MaxPause":     {scheduler.Breaker{MaxPause: 30 * time.Second}, errRefused, 40 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				api := newPartnerAPI(func(_ string, now time.Duration) error {
					if now < outage {
						return c.err
					}
					return nil
				})
				s := api.start(t, scheduler.Queue{Limit: 20, Breaker: c.breaker})
				enqueueCalls(t, s, "order", backlog, time.Second)
				time.Sleep(outage - time.Second)
				if kinds := problemKinds(t, s); !slices.Contains(kinds, "breaker_tripped") {
					t.Errorf("health during the outage = %q, want breaker_tripped", kinds)
				}

				time.Sleep(c.within + time.Second)
				ends := api.successes("order")
				apitest.WantEqual(t, "successes", len(ends), backlog)
				t.Logf("recovery: %v; wasted calls: %d", slices.Max(ends)-outage, api.wasted())
			})
		})
	}
}

func TestLongHold_IgnoresOtherErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answers := map[string]error{"invalid": scheduler.Permanent(errRefused), "flaky": errRefused, "eager": scheduler.RetryAfter(errRefused, 0)}
		api := newPartnerAPI(func(input string, _ time.Duration) error { return answers[input] })
		s := api.start(t, scheduler.Queue{Limit: 20, Breaker: onRetryAfter})
		enqueueCalls(t, s, "invalid", 200, 0)
		enqueueCalls(t, s, "flaky", 1, 0, apitest.ExactBackoff(time.Second, 3))
		enqueueCalls(t, s, "eager", 1, 0, apitest.ExactBackoff(time.Second, 3))
		enqueueCalls(t, s, "order", 12, 5*time.Second)
		time.Sleep(time.Minute)

		wait := api.longestWait(t, "order", 12, 5*time.Second) - 200*time.Millisecond
		t.Logf("longest wait: %v", wait)
		if wait > 500*time.Millisecond {
			t.Errorf("good runs waited for %v, want at most 500ms", wait)
		}
		apitest.WantEqual(t, "failed runs", failedCalls(t, s), 202)
	})
}

func TestHold_IsExplainedAndUsesOneAttempt(t *testing.T) {
	for gate, q := range holdingQueues {
		t.Run(gate, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				api := newPartnerAPI(func(_ string, now time.Duration) error {
					if now < 5*time.Minute {
						return scheduler.RetryAfter(errRefused, time.Minute)
					}
					return nil
				})
				s := api.start(t, q)
				run := apitest.Enqueue(t, s, callPartner, "order", scheduler.Key("shop"), apitest.ExactBackoff(time.Second, 2))
				time.Sleep(time.Second)

				e, err := s.Explain(t.Context(), run.ID())
				apitest.NoError(t, err)
				apitest.WantEqual(t, "gate", apitest.ClosedGate(e).Name, gate)
				apitest.WantEqual(t, "end", apitest.ClosedGate(e).Until, api.began.Add(time.Minute+50*time.Millisecond))
				if !strings.Contains(e.Reason, "on hold") {
					t.Errorf("reason = %q, want a hold", e.Reason)
				}

				apitest.Wait(t, run)
				got := apitest.Get(t, s, run.ID())
				apitest.WantEqual(t, "attempts and failures", []int{got.Attempt, got.Failures}, []int{6, 1})
			})
		})
	}
}

func TestHold_OfKeyLeavesOtherKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := newPartnerAPI(refusingInput("refused"))
		s := api.start(t, scheduler.Queue{Breaker: onRetryAfter, KeyBreaker: onRetryAfter})
		enqueueCalls(t, s, "refused", 1, 0, scheduler.Key("a"))
		time.Sleep(time.Second)
		enqueueCalls(t, s, "same", 1, 0, scheduler.Key("a"))
		enqueueCalls(t, s, "other", 1, 0, scheduler.Key("b"))
		enqueueCalls(t, s, "other", 1, 0)
		time.Sleep(time.Second)
		apitest.WantEqual(t, "successes", []int{len(api.successes("same")), len(api.successes("other"))}, []int{0, 2})

		apitest.NoError(t, s.ResumeQueue(t.Context(), "partner"))
		time.Sleep(time.Second)
		apitest.WantEqual(t, "successes after ResumeQueue", len(api.successes("same")), 1)
	})
}

func TestLongHold_RefusedRunDoesNotHoldUpOthers(t *testing.T) {
	for name, opts := range map[string][]scheduler.RunOption{
		"retry":     nil,
		"critical":  {scheduler.Priority(scheduler.Critical)},
		"tenant":    {scheduler.ForTenant("idle")},
		"unlimited": {scheduler.Retry(scheduler.Backoff{Attempts: scheduler.Unlimited})},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const n, every = 120, 5 * time.Second
				api := newPartnerAPI(refusingInput("too large"))
				s := api.start(t, scheduler.Queue{Limit: 4, Breaker: onRetryAfter})
				refused := apitest.Enqueue(t, s, callPartner, "too large", opts...)
				enqueueCalls(t, s, "order", n, every)
				time.Sleep(20 * time.Minute)

				if wait := api.longestWait(t, "order", n, every); wait > 185*time.Second {
					t.Errorf("others waited for %v, want at most three delays", wait)
				}
				if last := api.successes("order")[n-1]; last > n*every {
					t.Errorf("the last run succeeded after %v, want no more holds by then", last)
				}
				apitest.WantLines(t, "health", problemKinds(t, s), "task_failing")

				time.Sleep(20 * time.Minute)
				apitest.WantEqual(t, "failed", apitest.Get(t, s, refused.ID()).State == scheduler.Failed, name != "unlimited")
			})
		})
	}
}

func TestLongHold_IsReportedOnlyIfOverdue(t *testing.T) {
	problems := map[string]string{"breaker": "breaker_tripped", "key_breaker": "key_breakers_tripped"}
	for gate, q := range holdingQueues {
		t.Run(gate+"/daily quota", func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				api := newPartnerAPI(refusingUntil(5 * time.Hour))
				s := api.start(t, q)
				enqueueCalls(t, s, "order", 3, 0, scheduler.Key("shop"))
				for range 11 {
					time.Sleep(30 * time.Minute)
					apitest.WantLines(t, "health", problemKinds(t, s))
				}
				apitest.WantEqual(t, "calls", []int{api.wasted(), len(api.successes("order"))}, []int{3, 3})
			})
		})
		t.Run(gate+"/always refused", func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newPartnerAPI(refusingInput("too large")).start(t, q)
				enqueueCalls(t, s, "too large", 1, 0, scheduler.Key("shop"))
				time.Sleep(13 * time.Minute)
				apitest.WantLines(t, "health", problemKinds(t, s), problems[gate])

				apitest.Wait(t, apitest.Enqueue(t, s, callPartner, "order", scheduler.Key("shop")))
				apitest.WantLines(t, "health after a success", problemKinds(t, s))
			})
		})
	}
}

// Yesterday's hold never ended, because its only probe failed for another reason.
func TestLongHold_StartsAgainAfterIdleTime(t *testing.T) {
	for gate, q := range holdingQueues {
		t.Run(gate, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const later, delay = 3 * time.Hour, 5 * time.Minute
				api := newPartnerAPI(func(input string, now time.Duration) error {
					switch {
					case now%later < delay:
						return scheduler.RetryAfter(errRefused, delay-now%later)
					case input == "invalid":
						return scheduler.Permanent(errRefused)
					}
					return nil
				})
				s := api.start(t, q)
				enqueueCalls(t, s, "invalid", 1, 0, scheduler.Key("shop"))
				time.Sleep(later)

				enqueueCalls(t, s, "order", 2, 0, scheduler.Key("shop"))
				time.Sleep(delay - time.Minute)
				apitest.WantLines(t, "health", problemKinds(t, s))
				time.Sleep(2 * time.Minute)
				apitest.WantEqual(t, "calls", []int{api.wasted(), len(api.successes("order"))}, []int{3, 2})
			})
		})
	}
}

func TestHold_EndsWhenRefusedWorkflowGoesOn(t *testing.T) {
	for name, c := range map[string]struct {
		refusedFor time.Duration
		held       bool
	}{
		"accepted":      {30 * time.Second, false},
		"still refused": {time.Hour, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				s := apitest.Start(t, scheduler.WithQueue("partner", scheduler.Queue{Limit: 4, Breaker: onRetryAfter}),
					scheduler.WithFunc(callPartner, func(ctx context.Context, input string) error {
						if input == "calls" && time.Since(began) < c.refusedFor {
							return scheduler.RetryAfter(errRefused, time.Minute)
						}
						return scheduler.Sleep(ctx, "cool off", 24*time.Hour)
					}))
				run := apitest.Enqueue(t, s, callPartner, "calls")
				time.Sleep(time.Second)
				apitest.Enqueue(t, s, callPartner, "only waits")
				time.Sleep(5 * time.Minute)

				stats, err := s.Stats(t.Context())
				apitest.NoError(t, err)
				held := slices.ContainsFunc(stats.Queues, func(q scheduler.QueueStats) bool { return q.Closed })
				apitest.WantEqual(t, "held", held, c.held)
				if c.held {
					apitest.WantEqual(t, "failures", apitest.Get(t, s, run.ID()).Failures, 1)
				}
			})
		})
	}
}

func TestLongHold_PrefersRepeatableProbe(t *testing.T) {
	for gate, q := range holdingQueues {
		t.Run(gate+"/outage", func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				api := newPartnerAPI(func(_ string, now time.Duration) error {
					if now < 12*time.Minute {
						return scheduler.RetryAfter(errRefused, 30*time.Second)
					}
					return nil
				})
				s := api.start(t, q)
				enqueueCalls(t, s, "query", 1, 0, scheduler.Key("shop"))
				time.Sleep(time.Second)
				enqueueCalls(t, s, "payment", 30, 0, scheduler.Key("shop"), scheduler.AtMostOnce(), scheduler.Priority(scheduler.High))
				time.Sleep(13 * time.Minute)
				apitest.WantEqual(t, "payments", len(api.successes("payment")), 30)
			})
		})
		t.Run(gate+"/always refused", func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				api := newPartnerAPI(refusingInput("too large"))
				s := api.start(t, q)
				enqueueCalls(t, s, "too large", 1, 0, scheduler.Key("shop"))
				time.Sleep(time.Second)
				enqueueCalls(t, s, "payment", 30, 0, scheduler.Key("shop"), scheduler.AtMostOnce())
				time.Sleep(17 * time.Minute)
				apitest.WantEqual(t, "payments", len(api.successes("payment")), 30)
			})
		})
	}
}

func TestLongHold_SurvivesRestart(t *testing.T) {
	for _, q := range holdingQueues {
		api := newPartnerAPI(refusingUntil(30 * time.Minute))
		schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
			api.began = time.Now()
			enqueueCalls(t, s.Scheduler, "order", 5, 0, scheduler.Key("shop"))
			s.Advance(time.Minute)
			s.Outage(time.Minute)
			s.Advance(29 * time.Minute)
			apitest.WantEqual(t, "calls", []int{api.wasted(), len(api.successes("order"))}, []int{1, 5})
		}, append(api.options(q), apitest.Quiet, scheduler.WithDataDir("data"))...)
	}
}

func TestLongHold_SurvivesFailover(t *testing.T) {
	for gate, q := range holdingQueues {
		api := newPartnerAPI(refusingUntil(2 * time.Minute))
		apitest.RunSimCluster(t, func(string) []scheduler.Option { return api.options(q) }, func(w *apitest.SimCluster) {
			api.began = time.Now()
			s := w.Nodes[w.Followers()[0]]
			enqueueCalls(w.T, s, "order", 4, 0, scheduler.Key("shop"))
			last := apitest.Enqueue(w.T, s, callPartner, "order", scheduler.Key("shop"))
			time.Sleep(time.Second)
			w.Kill(w.Leader())
			time.Sleep(time.Minute)

			e, err := s.Explain(w.Timeout(time.Minute), last.ID())
			apitest.NoError(w.T, err)
			apitest.WantEqual(w.T, "gate", apitest.ClosedGate(e).Name, gate)
			time.Sleep(70 * time.Second)
			apitest.WantEqual(w.T, "calls", []int{api.wasted(), len(api.successes("order"))}, []int{1, 5})
		})
	}
}

func TestBreaker_NewFieldsRequireLevel10(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, apitest.WithMaxLevel(store.Level9))
		for field, b := range map[string]scheduler.Breaker{"OnRetryAfter": onRetryAfter, "MaxPause": {MaxPause: time.Minute}} {
			for _, q := range []scheduler.Queue{{Breaker: b}, {KeyBreaker: b}} {
				err := s.SetQueue(t.Context(), "partner", q)
				apitest.WantErr(t, field, err, scheduler.ErrFormatLevel)
				if !strings.Contains(fmt.Sprint(err), field) {
					t.Errorf("got %v, want it to name %s", err, field)
				}
			}
		}
		apitest.NoError(t, s.SetQueue(t.Context(), "partner", scheduler.Queue{Breaker: scheduler.Breaker{Min: 5}}))
	})
}

func TestBreaker_RejectsInvalidNewFields(t *testing.T) {
	for _, b := range []scheduler.Breaker{
		{OnRetryAfter: true, Min: 1},
		{OnRetryAfter: true, MaxPause: time.Minute},
		{MaxPause: -time.Second},
		{MaxPause: time.Millisecond},
		{MaxPause: 25 * time.Hour},
	} {
		_, err := scheduler.New(scheduler.WithQueue("partner", scheduler.Queue{Breaker: b}))
		apitest.WantErr(t, fmt.Sprintf("%+v", b), err, scheduler.ErrInvalid)
	}
}

func TestLint_ComparesBreakersWithTasks(t *testing.T) {
	const hangs, probes = "cannot trip while", "at-most-once"
	minute, once := scheduler.Timeout(time.Minute), scheduler.AtMostOnce()
	usual := scheduler.Breaker{Min: 20}
	for name, c := range map[string]struct {
		queue scheduler.Queue
		tasks []scheduler.RunOption // one for each
		want  string
	}{
		"low limit":        {scheduler.Queue{Limit: 16, Breaker: usual}, []scheduler.RunOption{minute}, hangs},
		"low key limit":    {scheduler.Queue{KeyLimit: 2, KeyBreaker: usual}, []scheduler.RunOption{minute}, hangs},
		"ordered":          {scheduler.Queue{Ordered: true, KeyBreaker: usual}, []scheduler.RunOption{minute}, hangs},
		"limit equals Min": {scheduler.Queue{Limit: 20, Breaker: usual}, []scheduler.RunOption{minute}, ""},
		"two rounds":       {scheduler.Queue{Limit: 16, Breaker: usual}, []scheduler.RunOption{minute, scheduler.Timeout(59 * time.Second)}, ""},
		"no limit":         {scheduler.Queue{KeyLimit: 1, Breaker: usual}, []scheduler.RunOption{minute}, ""},
		"no timeout":       {scheduler.Queue{Limit: 1, Breaker: usual}, []scheduler.RunOption{once}, ""},
		"holds":            {scheduler.Queue{Limit: 1, Breaker: onRetryAfter, KeyBreaker: onRetryAfter}, []scheduler.RunOption{minute}, ""},
		"hold spends runs": {scheduler.Queue{KeyBreaker: onRetryAfter}, []scheduler.RunOption{minute, once}, probes},
		"short pause":      {scheduler.Queue{Breaker: scheduler.Breaker{MaxPause: time.Minute}}, []scheduler.RunOption{once}, probes},
		"long pause":       {scheduler.Queue{Breaker: scheduler.Breaker{MaxPause: time.Hour}}, []scheduler.RunOption{once}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			handle := func(context.Context, string) error { return nil }
			opts := []scheduler.Option{scheduler.WithQueue("partner", c.queue), scheduler.WithFunc(scheduler.NewJob[string]("elsewhere", once, scheduler.Timeout(time.Second)), handle)}
			for i, opt := range c.tasks {
				opts = append(opts, scheduler.WithFunc(scheduler.NewJob[string](fmt.Sprint("task", i), scheduler.InQueue("partner"), opt), handle))
			}
			s, err := scheduler.New(opts...)
			apitest.NoError(t, err)
			findings, err := s.Lint(t.Context())
			apitest.NoError(t, err)
			if got := fmt.Sprint(findings); len(findings) != min(len(c.want), 1) || !strings.Contains(got, c.want) {
				t.Errorf("got %s, want %q", got, c.want)
			}
		})
	}
}
