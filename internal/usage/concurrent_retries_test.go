package usage_test

import (
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/store"
)

func TestConcurrentRetries_ReportAcceptedRunsOfSameSchedule(t *testing.T) {
	run := func(id byte, schedule string) *store.Run {
		return &store.Run{ID: store.RunID{id}, More: &store.RunMore{Schedule: schedule}}
	}
	var retries usage.ConcurrentRetries
	retries.Begin(run(1, "digest"))(true) // before the watched retry

	sibling := run(2, "digest")
	endSibling := retries.Begin(sibling)
	end := retries.Begin(run(3, "digest"))
	if got := endSibling(true); len(got) != 0 {
		t.Errorf("the first retry to end: got %v, want no runs", got)
	}
	retries.Begin(run(3, "digest"))(true)
	retries.Begin(run(4, "digest"))(false)
	retries.Begin(run(5, "invoices"))(true)

	if got := end(true); !slices.Equal(got, []*store.Run{sibling}) {
		t.Errorf("got %v, want only %v", got, sibling)
	}
}
