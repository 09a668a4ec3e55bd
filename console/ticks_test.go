package console_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// Interval ticks have nanosecond precision, but clients send seconds or milliseconds.
func TestExplainTick_MatchesTruncatedTime(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		time.Sleep(1234567 * time.Nanosecond)
		if err := w.s.Schedule(w.Context(), "beat", scheduler.Every(time.Minute), greet.With("Mei")); err != nil {
			w.Fatal(err)
		}
		time.Sleep(90 * time.Second)
		for _, at := range []string{"2000-01-01T00:01:00Z", "2000-01-01T00:01:00.001Z"} {
			var got console.TickAnswer
			w.mustDo(&got, "GET schedules/beat/explain?at="+at, "")
			if got.Tick.Outcome != scheduler.TickRan || got.Run == nil {
				w.Errorf("at %s: got %+v, want a tick with its run", at, got)
			}
		}
		var none console.TickAnswer
		w.mustDo(&none, "GET schedules/beat/explain?at=2000-01-01T00:00:30Z", "")
		if none.Run != nil || none.Tick.Reason == "" {
			w.Errorf("time without a tick: got %+v, want a reason", none)
		}
	})
}
