package scheduler_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/baggage"

	"github.com/escapement-go/scheduler"
)

func ExampleDebounce() {
	ctx := context.Background()
	reindex := scheduler.NewTask[string, string]("reindex", scheduler.Timeout(time.Minute), scheduler.DebounceMaxDelay(10*time.Minute))
	s := begin(scheduler.WithHandler(reindex, func(_ context.Context, text string) (string, error) {
		return "indexed " + text, nil
	}))
	defer s.Shutdown(ctx)

	var run scheduler.Future[string]
	var err error
	for _, text := range []string{"first draft", "second draft", "final text"} {
		run, err = reindex.Enqueue(ctx, s, text, scheduler.Debounce("page 7", time.Minute))
		if err != nil {
			log.Fatal(err)
		}
	}
	if err := s.RetryNow(ctx, run.ID()); err != nil { // skip the rest of the delay
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: indexed final text <nil>
}

func ExampleScheduler_Reschedule() {
	ctx := context.Background()
	s := begin(scheduler.WithTasks(SendEmail.Name()))
	defer s.Shutdown(ctx)
	id, err := s.Enqueue(ctx, SendEmail.With(Email{}, scheduler.In(time.Hour)))
	if err != nil {
		log.Fatal(err)
	}

	meeting := time.Date(2100, 3, 1, 9, 0, 0, 0, time.UTC)
	err = s.Reschedule(ctx, id, scheduler.At(meeting), scheduler.Priority(scheduler.High))
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Get(ctx, id)
	fmt.Println(run.Due, run.Priority, err)
	// Output: 2100-03-01 09:00:00 +0000 UTC high <nil>
}

func ExampleScheduler_EnqueueEach() {
	ctx := context.Background()
	s := begin(scheduler.WithTasks(SendEmail.Name()))
	defer s.Shutdown(ctx)

	var calls []scheduler.Call
	for _, to := range []string{"a@example.com", "b@example.com", "a@example.com"} {
		calls = append(calls, SendEmail.With(Email{To: to}, scheduler.Unique(to)))
	}
	results, err := s.EnqueueEach(ctx, calls)
	if err != nil {
		log.Fatal(err)
	}
	for _, r := range results {
		fmt.Println(r.Outcome)
	}
	// Output:
	// created
	// created
	// duplicate
}

func ExampleEnqueueEach() {
	ctx := context.Background()
	invite := scheduler.NewTask[[]string, []scheduler.EnqueueResult]("invite", scheduler.Timeout(time.Minute))
	s := begin(scheduler.WithTasks(SendEmail.Name()),
		scheduler.WithHandler(invite, func(ctx context.Context, guests []string) ([]scheduler.EnqueueResult, error) {
			var calls []scheduler.Call
			for _, to := range guests {
				calls = append(calls, SendEmail.With(Email{To: to}, scheduler.Unique(to)))
			}
			return scheduler.EnqueueEach(ctx, scheduler.Current(ctx).Client(), calls)
		}))
	defer s.Shutdown(ctx)

	run, err := invite.Enqueue(ctx, s, []string{"a@example.com", "a@example.com"})
	if err != nil {
		log.Fatal(err)
	}
	results, err := run.Wait(ctx)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(results[0].Outcome, results[1].Outcome)
	// Output: created duplicate
}

func ExampleUniquePerTenant() {
	ctx := context.Background()
	invoice := scheduler.NewJob[int]("invoice.send", scheduler.Timeout(time.Minute), scheduler.UniquePerTenant())
	s := begin(scheduler.WithTasks(invoice.Name()))
	defer s.Shutdown(ctx)

	for _, tenant := range []string{"acme", "globex", "acme"} {
		_, err := invoice.Enqueue(ctx, s, 1, scheduler.ForTenant(tenant), scheduler.Unique("invoice 1"))
		fmt.Println(tenant, "duplicate:", errors.Is(err, scheduler.ErrConflict))
	}
	// Output:
	// acme duplicate: false
	// globex duplicate: false
	// acme duplicate: true
}

func ExampleAtMostOnce() {
	ctx := context.Background()
	transfer := scheduler.NewJob[int]("bank.transfer", scheduler.Timeout(time.Minute), scheduler.AtMostOnce())
	s := begin(scheduler.WithFunc(transfer, func(_ context.Context, cents int) error {
		fmt.Println("sending", cents)
		return errors.New("connection reset")
	}))
	defer s.Shutdown(ctx)

	run, err := transfer.Enqueue(ctx, s, 500)
	if err != nil {
		log.Fatal(err)
	}
	switch _, err := run.Wait(ctx); {
	case errors.Is(err, scheduler.ErrInterrupted):
		fmt.Println("interrupted: check the bank statement")
	case err != nil:
		fmt.Println("failed without a retry")
	}
	// Output:
	// sending 500
	// failed without a retry
}

func ExampleTask_Enqueue() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})
	if err != nil {
		log.Fatal(err) // nothing was enqueued, unless err is ErrOutcomeUnknown
	}
	fmt.Println(f.Wait(ctx))
	// Output: sent to a@example.com <nil>
}

func ExampleTask_EnqueueMany() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	// Either all runs are enqueued or none is.
	futures, err := SendEmail.EnqueueMany(ctx, s, []Email{{To: "a@example.com"}, {To: "b@example.com"}}, scheduler.Priority(scheduler.Low))
	if err != nil {
		log.Fatal(err)
	}
	for _, f := range futures {
		fmt.Println(f.Wait(ctx))
	}
	// Output:
	// sent to a@example.com <nil>
	// sent to b@example.com <nil>
}

func ExampleScheduler_EnqueueMany() {
	ctx := context.Background()
	count := scheduler.NewJob[int]("count", scheduler.Timeout(time.Minute))
	s := begin(scheduler.WithHandler(SendEmail, send), scheduler.WithTasks(count.Name()))
	defer s.Shutdown(ctx)
	ids, err := s.EnqueueMany(ctx, []scheduler.Call{ // a batch can mix tasks
		SendEmail.With(Email{To: "a@example.com"}),
		count.With(7, scheduler.In(time.Hour)),
	})
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, ids[0])
	fmt.Println(run.State, err)
	run, err = s.Get(ctx, ids[1])
	fmt.Println(run.State, err)
	// Output:
	// succeeded <nil>
	// scheduled <nil>
}

func ExampleTask_Future() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})
	if err != nil {
		log.Fatal(err)
	}
	kept := f.ID().String() // store this in your database

	id, err := scheduler.ParseRunID(kept)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(SendEmail.Future(s, id).Wait(ctx))
	// Output: sent to a@example.com <nil>
}

func ExampleFuture_Cancel() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{}, scheduler.In(time.Hour))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Cancel(ctx))
	_, err = f.Wait(ctx)
	fmt.Println(errors.Is(err, scheduler.ErrCanceled))
	fmt.Println(errors.Is(f.Cancel(ctx), scheduler.ErrConflict)) // already finished
	// Output:
	// <nil>
	// true
	// true
}

func ExampleIn() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	began := time.Now()
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"}, scheduler.In(20*time.Millisecond))
	if err != nil {
		log.Fatal(err)
	}
	out, err := f.Wait(ctx)
	fmt.Println(out, err, time.Since(began) >= 20*time.Millisecond)
	// Output: sent to a@example.com <nil> true
}

func ExampleAt() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	launch := time.Date(2100, 1, 1, 9, 0, 0, 0, time.UTC)
	f, err := SendEmail.Enqueue(ctx, s, Email{}, scheduler.At(launch))
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Get(ctx, f.ID())
	fmt.Println(run.State, run.Due, err)
	// Output: scheduled 2100-01-01 09:00:00 +0000 UTC <nil>
}

func ExampleUnique() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	welcome := scheduler.Unique("welcome/7")
	first, err := SendEmail.Enqueue(ctx, s, Email{}, welcome, scheduler.In(time.Hour))
	if err != nil {
		log.Fatal(err)
	}
	_, err = SendEmail.Enqueue(ctx, s, Email{}, welcome)
	if held, ok := errors.AsType[*scheduler.UniqueError](err); ok {
		fmt.Println(held.Key, held.Holder == first.ID())
	}
	// Output: welcome/7 true
}

func ExampleUniqueFor() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	once := []scheduler.RunOption{scheduler.Unique("alert/disk"), scheduler.UniqueFor(time.Hour)}
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"}, once...)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	_, err = SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"}, once...) // within the hour
	fmt.Println(errors.Is(err, scheduler.ErrConflict))
	// Output:
	// sent to a@example.com <nil>
	// true
}

func ExampleWithID() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	id, err := scheduler.ParseRunID("01890a5d-ac96-774b-bcce-b302099a8057") // stored with an order, for example
	if err != nil {
		log.Fatal(err)
	}
	for range 2 { // the second call is a duplicate
		_, err := SendEmail.Enqueue(ctx, s, Email{}, scheduler.WithID(id))
		fmt.Println(errors.Is(err, scheduler.ErrConflict))
	}
	// Output:
	// false
	// true
}

func ExampleMeta() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{}, scheduler.Meta("order", "4711"), scheduler.ForTenant("acme"),
		scheduler.InQueue("mail"), scheduler.Priority(scheduler.High))
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Get(ctx, f.ID())
	fmt.Println(run.Meta["order"], run.Tenant, run.Queue, run.Priority == scheduler.High, err)
	// Output: 4711 acme mail true <nil>
}

func ExampleKey() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send), scheduler.WithQueue("mail", scheduler.Queue{
		KeyLimit: 1,                                         // one concurrent run per address
		KeyRate:  scheduler.Rate{N: 1, Per: 24 * time.Hour}, // one start per address per day
	}))
	defer s.Shutdown(ctx)
	to := func(address string) (scheduler.Future[string], error) {
		return SendEmail.Enqueue(ctx, s, Email{To: address}, scheduler.InQueue("mail"), scheduler.Key(address))
	}
	for _, address := range []string{"a@example.com", "b@example.com"} {
		f, err := to(address)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(f.Wait(ctx))
	}

	tomorrow, err := to("a@example.com")
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Get(ctx, tomorrow.ID())
	fmt.Println(run.Key, run.State, err)
	// Output:
	// sent to a@example.com <nil>
	// sent to b@example.com <nil>
	// a@example.com ready <nil>
}

func ExampleStartWithin() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	// Behind a backlog, this run reaches Critical priority after ten seconds.
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"}, scheduler.StartWithin(10*time.Second))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	// Output: sent to a@example.com <nil>
}

func ExampleExclusive() {
	// A printer cannot check fencing tokens, so attempts must not overlap.
	printing := scheduler.NewJob[string]("print", scheduler.Timeout(time.Minute), scheduler.Exclusive())
	s := begin(scheduler.WithFunc(printing, func(_ context.Context, page string) error {
		fmt.Println("prints", page)
		return nil
	}))
	defer s.Shutdown(context.Background())
	f, err := printing.Enqueue(context.Background(), s, "page 1")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(context.Background()))
	// Output:
	// prints page 1
	// {} <nil>
}

func ExampleExpireAfter() {
	ctx := context.Background()
	s := begin(scheduler.WithTasks(SendEmail.Name())) // no handler, so the run never starts
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{}, scheduler.ExpireAfter(10*time.Millisecond))
	if err != nil {
		log.Fatal(err)
	}
	_, err = f.Wait(ctx)
	fmt.Println(errors.Is(err, scheduler.ErrExpired))
	// Output: true
}

func ExampleTimeout() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, func(ctx context.Context, e Email) (string, error) {
		<-ctx.Done()
		return "", context.Cause(ctx)
	}))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{}, scheduler.Timeout(10*time.Millisecond), scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	if err != nil {
		log.Fatal(err)
	}
	_, err = f.Wait(ctx)
	if failed, ok := errors.AsType[*scheduler.RunError](err); ok {
		fmt.Println(failed.Attempt, failed.Err)
	}
	// Output: 1 run timed out
}

func ExampleRetry() {
	ctx := context.Background()
	fetch := scheduler.NewTask[string, int]("fetch", scheduler.Timeout(time.Minute), scheduler.Retry(scheduler.Backoff{
		Initial: time.Millisecond, Max: 10 * time.Millisecond, Attempts: 3,
	}))
	s := begin(scheduler.WithHandler(fetch, func(ctx context.Context, url string) (int, error) {
		n := scheduler.Current(ctx).Attempt()
		if n < 3 {
			return 0, errors.New("connection refused")
		}
		return n, nil
	}))
	defer s.Shutdown(ctx)
	f, err := fetch.Enqueue(ctx, s, "https://example.com")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	run, err := s.Get(ctx, f.ID())
	fmt.Println(run.Failures, run.Attempts[0].Error, err)
	// Output:
	// 3 <nil>
	// 2 connection refused <nil>
}

func ExamplePermanent() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, func(ctx context.Context, e Email) (string, error) {
		return "", scheduler.Permanent(fmt.Errorf("no such address: %q", e.To))
	}))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "nobody"})
	if err != nil {
		log.Fatal(err)
	}
	_, err = f.Wait(ctx)
	if failed, ok := errors.AsType[*scheduler.RunError](err); ok {
		fmt.Println(failed.Attempt, failed.Err)
	}
	// Output: 1 no such address: "nobody"
}

func ExampleRetryAfter() {
	ctx := context.Background()
	var calls atomic.Int64
	s := begin(scheduler.WithHandler(SendEmail, func(ctx context.Context, e Email) (string, error) {
		if calls.Add(1) == 1 {
			return "", scheduler.RetryAfter(errors.New("rate limited"), 10*time.Millisecond) // from a Retry-After header, for example
		}
		return "sent", nil
	}))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	// Output: sent <nil>
}

func ExampleSnooze() {
	ctx := context.Background()
	var calls atomic.Int64
	s := begin(scheduler.WithHandler(SendEmail, func(ctx context.Context, e Email) (string, error) {
		if calls.Add(1) < 3 { // a dependency is not ready
			return "", scheduler.Snooze(time.Millisecond)
		}
		return "sent", nil
	}))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{}, scheduler.Retry(scheduler.Backoff{Attempts: 1})) // snoozes do not count as attempts
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	run, err := s.Get(ctx, f.ID())
	fmt.Println(run.Snoozes, run.Failures, err)
	// Output:
	// sent <nil>
	// 2 0 <nil>
}

func ExampleRun_panicked() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, func(context.Context, Email) (string, error) {
		panic("out of paper")
	}))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{}, scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, f.ID())
	fmt.Println(run.State, run.Panicked, err) // run.Error has the stack
	// Output: failed true <nil>
}

func ExampleExecution_Client() {
	ctx := context.Background()
	welcome := scheduler.NewJob[string]("welcome", scheduler.Timeout(time.Minute))
	s := begin(scheduler.WithHandler(SendEmail, send), scheduler.WithFunc(welcome, func(ctx context.Context, to string) error {
		_, err := SendEmail.Enqueue(ctx, scheduler.Current(ctx).Client(), Email{To: to}, scheduler.In(24*time.Hour))
		return err
	}))
	defer s.Shutdown(ctx)
	f, err := welcome.Enqueue(ctx, s, "a@example.com")
	if err != nil {
		log.Fatal(err)
	}
	_, err = f.Wait(ctx)
	stats, _ := s.Stats(ctx)
	fmt.Println(err, stats.Live) // the email is pending
	// Output: <nil> 1
}

func ExampleCurrent() {
	ctx := context.Background()
	type state struct{ Done int }
	imports := scheduler.NewTask[int, int]("import", scheduler.Timeout(time.Minute), scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond, Attempts: 2}))
	s := begin(scheduler.WithHandler(imports, func(ctx context.Context, rows int) (int, error) {
		x := scheduler.Current(ctx)
		var at state
		fmt.Printf("attempt %d: resumes: %v, from row %d\n", x.Attempt(), x.Resume(&at), at.Done)
		for ; at.Done < rows; at.Done++ {
			if at.Done == 2 && x.Attempt() == 1 {
				return 0, errors.New("connection lost")
			}
			x.Progress(float64(at.Done)/float64(rows), "importing")
			if err := x.Checkpoint(state{at.Done + 1}); err != nil {
				return 0, err
			}
		}
		return at.Done, nil
	}))
	defer s.Shutdown(ctx)
	f, err := imports.Enqueue(ctx, s, 4)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	// Output:
	// attempt 1: resumes: false, from row 0
	// attempt 2: resumes: true, from row 2
	// 4 <nil>
}

func ExampleFuture_Wait_inHandler() {
	ctx := context.Background()
	report := scheduler.NewTask[string, string]("report", scheduler.Timeout(time.Minute))
	s := begin(scheduler.WithConcurrency(1), scheduler.WithHandler(SendEmail, send),
		scheduler.WithHandler(report, func(ctx context.Context, to string) (string, error) {
			f, err := SendEmail.Enqueue(ctx, scheduler.Current(ctx).Client(), Email{To: to})
			if err != nil {
				return "", err
			}
			return f.Wait(ctx) // releases the only slot while waiting
		}))
	defer s.Shutdown(ctx)
	f, err := report.Enqueue(ctx, s, "boss@example.com")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	// Output: sent to boss@example.com <nil>
}

// The caller's baggage, like its trace, reaches the steps of a workflow.
func ExampleSharedTrace() {
	order := scheduler.NewTask[int, string]("order", scheduler.Timeout(time.Minute), scheduler.SharedTrace())
	charge := scheduler.NewTask[int, string]("charge", scheduler.Timeout(time.Minute))
	s := begin(
		scheduler.WithHandler(order, func(ctx context.Context, amount int) (string, error) {
			return charge.Step(ctx, "charge", amount).Wait(ctx)
		}),
		scheduler.WithHandler(charge, func(ctx context.Context, amount int) (string, error) {
			return fmt.Sprint("charged ", amount, " in ", baggage.FromContext(ctx).Member("region").Value()), nil
		}))
	defer s.Shutdown(context.Background())

	bag, err := baggage.Parse("region=eu")
	if err != nil {
		log.Fatal(err)
	}
	ctx := baggage.ContextWithBaggage(context.Background(), bag)
	run, err := order.Enqueue(ctx, s, 30)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: charged 30 in eu <nil>
}
