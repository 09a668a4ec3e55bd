package objstore_test

import (
	"bytes"
	"encoding/json"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// The fixture is a level-1 node's history with one restart. Never regenerate it.
func TestSource_ReadsFormat1(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		data, err := os.ReadFile("testdata/format1.json")
		noError(t, err)
		noError(t, json.Unmarshal(data, &b.objects))
		b.wantRuns("", latest, 4)

		b.swap(b.keys("stream.json")[1], []byte(`{"version": 4, "start": "another type"}`))
		_, err = b.restore("", latest)
		apitest.WantErr(t, "newer format", err, store.ErrNewer)
	})
}

// Each fixture is an encrypted history of a release, with its key. The newest snapshot
// is incremental and has a history file, and the log adds two runs. Never regenerate them.
func TestSource_ReadsIncrementalFormats(t *testing.T) {
	for release, file := range map[string]string{"ce73d4f1": "testdata/format3.json", "9bc8fd90": "testdata/format4.json"} {
		t.Run(release, func(t *testing.T) {
			withBucket(t, func(t *testing.T, b *memBucket) {
				var fixture struct {
					Key     string
					Objects map[string][]byte
				}
				data, err := os.ReadFile(file)
				noError(t, err)
				noError(t, json.Unmarshal(data, &fixture))
				b.objects = fixture.Objects
				b.readWith(fixture.Key)

				b.wantRuns("", latest, 3)
				b.wantFinished("", 2)
			})
		})
	}
}

func TestLongSource_DetectsCorruptObjects(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		dir := t.TempDir()
		s := b.start(dir)
		enqueue(t, s, 1)
		time.Sleep(6 * time.Minute) // until the second snapshot
		apitest.Shutdown(t, s)
		enqueue(t, b.start(dir), 3)

		manifest, snapshot := b.keys("stream.json")[1], b.keys("/snapshots/")[1]
		chunk := b.keys(manifest[:len(manifest)-len("stream.json")] + "log/")[1] // has the third of four runs
		for _, key := range []string{manifest, snapshot, chunk} {
			intact := b.swap(key, nil)
			flipped := bytes.Clone(intact)
			flipped[len(flipped)-1] ^= 1
			for name, data := range map[string][]byte{"flipped": flipped, "truncated": intact[:len(intact)/2], "empty": {}, "missing": nil} {
				b.swap(key, data)
				if corrupt, err := b.source().Verify(t.Context(), nil); len(corrupt) == 0 && (key != snapshot || data != nil) {
					t.Errorf("%s %s: Verify found nothing, error %v", name, key, err)
				}
				if key == snapshot { // the older one is used
					b.wantRuns("", latest, 4)
					continue
				}

				_, err := b.restore("", latest)
				apitest.WantErr(t, name+" "+key, err, store.ErrCorrupt)
				if key == chunk {
					suggested, err := time.Parse(time.RFC3339, regexp.MustCompile(`2000-\S+Z`).FindString(err.Error()))
					noError(t, err)
					b.wantRuns("", suggested, 2)
				}
			}
			b.swap(key, intact)
		}
	})
}
