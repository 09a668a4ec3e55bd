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

func TestDecodeMeta_ChecksRepeatedLevelKey(t *testing.T) {
	for _, key := range []string{"f", "l"} {
		data := msgp.AppendMapHeader(nil, 2)
		data = msgp.AppendUint16(msgp.AppendString(data, key), store.FormatLevel)
		data = msgp.AppendUint16(msgp.AppendString(data, key), store.FormatLevel+1)
		if _, err := store.DecodeMeta(data); !errors.Is(err, store.ErrNewer) {
			t.Errorf("repeated key %q: got %v, want ErrNewer", key, err)
		}
	}
}
