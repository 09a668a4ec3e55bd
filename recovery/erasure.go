package recovery

import (
	"context"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// finishErasure removes what the restored cluster had purged from the files of db, which may come
// from an older snapshot, and warns of the later deletions that the restore undoes.
func (b *dataDirBuilder) finishErasure(ctx context.Context, db *boltstore.Store) error {
	img, err := db.Image()
	if err != nil {
		return err
	}
	meta := img.Meta
	if meta.Purge != 0 {
		b.opts.progress("purging deleted data", 0, 0)
		if err := db.Purge(ctx); err != nil {
			b.report.warnf("the new directory holds purged data until its node starts: %v", err)
		}
	}

	source, err := b.opts.openLocation(b.source)
	if err != nil {
		return err
	}
	if warning := backup.ErasureWarning(ctx, source, &meta); warning != "" {
		b.report.warnf("%s", warning)
	}
	return nil
}
