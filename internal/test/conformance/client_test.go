//go:build unix

package conformance

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote/remotepb"
)

func TestClient_EnqueuesAndWaits(t *testing.T) {
	conform(t, func(f *fixture) {
		shout := scheduler.NewTask[string, string]("shout")
		f.startNode(scheduler.WithCodec(reverseCodec{}), scheduler.WithHandler(shout, func(_ context.Context, in string) (string, error) {
			return strings.ToUpper(in), nil
		}))
		f.startWorker(workerConfig{Codec: true})
		holder := f.enqueue(script{Name: "holder", Hold: true}, scheduler.Unique("key"))

		for name, c := range map[string]struct {
			order order
			want  receipt
		}{
			"handler on the node": {order{Task: "shout", Input: "secret"}, receipt{Result: "SECRET"}},
			"no result":           {order{Task: "echo"}, receipt{}},
			"failure":             {order{Task: "work", Input: script{FailUntil: 2, Permanent: true}}, receipt{Error: "failed"}},
			"unknown task":        {order{Task: "missing"}, receipt{Error: "unknown_task"}},
			"duplicate":           {order{Task: "work", Input: script{}, Unique: "key"}, receipt{Result: holder.ID().String(), Error: "conflict"}},
		} {
			apitest.WantEqual(f.T, name, result(f, apitest.Enqueue(f.T, f.s, relay, c.order)), c.want)
		}
		for _, r := range apitest.Collect(f.T, f.s.Runs(f.Context(), scheduler.RunFilter{Tasks: []string{"shout"}})) {
			if strings.Contains(string(r.Input), "secret") {
				f.Errorf("stored input = %s, want it encoded", r.Input)
			}
		}
	})
}

// The package's unit tests use a scripted node, which cannot check what it is sent.
func TestClient_PythonApplication(t *testing.T) {
	conformIn(t, []string{syncPython}, func(f *fixture) {
		review, verdict := scheduler.NewTask[any, string]("review"), scheduler.NewSignal[struct{ HTML string }]("verdict")
		f.startNode(scheduler.WithHandler(review, func(ctx context.Context, _ any) (string, error) {
			page, err := verdict.Next(ctx).Wait(ctx)
			return page.HTML, err
		}))
		f.startProcess([]string{python(f.T), "testdata/application.py", f.addresses[0]}).wantExit(0)

		runs := apitest.Collect(f.T, f.s.Runs(f.Context(), scheduler.RunFilter{Tasks: []string{"stamp"}}))
		apitest.WantEqual(f.T, "enqueued runs", len(runs), 4)
		for _, r := range apitest.Collect(f.T, f.s.Runs(f.Context(), scheduler.RunFilter{Tasks: []string{"copy"}})) {
			if strings.Contains(string(r.Input)+string(r.Result), "\t") {
				f.Errorf("input %.40q and result %.40q: want no trailer", r.Input, r.Result)
			}
		}
	})
}

// A run that is enqueued by name gets the defaults that the worker declared.
func TestWorker_DeclaresDefaults(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		f.startWorker(workerConfig{})
		result(f, f.enqueue(script{}))

		input, err := json.Marshal(script{FailUntil: 2})
		apitest.NoError(f.T, err)
		conn, err := grpc.NewClient(f.addresses[0], grpc.WithTransportCredentials(insecure.NewCredentials()))
		apitest.NoError(f.T, err)
		defer conn.Close()
		res, err := remotepb.NewRunsClient(conn).Enqueue(f.Context(), &remotepb.EnqueueRequest{Runs: []*remotepb.NamedRun{{Task: "pay", Input: input}}})
		apitest.NoError(f.T, err)

		r := f.finished(pay.Future(f.s, scheduler.RunID(res.Runs[0])), scheduler.Failed)
		if r.Attempt != 1 || r.Queue != "payments" || r.Options["at_most_once"] != true || r.Options["timeout"] == nil {
			f.Errorf("run = %+v, want the task's defaults", r)
		}
	})
}
