package runs_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A canceled handler keeps its resource, so the worker returns the next run unstarted.
func TestExpireAfter_SurvivesRelease(t *testing.T) {
	for level, want := range map[uint16]scheduler.RunState{2: scheduler.Succeeded, 3: scheduler.Expired} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				stubborn := scheduler.NewJob[int]("stubborn", scheduler.Uses("gpu", 1))
				s := apitest.Start(t, apitest.WithMaxLevel(level), scheduler.WithResource("gpu", 1),
					scheduler.WithFunc(stubborn, func(context.Context, int) error { time.Sleep(20 * time.Second); return nil }))
				holder := apitest.Enqueue(t, s, stubborn, 0)
				next := apitest.Enqueue(t, s, stubborn, 1, scheduler.ExpireAfter(5*time.Second))
				time.Sleep(time.Second)

				apitest.NoError(t, holder.Cancel(t.Context()))
				time.Sleep(time.Minute)
				apitest.WantState(t, s, next.ID(), want)
			})
		})
	}
}

func TestExpireAfter_SurvivesUndecodableInput(t *testing.T) {
	for level, want := range map[uint16]scheduler.RunState{2: scheduler.Failed, 3: scheduler.Expired} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t, apitest.WithMaxLevel(level), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
				run := apitest.Enqueue(t, s, scheduler.NewJob[int](apitest.Echo.Name()), 1, scheduler.ExpireAfter(time.Minute))
				time.Sleep(24 * time.Hour)
				apitest.WantState(t, s, run.ID(), want)
			})
		})
	}
}
