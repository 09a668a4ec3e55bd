package remote_test

import (
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

func TestClient_BroadcastsWithCodec(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		config := func(name string) remote.Config {
			c := w.config(name)
			c.Codec = reverseCodec{}
			return c
		}
		w.startWorker(config("a"), echoHandler)
		w.startWorker(config("b"), echoHandler)
		c := w.clientWith(config("client"))

		f, err := scheduler.Broadcast(echo, scheduler.FailIfLost).Enqueue(w.timeout(time.Minute), c, "secret")
		if err != nil {
			t.Fatal(err)
		}
		if got := result(w, f); len(got) != 2 || got[0].Value != "secret" || got[1].Value != "secret" || got[0].Worker == got[1].Worker {
			t.Errorf("got %+v, want the input from each worker", got)
		}
		for _, listed := range apitest.Collect(t, w.s.Runs(t.Context(), scheduler.RunFilter{})) {
			run, err := w.s.Get(t.Context(), listed.ID)
			if text := string(run.Input) + string(run.Result); err != nil || strings.Contains(text, "secret") {
				t.Errorf("stored payloads = %s, %v; want them encoded", text, err)
			}
		}
	})
}
