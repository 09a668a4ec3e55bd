package schedulertest_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/schedulertest"
)

// Each script must have the same history in a bubble and with RealIO, where its
// handlers make requests of random duration.
func TestLongRealIO_MatchesBubble(t *testing.T) {
	request := newBackend(t, func(http.ResponseWriter, *http.Request) { time.Sleep(rand.N(4 * time.Millisecond)) })
	for name, script := range scripts {
		t.Run(name, func(t *testing.T) {
			bubble := &trial{t: t, io: func(context.Context) error { return nil }}
			script(bubble)
			if len(bubble.history) == 0 {
				t.Fatal("the script did nothing")
			}

			for range thorough.Rounds(t, 1, 20) {
				skipping := &trial{t: t, io: request, mode: []scheduler.Option{schedulertest.RealIO()}}
				script(skipping)
				if diff := cmp.Diff(bubble.history, skipping.history); diff != "" {
					t.Fatalf("history (-bubble +RealIO):\n%s", diff)
				}
			}
		})
	}
}

// A trial is one execution of a script.
type trial struct {
	t         *testing.T
	s         *schedulertest.Scheduler
	io        func(context.Context) error
	mode      []scheduler.Option
	precision time.Duration // of times; exact by default

	mu      sync.Mutex
	history []string
}

var (
	everyTenMinutes = scheduler.Retry(scheduler.Backoff{Initial: 10 * time.Minute, Max: 10 * time.Minute, Attempts: 4, Jitter: scheduler.NoJitter})

	flaky   = scheduler.NewJob[int]("flaky", everyTenMinutes) // fails as often as its input says
	subject = scheduler.NewJob[int]("subject", everyTenMinutes)

	approval = scheduler.NewSignal[string]("approval")
	quote    = scheduler.NewUpdate[int, int]("quote")
	lines    = scheduler.NewStream[int]("lines")

	errFlaky = errors.New("service unavailable")
)

// run executes test, and then adds all runs to the history.
func (r *trial) run(test func(ctx context.Context), opts ...scheduler.Option) {
	opts = append(opts, scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithFunc(flaky, func(ctx context.Context, failures int) error {
		r.note("attempt")
		if err := r.io(ctx); err != nil || scheduler.Current(ctx).Attempt() > failures {
			return err
		}
		return errFlaky
	}))
	outer := r.t
	schedulertest.Run(outer, func(t *testing.T, s *schedulertest.Scheduler) {
		r.mu.Lock() // sleeping in a bubble does not synchronize with handlers
		r.t, r.s = t, s
		r.mu.Unlock()
		test(t.Context())
		s.Advance(0)
		for run, err := range s.Runs(t.Context(), scheduler.RunFilter{}) {
			r.note(run.Task, run.State, run.Attempt, r.format(run.Created), r.format(run.Finished), err)
		}
	}, append(opts, r.mode...)...)
	r.t = outer
	slices.Sort(r.history)
}

func (r *trial) format(t time.Time) string { return t.UTC().Round(r.precision).Format(time.StampNano) }

// note adds values and the current time to the history.
func (r *trial) note(values ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.history = append(r.history, fmt.Sprint(r.format(r.s.Now()), values))
}

func (r *trial) inline(ctx context.Context, name string) error {
	_, err := scheduler.Step(ctx, name, func(ctx context.Context) (bool, error) {
		defer r.note(name)
		return true, r.io(ctx)
	})
	return err
}

func withSubject(f func(ctx context.Context) error) scheduler.Option {
	return scheduler.WithFunc(subject, func(ctx context.Context, _ int) error { return f(ctx) })
}

func errorOf[T any](_ T, err error) error { return err }

func valueOf[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// A slowTrigger fires every five hours.
type slowTrigger struct{ io func() }

func (s slowTrigger) Next(after time.Time) time.Time {
	s.io()
	return after.Truncate(5 * time.Hour).Add(5 * time.Hour)
}

func onboarding(r *trial, opts ...scheduler.Option) {
	r.run(func(ctx context.Context) {
		runs := valueOf(subject.EnqueueMany(ctx, r.s, []int{1, 2, 3}))
		r.s.Advance(5 * time.Hour)
		r.note(approval.Send(ctx, r.s, runs[0].ID(), "yes"))
		r.s.Advance(48 * time.Hour)
		r.s.WantRuns(r.t, "subject", 3)
	}, append(opts, scheduler.WithConcurrency(1), withSubject(func(ctx context.Context) error {
		return errors.Join(
			r.inline(ctx, "create"), scheduler.Sleep(ctx, "settle", 20*time.Second), r.io(ctx),
			errorOf(flaky.Step(ctx, "charge", 1).Wait(ctx)),
			errorOf(scheduler.WaitAny(ctx, "review", approval.Receive(ctx, "approved"), scheduler.Timer(ctx, "limit", 24*time.Hour))),
			r.inline(ctx, "close"),
		)
	}))...)
}

var scripts = map[string]func(r *trial){
	"workflow":      func(r *trial) { onboarding(r) },
	"forced replay": func(r *trial) { onboarding(r, schedulertest.ForceReplay(r.t), schedulertest.CheckInputs(r.t)) },

	"due times": func(r *trial) {
		r.run(func(ctx context.Context) {
			run := valueOf(flaky.Enqueue(ctx, r.s, 0, scheduler.At(r.s.Now().Add(time.Minute))))
			for _, d := range []time.Duration{time.Minute - 1, 0, 1} {
				r.s.Advance(d)
				r.note(valueOf(r.s.Get(ctx, run.ID())).State)
			}
		})
	},
	"priorities": func(r *trial) {
		var order []int
		r.run(func(ctx context.Context) {
			valueOf(valueOf(flaky.Enqueue(ctx, r.s, 0)).Wait(ctx)) // the worker now prefetches
			valueOf(subject.EnqueueMany(ctx, r.s, []int{3, 4}, scheduler.In(time.Minute), scheduler.Priority(scheduler.Low)))
			valueOf(subject.EnqueueMany(ctx, r.s, []int{1, 2}, scheduler.In(time.Minute), scheduler.Priority(scheduler.High)))
			r.s.Advance(time.Minute)
			r.note(order)
		}, scheduler.WithConcurrency(1), scheduler.WithFunc(subject, func(ctx context.Context, n int) error {
			order = append(order, n)
			return r.io(ctx)
		}))
	},
	"limits": func(r *trial) {
		r.run(func(ctx context.Context) {
			valueOf(flaky.EnqueueMany(ctx, r.s, make([]int, 6), scheduler.InQueue("slow"), scheduler.ExpireAfter(200*time.Second)))
			for range 4 {
				valueOf(flaky.Enqueue(ctx, r.s, 1, scheduler.Debounce("key", 5*time.Minute)))
				r.s.Advance(2 * time.Minute)
			}
			r.s.Advance(time.Hour)
		}, scheduler.WithQueue("slow", scheduler.Queue{Rate: scheduler.Rate{N: 1, Per: time.Minute}}))
	},
	"ticks and an outage": func(r *trial) {
		trigger := slowTrigger{func() { _ = r.io(context.Background()) }}
		r.run(func(context.Context) {
			r.s.Advance(11 * time.Hour)
			r.s.Outage(26 * time.Hour)
			r.s.Advance(12 * time.Hour)
			r.s.WantTicks(r.t, "noon", "Sat 2000-01-01 12:00 merged", "Sun 2000-01-02 12:00 ran")
		}, scheduler.WithDataDir("data"), scheduler.WithCron("noon", "0 12 * * *", r.io),
			scheduler.WithTrigger("slow", func(json.RawMessage) (cron.Schedule, error) { return trigger, nil }),
			scheduler.WithSchedule("custom", scheduler.Custom("slow", nil), flaky.With(0)))
	},
	"retention": func(r *trial) {
		r.run(func(context.Context) { r.s.Advance(6 * 24 * time.Hour) },
			scheduler.WithCron("noon", "0 12 * * *", r.io), scheduler.WithRetention(scheduler.Retention{MaxAge: 48 * time.Hour}))
	},
	"batch": func(r *trial) {
		r.run(func(ctx context.Context) {
			valueOf(subject.EnqueueMany(ctx, r.s, make([]int, 7)))
			r.s.Advance(time.Minute)
		}, scheduler.WithBatch(subject, 3, 15*time.Second, func(ctx context.Context, in []int) ([]scheduler.None, error) {
			defer r.note("batch", len(in))
			return make([]scheduler.None, len(in)), r.io(ctx)
		}))
	},
	"callback": func(r *trial) {
		r.run(func(ctx context.Context) {
			valueOf(flaky.Enqueue(ctx, r.s, 9))
			r.s.Advance(time.Hour)
		}, scheduler.WithOnFailed(func(ctx context.Context, _ scheduler.Run) {
			r.note("failed", r.io(ctx))
			r.note("repaired", errorOf(valueOf(flaky.Enqueue(ctx, r.s, 1)).Wait(ctx)), r.io(ctx))
		}))
	},
	"injected faults": func(r *trial) {
		var started chan struct{}
		var first sync.Once
		r.run(func(ctx context.Context) {
			started = make(chan struct{})
			run := valueOf(subject.Enqueue(ctx, r.s, 0))
			<-started
			r.s.FailNext("subject", errFlaky)
			r.note(r.s.CrashWorker())
			r.note(run.Wait(ctx))
		}, withSubject(func(ctx context.Context) error {
			first.Do(func() { close(started); <-ctx.Done() })
			return errors.Join(ctx.Err(), r.io(ctx))
		}))
	},
	"goroutines": func(r *trial) {
		r.precision = time.Second // taking turns costs virtual milliseconds in a bubble
		r.run(func(ctx context.Context) {
			r.note(valueOf(subject.Enqueue(ctx, r.s, 0)).Wait(ctx))
		}, withSubject(func(ctx context.Context) error {
			var wg sync.WaitGroup
			defer wg.Wait()
			for i, name := range []string{"a", "b", "c"} {
				wg.Go(func() {
					r.note(scheduler.Sleep(ctx, "pause "+name, time.Duration(i+1)*5*time.Second), r.inline(ctx, name))
				})
			}
			r.note("beside the waits", r.io(ctx))
			return nil
		}))
	},
	"update": func(r *trial) {
		r.run(func(ctx context.Context) {
			r.note(quote.Call(ctx, r.s, valueOf(subject.Enqueue(ctx, r.s, 0)).ID(), 21))
		}, withSubject(func(ctx context.Context) error {
			req := valueOf(quote.Receive(ctx, "request").Wait(ctx))
			return errors.Join(scheduler.Sleep(ctx, "think", 2*time.Hour), r.inline(ctx, "price"), req.Reply(ctx, 2*req.Value, nil))
		}))
	},
	"stream": func(r *trial) {
		r.precision = time.Second // appends are coalesced for milliseconds
		reader := scheduler.NewJob[scheduler.RunID]("reader")
		read := func(ctx context.Context, id scheduler.RunID) error {
			for item, err := range lines.Read(ctx, r.s, id, 0) {
				r.note(item.Value, err, r.io(ctx))
			}
			return nil
		}
		r.run(func(ctx context.Context) {
			id := valueOf(subject.Enqueue(ctx, r.s, 0)).ID()
			valueOf(reader.Enqueue(ctx, r.s, id))
			r.note(read(ctx, id))
		}, scheduler.WithFunc(reader, read), withSubject(func(ctx context.Context) error {
			return errors.Join(lines.Append(ctx, 1), scheduler.Sleep(ctx, "short", 30*time.Second),
				lines.Append(ctx, 2), scheduler.Sleep(ctx, "long", time.Hour), lines.Append(ctx, 3))
		}))
	},
	"lock": func(r *trial) {
		r.run(func(ctx context.Context) {
			lock := valueOf(r.s.Lock(ctx, "ledger"))
			valueOf(subject.EnqueueMany(ctx, r.s, []int{1, 2}))
			r.s.Advance(5 * time.Minute)
			lock.Unlock()
			r.s.Advance(time.Minute)
		}, withSubject(func(ctx context.Context) error {
			lock := valueOf(r.s.Lock(ctx, "ledger"))
			defer lock.Unlock()
			return r.io(ctx)
		}))
	},
	"timeout during a wait": func(r *trial) {
		r.run(func(ctx context.Context) {
			valueOf(subject.Enqueue(ctx, r.s, 0, scheduler.Timeout(5*time.Minute)))
			r.s.Advance(6 * time.Minute)
		}, withSubject(func(ctx context.Context) error {
			_, err := r.s.Await(ctx, valueOf(flaky.Enqueue(ctx, r.s, 1)).ID())
			r.note(ctx.Err(), errors.Is(err, scheduler.ErrTimeout))
			return err
		}))
	},
	"waits on other goroutines": func(r *trial) {
		r.run(func(ctx context.Context) {
			var wg sync.WaitGroup
			for failures := range 3 {
				wg.Go(func() { r.note(errorOf(valueOf(flaky.Enqueue(ctx, r.s, failures)).Wait(ctx)), r.io(ctx)) })
			}
			for range 5 {
				r.note("the test is still working", r.io(ctx))
			}
			wg.Wait()
		})
	},
	"webhook": func(r *trial) {
		r.precision = 10 * time.Minute // checks become rarer with RealIO
		receiver := inProcess(func(_ http.ResponseWriter, req *http.Request) {
			var n console.Notification
			err := json.NewDecoder(req.Body).Decode(&n)
			r.note(n.Status, n.Alert.Kind, r.format(n.FiredAt), err, r.io(context.Background()))
		})
		r.run(func(context.Context) {
			r.s.FailNext("flaky", scheduler.Permanent(errFlaky))
			r.s.Advance(25 * time.Minute)
		}, console.WithWebhook(console.Webhook{URL: "http://alerts.invalid", Transport: receiver}),
			scheduler.WithSchedule("often", scheduler.Cron("*/10 * * * *"), flaky.With(0)))
		if !slices.ContainsFunc(r.history, func(line string) bool { return strings.Contains(line, "firing") }) {
			r.t.Error("no alert was sent")
		}
	},
	"stubs, Add and Call": func(r *trial) {
		var woke time.Time
		r.run(func(ctx context.Context) {
			r.note(valueOf(subject.Enqueue(ctx, r.s, 0, scheduler.In(time.Hour))).Wait(ctx))
			end := r.s.Now().Add(3 * time.Hour)
			err := schedulertest.CallFunc(r.t, func(ctx context.Context, d time.Duration) error {
				err := scheduler.Sleep(ctx, "pause", d)
				woke = valueOf(scheduler.Now(ctx, "now"))
				return errors.Join(err, r.io(ctx))
			}, 2*time.Hour)
			r.s.Advance(end.Sub(r.s.Now()))
			r.note(r.format(woke), err)
		}, schedulertest.Stub(withSubject(r.io)),
			schedulertest.BeforeStart(func(s *scheduler.Scheduler) error { return s.Add(withSubject(blockUntilCanceled)) }))
	},
	"deadlock": func(r *trial) {
		r.run(func(ctx context.Context) {
			r.note(valueOf(subject.Enqueue(ctx, r.s, 0, scheduler.InQueue("single"))).Wait(ctx))
		}, scheduler.WithQueue("single", scheduler.Queue{MaxActive: 1}), withSubject(func(ctx context.Context) error {
			_, err := r.s.Await(ctx, valueOf(flaky.Enqueue(ctx, r.s, 0, scheduler.InQueue("single"))).ID())
			r.note(errors.Is(err, scheduler.ErrInvalid), r.io(ctx))
			return nil
		}))
	},
	"health": func(r *trial) {
		r.run(func(ctx context.Context) {
			r.s.Advance(3 * time.Hour)
			problems := r.s.Health(ctx).Problems
			r.note(problems[0].Kind, len(problems))
		}, scheduler.WithSchedule("broken", scheduler.Cron("5 * * * *"),
			flaky.With(99, scheduler.Retry(scheduler.Backoff{Initial: 11 * time.Minute, Max: 11 * time.Minute, Jitter: scheduler.NoJitter}))))
	},
}
