package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestEventKinds_ReturnsCopy(t *testing.T) {
	clear(store.EventKinds())
	if got := store.EventEnqueued.String(); got != "enqueued" {
		t.Errorf("EventEnqueued.String() = %q after modifying the list, want enqueued", got)
	}
}
