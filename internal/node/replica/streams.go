package replica

import (
	"context"
	"log/slog"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/store"
)

const keyRun = "run_id"

// AppendItems commits stream items for a worker session. It implements the Append
// function of a worker's configuration, and may modify appends.
func (r *Replica) AppendItems(ctx context.Context, session uint64, appends []store.Append) ([]store.Code, error) {
	if len(appends) == 0 {
		return nil, r.RequireLevel(ctx, format.Streams.Level(), "appending to a stream")
	}
	var supported bool
	r.View(func(st *store.State) { supported = format.StreamDigests.Open(st) && format.StreamCheckpoints.Open(st) })
	for i := range appends {
		if a := &appends[i]; !supported && (a.Digests != nil || a.StartsOver) {
			a.Digests, a.StartsOver = nil, false
		}
	}

	res, err := r.raft.Repeat(ctx, store.Command{Kind: store.KindAppendItems, Append: &store.AppendItems{Session: session, Appends: appends}})
	if err != nil {
		return nil, nodeerr.CallError(err)
	}
	return r.spareCleanup(ctx, appends, res.Each)
}

// spareCleanup returns the codes of appends, in which those of cleanup steps have
// succeeded even if they did not fit. Cleanup must not fail because others filled the streams.
func (r *Replica) spareCleanup(ctx context.Context, appends []store.Append, codes []store.Code) ([]store.Code, error) {
	if !slices.Contains(codes, store.CodeFull) {
		return codes, nil
	}
	if err := r.AwaitAllWrites(ctx); err != nil {
		return nil, err
	}
	codes = slices.Clone(codes)
	for i, code := range codes {
		if a := &appends[i]; code == store.CodeFull && r.inCleanup(a.Run) {
			codes[i] = store.OK
			if r.discardedFence.Swap(a.Fence) != a.Fence {
				r.cfg.Logger.LogAttrs(ctx, slog.LevelWarn, "discarding stream items of a cleanup step, because the workflow's streams are full", slog.Any(keyRun, a.Run))
			}
		}
	}
	return codes, nil
}

// inCleanup reports whether a run is an Undo or Finally step, or a descendant of one.
func (r *Replica) inCleanup(id store.RunID) (found bool) {
	r.View(func(st *store.State) {
		for run := st.LiveRun(id); run != nil && run.Step != nil && !found; run = st.LiveRun(run.Step.Parent) {
			found = run.Step.When != store.StepNow
		}
	})
	return found
}
