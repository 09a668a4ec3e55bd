package shop

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestPublish_PassesCheckUnchanged(t *testing.T) {
	opts := append(apitest.SelfCheck(t), scheduler.WithHandler(publishTask, publish),
		returnsZero(exportTask), returnsZero(translateTask), returnsZero(pricesTask), returnsZero(assembleTask), returnsZero(uploadTask))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		run := apitest.Enqueue(t, s.Scheduler, publishTask, 1)
		s.Advance(time.Hour)
		apitest.NoError(t, editors.Send(t.Context(), s, run.ID(), scheduler.Approval{Approved: true}))
		apitest.Wait(t, run)
	}, opts...)
}

func returnsZero[In, Out any](task scheduler.Task[In, Out]) scheduler.Option {
	return scheduler.WithHandler(task, func(context.Context, In) (out Out, _ error) { return out, nil })
}
