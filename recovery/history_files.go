package recovery

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/node/storageops"
)

// copyHistory copies the files of finished runs. It skips those that it cannot read, so that
// verifying the copy reports them like missing ones, and everything else is still recovered.
func (d dataDirReader) copyHistory(ctx context.Context, toDir string) error {
	from := filepath.Join(d.path, storageops.HistoryDir)
	for _, path := range disk.Glob(from, "*.seg") {
		err := d.copyFile(ctx, filepath.Join(storageops.HistoryDir, filepath.Base(path)), toDir)
		if failed, ok := errors.AsType[*fs.PathError](err); err != nil && (!ok || failed.Path != path) {
			return err
		}
	}
	return nil
}
