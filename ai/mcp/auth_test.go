package mcp_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

// checkAuthentication calls a tool with a public Host and various credentials.
func checkAuthentication(t *testing.T, client *http.Client, url string) {
	t.Helper()
	const call = `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"get_schedule","arguments":{"id":"nightly"}}}`
	for authorization, want := range map[string]int{
		"Bearer reads": 200, "bearer reads": 200, "BEARER  reads": 200,
		"": 401, "Bearer": 401, "Bearer READS": 401, "Basic reads": 401,
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(call))
		if err != nil {
			t.Fatal(err)
		}
		r.Host = "jobs.example.com"
		r.Header.Set("Authorization", authorization)
		r.Header.Set("Content-Type", "application/json")
		r.Header.Set("Accept", "application/json, text/event-stream")
		res, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(res.Body)
		res.Body.Close()
		if err != nil || res.StatusCode != want || strings.Contains(string(body), "0 3 * * *") != (want == 200) {
			t.Errorf("Authorization %q: got %s %s, %v; want %d", authorization, res.Status, body, err, want)
		}
	}
}

func TestHandler_AuthenticatesByTokenOnly(t *testing.T) {
	t.Parallel()
	checkAuthentication(t, &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, serve(t))
}

func TestHandler_MarksResultsPrivate(t *testing.T) {
	t.Parallel()
	session, err := connect(t, serve(t), "reads")
	if err != nil {
		t.Fatal(err)
	}
	list, err := session.ListTools(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if list.CacheScope != "private" {
		t.Errorf("CacheScope = %q, want private", list.CacheScope)
	}
}
