// Package task declares, handles and enqueues a task.
package task

import (
	"context"

	"github.com/escapement-go/scheduler"
)

type Invoice struct{ Cents int }

var bill = scheduler.NewTask[Invoice, string]("bill")

var Handler = scheduler.WithHandler(bill, func(context.Context, Invoice) (string, error) { return "", nil })

func Bill(ctx context.Context, c scheduler.Client) (string, error) {
	f, err := bill.Enqueue(ctx, c, Invoice{})
	if err != nil {
		return "", err
	}
	return f.Wait(ctx)
}
