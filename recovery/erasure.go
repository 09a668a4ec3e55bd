package recovery

import (
	"context"
	"slices"
	"time"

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
	var histories []backup.RestoreTimeline
	if _, isFile := source.(backup.FileSource); !isFile {
		histories, _ = source.Histories(ctx) // without them, the warning is only less definite
	}
	own := timelineOf(&meta)
	histories = slices.DeleteFunc(histories, func(h backup.RestoreTimeline) bool { return !h.Current || !h.Related(&own) })
	anyHeartbeat := func(matches func(backup.Heartbeat) bool) bool {
		return slices.ContainsFunc(histories, func(h backup.RestoreTimeline) bool { return slices.ContainsFunc(h.Heartbeats, matches) })
	}

	const advice = "; repeat any erasure requests since then"
	switch at := b.report.Time.Format(time.RFC3339Nano); {
	case anyHeartbeat(func(h backup.Heartbeat) bool { return h.Purge > meta.Purge }):
		b.report.warnf("the cluster purged data after %s, and this restore brings back the runs that were deleted after that time"+advice, at)
	case anyHeartbeat(func(h backup.Heartbeat) bool { return h.Purge == meta.Purge && h.Unpurged > meta.Unpurged }):
		b.report.warnf("runs were deleted or expired after %s, and this restore brings them back"+advice, at)
	case len(histories) != 1 || histories[0].Cluster != own.Cluster || histories[0].Index != own.Index:
		b.report.warnf("this restore brings back any runs that were deleted or purged after %s"+advice, at)
	}
	return nil
}
