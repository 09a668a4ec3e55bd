package console_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestRuns_PaginationMatchesFullScan(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		rnd := rand.New(rand.NewPCG(1, 2))
		for i := range 120 {
			opts := []scheduler.RunOption{scheduler.ForTenant([]string{"acme", "lotus"}[rnd.IntN(2)])}
			if rnd.IntN(3) == 0 {
				opts = append(opts, scheduler.In(time.Hour))
			}
			apitest.Enqueue(w.T, w.s, pay, charge{Order: i}, opts...)
			time.Sleep(time.Duration(rnd.IntN(500)) * time.Millisecond)
		}
		time.Sleep(10 * time.Minute)

		for _, filter := range []string{"", "tenant=acme", "state=failed", "state=succeeded,scheduled&tenant=lotus", "text=certificate", "text=%22order%22%3A7"} {
			var want []scheduler.RunID
			for _, r := range apitest.Collect(w.T, w.s.Runs(w.Context(), scheduler.RunFilter{})) {
				if matches(&r, filter) {
					want = append(want, r.ID)
				}
			}
			if got := w.listAllPages(filter); !slices.Equal(got, want) || len(want) == 0 {
				t.Errorf("%q: got %d runs, want these %d", filter, len(got), len(want))
			}
		}
	})
}

func TestRuns_FiltersByKeys(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		first := apitest.Enqueue(w.T, w.s, pay, charge{Order: 1}, scheduler.Key("shop"), scheduler.Unique("invoice")).ID()
		time.Sleep(time.Second)
		second := apitest.Enqueue(w.T, w.s, pay, charge{Order: 2}, scheduler.Key("shop")).ID()
		apitest.Enqueue(w.T, w.s, pay, charge{Order: 3})
		time.Sleep(5 * time.Second)

		for filter, want := range map[string][]scheduler.RunID{"key=shop": {second, first}, "unique_key=invoice": {first}, "key=invoice": nil} {
			if got := w.listAllPages(filter); !slices.Equal(got, want) {
				t.Errorf("%q: got %v, want %v", filter, got, want)
			}
		}
	})
}

func TestSearch_MatchesDisplayedErrors(t *testing.T) {
	fail := scheduler.NewJob[int]("fail", scheduler.TotalTimeout(time.Second))
	withConsole(t, console.Config{}, func(w *fixture) {
		apitest.Enqueue(w.T, w.s, fail, 0)
		time.Sleep(time.Minute)

		for text, want := range map[string]int{
			"total timeout exceeded: login failed": 1, // as displayed
			"all its attempts and steps is over":   1, // as the API returns it
			"exceeded: login failed: password=h":   0,
		} {
			var page console.RunPage
			if w.mustDo(&page, "GET runs?text="+url.QueryEscape(text), ""); len(page.Runs) != want {
				t.Errorf("%s: got %d runs, want %d", text, len(page.Runs), want)
			}
		}
	}, scheduler.WithFunc(fail, func(context.Context, int) error { return errors.New("login failed: password=hunter2") }))
}

// matches is a reference implementation of the filter.
func matches(r *scheduler.Run, filter string) bool {
	q, _ := url.ParseQuery(filter)
	text := q.Get("text")
	return (!q.Has("tenant") || q.Get("tenant") == r.Tenant) &&
		(!q.Has("state") || slices.Contains(strings.Split(q.Get("state"), ","), r.State.String())) &&
		strings.Contains(string(r.Input)+string(r.Result)+r.Error, text)
}

// listAllPages reads every page, enqueuing a run between pages.
func (w *fixture) listAllPages(filter string) (ids []scheduler.RunID) {
	w.Helper()
	after := ""
	for {
		var page console.RunPage
		w.mustDo(&page, "GET runs?limit=7&"+filter+after, "")
		for _, r := range page.Runs {
			ids = append(ids, r.ID)
		}
		if page.Next == "" {
			return ids
		}
		after = "&after=" + page.Next
		apitest.Enqueue(w.T, w.s, greet, "new", scheduler.ForTenant("new"))
	}
}

func TestRuns_RejectInvalidFilter(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for _, filter := range []string{"sate=failed", "state=broken", "limit=-1", "from=yesterday", "took=long", "took=0s", "parent=x", "after=x.y"} {
			w.wantProblem(http.StatusBadRequest, "GET runs?"+filter, "")
		}
	})
}

func TestEnqueue_AppliesTaskDefaults(t *testing.T) {
	mail := scheduler.NewJob[string]("mail", scheduler.InQueue("mail"), scheduler.ForTenant("acme"))
	withConsole(t, console.Config{}, func(w *fixture) {
		var one console.Run
		w.mustDo(&one, "POST runs", `{"task": "mail", "input": "Mei", "priority": "high"}`)
		if one.Queue != "mail" || one.Tenant != "acme" || one.Priority != scheduler.High {
			t.Errorf("got %+v", one.Run)
		}
		var many console.Runs
		w.mustDo(&many, "POST runs/many", `{"runs": [{"task": "mail", "input": "Mei", "queue": "other"}]}`)
		if len(many.Runs) != 1 || many.Runs[0].Queue != "other" || many.Runs[0].Tenant != "acme" {
			t.Errorf("got %+v", many.Runs)
		}
	}, scheduler.WithFunc(mail, func(context.Context, string) error { return nil }))
}

func TestEnqueue_IsIdempotentAndValidates(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		key := "Idempotency-Key: " + scheduler.NewRunID().String()
		var first, second console.Run
		if res := w.mustDo(&first, "POST runs", `{"name": "greet", "payload": "Mei"}`, key); res.StatusCode != http.StatusCreated ||
			res.Header.Get("Location") != "/api/v1/runs/"+first.ID.String() {
			t.Errorf("got %s at %q", res.Status, res.Header.Get("Location"))
		}
		if res := w.mustDo(&second, "POST runs", `{"task": "greet", "input": "Mei"}`, key); res.StatusCode != http.StatusOK || second.ID != first.ID {
			t.Errorf("again: got %s with run %v, want 200 with %v", res.Status, second.ID, first.ID)
		}
		w.wantProblem(http.StatusUnprocessableEntity, "POST runs", `{"task": "greet", "input": "Lars"}`, key) // another input under the same key

		for body, want := range map[string]int{
			`{"task": "nobody"}`:                                                 http.StatusUnprocessableEntity,
			`{"task": "greet", "colour": "red"}`:                                 http.StatusBadRequest,
			`{"task": "greet", "timeout": "soon"}`:                               http.StatusBadRequest,
			`{"task": "greet", "name": "greet"}`:                                 http.StatusBadRequest,
			`{"task": "greet", "input": "` + strings.Repeat("x", 300<<10) + `"}`: http.StatusRequestEntityTooLarge,
		} {
			w.wantProblem(want, "POST runs", body)
		}
		w.mustDo(nil, "POST runs", `{"task": "greet", "unique": "k", "in": "1h"}`)
		if p := w.problem("POST runs", `{"task": "greet", "unique": "k"}`); p.Status != http.StatusConflict || p.Holder == nil {
			t.Errorf("unique conflict: got %+v, want 409 with the holder", p)
		}
	})
}

func TestRunSchedule_IsIdempotent(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		key := "Idempotency-Key: " + scheduler.NewRunID().String()
		var first, second console.Run
		w.mustDo(&first, "POST schedules/daily/run", "{}", key)
		time.Sleep(time.Minute) // let it finish
		if res := w.mustDo(&second, "POST schedules/daily/run", "{}", key); res.StatusCode != http.StatusOK || second.ID != first.ID {
			t.Errorf("again: got %s with run %v, want 200 with %v", res.Status, second.ID, first.ID)
		}
		w.mustDo(nil, "POST schedules", `{"id": "other", "name": "greet", "payload": "Mei", "every": "24h"}`)
		w.wantProblem(http.StatusUnprocessableEntity, "POST schedules/other/run", "{}", key) // another schedule under the same key
	}, daily)
}

func TestRuns_MatchIDSuffix(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		id := w.greet("Mei").String()
		w.greet("Lars")
		for _, text := range []string{id, id[len(id)-8:], strings.ToUpper(id[len(id)-6:])} {
			var page console.RunPage
			if w.mustDo(&page, "GET runs?id="+text, ""); len(page.Runs) != 1 || page.Runs[0].ID.String() != id {
				t.Errorf("%s: got %d runs, want %s", text, len(page.Runs), id)
			}
		}
		for _, text := range []string{"abcde", "mei-and-lars"} {
			w.wantProblem(http.StatusBadRequest, "GET runs?id="+text, "")
		}
	})
}

func TestCreateSchedule_RunsAndRecordsAuthor(t *testing.T) {
	withConsole(t, console.Config{User: func(*http.Request) string { return "ann" }}, func(w *fixture) {
		body := `{"id": "digest", "cron": "0 9 * * MON-FRI", "zone": "Asia/Shanghai", "name": "greet", "payload": "Mei", "timeout": "30s", "note": "a start"}`
		var s console.Schedule
		if res := w.mustDo(&s, "POST schedules", body); res.StatusCode != http.StatusCreated || s.Says.English != "at 09:00 on weekdays (Asia/Shanghai)" {
			t.Errorf("got %s, %q", res.Status, s.Says.English)
		}
		w.mustDo(&s, "POST schedules", `{"name": "greet", "payload": "Lars", "every": "1h"}`)
		time.Sleep(time.Hour + time.Second)
		if w.mustDo(&s, "GET schedules/greet", ""); len(s.Last) != 1 || s.Last[0].State != "succeeded" {
			t.Errorf("after an hour: got %+v, want one run that has succeeded", s.Last)
		}

		var all console.Versions
		if w.mustDo(&all, "GET schedules/digest/versions", ""); all.Versions[0].Author != "ann" || all.Versions[0].Note != "a start" {
			t.Errorf("got %+v, want ann and her note", all.Versions)
		}
		for _, body := range []string{`{"id": "new", "name": "greet"}`, `{"name": "greet", "cron": "0 25 * * *"}`, `{"name": "greet", "cron": "0 9 * * *", "in": "5s"}`} {
			w.wantProblem(http.StatusBadRequest, "POST schedules", body)
		}
	})
}

func TestAudit_PaginatesByAuthor(t *testing.T) {
	withConsole(t, console.Config{User: func(*http.Request) string { return "ann" }}, func(w *fixture) {
		w.mustDo(nil, "POST queues/billing/pause", "")
		w.mustDo(nil, "POST schedules/daily/pause", "")
		var first, second console.Audit
		w.mustDo(&first, "GET audit?author=ann&limit=1", "")
		w.mustDo(&second, fmt.Sprintf("GET audit?author=ann&limit=1&before=%d", first.Next), "")
		if len(first.Changes) != 1 || first.Changes[0].Target != "daily" || len(second.Changes) != 1 || second.Changes[0].Target != "billing" {
			t.Errorf("got %+v, then %+v; want daily, then billing", first, second)
		}
	}, daily)
}

func TestResponses_HonorIfNoneMatch(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.greet("Mei")
		res := w.mustDo(nil, "GET runs", "")
		if again := w.do("GET runs", "", "If-None-Match: "+res.Header.Get("ETag")); again.StatusCode != http.StatusNotModified {
			t.Errorf("the same list again: got %s, want 304", again.Status)
		}
		w.greet("Lars")
		if again := w.do("GET runs", "", "If-None-Match: "+res.Header.Get("ETag")); again.StatusCode != http.StatusOK {
			t.Errorf("a longer list: got %s, want 200", again.Status)
		}
	})
}

func TestDeleteSchedule_HonorsIfMatch(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		tag := w.mustDo(nil, "GET schedules/daily", "").Header.Get("ETag")
		if err := w.s.Schedule(w.Context(), "daily", scheduler.Cron("0 10 * * *"), greet.With("all")); err != nil {
			t.Fatal(err)
		}
		if p := w.problem("DELETE schedules/daily", "", "If-Match: "+tag); p.Status != http.StatusPreconditionFailed || p.Version != 2 || len(p.Changes) == 0 || !strings.Contains(fmt.Sprint(p.Changes), "0 10 * * *") {
			t.Errorf("stale delete: got %+v, want 412 with version 2 and its changes", p)
		}
		w.mustDo(nil, "DELETE schedules/daily", "", `If-Match: "2"`)
	}, daily)
}

// withStalledSearch sends request, a search for the run's input, and calls test once the
// search has reached the run. It stays there for stall.
func withStalledSearch(t *testing.T, request string, stall time.Duration, test func(*fixture, console.Run)) {
	t.Helper()
	var stalled atomic.Bool
	mask := func(string, string) bool {
		if stalled.CompareAndSwap(true, false) {
			time.Sleep(stall)
		}
		return false
	}
	withConsole(t, console.Config{Mask: mask}, func(w *fixture) {
		var run console.Run
		w.mustDo(&run, "POST runs", `{"task": "greet", "in": "1h", "input": {"name": "lighthouse"}}`)

		stalled.Store(true)
		var searching sync.WaitGroup
		defer searching.Wait()
		searching.Go(func() { w.do(request, "") })
		synctest.Wait()
		apitest.WantEqual(w.T, "the search has yet to read the run", stalled.Load(), false)

		test(w, run)
	})
}

func TestSearch_PageDoesNotWaitForCount(t *testing.T) {
	withStalledSearch(t, "GET runs/tally?text=lighthouse&by=state", time.Minute, func(w *fixture, run console.Run) {
		for _, query := range []string{"text=lighthouse", "id=" + run.ID.String()[28:]} {
			var page console.RunPage
			w.mustDo(&page, "GET runs?"+query, "")
			apitest.WantEqual(w.T, query, len(page.Runs), 1)
		}
	})
}

func TestSearch_PagesTakeTurns(t *testing.T) {
	withStalledSearch(t, "GET runs?text=lighthouse", time.Second, func(w *fixture, _ console.Run) {
		started := time.Now()
		var page console.RunPage
		w.mustDo(&page, "GET runs?text=lighthouse", "")
		apitest.WantEqual(w.T, "wait", time.Since(started), time.Second)
		apitest.WantEqual(w.T, "runs", len(page.Runs), 1)
	})
}

// A health report visits every tenant and describes every problem.
func TestRequests_BuildNoHealthReport(t *testing.T) {
	withConsole(t, console.Config{AllowBackup: true}, func(w *fixture) {
		synctest.Wait()
		var reports atomic.Int32
		apitest.Root.Node(w.s).AddHealthCheck(func() []health.Problem {
			reports.Add(1)
			return nil
		})

		var run console.Run
		w.mustDo(&run, "POST runs", `{"task": "greet", "in": "1h"}`, "Escapement-Index: 1")
		synctest.Wait()
		index := w.mustDo(nil, "GET runs/"+run.ID.String(), "").Header.Get("Escapement-Index")
		w.mustDo(nil, "GET meta", "")
		w.mustDo(nil, "GET backup", "")
		apitest.NoError(w.T, apitest.Root.Node(w.s).Readiness())
		apitest.WantEqual(w.T, "health reports", reports.Load(), 0)
		apitest.WantEqual(w.T, "index", index, fmt.Sprint(w.s.Health(w.Context()).Applied))
	}, scheduler.WithDataDir(t.TempDir()))
}

func TestRequests_WaitForClientIndex(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		index := w.mustDo(nil, "GET meta", "").Header.Get("Escapement-Index")
		started := time.Now()
		w.mustDo(nil, "GET meta", "", "Escapement-Index: "+index)
		if waited := time.Since(started); waited != 0 {
			t.Errorf("applied index: waited %v, want 0", waited)
		}
		w.mustDo(nil, "GET meta", "", "Escapement-Index: 999999")
		if diff := cmp.Diff(2*time.Second, time.Since(started)); diff != "" {
			t.Errorf("wait for a future index (-want +got):\n%s", diff)
		}
	})
}

// No query string may cause a panic or a 500.
func FuzzRuns(f *testing.F) {
	for _, seed := range []string{"state=failed,retrying&took=10s..", "meta.order=7&from=2000-01-01T00:00:00Z", "after=00dc6acf-b7b8-7000-8000-000000000003.22a748d3"} {
		f.Add(seed)
	}
	s, err := scheduler.New()
	if err != nil {
		f.Fatal(err)
	}
	h := console.New(s, console.Config{})
	f.Fuzz(func(t *testing.T, query string) {
		r := request(t.Context(), "GET runs", "")
		r.URL.RawQuery = query
		w := &fixture{T: t, s: s, h: h}
		if res := w.send(r); res.StatusCode != http.StatusBadRequest && res.StatusCode != http.StatusServiceUnavailable && res.StatusCode != http.StatusOK {
			t.Errorf("%q: got %s", query, res.Status)
		}
	})
}

func TestRun_NullInputHasNoSummary(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		var run console.Run
		if w.mustDo(&run, "POST runs", `{"task": "greet"}`); run.Gist != "" {
			w.Errorf("gist = %q, want none", run.Gist)
		}
	})
}

func TestTally_SortsAfterSplittingRetryingRuns(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		// Four runs are in the Scheduled state, but one of them is retrying.
		w.mustDo(nil, "POST runs", `{"task": "billing.charge", "input": {"order": 1}}`)
		for range 3 {
			apitest.Enqueue(w.T, w.s, greet, "later", scheduler.In(time.Hour))
		}
		for range 2 {
			w.mustDo(nil, "POST runs", `{"task": "greet", "input": "now"}`)
		}
		time.Sleep(time.Second)

		for _, query := range []string{"by=state", "by=minute,state"} {
			var tally console.Tally
			w.mustDo(&tally, "GET runs/tally?"+query, "")
			var got []string
			for _, c := range tally.Counts {
				got = append(got, fmt.Sprint(c.N, " ", c.State))
			}
			if want := []string{"3 scheduled", "2 succeeded", "1 retrying"}; !slices.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", query, got, want)
			}
		}
	})
}
