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
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// fetch returns the response of a console with the given configuration to a local GET.
func fetch[T any](t *testing.T, s *scheduler.Scheduler, c console.Config, path string) (out T) {
	t.Helper()
	r, w := httptest.NewRequest(http.MethodGet, "http://localhost/api/v1/"+path, nil), httptest.NewRecorder()
	r.RemoteAddr = "127.0.0.1:1"
	r.Header.Set("Authorization", "Bearer "+c.Token)
	console.New(s, c).ServeHTTP(w, r)
	if err := json.Unmarshal(w.Body.Bytes(), &out); err != nil || w.Code != http.StatusOK {
		t.Fatalf("GET %s: status %d, %v: %s", path, w.Code, err, w.Body)
	}
	return out
}

var withToken = console.Config{Token: "secret"}

func TestLongStatus_DescribesWholeClusterFromFollower(t *testing.T) {
	skew := make(map[string]scheduler.Option)
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		if skew[id] == nil {
			return nil
		}
		return []scheduler.Option{skew[id]}
	}, func(w *apitest.SimCluster) {
		leader, asked, wrong := w.Leader(), w.Followers()[0], w.Followers()[1]
		check := func(wantStatus map[string]string, wantAlerts ...string) console.Status {
			w.T.Helper()
			time.Sleep(15 * time.Second)
			status, got := fetch[console.Status](w.T, w.Nodes[asked], withToken, "status"), make(map[string]string)
			for _, n := range status.Nodes {
				got[n.ID] = n.Status
			}
			var alerts []string
			for _, a := range status.Alerts {
				alerts = append(alerts, strings.TrimSpace(fmt.Sprint(a.Values.Node, " ", a.Values.Problem, " ", a.Values.Subject)))
			}
			apitest.WantEqual(w.T, "status", got, wantStatus)
			apitest.WantLines(w.T, "alerts", alerts, wantAlerts...)
			return status
		}
		check(map[string]string{leader: "ok", asked: "ok", wrong: "ok"})

		w.Stop(wrong)
		check(map[string]string{leader: "ok", asked: "ok", wrong: "unreachable"}, leader+" node_unreachable "+wrong)

		skew[wrong] = apitest.WithClock(apitest.ClockAt(time.Now().Add(30 * 24 * time.Hour)))
		apitest.NoError(w.T, w.NewNode(wrong, cluster.Config{Peers: w.Peers()}).Start(w.T.Context()))
		for _, n := range check(map[string]string{leader: "ok", asked: "ok", wrong: "warning"}, leader+" clock_offset "+wrong).Nodes {
			if offset, _ := time.ParseDuration(n.ClockOffset); (offset > 719*time.Hour) != (n.ID == wrong) || (n.Contact == "") != n.Leader {
				w.T.Errorf("got %+v, want the leader's measurements", n)
			}
		}
		if needs := fetch[console.Overview](w.T, w.Nodes[asked], withToken, "overview").Needs; len(needs) != 1 {
			w.T.Errorf("got alerts %+v in a follower's overview, want the clock", needs)
		}

		w.Kill(leader)
		w.Kill(wrong)
		if !check(map[string]string{leader: "unreachable", asked: "not_ready", wrong: "unreachable"}, asked+" no_leader", asked+" not_ready").Partial {
			w.T.Error("the status without a quorum is not marked as partial")
		}
	})
}

func TestOverview_KeepsStartOfLongOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		task := scheduler.NewTask[int, scheduler.None]("charge")
		s := apitest.Start(t, scheduler.WithFunc(task, func(context.Context, int) error { return scheduler.Permanent(errors.New("certificate has expired")) }))
		apitest.Enqueue(t, s, task, 0) // an unrelated failure
		time.Sleep(time.Hour)

		start := time.Now()
		for range 100 {
			apitest.Enqueue(t, s, task, 1)
			time.Sleep(31 * time.Second)
		}
		needs := fetch[console.Overview](t, s, withToken, "overview").Needs
		if len(needs) != 1 || !needs[0].Since.Equal(start) || needs[0].Values.Failed != 29 {
			t.Errorf("got %+v, want 29 recent failures since %v", needs, start)
		}
	})
}

func TestNew_ReportsMissingCredentials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		if fetch[console.Meta](t, s, withToken, "meta").Unauthenticated || len(s.Health(t.Context()).Problems) > 0 {
			t.Errorf("a console with a token is reported: %+v", s.Health(t.Context()))
		}

		if !fetch[console.Meta](t, s, console.Config{}, "meta").Unauthenticated {
			t.Error("meta does not ask for the banner")
		}
		if needs := fetch[console.Overview](t, s, console.Config{}, "overview").Needs; len(needs) > 0 {
			t.Errorf("the overview repeats the banner: %+v", needs)
		}
		if h := s.Health(t.Context()); !h.OK || len(h.Problems) != 1 || h.Problems[0].Kind != "console_unauthenticated" {
			t.Errorf("got %+v, want OK with one warning", h)
		}
	})
}
