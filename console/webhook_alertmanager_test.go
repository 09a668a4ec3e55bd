package console_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/notify/webhook"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// An alertmanager is a private process on loopback, without clustering. It routes the alerts
// of the task payroll to a pager, and the others to a chat.
type alertmanager struct {
	t                     *testing.T
	program, dir, address string
	cmd                   *exec.Cmd
	notified              apitest.LineRecorder // each as "/receiver status task"
	seen                  []string
}

func startAlertmanager(t *testing.T) *alertmanager {
	t.Helper()
	thorough.Only(t)
	a := &alertmanager{t: t, program: prereq.Program(t, "prometheus-alertmanager"), dir: t.TempDir(), address: harness.FreeAddress()}

	receivers := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var group struct {
			Status      string
			GroupLabels map[string]string
		}
		if json.NewDecoder(r.Body).Decode(&group) == nil { // a restart may cut off a request
			a.notified.Add("%s %s %s", r.URL.Path, group.Status, group.GroupLabels["task"])
		}
	}))
	t.Cleanup(receivers.Close)

	config := fmt.Sprintf(`
global: {resolve_timeout: 1s}
route:
  receiver: chat
  group_by: [alertname, task]
  group_wait: 1s
  group_interval: 1s
  routes:
    - {receiver: pager, matchers: [source = shop, severity = critical, task = payroll]}
receivers:
  - {name: chat, webhook_configs: [{url: "%s/chat"}]}
  - {name: pager, webhook_configs: [{url: "%[1]s/pager"}]}
`, receivers.URL)
	apitest.NoError(t, os.WriteFile(filepath.Join(a.dir, "config.yaml"), []byte(config), 0o600))

	t.Cleanup(a.stop)
	a.start()
	return a
}

func (a *alertmanager) start() {
	a.t.Helper()
	a.cmd = exec.CommandContext(context.WithoutCancel(a.t.Context()), a.program,
		"--config.file=config.yaml", "--storage.path=data", "--web.listen-address="+a.address, "--cluster.listen-address=", "--log.level=warn")
	a.cmd.Dir, a.cmd.Env, a.cmd.Stderr, a.cmd.SysProcAttr = a.dir, []string{"HOME=" + a.dir}, a.t.Output(), harness.DieWithParent()
	apitest.NoError(a.t, a.cmd.Start())
	a.await("the start", func() bool { return a.call(http.MethodGet, "status", "", new(any)) == nil })
}

// stop lets Alertmanager save its silences.
func (a *alertmanager) stop() {
	if a.cmd.Process != nil && a.cmd.Process.Signal(os.Interrupt) == nil {
		_ = a.cmd.Wait() // its exit status is not under test
	}
}

func (a *alertmanager) call(method, path, body string, result any) error {
	req, err := http.NewRequestWithContext(a.t.Context(), method, "http://"+a.address+"/api/v2/"+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Close = true
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", path, res.Status)
	}
	return json.NewDecoder(res.Body).Decode(result)
}

// await polls until done. The limit only ends a failing test.
func (a *alertmanager) await(what string, done func() bool) {
	a.t.Helper()
	for start := time.Now(); !done(); time.Sleep(100 * time.Millisecond) {
		if time.Since(start) > 5*time.Minute {
			a.t.Fatalf("gave up waiting for %s; notifications: %q", what, a.seen)
		}
	}
}

// awaitAlerts waits until the open no_worker alerts are these, each as "task state", in order.
func (a *alertmanager) awaitAlerts(want ...string) {
	a.t.Helper()
	a.await(fmt.Sprintf("alerts %q", want), func() bool {
		var alerts []struct {
			Labels map[string]string
			Status struct{ State string }
		}
		apitest.NoError(a.t, a.call(http.MethodGet, "alerts?filter=alertname%3Dno_worker", "", &alerts))
		var got []string
		for _, alert := range alerts {
			got = append(got, alert.Labels["task"]+" "+alert.Status.State)
		}
		slices.Sort(got)
		return slices.Equal(got, want)
	})
}

func (a *alertmanager) awaitNotification(want string) {
	a.t.Helper()
	a.await(want, func() bool {
		a.seen = append(a.seen, a.notified.Take()...)
		return slices.Contains(a.seen, want)
	})
}

func TestLongAlertmanager_RoutesSilencesAndResolvesAcrossRestarts(t *testing.T) {
	am, dir := startAlertmanager(t), t.TempDir()
	start := func() *scheduler.Scheduler {
		hook := console.Webhook{
			URL: "http://" + am.address, Format: "alertmanager", Source: "shop", ConsoleURL: "http://console.invalid/", Delay: time.Second,
			Filter: func(n console.Need) bool { return n.Kind == "no_worker" },
		}
		s, err := scheduler.New(apitest.Quiet, scheduler.WithDataDir(dir), scheduler.WithTasks("digest", "payroll", "sync"), console.WithWebhook(hook))
		apitest.NoError(t, err)
		t.Cleanup(func() { apitest.Shutdown(t, s) })
		apitest.NoError(t, s.Start(t.Context()))
		return s
	}

	silence := fmt.Sprintf(`{"matchers": [{"name": "task", "value": "sync", "isRegex": false}], "startsAt": %q, "endsAt": %q, "createdBy": "test", "comment": "planned"}`,
		time.Now().Format(time.RFC3339), time.Now().Add(time.Hour).Format(time.RFC3339))
	apitest.NoError(t, am.call(http.MethodPost, "silences", silence, new(any)))

	s := start()
	var runs []scheduler.RunID
	for _, task := range []string{"digest", "payroll", "sync"} {
		runs = append(runs, apitest.Enqueue(t, s, scheduler.NewTask[int, int](task), 1).ID())
	}
	open := []string{"digest active", "payroll active", "sync suppressed"}
	am.awaitAlerts(open...)
	am.awaitNotification("/chat firing digest")
	am.awaitNotification("/pager firing payroll")

	am.stop()
	am.start()
	am.awaitAlerts(open...)

	// The next process checks only after many times resolve_timeout.
	apitest.Shutdown(t, s)
	s = start()
	apitest.NoError(t, s.Cancel(t.Context(), runs[0]))
	am.awaitNotification("/chat resolved digest")
	am.awaitAlerts(open[1:]...)
	if slices.Contains(am.seen, "/pager resolved payroll") {
		t.Error("a lasting incident was reported as resolved")
	}

	apitest.NoError(t, s.Cancel(t.Context(), runs[1]))
	apitest.NoError(t, s.Cancel(t.Context(), runs[2]))
	am.awaitAlerts()
	am.awaitNotification("/pager resolved payroll")
	slices.Sort(am.seen)
	apitest.WantLines(t, "notifications", slices.Compact(am.seen), "/chat firing digest", "/chat resolved digest", "/pager firing payroll", "/pager resolved payroll")
}

func TestLongAlertmanager_ResolvesAlertOfClockThatIsAhead(t *testing.T) {
	am := startAlertmanager(t)
	endpoint, err := webhook.NewEndpoint(webhook.Config{URL: "http://" + am.address, Format: webhook.Alertmanager}, scheduler.ErrInvalid)
	apitest.NoError(t, err)
	sender := webhook.Sender{Endpoint: endpoint}

	msg := &webhook.Message{ID: "ID", FiredAt: time.Now(), Labels: []notify.Labels{{"alertname": "no_worker", "task": "digest"}}}
	apitest.NoError(t, sender.Send(t.Context(), msg))
	am.awaitNotification("/chat firing digest")

	msg.ResolvedAt = time.Now().Add(5 * time.Second)
	apitest.NoError(t, sender.Send(t.Context(), msg))
	am.awaitNotification("/chat resolved digest")
}
