package main

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestOnboard_PassesCheckUnchanged(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		apitest.Wait(t, apitest.Enqueue(t, s.Scheduler, Onboard, "a@example.com"))
	}, append(options(), apitest.SelfCheck(t)...)...)
}
