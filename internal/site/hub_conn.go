package site

import (
	"cmp"
	"context"
	"errors"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
)

// A hubConn rewrites a site's assignments so that they refer to nothing at the hub.
type hubConn struct {
	session.Conn
	ctx  context.Context //nolint:containedctx // lifetime of the connection
	node *node.Node
}

// HubConn wraps the connection of a remote worker that may be a site.
func HubConn(ctx context.Context, n *node.Node, conn session.Conn) session.Conn {
	return &hubConn{conn, ctx, n}
}

// Send implements [session.Conn].
func (c *hubConn) Send(f session.Frame) error {
	frame, ok := f.(*session.RunAssignmentFrame)
	if !ok || len(frame.Grants) == 0 || !frame.Grants[0].Run.AtSite() {
		return c.Conn.Send(f)
	}

	// Resolved inputs can be far larger than their references.
	out, size := &session.RunAssignmentFrame{At: frame.At}, 0
	for i, grant := range frame.Grants {
		run, err := c.detach(grant.Run, frame.At-grant.Due)
		if err != nil {
			return err
		}
		out.Grants = append(out.Grants, session.LeaseGrant{Due: grant.Due, Run: run})
		size += len(run.Input)
		if size < maxBatchBytes && i < len(frame.Grants)-1 {
			continue
		}
		if err := c.Conn.Send(out); err != nil {
			return err
		}
		out, size = &session.RunAssignmentFrame{At: frame.At}, 0
	}
	return nil
}

// detach returns a copy of r whose deadlines are the time left, and whose input is not a
// reference to another step's result, unless that result is gone. r has been due for
// waited ns.
func (c *hubConn) detach(r *store.Run, waited int64) (*store.Run, error) {
	r = new(*r)
	r.More = new(*r.More)
	wall, now := c.node.Replica.LeaderNow()
	due := now - min(waited, wall-r.Created)
	if err := c.applySiteDefaults(r, due); err != nil {
		return nil, err
	}
	for _, deadline := range []*int64{&r.More.ExpireAt, &r.More.EndBy} {
		if *deadline != 0 {
			*deadline = cmp.Or(*deadline-now, -1)
		}
	}

	id, ok := workflow.InputSource(r)
	if !ok {
		return r, nil
	}
	source, err := c.node.Runs.FindLatest(id)
	if err != nil || source.State != store.Succeeded { // this node may lag
		source, err = c.node.Runs.Latest(replica.Linearizable(c.ctx), id)
	}
	switch {
	case isGone(err), err == nil && source.State != store.Succeeded: // the site fails the run
	case err != nil:
		return nil, err
	case source.More == nil || len(source.More.Result) == 0:
		r.Input = []byte("null")
	default:
		r.Input = source.More.Result
	}
	return r, nil
}

// applySiteDefaults gives r the defaults that its site has registered, for the options that
// its caller did not set. The hub does this so that it works for sites of any release.
func (c *hubConn) applySiteDefaults(r *store.Run, due int64) error {
	if r.Spec.SiteDefaults == 0 {
		return nil
	}
	if c.node.Replica.Meta().Fence < r.Fence { // this node may lack the site's last edit too
		if err := c.node.Replica.AwaitAllWrites(c.ctx); err != nil {
			return err
		}
	}
	defaults := &store.TaskDefaults{Task: r.Spec.Task}
	c.node.Replica.View(func(st *store.State) {
		ses, _ := st.Session(r.Session)
		defaults = cmp.Or(st.SessionDefaults(&ses, r.Spec.Task), defaults)
	})

	spec, err := runspec.AtSite(r.Spec, defaults)
	if err != nil { // one run must not block the link
		c.node.Logger().Warn("a site's task defaults conflict with a run's options; using the hub's", keySite, r.Worker, keyError, err)
		spec = r.Spec.Copy()
	}
	spec.SiteDefaults = 0
	r.More.ExpireAt = moveDeadline(r.More.ExpireAt, r.Spec.ExpireAfter, spec.ExpireAfter, due)
	r.More.EndBy = moveDeadline(r.More.EndBy, r.Spec.EndAfter, spec.EndAfter, due)
	r.Spec = spec
	return nil
}

// moveDeadline returns a deadline after its time limit has changed. Zero means none, and a
// new deadline counts from due.
func moveDeadline(deadline, oldLimit, limit, due int64) int64 {
	switch {
	case limit == oldLimit:
		return deadline
	case limit == 0:
		return 0
	}
	start := due
	if deadline != 0 {
		start = deadline - oldLimit
	}
	return start + min(limit, store.Never-max(start, 0))
}

func isGone(err error) bool {
	return errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrCorrupt)
}
