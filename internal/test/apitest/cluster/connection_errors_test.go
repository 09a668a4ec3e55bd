package cluster_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestHealth_NamesConnectionErrors(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return nil }, func(w *apitest.SimCluster) {
		t, leader, other, lost := w.T, w.Leader(), w.Followers()[0], w.Followers()[1]
		errorOf := func(id string) string { return id + " at " + id + ":1: " }
		w.Isolate(lost)
		time.Sleep(40 * time.Second)

		for id, kind := range map[string]string{leader: "node_unreachable", other: "connection_failing"} {
			h, reasons := w.Nodes[id].Health(t.Context()), make(map[string]string)
			for _, p := range h.Problems {
				reasons[p.Kind] = p.Reason
			}
			if !h.OK || !strings.Contains(reasons[kind], errorOf(lost)) {
				t.Errorf("node %s: got %+v, want OK and %s with the error of %s", id, h, kind, lost)
			}
		}
		probe := httptest.NewRecorder()
		w.Nodes[lost].ReadinessHandler().ServeHTTP(probe, httptest.NewRequest(http.MethodGet, "/", nil))
		for _, id := range []string{leader, other} {
			if !strings.Contains(probe.Body.String(), errorOf(id)) {
				t.Errorf("readiness: got %q, want the error of %s", probe.Body, id)
			}
		}

		w.Net.Heal()
		time.Sleep(15 * time.Second)
		for id, s := range w.Nodes {
			if got := s.Health(t.Context()).Problems; len(got) > 0 {
				t.Errorf("node %s still reports %+v", id, got)
			}
		}
	})
}
