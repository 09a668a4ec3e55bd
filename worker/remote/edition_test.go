package remote_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

func TestEdition_OfWorkerInAnotherLanguage(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		conn := w.rawConn()
		req := &pb.OpenRequest{Name: "python", Process: 1, Tasks: []string{"train"}, Slots: 1, Edition: 1 << 16}
		if _, err := pb.NewWorkersClient(conn).Open(t.Context(), req); err == nil {
			t.Error("an edition that is no year was accepted")
		}

		req.Edition = 2027
		open, err := pb.NewWorkersClient(conn).Open(t.Context(), req)
		apitest.NoError(t, err)
		listed := func() bool {
			workers, err := w.s.Workers(t.Context())
			apitest.NoError(t, err)
			return slices.ContainsFunc(workers, func(x scheduler.Worker) bool { return x.Node == "python" && x.Edition == 2027 })
		}
		apitest.WantEqual(t, "listed after Open", listed(), true)

		_, err = pb.NewDeclarationsClient(conn).SetDefaults(t.Context(), &pb.SetDefaultsRequest{Session: open.Session, Defaults: map[string]string{"train": "{}"}, Edition: 2027})
		apitest.NoError(t, err)
		apitest.WantEqual(t, "listed after SetDefaults", listed(), true)
	})
}

func TestEdition_CountsCanceledHandlerInAnotherLanguage(t *testing.T) {
	for year, wantHeld := range map[uint32]bool{0: false, 2027: true} {
		synctest.Test(t, func(t *testing.T) {
			w := &fixture{t: t, net: newNetwork()}
			w.s = apitest.Start(t, scheduler.WithQueue("gpu", scheduler.Queue{Limit: 1}),
				scheduler.WithHandler(block, func(_ context.Context, n int) (int, error) { return n, nil }))
			w.serve("a", w.s)
			c, ctx, gpu := w.rawClient("python", "a"), w.timeout(time.Minute), scheduler.InQueue("gpu")

			open, err := c.Open(ctx, &pb.OpenRequest{Name: "python", Process: 1, Tasks: []string{echo.Name()}, Slots: 2, Edition: year})
			apitest.NoError(t, err)
			stream, err := c.Work(ctx)
			apitest.NoError(t, err)
			apitest.NoError(t, stream.Send(&pb.FromWorker{Frame: &pb.FromWorker_Attach{Attach: &pb.Attach{Session: open.Session, Credit: &pb.Credit{Any: 2}}}}))
			first := apitest.Enqueue(t, w.s, echo, "", gpu)
			var assigned []*pb.Assignment
			for len(assigned) == 0 {
				m, err := stream.Recv()
				apitest.NoError(t, err)
				assigned = m.GetAssign().GetRuns()
			}

			next := apitest.Enqueue(t, w.s, block, 1, gpu)
			apitest.NoError(t, w.s.Cancel(ctx, first.ID()))
			time.Sleep(2 * time.Second)
			run, err := w.s.Get(ctx, next.ID())
			apitest.NoError(t, err)
			apitest.WantEqual(t, "the next run is held", run.State != scheduler.Succeeded, wantHeld)

			report := &pb.Report{Run: assigned[0].Run, Fence: assigned[0].Fence, Outcome: pb.Report_CANCELED}
			_, err = c.Report(ctx, &pb.ReportRequest{Session: open.Session, Reports: []*pb.Report{report}})
			apitest.NoError(t, err)
			time.Sleep(time.Second)
			apitest.WantState(t, w.s, next.ID(), scheduler.Succeeded)
		})
	}
}
