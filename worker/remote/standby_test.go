package remote_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A sharedDir is a data directory on which several schedulers start.
type sharedDir struct {
	t    *testing.T
	path string
}

func newSharedDir(t *testing.T) (sharedDir, context.Context) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)

	// On Windows, a socket with a long path needs the privilege to create symbolic links.
	path, err := os.MkdirTemp("", "") //nolint:usetesting // t.TempDir adds the test's name
	apitest.NoError(t, err)
	t.Cleanup(func() { apitest.NoError(t, os.RemoveAll(path)) })
	return sharedDir{t, path}, ctx
}

func (d sharedDir) options(opts ...scheduler.Option) []scheduler.Option {
	return append([]scheduler.Option{apitest.Quiet, scheduler.WithDataDir(d.path), remote.WithStandby(), scheduler.WithHandler(apitest.Echo, apitest.Echoes)}, opts...)
}

func (d sharedDir) start(opts ...scheduler.Option) *scheduler.Scheduler {
	d.t.Helper()
	return apitest.StartRealTime(d.t, d.options(opts...)...)
}

func (d sharedDir) create(opts ...scheduler.Option) *scheduler.Scheduler {
	d.t.Helper()
	s, err := scheduler.New(d.options(opts...)...)
	apitest.NoError(d.t, err)
	d.t.Cleanup(func() { _ = s.Shutdown(d.t.Context()) })
	return s
}

func (d sharedDir) poll(ctx context.Context, what string, done func() bool) {
	d.t.Helper()
	for !done() {
		if ctx.Err() != nil {
			d.t.Fatalf("timed out waiting for %s", what)
		}
		time.Sleep(5 * time.Millisecond)
	}
}

func responseTo(h http.Handler, path string) *httptest.ResponseRecorder {
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, path, nil)
	r.Header.Set("Authorization", "Bearer secret")
	h.ServeHTTP(w, r)
	return w
}

func TestLongStandby_TwoStandbysLoseNoCall(t *testing.T) {
	d, ctx := newSharedDir(t)
	owner := d.start()
	standbys := []*scheduler.Scheduler{d.start(), d.start()}
	var accepted atomic.Int64
	for range 5 {
		var stop atomic.Bool
		var callers sync.WaitGroup
		for _, s := range slices.Concat(standbys, standbys) {
			callers.Go(func() {
				for !stop.Load() {
					run, err := apitest.Echo.Enqueue(ctx, s, "", scheduler.WithID(scheduler.NewRunID()))
					if err == nil {
						_, err = run.Wait(ctx)
					}
					if err != nil {
						t.Error(err)
					}
					accepted.Add(1)
				}
			})
		}
		before := accepted.Load()
		d.poll(ctx, "calls", func() bool { return accepted.Load() > before+8 })
		apitest.Shutdown(t, owner)

		leads := func(s *scheduler.Scheduler) bool { return s.Health(ctx).Role == "leader" }
		d.poll(ctx, "the takeover", func() bool { return slices.ContainsFunc(standbys, leads) })
		stop.Store(true)
		callers.Wait()
		winner := slices.IndexFunc(standbys, leads)
		owner, standbys[winner] = standbys[winner], d.start()
	}
	apitest.WantEqual(t, "runs", len(apitest.Collect(t, standbys[0].Runs(ctx, scheduler.RunFilter{}))), int(accepted.Load()))
}

func TestStandby_AbortedDeployWritesNothing(t *testing.T) {
	d, ctx := newSharedDir(t)
	owner := d.start(apitest.WithMaxLevel(store.FormatLevel - 1))
	changes := func() int { return len(apitest.Collect(t, owner.Events(ctx, scheduler.EventFilter{}))) }
	before := changes()

	standby := d.start(scheduler.WithQueue("new", scheduler.Queue{Limit: 1}), scheduler.WithCron("new", "* * * * *", func(context.Context) error { return nil }))
	if h := standby.Health(ctx); !h.OK || h.Role != "standby" {
		t.Errorf("got health %+v, want a ready standby", h)
	}
	apitest.Shutdown(t, standby)

	apitest.WantEqual(t, "events", changes(), before)
	apitest.WantEqual(t, "level", owner.Health(ctx).Level, store.FormatLevel-1)
	apitest.WantErr(t, "Enqueue", apitest.ErrOf(apitest.Echo.Enqueue(ctx, standby, "")), scheduler.ErrClosed)
	apitest.WantErr(t, "Stats", apitest.ErrOf(standby.Stats(ctx)), scheduler.ErrClosed)
}

func TestLongStandby_CallsUseNewDeclarations(t *testing.T) {
	d, ctx := newSharedDir(t)
	owner := d.start(scheduler.WithQueue("old", scheduler.Queue{Limit: 1}))
	added := scheduler.NewTask[string, string]("added", scheduler.InQueue("new"), scheduler.ForTenant("ann"))
	s := d.start(
		scheduler.WithHandler(added, apitest.Echoes), scheduler.WithZone("Asia/Tokyo"),
		scheduler.WithQueue("old", scheduler.Queue{MaxWaiting: 1}), scheduler.WithQueue("new", scheduler.Queue{MaxWaiting: 1}),
		scheduler.WithTenant("pro", scheduler.Tenant{Limit: 9}), scheduler.WithTenant("free", scheduler.Tenant{Limit: 1}),
		scheduler.WithCalendar("holidays", scheduler.Days("2000-12-25")),
	)

	run := apitest.Enqueue(t, s, scheduler.NewTask[string, string]("added"), "by name")
	if got := apitest.Get(t, s, run.ID()); got.Queue != "new" || got.Tenant != "ann" || got.State != scheduler.Ready {
		t.Errorf("got %+v, want a ready run with the new task's defaults", got)
	}
	apitest.WantErr(t, "a full queue", apitest.ErrOf(added.Enqueue(ctx, s, "")), scheduler.ErrOverloaded)
	apitest.WantErr(t, "an unknown task", apitest.ErrOf(scheduler.NewJob[int]("typo").Enqueue(ctx, s, 0)), scheduler.ErrUnknownTask)
	for range 2 { // the owner's queue keeps its limits
		apitest.Enqueue(t, s, apitest.Echo, "", scheduler.InQueue("old"), scheduler.In(time.Hour))
	}
	if workers, err := owner.Workers(ctx); err != nil || slices.ContainsFunc(workers, func(w scheduler.Worker) bool { return w.Remote }) {
		t.Errorf("got workers %+v, %v, want no standby", workers, err)
	}

	apitest.NoError(t, s.SetTenant(ctx, "bob", scheduler.Tenant{Like: "pro"}))
	apitest.NoError(t, s.UpdateTenant(ctx, "free", func(t *scheduler.Tenant) error { t.Limit++; return nil }))
	when := scheduler.Cron("0 0 29 2 *", scheduler.Except(scheduler.NamedCalendar("holidays")))
	apitest.NoError(t, s.DefineSchedule(ctx, "a", 0, []byte(`{"cron": "0 0 29 2 *", "task": "added"}`)))
	apitest.NoError(t, scheduler.SchedulesOf(s).Set(ctx, "b", when, added.With("")))
	apitest.NoError(t, s.Schedule(ctx, "c", when, added.With("")))

	read := func() (lines []string) {
		for _, sc := range apitest.Collect(t, s.Schedules(ctx)) {
			lines = append(lines, fmt.Sprint(sc.ID, " ", sc.Tenant, " ", sc.Next.Location()))
		}
		free, err := s.Tenant(ctx, "free")
		names, namesErr := s.Calendars(ctx)
		return append(lines, fmt.Sprint(free.Limit, names, errors.Join(err, namesErr)))
	}
	want := []string{"a ann Asia/Tokyo", "b ann Asia/Tokyo", "c ann Asia/Tokyo", "2 [holidays] <nil>"}
	apitest.WantLines(t, "on the standby", read(), want...)
	apitest.Shutdown(t, owner)
	apitest.Wait(t, run)
	apitest.WantLines(t, "after the takeover", read(), want...)
}

func TestStandby_ChangesDeclaredSchedules(t *testing.T) {
	d, ctx := newSharedDir(t)
	declare := func(id, expr string) scheduler.Option {
		return scheduler.WithSchedule(id, scheduler.Cron(expr), apitest.Echo.With(""))
	}
	owner := d.start(declare("kept", "0 0 29 2 *"), declare("changed", "0 0 29 2 *"))
	s := d.start(declare("kept", "0 0 29 2 *"), declare("changed", "1 0 29 2 *"), declare("added", "0 0 29 2 *"))
	edit := func(ctx context.Context, id string) error {
		return s.Schedule(ctx, id, scheduler.Cron("7 0 29 2 *"), apitest.Echo.With(""))
	}
	apitest.NoError(t, edit(ctx, "kept"))
	apitest.NoError(t, apitest.ErrOf(s.RunNow(ctx, "changed")))
	apitest.NoError(t, s.PauseSchedule(scheduler.By(ctx, "安", "audit"), "kept"))
	events := apitest.Collect(t, owner.Events(ctx, scheduler.EventFilter{}))
	if !slices.ContainsFunc(events, func(e scheduler.Event) bool { return e.Author == "安" && e.Note == "audit" }) {
		t.Errorf("no event has the caller's author: %+v", events)
	}

	// The takeover would overwrite these.
	for _, id := range []string{"changed", "added"} {
		brief, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
		apitest.WantErr(t, id, edit(brief, id), context.DeadlineExceeded)
		cancel()
	}
	apitest.Shutdown(t, owner)
	apitest.NoError(t, errors.Join(edit(ctx, "changed"), edit(ctx, "added"), s.ResumeSchedule(ctx, "kept")))
	for _, sc := range apitest.Collect(t, s.Schedules(ctx)) {
		apitest.WantEqual(t, sc.ID, sc.Next.Minute(), 7)
	}
}

func TestLongStandby_StartChecksTakeover(t *testing.T) {
	daily := scheduler.Cron("0 0 * * *")
	except := func(name string) scheduler.Trigger {
		return daily.With(scheduler.Except(scheduler.NamedCalendar(name)))
	}
	badFile := scheduler.WithScheduleSource("file", func(context.Context) ([]byte, error) { return []byte("schedules: 1"), nil })
	for name, test := range map[string]struct {
		opts  []scheduler.Option
		valid bool
	}{
		"another node":       {opts: []scheduler.Option{scheduler.WithNodeID("other")}},
		"unknown task":       {opts: []scheduler.Option{scheduler.WithSchedule("s", daily, scheduler.NewJob[int]("typo").With(0))}},
		"unknown calendar":   {opts: []scheduler.Option{scheduler.WithSchedule("s", except("typo"), apitest.Echo.With(""))}},
		"unknown tier":       {opts: []scheduler.Option{scheduler.WithTenant("ann", scheduler.Tenant{Like: "typo"})}},
		"strict bad file":    {opts: []scheduler.Option{badFile, scheduler.WithStrictScheduleFiles()}},
		"tolerated bad file": {opts: []scheduler.Option{badFile}, valid: true},
		"stored names": {valid: true, opts: []scheduler.Option{
			scheduler.WithSchedule("s", except("stored"), scheduler.NewJob[int]("stored").With(0)), scheduler.WithTenant("ann", scheduler.Tenant{Like: "stored"}),
		}},
	} {
		t.Run(name, func(t *testing.T) {
			d, ctx := newSharedDir(t)
			owner := d.start(scheduler.WithTasks("stored"), scheduler.WithCalendar("stored", scheduler.Days("2000-12-25")), scheduler.WithTenant("stored", scheduler.Tenant{Limit: 1}))
			standby := d.create(test.opts...)
			got := standby.Start(ctx)
			apitest.Shutdown(t, standby)
			apitest.Shutdown(t, owner)
			if alone := d.create(test.opts...).Start(ctx); (got == nil) != test.valid || (alone == nil) != test.valid {
				t.Errorf("Start returned %v on a standby and %v alone, want success: %v", got, alone, test.valid)
			}
		})
	}
}

func TestStandby_RefusesNewerData(t *testing.T) {
	d, ctx := newSharedDir(t)
	d.start()
	apitest.WantErr(t, "Start", d.create(apitest.WithMaxLevel(store.FormatLevel-1)).Start(ctx), scheduler.ErrNewer)
}

func TestStandby_OwnerWithoutOption(t *testing.T) {
	d, ctx := newSharedDir(t)
	apitest.StartRealTime(t, scheduler.WithDataDir(d.path))
	ctx, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	apitest.WantErr(t, "Start", d.create().Start(ctx), scheduler.ErrInUse)
}

func TestStandby_OwnerStartsWithoutSocket(t *testing.T) {
	d, ctx := newSharedDir(t)
	apitest.NoError(t, os.WriteFile(filepath.Join(d.path, "standby"), nil, 0o600))
	h := d.start().Health(ctx)
	if !h.OK || !slices.ContainsFunc(h.Problems, func(p scheduler.HealthProblem) bool { return p.Kind == "standby_unavailable" }) {
		t.Errorf("got health %+v, want only a warning", h)
	}
}

func TestStandby_RejectsInvalidOptions(t *testing.T) {
	apitest.WantErr(t, "in memory", apitest.ErrOf(scheduler.New(remote.WithStandby())), scheduler.ErrInvalid)
	clustered := []scheduler.Option{
		scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"),
		scheduler.WithCluster(cluster.Config{Bind: "127.0.0.1:1", Secret: strings.Repeat("s", 16)}),
	}
	apitest.NoError(t, apitest.ErrOf(scheduler.New(clustered...)))
	apitest.WantErr(t, "in a cluster", apitest.ErrOf(scheduler.New(append(clustered, remote.WithStandby())...)), scheduler.ErrInvalid)
}

func TestStandby_RunReturnsFailedTakeover(t *testing.T) {
	d, ctx := newSharedDir(t)
	owner := d.start()
	apitest.NoError(t, owner.SetCalendar(ctx, "closed", scheduler.Days("2000-12-25")))
	s := d.create(scheduler.WithSchedule("s", scheduler.Cron("0 0 * * *", scheduler.Except(scheduler.NamedCalendar("closed"))), apitest.Echo.With("")))
	result := make(chan error, 1)
	go func() { result <- s.Run(ctx) }()
	<-s.Ready()

	apitest.NoError(t, owner.DeleteCalendar(ctx, "closed"))
	apitest.Shutdown(t, owner)
	if err := <-result; err == nil {
		t.Error("Run returned nil")
	}
	apitest.WantEqual(t, "liveness", responseTo(s.LivenessHandler(), "/").Code, http.StatusServiceUnavailable)
	apitest.WantEqual(t, "the next process", d.start().Health(ctx).Role, "leader")
}

func TestStandby_BackgroundRunsOnceAndDrains(t *testing.T) {
	for _, takesOver := range []bool{false, true} {
		d, ctx := newSharedDir(t)
		owner := d.start()
		var calls []error
		s := d.start(scheduler.WithBackground(func(running context.Context, s *scheduler.Scheduler) error {
			<-running.Done()
			calls = append(calls, apitest.ErrOf(apitest.Echo.Enqueue(ctx, s, "")))
			return nil
		}))
		if takesOver {
			apitest.Shutdown(t, owner)
			apitest.Stats(t, s)
		}
		apitest.Shutdown(t, s)
		apitest.WantEqual(t, "last calls", fmt.Sprint(calls), "[<nil>]")
	}
}

func TestLongStandby_ConsoleReportsDeploy(t *testing.T) {
	d, _ := newSharedDir(t)
	hook := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(hook.Close)
	owner, s := d.start(), d.start(console.WithWebhook(console.Webhook{URL: hook.URL}))
	ui := console.New(s, console.Config{Token: "secret"})
	paths := []string{"/", "/runs", "/api/v1/runs", "/api/v1/meta"}
	for _, path := range paths {
		if got := responseTo(ui, path); got.Code != http.StatusServiceUnavailable || !strings.Contains(got.Body.String(), "deploy is under way") {
			t.Errorf("%s: got %d %s", path, got.Code, got.Body)
		}
	}
	apitest.WantEqual(t, "health", responseTo(ui, "/api/v1/health").Code, http.StatusOK)

	apitest.Shutdown(t, owner)
	apitest.Stats(t, s)
	for _, path := range paths {
		apitest.WantEqual(t, path, responseTo(ui, path).Code, http.StatusOK)
	}
}

func TestDialOwner_NeedsRunningOwner(t *testing.T) {
	d, ctx := newSharedDir(t)
	if runtime.GOOS != "windows" { // see newSharedDir
		d.path = filepath.Join(d.path, strings.Repeat("long", 30)) // exceeds a socket address
	}
	d.path = filepath.Join(d.path, "data")
	dial := func() error { return apitest.ErrOf(remote.DialOwner(ctx, d.path, remote.Config{})) }
	apitest.WantErr(t, "without a directory", dial(), scheduler.ErrNoLeader)
	apitest.WantErr(t, "the directory", apitest.ErrOf(os.Stat(d.path)), os.ErrNotExist)

	private := filepath.Join(d.path, "standby")
	apitest.NoError(t, os.MkdirAll(private, 0o755))
	owner := d.start(scheduler.WithCodec(tenantPrefixCodec{}))
	if info, err := os.Stat(private); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o700 {
		t.Errorf("got %v, %v, want a private directory", info, err)
	}
	apitest.WantErr(t, "without the codec", dial(), scheduler.ErrInvalid)
	admin, err := remote.DialOwner(ctx, d.path, remote.Config{Codec: tenantPrefixCodec{}})
	apitest.NoError(t, err)
	defer admin.Close()
	apitest.NoError(t, scheduler.SchedulesOf(admin).Set(ctx, "s", scheduler.Every(time.Hour), apitest.Echo.With("")))

	apitest.Shutdown(t, owner)
	apitest.WantErr(t, "after the owner's exit", dial(), scheduler.ErrNoLeader)
}

// A tenantPrefixCodec stands for encryption with a key per tenant.
type tenantPrefixCodec struct{}

func (tenantPrefixCodec) Encode(_ context.Context, r scheduler.Run, plain []byte) ([]byte, error) {
	return append([]byte(r.Tenant+":"), plain...), nil
}

func (tenantPrefixCodec) Decode(_ context.Context, r scheduler.Run, data []byte) ([]byte, error) {
	plain, ok := strings.CutPrefix(string(data), r.Tenant+":")
	if !ok {
		return nil, errors.New("wrong key")
	}
	return []byte(plain), nil
}

func TestStandby_CodecSeesOwnersDefaults(t *testing.T) {
	d, _ := newSharedDir(t)
	codec := scheduler.WithCodec(tenantPrefixCodec{})
	d.start(codec, scheduler.WithHandler(scheduler.NewTask[string, string]("old", scheduler.ForTenant("ann"), scheduler.AtMostOnce()), apitest.Echoes))
	s := d.start(codec)
	run := apitest.Enqueue(t, s, scheduler.NewTask[string, string]("old"), "secret")
	apitest.Wait(t, run)
	apitest.WantEqual(t, "tenant", apitest.Get(t, s, run.ID()).Tenant, "ann")
}

func TestLongStandby_WorkflowAcrossTakeover(t *testing.T) {
	d, ctx := newSharedDir(t)
	counter, add := scheduler.NewTask[int, int]("counter"), scheduler.NewUpdate[int, int]("add")
	release := []scheduler.Option{scheduler.WithCodec(tenantPrefixCodec{}), scheduler.WithHandler(counter, func(ctx context.Context, sum int) (int, error) {
		for _, name := range []string{"first", "second"} {
			request, err := add.Receive(ctx, name).Wait(ctx)
			if err != nil {
				return 0, err
			}
			sum += request.Value
			if err := errors.Join(scheduler.Publish(ctx, sum), request.Reply(ctx, sum, nil)); err != nil {
				return 0, err
			}
		}
		return sum, nil
	})}
	owner, s := d.start(release...), d.start(release...)

	sum, id, err := add.CallOrStart(ctx, s, counter.With(1, scheduler.Unique("key"), scheduler.ForTenant("ann")), 2)
	apitest.WantEqual(t, "first reply", fmt.Sprint(sum, err), "3 <nil>")
	var states []int
	for state, err := range scheduler.Watch[int](ctx, s, id) {
		apitest.NoError(t, err)
		states = append(states, state)
		if len(states) == 1 {
			apitest.Shutdown(t, owner)
			apitest.WantEqual(t, "second reply", fmt.Sprint(add.Call(ctx, s, id, 4)), "7 <nil>")
		}
	}
	apitest.WantEqual(t, "states", states, []int{3, 7})
}

// The new release sets at run time what the old one declared.
func TestStandby_PruningLosesNoChange(t *testing.T) {
	d, ctx := newSharedDir(t)
	when, limits := scheduler.Cron("0 0 29 2 *"), scheduler.Tenant{Limit: 1}
	owner := d.start(scheduler.WithApp("app", 1), scheduler.WithSchedule("s", when, apitest.Echo.With("")), scheduler.WithTenant("ann", limits))
	s := d.start(scheduler.WithApp("app", 2), scheduler.WithPrune())

	var postponed []func(context.Context) error
	for _, call := range []func(context.Context) error{
		func(ctx context.Context) error { return s.Schedule(ctx, "s", when, apitest.Echo.With("")) },
		func(ctx context.Context) error { return s.SetTenant(ctx, "ann", limits) },
	} {
		brief, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
		if err := call(brief); err != nil {
			postponed = append(postponed, call)
		}
		cancel()
	}
	apitest.Shutdown(t, owner)
	for _, call := range postponed {
		apitest.NoError(t, call(ctx))
	}

	ann, err := s.Tenant(ctx, "ann")
	apitest.WantEqual(t, "limit and schedules", fmt.Sprint(ann.Limit, len(apitest.Collect(t, s.Schedules(ctx))), err), "1 1 <nil>")
}

func TestLongStandby_StrictOwnerLeavesNewInputs(t *testing.T) {
	type before struct{ Amount int }
	type after struct{ Amount, Discount int }
	d, ctx := newSharedDir(t)
	owner := d.start(scheduler.WithStrictInputs(),
		scheduler.WithHandler(scheduler.NewTask[before, int]("bill"), func(_ context.Context, in before) (int, error) { return in.Amount, nil }))
	bill := scheduler.NewTask[after, int]("bill")
	s := d.start(scheduler.WithHandler(bill, func(_ context.Context, in after) (int, error) { return in.Amount - in.Discount, nil }))

	run := apitest.Enqueue(t, s, bill, after{10, 3})
	d.poll(ctx, "the owner's attempt", func() bool { return apitest.Get(t, s, run.ID()).Error != "" })
	apitest.Shutdown(t, owner)
	apitest.WantEqual(t, "result", fmt.Sprint(run.Wait(ctx)), "7 <nil>")
}

func TestStandby_KeepsCallersTrace(t *testing.T) {
	d, ctx := newSharedDir(t)
	tracing := scheduler.WithTracerProvider(sdktrace.NewTracerProvider())
	owner, s := d.start(tracing), d.start(tracing)
	id := trace.TraceID{7}
	ctx = trace.ContextWithSpanContext(ctx, trace.NewSpanContext(trace.SpanContextConfig{TraceID: id, SpanID: trace.SpanID{1}, TraceFlags: trace.FlagsSampled}))

	for _, call := range []scheduler.Call{apitest.Echo.With(""), apitest.Echo.With("", scheduler.SharedTrace())} {
		enqueued, err := s.Enqueue(ctx, call)
		apitest.NoError(t, err)
		started, err := scheduler.NewSignal[int]("bell").SendOrStart(ctx, s, call.With(scheduler.WithID(scheduler.NewRunID())), 1)
		apitest.NoError(t, err)
		for _, run := range []scheduler.RunID{enqueued, started} {
			_, stored, err := apitest.Root.Get(ctx, owner, store.RunID(run))
			apitest.NoError(t, err)
			if stored.More == nil || !strings.Contains(stored.More.Trace, id.String()) {
				t.Errorf("run %v lacks the caller's trace: %+v", run, stored.More)
			}
		}
	}
}

func TestStandby_ReadStoresNoDeclaration(t *testing.T) {
	d, ctx := newSharedDir(t)
	owner, s := d.start(), d.start(scheduler.WithTenant("ann", scheduler.Tenant{Limit: 1}))
	read := func(s *scheduler.Scheduler) string { return fmt.Sprint(s.Tenant(ctx, "ann")) }
	before, onStandby := read(owner), read(s)
	apitest.WantEqual(t, "the owner's tenant", read(owner), before)

	apitest.Shutdown(t, owner)
	apitest.Stats(t, s)
	apitest.WantEqual(t, "the standby's tenant", onStandby, read(s))
}

func TestStandby_KeepsCalendarsForTakeover(t *testing.T) {
	d, ctx := newSharedDir(t)
	declare := func(name string) scheduler.Option { return scheduler.WithCalendar(name, scheduler.Days("2000-12-25")) }
	owner := d.start(declare("declared"), declare("used"), declare("unused"))
	s := d.start(declare("declared"), scheduler.WithSchedule("s", scheduler.Cron("0 0 * * *", scheduler.Except(scheduler.NamedCalendar("used"))), apitest.Echo.With("")))

	apitest.NoError(t, s.DeleteCalendar(ctx, "unused"))
	for _, name := range []string{"declared", "used"} {
		brief, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
		apitest.WantErr(t, name, s.DeleteCalendar(brief, name), scheduler.ErrNoLeader)
		cancel()
	}
	apitest.Shutdown(t, owner)
	apitest.WantErr(t, "a calendar in use", s.DeleteCalendar(ctx, "used"), scheduler.ErrConflict)
	apitest.NoError(t, s.DeleteCalendar(ctx, "declared"))
}

func TestLongStandby_LogsWaitingCall(t *testing.T) {
	thorough.Only(t)
	d, ctx := newSharedDir(t)
	var logs apitest.LogBuffer
	owner, s := d.start(), d.start(logs.Capture(slog.LevelWarn))
	result := make(chan error, 1)
	go func() { result <- apitest.ErrOf(s.Stats(ctx)) }()
	d.poll(ctx, "the caller's stack", func() bool { return logs.CountLines(t.Name()) > 0 })
	apitest.Shutdown(t, owner)
	apitest.NoError(t, <-result)
}
