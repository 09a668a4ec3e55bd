package console

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/replica"
)

// A leaderDecidedInput belongs to a write that can be authorized without reading the
// state. Every other write first calls [apiRequest.catchUp].
type leaderDecidedInput interface{ leaderDecided() }

func (*enqueueInput) leaderDecided()            {}
func (*enqueueManyInput) leaderDecided()        {}
func (*nodePathParams) leaderDecided()          {}
func (*bulkOperationPathParams) leaderDecided() {}

// catchUp makes the rest of the request observe every write acknowledged by any node.
func (q *apiRequest) catchUp(sched *scheduler.Scheduler) error {
	ctx, err := internals.Node(sched).Replica.CatchUp(q.ctx())
	if err != nil {
		return internals.Error(err, "catch up with the leader")
	}
	q.http = q.http.WithContext(ctx)
	return nil
}

// wantsLatest reports whether the client requested that a query of the present state catch
// up, as it must if it builds a write from the response.
func (q *apiRequest) wantsLatest() bool {
	return q.http.Header.Get("Escapement-Consistency") == "linearizable" && q.authorizeLive == nil
}

// readErrors are the errors with which reading a resource can fail.
var readErrors = []error{
	context.DeadlineExceeded, context.Canceled,
	scheduler.ErrNotFound, scheduler.ErrNoLeader, scheduler.ErrClosed, scheduler.ErrParked, scheduler.ErrStorage, scheduler.ErrCorrupt,
}

// handleWrite calls the handler of a write. Most handlers read the changed resource for
// their response, and a failure to do so must not look like a rejected write.
func (q *apiRequest) handleWrite(in any) (any, error) {
	var committed atomic.Bool
	q.http = q.http.WithContext(replica.TrackCommits(q.ctx(), &committed))
	out, err := q.route.handle(q, in)
	if committed.Load() && !errors.Is(err, scheduler.ErrOutcomeUnknown) && slices.ContainsFunc(readErrors, func(target error) bool { return errors.Is(err, target) }) {
		err = fmt.Errorf("%w: %w", scheduler.ErrOutcomeUnknown, err)
	}
	return out, err
}
