package dispatch_test

import (
	"encoding/json"
	"testing"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// During a rolling upgrade, a follower reads the replies of an older leader.
func TestReadyRunStats_DecodesRepliesOfEveryRelease(t *testing.T) {
	id := store.RunID{6: 0x70, 8: 0x80, 15: 1}
	for reply, want := range map[string]store.RunID{
		`{"runs":2}`: {},
		`{"runs":2,"first":"00000000-0000-0000-0000-000000000000"}`: {},
		`{"runs":2,"first":"` + id.String() + `"}`:                  id,
	} {
		var got dispatch.ReadyRunStats
		if err := json.Unmarshal([]byte(reply), &got); err != nil || got.Runs != 2 || got.First != want {
			t.Errorf("%s: got %+v, %v; want 2 runs, the first being %v", reply, got, err, want)
		}
	}
	if err := json.Unmarshal([]byte(`{"first":"x"}`), new(dispatch.ReadyRunStats)); err == nil {
		t.Error("a malformed ID was accepted")
	}
}
