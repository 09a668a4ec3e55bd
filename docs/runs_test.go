package docs_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"time"

	"github.com/escapement-go/scheduler"
)

// quiet keeps expected failures out of the output of the tests.
var quiet = scheduler.WithLogger(slog.New(slog.DiscardHandler))

type (
	Card    struct{ Number string }
	Receipt struct{ Payment string }
)

// Charge has defaults for its runs; each call may say otherwise.
var Charge = scheduler.NewTask[Card, Receipt]("billing.charge",
	scheduler.Timeout(30*time.Second),
	scheduler.Retry(scheduler.Backoff{Initial: time.Second, Max: time.Minute, Attempts: 5}),
)

func charge(ctx context.Context, card Card) (Receipt, error) {
	run := scheduler.Current(ctx)
	// It is the same in each attempt. Most payment services take such a key.
	return pay(ctx, card, run.IdempotencyKey().String())
}

func pay(_ context.Context, card Card, _ string) (Receipt, error) {
	if card.Number == "" {
		return Receipt{}, scheduler.Permanent(errors.New("no card"))
	}
	return Receipt{"paid with " + card.Number}, nil
}

// transfer is for a service that takes no key: a call that may have been made is not repeated.
func transfer(ctx context.Context, card Card) (Receipt, error) {
	if scheduler.Current(ctx).Attempt() > 1 {
		return Receipt{}, scheduler.Permanent(errors.New("nobody knows whether it was paid"))
	}
	return pay(ctx, card, "")
}

// Recipients are the addresses of a mail. It was a single one before.
type Recipients []string

// UnmarshalJSON reads both: runs that wait have the old form.
func (r *Recipients) UnmarshalJSON(data []byte) error {
	if err := json.Unmarshal(data, (*[]string)(r)); err == nil {
		return nil
	}
	var one string
	err := json.Unmarshal(data, &one)
	*r = Recipients{one}
	return err
}

func Example_inputOfAnotherType() {
	ctx := context.Background()
	type (
		oldMail struct{ To string }
		newMail struct{ To Recipients }
	)
	s, err := scheduler.New(quiet, scheduler.WithFunc(scheduler.NewJob[newMail]("mail"), func(_ context.Context, m newMail) error {
		fmt.Printf("%q\n", m.To)
		return nil
	}))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	for _, call := range []scheduler.Call{
		scheduler.NewJob[oldMail]("mail").With(oldMail{"ann@example.com"}),
		scheduler.NewJob[newMail]("mail").With(newMail{Recipients{"ann@example.com", "bob@example.com"}}),
	} {
		id, err := s.Enqueue(ctx, call)
		if err != nil {
			log.Fatal(err)
		}
		if _, err := s.Await(ctx, id); err != nil {
			log.Fatal(err)
		}
	}
	// Output:
	// ["ann@example.com"]
	// ["ann@example.com" "bob@example.com"]
}

func Example_middleware() {
	ctx := context.Background()
	refund := scheduler.NewTask[Card, Receipt]("refund")
	s, err := scheduler.New(
		scheduler.WithHandler(refund, transfer), quiet,
		scheduler.WithMiddleware(func(ctx context.Context, next func(ctx context.Context) error) error {
			err := next(ctx)
			if err != nil && !scheduler.IsSnooze(err) && !errors.Is(context.Cause(ctx), scheduler.ErrShutdown) && !errors.Is(context.Cause(ctx), scheduler.ErrCanceled) {
				run := scheduler.Current(ctx).Run()
				slog.Error("attempt failed", "customer", run.Meta["customer"], "task", run.Task, "error", err)
			}
			return err
		}),
	)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	run, err := refund.Enqueue(ctx, s, Card{"4711"}, scheduler.Meta("customer", "7"))
	if err != nil {
		log.Fatal(err)
	}
	receipt, err := run.Wait(ctx)
	fmt.Println(receipt.Payment, err)
	// Output: paid with 4711 <nil>
}

type Vector []float32

// Embed makes vectors of texts.
var Embed = scheduler.NewTask[string, Vector]("embed")

func embedding(model interface {
	Embed(ctx context.Context, texts []string) ([]Vector, error)
},
) (*scheduler.Scheduler, error) {
	return scheduler.New(
		scheduler.WithBatch(Embed, 32, 20*time.Millisecond, func(ctx context.Context, texts []string) ([]Vector, error) {
			return model.Embed(ctx, texts) // one result for each text
		}),
	)
}

var _ = embedding

func Example_runs() {
	ctx := context.Background()
	s, err := scheduler.New(
		scheduler.WithHandler(Charge, charge),
		scheduler.WithQueue("payments", scheduler.Queue{Limit: 20}), // 20 at a time
	)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	card := Card{"4711"}
	run, err := Charge.Enqueue(ctx, s, card)
	if err != nil {
		log.Fatal(err)
	}
	receipt, err := run.Wait(ctx)
	fmt.Println(receipt.Payment, err)

	// One live run for each invoice: a second call gets a *UniqueError, which names the first run.
	_, err = Charge.Enqueue(ctx, s, card, scheduler.Unique("invoice 4711"))
	fmt.Println(err)

	id := scheduler.NewRunID()
	// An ID of your own, kept beside your data: however often you ask, there is one run.
	_, err = Charge.Enqueue(ctx, s, card, scheduler.WithID(id))
	fmt.Println(err)
	_, err = Charge.Enqueue(ctx, s, card, scheduler.WithID(id))
	fmt.Println(errors.Is(err, scheduler.ErrConflict))

	if _, err := Charge.Future(s, id).Wait(ctx); err != nil {
		log.Fatal(err)
	}
	why, err := s.Explain(ctx, id)
	fmt.Println(why.Reason) // queue "payments" runs 20 at a time and 20 are running
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// paid with 4711 <nil>
	// <nil>
	// <nil>
	// true
	// run succeeded
}

func Example_failures() {
	ctx := context.Background()
	s, err := scheduler.New(scheduler.WithHandler(Charge, charge), quiet)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)
	for range 3 {
		run, err := Charge.Enqueue(ctx, s, Card{})
		if err != nil {
			log.Fatal(err)
		}
		_, _ = run.Wait(ctx)
	}
	fmt.Println(retryTonight(ctx, s))
	// Output:
	// no card
	// no card
	// no card
	// 3 are retried
	// <nil>
}

var alert = func(text string) { fmt.Println(text) }

func Example_alerts() {
	s, err := scheduler.New(
		scheduler.WithOnFailed(func(ctx context.Context, r scheduler.Run) {
			if r.FailedInARow <= 1 { // the first one; it is 0 for a run of no schedule
				alert(r.Task + " fails: " + r.Error)
			}
		}),
		scheduler.WithOnRecovered(func(ctx context.Context, r scheduler.Run) {
			alert(r.Schedule + " works again")
		}),
		scheduler.WithHandler(Charge, charge), quiet)
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	run, err := Charge.Enqueue(ctx, s, Card{})
	if err != nil {
		log.Fatal(err)
	}
	_, _ = run.Wait(ctx)
	fmt.Println(s.Shutdown(ctx))
	// Output:
	// billing.charge fails: no card
	// <nil>
}

func retryTonight(ctx context.Context, s *scheduler.Scheduler) error {
	failed := scheduler.RunFilter{
		Tasks:         []string{"billing.charge"},
		States:        []scheduler.RunState{scheduler.Failed},
		FinishedSince: time.Now().Add(-12 * time.Hour),
	}
	for run, err := range s.Runs(ctx, failed) {
		if err != nil {
			return err
		}
		fmt.Println(run.Error)
	}
	n, err := s.RetryMany(ctx, failed)
	fmt.Println(n, "are retried")
	return err
}

const rows = 2500

// Import reads a file of which it need not read a row twice.
var Import = scheduler.NewJob[string]("import")

func importFile(ctx context.Context, name string) error {
	run := scheduler.Current(ctx)
	var done int
	run.Resume(&done) // where the attempt before was, if there was one
	for ; done < rows; done++ {
		if err := importRow(ctx, name, done); err != nil {
			return err
		}
		run.Progress(float64(done)/rows, "importing")
		if done%1000 == 0 {
			if err := run.Checkpoint(done); err != nil {
				return err
			}
		}
	}
	return nil
}

var failed bool

func importRow(_ context.Context, name string, row int) error {
	if row%1000 == 0 {
		fmt.Println(name, row)
	}
	if row == 1500 && !failed {
		failed = true
		return scheduler.RetryAfter(errors.New("connection lost"), time.Millisecond)
	}
	return nil
}

func Example_checkpoint() {
	ctx := context.Background()
	s, err := scheduler.New(scheduler.WithFunc(Import, importFile), quiet)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)
	run, err := Import.Enqueue(ctx, s, "customers.csv")
	if err != nil {
		log.Fatal(err)
	}
	_, err = run.Wait(ctx)
	fmt.Println(err)
	// Output:
	// customers.csv 0
	// customers.csv 1000
	// customers.csv 1000
	// customers.csv 2000
	// <nil>
}
