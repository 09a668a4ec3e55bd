package recovery

import (
	"context"

	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// finishErasure calls [storageops.FinishErasure], and reports its warnings.
func (b *dataDirBuilder) finishErasure(ctx context.Context, db *boltstore.Store) error {
	source, err := b.opts.openLocation(b.source)
	if err != nil {
		return err
	}
	warnings, err := storageops.FinishErasure(ctx, db, source, b.opts.progress)
	for _, warning := range warnings {
		b.report.warnf("%s", warning)
	}
	return err
}
