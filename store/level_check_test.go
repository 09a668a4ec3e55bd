package store_test

import (
	"errors"
	"testing"

	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/store"
)

func TestDecode_ChecksLevelBeforeOtherFields(t *testing.T) {
	for level, newer := range map[uint16]bool{store.FormatLevel: false, store.FormatLevel + 1: true} {
		data, err := msgp.AppendIntf(nil, map[string]any{"l": level, "w": "not a number"})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := store.DecodeBatch(data); err == nil || errors.Is(err, store.ErrNewer) != newer {
			t.Errorf("batch at level %d: got %v", level, err)
		}
		if _, err := store.DecodeMeta(data); err == nil || errors.Is(err, store.ErrNewer) != newer {
			t.Errorf("meta at level %d: got %v", level, err)
		}
	}
}
