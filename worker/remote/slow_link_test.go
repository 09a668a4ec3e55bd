package remote_test

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A slowConn reads at 64 kbit/s. Unread data queues as in a large socket buffer.
type slowConn struct{ net.Conn }

func (c slowConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p[:min(len(p), 1400)])
	time.Sleep(time.Duration(n) * time.Second / 8000)
	return n, err
}

type slowListener struct{ net.Listener }

func (l slowListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return slowConn{conn}, err
}

// slowLink returns a Config that is slow in both directions, and counts its dials.
func (w *fixture) slowLink() (remote.Config, *atomic.Int32) {
	w.t.Helper()
	lis, err := w.net.Host("slow").Listen("slow:rpc")
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { time.Sleep(time.Second) }) // lets pending reads return
	w.serveOn(slowListener{lis}, w.s)

	cfg, host, dials := w.config("edge", "slow"), w.net.Host("edge-link"), new(atomic.Int32)
	cfg.Dial = []grpc.DialOption{grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		dials.Add(1)
		conn, err := host.Dial(ctx, address)
		return slowConn{conn}, err
	})}
	return cfg, dials
}

func TestLongSlowLink_CarriesInputsResultsAndLogs(t *testing.T) {
	for _, patience := range []time.Duration{0, time.Hour} {
		t.Run(patience.String(), func(t *testing.T) {
			withNode(t, func(t *testing.T, w *fixture) {
				cfg, dials := w.slowLink()
				cfg.Patience = patience
				w.startWorker(cfg, echoHandler, logsLines(8000), scheduler.WithConcurrency(8))
				time.Sleep(time.Second)

				input := strings.Repeat("0123456789", 25_000)
				var fs []scheduler.Future[string]
				for range 6 { // more than the flow control window
					fs = append(fs, apitest.Enqueue(t, w.s, echo, input))
				}
				for _, f := range fs {
					if got := result(w, f); got != input {
						t.Errorf("result of %d bytes differs from the input", len(got))
					}
				}
				if got := dials.Load(); got != 2 {
					t.Errorf("dials = %d, want one for calls and one for the stream", got)
				}
				w.awaitLines(apitest.Enqueue(t, w.s, block, 100).ID(), 100, 10*time.Minute)
			})
		})
	}
}

func TestSlowLink_CarriesClientCalls(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("worker"), echoHandler)
		cfg, _ := w.slowLink()
		input := strings.Repeat("x", 250_000)
		f, err := echo.Enqueue(w.timeout(time.Hour), w.clientWith(cfg), input)
		if err != nil {
			t.Fatal(err)
		}
		if got := result(w, f); got != input {
			t.Errorf("result of %d bytes differs from the input", len(got))
		}
	})
}

// An unfragmentedStream behaves like a worker that predates fragments.
type unfragmentedStream struct{ grpc.ClientStream }

func (s unfragmentedStream) SendMsg(m any) error {
	if attach := m.(*pb.FromWorker).GetAttach(); attach != nil {
		attach.Fragments = false
	}
	return s.ClientStream.SendMsg(m)
}

func (s unfragmentedStream) RecvMsg(m any) error {
	for {
		if err := s.ClientStream.RecvMsg(m); err != nil || m.(*pb.FromLeader).GetFragment() == nil {
			return err
		}
	}
}

func withoutFragments(cfg remote.Config) remote.Config {
	cfg.Dial = append(cfg.Dial, grpc.WithStreamInterceptor(
		func(ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
			stream, err := open(ctx, desc, cc, method, opts...)
			return unfragmentedStream{stream}, err
		}))
	return cfg
}

func TestWork_FragmentsOnlyOnRequest(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(withoutFragments(w.config("old")), echoHandler)
		input := strings.Repeat("x", 250_000)
		if got := result(w, apitest.Enqueue(t, w.s, echo, input)); got != input {
			t.Errorf("result of %d bytes differs from the input", len(got))
		}
	})
}
