package browser

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// Dragging the timeline handle to before a schedule was deleted shows the schedule,
// which can then be restored.
func TestHistoricalView_RestoresDeletedSchedule(t *testing.T) {
	send := scheduler.NewJob[string]("email.send")
	s, address := serve(t, console.Config{}, scheduler.WithDataDir(t.TempDir()), scheduler.WithBackups(t.TempDir(), time.Hour, 2),
		scheduler.WithFunc(send, func(context.Context, string) error { return nil }))
	p := open(t, address)
	if err := s.Schedule(t.Context(), "digest", scheduler.Cron("0 9 * * MON"), send.With("team@example.com")); err != nil {
		t.Fatal(err)
	}
	defined := time.Now()
	time.Sleep(12 * time.Second) // about three pixels on the timeline
	if err := s.DeleteSchedule(t.Context(), "digest"); err != nil {
		t.Fatal(err)
	}

	p.visit("schedules")
	p.waitFor("document.querySelector('.grip')", "the timeline handle")
	before := defined.Add(6 * time.Second)
	// The timeline shifts every minute, up to a second late, and ignores very short
	// drags. Wait until it is stable and the target is far enough from the handle.
	p.waitFor(fmt.Sprintf(`document.querySelector('.clock span').innerText.slice(-2) * 1000 <= Date.now() %% 6e4 &&
		Date.now() %% 6e4 < 30000 && Math.ceil(Date.now() / 6e4) * 6e4 > %d`, before.Add(30*time.Second).UnixMilli()), "a stable timeline")
	p.dragTimeline(before)
	p.waitForText("Historical view as of")
	p.waitForText("Since deleted")
	recording, err := http.Get(eval[string](p, `document.querySelector('a[href*="export"]').href`))
	if err != nil {
		t.Fatal(err)
	}
	_ = recording.Body.Close() // only the status matters
	if recording.StatusCode != http.StatusOK {
		t.Errorf("export status = %s, want 200", recording.Status)
	}

	eval[any](p, `document.querySelector('a[href*="schedules/digest"]').click()`)
	p.press("Restore")
	p.waitFor("!document.querySelector('.offline')", "the live view")
	for sc, err := range s.Schedules(t.Context(), "digest") {
		if err == nil && sc.ID == "digest" {
			return
		}
	}
	t.Error("schedule was not restored")
}

// dragTimeline drags the timeline handle to the given time.
func (p *page) dragTimeline(to time.Time) {
	p.t.Helper()
	at := eval[[]float64](p, fmt.Sprintf(`(() => {
		const hand = document.querySelector('.grip'), box = hand.closest('svg').getBoundingClientRect(), on = hand.getBoundingClientRect();
		const now = on.x + on.width / 2, minute = (now - box.x) / 60;
		return [now, on.y + on.height / 2, now - ((Math.floor(Date.now() / 6e4) + 1) * 6e4 - %d) / 6e4 * minute];
	})()`, to.UnixMilli()))
	for _, do := range []struct {
		kind input.DispatchMouseEventType
		x    float64
	}{{input.DispatchMouseEventTypeMousePressed, at[0]}, {input.DispatchMouseEventTypeMouseMoved, at[2]}, {input.DispatchMouseEventTypeMouseReleased, at[2]}} {
		perform(p, "drag the timeline handle", chromedp.MouseEvent(do.kind, do.x, at[1], chromedp.ButtonLeft))
	}
}
