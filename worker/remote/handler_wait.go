package remote

import (
	"context"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/worker"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// newAwaitRequest returns a request to wait for a run. It describes the calling handler, if
// any, for deadlock detection.
func newAwaitRequest(ctx context.Context, id scheduler.RunID) *pb.RunRequest {
	req := &pb.RunRequest{Run: id[:]}
	if x := worker.Current(ctx); x != nil {
		req.Waiter = x.Run().ID[:]
	}
	w := workerbridge.DescribeWait(ctx)
	if len(w.Attempts) == 0 {
		return req
	}

	if !w.Lenient { // for nodes before 0.11.0
		req.WaiterFence = w.Attempts[0].Fence
	}
	req.HandlerWait = &pb.HandlerWait{Lenient: w.Lenient, KeepsPermit: w.KeepsPermit, Strict: w.Strict}
	for _, attempt := range w.Attempts {
		req.HandlerWait.Runs = append(req.HandlerWait.Runs, attempt.Run[:])
		req.HandlerWait.Fences = append(req.HandlerWait.Fences, attempt.Fence)
	}
	return req
}

// handlerWaitOf returns the wait that a request describes.
func handlerWaitOf(req *pb.RunRequest) (w workerbridge.HandlerWait) {
	sent := req.HandlerWait
	if sent == nil {
		if req.WaiterFence != 0 {
			w.Attempts = []workerbridge.BlockedAttempt{{Run: runID(req.Waiter), Fence: req.WaiterFence}}
		}
		return w
	}

	w.Lenient, w.KeepsPermit, w.Strict = sent.Lenient, sent.KeepsPermit, sent.Strict
	for i := range min(len(sent.Runs), len(sent.Fences)) {
		w.Attempts = append(w.Attempts, workerbridge.BlockedAttempt{Run: runID(sent.Runs[i]), Fence: sent.Fences[i]})
	}
	return w
}
