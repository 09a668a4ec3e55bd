package scheduler_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
)

func ExampleScheduler_Get() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com", Subject: "hello"}, scheduler.In(time.Hour))
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Get(ctx, f.ID())
	fmt.Println(run.Task, run.State, string(run.Input), err)

	_, err = s.Get(ctx, scheduler.RunID{})
	fmt.Println(errors.Is(err, scheduler.ErrNotFound))
	// Output:
	// email.send scheduled {"To":"a@example.com","Subject":"hello"} <nil>
	// true
}

func ExampleScheduler_Logs() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, func(ctx context.Context, e Email) (string, error) {
		scheduler.Current(ctx).Logger().Info("connects", "to", e.To)
		fmt.Fprintln(scheduler.Current(ctx).Output(), "250 OK")
		return "", nil
	}))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})
	if err != nil {
		log.Fatal(err)
	}
	for line, err := range s.Logs(ctx, f.ID(), scheduler.LogFilter{Follow: true}) { // until the run finishes
		fmt.Println(line.Number, line.Source, line.Text, err)
	}
	// Output:
	// 1 log connects to=a@example.com <nil>
	// 2 output 250 OK <nil>
}

func ExampleScheduler_Await() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	id, err := s.Enqueue(ctx, SendEmail.With(Email{To: "a@example.com"}))
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, id)
	fmt.Println(run.State, string(run.Result), err)
	// Output: succeeded "sent to a@example.com" <nil>
}

func ExampleScheduler_Runs() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	for i := range 3 {
		if _, err := SendEmail.Enqueue(ctx, s, Email{Subject: fmt.Sprint(i)}, scheduler.In(time.Hour)); err != nil {
			log.Fatal(err)
		}
	}
	waiting := scheduler.RunFilter{Tasks: []string{"email.send"}, States: []scheduler.RunState{scheduler.Scheduled, scheduler.Ready}}
	for run, err := range s.Runs(ctx, waiting) { // newest first
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(string(run.Input))
	}
	// Output:
	// {"To":"","Subject":"2"}
	// {"To":"","Subject":"1"}
	// {"To":"","Subject":"0"}
}

func ExampleScheduler_RetryMany() {
	ctx := context.Background()
	var repaired atomic.Bool
	s := begin(scheduler.WithHandler(SendEmail, func(ctx context.Context, e Email) (string, error) {
		if !repaired.Load() {
			return "", scheduler.Permanent(errors.New("the mail server is down"))
		}
		return send(ctx, e)
	}))
	defer s.Shutdown(ctx)
	mails, err := SendEmail.EnqueueMany(ctx, s, []Email{{To: "a@example.com"}, {To: "b@example.com"}})
	if err != nil {
		log.Fatal(err)
	}
	for _, mail := range mails {
		_, err := mail.Wait(ctx)
		fmt.Println(err != nil)
	}

	repaired.Store(true)
	n, err := s.RetryMany(ctx, scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}, Text: "mail server"})
	fmt.Println(n, err)
	// Output:
	// true
	// true
	// 2 <nil>
}

func ExampleScheduler_CancelMany() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	if _, err := SendEmail.EnqueueMany(ctx, s, make([]Email, 3), scheduler.Meta("campaign", "spring"), scheduler.In(time.Hour)); err != nil {
		log.Fatal(err)
	}
	fmt.Println(s.CancelMany(ctx, scheduler.RunFilter{Meta: map[string]string{"campaign": "spring"}}))
	// Output: 3 <nil>
}

func ExampleScheduler_Count() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	if _, err := SendEmail.EnqueueMany(ctx, s, make([]Email, 3), scheduler.In(time.Hour)); err != nil {
		log.Fatal(err)
	}

	counts, err := s.Count(ctx, scheduler.RunFilter{From: time.Now().Add(-time.Hour)}, "task", "state")
	if err != nil {
		log.Fatal(err)
	}
	for _, c := range counts {
		fmt.Println(c.Task, c.State, c.N)
	}
	// Output: email.send scheduled 3
}

func ExampleScheduler_RetryNow() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"}, scheduler.In(time.Hour))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.RetryNow(ctx, f.ID()); err != nil { // skip the delay
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	// Output: sent to a@example.com <nil>
}

func ExampleScheduler_RunAgain() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	first, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})
	if err != nil {
		log.Fatal(err)
	}
	id, err := s.RunAgain(ctx, first.ID()) // resend the email
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(SendEmail.Future(s, id).Wait(ctx))
	// Output: sent to a@example.com <nil>
}

func ExampleScheduler_Explain() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send), scheduler.WithQueue("mail", scheduler.Queue{Limit: 10}))
	defer s.Shutdown(ctx)
	if err := s.PauseQueue(ctx, "mail"); err != nil {
		log.Fatal(err)
	}
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"}, scheduler.InQueue("mail"))
	if err != nil {
		log.Fatal(err)
	}
	why, err := s.Explain(ctx, f.ID())
	fmt.Println(why.Run.State, err)
	fmt.Println(why.Reason)
	for _, gate := range why.Gates { // conditions for starting
		fmt.Println(gate.Name, gate.Open)
	}
	if err := s.ResumeQueue(ctx, "mail"); err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	// Output:
	// ready <nil>
	// queue "mail" is paused
	// paused false
	// breaker true
	// tenant_paused true
	// tenant_limit true
	// queue_limit true
	// key_limit true
	// tenant_rate true
	// queue_rate true
	// key_rate true
	// clock true
	// handler true
	// labels true
	// resources true
	// due true
	// worker true
	// sent to a@example.com <nil>
}

func ExampleScheduler_Events() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	f, err := SendEmail.Enqueue(ctx, s, Email{})
	if err != nil {
		log.Fatal(err)
	}
	if _, err := f.Wait(ctx); err != nil {
		log.Fatal(err)
	}
	for e, err := range s.Events(ctx, scheduler.EventFilter{Run: f.ID()}) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(e.Kind, e.State, e.Attempt)
	}
	// Output:
	// enqueued scheduled 0
	// leased running 1
	// finished succeeded 1
}

func ExampleScheduler_Events_follow() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(context.Background())
	events := s.Events(ctx, scheduler.EventFilter{Follow: true, Kinds: []string{"finished"}}) // from now on
	for range 2 {
		if _, err := SendEmail.Enqueue(ctx, s, Email{}); err != nil {
			log.Fatal(err)
		}
	}

	n := 0
	for e, err := range events {
		if err != nil {
			fmt.Println(err)
			break
		}
		fmt.Println(e.Task, e.State)
		if n++; n == 2 {
			stop()
		}
	}
	// Output:
	// email.send succeeded
	// email.send succeeded
	// scheduler: events: context canceled
}

func ExampleScheduler_Stats() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send), scheduler.WithQueue("mail", scheduler.Queue{Limit: 10}))
	defer s.Shutdown(ctx)
	if _, err := SendEmail.Enqueue(ctx, s, Email{}, scheduler.InQueue("mail"), scheduler.In(time.Hour)); err != nil {
		log.Fatal(err)
	}
	stats, err := s.Stats(ctx)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(stats.Live)
	for _, q := range stats.Queues {
		fmt.Printf("%s: limit %d, waiting %d, leased %d\n", q.Name, q.Limit, q.Waiting, q.Leased)
	}
	// Output:
	// 1
	// mail: limit 10, waiting 1, leased 0
}

// SetQueue replaces the whole configuration. To change one limit, start from the
// current values.
func ExampleScheduler_SetQueue() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send), scheduler.WithQueue("mail", scheduler.Queue{Limit: 10, MaxWaiting: 1000}))
	defer s.Shutdown(ctx)
	stats, err := s.Stats(ctx)
	if err != nil {
		log.Fatal(err)
	}

	mail := stats.Queues[0].Queue()
	mail.Limit = 20
	if err := s.SetQueue(ctx, "mail", mail); err != nil {
		log.Fatal(err)
	}
	stats, err = s.Stats(ctx)
	fmt.Println(stats.Queues[0].Limit, stats.Queues[0].MaxWaiting, err)
	// Output: 20 1000 <nil>
}

// The audit log records who changed what, and why.
func ExampleBy() {
	ctx := context.Background()
	s := begin(scheduler.WithQueue("mail", scheduler.Queue{Limit: 10}))
	defer s.Shutdown(ctx)
	ann := scheduler.By(ctx, "ann", "the mail server is down")
	if err := s.SetQueue(ann, "mail", scheduler.Queue{Limit: 1}); err != nil {
		log.Fatal(err)
	}

	for e, err := range s.Events(ctx, scheduler.EventFilter{Kinds: []string{"changed"}}) {
		if err != nil {
			log.Fatal(err)
		}
		if e.Author == "ann" {
			fmt.Printf("%s: %s %s, %s (%s)\n", e.Author, e.Action, e.Target, e.Detail, e.Note)
		}
	}
	// Output: ann: set queue mail, limit: 10 → 1 (the mail server is down)
}

func ExampleWithTenant() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send),
		scheduler.WithTenant(scheduler.AnyTenant, scheduler.Tenant{Limit: 5}), // defaults for all tenants
		scheduler.WithTenant("acme", scheduler.Tenant{Weight: 4, Limit: 200}))
	defer s.Shutdown(ctx)
	if err := s.PauseTenant(ctx, "acme"); err != nil {
		log.Fatal(err)
	}
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"}, scheduler.ForTenant("acme"))
	if err != nil {
		log.Fatal(err)
	}
	why, err := s.Explain(ctx, f.ID())
	fmt.Println(why.Reason, err)

	if err := s.ResumeTenant(ctx, "acme"); err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	// Output:
	// tenant "acme" is paused <nil>
	// sent to a@example.com <nil>
}

func ExampleScheduler_Workers() {
	ctx := context.Background()
	s := begin(scheduler.WithNodeID("a"), scheduler.WithConcurrency(8), scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	workers, err := s.Workers(ctx)
	if err != nil {
		log.Fatal(err)
	}
	for _, w := range workers {
		fmt.Println(w.Node, w.Tasks, w.Slots, w.Connected)
	}
	// Output: a [email.send] 8 true
}

func ExampleScheduler_Backup() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)
	var file bytes.Buffer // typically an os.File
	fmt.Println(s.Backup(ctx, &file), file.Len() > 0)
	// Output: <nil> true
}

func ExampleScheduler_ChangeRuns() {
	ctx := context.Background()
	render := scheduler.NewJob[int]("render", scheduler.Timeout(5*time.Minute))
	s := begin(scheduler.WithFunc(render, func(context.Context, int) error { return nil }))
	defer s.Shutdown(ctx)

	// This run has the timeout of an earlier release.
	if _, err := s.Enqueue(ctx, render.With(1, scheduler.Timeout(time.Second), scheduler.In(time.Hour))); err != nil {
		log.Fatal(err)
	}

	renders := scheduler.RunFilter{Tasks: []string{render.Name()}}
	result, err := s.ChangeRuns(ctx, renders, scheduler.FromTask("timeout"), scheduler.Priority(scheduler.High))
	fmt.Println(result.Changed, result.Differences, err)
	// Output: 1 map[priority: normal -> high:1 timeout: 1s -> 5m0s:1] <nil>
}

func ExampleScheduler_EraseTenant() {
	digest := scheduler.NewJob[string]("digest", scheduler.Timeout(time.Minute))
	ctx := context.Background()
	s := begin(scheduler.WithFunc(digest, func(context.Context, string) error { return nil }))
	defer s.Shutdown(ctx)

	call := digest.With("ann@example.com", scheduler.ForTenant("Acme, Inc."))
	if err := s.Schedule(ctx, "digest-42", scheduler.Every(24*time.Hour), call); err != nil {
		log.Fatal(err)
	}
	runToEnd(ctx, s, call)

	erased, err := s.EraseTenant(ctx, "Acme, Inc.")
	fmt.Println(erased.Schedules, erased.Runs, len(erased.Remaining), err)
	// Output: 1 1 0 <nil>
}

// Retention can differ by outcome and by task.
func ExampleRetain() {
	payroll := scheduler.NewJob[string]("payroll", scheduler.Timeout(time.Hour), scheduler.Retain(400*24*time.Hour))
	ping := scheduler.NewJob[string]("ping", scheduler.Timeout(10*time.Second), scheduler.Retain(time.Hour), scheduler.RetainFailed(72*time.Hour))
	handle := func(context.Context, string) error { return nil }
	ctx := context.Background()
	s := begin(
		scheduler.WithRetention(scheduler.Retention{MaxAge: 24 * time.Hour, FailedMaxAge: 30 * 24 * time.Hour, MaxRuns: 1_000_000, MaxBytes: 8 << 30}),
		scheduler.WithFunc(payroll, handle), scheduler.WithFunc(ping, handle),
	)
	defer s.Shutdown(ctx)

	future, err := payroll.Enqueue(ctx, s, "March")
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, future.ID())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Options["retain"])
	// Output: 9600h0m0s
}

// A customer's finished runs are deleted, and their data is removed from the nodes' files.
func ExampleScheduler_DeleteMany() {
	invoice := scheduler.NewJob[string]("invoice", scheduler.Timeout(time.Minute))
	ctx := context.Background()
	s := begin(scheduler.WithFunc(invoice, func(context.Context, string) error { return nil }))
	defer s.Shutdown(ctx)
	future, err := invoice.Enqueue(ctx, s, "March", scheduler.ForTenant("acme"))
	if err == nil {
		_, err = future.Wait(ctx)
	}
	if err != nil {
		log.Fatal(err)
	}

	n, err := s.DeleteMany(ctx, scheduler.RunFilter{Tenants: []string{"acme"}})
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Purge(ctx); err != nil {
		log.Fatal(err)
	}
	fmt.Println("deleted", n)
	// Output: deleted 1
}

// A webhook knows the order number, but not the run's ID.
func ExampleTask_Find() {
	order := scheduler.NewTask[string, string]("order", scheduler.Timeout(time.Minute))
	paid := scheduler.NewSignal[string]("paid")
	ctx := context.Background()
	s := begin(scheduler.WithHandler(order, func(ctx context.Context, item string) (string, error) {
		method, err := paid.Receive(ctx, "payment").Wait(ctx)
		return item + " paid by " + method, err
	}))
	defer s.Shutdown(ctx)
	if _, err := order.Enqueue(ctx, s, "lamp", scheduler.Unique("order-4711")); err != nil {
		log.Fatal(err)
	}

	run, err := order.Find(ctx, s, "order-4711")
	if err != nil {
		log.Fatal(err)
	}
	if err := paid.Send(ctx, s, run.ID(), "card"); err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: lamp paid by card <nil>
}

func ExampleWatch() {
	type status struct{ Stage string }
	order := scheduler.NewJob[string]("order", scheduler.Timeout(time.Minute))
	paid := scheduler.NewSignal[string]("paid")
	ctx := context.Background()
	s := begin(scheduler.WithFunc(order, func(ctx context.Context, _ string) error {
		if err := scheduler.Publish(ctx, status{"awaiting payment"}); err != nil {
			return err
		}
		if _, err := paid.Receive(ctx, "payment").Wait(ctx); err != nil {
			return err
		}
		return scheduler.Publish(ctx, status{"shipped"})
	}))
	defer s.Shutdown(ctx)
	run, err := order.Enqueue(ctx, s, "lamp")
	if err != nil {
		log.Fatal(err)
	}

	for state, err := range scheduler.Watch[status](ctx, s, run.ID()) {
		if err == nil && state.Stage == "awaiting payment" {
			err = paid.Send(ctx, s, run.ID(), "card")
		}
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(state.Stage)
	}
	// Output:
	// awaiting payment
	// shipped
}
