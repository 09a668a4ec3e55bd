package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// followFeed applies the changes of the worker's feed, if it has one, until ctx is done.
func (w *workerProcess) followFeed(ctx context.Context) {
	if w.opts.Feed == nil {
		return
	}
	w.opts.FollowFeed(ctx, node.FeedTarget{
		Remote: true, Logger: w.log, Session: w.session.Load, Register: w.updateSession,
		GrowSlots: func(n int) { workerbridge.GrowSlots(w.pool, n) },
		Install:   func(c *node.Config) { workerbridge.SetHandlers(w.pool, c.Pool(w.tel).Handlers) },
	})
}

func (w *workerProcess) updateSession(ctx context.Context, change *store.SetDefaults) error {
	// Until the leader accepts the session, its ID may belong to a previous cluster.
	for !w.sessionClient.Load().DisconnectedSince().IsZero() {
		if !clock.Sleep(ctx, maxBackoff) {
			return context.Cause(ctx)
		}
	}

	records, err := store.EncodeCommand(store.Command{Kind: store.KindSetDefaults, Defaults: change})
	if err != nil {
		return err
	}
	if change.Session != w.session.Load() {
		return errors.New("the session was replaced")
	}
	req := &pb.SetDefaultsRequest{Session: change.Session, DefaultRecords: records}
	_, err = w.client.nodes.invoke(ctx, callTimeout, pb.Declarations_SetDefaults_FullMethodName, req, new(pb.SetDefaultsResponse))
	return err
}

// readUpdate returns the validated session update in a worker's default_records, or nil.
func readUpdate(records []byte) (*store.SessionUpdate, error) {
	set, err := decodeDefaults(records)
	if err != nil || set.Update == nil {
		return nil, err
	}

	u := set.Update
	for _, task := range u.Tasks {
		err = cmp.Or(err, runspec.CheckUnreservedName("task name", task))
	}
	for _, queue := range u.Uses {
		err = cmp.Or(err, runspec.CheckName("queue name", queue))
	}
	if len(u.Asks) > 0 {
		err = errors.Join(err, fmt.Errorf("a worker can register only the tasks that it handles: %w", scheduler.ErrInvalid))
	}
	u.Slots = min(u.Slots, node.MaxSlots)
	u.Warning = worker.CutError(u.Warning)
	u.Reload = worker.CutError(u.Reload)
	return u, err
}
