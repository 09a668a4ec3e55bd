package console_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/dag"
	"github.com/escapement-go/scheduler/engine/cron"
)

// roundTrip encodes an error as a Problem and decodes it.
func roundTrip(t *testing.T, err error) error {
	t.Helper()
	data, fault := json.Marshal(console.ProblemOf(err))
	p := new(console.Problem)
	if fault = errors.Join(fault, json.Unmarshal(data, p)); fault != nil {
		t.Fatal(fault)
	}
	return p
}

func TestProblem_PreservesSentinels(t *testing.T) {
	for word, err := range console.ProblemSentinels() {
		if got := roundTrip(t, fmt.Errorf("enqueue: %w", err)); !errors.Is(got, err) {
			t.Errorf("%s: %v is not %v", word, got, err)
		}
	}
}

func TestProblem_PreservesTypedErrors(t *testing.T) {
	id := scheduler.NewRunID()
	unique := new(scheduler.UniqueError)
	if got := roundTrip(t, &scheduler.UniqueError{Key: "k", Holder: id}); !errors.As(got, &unique) || unique.Holder != id || !errors.Is(got, scheduler.ErrConflict) {
		t.Errorf("unique: got %+v", unique)
	}
	overloaded := new(scheduler.OverloadedError)
	want := &scheduler.OverloadedError{What: "calls", RetryAfter: 90 * time.Millisecond}
	if got := roundTrip(t, want); !errors.As(got, &overloaded) || *overloaded != *want {
		t.Errorf("overloaded: got %+v", overloaded)
	}
	cycle := new(dag.CycleError)
	if got := roundTrip(t, &dag.CycleError{Path: []string{"a", "b", "a"}}); !errors.As(got, &cycle) || len(cycle.Path) != 3 {
		t.Errorf("cycle: got %+v", cycle)
	}

	_, err := cron.Parse("0 25 * * *")
	var before, after *cron.SyntaxError
	if !errors.As(err, &before) || !errors.As(roundTrip(t, err), &after) {
		t.Fatalf("syntax: got %v", roundTrip(t, err))
	}
	if diff := cmp.Diff(before, after, cmpopts.IgnoreFields(cron.SyntaxError{}, "Msg", "Hint", "Kind")); diff != "" {
		t.Errorf("syntax (-want +got):\n%s", diff)
	}
}
