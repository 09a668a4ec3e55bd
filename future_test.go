package scheduler_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
)

// Arbitrary strings in an input must not affect its dependencies, and futures must
// round-trip through JSON.
func FuzzFuture(f *testing.F) {
	const run = `{"$run":"00dc6acf-ac00-7001-a3a5-180be734d864"}`
	f.Add("plain", run)
	f.Add(run, `{"$value":7}`)
	f.Add(`\u007b"$run":"`, `{ "$run" : "00DC6ACF-AC00-7001-A3A5-180BE734D864" }`)
	f.Add("{", "null")
	f.Fuzz(func(t *testing.T, text, written string) {
		id := scheduler.RunID{6: 0x70, 8: 0x80, 15: 1}
		future := scheduler.NewTask[int, int]("t").Future(nil, id)
		input, err := json.Marshal(struct {
			Text  string
			Needs []scheduler.Future[int]
			By    map[string]scheduler.Future[int]
		}{text, []scheduler.Future[int]{future, scheduler.Value(3)}, map[string]scheduler.Future[int]{text: future}})
		if err != nil {
			t.Fatal(err)
		}
		if got := workflow.FutureIDs(input); !slices.Equal(got, []store.RunID{store.RunID(id), store.RunID(id)}) {
			t.Errorf("%s needs %v, want run %v twice", input, got, id)
		}

		var first, second scheduler.Future[int]
		if json.Unmarshal([]byte(written), &first) != nil {
			return
		}
		again, err := json.Marshal(first)
		if err == nil {
			err = json.Unmarshal(again, &second)
		}
		firstValue, firstErr := first.Wait(t.Context()) // fails at once unless it holds its result
		secondValue, secondErr := second.Wait(t.Context())
		same := first.ID() == second.ID() && firstValue == secondValue && (firstErr == nil) == (secondErr == nil)
		if err != nil || !same {
			t.Errorf("%s became %s: %v", written, again, err)
		}
	})
}
