package workflow

import (
	"encoding/json"
	"io"
	"io/fs"
	"testing"
)

// Runs in flight depend on these encodings.
func TestMarkers_KeepStoredFormat(t *testing.T) {
	got, err := json.Marshal(failureRecord{Error: recordError(&fs.PathError{Op: "read", Path: "a", Err: io.EOF}), Value: []byte("1")})
	const want = `{"error":{"type":"*fs.PathError","text":"read a: EOF","fields":{"Op":"read","Path":"a"},` +
		`"wraps":[{"type":"*errors.errorString","text":"EOF"}]},"value":1}`
	if string(got) != want || err != nil {
		t.Errorf("record = %s, %v, want %s", got, err, want)
	}
	if got, want := failedWaitName("pay", 2), "$wait pay #2"; got != want {
		t.Errorf("name = %q, want %q", got, want)
	}
}
