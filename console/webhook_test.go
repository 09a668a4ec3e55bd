package console_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/records"
)

// A webhookReceiver is an in-memory transport that records one line per message.
type webhookReceiver struct {
	apitest.LineRecorder
	forbidden string // alerts whose proof contains this get status 403
}

func (w *webhookReceiver) RoundTrip(r *http.Request) (*http.Response, error) {
	var body struct {
		console.Notification
		Text string
	}
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		return nil, err
	}
	if w.forbidden != "" && strings.Contains(body.Alert.Proof, w.forbidden) {
		return &http.Response{StatusCode: http.StatusForbidden}, nil
	}
	if body.Text != "" {
		w.Add("%s", body.Text)
	} else {
		w.Add("%s %s: %s", body.Status, body.Alert.Title, body.Alert.Text)
	}
	return &http.Response{StatusCode: http.StatusOK}, nil
}

func (w *webhookReceiver) option(hook console.Webhook) scheduler.Option {
	hook.URL, hook.Transport, hook.Delay = "https://hook.invalid/", w, time.Second
	return console.WithWebhook(hook)
}

// expect waits for pending messages and matches them, sorted, against substrings.
func (w *webhookReceiver) expect(t *testing.T, want ...string) {
	t.Helper()
	time.Sleep(50 * time.Second)
	if got := slices.Sorted(slices.Values(w.Take())); !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("got messages %q, want %q", got, want)
	}
}

func TestLongWebhook_SendsOnceAcrossLeaderChanges(t *testing.T) {
	var hook webhookReceiver
	apitest.RunSimCluster(t, func(string) []scheduler.Option {
		return []scheduler.Option{hook.option(console.Webhook{}), scheduler.WithTasks("orphan")}
	}, func(w *apitest.SimCluster) {
		run := apitest.Enqueue(w.T, w.Nodes["a"], scheduler.NewTask[int, int]("orphan"), 1)
		hook.expect(w.T, "firing No worker for orphan")

		old := w.Leader()
		w.Kill(old)
		hook.expect(w.T, `node "`+old+`" has been unreachable`)

		if err := w.NewNode(old, cluster.Config{Peers: w.Peers()}).Start(w.T.Context()); err != nil {
			w.T.Fatal(err)
		}
		if err := w.Nodes[old].Cancel(w.T.Context(), run.ID()); err != nil {
			w.T.Fatal(err)
		}
		hook.expect(w.T, "resolved No worker for orphan", "resolved Node")
	})
}

func TestWebhook_NamesLabelThatNoWorkerHas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		task := scheduler.NewTask[int, scheduler.None]("render")
		s := apitest.Start(t, hook.option(console.Webhook{}), scheduler.WithFunc(task, func(context.Context, int) error { return nil }))
		apitest.Enqueue(t, s, task, 1, scheduler.Requires("gpu"))
		hook.expect(t, "gpu")
	})
}

func TestLongWebhook_ReportsLostQuorum(t *testing.T) {
	var hook webhookReceiver
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return []scheduler.Option{hook.option(console.Webhook{})} }, func(w *apitest.SimCluster) {
		w.Isolate("a")
		w.Isolate("b")
		hook.expect(w.T, "firing Node a is not ready: no leader", "firing Node b", "firing Node c")
		w.Net.Heal()
		hook.expect(w.T, "resolved Node a", "resolved Node b", "resolved Node c")
	})
}

func TestLongWebhook_ReportsFollowerBackupFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		backups := t.TempDir()
		onlyBackups := func(n console.Need) bool { return strings.Contains(n.Text, "backup failed") }
		c := apitest.StartDiskCluster(t, func(id string) []scheduler.Option {
			return []scheduler.Option{hook.option(console.Webhook{Filter: onlyBackups}), scheduler.WithBackups(filepath.Join(backups, id), time.Minute, 2)}
		})
		hook.expect(t)

		follower := map[string]string{"a": "b", "b": "c", "c": "a"}[c.Leader()]
		dir := filepath.Join(backups, follower)
		if err := errors.Join(os.Rename(dir, dir+".old"), os.WriteFile(dir, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		hook.expect(t, "firing Node "+follower)

		c.Stop(follower)
		hook.expect(t) // stopping the node does not resolve its problem
	})
}

func TestWebhook_GroupsFailuresAndEscapesForSlack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		task := scheduler.NewTask[int, scheduler.None]("charge")
		s := apitest.Start(t, hook.option(console.Webhook{Slack: true, Source: "shop"}),
			scheduler.WithFunc(task, func(context.Context, int) error { return scheduler.Permanent(errors.New("<!channel> & co")) }))
		for i := range 30 {
			apitest.Enqueue(t, s, task, i)
		}
		hook.expect(t, "\n&lt;!channel&gt; &amp; co")
		time.Sleep(16 * time.Minute)
		apitest.NoError(t, apitest.ErrOf(s.DeleteMany(t.Context(), scheduler.RunFilter{Tasks: []string{"charge"}})))
		hook.expect(t, "[RESOLVED] shop: charge")
	})
}

func TestLongWebhook_ForbiddenAlertBlocksNoOtherAndShowsInHealth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hook := webhookReceiver{forbidden: "SELECT"}
		task := scheduler.NewTask[int, scheduler.None]("charge")
		s := apitest.Start(t, hook.option(console.Webhook{}), scheduler.WithTasks("orphan"),
			scheduler.WithFunc(task, func(context.Context, int) error { return scheduler.Permanent(errors.New("SELECT 1")) }))
		for i := range 30 {
			apitest.Enqueue(t, s, task, i)
		}
		apitest.Enqueue(t, s, scheduler.NewTask[int, int]("orphan"), 1)
		failing := func() bool {
			return slices.ContainsFunc(s.Health(t.Context()).Problems, func(p scheduler.HealthProblem) bool { return p.Kind == "webhook_failing" })
		}

		time.Sleep(time.Minute)
		hook.expect(t, "No worker for orphan", `"charge keeps failing with the same error" cannot be delivered to a webhook: webhook rejected the message with HTTP 403`)
		if !failing() {
			t.Error("Health does not report the failed delivery")
		}
		apitest.NoError(t, apitest.ErrOf(s.DeleteMany(t.Context(), scheduler.RunFilter{Tasks: []string{"charge"}})))
		time.Sleep(80 * time.Minute)
		if hook.expect(t, "resolved Node"); failing() {
			t.Error("Health still reports the failed delivery after it expired")
		}
	})
}

func TestWebhook_KeepsAlertOfEarlierReleaseOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		s := apitest.Start(t, hook.option(console.Webhook{}))
		remove := apitest.Root.Node(s).AddHealthCheck(func() []health.Problem { return []health.Problem{health.BackupFailed.New("", "disk full")} })

		// The record as the last release without kinds stored it.
		space := fmt.Sprintf("console.webhook.%.8x", sha256.Sum256([]byte("https://hook.invalid/")))
		key := fmt.Sprintf("health.%.12x", sha256.Sum256([]byte("the last backup failed")))
		stored := json.RawMessage(`{"id":"X","opened":"2000-01-01T00:00:00Z","announced":true,
			"problem":{"kind":"health","level":"warn","title":"Node a reports a problem","text":"the last backup failed: old","values":{"node":"a"}}}`)
		apitest.NoError(t, apitest.ErrOf(records.Open[json.RawMessage](s, space).Put(t.Context(), key, stored, 0)))

		hook.expect(t)
		remove()
		hook.expect(t, "resolved Node a reports a problem: the last backup failed: old")
	})
}

func TestWithWebhook_RejectsInvalidConfig(t *testing.T) {
	for _, hook := range []console.Webhook{
		{},
		{URL: "hook.invalid/s3cret"},
		{URL: "https://hook.invalid/s3cret\n"},
		{URL: "https://hook.invalid", Delay: -1},
		{URL: "https://hook.invalid/s3cret", Format: "teams"},
		{URL: "https://hook.invalid/s3cret", Format: "feishu", Slack: true},
		{URL: "https://hook.invalid/s3cret", Format: "pagerduty"},
		{URL: "https://hook.invalid", SigningKey: "s3cret"},
		{URL: "https://hook.invalid", SigningKey: "whsec_s3cretAA"},
	} {
		if _, err := scheduler.New(console.WithWebhook(hook)); !errors.Is(err, scheduler.ErrInvalid) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("URL %q: got %v, want ErrInvalid without the URL", hook.URL, err)
		}
	}
}
