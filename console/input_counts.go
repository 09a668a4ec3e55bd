package console

import (
	"encoding/json"

	"github.com/escapement-go/scheduler/internal/inputlimit"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
)

// A countChecker is an input with a list whose items decode to hundreds of bytes, even if they
// are empty. Before that, checkCount rejects a length that no valid request has.
type countChecker interface{ checkCount(bodyLists) error }

// bodyLists holds the lengths of such lists.
type bodyLists struct{ Runs, Steps, Schedules, Except inputlimit.SkippedList }

func countLists(body []byte) (lists bodyLists) {
	_ = json.Unmarshal(body, &lists) // the decoder reports a malformed body
	return lists
}

func (*enqueueManyInput) checkCount(body bodyLists) error {
	return inputlimit.CheckBatch("runs", len(body.Runs))
}

func (*upsertScheduleInput) checkCount(body bodyLists) error { return checkStepCount(len(body.Steps)) }

func (*updateScheduleInput) checkCount(body bodyLists) error { return checkStepCount(len(body.Steps)) }

func checkStepCount(n int) error {
	if err := inputlimit.Of("steps").CheckItems("steps", n); err != nil {
		return err
	}
	if err := schedfile.CheckStepCount(n); err != nil {
		return invalidField("steps", "%w", err)
	}
	return nil
}

func (*scheduleBatchInput) checkCount(body bodyLists) error {
	return inputlimit.Of("schedules").CheckItems("schedules", len(body.Schedules))
}

// checkCount leaves a list to the handler if all its entries may be valid, since a stored
// calendar may exceed the limit.
func (*setCalendarInput) checkCount(body bodyLists) error {
	if len(body.Except) <= maxBody/len(`{"to":"2030-01-01"}`) {
		return nil
	}
	return inputlimit.Of("except").CheckItems("except", len(body.Except))
}
