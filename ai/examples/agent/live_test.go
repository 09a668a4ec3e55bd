package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

// liveModel returns the URL of a proxy to the server of "make live-model". The
// proxy adds fields(n) to the n-th request, starting at 1.
func liveModel(t *testing.T, fields func(n int32) object) string {
	t.Helper()
	target, err := url.Parse(os.Getenv("ESCAPEMENT_LIVE_URL"))
	if err != nil || target.Host == "" {
		t.Skip(`needs a model server; run "make live-model"`)
	}
	var requests atomic.Int32
	return serveModel(t, &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		var body object
		if err := json.NewDecoder(r.In.Body).Decode(&body); err != nil {
			t.Error(err)
			return
		}
		maps.Copy(body, fields(requests.Add(1)))
		data, _ := json.Marshal(body) // it was decoded from JSON
		r.SetURL(target)
		r.Out.Body, r.Out.ContentLength = io.NopCloser(bytes.NewReader(data)), int64(len(data))
	}})
}

// The model is too small to call a tool by choice, so the server has to force it.
func TestLiveTools_AgentCallsToolAndAnswers(t *testing.T) {
	p := startProcess(t, t.TempDir(), liveModel(t, func(n int32) object {
		if n == 1 {
			// In the test's chat template "@" starts a call, and token 2 ends the reply.
			return object{"tool_choice": "required", "logit_bias": [][]any{{"@", 100}, {2, 200}}, "n_predict": 100}
		}
		return object{"logit_bias": [][]any{{"@", -100}}, "n_predict": 24} // or it imitates the call
	}))
	p.post("messages", `{"text": "What is in order 1002?"}`, http.StatusNoContent)
	view := p.awaitView(func(v View) bool {
		if v.Approval != nil {
			p.post("decisions", fmt.Sprintf(`{"id": %q, "approved": true}`, v.Approval.ID), http.StatusNoContent)
		}
		return v.Idle
	})
	t.Logf("%+v", view.Messages)
	if !slices.ContainsFunc(view.Messages, func(m Message) bool { return m.Role == roleTool }) || view.Messages[len(view.Messages)-1].Role != roleAssistant {
		t.Error("want a tool result, and an answer at the end")
	}
}

func TestLiveTools_AgentStreamsAndCancels(t *testing.T) {
	p := startProcess(t, t.TempDir(), liveModel(t, func(int32) object { return object{"ignore_eos": true} }))
	p.post("messages", `{"text": "Tell a story."}`, http.StatusNoContent)
	t.Logf("%+v", p.awaitToken("model 1.1", "3"))
	p.post("cancel", "", http.StatusNoContent)
	p.post("decisions", `{"id": "any"}`, http.StatusConflict)
}

func TestLiveTools_AgentReportsOverflow(t *testing.T) {
	long := []object{{"role": roleUser, "content": strings.Repeat("Because. ", 10_000)}}
	p := startProcess(t, t.TempDir(), liveModel(t, func(int32) object { return object{"messages": long} }))
	p.post("messages", `{"text": "Why?"}`, http.StatusNoContent)
	view := p.awaitView(func(v View) bool { return v.Idle })
	t.Log(lastText(view))
	if len(view.Messages) != 2 || view.Messages[1].Role != roleError || !strings.Contains(lastText(view), "400") {
		t.Errorf("got %+v, want the server's rejection", view.Messages)
	}
}
