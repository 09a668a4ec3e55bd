package jsonerr

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
)

type period struct{ Month int }

type payroll struct {
	period
	Salaries map[string]int `json:"pay,omitempty"`
	ByID     map[int]int
	Periods  []*period
	Previous map[string]period
	Total    int `json:",string"`
	Rate     json.Number
	Extra    any
}

func TestRedact_OmitsKeysAndValues(t *testing.T) {
	for document, field := range map[string]string{
		`{"pay": {"secret": "secret"}}`:      "pay",
		`{"ByID": {"secret": 1}}`:            "ByID",
		`{"periods": [{"month": "secret"}]}`: "Periods.Month",
		`{"Extra": {"secret": 1e999}}`:       "Extra",
		`"secret"`:                           "",
	} {
		err := json.Unmarshal([]byte(document), new(payroll))
		if got := Redact(err, nil); strings.Contains(got.Error(), "secret") {
			t.Errorf("%s without a target: got %v", document, got)
		}
		got, ok := errors.AsType[*json.UnmarshalTypeError](Redact(err, reflect.TypeFor[payroll]()))
		if !ok || got.Field != field || strings.Contains(got.Error(), "secret") {
			t.Errorf("%s: got %v, want only the field %q", document, got, field)
		}
	}
}

// The Go version decides which of these errors are type mismatches.
func TestRedact_OmitsUnparsableText(t *testing.T) {
	for _, document := range []string{`{"Total": "secret"}`, `{"Rate": "secret"}`} {
		err := json.Unmarshal([]byte(document), new(payroll))
		if got := Redact(err, nil); got == nil || strings.Contains(got.Error(), "secret") {
			t.Errorf("%s: %v was redacted to %v", document, err, got)
		}
	}
}

func TestDeclaredPath_StopsAtData(t *testing.T) {
	for path, want := range map[string]string{
		"":                      "",
		"month":                 "Month",
		"PAY.secret":            "pay",
		"Periods.3.month":       "Periods.Month",
		"Previous.secret.Month": "Previous",
		"Previous.Month":        "Previous",
		"Extra.secret":          "Extra",
		"secret.Month":          "",
	} {
		if got := declaredPath(reflect.TypeFor[*payroll](), path); got != want {
			t.Errorf("declaredPath(%q) = %q, want %q", path, got, want)
		}
	}
}
