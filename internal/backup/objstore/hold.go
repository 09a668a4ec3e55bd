package objstore

import (
	"context"

	"github.com/escapement-go/scheduler/internal/health"
)

// holdText is the contents of the marker object that protects a backup from pruning.
const holdText = "Delete this object to let the backup history of the same name expire.\n"

// holdKey returns the object key of a stream's hold marker. While that object
// exists, pruning keeps the stream's latest state. The marker sits next to the stream's
// directory, not inside it, so listing the bucket's top level finds all the markers.
func holdKey(stream string) string { return stream + ".hold" }

// SetHold implements [backup.Location].
func (src RestoreSource) SetHold(ctx context.Context, id string, held bool) error {
	if held {
		return putBytes(ctx, src.Bucket, holdKey(id), []byte(holdText))
	}
	return src.Bucket.Delete(ctx, []string{holdKey(id)})
}

// HeldProblem implements [backup.Location].
func (src RestoreSource) HeldProblem(id string) health.Problem {
	return health.OffsiteHeld.New(id, id, src.String(), holdKey(id))
}

// SharedProblem implements [backup.Location].
func (src RestoreSource) SharedProblem(id string) health.Problem {
	return health.OffsiteShared.New(id, src.String(), id)
}

// ReleaseHold implements [backup.HistoryEditor].
func (src RestoreSource) ReleaseHold(ctx context.Context, id string) error {
	c, err := src.catalog(ctx)
	if err != nil {
		return err
	}
	return c.survey().Release(ctx, src, id)
}
