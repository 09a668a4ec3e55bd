package remote

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A stubLeader lets the benchmark assign runs directly.
type stubLeader struct {
	pb.UnimplementedWorkersServer
	server   *session.Server
	attached chan dispatch.Worker
}

func (g *stubLeader) Attach(_ uint64, w dispatch.Worker, _ []string, _ int) { g.attached <- w }
func (g *stubLeader) Detach(uint64)                                         {}
func (g *stubLeader) SetCapacity(uint64, int, int)                          {}
func (g *stubLeader) SetHealth(uint64, dispatch.Heartbeat)                  {}
func (g *stubLeader) SetSlots(uint64, int)                                  {}

func (g *stubLeader) Work(stream grpc.BidiStreamingServer[pb.FromWorker, pb.FromLeader]) error {
	ctx, end := context.WithCancel(stream.Context())
	defer end()
	return g.server.Serve(ctx, &grpcStreamConn[pb.FromWorker, pb.FromLeader]{
		stream: stream, cancel: end,
		pack:   func(f session.Frame) *pb.FromLeader { return toWorker(f, true) },
		unpack: func(m *pb.FromWorker) (session.Frame, error) { return fromWorker(m), nil },
	})
}

// BenchmarkAssign measures throughput from assignment to report over one stream.
func BenchmarkAssign(b *testing.B) {
	const batch = 256
	ctx, stop := context.WithCancel(context.WithoutCancel(b.Context()))
	st := store.NewState()
	st.Apply(1, 1, &store.Batch{Level: store.FormatLevel, Wall: 1, Elapsed: 1, Commands: []store.Command{
		{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n"}},
	}})
	g := &stubLeader{attached: make(chan dispatch.Worker, 1)}
	g.server = session.NewServer(session.ServerConfig{
		Dispatcher: g, Term: func() uint64 { return 1 }, View: func(look func(*store.State)) { look(st) },
	})
	lis, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterWorkersServer(server, g)

	done := make(chan int, 1<<16) // batches may hold a single report
	pool, err := worker.New(worker.Config{
		Slots: 64, Handlers: map[string]worker.Handler{"work": func(context.Context, *worker.Execution) ([]byte, error) { return nil, nil }},
		Report: func(_ context.Context, reports []store.Report) error {
			done <- len(reports)
			return nil
		},
		Checkpoint: func(context.Context, store.Checkpoint) error { return nil },
	})
	if err != nil {
		b.Fatal(err)
	}
	nodes, err := newFailoverConn(Config{Addresses: []string{lis.Addr().String()}, Dial: []grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials())}})
	if err != nil {
		b.Fatal(err)
	}
	w := &workerProcess{client: &Client{nodes: nodes}, streamLoop: nodes.stalls.Loop("receiving runs")}
	client := session.NewClient(session.ClientConfig{Dial: w.dial, Session: func() uint64 { return 1 }, Pool: pool, Slots: 64})

	var wg sync.WaitGroup
	wg.Go(func() { _ = server.Serve(lis) })
	wg.Go(func() { _ = pool.Run(ctx) })
	wg.Go(func() { client.Run(ctx) })
	defer wg.Wait()
	defer server.Stop()
	defer nodes.close()
	defer stop()

	to, spec := <-g.attached, &store.Spec{Task: "work", Queue: "default", Priority: store.Normal}
	n, out := 0, 0
	b.ReportAllocs()
	for b.Loop() {
		grants := make([]dispatch.LeaseGrant, batch)
		for i := range grants {
			n++
			id := store.NewRunID(time.Unix(0, int64(n)), [10]byte{9: byte(n), 8: byte(n >> 8), 7: byte(n >> 16)})
			grants[i].Run = &store.Run{ID: id, Spec: spec, Input: make([]byte, 256), State: store.Running, Fence: uint64(n), Session: 1, Attempt: 1}
		}
		to.Assign(grants)
		for out += batch; out > 16*batch; {
			out -= <-done
		}
	}
	for out > 0 {
		out -= <-done
	}
	b.ReportMetric(float64(n)/b.Elapsed().Seconds(), "runs/s")
}
