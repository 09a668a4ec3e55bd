package browser

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestEnqueue_NeverOffersAnotherRunsValues(t *testing.T) {
	const order = `{"id":9007199254740993,"card":"4242","gift":true,"items":[{"sku":"A-1"},{"sku":"B-2"}],"coupon":null}`
	const empty = `{"id":0,"card":"","gift":false,"items":[{"sku":""}],"coupon":null}`
	s, address := serve(t, console.Config{}, scheduler.WithTasks("charge"))
	enqueue(t, s, scheduler.NewJob[json.RawMessage]("charge"), json.RawMessage(order))

	p := open(t, address)
	p.visit("runs")
	p.press("New run")
	p.fill("Task", "charge")
	p.waitFor("!document.querySelector('dialog button.tiny').disabled", "the latest run to load")
	if got := eval[string](p, "document.querySelector('dialog textarea').value"); got != "" {
		t.Errorf("the input was filled in unasked: %s", got)
	}

	p.fill("Input", `{"card": "••••"}`)
	p.press("Enqueue")
	p.waitForText("redacted secret")

	p.fill("Input", "")
	p.press("Insert empty fields")
	p.waitFor("document.querySelector('dialog textarea').value", "the fields")
	eval[any](p, "{ const submit = document.querySelector('dialog .primary'); submit.click(); submit.click(); }")
	p.waitFor("document.querySelectorAll('.toasts > div').length === 2", "both responses to a double click")

	var inputs []string
	for run, err := range s.Runs(t.Context(), scheduler.RunFilter{}) {
		if err != nil {
			t.Fatal(err)
		}
		inputs = append(inputs, string(run.Input))
	}
	slices.Sort(inputs)
	if want := []string{empty, order}; !slices.Equal(inputs, want) {
		t.Errorf("inputs = %q, want %q", inputs, want)
	}
}
