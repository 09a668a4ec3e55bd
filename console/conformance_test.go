package console_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/console"
)

func TestResponses_EmptyListsAreNotNull(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for _, r := range console.Routes() {
			if r.Method != http.MethodGet || strings.Contains(r.Path, "{") || r.Path == "events" {
				continue
			}
			var fields map[string]json.RawMessage
			if json.Unmarshal(readBody(t, w.do("GET "+r.Path, "")), &fields) != nil {
				continue // not a JSON object
			}
			for name, value := range fields {
				if string(value) == "null" {
					t.Errorf("GET %s: %s is null", r.Path, name)
				}
			}
		}
	})
}
