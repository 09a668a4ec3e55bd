package console_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

var logLines = scheduler.NewJob[int]("talk")

func handleLogLines(ctx context.Context, n int) error {
	run := scheduler.Current(ctx)
	for i := range n {
		run.Logger().Warn("counts", "i", i+1, "token", "hunter2")
		_, _ = fmt.Fprintln(run.Output(), "<b>Line</b>", i+1)
		time.Sleep(time.Minute)
	}
	return nil
}

func TestLog_SupportsAllFormats(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		f, err := logLines.Enqueue(w.Context(), w.s, 2)
		if err != nil {
			t.Fatal(err)
		}
		log := "GET runs/" + f.ID().String() + "/log"
		time.Sleep(time.Second)
		live := w.doAsync(log + "?as=events")
		time.Sleep(time.Hour)

		for query, want := range map[string]string{
			"?as=text": "2000-01-01 00:00:00.000  1  WARN    counts i=1 token=••••\n2000-01-01 00:00:00.000  1  output  <b>Line</b> 1\n" +
				"2000-01-01 00:01:00.000  1  WARN    counts i=2 token=••••\n2000-01-01 00:01:00.000  1  output  <b>Line</b> 2\n",
			"?text=LINE&last=3": `{"attempt":1,"number":2,"time":"2000-01-01T00:00:00Z","source":"output","level":"INFO","text":"<b>Line</b> 1"}` + "\n" +
				`{"attempt":1,"number":4,"time":"2000-01-01T00:01:00Z","source":"output","level":"INFO","text":"<b>Line</b> 2"}` + "\n",
			"?attempt=2": "",
		} {
			res := w.do(log+query, "")
			if diff := cmp.Diff(want, string(readBody(t, res))); diff != "" || res.StatusCode != http.StatusOK {
				t.Errorf("%s: %s (-want +got):\n%s", query, res.Status, diff)
			}
		}
		if head := w.do(log+"?as=text", "").Header.Get("Content-Disposition"); !strings.HasPrefix(head, `attachment; filename=talk-`) {
			t.Errorf("Content-Disposition = %q, want an attachment", head)
		}
		if got := <-live; strings.Count(got, "event: line\ndata: {") != 4 || !strings.HasSuffix(got, "}\n\nevent: end\ndata:\n\n") {
			t.Errorf("unexpected live log:\n%s", got)
		}
		if p := w.problem(log+"?as=film", ""); p.Status != http.StatusBadRequest {
			t.Errorf("unknown format: got %d, want 400", p.Status)
		}
	}, scheduler.WithFunc(logLines, handleLogLines))
}

// doAsync sends a request and delivers the complete response body.
func (w *fixture) doAsync(call string, headers ...string) <-chan string {
	response := make(chan string, 1)
	go func() { response <- string(readBody(w.T, w.do(call, "", headers...))) }() // ends with the run
	return response
}

// Without an end event, the browser reconnects to another node.
func TestLog_OmitsEndEventOnShutdown(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		f, err := greet.Enqueue(w.Context(), w.s, "Mei", scheduler.In(time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		live := w.doAsync("GET runs/" + f.ID().String() + "/log?as=events")
		time.Sleep(time.Second)
		if err := w.s.Shutdown(w.Context()); err != nil {
			t.Fatal(err)
		}
		if got := <-live; !strings.Contains(got, `"source":"gap"`) || strings.Contains(got, "event: end") {
			t.Errorf("want a gap and no end event, got\n%s", got)
		}
	})
}

func TestLog_LimitsStreamsPerUser(t *testing.T) {
	user := func(r *http.Request) string { return r.Header.Get("User") }
	withConsole(t, console.Config{User: user}, func(w *fixture) {
		f, err := greet.Enqueue(w.Context(), w.s, "Mei", scheduler.In(time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		log := "GET runs/" + f.ID().String() + "/log?as=events"
		var live []<-chan string
		for range 16 {
			live = append(live, w.doAsync(log, "User: ann"))
		}
		synctest.Wait()
		if p := w.problem(log, "", "User: ann"); p.Status != http.StatusTooManyRequests {
			t.Errorf("log 17 of one user: got %d, want 429", p.Status)
		}
		live = append(live, w.doAsync(log, "User: bob"))
		for _, l := range live {
			if got := <-l; !strings.Contains(got, "event: end") {
				t.Errorf("log = %q, want an end event", got)
			}
		}
	})
}

func TestLog_RequiresReadInput(t *testing.T) {
	refuse := func(_ *http.Request, a console.Action, _ console.Target) error {
		if a == console.ReadInput {
			return errors.New("on-call only")
		}
		return nil
	}
	withConsole(t, console.Config{Authorize: refuse}, func(w *fixture) {
		if p := w.problem("GET runs/"+w.greet("Mei").String()+"/log", ""); p.Status != http.StatusForbidden {
			t.Errorf("got %d, want 403", p.Status)
		}
	})
}
