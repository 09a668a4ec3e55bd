package settle

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"time"

	"github.com/escapement-go/scheduler/internal/disk"
)

// A cutOffRecord holds, by digest, when each truncated text was first read. It is saved
// because a restarted process has no earlier version from which to recognize one. The
// files themselves may contain passwords.
type cutOffRecord map[string]time.Time

func digest(text []byte) string { return fmt.Sprintf("%x", sha256.Sum256(text)) }

// loadCutOffLocked reads the record of the previous process. A corrupt one delays nothing.
func (r *Reader) loadCutOffLocked() {
	if data, err := os.ReadFile(r.StateFile); err == nil {
		_ = json.Unmarshal(data, &r.cutOff)
	}
}

// saveCutOffLocked replaces the record, unless it is unchanged.
func (r *Reader) saveCutOffLocked(record cutOffRecord) error {
	if r.StateFile == "" || maps.Equal(record, r.cutOff) {
		return nil
	}
	r.cutOff = record
	if len(record) == 0 {
		_ = os.Remove(r.StateFile) // its entries expire anyway
		return nil
	}

	data, _ := json.Marshal(record) // encoding cannot fail
	if err := disk.Replace(r.StateFile, data); err != nil {
		return fmt.Errorf("a restart will not wait: %w", err)
	}
	return nil
}
