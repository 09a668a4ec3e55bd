package remote_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/build"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
)

// asCommand makes fleetJob a command of "escapement serve" whose secret is "paper".
func asCommand() scheduler.Option {
	commands := new(taskinfo.Catalog)
	commands.Set(map[string]taskinfo.Summary{"job": {MaskLine: strings.NewReplacer("paper", "***").Replace}})
	return apitest.Root.Commands(commands)
}

// overview returns the alerts of the hub's overview, which must be those of its status.
func (f *fleetFixture) overview() []console.Need {
	allow := func(*http.Request, console.Action, console.Target) error { return nil }
	handler := console.New(f.hub, console.Config{Authorize: allow})
	var body struct{ Needs, Alerts []console.Need }
	for _, path := range []string{"/api/v1/overview", "/api/v1/status"} {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequestWithContext(f.Context(), http.MethodGet, path, http.NoBody))
		apitest.WantEqual(f.T, path, w.Code, http.StatusOK)
		apitest.NoError(f.T, json.Unmarshal(w.Body.Bytes(), &body))
	}
	apitest.WantEqual(f.T, "alerts of the status", body.Alerts, body.Needs)
	return body.Needs
}

func TestLongSiteAlerts_OutlastOutageAndRestart(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		var inbox, own fleetInbox
		dir := f.TempDir()
		f.startHub(inbox.option())
		f.write("default.yaml", fleetFile("a"))
		site := f.startSite("berlin", dir, own.option(), scheduler.WithTasks("echo"))
		time.Sleep(fleetSyncTime)

		f.cut()
		run := apitest.Enqueue(f.T, site, echo, "")
		time.Sleep(70 * time.Second)
		apitest.WantLines(f.T, "at the site", own.Take(), "firing: No worker for echo")
		apitest.NoError(f.T, site.Cancel(f.Context(), run.ID()))
		time.Sleep(20 * time.Minute)
		apitest.Shutdown(f.T, site)
		f.startSite("berlin", dir)
		apitest.WantLines(f.T, "during the outage", inbox.Take(), "firing: Site berlin is silent")

		f.net.Heal()
		time.Sleep(20 * time.Minute)
		got := inbox.Take()
		slices.Sort(got)
		apitest.WantLines(f.T, "afterward", got,
			"firing: Site berlin: No worker for echo", "resolved: Site berlin is silent", "resolved: Site berlin: No worker for echo")
	})
}

func TestLongSiteAlerts_SameFailureIsOneMessage(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		var inbox fleetInbox
		hubDir := scheduler.WithDataDir(f.TempDir())
		f.startHub(hubDir, inbox.option())
		f.write("default.yaml", "schedules: []\n")
		for _, name := range []string{"a", "b", "c"} {
			f.startSite(name, f.TempDir(), asCommand())
		}
		time.Sleep(time.Second)
		fail := func(site string) {
			_, err := fleetJob.Enqueue(f.Context(), f.hub, 0, scheduler.Requires("site", site))
			apitest.NoError(f.T, err)
		}
		f.broken.Store(true)
		fail("a")
		fail("b")
		time.Sleep(90 * time.Second)
		apitest.WantLines(f.T, "two sites", inbox.Take(), "firing: 2 sites: job failed")
		need := f.overview()[0]
		apitest.WantEqual(f.T, "overview", []any{*need.Values.Sites, need.Level, need.Proof}, []any{[]string{"a", "b"}, "failed", "out of ***"})
		apitest.WantEqual(f.T, "alerts in the status", len(f.status().Alerts), 1)

		f.startHub(hubDir, inbox.option())
		time.Sleep(11 * time.Minute)
		apitest.WantLines(f.T, "after a restart", inbox.Take())
		fail("c")
		time.Sleep(time.Minute)
		apitest.WantLines(f.T, "a further site", inbox.Take(), "firing: 3 sites: job failed")
	})
}

func TestLongSiteAlerts_MailIgnoresHubTaskOfSameName(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		var inbox apitest.LineRecorder
		send := func(_ context.Context, m notify.Message) error {
			inbox.Add("%s: %s", m.To, m.Title)
			return nil
		}
		f.startHub(bridge.Lookup[bridge.Console[notify.MailChannel, scheduler.Option, *scheduler.Scheduler]]().WithMail(notify.MailChannel{
			Recipients: func(task string) []string { return []string{cmp.Or(task, "ops") + "@example.com"} },
			NewSender:  func(*slog.Logger) notify.SendFunc { return send },
		}))
		f.write("default.yaml", fleetFile("a"))
		f.broken.Store(true)
		f.startSite("berlin", f.TempDir(), asCommand())
		time.Sleep(150 * time.Second)
		apitest.WantLines(f.T, "mail", inbox.Take(), "ops@example.com: Site berlin/a failed")
	})
}

func TestLongSiteAlerts_SuccessfulRetryLeavesOverview(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		f.startHub()
		f.write("default.yaml", "schedules: []\n")
		commands := new(taskinfo.Catalog)
		commands.Set(map[string]taskinfo.Summary{echo.Name(): {MaskLine: strings.TrimSpace}})
		site := f.startSite("berlin", f.TempDir(), apitest.Root.Commands(commands), scheduler.WithHandler(echo, func(context.Context, string) (string, error) {
			if f.broken.Load() {
				return "", scheduler.RetryAfter(errors.New("jammed"), 20*time.Second)
			}
			return "", nil
		}))
		f.broken.Store(true)
		apitest.Enqueue(f.T, site, echo, "")
		time.Sleep(70 * time.Second)
		apitest.WantEqual(f.T, "alerts during the retries", len(f.overview()), 1)
		f.broken.Store(false)
		time.Sleep(time.Minute)
		apitest.WantEqual(f.T, "alerts afterward", len(f.overview()), 0)
	})
}

func TestLongSiteAlerts_RecoveredJobLeavesOverview(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		wantShown := func(when string, want ...string) {
			var got []string
			for _, need := range f.overview() {
				got = append(got, need.Title)
			}
			slices.Sort(got)
			apitest.WantLines(f.T, when, got, want...)
		}
		var inbox fleetInbox
		f.startHub(inbox.option())
		f.write("default.yaml", fleetFile("a"))
		f.broken.Store(true)
		f.startSite("berlin", f.TempDir(), asCommand())
		time.Sleep(time.Second)
		run, err := fleetJob.Enqueue(f.Context(), f.hub, 0, scheduler.Requires("site"))
		apitest.NoError(f.T, err)
		time.Sleep(150 * time.Second)
		wantShown("while both fail", "Site berlin/a failed", "Site berlin: job failed")
		apitest.WantEqual(f.T, "messages", len(inbox.Take()), 2)

		f.broken.Store(false)
		time.Sleep(90 * time.Second)
		wantShown("after a successful tick", "Site berlin: job failed")
		apitest.NoError(f.T, f.hub.RetryNow(f.Context(), run.ID()))
		time.Sleep(time.Minute)
		wantShown("after a successful retry")
		apitest.WantEqual(f.T, "alerts in the status", len(f.status().Alerts), 0)

		f.broken.Store(true)
		time.Sleep(90 * time.Second)
		wantShown("after another failure", "Site berlin/a failed")
		apitest.WantLines(f.T, "messages within the hour", inbox.Take())
	})
}

func TestLongSiteAlerts_FollowerIsNotReady(t *testing.T) {
	fixture := sync.OnceValue(func() *fleetFixture { // the network must be created inside the bubble
		return &fleetFixture{net: sim.NewNetwork(1, sim.LinkConfig{}), dir: t.TempDir(), stopHub: func() {}}
	})
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return fixture().siteOptions("berlin") }, func(w *apitest.SimCluster) {
		f, follower := fixture(), w.Followers()[0]
		f.T = w.T
		f.write("default.yaml", fleetFile("a"))
		var inbox fleetInbox
		f.serve(apitest.Start(f.T, inbox.option()))
		w.Disk(follower).Fail(errors.New("disk broke"))
		defer w.Disk(follower).Heal()

		time.Sleep(2 * time.Minute)
		if got, want := inbox.Take(), "firing: Site berlin: Node "+follower+" is not ready"; !slices.Contains(got, want) {
			f.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestLongSiteAlerts_OneSiteCannotHideOthers(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		var inbox fleetInbox
		f.startHub(inbox.option())
		f.startSite("a", f.TempDir())
		f.startSite("b", f.TempDir())
		time.Sleep(time.Second)
		f.cut()

		alerts := map[string][]sitestatus.Alert{
			"a": {{Title: strings.Repeat("x", 70_000), Opened: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)}},
			"b": {{Title: "stuck", Problem: health.Problem{Kind: "ticks"}}},
		}
		for i := range 120 {
			alerts["a"] = append(alerts["a"], sitestatus.Alert{Problem: health.Problem{Kind: "queue", Subject: strconv.Itoa(i)}})
		}
		hub := apitest.Root.Node(f.hub)
		workers, err := hub.Peers.Workers(f.Context())
		apitest.NoError(f.T, err)
		for _, w := range workers {
			report := &sitestatus.Report{Session: w.ID, ClockOffset: -time.Minute, Status: &sitestatus.Status{Alerts: alerts[w.Node]}}
			_, err := hub.Sites.Update(f.Context(), &node.SiteUpdate{Site: w.Node, Report: report})
			apitest.NoError(f.T, err)
		}
		time.Sleep(4 * time.Minute)
		got := inbox.Take()
		apitest.WantEqual(f.T, "messages, and that of b", []any{len(got), slices.Contains(got, "firing: Site b: stuck")}, []any{101, true})
	})
}

func TestSiteAlerts_PausingClearsFailedSchedule(t *testing.T) {
	table, sites := sitestatus.NewTable(), map[uint64]sitestatus.Site{1: {Name: "paused"}, 2: {Name: "active"}}
	for id, site := range sites {
		failed := sitestatus.Schedule{ID: "nightly", LastOutcome: "failed", Failed: 1, Alert: true, Paused: id == 1}
		report := sitestatus.Report{Session: id, Status: &sitestatus.Status{Schedules: []sitestatus.Schedule{failed}}}
		table.Put(site.Name, report)
		apitest.WantEqual(t, site.Name, report.Troubled(), id == 2)
	}
	summary := table.Summarize(sites)
	apitest.WantLines(t, "shown", summary.Groups(false)[0].Sites, "active")
	apitest.WantLines(t, "sent", summary.Groups(true)[0].Sites, "active", "paused")
}

func TestSiteAlerts_ClearedOnesNeedNoAttention(t *testing.T) {
	table, sites := sitestatus.NewTable(), map[uint64]sitestatus.Site{1: {Name: "cleared"}, 2: {Name: "open"}}
	for id, site := range sites {
		report := sitestatus.Report{Session: id, Status: &sitestatus.Status{Alerts: []sitestatus.Alert{{Cleared: id == 1}}}}
		table.Put(site.Name, report)
		apitest.WantEqual(t, site.Name, report.Troubled(), id == 2)
		report.ClockOffset = time.Hour
		apitest.WantEqual(t, "with a wrong clock", report.Troubled(), true)
	}
	summary := table.Summarize(sites)
	apitest.WantLines(t, "shown", summary.Groups(false)[0].Sites, "open")
	apitest.WantLines(t, "sent", summary.Groups(true)[0].Sites, "cleared", "open")
}

func TestLongSiteAlerts_NoneWithoutFault(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		var inbox fleetInbox
		f.startHub(inbox.option())
		f.write("default.yaml", fleetFile("a"))
		dir := f.TempDir()
		site := f.startSite("berlin", dir, asCommand())
		f.wantSchedules(site, "a")
		f.cut()
		time.Sleep(5 * time.Minute)
		f.net.Heal()
		apitest.Shutdown(f.T, site)
		f.startSite("berlin", dir, asCommand())
		time.Sleep(3 * time.Minute)
		apitest.WantLines(f.T, "messages", inbox.Take())
		apitest.WantEqual(f.T, "last success", f.status().Schedules[0].LastSuccess.Unix(), time.Now().Truncate(time.Minute).Unix())
	})
}

func TestLongSiteStatus_ShowsRetriesAndRunsOfOfflineSite(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return nil }, func(w *apitest.SimCluster) {
		f := fleetOn(w.T, w.Net)
		f.serve(w.Nodes[w.Followers()[0]])
		f.write("default.yaml", "schedules: [{id: a, task: echo, input: '', every: 20s}]\n")
		site := f.startSite("berlin", f.TempDir(), apitest.WithClock(apitest.ClockAt(time.Now().Add(time.Hour))),
			scheduler.WithHandler(echo, func(ctx context.Context, _ string) (string, error) {
				if scheduler.Current(ctx).Attempt() < 3 {
					return "", scheduler.RetryAfter(errors.New("jammed"), time.Second)
				}
				return "", scheduler.RetryAfter(errors.New("offline"), time.Hour)
			}))
		defer apitest.Shutdown(f.T, site)
		time.Sleep(time.Second)
		id := apitest.Enqueue(f.T, f.hub, echo, "", atBerlin).ID()
		time.Sleep(45 * time.Second)
		f.cut()
		time.Sleep(reconnectTime)
		apitest.Enqueue(f.T, f.hub, echo, "", atBerlin)
		time.Sleep(time.Second)

		for _, f.hub = range w.Nodes {
			why, err := f.hub.Explain(f.Context(), id)
			apitest.NoError(f.T, err)
			listed := apitest.Collect(f.T, f.hub.Runs(f.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Running}}))
			for _, run := range []scheduler.Run{apitest.Get(f.T, f.hub, id), why.Run, listed[0]} {
				apitest.WantEqual(f.T, "attempt and error", fmt.Sprint(run.SiteAttempt, " ", run.Error), "3 offline")
			}
			apitest.WantEqual(f.T, "schedules", f.status().Schedules, []scheduler.SiteSchedule{{ID: "a", Runs: 1, Retrying: true}})

			workers, err := f.hub.Workers(f.Context())
			apitest.NoError(f.T, err)
			workers = slices.DeleteFunc(workers, func(w scheduler.Worker) bool { return w.Site == nil })
			apitest.WantEqual(f.T, "site", []any{workers[0].Node, workers[0].Connected, workers[0].Runs}, []any{"berlin", false, 1})

			var alerts []string
			for _, need := range f.overview() {
				alerts = append(alerts, need.Kind+" "+need.Values.Gate+need.Values.Subject)
			}
			apitest.WantLines(f.T, "overview", alerts, "no_worker site", "health berlin/clock")
		}
	})
}

func TestLongSiteStatus_ExplainsWaitingRuns(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return nil }, func(w *apitest.SimCluster) {
		f := fleetOn(w.T, w.Net)
		f.serve(w.Nodes[w.Followers()[0]])
		release := make(chan struct{})
		site := f.startSite("berlin", f.TempDir(), scheduler.WithQueue(scheduler.DefaultQueue, scheduler.Queue{Limit: 1}),
			scheduler.WithHandler(echo, func(context.Context, string) (string, error) { <-release; return "", nil }))
		defer apitest.Shutdown(f.T, site)
		defer close(release)
		time.Sleep(time.Second)
		apitest.NoError(f.T, site.PauseQueue(f.Context(), scheduler.DefaultQueue))
		ids := []scheduler.RunID{apitest.Enqueue(f.T, f.hub, echo, "", atBerlin).ID(), apitest.Enqueue(f.T, f.hub, echo, "", atBerlin).ID()}

		wantWaits := func(want ...string) {
			time.Sleep(20 * time.Second)
			for _, hub := range w.Nodes {
				var got []string
				for _, id := range ids {
					why, err := hub.Explain(f.Context(), id)
					apitest.NoError(f.T, err)
					_, wait, _ := strings.Cut(why.Reason, "it is waiting: ")
					got = append(got, wait)
				}
				slices.Sort(got)
				apitest.WantEqual(f.T, "reasons", got, want)
			}
		}
		paused := fmt.Sprintf(message.QueuePaused, scheduler.DefaultQueue)
		wantWaits(paused, paused)
		apitest.NoError(f.T, site.ResumeQueue(f.Context(), scheduler.DefaultQueue))
		wantWaits("", message.RedactedQueueLimit)
	})
}

func TestSiteStatus_WaitsFitSizeLimit(t *testing.T) {
	status := sitestatus.Status{
		Attempts: slices.Repeat([]sitestatus.Attempt{{Run: store.RunID(scheduler.NewRunID()), Number: 1, Error: strings.Repeat("x", 300)}}, 50),
		Waits:    slices.Repeat([]sitestatus.Wait{{Reason: "paused", Fences: make([]uint64, 500)}}, 200),
	}
	data := status.Encode()
	got, err := sitestatus.Decode(data)
	apitest.NoError(t, err)
	if len(got.Attempts) != 50 || len(got.Waits) == 0 || len(data) > 33<<10 {
		t.Errorf("got %d attempts and %d waits in %d bytes, want all attempts and some waits in 32 KiB", len(got.Attempts), len(got.Waits), len(data))
	}
}

func TestSiteAlerts_GroupSitesOfBothReleases(t *testing.T) {
	released, err := sitestatus.Decode([]byte(`{"schedules": [{"id": "nightly", "alert": true}]}`))
	apitest.NoError(t, err)
	failed := sitestatus.Alert{Problem: health.Problem{Kind: health.ScheduleFailed.Kind(), Subject: "nightly"}, Opened: time.Unix(1, 0), Proof: "jammed"}
	statuses := []*sitestatus.Status{released, {Evaluated: true, Alerts: []sitestatus.Alert{failed}, Schedules: released.Schedules}}

	table, sites := sitestatus.NewTable(), make(map[uint64]sitestatus.Site)
	for id := range uint64(500) {
		sites[id] = sitestatus.Site{Name: fmt.Sprint("eu/shop", id), Connected: true}
		table.Put(sites[id].Name, sitestatus.Report{Session: id, Status: statuses[id%2]})
	}
	summary := table.Summarize(sites)
	groups := summary.Groups(true)
	apitest.WantEqual(t, "groups, sites and error", []any{len(groups), len(groups[0].Sites), groups[0].Alert.Proof}, []any{1, 500, "jammed"})
}

func TestSiteAlerts_FitSizeLimit(t *testing.T) {
	alert := sitestatus.Alert{Proof: strings.Repeat("x", 500), Output: strings.Repeat("<", 4096)}
	for count, omits := range map[int]bool{50: false, 200: true} {
		got, err := sitestatus.Decode(sitestatus.Status{Alerts: slices.Repeat([]sitestatus.Alert{alert}, count)}.Encode())
		apitest.NoError(t, err)
		apitest.WantEqual(t, "ends with a count", got.Alerts[len(got.Alerts)-1].Problem.Is(health.MoreSiteProblems), omits)
		apitest.WantEqual(t, "first has its output", got.Alerts[0].Output != "", !omits)
	}
}

func TestLongSiteAlerts_RetriedStepLeavesOverview(t *testing.T) {
	parent := scheduler.NewJob[int]("parent")
	atSite := scheduler.Requires("site")
	for name, call := range map[string]scheduler.Call{
		"shard": scheduler.Broadcast(fleetJob, scheduler.FailIfLost).With(0, atSite),
		"step":  parent.With(0),
	} {
		t.Run(name, func(t *testing.T) {
			fleetTest(t, func(f *fleetFixture) {
				f.startHub(scheduler.WithFunc(parent, func(ctx context.Context, _ int) error {
					return apitest.ErrOf(fleetJob.Step(ctx, "job", 0, atSite).Wait(ctx))
				}))
				f.write("default.yaml", "schedules: []\n")
				f.startSite("berlin", f.TempDir(), asCommand())
				time.Sleep(time.Second)
				f.broken.Store(true)
				ids, err := f.hub.EnqueueMany(f.Context(), []scheduler.Call{call, call}) // of the same millisecond
				apitest.NoError(f.T, err)
				retry := func(id scheduler.RunID, alerts int) {
					f.Helper()
					time.Sleep(time.Minute)
					apitest.NoError(f.T, f.hub.RetryNow(f.Context(), id))
					time.Sleep(2 * time.Minute)
					apitest.WantEqual(f.T, "alerts", len(f.overview()), alerts)
				}

				retry(ids[0], 1)
				f.broken.Store(false)
				retry(ids[0], 1) // the other run has still failed
				retry(ids[1], 0)
			})
		})
	}
}

func TestLongSiteAlerts_RepairedTaskLeavesOverview(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		f.startHub()
		f.write("default.yaml", "schedules: []\n")
		site := f.startSite("berlin", f.TempDir())
		for _, alerts := range []int{1, 0} {
			f.broken.Store(alerts > 0)
			for range 20 {
				apitest.Enqueue(f.T, site, fleetJob, 0)
			}
			time.Sleep(2 * time.Minute)
			apitest.WantEqual(f.T, "alerts", len(f.overview()), alerts)
		}
	})
}

// The tests import package console themselves, so no other test would miss the import.
func TestSiteAlerts_NeedNoImportByTheApplication(t *testing.T) {
	pkg, err := build.ImportDir(".", 0)
	apitest.NoError(t, err)
	if !slices.Contains(pkg.Imports, "github.com/escapement-go/scheduler/console") {
		t.Error("the package does not link the alert rules")
	}
}
