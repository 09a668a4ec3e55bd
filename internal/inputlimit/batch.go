package inputlimit

import (
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

// EntryBytes is the size of the largest log entry that a request can create.
const EntryBytes = 4 << 20

// minRunBytes is the size of an encoded run that has only its ID. A report is larger.
const minRunBytes = 21

// CheckBatch returns [store.ErrPayloadTooLarge] if n runs or reports cannot fit in one log
// entry, whatever they hold. Call it before converting them, which takes far more memory.
func CheckBatch(what string, n int) error {
	if n <= EntryBytes/minRunBytes {
		return nil
	}
	return fmt.Errorf("%w: %d %s exceed the limit of %d bytes for one call: split it", store.ErrPayloadTooLarge, n, what, EntryBytes)
}

// A SkippedList decodes only the length of a JSON array, and allocates nothing.
type SkippedList []skippedItem

type skippedItem struct{}

func (*skippedItem) UnmarshalJSON([]byte) error { return nil }
