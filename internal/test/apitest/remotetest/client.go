package remotetest

import (
	"context"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/remote"
)

// NewClient returns a remote client of s, and closes it when the test ends. Calling
// loseResponse makes the client's next request take effect but return an error.
func NewClient(t *testing.T, s *scheduler.Scheduler, opts ...remote.ServerOption) (c *remote.Client, loseResponse func()) {
	t.Helper()
	network := serve(t, s, opts...)

	var lose atomic.Bool
	intercept := func(ctx context.Context, method string, req, res any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
		if err := invoke(ctx, method, req, res, conn, opts...); !lose.Swap(false) {
			return err
		}
		return status.Error(codes.Unavailable, "response lost")
	}
	c, err := remote.NewClient(remote.Config{
		Addresses: []string{"passthrough:///node:rpc"},
		Dial:      []grpc.DialOption{grpc.WithContextDialer(network.Host("client").Dial), grpc.WithUnaryInterceptor(intercept)},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c, func() { lose.Store(true) }
}
