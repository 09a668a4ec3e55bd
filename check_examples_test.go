package scheduler_test

import (
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// extraOptions apply to every scheduler that begin starts.
var extraOptions []scheduler.Option

func TestLongCheck_PassesUnchangedWorkflowsOfExamples(t *testing.T) {
	defer func() { extraOptions = nil }()
	for _, example := range []func(){
		ExampleAt_step, ExampleFailedCleanup, ExampleFinally, ExampleOptional, ExamplePauseOnFailure,
		ExampleQueue_maxActive, ExampleRepeatWithNeeds, ExampleSharedTrace, ExampleSignal, ExampleSignal_Receive,
		ExampleSignal_SendOrStart, ExampleSignal_Step, ExampleSignal_WithKey, ExampleSleep, ExampleStep,
		ExampleTask_ContinueAsNew, ExampleTask_Find, ExampleTask_From, ExampleTask_Step, ExampleUndoWithParent,
		ExampleUpdate, ExampleVersion, ExampleWaitAll, ExampleWaitAny, ExampleWatch,
		ExampleWithGraph, ExampleGo, ExampleWaitUntil,
	} {
		t.Run("", func(t *testing.T) {
			extraOptions = apitest.SelfCheck(t)
			example()
		})
	}
}
