//go:build unix

package soak_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/escapement-go/scheduler"
)

const (
	billingQueue = "bills"

	oldBillTask = "invoice"
	newBillTask = "charge"
)

// A release counts the deploys of the billing application, from 0. Each odd one renames
// the task and changes its timeout, and the next one rolls both back.
type release int

const firstRollback release = 2

func (r release) isNew() bool { return r%2 == 1 }

func (r release) task() string {
	if r.isNew() {
		return newBillTask
	}
	return oldBillTask
}

func (r release) timeout() time.Duration {
	if r.isNew() {
		return 2 * time.Minute
	}
	return time.Minute
}

// options configures a worker of r. The new release keeps the task's old name registered.
func (r release) options(handler func(context.Context, string) error) []scheduler.Option {
	register := func(task string) scheduler.Option {
		job := scheduler.NewJob[string](task, scheduler.InQueue(billingQueue), scheduler.Priority(scheduler.High), scheduler.Timeout(r.timeout()))
		return scheduler.WithFunc(job, handler)
	}
	opts := []scheduler.Option{scheduler.WithApp("billing", uint64(r)+1), register(oldBillTask)}
	if r.isNew() {
		opts = append(opts, register(newBillTask))
	}
	return opts
}

// A bill describes a run from inside its handler. A repeated attempt records an equal one.
type bill struct {
	Run                          scheduler.RunID
	Customer, Day, Task, Timeout string
}

// recordBill is the handler of both task names. The file outlives workers and retention.
func (p *process) recordBill(ctx context.Context, customer string) error {
	x := scheduler.Current(ctx)
	file, err := os.OpenFile(p.Bills, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	err = json.NewEncoder(file).Encode(bill{
		Run: x.ID(), Customer: customer, Day: x.ScheduledAt().Format(time.DateOnly),
		Task: x.Task(), Timeout: fmt.Sprint(x.Run().Options["timeout"]),
	})
	return errors.Join(err, file.Close())
}

// redeploy replaces the redeployed worker. It gets the next release, unless the current
// one is still billing.
func (d *deployment) redeploy() {
	d.t.Helper()
	d.do(awaitReady, deployedWorker) // fails if it has exited
	advance := !d.do(pollBilling, nodeIDs[0])[0].Active
	if advance {
		d.args.Release++
	}

	d.stop(deployedWorker)
	d.start(deployedWorker)
	if advance {
		d.do(startBilling, nodeIDs[0])
	}
}

// finishReleases waits for the last round of billing. It first completes a release and its
// rollback, if the soak was too short for them.
func (d *deployment) finishReleases() {
	d.t.Helper()
	d.do(awaitBilling, nodeIDs[0])
	for d.args.Release < firstRollback {
		d.redeploy()
		d.do(awaitBilling, nodeIDs[0])
	}
}
