package docs_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// quiet keeps expected failures out of the output of the tests.
var quiet = scheduler.WithLogger(slog.New(slog.DiscardHandler))

type (
	Card    struct{ Number string }
	Receipt struct{ Payment string }
)

// Options on a task are defaults that each call can override.
var Charge = scheduler.NewTask[Card, Receipt]("billing.charge",
	scheduler.Timeout(30*time.Second),
	scheduler.Retry(scheduler.Backoff{Initial: time.Second, Max: time.Minute, Attempts: 5}),
)

func charge(ctx context.Context, card Card) (Receipt, error) {
	run := scheduler.Current(ctx)
	// The key is stable across attempts, so the payment service can deduplicate.
	return pay(ctx, card, run.IdempotencyKey().String())
}

func pay(_ context.Context, card Card, _ string) (Receipt, error) {
	if card.Number == "" {
		return Receipt{}, scheduler.Permanent(errors.New("no card"))
	}
	return Receipt{"paid with " + card.Number}, nil
}

var Transfer = scheduler.NewTask[Card, Receipt]("bank.transfer", scheduler.Timeout(time.Minute), scheduler.AtMostOnce())

// Recipients is a list of addresses. Earlier releases used a single string.
type Recipients []string

// UnmarshalJSON accepts both forms, since pending runs still have the old one.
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
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), quiet, scheduler.WithFunc(scheduler.NewJob[newMail]("mail", scheduler.Timeout(time.Minute)), func(_ context.Context, m newMail) error {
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

type Vector []float32

// Embed computes a text embedding.
var Embed = scheduler.NewTask[string, Vector]("embed", scheduler.Timeout(time.Minute))

func embedding(model interface {
	Embed(ctx context.Context, texts []string) ([]Vector, error)
},
) (*scheduler.Scheduler, error) {
	return scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithBatch(Embed, 32, 20*time.Millisecond, func(ctx context.Context, texts []string) ([]Vector, error) {
			return model.Embed(ctx, texts) // one result per input
		}),
	)
}

var _ = embedding

func Example_runs() {
	ctx := context.Background()
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithHandler(Charge, charge),
		scheduler.WithQueue("payments", scheduler.Queue{Limit: 20}), // at most 20 concurrent runs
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

	// One unfinished run per invoice. A duplicate returns a *UniqueError.
	_, err = Charge.Enqueue(ctx, s, card, scheduler.Unique("invoice 4711"))
	fmt.Println(err)

	id := scheduler.NewRunID()
	// One run per ID. Create it with NewRunID and store it with your data.
	_, err = Charge.Enqueue(ctx, s, card, scheduler.WithID(id))
	fmt.Println(err)
	_, err = Charge.Enqueue(ctx, s, card, scheduler.WithID(id))
	fmt.Println(errors.Is(err, scheduler.ErrConflict))

	if _, err := Charge.Future(s, id).Wait(ctx); err != nil {
		log.Fatal(err)
	}
	why, err := s.Explain(ctx, id)
	fmt.Println(why.Reason) // queue "payments" is at its concurrency limit of 20 (20 running)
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
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithHandler(Charge, charge), quiet)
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
	// 3 runs retried
	// <nil>
}

var alert = func(text string) { fmt.Println(text) }

func Example_alerts() {
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithOnFailed(func(ctx context.Context, r scheduler.Run) {
			if r.FailedInARow <= 1 { // first failure of a schedule, or 0 for an enqueued run
				alert(r.Task + " failed: " + r.Error)
			}
		}),
		scheduler.WithOnRecovered(func(ctx context.Context, r scheduler.Run) {
			alert(r.Schedule + " recovered")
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
	// billing.charge failed: no card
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
	fmt.Println(n, "runs retried")
	return err
}

const rows = 2500

// Import reads a file, resuming from checkpoints.
var Import = scheduler.NewJob[string]("import",
	scheduler.Retry(scheduler.Backoff{Attempts: scheduler.Unlimited, Max: time.Minute}),
	scheduler.TotalTimeout(24*time.Hour))

func importFile(ctx context.Context, name string) error {
	run := scheduler.Current(ctx)
	var done int
	run.Resume(&done) // load the last checkpoint, if any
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
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithFunc(Import, importFile), quiet)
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

func TestImport_OutlastsOccasionalErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const pages = 3000
		s := apitest.Start(t, scheduler.WithFunc(Import, func(ctx context.Context, _ string) error {
			run := scheduler.Current(ctx)
			var done int
			run.Resume(&done)
			if done == pages {
				return nil
			}
			return errors.Join(run.Checkpoint(done+100), errors.New("connection lost"))
		}))
		apitest.Wait(t, apitest.Enqueue(t, s, Import, "customers.csv"))
	})
}
