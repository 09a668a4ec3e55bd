package cluster_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLongBroadcast_DoesNotReassignAtMostOnceStep(t *testing.T) {
	shard := scheduler.NewTask[time.Duration, string]("shard")
	var starts atomic.Int32
	options := func(string) []scheduler.Option {
		return []scheduler.Option{
			scheduler.WithHandler(shard, func(ctx context.Context, d time.Duration) (string, error) {
				return shardWork.Step(ctx, "pay", d, scheduler.AtMostOnce()).Wait(ctx)
			}),
			scheduler.WithHandler(shardWork, func(ctx context.Context, d time.Duration) (string, error) {
				starts.Add(1)
				return doWork(ctx, d)
			}),
		}
	}
	apitest.RunSimCluster(t, options, func(c *apitest.SimCluster) {
		f := apitest.Enqueue(c.T, c.Nodes[c.Leader()], scheduler.Broadcast(shard, scheduler.ReassignIfLost), 3*time.Second)
		time.Sleep(2 * time.Second)
		c.Kill(c.Followers()[0])
		if _, err := f.Wait(apitest.Context(c.T)); err == nil || starts.Load() != 3 {
			c.T.Errorf("Wait = %v after %d starts, want an error after 3", err, starts.Load())
		}
	})
}
