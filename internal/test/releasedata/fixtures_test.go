package releasedata_test

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }

// frozen maps the files written by released builds to their checksum. If one no
// longer matches, restore the files: users still have data in that format.
var frozen = map[string]string{
	"internal/test/releasedata/testdata/a39920b/*":   "fcd1805d36ff71ee",
	"internal/test/releasedata/testdata/d5bda56b/*":  "b083fb41e10b93f0",
	"internal/test/releasedata/testdata/a098e0ee/*":  "8b025946d320c08b",
	"internal/test/releasedata/testdata/ce73d4f1/*":  "c119bc6751c32c86",
	"internal/test/releasedata/testdata/9bc8fd90/*":  "e4df4f21760c279c",
	"store/boltstore/testdata/a39920b/*.zip":         "002eb279a38c5e1a",
	"store/boltstore/testdata/format1/*":             "0f72e3257bd73fd0",
	"store/boltstore/testdata/format2/*":             "d4cce57ec9232c1b",
	"store/boltstore/testdata/format3/*":             "9278d3706bb2c6af",
	"store/boltstore/testdata/format4/*":             "11c5e93f3eb3fc9e",
	"store/testdata/format1/*":                       "a2f915af4d1a7b54",
	"store/testdata/format2/*":                       "fea6cf5963f71b52",
	"store/testdata/format3/*":                       "a333b54e28bf5a75",
	"store/testdata/format4/*":                       "0845d8037dae82ed",
	"schedulertest/testdata/night-a098e0ee.log":      "dc95102412f0fadf",
	"schedulertest/testdata/night-ce73d4f1.log":      "fbc58a90c5fbc9a2",
	"schedulertest/testdata/night-9bc8fd90.log":      "568603a2dbed47da",
	"internal/test/releasedata/testdata/3dd86e94/*":  "06caa758f95c12ad",
	"store/boltstore/testdata/format5/*":             "5e2a39658b300acc",
	"store/testdata/format5/*":                       "720bb28d45423b31",
	"schedulertest/testdata/night-3dd86e94.log":      "a29717ce84b82b99",
	"internal/test/releasedata/testdata/73b42ea4/*":  "cea7a63d0403d620",
	"store/boltstore/testdata/format6/*":             "59a37c5ef4827ff5",
	"store/testdata/format6/*":                       "7ffa9ce8b7f39b87",
	"schedulertest/testdata/night-73b42ea4.log":      "d512f5da0d5b6bb7",
	"internal/test/releasedata/testdata/4001e350/*":  "db56695f1b67f03e",
	"store/boltstore/testdata/format7/*":             "0b69a7c6583cbff5",
	"store/testdata/format7/*":                       "e0991ee4e8325687",
	"schedulertest/testdata/night-4001e350.log":      "75d8e1591093b77d",
	"internal/test/releasedata/testdata/ccd718cc/*":  "ef792dadc92543b8",
	"store/boltstore/testdata/format8/*":             "e24ef0fe185a6b6e",
	"store/testdata/format8/*":                       "0b18a51baf57b7d2",
	"schedulertest/testdata/night-ccd718cc.log":      "3e0b69bf215f7a57",
	"worker/remote/testdata/*-0.9.0.jsonl":           "dd25e5806e658e56",
	"internal/test/releasedata/testdata/d1b01c80/*":  "2ce23925975f5cfe",
	"store/boltstore/testdata/format9/*":             "98ac979a30eb88e8",
	"store/testdata/format9/*":                       "704decbfd5d653d2",
	"schedulertest/testdata/night-d1b01c80.log":      "340c58c16805a055",
	"python/tests/testdata/version1.result":          "35b60429b25356ed",
	"cluster/seglog/testdata/v1/*":                   "c7da27687f40b076",
	"recovery/testdata/incremental3.zip":             "e0ec6e52458f6c18",
	"internal/backup/archive/testdata/*":             "74bd4c2f0b10e217",
	"internal/backup/objstore/testdata/format3.json": "3ab7aa356b6a8e88",
	"internal/backup/objstore/testdata/format4.json": "a540ac7b5bf41701",
}

func TestFixtures_AreUnchanged(t *testing.T) {
	for pattern, want := range frozen {
		files, err := filepath.Glob(filepath.Join("../../..", pattern))
		noError(t, err)
		hash := sha256.New()
		for _, file := range files {
			data, err := os.ReadFile(file)
			noError(t, err)
			hash.Write(data)
		}
		if got := fmt.Sprintf("%.8x", hash.Sum(nil)); got != want {
			t.Errorf("%s: got checksum %s, want %s", pattern, got, want)
		}
	}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// snapshots caches the decoded snapshot of each fixture, by file name. Tests only read them.
var snapshots sync.Map

// extract unpacks a fixture. The returned directory contains the data directory
// "data" or, for a cluster, "a", "b" and "c".
func extract(t *testing.T, release, kind string) (dir string, written snapshot) {
	t.Helper()
	f, err := os.Open(filepath.Join("testdata", release, kind+".tar.gz"))
	noError(t, err)
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	noError(t, err)

	dir = t.TempDir()
	for r := tar.NewReader(unzipped); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return dir, written
		}
		noError(t, err)

		switch path := filepath.Join(dir, h.Name); {
		case h.Typeflag == tar.TypeDir:
			noError(t, os.MkdirAll(path, 0o700))
		case h.Name == "./snapshot.json":
			if cached, ok := snapshots.Load(f.Name()); ok {
				written = cached.(snapshot)
				continue
			}
			noError(t, json.NewDecoder(r).Decode(&written))
			snapshots.Store(f.Name(), written)
		case h.Name == "./backup":
			noError(t, scheduler.Restore(filepath.Join(dir, "data"), r, ""))
		default:
			out, err := os.Create(path)
			noError(t, err)
			_, err = io.Copy(out, r)
			noError(t, errors.Join(err, out.Close()))
		}
	}
}
