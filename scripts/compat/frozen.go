package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// A releasedFormatFixture is a file or directory of test data in a released format. Every
// file it contained at the given commit must remain identical, byte for byte.
type releasedFormatFixture struct {
	commit  string
	path    string
	movedTo string // current location, if different
}

// frozenPaths lists the test data of released formats; see [docs/releasing.md].
//
// [docs/releasing.md]: https://github.com/escapement-go/scheduler/blob/main/docs/releasing.md
var frozenPaths = []releasedFormatFixture{
	{commit: "d5bda56b", path: "cluster/seglog/testdata/v1"},
	{commit: "d5bda56b", path: "internal/archive/testdata", movedTo: "internal/backup/archive/testdata"},
	{commit: "d5bda56b", path: "schedulertest/testdata/night.log"},
	{commit: "d5bda56b", path: "store/boltstore/testdata/format1"},
	{commit: "d5bda56b", path: "store/testdata/causes.txt"},
	{commit: "d5bda56b", path: "store/testdata/format1"},
	{commit: "a098e0ee", path: "internal/backup/objstore/testdata/format1.json"},
	{commit: "a098e0ee", path: "store/boltstore/testdata/format2"},
	{commit: "a098e0ee", path: "store/testdata/format2"},
	{commit: "ce73d4f1", path: "recovery/testdata/incremental3.zip"},
	{commit: "ce73d4f1", path: "store/boltstore/testdata/format3"},
	{commit: "ce73d4f1", path: "store/testdata/format3"},
	{commit: "9bc8fd90", path: "store/boltstore/testdata/format4"},
	{commit: "9bc8fd90", path: "store/testdata/format4"},
	{commit: "3dd86e94", path: "python/tests/testdata/version1.result"},
	{commit: "3dd86e94", path: "store/boltstore/testdata/format5"},
	{commit: "3dd86e94", path: "store/testdata/format5"},
	{commit: "73b42ea4", path: "store/boltstore/testdata/format6"},
	{commit: "73b42ea4", path: "store/testdata/format6"},
	{commit: "4001e350", path: "store/boltstore/testdata/format7"},
	{commit: "4001e350", path: "store/testdata/format7"},
	{commit: "ccd718cc", path: "store/boltstore/testdata/format8"},
	{commit: "ccd718cc", path: "store/testdata/format8"},
	{commit: "ccd718cc", path: "worker/remote/testdata/standby-requests-0.9.0.jsonl"},
	{commit: "d1b01c80", path: "store/boltstore/testdata/format9"},
	{commit: "d1b01c80", path: "store/testdata/format9"},
	{commit: "58c8a142", path: "internal/test/releasedata/testdata/a39920b"},
	{commit: "58c8a142", path: "internal/test/releasedata/testdata/d5bda56b"},
	{commit: "58e6269b", path: "internal/test/releasedata/testdata/a098e0ee"},
	{commit: "58e6269b", path: "schedulertest/testdata/night-a098e0ee.log"},
	{commit: "bb671825", path: "internal/backup/objstore/testdata/format3.json"},
	{commit: "bb671825", path: "internal/test/releasedata/testdata/ce73d4f1"},
	{commit: "bb671825", path: "schedulertest/testdata/night-ce73d4f1.log"},
	{commit: "c8322b05", path: "internal/backup/objstore/testdata/format4.json"},
	{commit: "c8322b05", path: "internal/test/releasedata/testdata/9bc8fd90"},
	{commit: "c8322b05", path: "schedulertest/testdata/night-9bc8fd90.log"},
	{commit: "bf4af55a", path: "internal/test/releasedata/testdata/3dd86e94"},
	{commit: "bf4af55a", path: "schedulertest/testdata/night-3dd86e94.log"},
	{commit: "dccf07b7", path: "internal/test/releasedata/testdata/73b42ea4"},
	{commit: "dccf07b7", path: "schedulertest/testdata/night-73b42ea4.log"},
	{commit: "bd93d3fe", path: "internal/test/releasedata/testdata/4001e350"},
	{commit: "bd93d3fe", path: "schedulertest/testdata/night-4001e350.log"},
	{commit: "ac302035", path: "internal/test/releasedata/testdata/ccd718cc"},
	{commit: "ac302035", path: "schedulertest/testdata/night-ccd718cc.log"},
	{commit: "e4a41d86", path: "internal/test/releasedata/testdata/d1b01c80"},
	{commit: "e4a41d86", path: "schedulertest/testdata/night-d1b01c80.log"},
}

// compareFrozen lists the released test fixtures that are missing or modified in
// the working tree.
func compareFrozen(ctx context.Context, repo string, paths []releasedFormatFixture) (breaks []string, err error) {
	for _, frozen := range paths {
		tree, err := commitFS(ctx, repo, frozen.commit, frozen.path)
		if err != nil {
			return nil, err
		}
		err = fs.WalkDir(tree, frozen.path, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			want, err := fs.ReadFile(tree, path)
			if err != nil {
				return err
			}

			path = cmp.Or(frozen.movedTo, frozen.path) + strings.TrimPrefix(path, frozen.path)
			switch got, err := os.ReadFile(filepath.Join(repo, path)); {
			case errors.Is(err, fs.ErrNotExist):
				breaks = append(breaks, path+": removed")
			case err != nil:
				return err
			case !bytes.Equal(got, want):
				breaks = append(breaks, path+": modified since "+frozen.commit)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return breaks, nil
}
