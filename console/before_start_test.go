package console_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A server listens while its node is still opening the data directory.
func TestLongConsole_AnswersBeforeStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := scheduler.New(apitest.Quiet)
		apitest.NoError(t, err)
		handler := console.New(s, console.Config{Token: "token"})
		send := func(method, path string) *httptest.ResponseRecorder {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			req := httptest.NewRequestWithContext(ctx, method, "/api/v1"+path, strings.NewReader("{}"))
			req.Header.Set("Content-Type", "application/json")
			req.Header.Set("Authorization", "Bearer token")
			res := httptest.NewRecorder()
			handler.ServeHTTP(res, req)
			return res
		}

		var spec struct{ Paths map[string]map[string]any }
		apitest.NoError(t, json.Unmarshal(send(http.MethodGet, "/openapi.json").Body.Bytes(), &spec))
		parameter := regexp.MustCompile(`\{.*?\}`)
		for path, methods := range spec.Paths {
			for method := range methods {
				time.Sleep(time.Second) // stays under the rate limit
				res := send(strings.ToUpper(method), parameter.ReplaceAllString(path, "01a2bfa2-f560-7cae-b1ec-cda2ff59416d"))
				if res.Code == http.StatusInternalServerError {
					t.Errorf("%s %s: %s", method, path, res.Body)
				}
			}
		}
		apitest.WantEqual(t, "status of /nodes", send(http.MethodGet, "/nodes").Code, http.StatusServiceUnavailable)
		time.Sleep(time.Minute) // lets the event stream's source stop
	})
}
