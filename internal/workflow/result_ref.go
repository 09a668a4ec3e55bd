package workflow

import (
	"bytes"

	"github.com/escapement-go/scheduler/store"
)

// ResultRefPrefix prefixes a step's input that refers to the result of another run,
// whose ID follows.
const ResultRefPrefix = `{"$result":"`

// InputSource returns the run whose result is r's input, if r is such a step.
func InputSource(r *store.Run) (id store.RunID, ok bool) {
	text, ok := bytes.CutPrefix(r.Input, []byte(ResultRefPrefix))
	if r.Step == nil || !ok {
		return id, false
	}
	id, err := store.ParseRunID(string(bytes.TrimSuffix(text, []byte(`"}`))))
	return id, err == nil
}
