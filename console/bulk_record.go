package console

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

// storedFilter returns a filter's query string as an operation's record holds it: redacted,
// and abbreviated if it would not fit. A hash keeps abbreviated filters distinct.
func storedFilter(query string) string {
	const (
		room = store.MaxRecord - 12<<10 // the rest is for the note and the outcome
		kept = 2 << 10
	)
	filter := redactQuery(query) // ASCII
	if encoded, err := json.Marshal(filter); err == nil && len(encoded) <= room {
		return filter
	}
	sum := sha256.Sum256([]byte(filter))
	return fmt.Sprintf("%s…%x", filter[:kept], sum[:8])
}
