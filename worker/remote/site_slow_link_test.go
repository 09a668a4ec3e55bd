package remote_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/worker/remote"
)

// throttle delays each request by its time on a link of 512 kbit/s.
func throttle(ctx context.Context, method string, req, res any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	clock.Sleep(ctx, time.Duration(proto.Size(req.(proto.Message)))*time.Second/64_000)
	return invoke(ctx, method, req, res, conn, opts...)
}

func TestLongSite_DeliversEverythingOverSlowLinkThatDrops(t *testing.T) {
	const runs, lines = 40, 6
	for name, resultBytes := range map[string]int{"large logs": 0, "large results too": 60_000} {
		t.Run(name, func(t *testing.T) {
			withHub(t, func(f *hubFixture) {
				handler := func(ctx context.Context, d time.Duration) (string, error) {
					time.Sleep(d)
					_, err := fmt.Fprint(scheduler.Current(ctx).Output(), strings.Repeat(strings.Repeat("x", 10_000)+"\n", lines))
					return strings.Repeat("x", resultBytes), err
				}
				dial := append(remotetest.Dial(f.network.Host("berlin")), grpc.WithChainUnaryInterceptor(throttle))
				f.start(scheduler.WithDataDir(f.TempDir()), scheduler.WithHandler(ship, handler), scheduler.WithConcurrency(runs),
					remote.WithHub(remote.Config{Name: "berlin", Addresses: []string{"passthrough:///hub:rpc"}, Dial: dial}))
				time.Sleep(time.Second)
				var ids []scheduler.RunID
				for range runs {
					ids = append(ids, f.ship(time.Minute))
				}
				f.cut("berlin")
				time.Sleep(2 * time.Minute)

				for round := range 5 {
					f.heal("berlin")
					f.cut("berlin")
					for _, id := range ids {
						if resultBytes == 0 || round == 4 {
							f.want(id, scheduler.Succeeded)
						}
					}
					time.Sleep(reconnectTime)
				}
				for _, id := range ids {
					apitest.WantEqual(f.T, "lines", len(apitest.Collect(f.T, f.hub.Logs(f.Context(), id, scheduler.LogFilter{}))), lines)
				}
			})
		})
	}
}

func TestLongSite_StaysConnectedWithLongRoundTrip(t *testing.T) {
	for _, roundTrip := range []time.Duration{3 * time.Second, 5 * time.Second} {
		withHub(t, func(f *hubFixture) {
			f.network.SetPath("berlin", "hub", sim.LinkConfig{Latency: roundTrip / 2})
			f.network.SetPath("hub", "berlin", sim.LinkConfig{Latency: roundTrip / 2})
			var log apitest.LogBuffer
			f.site("berlin", log.Capture(0))
			time.Sleep(time.Minute)
			id := f.ship(time.Second)
			time.Sleep(2 * time.Minute)
			f.want(id, scheduler.Succeeded)
			apitest.WantEqual(f.T, "connections", log.CountLines("site connected"), 1)
		})
	}
}

func TestLongSite_ClockChangeKeepsRunTimesInOrder(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		dir := f.TempDir()
		site := f.siteOn("berlin", "berlin", dir)
		id := f.ship(5 * time.Second)
		f.cut("berlin")
		time.Sleep(reconnectTime)
		apitest.Shutdown(f.T, site)
		f.siteOn("berlin", "berlin", dir, apitest.WithClock(apitest.ClockAt(time.Now().Add(48*time.Hour))))
		f.heal("berlin")

		if run := f.want(id, scheduler.Succeeded); run.Started.Before(run.Created) || run.Finished.Before(run.Started) {
			f.Errorf("created %v, started %v, finished %v", run.Created, run.Started, run.Finished)
		}
	})
}
