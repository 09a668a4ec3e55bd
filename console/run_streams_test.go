package console_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var (
	narrate  = scheduler.NewJob[int]("narrate")
	confide  = scheduler.NewJob[int]("confide")
	narrated = scheduler.NewStream[any]("story")

	// narrate appends an item, and after 20 s runs confide, which appends another.
	narrators = []scheduler.Option{
		scheduler.WithFunc(narrate, func(ctx context.Context, _ int) error {
			err := narrated.Append(ctx, "one\n\nevent: end")
			return errors.Join(err, apitest.ErrOf(confide.Step(ctx, "aside", 0, scheduler.In(20*time.Second), scheduler.InQueue("private")).Wait(ctx)))
		}),
		scheduler.WithFunc(confide, func(ctx context.Context, _ int) error {
			return narrated.Append(ctx, map[string]string{"password": "hunter2"})
		}),
	}
)

func TestRunStream_FollowsAndResumes(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		id := apitest.Enqueue(w.T, w.s, narrate, 0).ID()
		streams := "GET runs/" + id.String() + "/streams"
		story := streams + "/story"
		get := func(call string, headers ...string) string { return string(readBody(w.T, w.do(call, "", headers...))) }
		time.Sleep(time.Second)

		first := fmt.Sprintf(`{"offset":0,"run":"%v","attempt":1,"value":"one\n\nevent: end"}`+"\n", id)
		apitest.WantEqual(w.T, "items so far", get(story), first)
		apitest.WantEqual(w.T, "streams", get(streams), `{"streams":[{"name":"story","items":1}]}`+"\n")
		buffered := httptest.NewRecorder()
		w.h.ServeHTTP(struct{ http.ResponseWriter }{buffered}, request(w.Context(), story+"?as=events", ""))
		apitest.WantEqual(w.T, "buffered events", buffered.Body.String(), "id: 0\nevent: item\ndata: "+first+"\n")

		live := get(story + "?as=events")
		step := apitest.Steps(w.T, w.s, id)["aside"].ID
		second := fmt.Sprintf(`{"offset":1,"run":"%v","step":"aside","attempt":1,"value":{"password":"••••"}}`+"\n", step)
		rest := "id: 1\nevent: item\ndata: " + second + "\nevent: end\ndata:\n\n"
		apitest.WantEqual(w.T, "events", live, "id: 0\nevent: item\ndata: "+first+"\n:\n\n"+rest)
		apitest.WantEqual(w.T, "resumed events", get(story+"?as=events&offset=0", "Last-Event-ID: 0"), rest)
		apitest.WantEqual(w.T, "items from an offset", get(story+"?offset=1"), second)
		apitest.WantEqual(w.T, "unused stream", get(streams+"/other?as=events"), "event: end\ndata:\n\n")
		apitest.WantEqual(w.T, "streams of a step", get("GET runs/"+step.String()+"/streams"), `{"streams":[]}`+"\n")

		for _, call := range []string{story + "?as=film", story + "?offset=-1", streams + "/a%00", "GET runs/" + step.String() + "/streams/story"} {
			w.wantProblem(http.StatusBadRequest, call, "")
		}
		w.wantProblem(http.StatusBadRequest, story, "", "Last-Event-ID: x")
	}, narrators...)
}

// Without an end event, the browser reconnects to another node.
func TestRunStream_OmitsEndEventOnShutdown(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		live := w.doAsync("GET runs/" + apitest.Enqueue(w.T, w.s, narrate, 0).ID().String() + "/streams/story?as=events")
		time.Sleep(time.Second)
		apitest.Shutdown(w.T, w.s)
		if got := <-live; !strings.HasPrefix(got, "id: 0\n") || strings.Contains(got, "\nevent: end\n") {
			t.Errorf("want an item and no end event, got\n%s", got)
		}
	}, narrators...)
}

func TestRunStream_HidesItemsOfForbiddenSteps(t *testing.T) {
	for name, config := range map[string]console.Config{
		"by task": {Authorize: func(_ *http.Request, a console.Action, target console.Target) error {
			if a == console.ReadInput && target.Task == confide.Name() {
				return errors.New("confidential")
			}
			return nil
		}},
		"by scope": {Scope: func(*http.Request) console.Scope { return console.Scope{Queues: []string{"default"}} }},
	} {
		t.Run(name, func(t *testing.T) {
			withConsole(t, config, func(w *fixture) {
				f := apitest.Enqueue(w.T, w.s, narrate, 0)
				apitest.Wait(w.T, f)
				got := string(readBody(w.T, w.do("GET runs/"+f.ID().String()+"/streams/story", "")))
				if !strings.Contains(got, `"value":"one`) || !strings.HasSuffix(got, `"step":"aside","attempt":1}`+"\n") {
					w.Errorf("want only the workflow's own value, got\n%s", got)
				}
			}, narrators...)
		})
	}
}
