package console_test

import (
	"encoding/base64"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func basicAuth(user, password string) string {
	return "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
}

func TestAuth_ProtectsEveryRoute(t *testing.T) {
	withConsole(t, console.Config{Password: "pw", Token: "tok", Advisor: http.NotFoundHandler()}, func(w *fixture) {
		calls := []string{"GET /", "GET /app.js", "GET advisor/proposals", "GET no-such-route"}
		for _, r := range console.Routes() {
			call, _ := exampleRequest(r, scheduler.NewRunID())
			calls = append(calls, call)
		}
		for _, call := range calls {
			res := w.do(call, "")
			if got := res.Header.Values("WWW-Authenticate"); res.StatusCode != http.StatusUnauthorized || len(got) != 2 {
				t.Errorf("%s: got %s with %q, want 401 with two challenges", call, res.Status, got)
			}
		}
	})
}

func TestAuth_ChecksCredentials(t *testing.T) {
	password, token := console.Config{Password: "pä:ss"}, console.Config{Token: "tok"}
	denyAll := func(*http.Request, console.Action, console.Target) error { return errors.New("denied") }
	for name, tc := range map[string]struct {
		config console.Config
		header string
		status int
		user   string
	}{
		"password":          {password, basicAuth("ann", "pä:ss"), 200, "ann"},
		"invalid user name": {password, basicAuth("\xff", "pä:ss"), 200, "anonymous"},
		"wrong password":    {password, basicAuth("ann", "pä"), 401, ""},
		"password as token": {password, "Authorization: Bearer pä:ss", 401, ""},
		"unset token":       {password, "Authorization: Bearer ", 401, ""},
		"token":             {token, "Authorization: bearer tok", 200, "token"},
		"wrong token":       {token, "Authorization: Bearer tok2", 401, ""},
		"unset password":    {token, basicAuth("ann", ""), 401, ""},
		"nothing set":       {console.Config{}, basicAuth("ann", ""), 403, ""},
		"Authorize applies": {console.Config{Token: "tok", Authorize: denyAll}, "Authorization: Bearer tok", 403, ""},
	} {
		withConsole(t, tc.config, func(w *fixture) {
			res := w.do("GET meta", "", tc.header, "X-Forwarded-For: 192.0.2.1")
			body := string(readBody(t, res))
			if res.StatusCode != tc.status || tc.user != "" && !strings.Contains(body, `"user":"`+tc.user+`"`) {
				t.Errorf("%s: got %s %s, want %d for user %q", name, res.Status, body, tc.status, tc.user)
			}
		})
	}
}

func TestLocalOnly_RejectsSignsOfProxy(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for header, want := range map[string]int{
			"Origin: http://localhost:8080":       200,
			"Referer: http://[::1]:8080/runs":     200,
			"Origin: https://jobs.example.com":    403,
			"Origin: null":                        403,
			"Referer: http://localhost.example/x": 403,
			"X-Forwarded-Proto: https":            403,
		} {
			w.wantStatus(want, "GET runs", "", header)
		}

		for _, header := range [][]string{
			{"Sec-Fetch-Mode: navigate", "Sec-Fetch-Site: same-origin"},
			{"Sec-Fetch-Mode: cors", "Sec-Fetch-Site: cross-site"},
		} {
			w.wantStatus(http.StatusForbidden, "GET runs", "", append(header, "Referer: https://jobs.example.com/")...)
		}

		link := []string{"Referer: https://wiki.example.com/", "Sec-Fetch-Mode: navigate", "Sec-Fetch-Site: cross-site"}
		for call, want := range map[string]int{"GET /runs": 200, "GET runs": 200, "POST /runs": 403, "POST queues/default/pause": 403} {
			w.wantStatus(want, call, "", link...)
		}
	})
}

func TestLocalOnly_LogsWarnings(t *testing.T) {
	var log strings.Builder
	withConsole(t, console.Config{}, func(w *fixture) {
		console.New(w.s, console.Config{Password: "pw"}) // must not warn
		r := request(w.Context(), "GET /", "")
		r.ProtoMinor = 0
		w.send(r)
	}, scheduler.WithLogger(slog.New(slog.NewTextHandler(&log, nil))))

	for _, want := range []string{"no authentication", "HTTP/1.0"} {
		if got := strings.Count(log.String(), want); got != 1 {
			t.Errorf("log contains %q %d times, want once: %s", want, got, &log)
		}
	}
}
