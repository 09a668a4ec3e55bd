package console_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestEnqueueMany_HidesOutOfScopeMergedRun(t *testing.T) {
	withConsole(t, console.Config{Scope: mailScope}, func(w *fixture) {
		doc, id := scheduler.Debounce("doc", time.Hour), scheduler.NewRunID()
		if _, err := w.s.EnqueueMany(w.Context(), []scheduler.Call{greet.With("a", doc), greet.With("b", doc, scheduler.WithID(id))}); err != nil {
			w.Fatal(err)
		}
		var got console.Runs
		w.mustDo(&got, "POST runs/many", `{"skip_duplicates": true, "runs": [{"task": "greet", "queue": "mail", "debounce": "doc", "id": "`+id.String()+`"}]}`)
		if len(got.Runs) != 0 || !got.Results[0].ID.IsZero() {
			w.Errorf("got %+v, want no run and no ID", got)
		}
	})
}
