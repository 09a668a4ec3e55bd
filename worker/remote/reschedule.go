package remote

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/inputlimit"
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
	switch {
	case uncertain && err != nil: // even a conflict: an earlier try may have made the run start
		err = fmt.Errorf("%w: %v", scheduler.ErrOutcomeUnknown, err)
	case status.Code(err) == codes.Unimplemented:
		err = fmt.Errorf("the node's release does not support Reschedule; upgrade it: %w: %w", scheduler.ErrFormatLevel, err)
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
	entry, err := inputlimit.DecodeBatch(q.Command)
	if err != nil || len(entry.Commands) != 1 || entry.Commands[0].Reschedule == nil {
		return nil, statusOf(fmt.Errorf("request must contain exactly one reschedule command: %w", scheduler.ErrInvalid))
	}
	return new(pb.RescheduleResponse), statusOf(r.reschedule(ctx, entry.Commands[0].Reschedule))
}

func (s *service) reschedule(ctx context.Context, change *store.Reschedule) error {
	if err := checkOptionalName("queue name", change.Queue); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	return s.node.Runs.Reschedule(s.asClient(ctx), change)
}

// namedRescheduleServer serves clients that cannot encode a command.
type namedRescheduleServer struct {
	pb.UnimplementedNamedRunUpdatesServer
	*service
}

func (r namedRescheduleServer) Reschedule(ctx context.Context, q *pb.NamedRescheduleRequest) (*pb.RescheduleResponse, error) {
	if err := r.admit(ctx, ""); err != nil {
		return nil, statusOf(err)
	}
	id := runID(q.Run)
	change, err := readNamedReschedule(id, q)
	if err == nil {
		err = r.reschedule(ctx, change)
	}
	if err != nil {
		return nil, statusOf(fmt.Errorf("reschedule run %v: %w", id, err))
	}
	return new(pb.RescheduleResponse), nil
}

func readNamedReschedule(id store.RunID, q *pb.NamedRescheduleRequest) (*store.Reschedule, error) {
	var opts []scheduler.RunOption
	switch {
	case q.At != 0 && q.Delay != 0:
		return nil, fmt.Errorf("only one of delay and at may be set: %w", scheduler.ErrInvalid)
	case q.At != 0:
		opts = append(opts, scheduler.At(time.Unix(0, q.At)))
	case q.DueNow || q.Delay != 0:
		opts = append(opts, scheduler.In(time.Duration(q.Delay)))
	}

	if q.Priority != "" {
		var class scheduler.PriorityClass
		if err := class.UnmarshalText([]byte(q.Priority)); err != nil {
			return nil, err
		}
		opts = append(opts, scheduler.Priority(class))
	}
	if q.Queue != "" {
		opts = append(opts, scheduler.InQueue(q.Queue))
	}
	return root.Reschedule(id, opts)
}
