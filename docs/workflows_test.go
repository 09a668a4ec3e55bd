package docs_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

type Order struct{ Card, Goods string }

type CardCharge struct{ Card, Key string }

// The guide's first workflow and its steps.
var (
	Fulfill = scheduler.NewTask[Order, string]("fulfill", scheduler.Timeout(time.Minute), scheduler.StrictRetry())
	Pay     = scheduler.NewTask[string, string]("pay", scheduler.Timeout(time.Minute))    // takes a card, returns a payment ID
	Refund  = scheduler.NewTask[string, string]("refund", scheduler.Timeout(time.Minute)) // takes a payment ID
	Ship    = scheduler.NewTask[Order, string]("ship", scheduler.Timeout(time.Minute))
)

func fulfill(ctx context.Context, o Order) (string, error) {
	paid := Pay.Step(ctx, "pay", o.Card)
	Refund.From(ctx, "refund", paid, scheduler.Undo()) // only on failure or cancellation
	if _, err := paid.Wait(ctx); err != nil {
		return "", err
	}
	return Ship.Step(ctx, "ship", o).Wait(ctx)
}

// Other tasks used as steps.
var (
	Debit   = scheduler.NewTask[CardCharge, string]("debit", scheduler.Timeout(time.Minute))
	Wallet  = scheduler.NewTask[Order, string]("wallet", scheduler.Timeout(time.Minute))
	Courier = scheduler.NewTask[Order, string]("courier", scheduler.Timeout(time.Minute))
	Remind  = scheduler.NewTask[string, string]("remind", scheduler.Timeout(time.Minute))
	Deploy  = scheduler.NewTask[string, string]("deploy", scheduler.Timeout(time.Minute))
	Load    = scheduler.NewTask[string, string]("load", scheduler.Timeout(time.Minute))
	Export  = scheduler.NewTask[string, string]("export", scheduler.Timeout(time.Minute))
	Clean   = scheduler.NewTask[string, string]("clean", scheduler.Timeout(time.Minute))
	Archive = scheduler.NewTask[string, string]("archive", scheduler.Timeout(time.Minute))
	Summary = scheduler.NewTask[string, string]("summary", scheduler.Timeout(time.Minute))
)

// Other workflows.
var (
	LoadAll  = scheduler.NewTask[[]string, []string]("load all", scheduler.Timeout(time.Minute))
	Checkout = scheduler.NewTask[Order, string]("checkout", scheduler.Timeout(time.Minute))
	Release  = scheduler.NewTask[string, string]("release", scheduler.Timeout(time.Minute))
	Payment  = scheduler.NewTask[string, string]("payment", scheduler.Timeout(time.Minute))
	Purchase = scheduler.NewTask[Order, string]("purchase", scheduler.Timeout(time.Minute))
	Account  = scheduler.NewJob[int]("account", scheduler.Timeout(time.Minute))
	Dispatch = scheduler.NewTask[Order, string]("dispatch", scheduler.Timeout(time.Minute))
	Nightly  = scheduler.NewTask[string, string]("nightly", scheduler.Timeout(time.Minute))
)

func chargeCard(_ context.Context, card string) (string, error) { return "payment by " + card, nil }

func refundPayment(_ context.Context, id string) (string, error) { return "refunded " + id, nil }

func shipOrder(_ context.Context, o Order) (string, error) { return "shipped " + o.Goods, nil }

func Example_workflow() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "docs")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithDataDir(dir),
		scheduler.WithHandler(Fulfill, fulfill),
		scheduler.WithHandler(Pay, chargeCard),
		scheduler.WithHandler(Refund, refundPayment),
		scheduler.WithHandler(Ship, shipOrder),
	)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	run, err := Fulfill.Enqueue(ctx, s, Order{Card: "visa", Goods: "shoes"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: shipped shoes <nil>
}

func TestFulfill_SurvivesReplay(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		if _, err := Fulfill.Enqueue(t.Context(), s, Order{"visa", "shoes"}); err != nil {
			t.Fatal(err)
		}
		s.Advance(time.Minute)
		s.WantRuns(t, "pay", 1)
		s.WantRuns(t, "fulfill", 1)
	}, append(new(fakeShop).options(), schedulertest.ForceReplay(t), schedulertest.CheckInputs(t))...)
}

func TestFulfill_RefundsFailedShipment(t *testing.T) {
	runShop(t, func(t *testing.T, shop *fakeShop) {
		shop.fail("ship")
		shop.enqueue(t, Fulfill.With(Order{}))
		shop.wantCalls(t, "pay ship refund")
	})
}

func loadAll(ctx context.Context, files []string) ([]string, error) {
	loads := make([]scheduler.Future[string], len(files))
	for i, file := range files {
		loads[i] = Load.Step(ctx, "load "+file, file)
	}
	return scheduler.WaitAll(ctx, loads)
}

func TestLoadAll_FansOut(t *testing.T) {
	runShop(t, func(t *testing.T, shop *fakeShop) {
		shop.enqueue(t, LoadAll.With([]string{"a", "b"}))
		shop.wantCalls(t, "load load")
	})
}

func checkout(ctx context.Context, o Order) (string, error) {
	_, err := Pay.Step(ctx, "card", o.Card).Wait(ctx)
	if _, failed := errors.AsType[*scheduler.RunError](err); failed {
		_, err = Wallet.Step(ctx, "wallet", o).Wait(ctx)
	}
	if err != nil {
		return "", err
	}
	return Ship.Step(ctx, "ship", o).Wait(ctx)
}

func TestCheckout_RetryRepeatsOnlyShipping(t *testing.T) {
	runShop(t, func(t *testing.T, shop *fakeShop) {
		shop.fail("pay", "ship")
		id := shop.enqueue(t, Checkout.With(Order{}))
		shop.wantCalls(t, "pay wallet ship")

		shop.fail()
		if err := shop.s.RetryNow(t.Context(), id); err != nil {
			t.Fatal(err)
		}
		shop.wantCalls(t, "pay wallet ship ship")
	})
}

var GoLive = scheduler.NewSignal[scheduler.Approval]("go-live")

func release(ctx context.Context, version string) (string, error) {
	approval := GoLive.Receive(ctx, "approval", scheduler.ExpireAfter(48*time.Hour))
	first, err := scheduler.WaitAny(ctx, "day one", approval, scheduler.Timer(ctx, "timer", 24*time.Hour))
	if err != nil {
		return "", err
	}
	if first == 1 {
		Remind.Step(ctx, "remind", version)
	}
	if decision, err := approval.Wait(ctx); err != nil || !decision.Approved {
		return "not approved", err
	}
	return Deploy.Step(ctx, "deploy", version).Wait(ctx)
}

func TestRelease_RemindsThenDeploys(t *testing.T) {
	runShop(t, func(t *testing.T, shop *fakeShop) {
		ctx, s, requestID := t.Context(), shop.s, "request-1"
		run, err := Release.Enqueue(ctx, s, "v2")
		if err != nil {
			t.Fatal(err)
		}
		s.Advance(25 * time.Hour)
		for range 2 {
			err = GoLive.WithKey(requestID).Send(ctx, s, run.ID(), scheduler.Approval{Approved: true})
			if err != nil {
				t.Fatal(err)
			}
			shop.wantCalls(t, "remind deploy")
		}
	})
}

func payment(ctx context.Context, card string) (string, error) {
	key := scheduler.Current(ctx).IdempotencyKey().String() // identifies the charge at the bank
	paid := Debit.Step(ctx, "pay", CardCharge{Card: card, Key: key})
	Refund.Step(ctx, "refund", key, scheduler.Undo())
	return paid.Wait(ctx)
}

func purchase(ctx context.Context, o Order) (string, error) {
	paid := Payment.Step(ctx, "payment", o.Card, scheduler.UndoWithParent())
	return Ship.Step(ctx, "ship", o, scheduler.Needs(paid)).Wait(ctx)
}

func TestPurchase_RefundsAfterAnyFailure(t *testing.T) {
	for failing, want := range map[string]string{"none": "debit ship", "debit": "debit refund", "ship": "debit ship refund"} {
		t.Run(failing, func(t *testing.T) {
			runShop(t, func(t *testing.T, shop *fakeShop) {
				shop.fail(failing)
				shop.enqueue(t, Purchase.With(Order{}))
				shop.wantCalls(t, want)
			})
		})
	}
}

// The retry restarts the payment, because its lock was released. This time the debit
// fails, and the refund must name the charge that the first execution made.
func TestPayment_RefundsAfterRestart(t *testing.T) {
	var keys []string
	record := func(key string, succeeds bool) (string, error) {
		if keys = append(keys, key); !succeeds {
			return "", scheduler.Permanent(errors.New("injected failure"))
		}
		return "", nil
	}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		id, err := s.Enqueue(t.Context(), Purchase.With(Order{}))
		if s.Advance(time.Minute); err == nil {
			err = s.RetryNow(t.Context(), id)
		}
		s.Advance(time.Minute)
		if err != nil || len(keys) != 3 || len(slices.Compact(slices.Clone(keys))) != 1 {
			t.Errorf("got keys %q and error %v, want two debits and a refund with one key", keys, err)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention,
		scheduler.WithHandler(Purchase, func(ctx context.Context, o Order) (string, error) {
			locked := scheduler.Needs(Load.Step(ctx, "lock", ""))
			Load.Step(ctx, "unlock", "", locked, scheduler.Finally())
			_, err := Payment.Step(ctx, "payment", o.Card, locked).Wait(ctx)
			return "", scheduler.Permanent(errors.Join(err, errors.New("out of stock")))
		}),
		scheduler.WithHandler(Payment, payment),
		scheduler.WithHandler(Load, func(context.Context, string) (string, error) { return "", nil }),
		scheduler.WithHandler(Debit, func(_ context.Context, in CardCharge) (string, error) { return record(in.Key, len(keys) == 0) }),
		scheduler.WithHandler(Refund, func(_ context.Context, key string) (string, error) { return record(key, true) }),
	)
}

var Deposit = scheduler.NewSignal[int]("deposit")

func account(ctx context.Context, balance int) error {
	if err := scheduler.Publish(ctx, balance); err != nil {
		return err
	}
	amount, err := Deposit.Receive(ctx, "deposit").Wait(ctx)
	if err != nil {
		return err
	}
	return Account.ContinueAsNew(ctx, balance+amount)
}

func TestAccount_PublishesBalance(t *testing.T) {
	runShop(t, func(t *testing.T, shop *fakeShop) {
		id := shop.enqueue(t, Account.With(0))
		for range 3 {
			if err := Deposit.Send(t.Context(), shop.s, id, 10); err != nil {
				t.Fatal(err)
			}
		}
		shop.s.Advance(time.Minute)

		for _, want := range []string{"0", "10", "20", "30"} {
			run, err := shop.s.Get(t.Context(), id)
			if err != nil || string(run.Published) != want {
				t.Fatalf("Published = %s, %v; want %s", run.Published, err, want)
			}
			id = run.ContinuedAs
		}
	})
}

func dispatch(ctx context.Context, o Order) (string, error) {
	version, err := scheduler.Version(ctx, "carrier", 1)
	if err != nil {
		return "", err
	}
	if version == 0 {
		return Ship.Step(ctx, "ship", o).Wait(ctx)
	}
	return Courier.Step(ctx, "courier", o).Wait(ctx)
}

func TestDispatch_NewRunsUseLatestVersion(t *testing.T) {
	runShop(t, func(t *testing.T, shop *fakeShop) {
		shop.enqueue(t, Dispatch.With(Order{}))
		shop.wantCalls(t, "courier")
	})
}

func nightly(ctx context.Context, shop string) (scheduler.Future[string], error) {
	sales := Export.Step(ctx, "export", shop)
	clean := Clean.From(ctx, "clean", sales)
	Archive.From(ctx, "archive", sales, scheduler.Optional())
	return Summary.From(ctx, "report", clean), nil
}

func TestNightly_ToleratesOptionalFailure(t *testing.T) {
	runShop(t, func(t *testing.T, shop *fakeShop) {
		shop.fail("archive")
		fromFile, err := shop.s.RunNow(t.Context(), "nightly")
		if err != nil {
			t.Fatal(err)
		}
		for _, id := range []scheduler.RunID{fromFile, shop.enqueue(t, Nightly.With("Berlin"))} {
			if got, err := Nightly.Future(shop.s, id).Wait(t.Context()); got != "summary" || err != nil {
				t.Errorf("Wait() = %q, %v; want summary", got, err)
			}
		}
	}, scheduler.WithScheduleFile("testdata/nightly.yaml"))
}

// A fakeShop implements the step tasks and records their calls.
type fakeShop struct {
	s *schedulertest.Scheduler

	mu      sync.Mutex
	calls   []string
	failing []string
}

// runShop runs a test with the guide's workflows, replaying them at every wait.
func runShop(t *testing.T, test func(*testing.T, *fakeShop), opts ...scheduler.Option) {
	t.Helper()
	shop := new(fakeShop)
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		shop.s = s
		test(t, shop)
	}, append(slices.Concat(shop.options(), opts), scheduler.WithEdition(2027), apitest.ProductionRetention, schedulertest.ForceReplay(t))...)
}

func (f *fakeShop) options() []scheduler.Option {
	opts := []scheduler.Option{
		scheduler.WithEdition(2027),
		scheduler.WithHandler(Fulfill, fulfill),
		scheduler.WithHandler(LoadAll, loadAll),
		scheduler.WithHandler(Checkout, checkout),
		scheduler.WithHandler(Release, release),
		scheduler.WithHandler(Payment, payment),
		scheduler.WithHandler(Purchase, purchase),
		scheduler.WithFunc(Account, account),
		scheduler.WithHandler(Dispatch, dispatch),
		scheduler.WithGraph(Nightly, nightly),
	}
	for _, task := range []interface{ Name() string }{Pay, Debit, Refund, Wallet, Ship, Courier, Remind, Deploy, Load, Export, Clean, Archive, Summary} {
		opts = append(opts, scheduler.WithHandler(scheduler.NewTask[any, string](task.Name(), scheduler.Timeout(time.Minute)), f.handle))
	}
	return opts
}

func (f *fakeShop) handle(ctx context.Context, _ any) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	task := scheduler.Current(ctx).Task()
	f.calls = append(f.calls, task)
	if slices.Contains(f.failing, task) {
		return "", scheduler.Permanent(errors.New("injected failure"))
	}
	return task, nil
}

// fail replaces the set of tasks that fail permanently.
func (f *fakeShop) fail(tasks ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.failing = tasks
}

func (f *fakeShop) enqueue(t *testing.T, call scheduler.Call) scheduler.RunID {
	t.Helper()
	id, err := f.s.Enqueue(t.Context(), call)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func (f *fakeShop) wantCalls(t *testing.T, want string) {
	t.Helper()
	f.s.Advance(time.Minute)
	f.mu.Lock()
	defer f.mu.Unlock()
	if got := strings.Join(f.calls, " "); got != want {
		t.Errorf("calls = %q, want %q", got, want)
	}
}
