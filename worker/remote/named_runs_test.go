package remote_test

import (
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

func TestNamedRun_InputKeepsItsSize(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		conn := w.rawConn()
		open, err := pb.NewWorkersClient(conn).Open(t.Context(), &pb.OpenRequest{Name: "python", Process: 1, Tasks: []string{"render"}})
		apitest.NoError(t, err)
		enqueue := func(input string) (*pb.EnqueueResponse, error) {
			return pb.NewRunsClient(conn).Enqueue(t.Context(), &pb.EnqueueRequest{Runs: []*pb.NamedRun{{Task: "render", Input: []byte(input)}}})
		}

		const escaped = "<>&\u2028" // by json.Marshal
		largest := `"` + escaped + strings.Repeat("<", int(open.MaxPayload)-len(escaped)-2) + `"`
		for input, want := range map[string]string{largest: largest, "": "null"} {
			res, err := enqueue(input)
			apitest.NoError(t, err)
			if got := apitest.Get(t, w.s, scheduler.RunID(res.Runs[0])).Input; string(got) != want {
				t.Errorf("stored input = %.20s (%d bytes), want %.20s (%d bytes)", got, len(got), want, len(want))
			}
		}

		_, err = enqueue(`"<a href=\"x\">"`)
		apitest.NoError(t, err)
		found := apitest.Collect(t, w.s.Runs(t.Context(), scheduler.RunFilter{Text: `<a href="x">`}))
		apitest.WantEqual(t, "runs found by their text", len(found), 1)

		for name, input := range map[string]string{
			"too large": `"x` + largest[1:],
			"too deep":  strings.Repeat("[", 1001) + strings.Repeat("]", 1001),
		} {
			_, err := enqueue(input)
			apitest.WantEqual(t, name, status.Code(err), codes.InvalidArgument)
		}
	})
}

func TestNamedRun_InheritsHandlerTenant(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		conn := w.rawConn()
		open := &pb.OpenRequest{Name: "python", Process: 1, Tasks: []string{"remind", "audit"}, Defaults: map[string]string{"audit": `{"tenant": "ops"}`}}
		apitest.NoError(t, apitest.ErrOf(pb.NewWorkersClient(conn).Open(t.Context(), open)))

		res, err := pb.NewRunsClient(conn).Enqueue(t.Context(), &pb.EnqueueRequest{HandlerTenant: "oak", Runs: []*pb.NamedRun{
			{Task: "remind"}, {Task: "remind", Options: `{"tenant": ""}`}, {Task: "remind", Options: `{"tenant": "elm"}`}, {Task: "audit"},
		}})
		apitest.NoError(t, err)
		var tenants []string
		for _, id := range res.Runs {
			tenants = append(tenants, apitest.Get(t, w.s, scheduler.RunID(id)).Tenant)
		}
		apitest.WantLines(t, "tenants", tenants, "oak", "oak", "elm", "ops")
		apitest.WantEqual(t, "confirmed", res.ReadHandlerTenant, true)
	})
}
