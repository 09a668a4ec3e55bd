package site

import (
	"cmp"
	"context"
	"errors"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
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
		run, err := c.detach(grant.Run)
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
// reference to another step's result, unless that result is gone.
func (c *hubConn) detach(r *store.Run) (*store.Run, error) {
	r = new(*r)
	r.More = new(*r.More)
	_, now := c.node.Replica.LeaderNow()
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

func isGone(err error) bool {
	return errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrCorrupt)
}
