package remote_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

var (
	pay = scheduler.NewJob[int]("pay", scheduler.AtMostOnce(), scheduler.InQueue("pay"), scheduler.Timeout(5*time.Second),
		scheduler.Meta("team", "finance"), scheduler.Requires("bank"))
	payByName = scheduler.NewJob[int]("pay")
)

// payWorker returns the options of a process whose handler of pay always fails.
func payWorker(calls *atomic.Int32) []scheduler.Option {
	return []scheduler.Option{scheduler.WithLabel("bank", "eu"), scheduler.WithFunc(pay, func(context.Context, int) error {
		calls.Add(1)
		return errors.New("declined")
	})}
}

// callAPI sends a request to the HTTP API of s, and decodes the response into out.
func callAPI(t *testing.T, s *scheduler.Scheduler, method, path, body string, out any) (status int) {
	t.Helper()
	req := httptest.NewRequestWithContext(t.Context(), method, "http://localhost/api/v1/"+path, strings.NewReader(body))
	req.RemoteAddr = "127.0.0.1:1"
	req.Header.Set("Content-Type", "application/json")
	req.SetBasicAuth("admin", "secret")
	res := httptest.NewRecorder()
	console.New(s, console.Config{Password: "secret"}).ServeHTTP(res, req)
	if out != nil {
		if err := json.Unmarshal(res.Body.Bytes(), out); err != nil || res.Code >= http.StatusBadRequest {
			t.Fatalf("%s %s: %d %s", method, path, res.Code, res.Body)
		}
	}
	return res.Code
}

func enqueueOverHTTP(t *testing.T, s *scheduler.Scheduler, body string) scheduler.Run {
	t.Helper()
	var created struct{ ID scheduler.RunID }
	callAPI(t, s, http.MethodPost, "runs", body, &created)
	return apitest.Get(t, s, created.ID)
}

func runsOf(t *testing.T, s *scheduler.Scheduler, task string) []scheduler.Run {
	t.Helper()
	var runs []scheduler.Run
	for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{task}})) {
		runs = append(runs, apitest.Get(t, s, r.ID))
	}
	return runs
}

func wantPayDefaults(t *testing.T, r scheduler.Run) {
	t.Helper()
	if r.Queue != "pay" || r.Meta["team"] != "finance" || r.Options["timeout"] != "5s" || r.Options["at_most_once"] != true {
		t.Errorf("run has the queue %q, metadata %v and options %v; want the task's defaults", r.Queue, r.Meta, r.Options)
	}
}

func writeSchedules(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "schedules.yaml")
	apitest.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// rawConn returns a connection to node a for a client in another language.
func (w *fixture) rawConn() *grpc.ClientConn {
	w.t.Helper()
	conn, err := grpc.NewClient("passthrough:///a:rpc", grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithContextDialer(w.net.Host("raw").Dial))
	apitest.NoError(w.t, err)
	w.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func TestTaskDefaults_ExplicitZeroOverrides(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		declared := scheduler.NewJob[int]("job", scheduler.In(time.Hour), scheduler.HeartbeatTimeout(time.Minute), scheduler.PauseOnFailure(time.Minute),
			scheduler.TotalTimeout(time.Minute), scheduler.ExpireAfter(time.Minute))
		s := apitest.Start(t, scheduler.WithFunc(declared, func(context.Context, int) error { return nil }))
		byName := func(opts ...scheduler.RunOption) scheduler.Run {
			future, err := scheduler.NewJob[int]("job").Enqueue(t.Context(), s, 1, opts...)
			apitest.NoError(t, err)
			return apitest.Get(t, s, future.ID())
		}
		overHTTP := func(options string) scheduler.Run {
			return enqueueOverHTTP(t, s, `{"task": "job", "input": 1, `+options+`}`)
		}

		for i, c := range []struct {
			run     scheduler.Run
			removed string
		}{
			{byName(), ""},
			{byName(scheduler.HeartbeatTimeout(0)), "heartbeat_timeout"},
			{byName(scheduler.PauseOnFailure(0)), "pause_on_failure"},
			{overHTTP(`"heartbeat_timeout": "0s"`), "heartbeat_timeout"},
			{overHTTP(`"pause_on_failure": "0s"`), "pause_on_failure"},
			{overHTTP(`"total_timeout": "none"`), "total_timeout"},
			{overHTTP(`"expire_after": "none"`), "expire_after"},
			{overHTTP(`"total_timeout": "0s", "heartbeat_timeout": null`), ""},
		} {
			for _, option := range []string{"heartbeat_timeout", "pause_on_failure", "total_timeout", "expire_after"} {
				if _, set := c.run.Options[option]; set == (option == c.removed) {
					t.Errorf("case %d: options = %v; want all defaults except %q", i, c.run.Options, c.removed)
				}
			}
		}
	})
}

func TestLongTaskDefaults_ApplyOnEveryPath(t *testing.T) {
	const once = `"every": "1m", "max_runs": 1`
	flow := scheduler.NewJob[int]("flow")
	flowHandler := scheduler.WithFunc(flow, func(ctx context.Context, _ int) error {
		_, err := payByName.Step(ctx, "pay", 1).Wait(ctx)
		return scheduler.Permanent(err)
	})
	post := func(path, body string) func(*fixture) error {
		return func(w *fixture) error { callAPI(w.t, w.s, http.MethodPost, path, body, new(any)); return nil }
	}

	for name, c := range map[string]struct {
		file    string
		node    scheduler.Option
		enqueue func(w *fixture) error
	}{
		"HTTP":          {enqueue: post("runs", `{"task": "pay", "input": 1}`)},
		"HTTP batch":    {enqueue: post("runs/many", `{"runs": [{"task": "pay", "input": 1}]}`)},
		"HTTP schedule": {enqueue: post("schedules", `{"id": "s", "task": "pay", "input": 1, `+once+`}`)},
		"HTTP graph":    {enqueue: post("schedules", `{"id": "s", "steps": [{"name": "a", "task": "pay", "input": 1}], `+once+`}`)},
		"Go":            {enqueue: func(w *fixture) error { return apitest.ErrOf(payByName.Enqueue(w.t.Context(), w.s, 1)) }},
		"Go client":     {enqueue: func(w *fixture) error { return apitest.ErrOf(payByName.Enqueue(w.t.Context(), w.client(), 1)) }},
		"Go step":       {enqueue: func(w *fixture) error { return apitest.ErrOf(flow.Enqueue(w.t.Context(), w.s, 1)) }},
		"Go schedule": {enqueue: func(w *fixture) error {
			return w.s.Schedule(w.t.Context(), "s", scheduler.Every(time.Minute), payByName.With(1), scheduler.MaxRuns(1))
		}},
		"Go signal": {enqueue: func(w *fixture) error {
			start := payByName.With(1, scheduler.Unique("u"))
			return apitest.ErrOf(w.client().SendSignal(w.t.Context(), scheduler.SignalRequest{Start: &start, Name: "go", Value: []byte("1")}))
		}},
		"gRPC": {enqueue: func(w *fixture) error {
			return apitest.ErrOf(pb.NewRunsClient(w.rawConn()).Enqueue(w.t.Context(), &pb.EnqueueRequest{Runs: []*pb.NamedRun{{Task: "pay", Input: []byte("1")}}}))
		}},

		// The node stores these before the worker connects.
		"file":        {file: `schedules: [{id: s, task: pay, input: 1, every: 5m, max_runs: 1}]`},
		"file graph":  {file: `schedules: [{id: s, steps: [{name: a, task: pay, input: 1}], every: 5m, max_runs: 1}]`},
		"declaration": {node: scheduler.WithSchedule("s", scheduler.Every(5*time.Minute), payByName.With(1), scheduler.MaxRuns(1))},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				opts := []scheduler.Option{scheduler.WithTasks("pay")}
				if c.file != "" {
					opts = append(opts, scheduler.WithScheduleFile(writeSchedules(t, c.file)))
				} else if c.node != nil {
					opts = append(opts, c.node)
				}
				w := &fixture{t: t, net: newNetwork(), s: apitest.Start(t, opts...)}
				w.serve("a", w.s)

				var calls, misplaced atomic.Int32
				w.startWorker(w.config("worker"), append(payWorker(&calls), flowHandler)...)
				w.startWorker(w.config("unlabeled"), payWorker(&misplaced)[1], scheduler.WithConcurrency(1000))
				if c.enqueue != nil {
					apitest.NoError(t, c.enqueue(w))
				}
				time.Sleep(6 * time.Minute)

				runs := runsOf(t, w.s, "pay")
				if len(runs) != 1 || runs[0].State != scheduler.Failed || calls.Load() != 1 || misplaced.Load() != 0 {
					t.Fatalf("got %d calls, %d without the label, and the runs %+v; want one failed run", calls.Load(), misplaced.Load(), runs)
				}
				wantPayDefaults(t, runs[0])
			})
		})
	}
}

func TestTaskDefaults_YieldToExplicitOptions(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		mail := scheduler.NewJob[int]("mail", scheduler.InQueue("mail"), scheduler.Priority(scheduler.High), scheduler.Timeout(time.Second),
			scheduler.Retry(scheduler.Backoff{Attempts: 3}), scheduler.Key("k"), scheduler.In(time.Hour), scheduler.Cost(2))
		w.startWorker(w.config("worker"), append(payWorker(new(atomic.Int32)), scheduler.WithFunc(mail, func(context.Context, int) error { return nil }))...)
		c, byName := w.client(), scheduler.NewJob[int]("mail")

		ids, err := c.EnqueueMany(t.Context(), []scheduler.Call{
			byName.With(1),
			byName.With(2, scheduler.InQueue(scheduler.DefaultQueue), scheduler.Priority(scheduler.Normal), scheduler.Retry(scheduler.Backoff{}),
				scheduler.Timeout(time.Minute), scheduler.Key("own"), scheduler.In(0)),
			scheduler.NewJob[int]("mail", scheduler.Timeout(time.Minute)).With(3), // a definition of its own
			byName.With(4),
		})
		apitest.NoError(t, err)
		time.Sleep(time.Minute)

		type view struct {
			Queue, Key string
			Priority   scheduler.PriorityClass
			Done       bool
			Options    []any
		}
		inherited := view{"mail", "k", scheduler.High, false, []any{"1s", 3.0, 2.0}}
		for i, want := range []view{
			inherited,
			{"default", "own", scheduler.Normal, true, []any{"1m0s", nil, 2.0}},
			{"default", "", scheduler.Normal, true, []any{"1m0s", nil, nil}},
			inherited,
		} {
			r := apitest.Get(t, w.s, ids[i])
			got := view{r.Queue, r.Key, r.Priority, r.State == scheduler.Succeeded, []any{r.Options["timeout"], r.Options["attempts"], r.Options["cost"]}}
			apitest.WantEqual(t, "run "+string(r.Input), got, want)
		}

		if r := enqueueOverHTTP(t, w.s, `{"task": "mail", "queue": "other", "timeout": "2s"}`); r.Queue != "other" || r.Options["timeout"] != "2s" || r.Key != "k" {
			t.Errorf("HTTP: got %+v", r)
		}
		_, err = payByName.Enqueue(t.Context(), c, 1, scheduler.Retry(scheduler.Backoff{Attempts: 2}))
		apitest.WantErr(t, "retrying an at-most-once task", err, scheduler.ErrInvalid)
	})
}

// These runs have no AtMostOnce option when they are created.
func TestAtMostOnce_FollowsTheHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		w := &fixture{t: t, net: newNetwork(), s: apitest.Start(t, scheduler.WithTasks("pay"), scheduler.WithDataDir(dir))}
		w.serve("a", w.s)
		enqueueOverHTTP(t, w.s, `{"task": "pay", "input": 1}`)
		callAPI(t, w.s, http.MethodPost, "schedules", `{"id": "s", "task": "pay", "input": 1, "every": "1m", "max_runs": 1}`, new(any))
		apitest.Enqueue(t, w.s, scheduler.NewJob[int]("pay", scheduler.Preemptible(), apitest.ExactBackoff(time.Second, 5)), 1)

		var calls atomic.Int32
		worker := w.startWorker(w.config("worker"), payWorker(&calls)...)
		time.Sleep(5 * time.Minute)
		apitest.NoError(t, worker.stop())
		apitest.Shutdown(t, w.s)

		runs := runsOf(t, apitest.Start(t, scheduler.WithDataDir(dir)), "pay")
		if len(runs) != 3 || calls.Load() != 3 {
			t.Errorf("got %d calls for %d runs, want 3 of each", calls.Load(), len(runs))
		}
		for _, r := range runs {
			if r.State != scheduler.Failed || r.Options["at_most_once"] != true {
				t.Errorf("run is %v with the options %v, want a failed at-most-once run", r.State, r.Options)
			}
		}
	})
}

func TestTaskDefaults_SurviveRestartAndRestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, restored := t.TempDir(), filepath.Join(t.TempDir(), "restored")
		w := &fixture{t: t, net: newNetwork(), s: apitest.Start(t, scheduler.WithDataDir(dir))}
		w.serve("a", w.s)
		if code := callAPI(t, w.s, http.MethodPost, "runs", `{"task": "pay"}`, nil); code/100 != 4 {
			t.Errorf("before the first worker: got the status %d, want a rejection", code)
		}
		apitest.NoError(t, w.startWorker(w.config("worker"), payWorker(new(atomic.Int32))...).stop())
		var backup bytes.Buffer
		apitest.NoError(t, w.s.Backup(t.Context(), &backup))
		apitest.Shutdown(t, w.s)
		apitest.NoError(t, scheduler.Restore(restored, &backup, ""))

		for _, dir := range []string{dir, restored} {
			s := apitest.Start(t, scheduler.WithDataDir(dir))
			time.Sleep(time.Hour)
			var list console.Tasks
			callAPI(t, s, http.MethodGet, "tasks", "", &list)
			apitest.WantEqual(t, "listed defaults", list.Tasks[0].Defaults, map[string]any{
				"queue": "pay", "at_most_once": true, "attempts": 1.0, "timeout": "5s", "meta": map[string]any{"team": "finance"}, "requires": map[string]any{"bank": []any{}},
			})
			wantPayDefaults(t, enqueueOverHTTP(t, s, `{"task": "pay", "input": 1}`))
		}
	})
}

func TestTaskDefaults_RollingDeploy(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		release := func(queue string) scheduler.Option {
			return scheduler.WithFunc(scheduler.NewJob[int]("job", scheduler.InQueue(queue)), func(context.Context, int) error { return nil })
		}
		want := func(when, queue string) {
			t.Helper()
			apitest.WantEqual(t, "queue "+when, enqueueOverHTTP(t, w.s, `{"task": "job", "input": 1}`).Queue, queue)
		}

		old := w.startWorker(w.config("old"), release("old"))
		next := w.startWorker(w.config("new"), release("new"))
		want("during the deploy", "new")

		w.partition("old", "a", true)
		time.Sleep(time.Minute)
		w.partition("old", "a", false)
		time.Sleep(2 * time.Minute)
		apitest.NoError(t, old.Health())
		want("after the old worker reconnected", "new")

		apitest.NoError(t, next.stop())
		time.Sleep(2 * time.Minute)
		want("after the rollback", "old")
	})
}

// Only node a has the handler, and the defaults outlive it.
func TestLongTaskDefaults_ReachNodesWithoutHandler(t *testing.T) {
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		if id == "a" {
			return payWorker(new(atomic.Int32))
		}
		return nil
	}, func(c *apitest.SimCluster) {
		wantPayDefaults(c.T, enqueueOverHTTP(c.T, c.Nodes["b"], `{"task": "pay", "input": 1}`))
		c.Kill("a")
		time.Sleep(time.Minute)
		wantPayDefaults(c.T, enqueueOverHTTP(c.T, c.Nodes["c"], `{"task": "pay", "input": 1}`))
	})
}

func TestLongTaskDefaults_AreStoredAfterUpgrade(t *testing.T) {
	level := uint16(store.Level2)
	local := scheduler.NewJob[int]("local", scheduler.InQueue("local"))
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		switch id {
		case "a":
			return []scheduler.Option{scheduler.WithFunc(local, func(context.Context, int) error { return nil })}
		case "c":
			return []scheduler.Option{apitest.WithMaxLevel(level)}
		}
		return nil
	}, func(c *apitest.SimCluster) {
		t, w := c.T, &fixture{t: c.T, net: c.Net}
		defer w.serve("a", c.Nodes["a"])()
		var logs apitest.LogBuffer
		worker := w.startWorker(w.config("worker"), append(payWorker(new(atomic.Int32)), logs.Capture(slog.LevelWarn))...)
		defer func() { apitest.NoError(t, worker.stop()) }()
		time.Sleep(time.Minute)
		apitest.NoError(t, worker.Health())
		apitest.WantEqual(t, "warnings", logs.CountLines("cannot store task defaults"), 1)
		apitest.WantEqual(t, "queue on the handler's node", enqueueOverHTTP(t, c.Nodes["a"], `{"task": "local"}`).Queue, "local")

		c.Stop("c")
		level = store.FormatLevel
		apitest.NoError(t, c.NewNode("c", cluster.Config{Peers: c.Peers()}).Start(t.Context()))
		time.Sleep(2 * time.Minute)
		wantPayDefaults(t, enqueueOverHTTP(t, c.Nodes["c"], `{"task": "pay", "input": 1}`))
		apitest.WantEqual(t, "queue on another node", enqueueOverHTTP(t, c.Nodes["b"], `{"task": "local"}`).Queue, "local")
	})
}

func TestTaskDefaults_AsJSON(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		conn := w.rawConn()
		open := func(defaults map[string]string) (*pb.OpenResponse, error) {
			return pb.NewWorkersClient(conn).Open(t.Context(), &pb.OpenRequest{Name: "python", Process: 1, Tasks: []string{"infer"}, Defaults: defaults})
		}
		for _, invalid := range []string{
			`[]`, `{`, `{"timeot": "1s"}`, `{"timeout": "soon"}`, `{"at_most_once": true, "attempts": 2}`, `{"uses": {"gpu": -1}}`, `{"requires": ["gpu"]}`,
			`{"broadcast": "skip_if_lost"}`, `{"queue": "` + store.Locks + `"}`, `{"start_within": 1}`, `{"at_most_once": true, "preemptible": true}`,
		} {
			if _, err := open(map[string]string{"infer": invalid}); status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), `"infer"`) {
				t.Errorf("%s: got %v, want an invalid argument that names the task", invalid, err)
			}
		}
		if _, err := open(map[string]string{"other": `{}`}); status.Code(err) != codes.InvalidArgument {
			t.Errorf("defaults of a task that the worker lacks: got %v", err)
		}

		const defaults = `{"queue": "gpu", "attempts": 3, "uses": {"gpu": 2}, "requires": {"zone": ["eu", "us"]}, "preemptible": true, "start_within": "10s"}`
		if res, err := open(map[string]string{"infer": defaults}); err != nil || !res.DefaultsStored {
			t.Fatalf("got %v, %v", res, err)
		}
		// A worker of an earlier release sends none.
		apitest.NoError(t, apitest.ErrOf(pb.NewWorkersClient(conn).Open(t.Context(), &pb.OpenRequest{Name: "old", Process: 1, Tasks: []string{"infer"}, Level: store.Level2})))
		var list console.Tasks
		var want map[string]any
		callAPI(t, w.s, http.MethodGet, "tasks", "", &list)
		apitest.NoError(t, json.Unmarshal([]byte(defaults), &want))
		apitest.WantEqual(t, "listed defaults", list.Tasks[0].Defaults, want)

		id := scheduler.NewRunID()
		req := &pb.EnqueueRequest{Runs: []*pb.NamedRun{{Id: id[:], Task: "infer", Input: []byte(`{"a": 1}`), Options: `{"attempts": 2}`}}}
		for existing := range 2 {
			res, err := pb.NewRunsClient(conn).Enqueue(t.Context(), req)
			if err != nil || !bytes.Equal(res.Runs[0], id[:]) || len(res.Existing) != existing {
				t.Fatalf("call %d: got %v, %v", existing+1, res, err)
			}
		}
		if r := apitest.Get(t, w.s, id); r.Queue != "gpu" || r.Options["attempts"] != 2.0 || string(r.Input) != `{"a":1}` {
			t.Errorf("got %+v", r)
		}

		for _, invalid := range []*pb.NamedRun{
			{Task: "infer", Input: []byte("{")},
			{Task: "infer", Id: []byte{1}},
			{Task: "infer", Options: `{"x": 1}`},
			{Task: "infer", At: 1, Delay: 1},
			{Task: scheduler.StepsTask},
			{},
		} {
			if _, err := pb.NewRunsClient(conn).Enqueue(t.Context(), &pb.EnqueueRequest{Runs: []*pb.NamedRun{invalid}}); status.Code(err) != codes.InvalidArgument {
				t.Errorf("%v: got %v, want an invalid argument", invalid, err)
			}
		}
	})
}
