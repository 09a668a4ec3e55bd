package docs_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

var (
	PackParcel = scheduler.NewTask[string, string]("pack parcel", scheduler.Timeout(time.Minute))
	MailParcel = scheduler.NewTask[string, string]("mail parcel", scheduler.Timeout(time.Minute))
	BillOrder  = scheduler.NewTask[string, string]("bill order", scheduler.Timeout(time.Minute))
	Pledge     = scheduler.NewSignal[int]("pledge")
)

func packAndMail(ctx context.Context, order string) (string, error) {
	parcel, err := PackParcel.Step(ctx, "pack "+order, order).Wait(ctx)
	if err != nil {
		return "", err
	}
	return MailParcel.Step(ctx, "mail "+order, parcel).Wait(ctx)
}

func shipAndBill(ctx context.Context, order string) ([]string, error) {
	shipping := scheduler.Go(ctx, "shipping", func(ctx context.Context) (string, error) {
		return packAndMail(ctx, order)
	})
	billing := scheduler.Go(ctx, "billing", func(ctx context.Context) (string, error) {
		if err := scheduler.Sleep(ctx, "grace period", time.Hour); err != nil {
			return "", err
		}
		return BillOrder.Step(ctx, "bill", order).Wait(ctx)
	})
	return scheduler.WaitAll(ctx, []scheduler.Future[string]{shipping, billing})
}

func raiseFunds(ctx context.Context, goal int) (int, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // ends both branches

	total, closed := 0, false
	scheduler.Go(ctx, "pledges", func(ctx context.Context) (scheduler.None, error) {
		for {
			amount, err := Pledge.Next(ctx).Wait(ctx)
			if err != nil {
				return scheduler.None{}, err
			}
			total += amount
		}
	})
	scheduler.Go(ctx, "deadline", func(ctx context.Context) (scheduler.None, error) {
		err := scheduler.Sleep(ctx, "campaign", 24*time.Hour)
		closed = true
		return scheduler.None{}, err
	})

	err := scheduler.WaitUntil(ctx, func() bool { return total >= goal || closed })
	return total, err
}

func shipInPool(ctx context.Context, orders []string) (map[string]string, error) {
	tracking := make(map[string]string)
	pool := make([]scheduler.Future[scheduler.None], 3)
	for i := range pool {
		pool[i] = scheduler.Go(ctx, fmt.Sprint("packer ", i), func(ctx context.Context) (scheduler.None, error) {
			for len(orders) > 0 {
				order := orders[0]
				orders = orders[1:]
				number, err := packAndMail(ctx, order)
				if err != nil {
					return scheduler.None{}, err
				}
				tracking[order] = number
			}
			return scheduler.None{}, nil
		})
	}
	_, err := scheduler.WaitAll(ctx, pool)
	return tracking, err
}

func shipInTime(ctx context.Context, parcel string) (string, error) {
	shipping := scheduler.Go(ctx, "shipping", func(ctx context.Context) (string, error) {
		mailing := MailParcel.Step(ctx, "mail", parcel)
		if number, err := mailing.Wait(ctx); ctx.Err() == nil {
			return number, err
		}
		ctx = context.WithoutCancel(ctx)
		_ = mailing.Cancel(ctx) // fails if the step has just finished
		return mailing.Wait(ctx)
	})
	winner, err := scheduler.WaitAny(ctx, "shipped or late", shipping, scheduler.Timer(ctx, "limit", 15*time.Minute))
	if err == nil && winner == 1 {
		err = shipping.Cancel(ctx)
	}
	if err != nil {
		return "", err
	}
	number, err := shipping.Wait(ctx)
	if errors.Is(err, scheduler.ErrCanceled) {
		return "late", nil
	}
	return number, err
}

// wantBranchResult runs a workflow whose steps take ten minutes each, and that gets two pledges.
func wantBranchResult[In, Out any](t *testing.T, handler func(context.Context, In) (Out, error), in In, want Out, took time.Duration) {
	task := scheduler.NewTask[In, Out]("workflow", scheduler.Timeout(time.Minute))
	slowly := func(_ context.Context, in string) (string, error) { time.Sleep(10 * time.Minute); return in, nil }
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		began, run := s.Now(), apitest.Enqueue(t, s.Scheduler, task, in)
		apitest.NoError(t, errors.Join(Pledge.Send(t.Context(), s, run.ID(), 30), Pledge.Send(t.Context(), s, run.ID(), 40)))
		got, err := run.Wait(t.Context())
		apitest.NoError(t, err)
		apitest.WantEqual(t, "result", got, want)
		apitest.WantEqual(t, "duration", s.Now().Sub(began).Round(time.Minute), took)
	}, scheduler.WithHandler(task, handler), scheduler.WithHandler(PackParcel, slowly), scheduler.WithHandler(MailParcel, slowly),
		scheduler.WithHandler(BillOrder, slowly), schedulertest.ForceReplay(t), schedulertest.CheckInputs(t), scheduler.WithEdition(2027), apitest.ProductionRetention)
}

func TestBranches_GuideWorkflows(t *testing.T) {
	wantBranchResult(t, shipAndBill, "a", []string{"a", "a"}, 70*time.Minute)
	wantBranchResult(t, raiseFunds, 50, 70, 0)
	wantBranchResult(t, raiseFunds, 100, 70, 24*time.Hour)
	wantBranchResult(t, shipInPool, []string{"a", "b", "c", "d"}, map[string]string{"a": "a", "b": "b", "c": "c", "d": "d"}, 40*time.Minute)
	wantBranchResult(t, shipInTime, "a", "a", 10*time.Minute)
}

func TestBranches_LateParcelIsNeverMailed(t *testing.T) {
	task := scheduler.NewTask[string, string]("workflow", scheduler.Timeout(time.Minute))
	var recovered atomic.Bool
	mail := func(_ context.Context, parcel string) (string, error) {
		if recovered.Load() {
			t.Error("the parcel was mailed after the timeout")
		}
		return parcel, errors.New("the carrier is down")
	}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		run := apitest.Enqueue(t, s.Scheduler, task, "a")
		s.Advance(16 * time.Minute)
		recovered.Store(true)
		got, err := run.Wait(t.Context())
		apitest.NoError(t, err)
		apitest.WantEqual(t, "result", got, "late")
	}, scheduler.WithEdition(2027), scheduler.WithHandler(task, shipInTime), scheduler.WithHandler(MailParcel, mail),
		schedulertest.ForceReplay(t), schedulertest.CheckInputs(t), apitest.ProductionRetention)
}
