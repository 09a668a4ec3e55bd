package remote_test

import (
	"slices"
	"testing"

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
