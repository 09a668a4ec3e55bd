package remote

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// Reschedule changes a pending run's due time, priority or queue; see
// [scheduler.Scheduler.Reschedule].
func (c *Client) Reschedule(ctx context.Context, id scheduler.RunID, opts ...scheduler.RunOption) error {
	change, err := root.Reschedule(store.RunID(id), opts)
	if err == nil {
		err = workflow.SyncFor(ctx, store.RunID(id))
	}
	req := new(pb.RescheduleRequest)
	if err == nil {
		req.Command, err = store.EncodeCommand(store.Command{Kind: store.KindReschedule, Reschedule: change})
	}
	if err != nil {
		return callError(err, "reschedule run %v", id)
	}

	uncertain, err := c.nodes.invokeWithRetry(ctx, callTimeout, pb.RunUpdates_Reschedule_FullMethodName, req, new(pb.RescheduleResponse))
	if uncertain && err != nil { // even a conflict: an earlier try may have made the run start
		err = fmt.Errorf("%w: %v", scheduler.ErrOutcomeUnknown, err)
	}
	if err != nil {
		return fmt.Errorf("remote: reschedule run %v: %w", id, err)
	}
	return nil
}

type rescheduleServer struct {
	pb.UnimplementedRunUpdatesServer
	*service
}

func (r rescheduleServer) Reschedule(ctx context.Context, q *pb.RescheduleRequest) (*pb.RescheduleResponse, error) {
	if err := r.admit(ctx, ""); err != nil {
		return nil, statusOf(err)
	}
	entry, err := store.DecodeBatch(q.Command)
	if err != nil || len(entry.Commands) != 1 || entry.Commands[0].Reschedule == nil {
		return nil, statusOf(fmt.Errorf("request must contain exactly one reschedule command: %w", scheduler.ErrInvalid))
	}
	change := entry.Commands[0].Reschedule
	if err := checkOptionalName("queue name", change.Queue); err != nil {
		return nil, statusOf(err)
	}

	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	return new(pb.RescheduleResponse), statusOf(r.node.Runs.Reschedule(r.asClient(ctx), change))
}
