package console

import (
	"encoding/json"
	"testing"

	"github.com/escapement-go/scheduler"
)

func TestRunDetail_RedactsLateResults(t *testing.T) {
	q := &apiRequest{payloads: func(*scheduler.Run) (input, result json.RawMessage) { return nil, nil }}
	run := scheduler.Run{LateResults: []scheduler.LateResult{{Result: json.RawMessage(`"receipt"`)}}}

	if got := q.runDetail(run).LateResults; len(got) != 1 || got[0].Result != nil {
		t.Errorf("late results = %+v, want one without its value", got)
	}
	if got := q.runSummary(run).LateResults; got != nil {
		t.Errorf("late results in a list = %+v, want none", got)
	}
	if run.LateResults[0].Result == nil {
		t.Error("the caller's run was modified")
	}
}
