package console_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestStreams_EndBeforeRequestDeadline(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		pending := apitest.Enqueue(w.T, w.s, greet, "Mei", scheduler.In(time.Hour))
		for _, call := range []string{"GET events", "GET journal?wait=20s&schedule=none", "GET runs/" + pending.ID().String() + "/log?as=events"} {
			ctx, cancel := context.WithTimeout(w.Context(), 10*time.Second)
			started := time.Now()
			res := w.send(request(ctx, call, ""))
			cancel()
			body := string(readBody(t, res))
			if took := time.Since(started); took != 9*time.Second || res.StatusCode != http.StatusOK || strings.Contains(body, "event: end") || strings.Contains(body, "gap") {
				t.Errorf("%s: got %s after %v, want an open-ended 200 after 9s:\n%s", call, res.Status, took, body)
			}
		}
	})
}

func TestStreams_PollIfBuffered(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.h = http.TimeoutHandler(w.h, time.Hour, "")
		get := func(call string, header ...string) string {
			started := time.Now()
			body := string(readBody(t, w.do(call, "", header...)))
			if took := time.Since(started); took > time.Second {
				t.Errorf("%s took %v", call, took)
			}
			return body
		}

		first := get("GET events?topics=runs")
		if !strings.Contains(first, "event: ready") || strings.Contains(first, "event: change") {
			t.Errorf("first request: want only a ready event, got\n%s", first)
		}
		id, _, _ := strings.Cut(strings.TrimPrefix(first, "id: "), "\n")
		log := "GET runs/" + apitest.Enqueue(w.T, w.s, logLines, 2).ID().String() + "/log?as=events"
		time.Sleep(time.Second)
		if got := get("GET events?topics=runs", "Last-Event-ID: "+id); !strings.Contains(got, "event: change") {
			t.Errorf("after an enqueue: want a change event, got\n%s", got)
		}

		if got := get(log); strings.Count(got, "event: line") != 2 || strings.Contains(got, "event: end") {
			t.Errorf("running: want two lines and no end event, got\n%s", got)
		}
		time.Sleep(time.Hour)
		if got := get(log); strings.Count(got, "event: line") != 4 || !strings.Contains(got, "event: end") {
			t.Errorf("finished: want four lines and an end event, got\n%s", got)
		}
	}, scheduler.WithFunc(logLines, handleLogLines))
}
