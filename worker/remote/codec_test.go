package remote_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/remote"
)

// reverseCodec obscures payloads by reversing their bytes.
type reverseCodec struct{}

func (reverseCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	data := slices.Clone(plain)
	slices.Reverse(data)
	return data, nil
}

func (b reverseCodec) Decode(ctx context.Context, r scheduler.Run, data []byte) ([]byte, error) {
	return b.Encode(ctx, r, data)
}

func TestConfig_CodecRoundTrips(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) { // the node needs no codec to forward payloads
		at := w.config("worker")
		at.Codec = reverseCodec{}
		w.startWorker(at, echoHandler)

		clientCfg := w.config("client")
		clientCfg.Codec = reverseCodec{}
		c := w.clientWith(clientCfg)
		f, err := echo.Enqueue(w.timeout(1e12), c, "a secret")
		if err != nil {
			t.Fatal(err)
		}
		if got := result(w, f); got != "a secret" {
			t.Errorf("got %q", got)
		}
		run, err := w.s.Get(t.Context(), f.ID())
		if text := string(run.Input) + string(run.Result); err != nil || strings.Contains(text, "secret") {
			t.Errorf("stored payloads = %s, %v; want them encoded", text, err)
		}
	})
}

func TestNewWorker_RejectsWithCodec(t *testing.T) {
	_, err := remote.NewWorker(remote.Config{Addresses: []string{"a:1"}}, echoHandler, scheduler.WithCodec(reverseCodec{}))
	if !errors.Is(err, scheduler.ErrInvalid) || !strings.Contains(err.Error(), "Config.Codec") {
		t.Errorf("got %v", err)
	}
}
