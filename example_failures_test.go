package scheduler_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
)

func ExampleWithLogger() {
	ctx := context.Background()
	lines := slog.NewTextHandler(os.Stdout, &slog.HandlerOptions{
		Level: slog.LevelWarn,
		ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			switch a.Key {
			case "error": // error messages may contain customer data
				return slog.Attr{}
			case "time", "run_id": // keep the example's output stable
				return slog.Attr{}
			}
			return a
		},
	})
	s := begin(
		scheduler.WithLogger(slog.New(lines)),
		scheduler.WithHandler(SendEmail, func(_ context.Context, e Email) (string, error) {
			return "", errors.New("mailbox of " + e.To + " is full")
		}),
	)
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"},
		scheduler.Retry(scheduler.Backoff{Initial: 10 * time.Millisecond, Jitter: scheduler.NoJitter, Attempts: 2}))
	if err != nil {
		log.Fatal(err)
	}
	_, _ = f.Wait(ctx)
	if err := s.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
	// Output:
	// level=WARN msg="attempt failed" task=email.send attempt=1 of=2 next=10ms
	// level=ERROR msg="run failed permanently" task=email.send attempt=2
}

func ExampleWithCrashReports() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "scheduler")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	s := begin(scheduler.WithDataDir(dir), scheduler.WithCrashReports(), scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)

	// If a run crashed the previous process, its attempt now has the stack.
	for _, p := range s.Health(ctx).Problems {
		if p.Kind == "task_crashing" {
			fmt.Println(p.Reason)
		}
	}
	fmt.Println("recording")
	// Output: recording
}

func ExampleWithMiddleware() {
	ctx := context.Background()
	s := begin(
		scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
			x := scheduler.Current(ctx)
			fmt.Printf("starting %s, attempt %d\n", x.Task(), x.Attempt())
			err := next(ctx)
			fmt.Println("handler returned", err)
			return err
		}),
		scheduler.WithHandler(SendEmail, send),
	)
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	// Output:
	// starting email.send, attempt 1
	// handler returned <nil>
	// sent to a@example.com <nil>
}

func ExampleWithOnMissed() {
	ctx := context.Background()
	release, told := make(chan struct{}), make(chan string, 1)
	s := begin(
		scheduler.WithHandler(SendEmail, func(context.Context, Email) (string, error) {
			<-release // simulate a hung handler
			return "", nil
		}),
		scheduler.WithSchedule("report", scheduler.Every(10*time.Millisecond), SendEmail.With(Email{})),
		scheduler.WithOnMissed(func(_ context.Context, schedule string, t scheduler.Tick) {
			select {
			case told <- fmt.Sprintf("alert: a tick of %q was %v: %s", schedule, t.Outcome, t.Reason):
			default: // one alert is enough
			}
		}),
	)
	fmt.Println(<-told)
	close(release)
	if err := s.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
	// Output: alert: a tick of "report" was skipped: an earlier run has not ended
}

func ExampleWithOnFailed() {
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(SendEmail, func(context.Context, Email) (string, error) {
			return "", scheduler.Permanent(errors.New("no such mailbox"))
		}),
		scheduler.WithOnFailed(func(_ context.Context, r scheduler.Run) {
			fmt.Printf("alert: %s failed: %s\n", r.Task, r.Error)
		}),
	)
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})
	if err != nil {
		log.Fatal(err)
	}
	_, _ = f.Wait(ctx)
	if err := s.Shutdown(ctx); err != nil { // waits for the hook
		log.Fatal(err)
	}
	// Output: alert: email.send failed: no such mailbox
}

func ExampleWithOnRecovered() {
	ctx := context.Background()
	var repaired atomic.Bool
	recovered := make(chan struct{})
	s := begin(
		scheduler.WithCron("sync", "@yearly", func(context.Context) error {
			if !repaired.Load() {
				return scheduler.Permanent(errors.New("no connection"))
			}
			return nil
		}),
		scheduler.WithOnFailed(func(_ context.Context, r scheduler.Run) {
			if r.FailedInARow <= 1 { // first failure of a schedule, or 0 for an enqueued run
				fmt.Printf("alert: %s failed: %s\n", r.Task, r.Error)
			}
		}),
		scheduler.WithOnRecovered(func(_ context.Context, r scheduler.Run) {
			fmt.Printf("%s recovered after %d failed runs\n", r.Schedule, r.FailedInARow)
			close(recovered)
		}),
	)
	for i := range 4 {
		repaired.Store(i == 3)
		id, err := s.RunNow(ctx, "sync")
		if err != nil {
			log.Fatal(err)
		}
		if _, err := s.Await(ctx, id); err != nil {
			log.Fatal(err)
		}
	}
	<-recovered
	if err := s.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
	// Output:
	// alert: sync failed: no connection
	// sync recovered after 3 failed runs
}

// A circuit breaker preserves the retries of pending runs during an outage.
func ExampleBreaker() {
	charge := scheduler.NewTask[int, string]("charge", scheduler.Timeout(time.Minute), scheduler.InQueue("bank"))
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithQueue("bank", scheduler.Queue{Limit: 1, Breaker: scheduler.Breaker{Share: 0.5, Min: 3}}),
		scheduler.WithHandler(charge, func(context.Context, int) (string, error) { return "", errors.New("the bank is down") }),
		scheduler.WithLogger(slog.New(slog.DiscardHandler)),
	)
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer func() { _ = s.Shutdown(ctx) }()

	runs, err := charge.EnqueueMany(ctx, s, make([]int, 10))
	if err != nil {
		log.Fatal(err)
	}
	for len(s.Health(ctx).Reasons) == 0 {
		time.Sleep(time.Millisecond)
	}
	why, err := s.Explain(ctx, runs[9].ID())
	if err != nil {
		log.Fatal(err)
	}
	before, _, _ := strings.Cut(why.Reason, ":")
	fmt.Println(before)
	// Output: circuit breaker of queue "bank" tripped after 3 of 3 attempts failed
}

func ExampleScheduler_CompareWithLastSuccess() {
	ctx := context.Background()
	export := scheduler.NewJob[string]("export", scheduler.Timeout(time.Minute))
	s := begin(scheduler.WithFunc(export, func(ctx context.Context, table string) error {
		output := scheduler.Current(ctx).Output()
		fmt.Fprintln(output, "connected")
		if table != "orders" {
			fmt.Fprintln(output, "no such table:", table)
			return scheduler.Permanent(errors.New("export aborted"))
		}
		return nil
	}))
	defer s.Shutdown(ctx)

	var last scheduler.RunID
	for _, table := range []string{"orders", "ordres"} {
		f, err := export.Enqueue(ctx, s, table)
		if err != nil {
			log.Fatal(err)
		}
		_, _ = f.Wait(ctx)
		last = f.ID()
	}

	c, err := s.CompareWithLastSuccess(ctx, last)
	fmt.Println(c.NewLines, err)
	// Output: [no such table: ordres] <nil>
}

func ExampleNewError() {
	type Bounce struct{ Code int }
	bounced := scheduler.NewError[Bounce]("email.bounced")

	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, func(context.Context, Email) (string, error) {
		return "", scheduler.Permanent(bounced.With(Bounce{Code: 550}))
	}))
	run, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})
	if err != nil {
		log.Fatal(err)
	}

	_, err = run.Wait(ctx)
	if bounce, ok := bounced.Match(err); ok {
		fmt.Println("bounced with code", bounce.Code)
	}
	if err := s.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
	// Output: bounced with code 550
}

// An order whose shipping fails is retried after a fix, instead of being refunded.
func ExamplePauseOnFailure() {
	var fixed atomic.Bool
	do := scheduler.NewJob[string]("do", scheduler.Timeout(time.Minute))
	order := scheduler.NewJob[string]("order", scheduler.Timeout(time.Minute), scheduler.StrictRetry(), scheduler.PauseOnFailure(24*time.Hour))
	ctx := context.Background()
	s := begin(
		scheduler.WithFunc(do, func(_ context.Context, work string) error {
			if work == "ship" && !fixed.Load() {
				return scheduler.Permanent(errors.New("no courier"))
			}
			fmt.Println(work)
			return nil
		}),
		scheduler.WithFunc(order, func(ctx context.Context, _ string) error {
			paid := scheduler.Needs(do.Step(ctx, "pay", "pay"))
			do.Step(ctx, "refund", "refund", paid, scheduler.Undo())
			_, err := do.Step(ctx, "ship", "ship", paid).Wait(ctx)
			return err
		}),
	)
	defer s.Shutdown(ctx)

	id, err := s.Enqueue(ctx, order.With("shoes"))
	for run := (scheduler.Run{}); err == nil && run.PausedUntil.IsZero(); time.Sleep(10 * time.Millisecond) {
		run, err = s.Get(ctx, id) // in production, an alert reports the pause
	}
	if err != nil {
		log.Fatal(err)
	}

	fixed.Store(true)
	if err := s.RetryNow(ctx, id); err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, id)
	fmt.Println(run.State, err)
	// Output:
	// pay
	// ship
	// succeeded <nil>
}

// The bank confirms a transfer whose handler failed, so an operator records its result.
func ExampleScheduler_Resolve() {
	ctx := context.Background()
	transfer := scheduler.NewTask[int, string]("transfer", scheduler.Timeout(time.Minute), scheduler.AtMostOnce())
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithHandler(transfer, func(context.Context, int) (string, error) {
		return "", errors.New("no answer from the bank")
	}))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	run, _ := transfer.Enqueue(ctx, s, 100)
	if _, err := run.Wait(ctx); err != nil {
		_, err = s.Resolve(scheduler.By(ctx, "mei", "confirmed by phone"), run.ID(), "TX-4711")
		fmt.Println("resolve:", err)
	}
	fmt.Println(run.Wait(ctx))
	// Output:
	// resolve: <nil>
	// TX-4711 <nil>
}

func ExampleExpect() {
	sendMail := scheduler.NewJob[string]("mail", scheduler.Timeout(time.Minute),
		scheduler.Expect(scheduler.Objective{Within: 10 * time.Minute, Tolerate: 0.02, Every: 2 * time.Hour}))

	// Health reports "objective_missed" if clearly more than 2% of the mails fail or take
	// over ten minutes, or if none is sent for two hours.
	_, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithFunc(sendMail, func(context.Context, string) error { return nil }))
	fmt.Println(err)
	// Output: <nil>
}
