package console_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestCauses_StartAtOldestRun(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		started := time.Now()
		for _, order := range []int{1, 3} {
			apitest.Enqueue(w.T, w.s, pay, charge{Order: order})
			time.Sleep(90 * time.Second) // long enough to fail permanently
		}
		apitest.Enqueue(w.T, w.s, pay, charge{Order: 5})
		time.Sleep(time.Second)

		var got console.Causes
		w.mustDo(&got, "GET causes", "")
		if len(got.Causes) != 1 || got.Causes[0].Failed != 2 || got.Causes[0].Retrying != 1 || !got.Causes[0].First.Equal(started) {
			w.Errorf("got %+v, want one cause since %v with 2 failed and 1 retrying", got.Causes, started)
		}
		got = console.Causes{}
		if w.mustDo(&got, "GET causes?state=failed", ""); len(got.Causes) != 1 || got.Causes[0].N != 2 {
			w.Errorf("state=failed: got %+v, want 2 runs", got.Causes)
		}
	})
}
