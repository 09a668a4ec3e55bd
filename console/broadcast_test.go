package console_test

import (
	"net/http"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestEnqueue_AcceptsBroadcastPolicy(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		var r console.Run
		w.mustDo(&r, "POST runs", `{"task": "greet", "input": "Mei", "broadcast": "skip_if_lost"}`)
		if r.Broadcast != scheduler.SkipIfLost {
			t.Errorf("Broadcast = %q, want %q", r.Broadcast, scheduler.SkipIfLost)
		}
		w.wantStatus(http.StatusBadRequest, "POST runs", `{"task": "greet", "input": "Mei", "broadcast": "all"}`)
	})
}
