package workflow

import (
	"bytes"

	"github.com/escapement-go/scheduler/store"
)

// FuturePrefix is the prefix of every JSON-encoded Future. It never matches inside a
// JSON string, because quotes are escaped there.
const FuturePrefix = `{"$run":"`

// FutureIDs returns the run IDs of the futures in an encoded input.
func FutureIDs(input []byte) (ids []store.RunID) {
	for {
		at := bytes.Index(input, []byte(FuturePrefix))
		if at < 0 || len(input) < at+len(FuturePrefix)+36 {
			return ids
		}
		input = input[at+len(FuturePrefix):]
		if id, err := store.ParseRunID(string(input[:36])); err == nil {
			ids = append(ids, id)
		}
	}
}
