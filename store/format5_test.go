package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// format5Records extends the level-4 records with every field and command that
// level 5 adds. Commands are appended in the order of their kinds.
func format5Records() map[string]record {
	records := format4Records()

	meta := records["meta"].(*store.Meta)
	meta.Format, meta.Level = store.Level5, store.Level5

	batch := records["batch"].(*store.Batch)
	batch.Level = store.Level5

	return records
}

func TestFormat5_RecordsMatchGoldens(t *testing.T) { checkGoldens(t, store.Level5, format5Records()) }

// A cluster that is held at level 4 must accept everything that release accepted.
func TestFormat5_KeepsLevel4CommandsAtLevel4(t *testing.T) {
	for _, c := range format4Records()["batch"].(*store.Batch).Commands {
		if level, name := c.RequiredLevel(); level > store.Level4 {
			t.Errorf("kind %d requires level %d for %s", c.Kind, level, name)
		}
	}
}
