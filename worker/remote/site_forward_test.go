package remote_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/site/forward"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/worker/remote"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

const pauseNightly = "POST schedules/nightly/pause?site=berlin"

// A hubAPI calls a hub's console as the user "ops".
type hubAPI struct {
	*testing.T
	handler http.Handler
}

func newHubAPI(t *testing.T, hub *scheduler.Scheduler, c console.Config) hubAPI {
	c.Password = "secret"
	return hubAPI{t, console.New(hub, c)}
}

// want sends "METHOD path [body]", and checks the status and parts of the response.
func (a hubAPI) want(request string, status int, parts ...string) *httptest.ResponseRecorder {
	a.Helper()
	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	r := httptest.NewRequestWithContext(a.Context(), method, "/api/v1/"+path, strings.NewReader(body))
	r.SetBasicAuth("ops", "secret")
	r.Header.Set("Content-Type", "application/json")
	w := httptest.NewRecorder()
	a.handler.ServeHTTP(w, r)

	if w.Code != status {
		a.Errorf("%s %s: status %d, want %d: %.500s", method, path, w.Code, status, w.Body)
	}
	for _, part := range parts {
		if !strings.Contains(w.Body.String(), part) {
			a.Errorf("%s %s: no %.100q in %.1500s", method, path, part, w.Body)
		}
	}
	return w
}

// withOperatedSite runs test with the site berlin, which has the schedule nightly.
func withOperatedSite(t *testing.T, test func(f *hubFixture, api hubAPI, berlin *scheduler.Scheduler), opts ...scheduler.Option) {
	t.Helper()
	withHub(t, func(f *hubFixture) {
		berlin := f.site("berlin", opts...)
		f.ok(console.GrantHub(berlin, console.HubOperate, console.Config{}))
		api := newHubAPI(f.T, f.hub, console.Config{})
		w := api.want(`POST schedules?site=berlin {"id": "nightly", "task": "ship", "input": 0, "cron": "0 3 * * *"}`, http.StatusCreated)
		apitest.WantEqual(f.T, "location", w.Header().Get("Location"), "/api/v1/schedules/nightly?site=berlin")
		test(f, api, berlin)
	})
}

// stubAPI replaces the API that a site serves to its hub.
func stubAPI(site *scheduler.Scheduler, handler http.HandlerFunc) {
	serve := func(w http.ResponseWriter, r *http.Request, _ []byte, _ func([]byte) (bool, error)) bool {
		w.Header().Set("Content-Type", "application/json")
		handler(w, r)
		return true
	}
	apitest.Root.Node(site).SiteCalls.Grant.Store(&forward.Grant{Serve: serve})
}

func (f *hubFixture) berlinDialing(opt grpc.DialOption) *scheduler.Scheduler {
	cfg := remote.Config{Name: "berlin", Addresses: []string{"passthrough:///hub:rpc"}, Dial: append(remotetest.Dial(f.network.Host("berlin")), opt)}
	s := f.start(scheduler.WithDataDir(f.TempDir()), remote.WithHub(cfg), scheduler.WithHandler(echo, apitest.Echoes))
	time.Sleep(time.Second)
	return s
}

func TestForward_FollowsGrant(t *testing.T) {
	withOperatedSite(t, func(f *hubFixture, api hubAPI, berlin *scheduler.Scheduler) {
		api.want(pauseNightly, http.StatusOK, `"paused":true`)
		api.want("GET audit?site=berlin", http.StatusOK, `"hub:ops"`, "192.0.2.1")
		api.want("GET schedules/nightly", http.StatusNotFound)
		api.want("GET schedules?site=paris", http.StatusNotFound, "paris")
		api.want("GET schedules?site=", http.StatusBadRequest)
		api.want("GET schedules?site=berlin&site=paris", http.StatusBadRequest)

		f.ok(console.GrantHub(berlin, console.HubOperate, console.Config{ReadOnly: true}))
		api.want(pauseNightly, http.StatusForbidden)
		f.ok(console.GrantHub(berlin, console.HubRead, console.Config{}))
		api.want(pauseNightly, http.StatusForbidden)
		api.want("GET meta?site=berlin", http.StatusOK, `"allowed":["read","read_input","read_audit"]`)
		f.ok(console.GrantHub(berlin, console.HubNone, console.Config{}))
		api.want("GET meta?site=berlin", http.StatusForbidden, "--hub-access")

		apitest.WantErr(f.T, "unknown access", console.GrantHub(berlin, "write", console.Config{}), scheduler.ErrInvalid)
		apitest.WantErr(f.T, "not a site", console.GrantHub(f.hub, console.HubRead, console.Config{}), scheduler.ErrInvalid)
	})
}

func TestForward_NeverBacksUpDeletesOrChangesMembers(t *testing.T) {
	withOperatedSite(t, func(f *hubFixture, _ hubAPI, berlin *scheduler.Scheduler) {
		all := console.Config{AllowBackup: true, AllowDelete: true, Advisor: http.NotFoundHandler()}
		f.ok(console.GrantHub(berlin, console.HubOperate, all))
		api := newHubAPI(f.T, f.hub, all)
		for _, route := range []string{
			"GET backup", "GET export", "POST purge", "POST runs/delete", "DELETE runs/" + f.ship(0).String(), "DELETE schedules/nightly",
			"POST schedules/delete", "DELETE nodes/a", "DELETE sites/berlin", "GET advisor/proposals",
		} {
			api.want(route+"?site=berlin", http.StatusForbidden)

			// The site does not rely on the hub's check.
			method, path, _ := strings.Cut(route, " ")
			w, caller := httptest.NewRecorder(), `{"allowed": ["read", "read_input", "read_audit", "bulk", "backup", "delete", "change_schedule", "change_cluster"]}`
			apitest.Root.Node(berlin).SiteCalls.Grant.Load().Serve(w, httptest.NewRequest(method, "/api/v1/"+path, nil), []byte(caller), nil)
			if !strings.Contains(w.Body.String(), "problem:no-route") {
				f.Errorf("%s at the site: %d %s", route, w.Code, w.Body)
			}
		}
	})
}

func TestForward_NeedsSamePermissionAtHub(t *testing.T) {
	pay := scheduler.NewTask[map[string]string, string]("pay")
	withOperatedSite(t, func(f *hubFixture, api hubAPI, berlin *scheduler.Scheduler) {
		deny := func(action console.Action, task string) console.Config {
			return console.Config{Authorize: func(_ *http.Request, a console.Action, on console.Target) error {
				if a == action && on.Site == "berlin" && on.Task == task {
					return errors.New("denied")
				}
				return nil
			}}
		}
		scoped := console.Config{Scope: func(*http.Request) console.Scope { return console.Scope{Tenants: []string{"acme"}} }}
		for _, c := range []console.Config{{ReadOnly: true}, scoped, deny(console.ChangeSchedule, ""), deny(console.ChangeSchedule, "ship")} {
			newHubAPI(f.T, f.hub, c).want(pauseNightly, http.StatusForbidden)
		}
		newHubAPI(f.T, f.hub, scoped).want("GET runs?site=berlin", http.StatusForbidden)
		newHubAPI(f.T, f.hub, deny(console.ChangeSchedule, "pay")).want(pauseNightly, http.StatusOK)

		paid := apitest.Enqueue(f.T, berlin, pay, map[string]string{"iban": "DE-42"}, scheduler.In(time.Hour)).ID()
		get := fmt.Sprintf("GET runs/%v?site=berlin", paid)
		api.want(get, http.StatusOK, "DE-42")
		masks := console.Config{Mask: func(task, field string) bool { return task == "pay" && field == "iban" }}
		for i, c := range []console.Config{deny(console.ReadInput, ""), deny(console.ReadInput, "pay"), masks} {
			if w := newHubAPI(f.T, f.hub, c).want(get, http.StatusOK); strings.Contains(w.Body.String(), "DE-42") {
				f.Errorf("config %d reveals the input", i)
			}
		}
		f.ok(console.GrantHub(berlin, console.HubOperate, masks))
		api.want(get, http.StatusOK, `"iban":"••••"`)

		shipped := apitest.Enqueue(f.T, berlin, ship, 0, scheduler.In(time.Hour)).ID()
		newHubAPI(f.T, f.hub, deny(console.Cancel, "pay")).want("POST runs/cancel?state=scheduled&site=berlin {}", http.StatusAccepted)
		time.Sleep(time.Second)
		apitest.WantState(f.T, berlin, shipped, scheduler.Canceled)
		apitest.WantState(f.T, berlin, paid, scheduler.Scheduled)
	}, scheduler.WithTasks(pay.Name()))
}

func TestForward_HubMasksSchedules(t *testing.T) {
	withOperatedSite(t, func(f *hubFixture, api hubAPI, _ *scheduler.Scheduler) {
		masking := newHubAPI(f.T, f.hub, console.Config{Mask: func(task, field string) bool { return task == "pay" && field == "iban" }})
		api.want(`POST schedules?site=berlin {"id": "wages", "task": "pay", "input": {"iban": "DE-41"}, "cron": "0 3 * * *"}`, http.StatusCreated)
		for _, request := range []string{
			`PUT schedules/wages?site=berlin {"input": {"iban": "••••", "bonus": 1}}`,
			"GET schedules/wages?site=berlin", "GET schedules/wages/versions?site=berlin",
		} {
			if w := masking.want(request, http.StatusOK); strings.Contains(w.Body.String(), "DE-41") {
				f.Errorf("%s reveals the field: %s", request, w.Body)
			}
		}
		api.want("GET schedules/wages?site=berlin", http.StatusOK, "DE-41", "bonus")
	}, scheduler.WithTasks("pay"))
}

func TestForward_CopyKeepsRulesOfHubSchedule(t *testing.T) {
	withOperatedSite(t, func(f *hubFixture, api hubAPI, berlin *scheduler.Scheduler) {
		const input = "987654321000"
		api.want(`POST schedules {"id": "wages", "task": "ship", "input": `+input+`, "every": "5s", "requires": {"site": "berlin"}}`, http.StatusCreated)
		time.Sleep(6 * time.Second)
		id := apitest.Collect(f.T, berlin.Runs(f.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Running}}))[0].ID
		other := f.ship(time.Hour)

		limited := newHubAPI(f.T, f.hub, console.Config{Authorize: func(_ *http.Request, a console.Action, on console.Target) error {
			if a != console.Read && on.Schedule == "wages" {
				return errors.New("denied")
			}
			return nil
		}})
		get := fmt.Sprintf("GET runs/%v?site=berlin", id)
		api.want(get, http.StatusOK, input)
		if w := limited.want(get, http.StatusOK); strings.Contains(w.Body.String(), input) {
			f.Errorf("the copy reveals the input: %s", w.Body)
		}
		limited.want(fmt.Sprintf("GET runs/%v/log?site=berlin", id), http.StatusForbidden)
		limited.want(fmt.Sprintf("POST runs/%v/cancel?site=berlin", id), http.StatusForbidden)
		limited.want("POST runs/cancel?state=running&site=berlin {}", http.StatusAccepted)
		time.Sleep(time.Second)
		apitest.WantState(f.T, berlin, id, scheduler.Running)
		apitest.WantState(f.T, berlin, other, scheduler.Canceled)
	})
}

func TestLongForward_OfflineSiteNeverAppliesRequest(t *testing.T) {
	withOperatedSite(t, func(f *hubFixture, api hubAPI, berlin *scheduler.Scheduler) {
		f.cut("berlin")
		api.want(pauseNightly, http.StatusServiceUnavailable, "site-offline") // its ticket is still in the network
		began := time.Now()
		api.want(pauseNightly, http.StatusServiceUnavailable, "site-offline")
		apitest.WantEqual(f.T, "wait", time.Since(began), 0)

		f.heal("berlin")
		if w := api.want("GET schedules/nightly?site=berlin", http.StatusOK); strings.Contains(w.Body.String(), `"paused":true`) {
			f.Error("a rejected request was applied later")
		}

		stubAPI(berlin, func(http.ResponseWriter, *http.Request) { f.cut("berlin") })
		api.want(pauseNightly, http.StatusGatewayTimeout, "outcome-unknown")
	})
}

// An olderStream attaches like a site of 0.6.0.
type olderStream struct{ grpc.ClientStream }

func (s olderStream) SendMsg(m any) error {
	if attach := m.(*pb.FromWorker).GetAttach(); attach != nil {
		attach.SiteCalls = false
	}
	return s.ClientStream.SendMsg(m)
}

func TestForward_NamesOlderSite(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.berlinDialing(grpc.WithStreamInterceptor(func(ctx context.Context, d *grpc.StreamDesc, c *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
			stream, err := open(ctx, d, c, method, opts...)
			return olderStream{stream}, err
		}))
		newHubAPI(f.T, f.hub, console.Config{}).want(pauseNightly, http.StatusConflict, "site-outdated")
	})
}

func TestLongForward_PassesOnlyBoundedData(t *testing.T) {
	withOperatedSite(t, func(f *hubFixture, api hubAPI, berlin *scheduler.Scheduler) {
		respond := func(status int, mediaType, body string) {
			stubAPI(berlin, func(w http.ResponseWriter, r *http.Request) {
				apitest.WantEqual(f.T, "credentials", r.Header.Get("Authorization"), "")
				for _, name := range []string{"Set-Cookie", "Location", "Content-Disposition"} {
					w.Header().Set(name, "from-site")
				}
				w.Header().Set("Content-Type", mediaType)
				w.WriteHeader(status)
				_, _ = io.WriteString(w, body)
			})
		}
		for _, bad := range []struct {
			status          int
			mediaType, body string
		}{
			{200, "text/html", "{}"},
			{200, "text/javascript", "{}"},
			{200, "", "{}"},
			{200, "application/json", "<p>"},
			{302, "application/json", "{}"},
			{401, "application/json", "{}"},
			{0, "application/json", "{}"},
			{200, "application/json", strings.Repeat("1", forward.MaxResponse+1)},
		} {
			respond(bad.status, bad.mediaType, bad.body)
			api.want("GET journal?site=berlin", http.StatusBadGateway, "site-reply")
		}
		for _, mediaType := range []string{"application/json", "text/plain; charset=utf-8"} {
			respond(http.StatusOK, mediaType, "{}")
			if header := fmt.Sprint(api.want("GET journal?site=berlin", http.StatusOK).Header()); strings.Contains(header, "from-site") {
				f.Errorf("headers: %s", header)
			}
		}

		respond(http.StatusOK, "application/jsonl", strings.Repeat("\n", forward.MaxResponse+1))
		defer func() { apitest.WantEqual(f.T, "download aborted", recover() == any(http.ErrAbortHandler), true) }()
		api.want("GET journal?site=berlin", http.StatusOK)
	})
}

func TestLongForward_FollowsQuietLogOverDistantLink(t *testing.T) {
	handler := scheduler.WithHandler(echo, func(ctx context.Context, in string) (string, error) {
		time.Sleep(2 * time.Minute)
		scheduler.Current(ctx).Logger().Info(fmt.Sprint("length ", len(in)))
		return "", nil
	})
	withOperatedSite(t, func(f *hubFixture, api hubAPI, _ *scheduler.Scheduler) {
		f.network.SetPath("berlin", "hub", sim.LinkConfig{Latency: 1500 * time.Millisecond})
		f.network.SetPath("hub", "berlin", sim.LinkConfig{Latency: 1500 * time.Millisecond})
		time.Sleep(time.Minute)

		var run struct{ ID string }
		w := api.want(fmt.Sprintf(`POST runs?site=berlin {"task": %q, "input": %q}`, echo.Name(), strings.Repeat("x", 20_000)), http.StatusCreated)
		f.ok(json.Unmarshal(w.Body.Bytes(), &run))
		api.want("GET runs/"+run.ID+"/explain?site=berlin", http.StatusOK, "running")
		api.want("GET runs/"+run.ID+"/log?as=events&site=berlin", http.StatusOK, "length 20000", "event: end")
		api.want("GET runs?site=berlin", http.StatusOK, run.ID)
		w = api.want("GET runs/tally?by=task&site=berlin", http.StatusOK, `"n":1`) // although the ticket was repeated
		apitest.WantEqual(f.T, "has index", w.Header().Get("Escapement-Index") != "", true)
	}, handler)
}

func TestLongForward_CarriesLargeRequestOverDistantLink(t *testing.T) {
	withOperatedSite(t, func(f *hubFixture, api hubAPI, berlin *scheduler.Scheduler) {
		setRoundTrip := func(d time.Duration) {
			f.network.SetPath("berlin", "hub", sim.LinkConfig{Latency: d / 2})
			f.network.SetPath("hub", "berlin", sim.LinkConfig{Latency: d / 2})
			time.Sleep(time.Minute)
		}

		setRoundTrip(2 * time.Second)
		items := make([]string, 1000)
		for i := range items {
			items[i] = fmt.Sprintf(`{"id": "customer-%060d", "task": "ship", "input": 0, "cron": "0 3 * * *"}`, i)
		}
		api.want(`POST schedules/batch?site=berlin {"schedules": [`+strings.Join(items, ",")+`]}`, http.StatusOK, `"failed":0`, "0999")

		setRoundTrip(5 * time.Second)
		stubAPI(berlin, func(w http.ResponseWriter, r *http.Request) {
			size, _ := io.Copy(io.Discard, r.Body)
			fmt.Fprint(w, size)
		})
		api.want("POST schedules/batch?site=berlin "+strings.Repeat(" ", 100<<10), http.StatusOK, "102400")
		api.want("POST schedules/batch?site=berlin "+strings.Repeat(" ", 2<<20), http.StatusServiceUnavailable, "2048 KiB", "not applied")
	})
}

func TestLongForward_DoesNotDelayOutcomes(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		uplink := chansync.NewMutex() // one queue of 512 kbit/s
		berlin := f.berlinDialing(grpc.WithUnaryInterceptor(func(ctx context.Context, method string, req, res any, c *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
			if err := uplink.Lock(ctx); err != nil {
				return err
			}
			time.Sleep(time.Duration(proto.Size(req.(proto.Message))) * time.Second / 64_000)
			uplink.Unlock()
			return invoke(ctx, method, req, res, c, opts...)
		}))
		log := strings.Repeat("{}\n", 100_000)
		stubAPI(berlin, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/jsonl")
			_, _ = io.WriteString(w, log)
		})

		api := newHubAPI(f.T, f.hub, console.Config{})
		var downloads sync.WaitGroup
		defer downloads.Wait()
		for range 8 {
			downloads.Go(func() { api.want("GET journal?site=berlin", http.StatusOK, log) })
		}
		for range 30 {
			run := apitest.Enqueue(f.T, f.hub, echo, "hi", atBerlin)
			time.Sleep(500 * time.Millisecond)
			f.want(run.ID(), scheduler.Succeeded)
		}
	})
}

func TestLongForward_WorksFromEveryHubNode(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return nil }, func(c *apitest.SimCluster) {
		f := &hubFixture{T: c.T, network: c.Net}
		defer remotetest.Serve(c.T, c.Net.Host("hub"), "hub:rpc", c.Nodes[c.Followers()[0]], remote.AcceptSites(""))()
		berlin := f.site("berlin")
		defer apitest.Shutdown(c.T, berlin)
		f.ok(console.GrantHub(berlin, console.HubRead, console.Config{Title: "Shop"}))
		c.AddObserver("observer")

		wantEverywhere := func(request string, status int, part string) {
			for _, node := range c.Nodes {
				newHubAPI(c.T, node, console.Config{}).want(request, status, part)
			}
		}
		wantEverywhere("GET meta?site=berlin", http.StatusOK, "Shop")
		c.Kill(c.Leader())
		time.Sleep(reconnectTime)
		wantEverywhere("GET meta?site=berlin", http.StatusOK, "Shop")
		wantEverywhere("GET sites", http.StatusOK, `"access":"read"`)
		f.cut("berlin")
		time.Sleep(reconnectTime)
		wantEverywhere("GET meta?site=berlin", http.StatusServiceUnavailable, "site-offline")
	})
}

func TestLongSiteList_FiltersAndPages(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.site("berlin")
		f.site("bern")
		console.New(f.site("paris"), console.Config{}) // an open console is a health problem
		f.cut("bern")
		time.Sleep(2 * time.Minute)

		api := newHubAPI(f.T, f.hub, console.Config{})
		for query, want := range map[string]string{
			"":                   `[berlin bern paris] 3 ""`,
			"limit=2":            `[berlin bern] 3 "bern"`,
			"limit=2&after=bern": `[paris] 3 ""`,
			"text=BER":           `[berlin bern] 2 ""`,
			"text=site":          `[] 0 ""`,
			"attention=true":     `[bern paris] 2 ""`,
		} {
			var page console.Sites
			f.ok(json.Unmarshal(api.want("GET sites?"+query, http.StatusOK).Body.Bytes(), &page))
			var names []string
			for _, w := range page.Sites {
				names = append(names, w.Node)
			}
			apitest.WantEqual(f.T, query, fmt.Sprintf("%v %d %q", names, page.Total, page.Next), want)
		}
		api.want("GET meta", http.StatusOK, `"hub"`)
		api.want("GET nodes", http.StatusOK, "berlin")
		if w := api.want("GET nodes?omit_sites=true", http.StatusOK); strings.Contains(w.Body.String(), "berlin") {
			f.Errorf("a site was not omitted: %s", w.Body)
		}
		api.want("GET meta?site=berlin", http.StatusForbidden) // the default grant
	})
}
