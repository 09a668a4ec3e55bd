package outbox

import (
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/store"
)

// The relay's node applies the registered defaults, so a row must record that they are due.
func TestRow_KeepsTaskByName(t *testing.T) {
	call := scheduler.NewJob[int]("pay").With(1, scheduler.InQueue(scheduler.DefaultQueue))
	written, err := root.Calls(t.Context(), nil, edition.None, []scheduler.Call{call}, maxPayload, true)
	if err != nil {
		t.Fatal(err)
	}
	body, err := encodeBody(written.Specs[0], written.Runs[0], 0)
	if err != nil {
		t.Fatal(err)
	}

	var row claimedRow
	if err := row.decode(body, new(store.Specs), nil); err != nil {
		t.Fatal(err)
	}
	relayed, err := root.Calls(t.Context(), nil, edition.None, []scheduler.Call{row.call}, maxPayload, true)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := relayed.Runs[0].ByName, store.Inherits|store.OwnQueue; got != want {
		t.Errorf("got the flags %b, want %b", got, want)
	}
}
