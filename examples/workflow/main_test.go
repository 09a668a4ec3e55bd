package main

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestMain(m *testing.M) { testmain.Run(m, usage.ForbidEffects()) }

func TestLongWorkflows_PassCheckUnchanged(t *testing.T) {
	opts := append(apitest.SelfCheck(t), scheduler.WithEdition(2027),
		scheduler.WithHandler(Fulfill, fulfill), scheduler.WithHandler(LoadAll, loadAll), scheduler.WithHandler(Release, release),
		scheduler.WithHandler(Pay, apitest.Echoes), scheduler.WithHandler(Ship, apitest.Echoes),
		scheduler.WithFunc(Refund, func(context.Context, string) error { return nil }),
		scheduler.WithHandler(Load, func(context.Context, string) (int, error) { return 1, nil }))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		apitest.Wait(t, apitest.Enqueue(t, s.Scheduler, Fulfill, Order{}))
		apitest.Wait(t, apitest.Enqueue(t, s.Scheduler, LoadAll, 2))
		run := apitest.Enqueue(t, s.Scheduler, Release, "v2")
		s.Advance(time.Hour)
		apitest.NoError(t, GoLive.Send(t.Context(), s, run.ID(), scheduler.Approval{Approved: true}))
		apitest.Wait(t, run)
	}, opts...)
}
