package remote_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/escapement-go/scheduler/internal/inputlimit"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// An excess puts one field of a message just above its limit.
type excess struct {
	field string
	max   int
	set   func(protoreflect.Message)
}

// excessesOf returns an excess for each string, list and map in a message, except payloads.
func excessesOf(message protoreflect.MessageDescriptor) (all []excess) {
	for i := range message.Fields().Len() {
		f := message.Fields().Get(i)
		name := string(message.Name()) + "." + string(f.Name())
		limit := inputlimit.OfProtocol(name)
		long := protoreflect.ValueOfString(strings.Repeat("x", limit.Bytes+1))
		add := func(n int, set func(protoreflect.Message)) { all = append(all, excess{name, n, set}) }

		switch {
		case limit.IsPayload():
		case f.IsMap():
			add(limit.Bytes, func(m protoreflect.Message) { m.Mutable(f).Map().Set(long.MapKey(), f.MapValue().Default()) })
			add(limit.Items, func(m protoreflect.Message) {
				entries := m.Mutable(f).Map()
				for n := range limit.Items + 1 {
					entries.Set(protoreflect.ValueOfString(strconv.Itoa(n)).MapKey(), f.MapValue().Default())
				}
			})
			if f.MapValue().Kind() == protoreflect.StringKind && !limit.MapValue().IsPayload() {
				add(limit.Bytes, func(m protoreflect.Message) { m.Mutable(f).Map().Set(protoreflect.ValueOfString("k").MapKey(), long) })
			}
		case f.IsList():
			add(limit.Items, func(m protoreflect.Message) {
				list := m.Mutable(f).List()
				item := list.NewElement()
				for range limit.Items + 1 {
					list.Append(item)
				}
			})
			if f.Kind() == protoreflect.StringKind {
				add(limit.Bytes, func(m protoreflect.Message) { m.Mutable(f).List().Append(long) })
			}
		case f.Kind() == protoreflect.StringKind:
			add(limit.Bytes, func(m protoreflect.Message) { m.Set(f, long) })
		}

		if f.Message() == nil || f.IsMap() {
			continue
		}
		for _, inner := range excessesOf(f.Message()) {
			all = append(all, excess{inner.field, inner.max, func(m protoreflect.Message) {
				if f.IsList() {
					inner.set(m.Mutable(f).List().AppendMutable().Message())
				} else {
					inner.set(m.Mutable(f).Message())
				}
			}})
		}
	}
	return all
}

// firstError sends one request to a method of any kind.
func firstError(t *testing.T, conn *grpc.ClientConn, method protoreflect.MethodDescriptor, request proto.Message) error {
	t.Helper()
	desc := &grpc.StreamDesc{ClientStreams: method.IsStreamingClient(), ServerStreams: method.IsStreamingServer()}
	stream, err := conn.NewStream(t.Context(), desc, fmt.Sprintf("/%s/%s", method.Parent().FullName(), method.Name()))
	apitest.NoError(t, err)
	apitest.NoError(t, stream.SendMsg(request))
	return stream.RecvMsg(new(emptypb.Empty))
}

func TestLongLimits_CoverEveryRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := serveNode(t, grpc.MaxRecvMsgSize(64<<20)).rawConn()
		tested := make(map[string]bool)
		services := pb.File_escapement_v1_workers_proto.Services()
		for i := range services.Len() {
			for j := range services.Get(i).Methods().Len() {
				method := services.Get(i).Methods().Get(j)
				input, err := protoregistry.GlobalTypes.FindMessageByName(method.Input().FullName())
				apitest.NoError(t, err)

				for _, x := range excessesOf(method.Input()) {
					want := fmt.Sprintf("%q must have at most %d", x.field, x.max)
					if tested[want] && x.max > 100_000 { // such requests are slow
						continue
					}
					tested[want] = true

					request := input.New()
					x.set(request)
					err := firstError(t, conn, method, request.Interface())
					if status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), want) {
						t.Errorf("%s: got %.200v, want %s", method.Name(), err, want)
					}
				}
			}
		}
		if !tested[`"Line.source" must have at most 16384`] {
			t.Error("the search missed nested fields")
		}
	})
}

func TestLimits_ApplyInsideDocuments(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		conn := w.rawConn()
		_, err := pb.NewWorkersClient(conn).Open(t.Context(), &pb.OpenRequest{Name: "python", Process: 1, Tasks: []string{"render"}})
		apitest.NoError(t, err)

		for labels, want := range map[int]codes.Code{1000: codes.OK, 1001: codes.InvalidArgument} {
			var entries []string
			for i := range labels {
				entries = append(entries, fmt.Sprintf(`"k%d": "v"`, i))
			}
			requires := `"requires": {` + strings.Join(entries, ",") + "}"

			run := &pb.NamedRun{Task: "render", Input: []byte("1"), Options: "{" + requires + "}"}
			_, err := pb.NewRunsClient(conn).Enqueue(t.Context(), &pb.EnqueueRequest{Runs: []*pb.NamedRun{run}})
			apitest.WantEqual(t, fmt.Sprintf("enqueue with %d labels (%v)", labels, err), status.Code(err), want)

			edit := &pb.ScheduleEdit{Id: "s", Fields: []byte(`{"task": "render", "cron": "@yearly", ` + requires + "}")}
			res, err := pb.NewSchedulesClient(conn).EditSchedules(t.Context(), &pb.EditSchedulesRequest{Action: "Set", Edits: []*pb.ScheduleEdit{edit}})
			apitest.NoError(t, err)
			apitest.WantEqual(t, fmt.Sprintf("schedule with %d labels (%s)", labels, res.Results[0].Message), codes.Code(res.Results[0].Code), want)
		}
	}, remote.AllowSchedules())
}
