//go:build unix

package soak_test

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler"
)

// exportTask returns the queue and timeout with which it executed.
var exportTask = scheduler.NewTask[int, string]("export", scheduler.InQueue("exports"), scheduler.Timeout(time.Minute))

func runExport(ctx context.Context, _ int) (string, error) {
	run := scheduler.Current(ctx).Run()
	return fmt.Sprint(run.Queue, " ", run.Options["timeout"]), nil
}

// playRunChange repairs runs that no worker matches. The other runs of their queue must keep
// their options.
func (l *load) playRunChange(ctx context.Context) error {
	const count = 10
	stranded, err := enqueueCopies(ctx, l.client, count, exportTask, 0, scheduler.Requires("process", "retired"), scheduler.Meta("export", "stranded"))
	if err != nil {
		return err
	}
	others, err := enqueueCopies(ctx, l.client, count, exportTask, 0, offSite, scheduler.In(2*time.Second))
	if err != nil {
		return err
	}

	var changes scheduler.RunChanges
	calls, filter := 0, scheduler.RunFilter{Tasks: []string{exportTask.Name()}, Meta: map[string]string{"export": "stranded"}}
	err = insist(asOperator(ctx), func(ctx context.Context) (err error) {
		calls++
		changes, err = l.node.ChangeRuns(ctx, filter, offSite, scheduler.InQueue("repaired"), scheduler.Timeout(2*time.Minute))
		return err
	})
	if err != nil {
		return err
	}
	if calls == 1 && changes.Changed != count {
		return fmt.Errorf("got %+v, want %d changed runs", changes, count)
	}

	runs, err := l.awaitSuccess(ctx, append(stranded, others...))
	for i, run := range runs {
		want := "repaired 2m0s"
		if i >= count {
			want = "exports 1m0s"
		}
		if string(run.Result) != strconv.Quote(want) {
			return fmt.Errorf("run %v executed with %s, want %q", run.ID, run.Result, want)
		}
	}
	return err
}
