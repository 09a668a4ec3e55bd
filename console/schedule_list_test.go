package console_test

import (
	"context"
	"encoding/json"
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

// addSchedules creates n schedules for a tenant, with IDs such as "acme-0".
func (w *fixture) addSchedules(tenant string, n int) {
	w.Helper()
	for i := range n {
		apitest.NoError(w.T, w.s.Schedule(w.Context(), fmt.Sprint(tenant, "-", i), scheduler.Cron("@yearly"), greet.With("", scheduler.ForTenant(tenant))))
	}
}

// wantSchedules compares a page's IDs, followed by ">" and its cursor if it has one.
func (w *fixture) wantSchedules(query, want string) {
	w.Helper()
	var page console.Schedules
	w.mustDo(&page, "GET schedules?"+query, "")
	var got []string
	for _, s := range page.Schedules {
		got = append(got, s.ID)
	}
	if page.Next != "" {
		got = append(got, ">"+page.Next)
	}
	apitest.WantEqual(w.T, query, strings.Join(got, " "), want)
}

func TestScheduleList_FiltersAndPages(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.addSchedules("acme", 3)
		w.addSchedules("zeta", 1)
		w.mustDo(nil, "POST schedules/acme-1/pause", "")
		apitest.NoError(t, w.s.Schedule(w.Context(), "dues", scheduler.Cron("1 0 * * *"), pay.With(charge{Order: 1})))
		time.Sleep(3 * time.Minute)

		w.wantSchedules("limit=2", "acme-0 acme-1 >acme-1")
		w.wantSchedules("limit=3&after=acme-1", "acme-2 dues zeta-0")
		w.wantSchedules("tenant=zeta,acme&paused=false", "acme-0 acme-2 zeta-0")
		for _, query := range []string{"failing=true", "queue=billing", "task=billing.charge", "prefix=d", "text=CHARGE"} {
			w.wantSchedules(query, "dues")
		}
		w.wantProblem(400, "GET schedules?paused=maybe", "")
		w.wantProblem(400, "GET schedules?failing=false", "")
		w.wantProblem(400, "GET schedules/bulk/preview?action=pause&failing=false", "")

		var all, scoped console.Schedules
		w.mustDo(&all, "GET schedules?limit=1", "")
		w.h = console.New(w.s, console.Config{Scope: acmeScope})
		w.mustDo(&scoped, "GET schedules?limit=1", "")
		apitest.WantEqual(t, "totals", []int{all.Total, scoped.Total}, []int{5, 0})
		w.wantSchedules("limit=3", "acme-0 acme-1 acme-2")
		w.wantSchedules("tenant=zeta", "")
	})
}

type observedResponse struct {
	*httptest.ResponseRecorder
	onWrite func()
}

func (r observedResponse) Write(p []byte) (int, error) {
	r.onWrite()
	return r.ResponseRecorder.Write(p)
}

func TestLongScheduleList_StreamsWithoutLimit(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.addSchedules("acme", 1001)
		slow := observedResponse{httptest.NewRecorder(), func() { time.Sleep(100 * time.Millisecond) }} // outlasts the request timeout
		w.h.ServeHTTP(slow, request(w.Context(), "GET schedules", ""))
		var all console.Schedules
		if err := json.Unmarshal(slow.Body.Bytes(), &all); err != nil || len(all.Schedules) != 1001 || all.Next != "" {
			t.Errorf("got %d schedules, cursor %q and %v, want all 1001", len(all.Schedules), all.Next, err)
		}

		ctx, cancel := context.WithCancel(w.Context())
		canceled := observedResponse{httptest.NewRecorder(), cancel}
		defer func() {
			if err, _ := recover().(error); !errors.Is(err, http.ErrAbortHandler) {
				t.Errorf("got panic %v, want ErrAbortHandler", err)
			}
			if n := strings.Count(canceled.Body.String(), `"says"`); n > 500 || json.Valid(canceled.Body.Bytes()) {
				t.Errorf("got %d schedules, want an unterminated document with at most a page", n)
			}
		}()
		w.h.ServeHTTP(canceled, request(ctx, "GET schedules", ""))
	})
}

func TestWorkflows_LimitsSchedules(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for _, id := range []string{"a", "b"} {
			w.mustDo(nil, "POST schedules", `{"id": "`+id+`", "cron": "@yearly", "steps": [{"name": "hello", "task": "greet", "input": "Ada"}]}`)
			w.mustDo(nil, "POST schedules/"+id+"/run", "")
		}
		time.Sleep(time.Second)
		for query, want := range map[string]int{"": 2, "max_schedules=1": 1, "max_schedules=2": 2} {
			var got console.Workflows
			w.mustDo(&got, "GET workflows?"+query, "")
			if len(got.Workflows) != want || got.Truncated != (want == 1) {
				t.Errorf("%q: got %+v, want %d workflows", query, got, want)
			}
		}
	})
}
