package console_test

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// An alertBoard is a mock of Alertmanager or PagerDuty that tracks which alerts are open.
type alertBoard struct {
	mu   sync.Mutex
	open map[string]boardEntry // keyed by the receiver's identifier for the alert
}

type boardEntry struct {
	name string
	ends time.Time
}

func (b *alertBoard) option(format string) scheduler.Option {
	return console.WithWebhook(console.Webhook{URL: "https://board.invalid/?routing_key=k", Format: format, Source: "shop", Delay: time.Second, Transport: b})
}

func (b *alertBoard) RoundTrip(r *http.Request) (*http.Response, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open == nil {
		b.open = make(map[string]boardEntry)
	}
	name := func(labels map[string]string) string {
		return labels["alertname"] + " " + labels["task"] + labels["node"]
	}

	if r.URL.Path == "/api/v2/alerts" {
		var alerts []struct {
			Labels map[string]string
			EndsAt time.Time
		}
		err := json.NewDecoder(r.Body).Decode(&alerts)
		for _, a := range alerts {
			b.open[fmt.Sprint(a.Labels)] = boardEntry{name(a.Labels), a.EndsAt}
		}
		return &http.Response{StatusCode: http.StatusOK}, err
	}

	var event struct {
		Action  string `json:"event_action"`
		Key     string `json:"dedup_key"`
		Payload struct {
			Details map[string]string `json:"custom_details"`
		}
	}
	err := json.NewDecoder(r.Body).Decode(&event)
	if delete(b.open, event.Key); event.Action == "trigger" {
		b.open[event.Key] = boardEntry{name(event.Payload.Details), time.Now().AddDate(100, 0, 0)}
	}
	return &http.Response{StatusCode: http.StatusAccepted}, err
}

func (b *alertBoard) restart() {
	b.mu.Lock()
	defer b.mu.Unlock()
	clear(b.open)
}

// expect waits, and matches the sorted names of the open alerts against prefixes.
func (b *alertBoard) expect(t *testing.T, after time.Duration, want ...string) {
	t.Helper()
	time.Sleep(after)
	b.mu.Lock()
	defer b.mu.Unlock()
	var got []string
	for entry := range maps.Values(b.open) {
		if entry.ends.After(time.Now()) {
			got = append(got, entry.name)
		}
	}
	if slices.Sort(got); !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got open alerts %q, want %q", got, want)
	}
}

func TestLongWebhook_AlertmanagerKeepsAlertAcrossFailoverAndItsRestart(t *testing.T) {
	var board alertBoard
	apitest.RunSimCluster(t, func(string) []scheduler.Option {
		return []scheduler.Option{board.option("alertmanager"), scheduler.WithTasks("orphan")}
	}, func(w *apitest.SimCluster) {
		run := apitest.Enqueue(w.T, w.Nodes["a"], scheduler.NewTask[int, int]("orphan"), 1)
		board.expect(w.T, 50*time.Second, "no_worker orphan")

		old := w.Leader()
		w.Kill(old)
		board.restart()
		board.expect(w.T, time.Minute, "no_worker orphan", "node_unreachable")
		board.restart()
		board.expect(w.T, 70*time.Second, "no_worker orphan", "node_unreachable")

		apitest.NoError(w.T, w.NewNode(old, cluster.Config{Peers: w.Peers()}).Start(w.T.Context()))
		apitest.NoError(w.T, w.Nodes[old].Cancel(w.T.Context(), run.ID()))
		board.expect(w.T, time.Minute)
	})
}

// The members of an Alertmanager cluster notify once only if their alerts have equal labels.
func TestWebhook_MembersOfAlertmanagerClusterGetEqualLabels(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var board alertBoard
		second := console.Webhook{URL: "https://second.invalid", Format: "alertmanager", Source: "shop", Delay: time.Second, Transport: &board}
		s := apitest.Start(t, board.option("alertmanager"), console.WithWebhook(second), scheduler.WithTasks("orphan"))
		apitest.Enqueue(t, s, scheduler.NewTask[int, int]("orphan"), 1)
		board.expect(t, time.Minute, "no_worker orphan")
	})
}

func TestLongWebhook_RestartedNodeResolvesItsReadinessAlertOnceReady(t *testing.T) {
	for _, format := range []string{"alertmanager", "pagerduty"} {
		var board alertBoard
		apitest.RunSimCluster(t, func(string) []scheduler.Option { return []scheduler.Option{board.option(format)} }, func(w *apitest.SimCluster) {
			board.expect(w.T, 20*time.Second)
			w.Isolate("a")
			w.Isolate("b")
			board.expect(w.T, 50*time.Second, "node_not_ready a", "node_not_ready b", "node_not_ready c")

			w.Kill("a")
			board.expect(w.T, time.Minute, "node_not_ready a", "node_not_ready b", "node_not_ready c")
			w.Net.Heal()
			board.expect(w.T, time.Minute, "node_not_ready a", "node_unreachable")
			apitest.NoError(w.T, w.NewNode("a", cluster.Config{Peers: w.Peers()}).Start(w.T.Context()))
			board.expect(w.T, time.Minute)
		})
	}
}

// A refusingBot responds as DingTalk does to a wrong signature.
type refusingBot struct{}

func (refusingBot) RoundTrip(r *http.Request) (*http.Response, error) {
	body := fmt.Sprintf(`{"errcode":310000,"errmsg":"sign not match: %s"}`, r.URL)
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func TestWebhook_RefusalInBodyShowsInHealthWithoutSecrets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hook := console.Webhook{URL: "https://hook.invalid/?access_token=s3cret", Format: "dingtalk", SigningKey: "s3cret", Delay: time.Second, Transport: refusingBot{}}
		s := apitest.Start(t, console.WithWebhook(hook), scheduler.WithTasks("orphan"))
		apitest.Enqueue(t, s, scheduler.NewTask[int, int]("orphan"), 1)
		time.Sleep(time.Minute)

		got := strings.Join(s.Health(t.Context()).Reasons, "\n")
		if !strings.Contains(got, "webhook rejected the message with code 310000; check the signing key") || strings.Contains(got, "s3cret") {
			t.Errorf("got reasons %q, want the code without secrets", got)
		}
	})
}
