package scheduler_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler"
)

// An account replies to each withdrawal with the new balance, or rejects it.
func ExampleUpdate() {
	account := scheduler.NewTask[int, int]("account")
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
	// Output:
	// 40 <nil>
	// 40 <nil>
	// true
}
