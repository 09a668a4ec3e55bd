package console

import (
	"encoding/json"
	"testing"
)

func TestWithApprover_PreventsImpersonation(t *testing.T) {
	for value, want := range map[string]string{
		`{"approved": true, "by": "bob"}`: `{"approved":true,"by":"ann"}`,
		`{"approved": false}`:             `{"approved":false,"by":"ann"}`,
		`{"Approved": true, "BY": "bob"}`: `{"Approved":true,"by":"ann"}`,
		`{"by": "bob", "note": "no"}`:     `{"by":"ann","note":"no"}`, // a rejection
		`{"approved": null, "by": "bob"}`: `{"approved":null,"by":"ann"}`,

		`{"approved": true, "account": 9007199254740993123}`: `{"account":9007199254740993123,"approved":true,"by":"ann"}`,

		// Other signals are unchanged.
		`{"amount": 7}`:            `{"amount": 7}`,
		`{"approved": ["a", "b"]}`: `{"approved": ["a", "b"]}`,
		`"go on"`:                  `"go on"`,
		`null`:                     `null`,
		``:                         ``,
	} {
		if got := string(withApprover(json.RawMessage(value), "ann")); got != want {
			t.Errorf("%s: got %s, want %s", value, got, want)
		}
		if got := string(withApprover(json.RawMessage(value), "")); got != value {
			t.Errorf("%s from an unnamed user: got %s, want it unchanged", value, got)
		}
	}
}
