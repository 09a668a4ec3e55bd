package scheduler

import (
	"encoding/json"
	"slices"
	"testing"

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
		id := RunID{6: 0x70, 8: 0x80, 15: 1}
		input, err := json.Marshal(struct {
			Text  string
			Needs []Future[int]
			By    map[string]Future[int]
		}{text, []Future[int]{{id: id}, Value(3)}, map[string]Future[int]{text: {id: id}}})
		if err != nil {
			t.Fatal(err)
		}
		if got := findFutureIDs(input); !slices.Equal(got, []store.RunID{store.RunID(id), store.RunID(id)}) {
			t.Errorf("%s needs %v, want run %v twice", input, got, id)
		}

		var first, second Future[int]
		if json.Unmarshal([]byte(written), &first) != nil {
			return
		}
		again, err := json.Marshal(first)
		if err == nil {
			err = json.Unmarshal(again, &second)
		}
		same := first.id == second.id && (first.value == nil) == (second.value == nil) && (first.value == nil || *first.value == *second.value)
		if err != nil || !same {
			t.Errorf("%s became %s: %v", written, again, err)
		}
	})
}
