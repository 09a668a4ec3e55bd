package settle

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"time"
)

// A cutOffRecord holds, by digest, when each truncated text was first read. It is saved
// because a restarted process has no earlier version from which to recognize one. The
// files themselves may contain passwords.
type cutOffRecord map[string]time.Time

func digest(text []byte) string { return fmt.Sprintf("%x", sha256.Sum256(text)) }

// loadCutOff reads the record of the previous process. A corrupt one delays nothing.
func (t *Tracker) loadCutOff() {
	if data, err := os.ReadFile(t.StateFile); err == nil {
		_ = json.Unmarshal(data, &t.cutOff)
	}
}

// saveCutOff replaces the record, unless it is unchanged.
func (t *Tracker) saveCutOff(record cutOffRecord) error {
	if t.StateFile == "" || maps.Equal(record, t.cutOff) {
		return nil
	}
	t.cutOff = record
	if len(record) == 0 {
		_ = os.Remove(t.StateFile) // its entries expire anyway
		return nil
	}

	data, _ := json.Marshal(record) // encoding cannot fail
	if err := os.WriteFile(t.StateFile, data, 0o600); err != nil {
		return fmt.Errorf("a restart will not wait: %w", err)
	}
	return nil
}
