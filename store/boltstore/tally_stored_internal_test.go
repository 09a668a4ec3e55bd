package boltstore

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/store"
)

func TestReadTally_RestoresFailedAttempts(t *testing.T) {
	encoded := appendTally(nil, store.Tally{
		{Task: "mail", State: store.Succeeded}: {N: 7},
		{Task: "pay", State: store.Succeeded}:  {N: 5, FailedAttempts: 300, EverFailed: 2},
		{Task: "pay", State: store.Failed}:     {N: 1, FailedAttempts: 4, EverFailed: 1},
	})
	want := store.Tally{{Task: "mail"}: {N: 7}, {Task: "pay"}: {N: 6, FailedAttempts: 304, EverFailed: 3}}
	got, ok := decodeTally(encoded, store.ByTask)
	if diff := cmp.Diff(want, got); !ok || diff != "" {
		t.Errorf("ok = %v, -want +got\n%s", ok, diff)
	}
	if _, ok := decodeTally(append(encoded, 3, 1, 1), store.ByTask); ok {
		t.Error("accepted failures of a group that does not exist")
	}
}
