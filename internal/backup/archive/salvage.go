package archive

import (
	"context"
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/store"
)

// ScanPayloads helps recover lost payloads of the given unfinished runs from the newest
// archive file. It calls found with each encoded record or log entry that might
// contain such a payload. Use [store.Run.SalvagePayloads] to extract the payloads.
//
// Errors: [store.ErrCorrupt], I/O errors, the context's error.
func (a *Archive) ScanPayloads(ctx context.Context, runs []*store.Run, found func(data []byte)) error {
	if len(a.Segments) == 0 {
		return nil
	}
	newest := a.Segments[len(a.Segments)-1]
	foundRecord := func(record msgp.Marshaler) {
		data, _ := record.MarshalMsg(nil) // encoding cannot fail
		found(data)
	}

	// Pending runs pass through Spill, so their payloads need not fit in memory.
	state, err := newest.loadSnapshot(ctx, &store.Eviction{Source: noopRunReader{}, Spill: func(stored *store.Run) error {
		if slices.ContainsFunc(runs, func(r *store.Run) bool { return r.ID == stored.ID }) {
			foundRecord(stored)
		}
		return nil
	}})
	if err != nil {
		return err
	}
	for _, r := range runs {
		if stored := state.LiveRun(r.ID); stored != nil {
			foundRecord(stored)
		}
		if r.More != nil && state.Schedule(r.More.Schedule) != nil { // a tick's entry has no input
			foundRecord(state.Schedule(r.More.Schedule))
		}
	}

	for e, err := range a.Entries(newest.Index) {
		if err == nil {
			err = checkContext(ctx)
		}
		if err != nil {
			return err
		}
		found(e.Data)
	}
	return nil
}
