package scheduler_test

import (
	"context"
	"testing"

	"github.com/escapement-go/scheduler"
)

func TestNewTask_AcceptsRecursiveSliceType(t *testing.T) {
	type tree []tree
	task := scheduler.NewJob[tree]("walk")
	if _, err := scheduler.New(scheduler.WithFunc(task, func(context.Context, tree) error { return nil })); err != nil {
		t.Fatal(err)
	}
}
