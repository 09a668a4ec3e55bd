package docs_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestRuns_ChangeOptions(t *testing.T) {
	render := scheduler.NewJob[int]("render", scheduler.Timeout(time.Minute))
	ctx, s := t.Context(), apitest.StartRealTime(t, scheduler.WithFunc(render, func(context.Context, int) error { return nil }))
	id := apitest.Enqueue(t, s, render, 1, scheduler.Timeout(time.Second), scheduler.In(time.Hour)).ID()

	renders := scheduler.RunFilter{Tasks: []string{render.Name()}}
	result, err := s.ChangeRuns(ctx, renders, scheduler.FromTask("timeout"), scheduler.Priority(scheduler.High))
	apitest.NoError(t, err)
	apitest.WantEqual(t, "changed", result.Changed, 1)
	apitest.WantEqual(t, "options", apitest.Get(t, s, id).Options, map[string]any{"timeout": "1m0s"})
}
