// Package erasure deletes everything that a cluster and its sites hold for a tenant.
//
// An erasure stores no progress. Each pass deletes all deletable data, and then a survey of the
// state decides whether anything is left. So it can be interrupted and repeated on any node,
// and its verdict does not depend on the results of the steps.
package erasure

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// Limits on the pause between passes. It is also at least pauseFactor times as long as a
// pass, since each one scans the history.
const (
	minPause    = 100 * time.Millisecond
	maxPause    = 2 * time.Second
	pauseFactor = 2
)

// sitePatience is the time that a connected site may take to confirm a deletion. It exceeds the
// longest interval between a site's polls.
const sitePatience = 2 * time.Minute

// An Eraser performs or previews one erasure. It is not safe for concurrent use.
type Eraser struct {
	Node      *node.Node
	Schedules *reconcile.Reconciler
	Tenant    string

	done           Result
	versionsErased bool     // since the last deletion of a schedule
	canaries       []string // IDs of other tenants' schedules whose canary version is the tenant's
	shared         []string // IDs of other tenants' schedules with a step of the tenant
}

// Erase deletes the tenant's data, and waits for items that are [Leftover].Pending until ctx is
// done. The error matches [store.ErrConflict] if the result lists anything that remains.
func (e *Eraser) Erase(ctx context.Context) (Result, error) {
	if err := e.check(ctx); err != nil {
		return Result{}, err
	}
	ctx = e.Node.Replica.BulkOperation(ctx, map[string][]string{"tenant": {e.Tenant}})

	found := new(survey)
	found.add(Leftover{Kind: kindUnchecked, Reason: "the erasure was interrupted; repeat it", Pending: true}, "")
	lastProgress := time.Now()
	for pause := minPause; ; pause = min(2*pause, maxPause) {
		began, before := time.Now(), e.done.Runs
		next, err := e.pass(ctx)
		if err != nil && ctx.Err() == nil {
			return e.done, err
		}
		if err != nil {
			break
		}

		found = next
		if e.done.Runs > before {
			lastProgress = time.Now()
		}
		waits := slices.ContainsFunc(found.left, func(l Leftover) bool {
			return l.Pending && (l.Kind != kindSiteUnconfirmed || time.Since(lastProgress) < sitePatience)
		})
		if !waits || !clock.Sleep(ctx, max(pause, pauseFactor*time.Since(began))) {
			break
		}
	}

	e.done.Remaining, e.done.UnpurgedSites = found.left, found.unpurged
	if len(found.left) == 0 {
		return e.done, nil
	}
	err := fmt.Errorf("%s: %w", describe(found.left), store.ErrConflict)
	return e.done, errors.Join(err, context.Cause(ctx))
}

// Preview counts the data that [Eraser.Erase] would delete, and lists the permanent leftovers.
func (e *Eraser) Preview(ctx context.Context) (Result, error) {
	if err := e.check(ctx); err != nil {
		return Result{}, err
	}
	if err := e.Node.Replica.AwaitAllWrites(ctx); err != nil {
		return Result{}, err
	}
	_, versions, err := e.findVersions(ctx)
	if err != nil {
		return Result{}, err
	}
	found, err := e.survey(ctx)
	if err != nil {
		return Result{}, err
	}

	out := found.erasable
	out.Versions, out.UnpurgedSites = versions, found.unpurged
	for _, l := range found.left {
		if !l.Pending {
			out.Remaining = append(out.Remaining, l)
		}
	}
	return out, nil
}

func (e *Eraser) check(ctx context.Context) error {
	if e.Tenant == "" || e.Tenant == store.AnyTenant {
		return fmt.Errorf("name must be that of one tenant, not empty or %q: %w", store.AnyTenant, store.ErrInvalid)
	}
	if err := runspec.CheckName("tenant name", e.Tenant); err != nil {
		return err
	}
	return e.Node.Replica.RequireLevel(ctx, format.SiteDeletions.Level(), "erasing a tenant")
}

// pass deletes the data that is deletable now, and returns the leftovers. Schedules come first, so
// that no more runs start, and settings last, so that limits apply while anything executes.
func (e *Eraser) pass(ctx context.Context) (*survey, error) {
	for _, step := range []func(context.Context) error{e.deleteSchedules, e.eraseVersions, e.cancelRuns, e.deleteRuns, e.sweepSites, e.deleteSettings} {
		if err := e.Node.Replica.AwaitAllWrites(ctx); err != nil {
			return nil, err
		}
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	return e.survey(ctx)
}

func (e *Eraser) schedules(ctx context.Context) iter.Seq2[reconcile.Outline, error] {
	return e.Schedules.Outlines(ctx, store.ScheduleQuery{Tenants: []string{e.Tenant}}, false)
}

// runs lists the tenant's runs in the given states, or in all if states is 0.
func (e *Eraser) runs(ctx context.Context, states store.States) iter.Seq2[*store.Run, error] {
	wall, elapsed := e.Node.Replica.Now()
	return e.Node.Runs.List(ctx, &store.Query{Wall: wall, Elapsed: elapsed, Tenants: []string{e.Tenant}, States: states})
}

func (e *Eraser) deleteSchedules(ctx context.Context) error {
	selected := func(yield func(reconcile.Subject, error) bool) {
		for sc, err := range e.schedules(ctx) {
			if !sc.Declared && !yield(sc.Subject, err) {
				return
			}
		}
	}
	n, err := node.ChangeMany(ctx, node.Batches(selected, node.BulkSize{}), func(ctx context.Context, sc reconcile.Subject) error {
		return e.Schedules.ChangeSelected(ctx, reconcile.Delete, sc, store.RunID{}) // cannot be undone
	})
	e.done.Schedules += n
	e.versionsErased = e.versionsErased && n == 0
	return err
}

func (e *Eraser) eraseVersions(ctx context.Context) error {
	if e.versionsErased {
		return nil
	}
	versions, count, err := e.findVersions(ctx)
	if err == nil {
		err = e.Schedules.EraseVersions(ctx, versions)
	}
	if err != nil {
		return err
	}
	e.done.Versions += count
	e.versionsErased = len(e.canaries) == 0 && len(e.shared) == 0
	return nil
}

// findVersions returns the tenant's versions and how many can be erased, and sets e.canaries
// and e.shared.
func (e *Eraser) findVersions(ctx context.Context) (list []store.ErasedVersions, count int, err error) {
	e.shared, err = e.findShared(ctx) // first, since an edit turns one into a past version
	if err != nil {
		return nil, 0, err
	}
	list, err = e.Schedules.TenantVersions(ctx, e.Tenant)
	e.canaries = nil
	for _, v := range list {
		count += len(v.Versions)
		var sc *store.Schedule
		e.Node.Replica.View(func(st *store.State) { sc = st.Schedule(v.Schedule) })
		if sc != nil && sc.Canary != nil && e.Schedules.TenantOf(sc.Spec) != e.Tenant && slices.Contains(v.Versions, sc.Canary.Version) {
			e.canaries = append(e.canaries, sc.ID)
			count--
		}
	}
	return list, count, err
}

// cancelRuns cancels no step. A step ends with its workflow, and canceling one in another
// tenant's workflow could fail that.
func (e *Eraser) cancelRuns(ctx context.Context) error {
	selected := func(yield func(node.BulkRun, error) bool) {
		for r, err := range e.runs(ctx, ^store.Final) {
			if err != nil {
				yield(node.BulkRun{}, err)
				return
			}
			if r.Step == nil && !awaitsSiteCancel(r) && !yield(node.BulkRun{ID: r.ID}, nil) {
				return
			}
		}
	}
	n, err := node.ChangeMany(ctx, e.Node.Runs.CancelBatches(ctx, selected, node.BulkSize{}), e.Node.Runs.Cancel)
	e.done.Canceled += n
	return err
}

func awaitsSiteCancel(r *store.Run) bool { return r.AtSite() && r.More.Site.Cancel != "" }

// deleteRuns skips unreadable runs, which the survey reports.
func (e *Eraser) deleteRuns(ctx context.Context) error {
	runs := e.Node.Runs
	selected := func(yield func(store.RunID, error) bool) {
		for r, err := range e.runs(replica.SkipCorrupt(ctx, nil), store.Final) {
			if err != nil {
				yield(store.RunID{}, err)
				return
			}
			if (r.Step == nil || !runs.DeletedWithWorkflow(r.ID)) && !yield(r.ID, nil) {
				return
			}
		}
	}
	for batch, err := range node.Batches(selected, node.BulkSize{}) {
		if err != nil {
			return err
		}
		n, err := runs.DeleteBatch(ctx, batch, nil)
		e.done.Runs += n
		if err != nil {
			return err
		}
	}
	return nil
}

// sweepSites asks every site for a sweep if runs have expired at this hub, since their
// copies may last longer and the hub has no record of them.
func (e *Eraser) sweepSites(ctx context.Context) error {
	c := &store.DeleteRuns{AsOf: e.Node.Replica.Raft().Applied()}
	wall, _ := e.Node.Replica.LeaderNow()
	for _, site := range e.sites() {
		if e.needsSweep(site.Node) {
			c.AtSites = append(c.AtSites, store.SiteDeletion{Site: site.Node, Tenant: e.Tenant, Before: wall})
		}
	}
	if len(c.AtSites) == 0 {
		return nil
	}
	return e.Node.Replica.Call(ctx, store.Command{Kind: store.KindDeleteRuns, DeleteRuns: c})
}

func (e *Eraser) needsSweep(site string) bool {
	swept := slices.ContainsFunc(e.deletionsAt(site), func(d *store.SiteDeletion) bool { return d.Before != 0 })
	return e.Node.Replica.Meta().Dropped != 0 && !swept
}

// deleteSettings resumes the tenant once only its cleanup can run, and removes the settings
// once nothing can.
func (e *Eraser) deleteSettings(ctx context.Context) error {
	q := e.settings()
	if q == store.NewQueue(q.Name) || len(e.shared) > 0 {
		return nil
	}
	for _, err := range e.schedules(ctx) {
		return err // a declared schedule still depends on them
	}

	busy := false
	for r, err := range e.runs(ctx, ^store.Final) {
		if err != nil || e.outermost(r).Spec.Tenant != e.Tenant {
			return err
		}
		busy = true
	}
	if busy && q.Paused {
		return e.Node.Replica.PutQueue(ctx, store.Queue{Name: q.Name, Known: true}, store.QueuePause)
	}
	if busy || e.settingsObstacle(&q) != nil {
		return nil
	}
	err := e.Node.Replica.PutQueue(ctx, store.NewQueue(q.Name), store.QueueAll)
	e.done.Settings = e.done.Settings || err == nil
	return err
}

func (e *Eraser) settings() store.Queue {
	return e.Node.Replica.Queue(store.TenantQueue(e.Tenant)).Queue
}
