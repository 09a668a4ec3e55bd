//go:build unix

package soak_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

const payrollQueue = "payroll"

var (
	payrollTask  = scheduler.NewTask[[]int, []int]("payroll", untimed, scheduler.InQueue(payrollQueue), offSite, scheduler.Retry(scheduler.Backoff{Initial: 50 * time.Millisecond, Max: time.Second, Attempts: 25}))
	transferTask = scheduler.NewTask[int, int]("transfer", untimed, scheduler.InQueue(payrollQueue), offSite, scheduler.Expect(scheduler.Objective{Within: patience}))
)

func runTransfer(_ context.Context, employee int) (int, error) { return employee, nil }

// runPayroll pays employees in a pool of branches, and returns those that its transfers paid.
// The transfers are numbered by a shared counter, so they depend on the order of the branches.
func runPayroll(ctx context.Context, employees []int) (paid []int, err error) {
	transfers := 0
	work := func(ctx context.Context) (none scheduler.None, _ error) {
		for len(employees) > 0 {
			employee := employees[0]
			employees = employees[1:]
			if err := approve(ctx, employee); err != nil {
				return none, err
			}

			transfers++
			got, err := transferTask.Step(ctx, fmt.Sprint("transfer ", transfers), employee).Wait(ctx)
			if err != nil {
				return none, err
			}
			if got != employee {
				return none, scheduler.Permanent(fmt.Errorf("a replay gave employee %d the transfer of %d", employee, got))
			}
			paid = append(paid, got)
		}
		return none, nil
	}

	pool := make([]scheduler.Future[scheduler.None], 3)
	for i := range pool {
		pool[i] = scheduler.Go(ctx, fmt.Sprint("clerk ", i), work)
	}
	_, err = scheduler.WaitAll(ctx, pool)
	return paid, err
}

// approve is an inline step with its compensation. It often fails, which ends the attempt while
// the steps of other branches are in progress.
func approve(ctx context.Context, employee int) error {
	name := fmt.Sprint("approval ", employee)
	_, err := scheduler.Step(ctx, name, func(context.Context) (int, error) {
		time.Sleep(rand.N(200 * time.Millisecond))
		if rand.N(5) == 0 {
			return 0, errPlanned
		}
		return employee, nil
	})
	if err != nil {
		return err
	}

	transferTask.Step(ctx, "undo "+name, -employee, scheduler.Undo())
	version, err := scheduler.Version(ctx, name, 1)
	if err == nil && version != 1 {
		return scheduler.Permanent(fmt.Errorf("a new run got version %d of %s", version, name))
	}
	return err
}

// playPayroll checks that workflows with branches pay each employee once.
func (l *load) playPayroll(ctx context.Context) error {
	employees := []int{1, 2, 3, 4, 5, 6, 7}
	ids, err := enqueueCopies(ctx, l.client, 2, payrollTask, employees)
	if err != nil {
		return err
	}
	runs, err := l.awaitSuccess(ctx, ids)
	for _, run := range runs {
		var paid []int
		if err := json.Unmarshal(run.Result, &paid); err != nil {
			return err
		}
		slices.Sort(paid)
		if !slices.Equal(paid, employees) {
			return fmt.Errorf("run %v paid %v, want %v", run.ID, paid, employees)
		}
	}
	return err
}
