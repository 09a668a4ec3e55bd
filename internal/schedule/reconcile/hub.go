package reconcile

import (
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/store"
)

// hubOwner is the application that owns the schedules which a site received from its hub.
const hubOwner = "escapement.hub"

// NewHubRequest is like [Reconciler.NewWorkerRequest] for the schedule file of a site's hub.
// The file prunes unless it has "prune: false", and never affects the site's own schedules.
func (r *Reconciler) NewHubRequest(ctx context.Context, file WorkerFile) (*WorkerRequest, error) {
	f, err := schedfile.Parse(file.Name, file.Data)
	switch {
	case err != nil:
		return nil, err
	case r.cfg.App == hubOwner:
		return nil, fmt.Errorf("the site's application name %q is reserved: %w", hubOwner, store.ErrInvalid)
	case f.Owner != "":
		return nil, fmt.Errorf("%v: a site's file must not set an owner: %w", f.OwnerAt, store.ErrInvalid)
	case !f.HasList:
		return nil, fmt.Errorf(`%s has no list of schedules; to delete them all, write "schedules: []": %w`, file.Name, store.ErrInvalid)
	}

	ses := &store.Session{Node: "hub", App: hubOwner, Gen: f.Generation}
	q, err := r.NewWorkerRequest(ctx, ses, &WorkerDeclarations{Prune: !f.NoPrune, Zone: r.cfg.Zone, Files: []WorkerFile{file}})
	if err != nil {
		return nil, err
	}

	// The code of an unnamed application takes over a schedule without changing its owner.
	inCode := r.cfg.InCode().ids()
	q.r.cfg.unprunable = inCode
	q.r.cfg.SkipsDrain = r.cfg.SkipsDrain
	for _, e := range f.Schedules {
		if old := r.stored(e.ID); inCode[e.ID] || old != nil && old.App != hubOwner {
			return nil, fmt.Errorf("%v: the site has its own schedule %q; rename or delete one of them: %w", e.At("id"), e.ID, store.ErrConflict)
		}
	}
	for sc := range r.declaredSchedules() {
		if sc.App == hubOwner && sc.Gen > f.Generation {
			return nil, fmt.Errorf("%s has generation %d, but the site has applied generation %d: %w", file.Name, f.Generation, sc.Gen, store.ErrConflict)
		}
	}
	return q, nil
}

// TrackPaused makes q pause or resume the schedules whose paused field has changed. before is
// its result for the last applied request: the set of IDs that were declared as paused. If
// that is nil, nothing counts as changed, since the values may predate an operator's action.
func (q *WorkerRequest) TrackPaused(before map[string]bool) map[string]bool {
	_, now := q.r.node.Replica.Now()
	paused := make(map[string]bool)
	for id := range before {
		if q.r.stored(id) != nil || q.r.tombstone(id).Restorable(now) {
			paused[id] = true
		}
	}

	for _, d := range q.definitions() {
		sc := &d.Schedule
		if before != nil && before[sc.ID] != sc.Paused {
			q.pauseEdits = append(q.pauseEdits, d)
		}
		delete(paused, sc.ID)
		if sc.Paused {
			paused[sc.ID] = true
		}
	}
	return paused
}

func (q *WorkerRequest) applyPauseEdits(ctx context.Context) error {
	for _, d := range q.pauseEdits {
		if sc := q.r.stored(d.Schedule.ID); sc == nil || sc.Paused == d.Schedule.Paused {
			continue
		}
		if err := q.r.applyPaused(ctx, d); err != nil {
			return fmt.Errorf("schedule %q: %w", d.Schedule.ID, err)
		}
	}
	return nil
}

// PauseHubSchedules pauses the schedules that a site received from its hub. It adds
// them to paused, so that the next file resumes them; see [WorkerRequest.TrackPaused].
func (r *Reconciler) PauseHubSchedules(ctx context.Context, paused map[string]bool) error {
	inCode := r.cfg.InCode().ids()
	for sc := range r.declaredSchedules() {
		if sc.App != hubOwner || sc.Paused || inCode[sc.ID] {
			continue
		}
		paused[sc.ID] = true
		err := r.node.Replica.Call(ctx, store.Command{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: sc.ID, Paused: true}})
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return fmt.Errorf("pause schedule %q: %w", sc.ID, err)
		}
	}
	return nil
}
