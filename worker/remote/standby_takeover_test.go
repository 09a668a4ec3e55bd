package remote_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/bolttest"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

const inJuly, inAugust, inMay = "0 0 1 7 *", "0 0 1 8 *", "0 0 1 5 *"

// heldEditPatience is the deadline of a call that must not return before the takeover.
const heldEditPatience = 500 * time.Millisecond

var reportTask = scheduler.NewTask[string, string]("report", scheduler.Timeout(time.Minute))

func declareReport(id string, trigger scheduler.Trigger, opts ...scheduler.ScheduleOption) scheduler.Option {
	return scheduler.WithSchedule(id, trigger, reportTask.With(""), opts...)
}

// release returns a scheduler whose options are valid with and without the edition.
func (d sharedDir) release(opts ...scheduler.Option) *scheduler.Scheduler {
	d.t.Helper()
	s, err := scheduler.New(append(opts, apitest.Quiet, scheduler.WithDataDir(d.path), remote.WithStandby(), scheduler.WithHandler(reportTask, apitest.Echoes))...)
	apitest.NoError(d.t, err)
	d.t.Cleanup(func() { _ = s.Shutdown(context.Background()) })
	return s
}

func (d sharedDir) startRelease(opts ...scheduler.Option) (*scheduler.Scheduler, http.Handler) {
	d.t.Helper()
	s := d.release(opts...)
	apitest.NoError(d.t, s.Start(d.t.Context()))
	user := func(r *http.Request) string { return r.URL.Path } // each has its own rate limit
	return s, console.New(s, console.Config{Token: "secret", User: user})
}

func TestLongStandby_IsNotReadyIfTakeoverWouldFail(t *testing.T) {
	bolt := scheduler.WithLog(bolttest.Open)
	elsewhere := t.TempDir()
	for name, c := range map[string]struct{ owner, standby []scheduler.Option }{
		"added bolt":   {nil, []scheduler.Option{bolt}},
		"removed bolt": {[]scheduler.Option{bolt}, nil},
		"removed custom log": {
			[]scheduler.Option{scheduler.WithLog(func(string) (cluster.LogStore, error) { return bolttest.Open(elsewhere) })}, nil,
		},
		"cycle with a stored schedule": {
			[]scheduler.Option{declareReport("a", scheduler.AfterAll("b"))}, []scheduler.Option{declareReport("b", scheduler.AfterAll("a"))},
		},
	} {
		t.Run(name, func(t *testing.T) {
			d, ctx := newSharedDir(t)
			owner, _ := d.startRelease(c.owner...)
			apitest.WantErr(t, "with the edition", d.release(append(c.standby, scheduler.WithEdition(2027))...).Start(ctx), scheduler.ErrInvalid)

			s, _ := d.startRelease(c.standby...)
			apitest.Enqueue(t, s, reportTask, "")
			if h := s.Health(ctx); h.OK || len(h.Problems) == 0 || h.Problems[0].Kind != "takeover_impossible" {
				t.Errorf("got %+v, want takeover_impossible", h)
			}

			apitest.Shutdown(t, owner)
			if _, err := s.Stats(ctx); err == nil || ctx.Err() != nil {
				t.Errorf("the takeover ended with %v, so the refusal was wrong", err)
			}
		})
	}
}

func TestLongStandby_IsReadyOnceCycleIsRemoved(t *testing.T) {
	d, ctx := newSharedDir(t)
	owner, _ := d.startRelease(declareReport("a", scheduler.AfterAll("b")))
	s, _ := d.startRelease(declareReport("b", scheduler.AfterAll("a")))
	apitest.WantEqual(t, "ready", s.Health(ctx).OK, false)

	apitest.NoError(t, owner.DeleteSchedule(ctx, "a"))
	d.poll(ctx, "readiness", func() bool { return s.Health(ctx).OK })
	apitest.Shutdown(t, owner)
	apitest.Stats(t, s)
}

// A relayedEdit has lasted if the response to read contains want.
type relayedEdit struct {
	route, body string
	read, want  string
}

func (e relayedEdit) send(ctx context.Context, api http.Handler) *httptest.ResponseRecorder {
	method, path, _ := strings.Cut(e.route, " ")
	w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, method, "/api/v1/"+path, strings.NewReader(e.body))
	r.Header.Set("Authorization", "Bearer secret")
	r.Header.Set("Content-Type", "application/json")
	api.ServeHTTP(w, r)
	return w
}

func TestLongStandby_RelayedEditsOutlastTakeover(t *testing.T) {
	july, august, may := scheduler.Cron(inJuly), scheduler.Cron(inAugust), `{"cron": "`+inMay+`"}`
	edition := []scheduler.Option{scheduler.WithEdition(2027), scheduler.WithApp("reports", 1), scheduler.WithPrune()}
	before := append([]scheduler.Option{
		scheduler.WithCalendar("holidays", scheduler.Days("2040-01-01")),
		declareReport("pruned", july), declareReport("unpaused", july, scheduler.Paused()),
	}, edition...)
	after := append([]scheduler.Option{
		scheduler.WithCalendar("holidays", scheduler.Days("2040-01-02")),
		declareReport("added", august), declareReport("unpaused", july),
	}, edition...)
	for _, id := range []string{"edited", "posted", "deleted", "agreed", "paused", "rolled", "rolled-along"} {
		before, after = append(before, declareReport(id, july)), append(after, declareReport(id, august))
	}
	for name, limit := range map[string]int{"edited": 2, "deleted": 2, "agreed": 2, "same": 1} {
		before = append(before, scheduler.WithQueue(name, scheduler.Queue{Limit: 1}), scheduler.WithTenant(name, scheduler.Tenant{Limit: 1}))
		after = append(after, scheduler.WithQueue(name, scheduler.Queue{Limit: limit}), scheduler.WithTenant(name, scheduler.Tenant{Limit: limit}))
	}

	prompt := []relayedEdit{
		{"PUT schedules/agreed", `{"cron": "` + inAugust + `"}`, "schedules/agreed", inAugust},
		{"POST schedules/paused/pause", "", "schedules/paused", `"paused":true`},
		{"POST schedules", `{"id": "own", "task": "report", "cron": "` + inMay + `"}`, "schedules/own", inMay},
		{"POST schedules/rolled-along/rollback", `{"version": 2}`, "schedules/rolled-along", inAugust},
		{"PATCH queues/agreed", `{"limit": 2}`, "queues/agreed", `"limit":2`},
		{"PATCH queues/same", `{"limit": 7}`, "queues/same", `"limit":7`},
		{"PUT tenants/agreed", `{"limit": 2}`, "tenants/agreed", `"limit":2`},
		{"PATCH tenants/same", `{"limit": 7}`, "tenants/same", `"limit":7`},
		{"PUT calendars/holidays", `{"except": [{"days": ["2040-03-03"]}]}`, "calendars/holidays", "2040-03-03"},
	}
	held := []relayedEdit{
		{"PUT schedules/edited", may, "schedules/edited", inMay},
		{"POST schedules", `{"id": "posted", "cron": "` + inMay + `"}`, "schedules/posted", inMay},
		{"POST schedules", `{"id": "added", "task": "report", "cron": "` + inMay + `"}`, "schedules/added", inMay},
		{"POST schedules", `{"id": "pruned", "task": "report", "cron": "` + inMay + `"}`, "schedules/pruned", inMay},
		{"DELETE schedules/deleted", "", "schedules/deleted", "not-found"},
		{"POST schedules/unpaused/pause", "", "schedules/unpaused", `"paused":true`},
		{"POST schedules/rolled/rollback", `{"version": 1}`, "schedules/rolled", inJuly},
		{"PATCH queues/edited", `{"limit": 7}`, "queues/edited", `"limit":7`},
		{"DELETE queues/deleted", "", "queues/deleted", `"name":"deleted"`},
		{"PATCH tenants/edited", `{"limit": 7}`, "tenants/edited", `"limit":7`},
		{"PUT tenants/deleted", `{"limit": 7}`, "tenants/deleted", `"limit":7`},
	}

	d, ctx := newSharedDir(t)
	owner, _ := d.startRelease(append(before, apitest.WithMaxLevel(store.Level9))...)
	for _, id := range []string{"rolled", "rolled-along"} {
		apitest.NoError(t, owner.DefineSchedule(ctx, id, 0, []byte(`{"cron": "`+inAugust+`"}`)))
		apitest.NoError(t, owner.DefineSchedule(ctx, id, 0, []byte(may)))
	}
	s, api := d.startRelease(after...)
	succeed := func(e relayedEdit) {
		if got := e.send(ctx, api); got.Code >= http.StatusMultipleChoices {
			t.Errorf("%s %s: got %d %s", e.route, e.body, got.Code, got.Body)
		}
	}

	for _, e := range prompt {
		succeed(e)
	}
	invalid := relayedEdit{route: "PUT schedules/edited", body: `{"cron": "never"}`}
	apitest.WantEqual(t, "class of an invalid edit", invalid.send(ctx, api).Code/100, 4)

	var waiting sync.WaitGroup
	var returned atomic.Int32
	for _, e := range held {
		waiting.Go(func() {
			succeed(e)
			returned.Add(1)
		})
	}
	brief, cancel := context.WithTimeout(ctx, heldEditPatience)
	defer cancel()
	apitest.WantEqual(t, "status at the deadline", held[0].send(brief, api).Code, http.StatusServiceUnavailable)
	apitest.WantEqual(t, "held edits that returned", returned.Load(), 0)
	apitest.Shutdown(t, owner)
	waiting.Wait()

	for _, e := range append(prompt, held...) {
		if got := requestAPI(api, "GET "+e.read, "", "").Body.String(); !strings.Contains(got, e.want) {
			t.Errorf("%s %s: after the takeover got %s, want %s", e.route, e.body, got, e.want)
		}
	}
	apitest.WantEqual(t, "limit of the deleted queue", apitest.Root.Node(s).Replica.Queue("deleted").Limit, 0)
}

func TestLongStandby_RelayRejectsClientEditThatTakeoverUndoes(t *testing.T) {
	d, ctx := newSharedDir(t)
	d.startRelease()
	s, _ := d.startRelease(declareReport("added", scheduler.Cron(inAugust)))
	conn, err := grpc.NewClient(d.listen(s, remote.AllowSchedules()), grpc.WithTransportCredentials(insecure.NewCredentials()))
	apitest.NoError(t, err)
	defer conn.Close()

	for id, want := range map[string]codes.Code{"own": codes.OK, "added": codes.Unavailable} {
		edit := &pb.ScheduleEdit{Id: id, Fields: []byte(`{"task": "report", "cron": "` + inMay + `"}`)}
		_, err := pb.NewSchedulesClient(conn).EditSchedules(ctx, &pb.EditSchedulesRequest{Action: "Set", Edits: []*pb.ScheduleEdit{edit}})
		apitest.WantEqual(t, id, status.Code(err), want)
		_, err = scheduler.SchedulesOf(s).Get(ctx, id)
		apitest.WantEqual(t, id+" is missing", errors.Is(err, scheduler.ErrNotFound), want != codes.OK)
	}
}

// The schedule already has the state that the new release declares.
func TestLongStandby_ResumeWaitsForDeclaredPause(t *testing.T) {
	d, ctx := newSharedDir(t)
	owner, _ := d.startRelease(declareReport("nightly", scheduler.Cron(inJuly)))
	apitest.NoError(t, owner.PauseSchedule(ctx, "nightly"))
	s, _ := d.startRelease(scheduler.WithEdition(2027), declareReport("nightly", scheduler.Cron(inJuly), scheduler.Paused()))

	brief, cancel := context.WithTimeout(ctx, heldEditPatience)
	defer cancel()
	apitest.WantErr(t, "resume", s.ResumeSchedule(brief, "nightly"), context.DeadlineExceeded)
}
