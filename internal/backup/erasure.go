package backup

import (
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// ErasureWarning describes the deletions that are undone by restoring the state with the given
// metadata from source. It returns "" if that state is the latest, and no heartbeat shows any.
func ErasureWarning(ctx context.Context, source RestoreSource, meta *store.Meta) string {
	var histories []RestoreTimeline
	if _, isFile := source.(FileSource); !isFile {
		histories, _ = source.Histories(ctx) // without them, the warning is only less definite
	}
	own := TimelineOf(meta)
	histories = slices.DeleteFunc(histories, func(h RestoreTimeline) bool { return !h.Current || !h.Related(&own) })
	anyHeartbeat := func(matches func(Heartbeat) bool) bool {
		return slices.ContainsFunc(histories, func(h RestoreTimeline) bool { return slices.ContainsFunc(h.Heartbeats, matches) })
	}

	const advice = "; repeat any erasure requests since then"
	switch at := own.To.Format(time.RFC3339Nano); {
	case anyHeartbeat(func(h Heartbeat) bool { return h.Purge > meta.Purge }):
		return "the cluster purged data after " + at + ", and this restore brings back the runs that were deleted after that time" + advice
	case anyHeartbeat(func(h Heartbeat) bool { return h.Purge == meta.Purge && h.Unpurged > meta.Unpurged }):
		return "runs were deleted or expired after " + at + ", and this restore brings them back" + advice
	case len(histories) != 1 || histories[0].Cluster != own.Cluster || histories[0].Index != own.Index:
		return "this restore brings back any runs that were deleted or purged after " + at + advice
	}
	return ""
}
