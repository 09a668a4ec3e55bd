package remote_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/worker/remote"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// status returns the status of the hub's only site.
func (f *fleetFixture) status() *scheduler.SiteStatus {
	f.Helper()
	workers, err := f.hub.Workers(f.Context())
	apitest.NoError(f.T, err)
	for _, w := range workers {
		if w.Site != nil {
			return w.Site
		}
	}
	f.Fatal("the hub has no site")
	return nil
}

// wantCounts compares the site's only schedule with the calls of its handler.
func (f *fleetFixture) wantCounts(outcome string) {
	f.Helper()
	got := f.status().Schedules
	if len(got) != 1 || got[0].LastFailure.IsZero() {
		f.Fatalf("got schedules %+v, want one that has failed", got)
	}
	apitest.WantEqual(f.T, "schedule", got[0], scheduler.SiteSchedule{
		ID: "a", Runs: f.runs.Load(), Failed: f.failures.Load(), LastOutcome: outcome, LastSuccess: got[0].LastSuccess,
		LastFailure: got[0].LastFailure, LastError: "out of paper",
	})
}

// A fleetInbox is a webhook's transport that records its notifications.
type fleetInbox struct{ apitest.LineRecorder }

func (in *fleetInbox) RoundTrip(r *http.Request) (*http.Response, error) {
	var n console.Notification
	err := json.NewDecoder(r.Body).Decode(&n)
	in.Add("%s: %s", n.Status, n.Alert.Title)
	if strings.Contains(n.Alert.Text+n.Alert.Proof+n.Output, "out of paper") {
		in.Add("the error was sent despite OmitOutput")
	}
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, err
}

func (in *fleetInbox) option() scheduler.Option {
	return console.WithWebhook(console.Webhook{URL: "http://inbox.invalid", Transport: in, OmitOutput: true})
}

func TestLongSiteStatus_NotifiesOnceOfFailureDuringOutage(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		var inbox fleetInbox
		hubDir, dir := scheduler.WithDataDir(f.TempDir()), f.TempDir()
		f.startHub(hubDir, inbox.option())
		f.write("default.yaml", fleetFile("a"))
		site := f.startSite("berlin", dir)
		f.wantSchedules(site, "a")
		apitest.WantEqual(f.T, "before the first run", f.status().Schedules, []scheduler.SiteSchedule{{ID: "a"}})

		f.cut()
		f.broken.Store(true)
		time.Sleep(2 * time.Minute)
		f.wantProblems(site, "hub_unreachable")
		f.broken.Store(false)
		apitest.Shutdown(f.T, site)
		site = f.startSite("berlin", dir)
		time.Sleep(time.Minute)
		f.net.Heal()
		time.Sleep(15 * time.Second)
		f.wantCounts("succeeded")
		f.wantProblems(site)
		time.Sleep(time.Minute)
		apitest.WantLines(f.T, "after the outage", inbox.Take(), "firing: Site berlin/a failed")

		apitest.Shutdown(f.T, site)
		f.startHub(hubDir, inbox.option())
		time.Sleep(2 * time.Minute)
		f.startSite("berlin", dir)
		time.Sleep(17 * time.Minute)
		f.wantCounts("succeeded")
		apitest.WantLines(f.T, "after restarts", inbox.Take(), "resolved: Site berlin/a failed")
	})
}

func TestLongSiteStatus_SilenceExcludesHubDowntime(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		var inbox fleetInbox
		hubDir, dir := scheduler.WithDataDir(f.TempDir()), f.TempDir()
		f.startHub(hubDir)
		site := f.startSite("berlin", dir)
		time.Sleep(time.Second)
		apitest.Shutdown(f.T, site)
		apitest.Shutdown(f.T, f.hub)
		time.Sleep(time.Hour)

		reader := metric.NewManualReader()
		f.startHub(hubDir, inbox.option(), scheduler.WithMeterProvider(metric.NewMeterProvider(metric.WithReader(reader))))
		time.Sleep(9 * time.Minute)
		f.wantProblems(f.hub)
		time.Sleep(2 * time.Minute)
		f.wantProblems(f.hub, "site_silent berlin")
		apitest.WantEqual(f.T, "gauge", f.gauge(reader), map[string]float64{"connected": 0, "disconnected": 0, "silent": 1, "refused": 0})

		f.startHub(hubDir, inbox.option())
		time.Sleep(12 * time.Minute)
		apitest.WantLines(f.T, "while silent", inbox.Take(), "firing: Site berlin is silent")
		f.startSite("berlin", dir)
		time.Sleep(time.Minute)
		apitest.WantLines(f.T, "afterward", inbox.Take(), "resolved: Site berlin is silent")
	})
}

func (f *fleetFixture) gauge(reader metric.Reader) map[string]float64 {
	var all metricdata.ResourceMetrics
	apitest.NoError(f.T, reader.Collect(f.Context(), &all))
	byState := make(map[string]float64)
	for _, m := range all.ScopeMetrics[0].Metrics {
		if m.Name == "escapement.sites" {
			for _, p := range m.Data.(metricdata.Gauge[float64]).DataPoints {
				state, _ := p.Attributes.Value("state")
				byState[state.AsString()] = p.Value
			}
		}
	}
	return byState
}

func TestLongSiteStatus_AddsNothingToHubLog(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		f.startHub()
		other := f.start()
		f.write("default.yaml", fleetFile("a"))
		f.wantSchedules(f.startSite("berlin", f.TempDir(), apitest.WithClock(apitest.ClockAt(time.Now().Add(time.Hour)))), "a")
		extraEntries := func() uint64 { return f.hub.Health(f.Context()).Applied - other.Health(f.Context()).Applied }
		before := extraEntries()

		f.broken.Store(true)
		time.Sleep(3 * time.Minute)
		f.wantCounts("failed")
		f.wantProblems(f.hub, "site_schedule_failed berlin/a", "site_problem berlin/clock")
		apitest.WantEqual(f.T, "log entries", extraEntries(), before)
		apitest.WantEqual(f.T, "clock offset", f.status().ClockOffset.Round(time.Second), time.Hour)
	})
}

func TestLongSiteStatus_RefusalsAddNothingToHubLog(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		f.startHub()
		other, dir := f.start(), f.TempDir()
		f.startSite("berlin", dir)
		f.startSite("paris", f.TempDir())
		time.Sleep(fleetSyncTime)
		f.startSite("berlin", apitest.CrashCopy(f.T, dir))
		apitest.NoError(f.T, f.hub.RemoveSite(f.Context(), "paris"))
		time.Sleep(fleetSyncTime)
		f.wantProblems(f.hub, "site_refused berlin/cloned", "site_refused paris/removed")

		extraEntries := func() uint64 { return f.hub.Health(f.Context()).Applied - other.Health(f.Context()).Applied }
		before := extraEntries()
		f.startSite("berlin", f.TempDir())
		time.Sleep(time.Minute)
		apitest.WantEqual(f.T, "log entries", extraEntries(), before)
	})
}

func TestLongSiteStatus_FailedSyncDoesNotStopRuns(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		var routed atomic.Bool
		proxy := func(ctx context.Context, method string, req, res any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
			if method == pb.Sites_SyncSite_FullMethodName && !routed.Load() {
				method += "Unknown"
			}
			return invoke(ctx, method, req, res, conn, opts...)
		}
		f.startHub()
		dial := append(remotetest.Dial(f.net.Host("site")), grpc.WithChainUnaryInterceptor(proxy))
		site := f.start(scheduler.WithDataDir(f.TempDir()), scheduler.WithHandler(echo, apitest.Echoes),
			remote.WithHub(remote.Config{Name: "berlin", Addresses: []string{"passthrough:///hub:rpc"}, Dial: dial}))
		time.Sleep(fleetSyncTime)
		f.wantProblems(site, "hub_sync_failed")
		apitest.Wait(f.T, apitest.Enqueue(f.T, f.hub, echo, "", atBerlin))

		routed.Store(true)
		time.Sleep(fleetSyncTime)
		f.wantProblems(site)
	})
}

func TestLongSiteStatus_MasksSecretsOfCommands(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		commands := new(taskinfo.Catalog)
		commands.Set(map[string]taskinfo.Summary{"job": {MaskLine: strings.NewReplacer("paper", "***").Replace}})
		f.startHub()
		f.write("default.yaml", fleetFile("a"))
		f.broken.Store(true)
		f.startSite("berlin", f.TempDir(), apitest.Root.Commands(commands))
		time.Sleep(20 * time.Minute)

		shown := fmt.Sprint(*f.status(), f.hub.Health(f.Context()).Problems)
		if strings.Contains(shown, "paper") || !strings.Contains(shown, "out of ***") {
			f.Errorf("the hub shows %s, want a masked error", shown)
		}
	})
}

func TestLongSiteStatus_NamesWipedSiteUntilRemoval(t *testing.T) {
	fleetTest(t, func(f *fleetFixture) {
		f.startHub()
		site := f.startSite("berlin", f.TempDir())
		time.Sleep(time.Second)
		apitest.Shutdown(f.T, site)
		site = f.startSite("berlin", f.TempDir())
		time.Sleep(fleetSyncTime)
		f.wantProblems(f.hub, "site_refused berlin/name_taken")
		f.wantProblems(site, "hub_refused name_taken")

		apitest.NoError(f.T, f.hub.RemoveSite(f.Context(), "berlin"))
		time.Sleep(fleetSyncTime)
		f.wantProblems(f.hub)
		f.wantProblems(site)
	})
}

func TestLongSiteStatus_SurvivesHubElection(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return nil }, func(w *apitest.SimCluster) {
		f := fleetOn(w.T, w.Net)
		f.serve(w.Nodes[w.Followers()[0]])
		f.write("default.yaml", fleetFile("a"))
		f.broken.Store(true)
		site := f.startSite("berlin", f.TempDir())
		defer apitest.Shutdown(f.T, site)
		time.Sleep(80 * time.Second)
		f.wantCounts("failed")

		w.Kill(w.Leader())
		time.Sleep(30 * time.Second)
		for _, f.hub = range w.Nodes {
			f.wantCounts("failed")
			f.wantProblems(f.hub, "site_schedule_failed berlin/a")
		}
	})
}

func TestLongSiteStatus_SurvivesSiteElection(t *testing.T) {
	fixture := sync.OnceValue(func() *fleetFixture { // the network must be created inside the bubble
		return &fleetFixture{net: sim.NewNetwork(1, sim.LinkConfig{}), dir: t.TempDir(), stopHub: func() {}}
	})
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return fixture().siteOptions("berlin") }, func(w *apitest.SimCluster) {
		f := fixture()
		f.T = w.T
		f.write("default.yaml", fleetFile("a"))
		f.serve(apitest.Start(f.T))
		f.broken.Store(true)
		time.Sleep(80 * time.Second)
		f.wantCounts("failed")

		w.Kill(w.Leader())
		f.remove("default.yaml")
		time.Sleep(time.Minute)
		f.wantCounts("failed")
		for _, site := range w.Nodes {
			f.wantProblems(site, "hub_schedules_rejected")
		}
	})
}

func TestSiteStatus_FitsSizeLimit(t *testing.T) {
	var status sitestatus.Status
	for i := range 1000 {
		status.Schedules = append(status.Schedules, sitestatus.Schedule{ID: fmt.Sprint(i), LastError: strings.Repeat("<", 100)})
	}
	got, err := sitestatus.Decode(status.Encode())
	apitest.NoError(t, err)
	apitest.WantEqual(t, "schedules", got.Schedules, status.Schedules[:1000-got.Omitted])

	for _, data := range []string{"{", "{}" + strings.Repeat(" ", sitestatus.MaxBytes)} {
		apitest.WantErr(t, "invalid status", apitest.ErrOf(sitestatus.Decode([]byte(data))), scheduler.ErrInvalid)
	}
}

func TestSiteStatus_PollsLargeHubLessOften(t *testing.T) {
	table := sitestatus.NewTable()
	apitest.WantEqual(t, "without a status", table.Put("site", sitestatus.Report{}), 0)
	var intervals []time.Duration
	for session := range uint64(2000) {
		intervals = append(intervals, table.Put("site", sitestatus.Report{Session: session, Status: new(sitestatus.Status)}))
	}
	for sites, want := range map[int]time.Duration{1: 15 * time.Second, 500: 30 * time.Second, 2000: time.Minute} {
		apitest.WantEqual(t, fmt.Sprint(sites, " sites"), intervals[sites-1], want)
	}
}
