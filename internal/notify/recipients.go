package notify

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
)

// recordKeys returns the recipients of a problem, by the key of their incident's record.
func (t *IncidentTracker[T]) recordKeys(ctx context.Context, key string, problem T) (map[string]string, error) {
	if t.Recipients == nil {
		return map[string]string{key: ""}, nil
	}
	recipients, err := t.Recipients(ctx, problem)
	keys := make(map[string]string)
	for _, to := range recipients {
		keys[fmt.Sprintf("%s@%.8x", key, sha256.Sum256([]byte(to)))] = to
	}
	return keys, err
}

// splitKey returns the parts of a record's key. The recipient is a hash, or empty.
func splitKey(recordKey string) (problem, recipient string) {
	problem, recipient, _ = strings.Cut(recordKey, "@")
	return problem, recipient
}

// adoptLegacy moves the incidents in t.Legacy to t.Store. Each recipient continues from
// the shared state, unless it already has an incident for that problem.
func (t *IncidentTracker[T]) adoptLegacy(ctx context.Context) error {
	if t.Legacy == nil {
		return nil
	}
	for r, err := range t.Legacy.All(ctx) {
		if err != nil {
			return err
		}
		stored, err := t.loadIndex(ctx)
		if err != nil {
			return err
		}
		if err := t.create(ctx, stored, r.Key, r.Value, func(string) bool { return true }); err != nil {
			return err
		}
		if err := t.Legacy.Delete(ctx, r.Key, r.Version); err != nil {
			return err
		}
	}
	return nil
}
