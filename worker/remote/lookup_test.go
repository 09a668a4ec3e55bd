package remote_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

func TestLookup_UsesCodecAndExistingPermissions(t *testing.T) {
	var accesses apitest.LineRecorder
	withNode(t, func(t *testing.T, w *fixture) { // the node has no codec
		workerCfg, clientCfg := w.config("worker"), w.config("client")
		workerCfg.Codec, clientCfg.Codec = reverseCodec{}, reverseCodec{}
		w.startWorker(workerCfg, scheduler.WithHandler(echo, func(ctx context.Context, in string) (string, error) {
			return in, scheduler.Publish(ctx, in)
		}))
		c, ctx := w.clientWith(clientCfg), apitest.Context(t)
		started, err := echo.Enqueue(ctx, c, "a secret", scheduler.Unique("k"))
		apitest.NoError(t, err)
		apitest.Wait(t, started)
		accesses.Take()

		found, err := echo.Find(ctx, c, "k")
		apitest.NoError(t, err)
		apitest.WantLines(t, "values", apitest.Collect(t, scheduler.Watch[string](ctx, c, found.ID())), "a secret")
		apitest.WantLines(t, "accesses", accesses.Take(), "List", "Get")
	}, remote.Authorize(func(_ context.Context, a remote.Access) error {
		if a.Worker == "" {
			accesses.Add("%s", a.Method)
		}
		return nil
	}))
}

func TestPublish_StoresNamedWaitOfWorker(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		workerCfg, clientCfg := w.config("worker"), w.config("client")
		workerCfg.Codec, clientCfg.Codec = reverseCodec{}, reverseCodec{} // the node cannot read the ID
		decision, answered := scheduler.NewSignal[string]("decision"), make(chan struct{})
		w.startWorker(workerCfg, scheduler.WithHandler(echo, func(ctx context.Context, _ string) (string, error) {
			answer := decision.Receive(ctx, "answer", scheduler.ExpireAfter(time.Hour))
			if err := scheduler.Publish(ctx, answer.ID()); err != nil {
				return "", err
			}
			<-answered
			return answer.Wait(ctx)
		}))
		c, ctx := w.clientWith(clientCfg), apitest.Context(t)
		run, err := echo.Enqueue(ctx, c, "")
		apitest.NoError(t, err)

		for id, watchErr := range scheduler.Watch[scheduler.RunID](ctx, c, run.ID()) {
			if err = watchErr; err == nil {
				err = decision.Send(ctx, c, id, "yes")
			}
			break
		}
		close(answered)
		apitest.NoError(t, err)
		got, err := run.Wait(ctx)
		apitest.NoError(t, err)
		apitest.WantEqual(t, "result", got, "yes")
	})
}

func TestUpdate_UsesExistingPermissions(t *testing.T) {
	var accesses apitest.LineRecorder
	withNode(t, func(t *testing.T, w *fixture) {
		ask := scheduler.NewUpdate[int, string]("ask")
		w.startWorker(w.config("worker"), scheduler.WithHandler(echo, func(ctx context.Context, in string) (string, error) {
			req, err := ask.Receive(ctx, "question").Wait(ctx)
			if err != nil {
				return "", err
			}
			return in, req.Reply(ctx, in, nil)
		}))
		wrapped := struct{ *remote.Client }{w.clientWith(w.config("client"))}
		reply, _, err := ask.CallOrStart(apitest.Context(t), wrapped, echo.With("answer", scheduler.Unique("k")), 1)
		apitest.NoError(t, err)
		apitest.WantEqual(t, "reply", reply, "answer")
		apitest.WantLines(t, "accesses", accesses.Take(), "Signal []", "Signal ["+echo.Name()+"]", "Await []")
	}, remote.Authorize(func(_ context.Context, a remote.Access) error {
		if a.Worker == "" {
			accesses.Add("%s %v", a.Method, a.Tasks)
		}
		return nil
	}))
}
