package remote_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

func TestLongSteps_ReplayReadsPages(t *testing.T) {
	const steps = 60
	tally := scheduler.NewTask[int, int]("tally")
	for name, tc := range map[string]struct {
		padding, maxCalls int
		oldNode           bool
	}{
		"one page":           {maxCalls: 10},
		"several pages":      {padding: 50_000, maxCalls: 14},
		"node without pages": {oldNode: true, maxCalls: 3 * steps},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var calls, executed, replays atomic.Int32
				w := serveNode(t, grpc.UnaryInterceptor(func(ctx context.Context, req any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
					if q, ok := req.(*pb.StepsRequest); ok {
						calls.Add(1)
						if _, paged := q.Ask.(*pb.StepsRequest_Page); paged && tc.oldNode {
							q = proto.CloneOf(q)
							q.Ask, req = nil, q
						}
					}
					return next(ctx, req)
				}))
				var fixed atomic.Bool
				w.startWorker(w.config("worker"), scheduler.WithHandler(tally, func(ctx context.Context, _ int) (sum int, _ error) {
					replays.Add(1)
					for i := range steps {
						text, err := scheduler.Step(ctx, fmt.Sprint("step ", i), func(context.Context) (string, error) {
							executed.Add(1)
							return strings.Repeat("x", tc.padding+i), nil
						})
						if err != nil {
							return 0, err
						}
						sum += len(text) - tc.padding
					}
					if !fixed.Load() {
						return 0, scheduler.Permanent(errors.New("broken"))
					}
					return sum, scheduler.Sleep(ctx, "new step", time.Second)
				}))

				run := apitest.Enqueue(t, w.s, tally, 0)
				time.Sleep(time.Minute)
				apitest.WantState(t, w.s, run.ID(), scheduler.Failed)
				fixed.Store(true)
				calls.Store(0)
				apitest.NoError(t, w.s.RetryNow(t.Context(), run.ID()))

				apitest.WantEqual(t, "sum", result(w, run), steps*(steps-1)/2)
				apitest.WantEqual(t, "executed steps", executed.Load(), steps)
				if got, limit := int(calls.Load()), tc.maxCalls*int(replays.Load()-1); got > limit {
					t.Errorf("replaying %d steps took %d calls, want at most %d", steps, got, limit)
				}
			})
		})
	}
}
