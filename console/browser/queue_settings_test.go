package browser

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestQueues_SetsStrictRateAndKeepsOtherSettings(t *testing.T) {
	want := scheduler.Queue{
		Limit: 4, KeyLimit: 1, MaxWaiting: 50, Routing: scheduler.ByKey, Ordered: true, MaxActive: 6, KeyMaxActive: 1,
		Rate: scheduler.Rate{N: 90, Per: time.Minute, Burst: 7}, KeyRate: scheduler.Rate{N: 5, Per: time.Second, Burst: 2},
		Breaker: scheduler.Breaker{Share: 0.5, Min: 9, Within: time.Minute}, KeyBreaker: scheduler.Breaker{Share: 0.6, Min: 3, Within: time.Hour},
	}
	s, address := serve(t, console.Config{}, scheduler.WithQueue("mail", want))
	p := open(t, address)
	p.visit("queues")
	p.tabTo("document.querySelector('.queues .edit')", "the limit of the queue")
	p.typeKeys("\r")
	p.waitForText("Count interrupted attempts")
	eval[any](p, "[...document.querySelectorAll('dialog[open] label')].find(x => x.textContent.includes('interrupted')).click()")

	// SetQueue replaces all settings, so the Go snippet must list them all.
	const text = "document.querySelector('dialog[open]').textContent"
	p.waitFor(text+".includes('StrictRate: true')", "StrictRate in the snippet")
	snippet := eval[string](p, text)
	for _, field := range reflect.VisibleFields(reflect.TypeFor[scheduler.Queue]()) {
		if !strings.Contains(snippet, " "+field.Name+": ") && !strings.Contains(snippet, "{"+field.Name+": ") {
			t.Errorf("the snippet omits %s: %s", field.Name, snippet)
		}
	}

	want.Limit = 8 // changed elsewhere while the dialog is open
	if err := s.SetQueue(t.Context(), "mail", want); err != nil {
		t.Fatal(err)
	}
	p.press("Save limits")
	p.waitForText("strict rate")

	stats, err := s.Stats(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	want.StrictRate = true
	if got := stats.Queues[slices.IndexFunc(stats.Queues, func(q scheduler.QueueStats) bool { return q.Name == "mail" })].Queue(); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
