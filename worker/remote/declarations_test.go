package remote_test

import (
	"context"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// shop returns the options of a release of the application "shop" that has an hourly
// schedule for each ID.
func shop(generation uint64, ids ...string) []scheduler.Option {
	opts := []scheduler.Option{scheduler.WithApp("shop", generation), echoHandler}
	for _, id := range ids {
		opts = append(opts, scheduler.WithSchedule(id, scheduler.Every(time.Hour), echo.With(id)))
	}
	return opts
}

func storedSchedules(s *scheduler.Scheduler) map[string]*store.Schedule {
	all := make(map[string]*store.Schedule)
	apitest.Root.Node(s).Replica.View(func(st *store.State) {
		for ref := range st.Schedules() {
			all[ref.Schedule().ID] = ref.Schedule()
		}
	})
	return all
}

func wantSchedules(t *testing.T, s *scheduler.Scheduler, when string, want ...string) {
	t.Helper()
	var got []string
	for id := range storedSchedules(s) {
		got = append(got, id)
	}
	slices.Sort(got)
	apitest.WantEqual(t, "schedules "+when, got, want)
}

func storedQueue(s *scheduler.Scheduler, name string) (q store.Queue) {
	apitest.Root.Node(s).Replica.View(func(st *store.State) { q = st.Queue(name).Queue })
	return q
}

// rejection returns the error with which a worker stops by itself.
func (w *fixture) rejection(opts ...scheduler.Option) error {
	w.t.Helper()
	worker, err := remote.NewWorker(w.config("rejected"), append(opts, apitest.Quiet)...)
	if err != nil {
		return err
	}
	return worker.Run(w.timeout(time.Minute))
}

func TestLongDeclarations_MatchThoseOfNode(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		rate, breaker := scheduler.Rate{N: 5, Per: time.Second, Burst: 2}, scheduler.Breaker{Share: 0.5, Min: 3, Within: time.Hour, MaxPause: time.Minute}
		queue := scheduler.Queue{
			Limit: 2, KeyLimit: 1, Rate: rate, KeyRate: rate, MaxWaiting: 9, Breaker: breaker, Routing: scheduler.ByKey,
			Ordered: true, MaxActive: 4, KeyMaxActive: 1, KeyBreaker: scheduler.Breaker{OnRetryAfter: true}, StrictRate: true,
		}
		for field, value := range reflect.ValueOf(queue).Fields() {
			if value.IsZero() {
				t.Errorf("set Queue.%s, to test that workers send it", field.Name)
			}
		}

		var ticks atomic.Int32
		opts := append(payWorker(new(atomic.Int32)),
			scheduler.WithApp("shop", 1), scheduler.WithZone("Europe/Berlin"), scheduler.WithQueue("pay", queue), scheduler.WithQueue("plain", scheduler.Queue{}),
			scheduler.WithCron("tick", "* * * * *", func(context.Context) error { ticks.Add(1); return nil }),
			scheduler.WithSchedule("typed", scheduler.Cron("0 9 1 * *"), pay.With(1), scheduler.Paused()),
			scheduler.WithSchedule("named", scheduler.Every(time.Hour), payByName.With(2)),
			scheduler.WithScheduleFile(writeSchedules(t, `schedules: [{id: file, task: pay, input: 3, cron: "0 3 * * *"}, {id: graph, every: 1h, steps: [{name: a, task: tick}]}]`)))
		w.startWorker(w.config("first"), opts...)
		w.startWorker(w.config("second"), opts...)
		time.Sleep(3*time.Minute + 30*time.Second)
		apitest.WantEqual(t, "ticks", ticks.Load(), 3)

		node := apitest.Start(t, opts...)
		wantSchedules(t, w.s, "of the workers", "file", "graph", "named", "tick", "typed")
		for id, want := range storedSchedules(node) {
			got := storedSchedules(w.s)[id]
			if !store.SameDefinition(got, want) || got.Declared != want.Declared || got.App != "shop" || got.Paused != want.Paused || got.Version != 1 {
				t.Errorf("schedule %s:\n got %+v\nwant %+v", id, got, want)
			}
		}
		for _, name := range []string{"pay", "plain"} {
			apitest.WantEqual(t, "queue", storedQueue(w.s, name), storedQueue(node, name))
		}
	})
}

func TestDeclarations_RollingDeploy(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("other"), echoHandler, scheduler.WithApp("other", 9), scheduler.WithSchedule("foreign", scheduler.Every(time.Hour), echo.With("")))
		apitest.NoError(t, w.s.Schedule(t.Context(), "manual", scheduler.Every(time.Hour), echo.With("")))

		first := append(shop(1, "kept", "removed"), scheduler.WithPrune(), scheduler.WithQueue("q", scheduler.Queue{Limit: 1}), scheduler.WithQueue("gone", scheduler.Queue{Limit: 1}))
		old := w.startWorker(w.config("old"), first...)
		w.startWorker(w.config("new"), append(shop(2, "added"), scheduler.WithPrune(), scheduler.WithQueue("q", scheduler.Queue{Limit: 2}),
			scheduler.WithSchedule("kept", scheduler.Every(time.Hour), echo.With("changed")))...)

		var logs apitest.LogBuffer
		apitest.NoError(t, old.stop())
		old = w.startWorker(w.config("old"), append(first, logs.Capture(slog.LevelWarn))...)
		time.Sleep(time.Minute)
		wantSchedules(t, w.s, "during the deploy", "added", "foreign", "kept", "manual", "removed")
		apitest.WantEqual(t, "input", string(storedSchedules(w.s)["kept"].Input), `"changed"`)
		apitest.WantEqual(t, "limits", []uint32{storedQueue(w.s, "q").Limit, storedQueue(w.s, "gone").Limit}, []uint32{2, 1})
		apitest.WantEqual(t, "warnings of the old worker", logs.CountLines("newer release"), 1)
		apitest.WantEqual(t, "warnings about schedules that it lacks", logs.CountLines("stays active"), 1)
		apitest.WantEqual(t, "warnings that name the added schedule", logs.CountLines("=added"), 1)

		apitest.NoError(t, old.stop())
		time.Sleep(time.Minute)
		wantSchedules(t, w.s, "after the deploy", "added", "foreign", "kept", "manual")
		apitest.WantEqual(t, "limits", []uint32{storedQueue(w.s, "q").Limit, storedQueue(w.s, "gone").Limit}, []uint32{2, 0})
	})
}

func TestDeclarations_OlderWorkerAfterRename(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		cron := func(id string) scheduler.Option { // its task is renamed with it
			return scheduler.WithCron(id, "@daily", func(context.Context) error { return nil })
		}
		first := append(shop(1, "payroll"), scheduler.WithPrune(), cron("backup"))
		apitest.NoError(t, w.startWorker(w.config("old"), first...).stop())
		next := w.startWorker(w.config("new"), append(shop(2, "salaries"), scheduler.WithPrune(), cron("dump"))...)
		time.Sleep(time.Minute)

		var logs apitest.LogBuffer
		w.startWorker(w.config("old"), append(first, logs.Capture(slog.LevelWarn))...)
		time.Sleep(time.Minute)
		wantSchedules(t, w.s, "while both releases run", "dump", "salaries")

		apitest.NoError(t, next.stop())
		time.Sleep(time.Minute)
		wantSchedules(t, w.s, "after the rollback", "backup", "dump", "salaries")
		apitest.WantEqual(t, "warnings", logs.CountLines("a newer generation had pruned"), 1)
		if !slices.ContainsFunc(w.s.Health(t.Context()).Problems, func(p scheduler.HealthProblem) bool { return p.Kind == "schedule_recreated" && p.Subject == "backup" }) {
			t.Error("Health does not report the recreated schedule")
		}
	})
}

func TestLongDeclarations_PruneAfterFailover(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return nil }, func(c *apitest.SimCluster) {
		t, w := c.T, &fixture{t: c.T, net: c.Net}
		leader, followers := c.Leader(), c.Followers()
		stopLeader := w.serve(leader, c.Nodes[leader])
		old := w.startWorker(w.config("old", leader, followers[0]), shop(1, "removed")...)
		time.Sleep(10 * time.Second)
		next := w.startWorker(w.config("new", leader, followers[0]), append(shop(2, "added"), scheduler.WithPrune())...)
		time.Sleep(10 * time.Second)
		wantSchedules(t, c.Nodes[leader], "during the deploy", "added", "removed")

		defer w.serve(followers[0], c.Nodes[followers[0]])()
		stopLeader()
		c.Kill(leader)
		time.Sleep(time.Minute)
		apitest.NoError(t, old.stop())
		time.Sleep(time.Minute)
		wantSchedules(t, c.Nodes[followers[1]], "after the deploy", "added")
		apitest.NoError(t, next.stop())
	})
}

func TestDeclarations_InvalidOnesChangeNothing(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("other"), echoHandler, scheduler.WithApp("other", 1), scheduler.WithSchedule("foreign", scheduler.Every(time.Hour), echo.With("")))
		hourly := scheduler.Every(time.Hour)
		for text, c := range map[string]struct {
			option scheduler.Option
			want   error
		}{
			`app "other"`:     {scheduler.WithSchedule("foreign", hourly, echo.With("")), scheduler.ErrConflict},
			`task "missing"`:  {scheduler.WithSchedule("s", hourly, scheduler.NewJob[int]("missing").With(1)), scheduler.ErrUnknownTask},
			"reserved":        {scheduler.WithSchedule("s", hourly, scheduler.NewJob[int](scheduler.StepsTask).With(1)), scheduler.ErrInvalid},
			"WithMaxPayload":  {scheduler.WithSchedule("s", hourly, echo.With(strings.Repeat("x", 300<<10))), scheduler.ErrPayloadTooLarge},
			"holidays":        {scheduler.WithScheduleFile(writeSchedules(t, `schedules: [{id: s, task: echo, cron: "@daily", except: [{calendar: holidays}]}]`)), nil},
			`owner "other"`:   {scheduler.WithScheduleFile(writeSchedules(t, `{owner: other, prune: true, schedules: []}`)), scheduler.ErrInvalid},
			"schedules.yaml:": {scheduler.WithScheduleFile(writeSchedules(t, `schedules: [{id: s, task: echo, evry: 1h}]`)), nil},
		} {
			err := w.rejection(append(shop(1, "valid"), scheduler.WithQueue("q", scheduler.Queue{Limit: 1}), c.option)...)
			if err == nil || c.want != nil && !errors.Is(err, c.want) || !strings.Contains(err.Error(), text) || errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("got %v, want %v with %q", err, c.want, text)
			}
		}
		apitest.WantErr(t, "without WithApp", w.rejection(echoHandler, scheduler.WithQueue("q", scheduler.Queue{})), scheduler.ErrInvalid)

		wantSchedules(t, w.s, "after the rejections", "foreign")
		apitest.WantEqual(t, "limit", storedQueue(w.s, "q").Limit, 0)
	})
}

func TestDeclarations_NeedTheirOwnAuthorization(t *testing.T) {
	allow := remote.Authorize(func(context.Context, remote.Access) error { return nil })
	denyDeclare := remote.Authorize(func(_ context.Context, a remote.Access) error {
		if a.Method == "Declare" {
			return errors.New("no")
		}
		return nil
	})
	var seen remote.Declaration
	onlyShop := remote.AuthorizeDeclarations(func(_ context.Context, d remote.Declaration) error {
		if seen = d; d.App != "shop" {
			return errors.New("not your application")
		}
		return nil
	})
	declared := append(shop(1, "b", "a"), scheduler.WithQueue("q", scheduler.Queue{}), scheduler.WithPrune())
	wantDenied := func(w *fixture, text string, opts ...scheduler.Option) {
		w.t.Helper()
		if err := w.rejection(opts...); status.Code(err) != codes.PermissionDenied || !strings.Contains(err.Error(), text) {
			w.t.Errorf("got %v, want a denial with %q", err, text)
		}
		wantSchedules(w.t, w.s, "after the denial")
	}

	withNode(t, func(t *testing.T, w *fixture) {
		wantDenied(w, "AuthorizeDeclarations", declared...)
		apitest.NoError(t, w.startWorker(w.config("plain"), shop(1)...).Health())
	}, allow)
	withNode(t, func(_ *testing.T, w *fixture) { wantDenied(w, "no", declared...) }, denyDeclare, onlyShop)
	withNode(t, func(t *testing.T, w *fixture) {
		wantDenied(w, "not your application", append(slices.Clone(declared), scheduler.WithApp("other", 1))...)
		apitest.NoError(t, w.startWorker(w.config("worker"), declared...).stop())
		wantSchedules(t, w.s, "of the authorized worker", "a", "b")
		apitest.WantEqual(t, "declaration", seen, remote.Declaration{
			Worker: "worker", App: "shop", Schedules: []string{"a", "b"}, Tasks: []string{"echo"}, Queues: []string{"q"}, Prune: true,
		})
	}, allow, onlyShop)
}

func TestDeclarations_AgainstOlderCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := serveNode(t, grpc.UnaryInterceptor(func(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
			if info.FullMethod == pb.Declarations_Declare_FullMethodName {
				return nil, status.Error(codes.Unimplemented, "unknown service")
			}
			return next(ctx, req)
		}))
		apitest.WantErr(t, "older node", w.rejection(shop(1, "s")...), scheduler.ErrFormatLevel)
	})

	// An upgraded node can store them before the cluster's format is upgraded.
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{t: t, net: newNetwork(), s: apitest.Start(t, apitest.WithMaxLevel(store.Level2))}
		w.serve("a", w.s)
		w.startWorker(w.config("worker"), shop(1, "s")...)
		wantSchedules(t, w.s, "at level 2", "s")
		newer := scheduler.WithSchedule("newer", scheduler.Every(time.Hour), echo.With("", scheduler.Retain(time.Hour)))
		apitest.WantErr(t, "newer option", w.rejection(append(shop(1), newer)...), scheduler.ErrFormatLevel)
	})
}

func TestDeclare_InAnotherLanguage(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		conn := w.rawConn()
		open, err := pb.NewWorkersClient(conn).Open(t.Context(), &pb.OpenRequest{
			Name: "python", Process: 1, App: "ml", Tasks: []string{"train"}, Defaults: map[string]string{"train": `{"queue": "gpu"}`},
		})
		apitest.NoError(t, err)
		file := func(text string) []*pb.ScheduleFile { return []*pb.ScheduleFile{{Data: []byte(text)}} }
		declare := func(req *pb.DeclareRequest) error {
			req.Session = open.Session
			return apitest.ErrOf(pb.NewDeclarationsClient(conn).Declare(t.Context(), req))
		}

		for _, invalid := range []*pb.DeclareRequest{
			{Queues: map[string]string{"gpu": `{"Limit": -1}`}},
			{Queues: map[string]string{"gpu": `{"Limt": 1}`}},
			{Queues: map[string]string{store.Locks: `{}`}},
			{Schedules: []*pb.ScheduleRecord{{Command: []byte("junk")}}},
			{Files: file(`schedules: [`)},
			{Files: file(`schedules: [{id: s, task: train, cron: "@daily", except: [{ics: holidays.ics}]}]`)},
			{Files: file(`schedules: [{id: s, task: train, cron: "0 3 * * *"}]`), Zone: "Nowhere/Town"},
		} {
			if err := declare(invalid); status.Code(err) != codes.InvalidArgument {
				t.Errorf("%v: got %v, want an invalid argument", invalid, err)
			}
		}

		apitest.NoError(t, declare(&pb.DeclareRequest{
			Files: file(`{"schedules": [{"id": "s", "task": "train", "cron": "0 3 * * *"}]}`), Queues: map[string]string{"gpu": `{"Limit": 4}`},
		}))
		if sc := storedSchedules(w.s)["s"]; sc == nil || sc.App != "ml" || sc.Spec.Queue != "gpu" || storedQueue(w.s, "gpu").Limit != 4 {
			t.Errorf("got the schedule %+v and the queue %+v", sc, storedQueue(w.s, "gpu"))
		}
	})
}
