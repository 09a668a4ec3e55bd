package scheduler_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// A named wait keeps its signal when a release adds or removes other waits.
func ExampleSignal_Receive() {
	deploy := scheduler.NewTask[string, string]("deploy", scheduler.Timeout(time.Minute))
	approve := scheduler.NewSignal[scheduler.Approval]("approve")
	ctx := context.Background()
	s := begin(scheduler.WithHandler(deploy, func(ctx context.Context, version string) (string, error) {
		answer, err := approve.Receive(ctx, "production", scheduler.ExpireAfter(48*time.Hour)).Wait(ctx)
		return fmt.Sprint(version, " approved: ", answer.Approved), err
	}))
	defer s.Shutdown(ctx)

	run, err := deploy.Enqueue(ctx, s, "v2")
	if err != nil {
		log.Fatal(err)
	}
	if err := approve.Send(ctx, s, run.ID(), scheduler.Approval{Approved: true}); err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: v2 approved: true <nil>
}

// A payment races against a timer. A late payment cannot change the winner.
func ExampleWaitAny() {
	book := scheduler.NewTask[string, string]("book", scheduler.Timeout(time.Minute))
	paid := scheduler.NewSignal[string]("paid")
	ctx := context.Background()
	s := begin(scheduler.WithHandler(book, func(ctx context.Context, seat string) (string, error) {
		payment := paid.Receive(ctx, "payment")
		winner, err := scheduler.WaitAny(ctx, "payment or timeout", payment, scheduler.Timer(ctx, "timeout", time.Millisecond))
		if err != nil {
			return "", err
		}
		if winner == 1 {
			return "released " + seat, nil
		}
		return payment.Wait(ctx)
	}))
	defer s.Shutdown(ctx)

	run, err := book.Enqueue(ctx, s, "12A")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: released 12A <nil>
}

// A webhook that is delivered twice counts once.
func ExampleSignal_WithKey() {
	invoice := scheduler.NewTask[int, []string]("invoice", scheduler.Timeout(time.Minute))
	paid := scheduler.NewSignal[string]("paid")
	ctx := context.Background()
	s := begin(scheduler.WithHandler(invoice, func(ctx context.Context, _ int) ([]string, error) {
		return scheduler.WaitAll(ctx, []scheduler.Future[string]{paid.Receive(ctx, "deposit"), paid.Receive(ctx, "balance")})
	}))
	defer s.Shutdown(ctx)

	run, err := invoice.Enqueue(ctx, s, 1042)
	if err != nil {
		log.Fatal(err)
	}
	for _, event := range []string{"evt-1", "evt-1", "evt-2"} {
		if err := paid.WithKey(event).Send(ctx, s, run.ID(), event); err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println(run.Wait(ctx))
	// Output: [evt-1 evt-2] <nil>
}

// The first item starts the cart's workflow, and the second joins it.
func ExampleSignal_SendOrStart() {
	cart := scheduler.NewTask[string, []string]("cart", scheduler.Timeout(time.Minute))
	add := scheduler.NewSignal[string]("add")
	ctx := context.Background()
	s := begin(scheduler.WithHandler(cart, func(ctx context.Context, _ string) ([]string, error) {
		return scheduler.WaitAll(ctx, []scheduler.Future[string]{add.Receive(ctx, "first"), add.Receive(ctx, "second")})
	}))
	defer s.Shutdown(ctx)

	var id scheduler.RunID
	for _, item := range []string{"shoes", "socks"} {
		var err error
		if id, err = add.SendOrStart(ctx, s, cart.With("customer-7", scheduler.Unique("customer-7")), item); err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println(cart.Future(s, id).Wait(ctx))
	// Output: [shoes socks] <nil>
}

// Each run handles one deposit. The first run's ID addresses the whole chain.
func ExampleTask_ContinueAsNew() {
	save := scheduler.NewTask[int, int]("save", scheduler.Timeout(time.Minute))
	deposit := scheduler.NewSignal[int]("deposit")
	ctx := context.Background()
	s := begin(scheduler.WithHandler(save, func(ctx context.Context, balance int) (int, error) {
		amount, err := deposit.Receive(ctx, "deposit").Wait(ctx)
		if err != nil {
			return 0, err
		}
		if balance += amount; balance < 100 {
			return 0, save.ContinueAsNew(ctx, balance)
		}
		return balance, nil
	}))
	defer s.Shutdown(ctx)

	run, err := save.Enqueue(ctx, s, 0)
	if err != nil {
		log.Fatal(err)
	}
	for range 3 {
		if err := deposit.Send(ctx, s, run.ID(), 40); err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println(run.Wait(ctx))
	// Output: 120 <nil>
}

// A release switches carriers. Runs that are already past this point get
// version 0, and do not ship a second parcel.
func ExampleVersion() {
	order := scheduler.NewTask[string, string]("order", scheduler.Timeout(time.Minute))
	ctx := context.Background()
	s := begin(scheduler.WithHandler(order, func(ctx context.Context, item string) (string, error) {
		version, err := scheduler.Version(ctx, "carrier", 1)
		if err != nil {
			return "", err
		}
		carrier := "courier"
		if version == 0 {
			carrier = "post"
		}
		return scheduler.Step(ctx, "ship by "+carrier, func(context.Context) (string, error) { return item + " by " + carrier, nil })
	}))
	defer s.Shutdown(ctx)

	run, err := order.Enqueue(ctx, s, "shoes")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: shoes by courier <nil>
}

// An account replies to each withdrawal with the new balance, or rejects it.
func ExampleUpdate() {
	account := scheduler.NewTask[int, int]("account", scheduler.Timeout(time.Minute))
	withdraw := scheduler.NewUpdate[int, int]("withdraw")
	ctx := context.Background()
	s := begin(scheduler.WithHandler(account, func(ctx context.Context, balance int) (int, error) {
		for i := 1; balance > 0; i++ {
			req, err := withdraw.Receive(ctx, fmt.Sprint("withdrawal ", i)).Wait(ctx)
			if err != nil {
				return 0, err
			}
			var refusal error
			if req.Value > balance {
				refusal = errors.New("insufficient funds")
			} else {
				balance -= req.Value
			}
			if err := req.Reply(ctx, balance, refusal); err != nil {
				return 0, err
			}
		}
		return balance, nil
	}))
	defer s.Shutdown(ctx)

	balance, id, err := withdraw.WithKey("rent").CallOrStart(ctx, s, account.With(100, scheduler.Unique("account-7")), 60)
	fmt.Println(balance, err)
	fmt.Println(withdraw.WithKey("rent").Call(ctx, s, id, 60))
	_, err = withdraw.Call(ctx, s, id, 60)
	fmt.Println(errors.Is(err, scheduler.ErrRejected))

	fmt.Println(withdraw.Call(ctx, s, id, 40))
	run, err := s.Await(ctx, id)
	fmt.Println(run.State, err)
	// Output:
	// 40 <nil>
	// 40 <nil>
	// true
	// 0 <nil>
	// succeeded <nil>
}

func ExampleStream() {
	ctx := context.Background()

	var (
		Answer = scheduler.NewTask[string, scheduler.None]("answer", scheduler.Timeout(time.Minute))
		Tokens = scheduler.NewStream[string]("tokens")
	)

	answer := func(ctx context.Context, question string) (scheduler.None, error) {
		for token := range strings.FieldsSeq("it depends") {
			if err := Tokens.Append(ctx, token); err != nil {
				return scheduler.None{}, err
			}
		}
		return scheduler.None{}, nil
	}

	s := begin(scheduler.WithHandler(Answer, answer))
	defer s.Shutdown(ctx)

	run, err := Answer.Enqueue(ctx, s, "Is it fast?")
	if err != nil {
		log.Fatal(err)
	}
	for item, err := range Tokens.Read(ctx, s, run.ID(), 0) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(item.Offset, item.Value)
	}
	// Output:
	// 0 it
	// 1 depends
}

func ExampleStream_Follow() {
	ctx := context.Background()

	var (
		Countdown = scheduler.NewTask[int, scheduler.None]("countdown", scheduler.Timeout(time.Minute))
		Numbers   = scheduler.NewStream[int]("numbers")
	)

	countdown := func(ctx context.Context, n int) (scheduler.None, error) {
		if err := Numbers.Append(ctx, n); err != nil || n == 1 {
			return scheduler.None{}, err
		}
		return scheduler.None{}, Countdown.ContinueAsNew(ctx, n-1)
	}

	s := begin(scheduler.WithHandler(Countdown, countdown))
	defer s.Shutdown(ctx)

	run, err := Countdown.Enqueue(ctx, s, 3)
	if err != nil {
		log.Fatal(err)
	}
	for item, err := range Numbers.Follow(ctx, s, run.ID(), 0) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(item.Value, "from the first run:", item.Owner == run.ID())
	}
	// Output:
	// 3 from the first run: true
	// 2 from the first run: false
	// 1 from the first run: false
}
