package site

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// An assignment is a run as the hub sent it; see [hubConn.detach].
type assignment struct {
	run      *store.Run
	delay    int64 // ns until it is due
	received time.Time
}

// copyRetention (ns) lets a finished copy outlast an outage of a month.
const copyRetention = int64(35 * 24 * time.Hour)

var errForgotten = errors.New("the site has no record of a run that it claimed")

func (c *connection) accept(ctx context.Context) error {
	return c.assigned.consume(ctx, func(ctx context.Context, pending []assignment) (err error) {
		pending, err = c.claim(ctx, pending)
		for len(pending) > 0 && err == nil {
			pending, err = c.acceptSome(ctx, pending)
		}
		return err
	})
}

// acceptSome commits one command's worth of assignments, and returns the others.
func (c *connection) acceptSome(ctx context.Context, pending []assignment) ([]assignment, error) {
	command := &store.AcceptRuns{AsOf: c.Node.Replica.Raft().Applied()}
	for size := 0; size < maxBatchBytes && len(command.Runs) < len(pending); {
		a := &pending[len(command.Runs)]
		var held *store.HubLease
		c.Node.Replica.View(func(st *store.State) { held = st.HubLease(a.run.ID) })
		accepted, err := c.plan(ctx, a, held)
		if err != nil {
			return nil, fmt.Errorf("accept run %v: %w", a.run.ID, err)
		}
		command.Runs = append(command.Runs, accepted)
		size += accepted.Msgsize()
	}

	res, err := c.commit(ctx, command)
	if err != nil {
		return nil, err
	}
	if res.Each != nil { // the hub repeats the assignment
		return nil, errors.New("a copy changed while its run was being accepted")
	}
	for i := range command.Runs {
		c.watch(ctx, command.Runs[i].Lease)
	}
	return pending[len(command.Runs):], nil
}

// plan decides whether an assignment creates a copy, retries one or gets its outcome. held
// is the site's lease on the run, if any.
func (c *connection) plan(ctx context.Context, a *assignment, held *store.HubLease) (store.AcceptedRun, error) {
	r := a.run
	plan := store.AcceptedRun{
		Lease: store.HubLease{Run: r.ID, Fence: r.Fence, Attempt: r.Attempt}, Cancel: r.More.Site.Cancel,
		ExpireIn: a.timeLeft(r.More.ExpireAt), EndIn: a.timeLeft(r.More.EndBy),
	}
	stored := held != nil && held.Fence == r.Fence
	if stored && !held.Reserved {
		plan.Lease = *held
		return plan, nil
	}
	plan.Lease.Error = rejection(r)
	if plan.Lease.Error != "" {
		return plan, nil
	}

	target, err := c.chooseCopy(r)
	plan.Lease.Copy = target.id
	plan.Source = c.sourceOf(r, target)
	switch {
	case err != nil:
	case r.More.Site.Claimed && !stored && !isCurrentCopy(target.existing, r):
		err = errForgotten
	case target.existing == nil:
		plan.New = c.newCopy(a, target.checkpoint)
	case needsRetry(r, target.existing):
		plan.Retry, err = c.Node.Workflows.CopyRetry(ctx, target.existing.ID)
	}

	// These errors are permanent, and must not keep the site from accepting other runs.
	failed := store.AcceptedRun{Lease: store.HubLease{Run: r.ID, Fence: r.Fence}}
	switch {
	case errors.Is(err, store.ErrCorrupt), errors.Is(err, errForgotten): // reported as an unknown outcome
		return failed, nil
	case errors.Is(err, store.ErrConflict):
		failed.Lease.Error = worker.CutError(fmt.Sprintf("site %q cannot retry the run: %v", c.Node.Site(), err))
		return failed, nil
	}
	return plan, err
}

// timeLeft deducts the time that a has been queued from the time left until a deadline.
func (a *assignment) timeLeft(sent int64) int64 {
	if sent == 0 {
		return 0
	}
	return cmp.Or(sent-int64(time.Since(a.received)), -1)
}

// rejection returns why no site can execute r, or "". The hub rejects such options only
// once a matching site has attached.
func rejection(r *store.Run) string {
	if option := r.SiteConflict(); option != "" {
		return option + " is not supported for a run that requires a site"
	}
	if source, ok := workflow.InputSource(r); ok {
		return fmt.Sprintf("the step's input is the result of run %v, which the hub does not have", source)
	}
	return ""
}

// findCopy returns the ID of r's copy and, if it exists, the last run of its chain.
func (c *connection) findCopy(r *store.Run) (store.RunID, *store.Run, error) {
	// The ID may belong to the site's own run, or to one that the hub has deleted.
	sum := sha256.Sum256(fmt.Append(nil, r.ID, r.Created))
	substitute := store.NewRunID(r.ID.Time(), [10]byte(sum[:]))
	own, err := c.Node.Runs.FindLatest(r.ID)
	if errors.Is(err, store.ErrNotFound) {
		return r.ID, nil, nil
	}
	if err != nil {
		return r.ID, nil, err
	}
	other, err := c.Node.Runs.FindLatest(substitute)
	switch {
	case !errors.Is(err, store.ErrNotFound):
		return substitute, other, err
	case c.isCopyOf(own, r):
		return r.ID, own, nil
	}
	return substitute, nil, nil
}

// isCopyOf reports whether local is the copy of the hub's run r, which has the same ID. A
// restored hub may have enqueued the run a second time.
func (c *connection) isCopyOf(local, r *store.Run) bool {
	source := local.HubSource()
	return source != nil && (source.Created == r.Created || source.Hub != c.session.Hub)
}

// needsRetry reports whether the hub has retried r since its copy ended unsuccessfully.
func needsRetry(r, local *store.Run) bool {
	source := local.HubSource()
	if source == nil || !local.State.Final() || local.State == store.Succeeded {
		return false
	}
	return source.Run != r.ID || source.Revived < r.More.Revived
}

func (c *connection) sourceOf(r *store.Run, target copyTarget) store.Delegation {
	source := store.Delegation{Run: r.ID, Hub: c.session.Hub, Created: r.Created, Revived: r.More.Revived}
	if target.key != target.id {
		source.Key, source.KeyOf = target.key, target.id
	}
	if r.More.Schedule != "" {
		source.Schedule = r.More.Schedule
		source.ScheduledAt = cmp.Or(r.More.Nominal, r.Created)
	}
	return source
}

// newCopy omits what the hub has already applied: uniqueness, debouncing and labels.
func (c *connection) newCopy(a *assignment, checkpoint []byte) *store.Run {
	r := a.run
	spec := runspec.AsDeclared(r.Spec)
	spec.Labels = runspec.ReplaceLabel(defaultLabels(c.Node, spec.Task), store.SiteLabel)
	spec.Retain = max(spec.Retain, copyRetention)
	spec.RetainFailed = max(spec.RetainFailed, spec.Retain)

	more := &store.RunMore{Meta: r.More.Meta, Trace: r.More.Trace, Since: r.More.Since, Limit: r.More.Limit, Checkpoint: checkpoint}
	if c.Node.Replica.AtLevel(format.InheritedTicks.Level()) {
		more.Tick, more.OncePer = r.More.Tick, r.More.OncePer
	}
	if more.Tick != nil && !c.Node.Replica.AtLevel(format.InheritedPeriods.Level()) {
		more.Tick = &store.RunTick{At: more.Tick.At, Zone: more.Tick.Zone}
	}
	return &store.Run{Spec: spec, Input: r.Input, Key: r.Key, Due: a.delay, More: more}
}
