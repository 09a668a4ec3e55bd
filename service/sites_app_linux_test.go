package service_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/service"
)

func TestMain(m *testing.M) {
	harness.Main(map[string]harness.SubprocessMainFunc{"node": runNode, "greeter": runGreeter, "shop": runShop})
	testmain.Run(m)
}

// nodeArgs configures a process of the hub or of a site.
type nodeArgs struct {
	Cluster string
	Shared  string // the directory of the journal, and of the files that control handlers
	Flags   []string
}

// work is the input of a run.
type work struct {
	Name   string
	Takes  time.Duration
	Awaits string // a file that must exist before the handler returns
	Needs  string // a file without which it fails
}

// An execution is a line of the journal, which handlers append to when they start.
type execution struct {
	Run           scheduler.RunID
	Name, Cluster string
}

const journalFile = "journal"

var (
	workTask  = scheduler.NewTask[work, string]("work")
	orderTask = scheduler.NewJob[work]("order")
)

func runNode(parent *harness.ParentProcessConn) error {
	var args nodeArgs
	if err := parent.Parse(&args); err != nil {
		return err
	}
	os.Args = append(os.Args, args.Flags...)
	os.Clearenv() // a developer's webhook or backup settings must not apply
	for _, name := range []string{"CLUSTER_SECRET", "WORKER_TOKEN"} {
		if err := os.Setenv(name, "shared-by-the-nodes-of-this-test"); err != nil {
			return err
		}
	}

	service.Main(context.Background(), service.App{
		Name:     "sites",
		Handlers: []scheduler.Option{scheduler.WithHandler(workTask, args.execute), scheduler.WithFunc(orderTask, order)},
		Setup: func(_ context.Context, p *service.Process) error {
			p.Mux.Handle("POST /test", controlHandler{p.Scheduler})
			return nil
		},
	})
	return nil
}

func (a *nodeArgs) execute(ctx context.Context, in work) (string, error) {
	journal, err := os.OpenFile(filepath.Join(a.Shared, journalFile), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return "", err
	}
	defer journal.Close()
	if err := json.NewEncoder(journal).Encode(execution{scheduler.Current(ctx).ID(), in.Name, a.Cluster}); err != nil {
		return "", err
	}

	clock.Sleep(ctx, in.Takes)
	for !a.exists(in.Awaits) && ctx.Err() == nil {
		clock.Sleep(ctx, pollInterval)
	}
	if !a.exists(in.Needs) {
		return "", scheduler.Permanent(fmt.Errorf("%s is missing", in.Needs))
	}
	return a.Cluster, context.Cause(ctx)
}

// exists reports whether a shared file exists. It is true for "".
func (a *nodeArgs) exists(file string) bool {
	_, err := os.Stat(filepath.Join(a.Shared, file))
	return err == nil
}

// order is a workflow at the hub, with one step at the site "shop" and a compensation.
func order(ctx context.Context, in work) error {
	workTask.Step(ctx, "undo", work{Name: "undo"}, scheduler.Undo())
	_, err := workTask.Step(ctx, "ship", in, scheduler.Requires("site", "shop"), scheduler.Key(in.Name)).Wait(ctx)
	return err
}

// A request is a call from the test to a node's scheduler.
type request struct {
	Method string
	Name   string // of a site or schedule
	Runs   []scheduler.RunID
	Work   work
	Filter scheduler.RunFilter
}

// scheduleState is the part of a schedule that the scenarios compare.
type scheduleState struct {
	Version int
	Paused  bool
}

type controlHandler struct{ s *scheduler.Scheduler }

func (h controlHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var q request
	if err := json.NewDecoder(r.Body).Decode(&q); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	result, err := h.call(r.Context(), &q)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	_ = json.NewEncoder(w).Encode(result) // the test reports a truncated response
}

func (h controlHandler) call(ctx context.Context, q *request) (any, error) {
	switch s := h.s; q.Method {
	case "Delegate":
		return nil, h.delegate(ctx, q)
	case "Order":
		return s.Enqueue(ctx, orderTask.With(q.Work))
	case "Cancel":
		return nil, s.Cancel(ctx, q.Runs[0])
	case "Get":
		return s.Get(ctx, q.Runs[0])
	case "Runs":
		return collect(s.Runs(ctx, q.Filter))
	case "Ticks":
		return collect(s.Ticks(ctx, q.Name, q.Filter.From, q.Filter.To))
	case "Schedules":
		all, err := collect(s.Schedules(ctx))
		states := make(map[string]scheduleState)
		for _, sc := range all {
			states[sc.ID] = scheduleState{sc.Version, sc.Paused}
		}
		return states, err
	case "PauseSchedule":
		return nil, s.PauseSchedule(ctx, q.Name)
	case "RunNow":
		return s.RunNow(ctx, q.Name)
	case "RemoveSite":
		return nil, s.RemoveSite(ctx, q.Name)
	case "Stats":
		return s.Stats(ctx)
	case "Health":
		return s.Health(ctx), nil
	case "Workers":
		return s.Workers(ctx)
	}
	return nil, errors.ErrUnsupported
}

// delegate enqueues at-most-once runs for the named site, or for any. It is idempotent.
func (h controlHandler) delegate(ctx context.Context, q *request) error {
	site := scheduler.Requires("site")
	if q.Name != "" {
		site = scheduler.Requires("site", q.Name)
	}
	var calls []scheduler.Call
	for _, id := range q.Runs {
		calls = append(calls, workTask.With(q.Work, site, scheduler.AtMostOnce(), scheduler.WithID(id)))
	}
	_, err := h.s.EnqueueMany(ctx, calls)
	return err
}

func collect[T any](seq iter.Seq2[T, error]) (all []T, _ error) {
	for v, err := range seq {
		if err != nil {
			return nil, err
		}
		all = append(all, v)
	}
	return all, nil
}
