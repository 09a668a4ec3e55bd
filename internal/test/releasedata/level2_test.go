package releasedata_test

// This file is also compiled into the fixture generators from a098e0ee on. The
// fixtures contain half-done runs of these workflows, so do not change the steps.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
)

var (
	auction = scheduler.NewTask[string, string]("auction")
	reserve = scheduler.NewTask[string, string]("reserve")

	bid      = scheduler.NewSignal[string]("bid")
	hammer   = scheduler.NewSignal[string]("hammer")
	withdraw = scheduler.NewSignal[string]("withdraw")

	// orderedQueue has every queue setting of format level 2.
	orderedQueue = scheduler.Queue{
		Ordered: true, MaxActive: 2, KeyMaxActive: 1, Routing: scheduler.ByKey,
		Rate: scheduler.Rate{N: 10, Per: time.Second, Burst: 5}, StrictRate: true,
		KeyBreaker: scheduler.Breaker{Share: 0.5, Min: 10, Within: time.Minute},
	}
)

// level2Workflows returns handlers that use the workflow features of format level 2.
// An auction continues as new once, and then waits for the hammer or a withdrawal.
// The handler of action is that of [workflows].
func level2Workflows() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithHandler(reserve, func(ctx context.Context, lot string) (string, error) {
			action.Step(ctx, "release", lot+" release", scheduler.Undo())
			return lot, nil
		}),
		scheduler.WithHandler(auction, func(ctx context.Context, lot string) (string, error) {
			if lot[0] == '+' {
				return "", auction.ContinueAsNew(ctx, lot[1:])
			}
			version, err := scheduler.Version(ctx, "fees", 2)
			if err != nil {
				return "", err
			}
			if _, err := reserve.Step(ctx, "reserve", lot, scheduler.UndoWithParent()).Wait(ctx); err != nil {
				return "", err
			}
			offer, err := bid.Receive(ctx, "offer").Wait(ctx)
			if err != nil {
				return "", err
			}
			early, err := scheduler.WaitAny(ctx, "early", withdraw.Receive(ctx, "early withdrawal"), scheduler.Timer(ctx, "grace", time.Millisecond))
			if err != nil {
				return "", err
			}
			if err := scheduler.Publish(ctx, offer); err != nil {
				return "", err
			}

			end, err := scheduler.WaitAny(ctx, "end", hammer.Receive(ctx, "sale"), withdraw.Receive(ctx, "withdrawal"))
			if err != nil {
				return "", err
			}
			if end == 1 {
				return "", scheduler.Permanent(errors.New("lot withdrawn"))
			}
			return fmt.Sprintf("version %d, winner %d, %s", version, early, offer), nil
		}),
	}
}
