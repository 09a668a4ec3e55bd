package remote_test

import (
	"context"
	"encoding/json"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// rawClient returns a bare gRPC client of the Workers service.
func (w *fixture) rawClient(process, node string) pb.WorkersClient {
	w.t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+node+":rpc", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(w.net.Host(process).Dial))
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _ = conn.Close() })
	return pb.NewWorkersClient(conn)
}

// TestProtocol acts as a worker written in another language.
func TestProtocol(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		ctx := w.timeout(time.Minute)
		c := w.rawClient("python", "a")
		_, err := c.Open(ctx, &pb.OpenRequest{Name: "python", Process: 1, Level: store.FormatLevel + 1})
		if status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), "upgrade the nodes first") {
			t.Errorf("newer worker: got %v, want an upgrade hint", err)
		}
		open, err := c.Open(ctx, &pb.OpenRequest{Name: "python", Process: 1, Tasks: []string{"echo"}, Slots: 1})
		if err != nil {
			t.Fatal(err)
		}
		f := apitest.Enqueue(t, w.s, echo, "hello", scheduler.Meta("k", "v"), scheduler.Meta("bytes", "\xff"), scheduler.Timeout(time.Minute))

		stream, err := c.Work(ctx)
		if err != nil {
			t.Fatal(err)
		}
		send := func(m *pb.FromWorker) {
			t.Helper()
			if err := stream.Send(m); err != nil {
				t.Fatal(err)
			}
		}
		send(&pb.FromWorker{Frame: &pb.FromWorker_Attach{Attach: &pb.Attach{Session: open.Session, Credit: &pb.Credit{Any: 1}}}})
		send(&pb.FromWorker{Frame: &pb.FromWorker_Ping{Ping: &pb.Ping{Said: []*pb.Said{{Fence: 1, Progress: math.NaN()}}}}})
		send(new(pb.FromWorker)) // an unknown future message
		var run *pb.Assignment
		for attached, alive := false, false; run == nil || !alive; {
			m, err := stream.Recv()
			if err != nil {
				t.Fatal(err)
			}
			attached = attached || m.GetAttached() != nil
			if !attached {
				t.Fatalf("got %v before the worker was attached", m)
			}
			alive = alive || m.GetPong() != nil
			if a := m.GetAssign(); a != nil {
				run = a.Runs[0]
			}
		}
		if run.Task != "echo" || string(run.Input) != `"hello"` || run.Attempt != 1 || run.Timeout != int64(time.Minute) || run.Meta["k"] != "v" {
			t.Errorf("assignment = %v, want the run's fields", run)
		}

		if _, err := json.Marshal(apitest.Get(t, w.s, f.ID())); err != nil {
			t.Errorf("marshal run with NaN progress: %v", err)
		}

		chunk := &pb.Speech{Run: run.Run, Fence: run.Fence, Attempt: 1, Lines: []*pb.Line{{Number: 1, Source: "the leader", Text: "hi"}}}
		if _, err := c.Say(ctx, &pb.SayRequest{Session: open.Session, Speeches: []*pb.Speech{chunk}}); err != nil {
			t.Error(err)
		}
		if lines := apitest.Collect(t, w.s.Logs(ctx, f.ID(), scheduler.LogFilter{})); len(lines) != 1 || lines[0].Source != "output" {
			t.Errorf("log = %+v, want one line with source output", lines)
		}

		report := &pb.ReportRequest{Session: open.Session, Reports: []*pb.Report{
			{Run: run.Run, Fence: run.Fence, Outcome: pb.Report_SUCCEEDED, Started: 1, Finished: 2, Result: []byte(`"done"`)},
			{Run: run.Run, Fence: run.Fence + 1, Outcome: pb.Report_FAILED},
		}}
		plain := &pb.Report{Run: run.Run, Fence: run.Fence, Outcome: pb.Report_SUCCEEDED, Result: []byte("done")}
		_, err = c.Report(ctx, &pb.ReportRequest{Session: open.Session, Reports: []*pb.Report{plain}})
		if status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), "not JSON") {
			t.Errorf("non-JSON result: got %v, want InvalidArgument", err) // it would break run listings
		}
		for range 2 { // Report is idempotent
			resp, err := c.Report(ctx, report)
			if err != nil || len(resp.Late) != 1 || resp.Late[0] != 1 {
				t.Errorf("report: got %v, %v; want the second one to be late", resp, err)
			}
		}
		if got := result(w, f); got != "done" {
			t.Errorf("result: got %q, want %q", got, "done")
		}

		// A spurious CANCELED outcome fails the run, with the error truncated.
		f = apitest.Enqueue(t, w.s, echo, "hello", apitest.ExactBackoff(0, 1))
		for run = nil; run == nil; {
			m, err := stream.Recv()
			if err != nil {
				t.Fatal(err)
			}
			if a := m.GetAssign(); a != nil {
				run = a.Runs[0]
			}
		}
		canceled := &pb.Report{Run: run.Run, Fence: run.Fence, Outcome: pb.Report_CANCELED, Error: strings.Repeat("oh no ", 10_000)}
		if _, err := c.Report(ctx, &pb.ReportRequest{Session: open.Session, Reports: []*pb.Report{canceled}}); err != nil {
			t.Fatal(err)
		}
		if _, err := f.Wait(ctx); err == nil || !strings.Contains(err.Error(), "oh no") || len(err.Error()) > 10_000 {
			t.Errorf("spurious cancel: got %.100v, want the truncated worker error", err)
		}
		if err := stream.CloseSend(); err != nil {
			t.Error(err)
		}
		if _, err := c.Close(ctx, &pb.CloseRequest{Session: open.Session}); err != nil {
			t.Error(err)
		}
	})
}

// Guessing session IDs and fences must not give access to others' runs.
func TestProtocol_RejectsForeignLeases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{t: t, net: newNetwork()}
		leases := make(chan *pb.Report, 1)
		w.s = apitest.Start(t, scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
			x := scheduler.Current(ctx)
			id := x.Run().ID
			leases <- &pb.Report{Run: id[:], Fence: x.Fence(), Outcome: pb.Report_SUCCEEDED, Result: []byte("666")}
			time.Sleep(time.Minute)
			return 1, nil
		}))
		w.serve("a", w.s)
		f := apitest.Enqueue(t, w.s, block, 0)
		lease := <-leases

		ctx := w.timeout(time.Minute)
		c := w.rawClient("unauthorized", "a")
		own, err := c.Open(ctx, &pb.OpenRequest{Name: "unauthorized", Process: 1, Tasks: []string{"block"}, Slots: 1})
		if err != nil {
			t.Fatal(err)
		}
		for session := range own.Session + 1 { // includes the node's session
			resp, err := c.Report(ctx, &pb.ReportRequest{Session: session, Reports: []*pb.Report{lease}})
			if err != nil || len(resp.Late) != 1 {
				t.Errorf("report under session %d: got %v, %v; want it to be late", session, resp, err)
			}
			_, err = c.Checkpoint(ctx, &pb.CheckpointRequest{Session: session, Run: lease.Run, Fence: lease.Fence, Data: []byte("1")})
			if status.Code(err) != codes.FailedPrecondition {
				t.Errorf("checkpoint under session %d: got %v, want a lost lease", session, err)
			}
			line := &pb.Speech{Run: lease.Run, Fence: lease.Fence, Attempt: 1, Lines: []*pb.Line{{Number: 1, Text: "666"}}}
			if _, err := c.Say(ctx, &pb.SayRequest{Session: session, Speeches: []*pb.Speech{line}}); err != nil {
				t.Errorf("Say in session %d = %v, want nil", session, err)
			}
			if session == own.Session {
				break
			}

			stream, err := c.Work(ctx)
			if err != nil {
				t.Fatal(err)
			}
			hello := &pb.Attach{Session: session, Credit: &pb.Credit{Any: 1}}
			if err := stream.Send(&pb.FromWorker{Frame: &pb.FromWorker_Attach{Attach: hello}}); err != nil {
				t.Fatal(err)
			}
			if m, err := stream.Recv(); err != nil || m.GetRefused().GetWhy() != pb.Refused_NO_SESSION {
				t.Errorf("attach to session %d: got %v, %v; want a refusal", session, m, err)
			}
		}
		if got := result(w, f); got != 1 {
			t.Errorf("result = %d, want 1", got)
		}
		if lines := apitest.Collect(t, w.s.Logs(t.Context(), f.ID(), scheduler.LogFilter{})); len(lines) > 0 {
			t.Errorf("log = %+v, want none", lines)
		}
	})
}

func TestLongProtocol_EveryNodeRefusesUnknownSession(t *testing.T) {
	withCluster(t, func(t *testing.T, w *clusterFixture) {
		for _, node := range w.IDs {
			stream, err := w.rawClient("worker", node).Work(w.Timeout(time.Minute))
			if err != nil {
				t.Fatal(err)
			}
			hello := &pb.Attach{Session: 1 << 40, Credit: &pb.Credit{Any: 1}}
			if err := stream.Send(&pb.FromWorker{Frame: &pb.FromWorker_Attach{Attach: hello}}); err != nil {
				t.Fatal(err)
			}
			if m, err := stream.Recv(); err != nil || m.GetRefused().GetWhy() != pb.Refused_NO_SESSION {
				t.Errorf("node %s: got %v, %v; want NO_SESSION", node, m, err)
			}
		}
	})
}

func TestProtocol_OutcomesMatchStore(t *testing.T) {
	for n, name := range pb.Report_Outcome_name {
		if n == 0 {
			continue
		}
		if got := store.Outcome(n).String(); got != strings.ToLower(name) {
			t.Errorf("outcome %d is %s in the protocol and %s in the store", n, name, got)
		}
	}
}

func TestProtocol_CopyNamesScheduleOfItsInput(t *testing.T) {
	for level, want := range map[uint16]string{store.Level5: "", store.Level6: "nightly"} {
		synctest.Test(t, func(t *testing.T) {
			w := &fixture{t: t, net: newNetwork(), s: apitest.Start(t, apitest.WithMaxLevel(level))}
			w.serve("a", w.s)
			ctx, c := w.timeout(time.Minute), w.rawClient("python", "a")
			open, err := c.Open(ctx, &pb.OpenRequest{Name: "python", Process: 1, Tasks: []string{"echo"}, Slots: 1})
			apitest.NoError(t, err)

			apitest.NoError(t, w.s.Schedule(ctx, "nightly", scheduler.Every(24*time.Hour), echo.With("")))
			id, err := w.s.RunNow(ctx, "nightly")
			apitest.NoError(t, err)
			for range 2 { // a copy of a copy
				apitest.NoError(t, w.s.Cancel(ctx, id))
				id, err = w.s.RunAgain(ctx, id)
				apitest.NoError(t, err)
			}

			stream, err := c.Work(ctx)
			apitest.NoError(t, err)
			attach := &pb.Attach{Session: open.Session, Credit: &pb.Credit{Any: 1}}
			apitest.NoError(t, stream.Send(&pb.FromWorker{Frame: &pb.FromWorker_Attach{Attach: attach}}))
			var m *pb.FromLeader
			for m.GetAssign() == nil {
				m, err = stream.Recv()
				apitest.NoError(t, err)
			}
			if got := m.GetAssign().Runs[0]; got.InputSchedule != want || got.Schedule != "" {
				t.Errorf("level %d: got %v, want the input of schedule %q and no schedule", level, got, want)
			}
		})
	}
}
