package recovery

import (
	"context"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/clock"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/store"
)

// ListBackups returns the contents of a backup location, oldest first.
func ListBackups(ctx context.Context, location string, opts Options) ([]History, error) {
	source, err := opts.openLocation(location)
	if err != nil {
		return nil, opError("list backups in", location, err)
	}
	histories, err := source.Histories(ctx)
	if err == nil {
		err = source.Measure(ctx, histories)
	}
	if err != nil {
		return nil, opError("list backups in", location, err)
	}

	list := make([]History, len(histories))
	for i, h := range histories {
		list[i] = History{ID: h.ID, From: h.From, To: h.To, Current: h.Current, Held: h.Held, Cluster: h.Cluster, Index: h.Index, Nodes: h.Nodes()}
		if len(h.Heartbeats) > 0 {
			list[i].Heartbeat, list[i].UnfinishedRuns = h.Heartbeats[0].Time, &h.Heartbeats[0].Runs
		}
		for _, s := range h.Snapshots {
			list[i].Snapshots = append(list[i].Snapshots, Snapshot(s))
		}
	}
	return list, nil
}

// ReleaseHold lets a held [History] expire with the location's retention. It returns
// ErrNotFound if no history with that ID is held.
func ReleaseHold(ctx context.Context, location, history string, opts Options) error {
	_, editor, err := opts.openEditor(location)
	if err == nil {
		err = editor.ReleaseHold(ctx, history)
	}
	return opError("release a hold in", location, err)
}

// DeleteHistory permanently deletes a [History], except for the files that other
// histories need. Unless [Options.Force] is set, it fails with ErrInUse if a cluster is
// still writing the history, and with ErrConflict if no other one is current.
func DeleteHistory(ctx context.Context, location, history string, opts Options) error {
	source, editor, err := opts.openEditor(location)
	if err == nil && !opts.Force {
		err = checkDeletable(ctx, source, history)
	}
	if err == nil {
		err = editor.DeleteHistory(ctx, history)
	}
	return opError("delete backups in", location, err)
}

func checkDeletable(ctx context.Context, source backup.RestoreSource, id string) error {
	histories, err := source.Histories(ctx)
	switch {
	case err != nil:
		return err
	case !slices.ContainsFunc(histories, func(h backup.RestoreTimeline) bool { return h.ID == id }):
		return &explainedError{fmt.Sprintf("no backup history has the ID %q; see `escapement backups list`", id), store.ErrNotFound}
	case !slices.ContainsFunc(histories, func(h backup.RestoreTimeline) bool { return h.ID != id && h.Current && !h.To.IsZero() }):
		return &explainedError{"no other backup history is current; pass --force to delete this one anyway", store.ErrConflict}
	}

	active, err := backup.ActiveTimeline(ctx, source, clock.System, func(h *backup.RestoreTimeline) bool { return h.ID == id })
	if active != nil {
		return &explainedError{describeActive(source, active) + "; stop it first", nodeerr.ErrInUse}
	}
	return err
}

func (o *Options) openEditor(location string) (backup.RestoreSource, backup.HistoryEditor, error) {
	source, err := o.openLocation(location)
	editor, ok := source.(backup.HistoryEditor)
	if err == nil && !ok {
		err = &explainedError{"a single backup file has no histories", store.ErrInvalid}
	}
	return source, editor, err
}
