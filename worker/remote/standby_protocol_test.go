package remote_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/standby/socket"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

const (
	ownerCall  = "/escapement.standby.v1.Owner/Call"
	ownerRelay = "/escapement.standby.v1.Owner/Relay"
)

func (d sharedDir) dial() *grpc.ClientConn {
	d.t.Helper()
	conn, err := grpc.NewClient("passthrough:///owner", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return socket.Dial(ctx, d.path) }))
	apitest.NoError(d.t, err)
	d.t.Cleanup(func() { conn.Close() })
	return conn
}

// relay puts a proxy in front of the running owner. It calls after with each request that
// the owner has served, and an error replaces the response. HTTP requests go to after
// instead of the owner, and are then rejected.
func (d sharedDir) relay(after func(ctx context.Context, method, request string) error) {
	d.t.Helper()
	prereq.Unix(d.t, "moves a listening socket")
	moved := sharedDir{d.t, d.t.TempDir()}
	apitest.NoError(d.t, os.Rename(filepath.Join(d.path, socket.Dir), filepath.Join(moved.path, socket.Dir)))
	owner := moved.dial()
	listener, err := socket.Listen(d.path)
	apitest.NoError(d.t, err)

	stop := startServer(grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		method, _ := grpc.MethodFromServerStream(stream)
		req, res := new(wrapperspb.BytesValue), new(emptypb.Empty) // both keep unknown fields
		if method == ownerRelay {
			fetch, reject := wrapperspb.Bytes([]byte(`{}`)), wrapperspb.Bytes([]byte(`{"denied": true}`))
			if err := errors.Join(stream.SendMsg(fetch), stream.RecvMsg(req)); err != nil {
				return err
			}
			return errors.Join(after(stream.Context(), method, string(req.Value)), stream.SendMsg(reject))
		}

		if err := stream.RecvMsg(req); err != nil {
			return err
		}
		ownerErr := owner.Invoke(stream.Context(), method, req, res)
		if err := after(stream.Context(), method, string(req.Value)); err != nil {
			return err
		}
		if ownerErr != nil {
			return ownerErr
		}
		return stream.SendMsg(res)
	})), listener)
	d.t.Cleanup(func() { _ = stop() })
}

// A killed owner may have committed a call without responding.
func TestLongStandby_LostResponseHasOneEffect(t *testing.T) {
	d, ctx := newSharedDir(t)
	bell, waiter := scheduler.NewSignal[int]("bell"), scheduler.NewJob[int]("waiter")
	owner := d.start(scheduler.WithFunc(waiter, func(ctx context.Context, _ int) error { return apitest.ErrOf(bell.Next(ctx).Wait(ctx)) }))

	var lose atomic.Pointer[string] // part of the next request whose response is lost
	d.relay(func(_ context.Context, method, request string) error {
		if part := lose.Load(); part == nil || !strings.Contains(method+request, *part) {
			return nil
		}
		lose.Store(nil)
		if run, err := waiter.Find(ctx, owner, "key"); err == nil { // let the recipient release its key
			_, _ = run.Wait(ctx)
		}
		return status.Error(codes.Unavailable, "connection lost")
	})
	s := d.start()
	losing := func(part string, want error, call func() error) {
		t.Helper()
		lose.Store(&part)
		if err := call(); !errors.Is(err, want) || lose.Load() != nil {
			t.Errorf("%s: got %v, want %v after a lost response", part, err, want)
		}
	}
	runs := func(f scheduler.RunFilter) []scheduler.Run { return apitest.Collect(t, owner.Runs(ctx, f)) }

	losing("/Enqueue", nil, func() error { return apitest.ErrOf(apitest.Echo.Enqueue(ctx, s, "", scheduler.In(time.Hour))) })
	pending := runs(scheduler.RunFilter{})
	apitest.WantEqual(t, "enqueued runs", len(pending), 1)
	losing(`"signal"`, nil, func() error { return bell.Send(ctx, s, pending[0].ID, 1) })
	apitest.WantEqual(t, "signals", len(apitest.Get(t, owner, pending[0].ID).UnreadSignals), 1)
	losing("/Cancel", nil, func() error { return s.Cancel(ctx, pending[0].ID) })

	for i, identity := range []scheduler.RunOption{scheduler.Unique("key"), scheduler.WithID(scheduler.NewRunID())} {
		losing(`"signal"`, nil, func() error { return apitest.ErrOf(bell.SendOrStart(ctx, s, waiter.With(0, identity), 1)) })
		apitest.WantEqual(t, "started runs", len(runs(scheduler.RunFilter{Tasks: []string{"waiter"}})), i+1)
	}

	losing(`"set_schedule"`, nil, func() error { return s.Schedule(ctx, "s", scheduler.Cron("0 0 29 2 *"), apitest.Echo.With("")) })
	losing(`"change_schedule"`, nil, func() error { return apitest.ErrOf(s.RunNow(ctx, "s")) })
	apitest.WantEqual(t, "manual runs", len(runs(scheduler.RunFilter{Schedule: "s"})), 1)
	losing(`"change_schedules"`, scheduler.ErrOutcomeUnknown, func() error { return apitest.ErrOf(s.PauseSchedules(ctx, scheduler.ScheduleFilter{})) })
	losing(`"change_schedule"`, nil, func() error { return s.DeleteSchedule(ctx, "s") })

	// Another caller could have made the same change.
	losing("/Enqueue", scheduler.ErrOutcomeUnknown, func() error {
		return apitest.ErrOf(apitest.Echo.Enqueue(ctx, s, "", scheduler.WithID(scheduler.NewRunID())))
	})
	losing(`"put"`, scheduler.ErrOutcomeUnknown, func() error {
		return s.UpdateTenant(ctx, "ann", func(t *scheduler.Tenant) error { t.Limit++; return nil })
	})
	ann, err := owner.Tenant(ctx, "ann")
	apitest.WantEqual(t, "limit", fmt.Sprint(ann.Limit, err), "1 <nil>")
}

func TestLongStandby_ReadyWhileOwnerResponds(t *testing.T) {
	d, ctx := newSharedDir(t)
	d.start()
	var frozen sync.RWMutex
	d.relay(func(context.Context, string, string) error {
		frozen.RLock()
		defer frozen.RUnlock()
		return nil
	})
	s := d.start()
	ready := func() bool { return responseTo(s.ReadinessHandler(), "/").Code == http.StatusOK }

	frozen.Lock()
	d.poll(ctx, "a failed probe", func() bool { return !ready() })
	apitest.WantEqual(t, "problem", s.Health(ctx).Problems[0].Kind, "owner_silent")
	apitest.WantEqual(t, "liveness", responseTo(s.LivenessHandler(), "/").Code, http.StatusOK)
	frozen.Unlock()
	d.poll(ctx, "a successful probe", ready)
}

func TestOwner_RejectsWhatItWouldIgnore(t *testing.T) {
	d, ctx := newSharedDir(t)
	d.start()
	conn := d.dial()

	edit := &pb.ScheduleEdit{Id: "s"}
	edit.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 999, protowire.VarintType), 1))
	newer, err := (&store.Batch{Level: store.FormatLevel + 1}).MarshalMsg(nil)
	apitest.NoError(t, err)
	put, err := json.Marshal(map[string][]byte{"put": newer})
	apitest.NoError(t, err)

	for _, test := range []struct {
		method  string
		request proto.Message
	}{
		{"/escapement.Later/Call", new(emptypb.Empty)},
		{ownerCall, wrapperspb.Bytes([]byte(`{"later": true}`))},
		{ownerCall, wrapperspb.Bytes([]byte(`{"change_schedules": {"action": "Pause", "filter": {"later": true}}}`))},
		{ownerCall, wrapperspb.Bytes([]byte(`{"change_schedule": {"action": "Later", "id": "s"}}`))},
		{ownerCall, wrapperspb.Bytes(put)},
		{pb.Runs_Enqueue_FullMethodName, &pb.EnqueueRequest{Calls: newer}},
		{pb.Runs_List_FullMethodName, &pb.ListRequest{Filter: []byte(`{"Later": true}`)}},
		{pb.Schedules_EditSchedules_FullMethodName, &pb.EditSchedulesRequest{Action: "Pause", Edits: []*pb.ScheduleEdit{edit}}},
		{pb.Schedules_EditSchedules_FullMethodName, &pb.EditSchedulesRequest{Action: "Set", Edits: []*pb.ScheduleEdit{{Record: &pb.ScheduleRecord{Command: newer}}}}},
	} {
		err := conn.Invoke(ctx, test.method, test.request, new(emptypb.Empty))
		if details := status.Convert(err).Details(); len(details) != 1 || details[0].(*pb.Fault).Name != "format_level" {
			t.Errorf("%s %v: got %v, want ErrFormatLevel", test.method, test.request, err)
		}
	}
}

func TestOwner_NetworkClientsGainNoRights(t *testing.T) {
	d, ctx := newSharedDir(t)
	server := grpc.NewServer()
	remote.Register(server, d.start())
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	apitest.NoError(t, err)
	stop := startServer(server, listener)
	defer func() { _ = stop() }()
	conn, err := grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	apitest.NoError(t, err)
	defer conn.Close()

	for method, want := range map[string]codes.Code{ownerCall: codes.Unimplemented, pb.Schedules_ReadSchedules_FullMethodName: codes.PermissionDenied} {
		apitest.WantEqual(t, method, status.Code(conn.Invoke(ctx, method, new(emptypb.Empty), new(emptypb.Empty))), want)
	}
}

// The file holds the requests of releases 0.9.0 and 0.10.0, whose owners reject anything more.
// Never change it: if this test fails, omit the new field from calls that do not need it.
func TestStandby_SendsReleasedRequests(t *testing.T) {
	d, ctx := newSharedDir(t)
	d.start(scheduler.WithTasks("idle"))
	var mu sync.Mutex
	var sent []string
	timeLeft := regexp.MustCompile(`"timeout":\d+`)
	d.relay(func(_ context.Context, method, request string) error {
		mu.Lock()
		defer mu.Unlock()
		repeatedProbe := len(sent) > 0 && request == sent[0]
		if method == ownerCall && !repeatedProbe || method == ownerRelay || method == pb.Runs_List_FullMethodName {
			sent = append(sent, timeLeft.ReplaceAllString(request, `"timeout":1`))
		}
		return nil
	})
	s := d.start(scheduler.WithTenant("pro", scheduler.Tenant{Limit: 2}))

	id, err := scheduler.ParseRunID("019b76da-a800-7000-8000-000000000001")
	idle, bell := scheduler.NewJob[int]("idle"), scheduler.NewSignal[int]("bell").WithKey("key")
	apitest.NoError(t, errors.Join(err,
		s.SetQueue(ctx, "q", scheduler.Queue{Limit: 1}),
		s.UpdateTenant(ctx, "ann", func(t *scheduler.Tenant) error { t.Like = "pro"; return nil }),
		s.SetCalendar(ctx, "c", scheduler.Days("2000-12-25")),
		apitest.ErrOf(s.Calendar(ctx, "c")),
		apitest.ErrOf(s.Calendars(ctx)),
		apitest.ErrOf(bell.SendOrStart(ctx, s, idle.With(1, scheduler.WithID(id)), 1)),
		bell.Send(ctx, s, id, 2),
		s.Schedule(ctx, "s", scheduler.Cron("0 0 29 2 *"), idle.With(1, scheduler.InQueue("q"))),
		s.DefineSchedule(ctx, "s", 1, []byte(`{"input": 2}`)),
		s.PauseSchedule(scheduler.AsOperation(ctx, id), "s"),
		apitest.ErrOf(s.DeleteSchedules(ctx, scheduler.ScheduleFilter{Prefix: "s", Tenants: []string{}})),
	))
	apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{}))
	scope := console.Scope{Tenants: []string{"ann"}, Queues: []string{"q"}}
	api := console.New(s, console.Config{Token: "secret", Scope: func(*http.Request) console.Scope { return scope }})
	requestAPI(api, "POST runs", `{"task": "idle"}`, "key")

	mu.Lock()
	defer mu.Unlock()
	want, err := os.ReadFile("testdata/standby-requests-0.9.0.jsonl")
	apitest.NoError(t, err)
	apitest.WantLines(t, "requests", sent, strings.Fields(string(want))...)
}

func TestLongStandby_CallsWithoutDeadlineGiveUp(t *testing.T) {
	thorough.Only(t)
	frozen, ctx := newSharedDir(t)
	frozen.start()
	frozen.relay(func(ctx context.Context, method, _ string) error {
		if method == pb.Runs_Enqueue_FullMethodName {
			<-ctx.Done()
		}
		return ctx.Err()
	})
	standby := frozen.start()

	stopped, _ := newSharedDir(t)
	owner := stopped.start()
	admin, err := remote.DialOwner(ctx, stopped.path, remote.Config{})
	apitest.NoError(t, err)
	defer admin.Close()
	apitest.Shutdown(t, owner)

	var calls sync.WaitGroup
	for client, want := range map[scheduler.Client]error{standby: scheduler.ErrOutcomeUnknown, admin: scheduler.ErrNoLeader} {
		calls.Go(func() {
			if _, err := apitest.Echo.Enqueue(ctx, client, ""); !errors.Is(err, want) || ctx.Err() != nil {
				t.Errorf("%T: got %v, want %v before the test's deadline", client, err, want)
			}
		})
	}
	calls.Wait()
}
