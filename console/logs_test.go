package console_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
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
		f := apitest.Enqueue(w.T, w.s, logLines, 2)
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
		w.wantProblem(http.StatusBadRequest, log+"?as=film", "") // unknown format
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
		f := apitest.Enqueue(w.T, w.s, greet, "Mei", scheduler.In(time.Hour))
		live := w.doAsync("GET runs/" + f.ID().String() + "/log?as=events")
		time.Sleep(time.Second)
		apitest.Shutdown(w.T, w.s)
		if got := <-live; !strings.Contains(got, `"source":"gap"`) || strings.Contains(got, "event: end") {
			t.Errorf("want a gap and no end event, got\n%s", got)
		}
	})
}

func TestLongLog_LimitsStreamsPerUser(t *testing.T) {
	withConsole(t, console.Config{User: userHeader}, func(w *fixture) {
		f := apitest.Enqueue(w.T, w.s, greet, "Mei", scheduler.In(time.Hour))
		log := "GET runs/" + f.ID().String() + "/log?as=events"
		var live []<-chan string
		for range 16 {
			live = append(live, w.doAsync(log, "User: ann"))
		}
		synctest.Wait()
		w.wantProblem(http.StatusTooManyRequests, log, "", "User: ann") // log 17 of one user
		live = append(live, w.doAsync(log, "User: bob"))
		for _, l := range live {
			if got := <-l; !strings.Contains(got, "event: end") {
				t.Errorf("log = %q, want an end event", got)
			}
		}
	})
}

func TestLog_RequiresReadInput(t *testing.T) {
	withConsole(t, console.Config{Authorize: deny(console.ReadInput)}, func(w *fixture) {
		w.wantProblem(http.StatusForbidden, "GET runs/"+w.greet("Mei").String()+"/log", "")
	})
}
