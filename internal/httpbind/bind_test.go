package httpbind_test

import (
	"encoding/json"
	"errors"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/httpbind"
)

type input struct {
	State []string          `query:"state"`
	Limit int               `query:"limit"`
	Meta  map[string]string `query:"meta."`
	Body  item              `body:""`
}

type item struct {
	Task   string
	At     *time.Time        `json:"at"`
	Input  json.RawMessage   `json:"input"`
	Labels map[string]string `json:"labels"`
	Items  []item            `json:"items"`
}

func TestRequest_AcceptsUnambiguousInput(t *testing.T) {
	for _, tc := range []struct {
		method, query, body string
		want                input
	}{
		{"GET", "state=&limit=", "", input{}},
		{"GET", "_=1&t=2&noCache&0.75&limit=3", "{}", input{Limit: 3}},
		{"POST", "&state=a,b&state=c&limit=2&limit=2&", "null", input{State: []string{"a", "b", "c"}, Limit: 2}},
		{"POST", "meta.rate=50%25", " \n", input{Meta: map[string]string{"rate": "50%"}}},
		{"POST", "", "\uFEFF" + `{"TASK": "\ud83d\ude00 \\ud800", "at": null}`, input{Body: item{Task: `😀 \ud800`}}},
		{"POST", "", `{"labels": {"a": "1", "A": "2"}}`, input{Body: item{Labels: map[string]string{"a": "1", "A": "2"}}}},
		{"POST", "", `{"input": [{"a": 1e999, "A": 2}]}`, input{Body: item{Input: []byte(`[{"a": 1e999, "A": 2}]`)}}},
	} {
		var got input
		err := httpbind.Request(httptest.NewRequest(tc.method, "/?"+tc.query, strings.NewReader(tc.body)), &got)
		if diff := cmp.Diff(tc.want, got); err != nil || diff != "" {
			t.Errorf("%s ?%s %s: error %v (-want +got):\n%s", tc.method, tc.query, tc.body, err, diff)
		}
	}
}

func TestRequest_LocatesInvalidField(t *testing.T) {
	for body, want := range map[string]string{
		`{"task": "a", "TASK": "b"}`:            "TASK",
		`{"task": "a", "ta\u017fk": "b"}`:       "taſk",
		`{"task": "\ud800"}`:                    "task",
		`{"task": {}}`:                          "task",
		`{"task": 5}`:                           "task",
		`{"labels": []}`:                        "labels",
		`{"labels": {"a": "1", "\u0061": "2"}}`: "labels.a",
		`{"input": [{"a": 1, "a": 2}]}`:         "input[0].a",
		`{"items": [{}, {"at": "2030-01-02"}]}`: "items[1].at",
		`{"items": [{"typo": null}]}`:           "items[0].typo",
	} {
		err := httpbind.Request(httptest.NewRequest("POST", "/", strings.NewReader(body)), new(input))
		if e, ok := errors.AsType[*httpbind.FieldError](err); !ok || e.Field != want {
			t.Errorf("%s: got %v, want an error in %s", body, err, want)
		}
	}
}

func TestRequest_RejectsOtherUnknownParameters(t *testing.T) {
	for _, call := range []string{"POST /?_=1", "POST /?t=mail", "GET /?tsk=mail", "GET /?_state=failed"} {
		method, target, _ := strings.Cut(call, " ")
		if err := httpbind.Request(httptest.NewRequest(method, target, nil), new(input)); err == nil {
			t.Errorf("%s: got no error", call)
		}
	}
}

func TestRequest_AcceptsTimesOfScheduleFiles(t *testing.T) {
	var in struct {
		From time.Time   `query:"from"`
		Body []time.Time `body:""`
	}
	r := httptest.NewRequest("POST", "/?from=2031-07-08%2008:00+02", strings.NewReader(`["2031-07-08 08:00+02" , "2031-07-08 06:00:00 UTC"]`))
	if err := httpbind.Request(r, &in); err != nil || len(in.Body) != 2 {
		t.Fatalf("got %v, %v", in, err)
	}
	for _, got := range append(in.Body, in.From) {
		if want := time.Date(2031, 7, 8, 6, 0, 0, 0, time.UTC); !got.Equal(want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
