package console_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

type (
	annotatedApproval struct {
		scheduler.Approval
		Ticket int
	}
	nestedApproval struct {
		scheduler.Approval `json:"decision"`
	}
	shadowedApproval struct {
		scheduler.Approval
		When string `json:"approved"`
	}
	renamedApproval struct {
		Approved bool `json:"ok"`
	}
)

func awaitEachType(ctx context.Context, _ int) error {
	scheduler.NewSignal[scheduler.Approval]("approval").Next(ctx)
	scheduler.NewSignal[*annotatedApproval]("approval, embedded").Next(ctx)
	scheduler.NewSignal[struct{ Approved *bool }]("approval, own type").Next(ctx)
	scheduler.NewSignal[nestedApproval]("nested").Next(ctx)
	scheduler.NewSignal[shadowedApproval]("shadowed").Next(ctx)
	scheduler.NewSignal[renamedApproval]("renamed").Next(ctx)
	scheduler.NewSignal[map[string]bool]("map").Next(ctx)
	_, err := scheduler.NewSignal[struct{}]("empty").Next(ctx).Wait(ctx)
	return err
}

func TestSignalWaits_OnlyPossibleApprovalsNeedAPerson(t *testing.T) {
	job := scheduler.NewJob[int]("order")
	approvals := []string{"approval", "approval, embedded", "approval, own type"}
	for _, level := range []uint16{store.Level6, store.FormatLevel} {
		withConsole(t, console.Config{}, func(w *fixture) {
			run := apitest.Enqueue(w.T, w.s, job, 1)
			time.Sleep(time.Second)
			var overview console.Overview
			w.mustDo(&overview, "GET overview", "")

			steps := apitest.Steps(w.T, w.s, run.ID())
			apitest.WantEqual(w.T, "waits", len(steps), 8)
			for _, step := range steps {
				want := "data"
				if level == store.Level6 {
					want = ""
				} else if slices.Contains(approvals, step.Signal) {
					want = "approval"
				}
				alerted := slices.ContainsFunc(overview.Needs, func(n console.Need) bool { return n.Values.Signal == step.Signal })
				if step.SignalKind != want || alerted != (want != "data") {
					t.Errorf("level %d: %s: got kind %q and alert %v, want kind %q", level, step.Signal, step.SignalKind, alerted, want)
				}
			}
		}, scheduler.WithFunc(job, awaitEachType), apitest.WithMaxLevel(level))
	}
}
