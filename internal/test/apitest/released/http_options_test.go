package released_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// writeOverHTTP sends a request to the API of s, and fails the test unless it succeeds.
func writeOverHTTP(t *testing.T, s *scheduler.Scheduler, method, path, body string) {
	t.Helper()
	const token = "token-0123456789abcdef"
	req := httptest.NewRequestWithContext(apitest.Context(t), method, "http://localhost/api/v1/"+path, strings.NewReader(body))
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "application/json")
	res := httptest.NewRecorder()
	console.New(s, console.Config{Token: token}).ServeHTTP(res, req)
	if res.Code >= http.StatusMultipleChoices {
		t.Fatalf("%s %s: got %d %s, want success", method, path, res.Code, res.Body)
	}
}

// A generated client sends false for each switch that its caller did not set.
func TestHTTPEnqueue_FalseKeepsSwitchOfTask(t *testing.T) {
	for name, option := range map[string]scheduler.RunOption{
		"preemptible": scheduler.Preemptible(), "exclusive": scheduler.Exclusive(), "at_most_once": scheduler.AtMostOnce(),
	} {
		t.Run(name, func(t *testing.T) {
			runApp(t, func(t *testing.T, a *app) {
				a.deploy(scheduler.WithFunc(scheduler.NewJob[string]("train", option), succeed))
				id := scheduler.NewRunID()
				writeOverHTTP(t, a.Scheduler, http.MethodPost, "runs",
					`{"id": "`+id.String()+`", "task": "train", "input": "", "preemptible": false, "exclusive": false, "at_most_once": false}`)
				apitest.WantEqual[any](t, name, apitest.Get(t, a.Scheduler, id).Options[name], true)
			})
		})
	}
}
