package remote_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestClient_ReturnsLevelError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{t: t, net: newNetwork(), s: apitest.Start(t, apitest.WithMaxLevel(1), echoHandler)}
		w.serve("a", w.s)
		id := apitest.Enqueue(t, w.s, echo, "", scheduler.In(time.Hour)).ID()

		_, err := w.client().SendSignal(t.Context(), scheduler.SignalRequest{Run: id, Name: "go", Value: []byte("1"), Key: "k"})
		want := scheduler.LevelError{Feature: "an idempotency key for a signal", Required: 2, Active: 1}
		if got, ok := errors.AsType[*scheduler.LevelError](err); !ok || *got != want || !errors.Is(err, scheduler.ErrFormatLevel) {
			t.Errorf("got %v, want %+v", err, want)
		}
		if run, err := w.s.Get(t.Context(), id); err != nil || len(run.UnreadSignals) > 0 {
			t.Errorf("rejected signal had an effect: %+v, %v", run.UnreadSignals, err)
		}
	})
}
