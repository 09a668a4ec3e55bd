//go:build !race

package main

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/tinylib/msgp/msgp"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/inputlimit"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A protocolClient has the sessions of a site and of a worker that holds a lease, so that
// its requests are not refused before they are read.
type protocolClient struct {
	*cappedNode
	conn         *grpc.ClientConn
	worker, site *pb.OpenResponse
	lease        *pb.Assignment
}

// connect also registers task "m", whose runs get 16 KiB of metadata by default.
func (n *cappedNode) connect() *protocolClient {
	conn, err := grpc.NewClient(n.grpcAddress, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(64<<20)))
	apitest.NoError(n.T, err)
	n.Cleanup(func() { conn.Close() })
	n.ctx = metadata.AppendToOutgoingContext(n.ctx, "authorization", "Bearer secret-of-the-workers")
	c, workers := &protocolClient{cappedNode: n, conn: conn}, pb.NewWorkersClient(conn)

	site, err := pb.NewSitesClient(conn).OpenSite(n.ctx, &pb.OpenSiteRequest{Cluster: "c", Worker: &pb.OpenRequest{Name: "site", Process: 1}})
	apitest.NoError(n.T, err)
	c.site = &pb.OpenResponse{Session: site.Session, Cluster: site.Cluster}
	c.worker, err = workers.Open(n.ctx, &pb.OpenRequest{
		Name: "worker", Process: 1, Tasks: []string{"t", "m"}, Slots: 1, Patience: int64(time.Hour), App: "app",
		Defaults: map[string]string{"m": `{"meta":{"k":"` + strings.Repeat("x", 16<<10) + `"}}`},
	})
	apitest.NoError(n.T, err)

	n.create("POST runs", `{"task":"t"}`)
	stream, err := workers.Work(n.ctx)
	apitest.NoError(n.T, err)
	attach := &pb.Attach{Session: c.worker.Session, Credit: &pb.Credit{Any: 1, Slots: 1}}
	apitest.NoError(n.T, stream.Send(&pb.FromWorker{Frame: &pb.FromWorker_Attach{Attach: attach}}))
	for c.lease == nil {
		frame, err := stream.Recv()
		apitest.NoError(n.T, err)
		if runs := frame.GetAssign().GetRuns(); len(runs) > 0 {
			c.lease = runs[0]
		}
	}
	return c
}

// complete sets the identifying fields that m and its single messages lack.
func (c *protocolClient) complete(m protoreflect.Message, from *pb.OpenResponse) {
	values := map[protoreflect.Name]any{
		"session": from.Session, "cluster": from.Cluster, "run": c.lease.Run, "fence": c.lease.Fence,
		"name": "other", "process": uint64(2), "action": "Set",
	}
	for name, value := range values {
		if f := m.Descriptor().Fields().ByName(name); f != nil && !m.Has(f) {
			m.Set(f, protoreflect.ValueOf(value))
		}
	}
	for f, v := range m.Range {
		if f.Message() != nil && f.Cardinality() != protoreflect.Repeated {
			c.complete(v.Message(), from)
		}
	}
}

// send returns the first answer of a method such as "Runs/Enqueue".
func (c *protocolClient) send(method string, request proto.Message) error {
	from := c.worker
	if strings.HasPrefix(method, "Site") {
		from = c.site
	}
	c.complete(request.ProtoReflect(), from)
	if size := proto.Size(request); size > 4<<20 {
		c.Fatalf("gRPC would not deliver %d bytes", size)
	}

	stream, err := c.conn.NewStream(c.ctx, &grpc.StreamDesc{ServerStreams: true}, "/escapement.v1."+method)
	if err != nil {
		return err
	}
	_ = stream.SendMsg(request) // RecvMsg has the error
	return stream.RecvMsg(new(emptypb.Empty))
}

func sendMessage(t *testing.T, method, name string, request proto.Message) {
	t.Helper()
	withCappedNode(t, method+" "+name, func(n *cappedNode) string { return fmt.Sprint(n.connect().send(method, request)) })
}

// A fieldFiller makes one field of a message as large as possible.
type fieldFiller struct {
	name   string
	scalar bool
	fill   func(protoreflect.Message)
}

func fillersOf(message protoreflect.MessageDescriptor) (all []fieldFiller) {
	for i := range message.Fields().Len() {
		f := message.Fields().Get(i)
		name := string(f.Name())
		limit := inputlimit.OfProtocol(string(message.Name()) + "." + name).Items
		items := func(count int) func(protoreflect.Message) {
			return func(m protoreflect.Message) {
				list := m.Mutable(f).List()
				item := list.NewElement()
				for range count {
					list.Append(item)
				}
			}
		}

		switch {
		case f.IsMap():
			all = append(all, fieldFiller{name: name, fill: func(m protoreflect.Message) {
				for key := range int64(filling / 11) {
					m.Mutable(f).Map().Set(protoreflect.ValueOf(strconv.FormatInt(key, 36)).MapKey(), f.MapValue().Default())
				}
			}})
			continue
		case f.IsList():
			all = append(all, fieldFiller{name: name, fill: items(filling / 2)}, fieldFiller{name: name + " at the limit", fill: items(limit)})
		case f.Kind() == protoreflect.StringKind:
			all = append(all, fieldFiller{name, true, func(m protoreflect.Message) { m.Set(f, protoreflect.ValueOf(strings.Repeat("x", filling))) }})
		case f.Kind() == protoreflect.BytesKind:
			all = append(all, fieldFiller{name, true, func(m protoreflect.Message) {
				m.Set(f, protoreflect.ValueOf([]byte("["+strings.Repeat("{},", filling/3)+"0]")))
			}})
		}

		if f.Message() == nil {
			continue
		}
		for _, inner := range fillersOf(f.Message()) {
			all = append(all, fieldFiller{name + "." + inner.name, inner.scalar, func(m protoreflect.Message) {
				if f.IsList() {
					inner.fill(m.Mutable(f).List().AppendMutable().Message())
				} else {
					inner.fill(m.Mutable(f).Message())
				}
			}})
		}
	}
	return all
}

func TestLongLargestRequest_EveryRPC(t *testing.T) {
	thorough.Only(t)
	services := pb.File_escapement_v1_workers_proto.Services()
	for i := range services.Len() {
		for j := range services.Get(i).Methods().Len() {
			desc := services.Get(i).Methods().Get(j)
			method := fmt.Sprintf("%s/%s", desc.Parent().Name(), desc.Name())
			input, err := protoregistry.GlobalTypes.FindMessageByName(desc.Input().FullName())
			apitest.NoError(t, err)

			groups := make(map[string][]fieldFiller) // each shares a node
			var names []string
			for _, f := range fillersOf(desc.Input()) {
				if f.scalar {
					f.name = "strings"
				}
				if groups[f.name] == nil {
					names = append(names, f.name)
				}
				groups[f.name] = append(groups[f.name], f)
			}
			for _, name := range names {
				withCappedNode(t, method+" "+name, func(n *cappedNode) (answer string) {
					c := n.connect()
					for _, f := range groups[name] {
						request := input.New()
						f.fill(request)
						answer = fmt.Sprint(c.send(method, request.Interface()))
					}
					return answer
				})
			}
		}
	}
}

// emptyRecords returns MessagePack that is filled by a list of empty records. path leads to
// the list, and has keys of maps, and "0" for the only item of a list.
func emptyRecords(path string) (data []byte) {
	for key := range strings.FieldsSeq(path) {
		if key == "0" {
			data = msgp.AppendArrayHeader(data, 1)
		} else {
			data = msgp.AppendString(msgp.AppendMapHeader(data, 1), key)
		}
	}
	return append(msgp.AppendArrayHeader(data, filling), bytes.Repeat(msgp.AppendMapHeader(nil, 0), filling)...)
}

func TestLongLargestRequest_EmbeddedRecords(t *testing.T) {
	thorough.Only(t)
	for _, path := range []string{"c", "c 0 sp t"} { // any command may hold steps, the largest records
		data := emptyRecords(path)
		record := &pb.ScheduleRecord{Command: data}
		for method, request := range map[string]proto.Message{
			"Workers/Open":             &pb.OpenRequest{DefaultRecords: data},
			"Workers/Report":           &pb.ReportRequest{Records: data},
			"Workers/Steps":            &pb.StepsRequest{Ask: &pb.StepsRequest_Add{Add: data}},
			"Declarations/SetDefaults": &pb.SetDefaultsRequest{DefaultRecords: data},
			"Declarations/Declare":     &pb.DeclareRequest{Schedules: []*pb.ScheduleRecord{record}},
			"Schedules/EditSchedules":  &pb.EditSchedulesRequest{Edits: []*pb.ScheduleEdit{{Id: "s", Record: record}}},
			"Runs/Enqueue":             &pb.EnqueueRequest{Calls: data},
			"Runs/Signal":              &pb.SignalRequest{Extended: &pb.ExtendedSignal{Start: data}},
			"RunUpdates/Reschedule":    &pb.RescheduleRequest{Command: data},
			"Streams/AppendItems":      &pb.AppendItemsRequest{Command: data},
		} {
			sendMessage(t, method, path, request)
		}
	}

	for name, spec := range map[string][]byte{
		"empty labels": emptyRecords("l"),
		"false length": msgp.AppendArrayHeader(msgp.AppendString(msgp.AppendMapHeader(nil, 1), "l"), math.MaxInt32),
	} {
		data, err := store.EncodeCommand(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec}, Runs: []store.NewRun{{}}}})
		apitest.NoError(t, err)
		sendMessage(t, "Runs/Enqueue", name, &pb.EnqueueRequest{Calls: data})
	}

	calls := func(task string, count int) []byte {
		e := &store.Enqueue{Specs: [][]byte{(&store.Spec{Task: task, Queue: "default", SharedTrace: true}).Encode()}}
		for range count {
			e.Runs = append(e.Runs, store.NewRun{ID: store.RunID(scheduler.NewRunID()), ByName: store.Inherits})
		}
		data, err := store.EncodeCommand(store.Command{Kind: store.KindEnqueue, Enqueue: e})
		apitest.NoError(t, err)
		return data
	}
	sendMessage(t, "Runs/Enqueue", "calls", &pb.EnqueueRequest{Calls: calls("t", 149_000)})
	sendMessage(t, "Runs/Enqueue", "calls with default metadata", &pb.EnqueueRequest{Calls: calls("m", 149_000)})
	sendMessage(t, "Runs/Enqueue", "calls with a trace", &pb.EnqueueRequest{Calls: calls("t", 70_000), TraceContext: strings.Repeat("x", filling/2)})
}

func TestLongLargestRequest_EmbeddedJSON(t *testing.T) {
	thorough.Only(t)
	for _, d := range largeOptions() {
		options := d.within("{@}").text()
		sendMessage(t, "Runs/Enqueue", d.name, &pb.EnqueueRequest{Runs: []*pb.NamedRun{{Task: "t", Options: options}}})
		sendMessage(t, "Declarations/SetDefaults", d.name, &pb.SetDefaultsRequest{Defaults: map[string]string{"t": options}})
	}
	for _, d := range largeSchedules() {
		sendMessage(t, "Schedules/EditSchedules", d.name, &pb.EditSchedulesRequest{Edits: []*pb.ScheduleEdit{{Id: "s", Fields: []byte(d.text())}}})
		file := &pb.ScheduleFile{Name: "s.json", Data: []byte(d.within(`{"schedules":[@]}`).text())}
		sendMessage(t, "Declarations/Declare", d.name, &pb.DeclareRequest{Files: []*pb.ScheduleFile{file}})
	}

	open := &pb.OpenRequest{Tasks: strings.Split(repeated("#", 70), ","), Defaults: make(map[string]string)}
	for _, task := range open.Tasks {
		open.Defaults[task] = `{"requires":{` + longLabel() + "}}"
	}
	sendMessage(t, "Workers/Open", "long labels", open)
	sendMessage(t, "Runs/List", "tasks", &pb.ListRequest{Filter: []byte(`{"Tasks":[` + repeated(`"#"`, 0) + "]}")})
	sendMessage(t, "Sites/SyncSite", "alerts", &pb.SyncSiteRequest{Status: []byte(`{"alerts":[` + repeated("{}", 0) + "]}")})
}

// The items of these lists are valid, so the node does not stop at the first.
func TestLongLargestRequest_ValidItems(t *testing.T) {
	thorough.Only(t)
	runs := func(task string, count int) proto.Message {
		return &pb.EnqueueRequest{Runs: slices.Repeat([]*pb.NamedRun{{Task: task}}, count)}
	}
	sendMessage(t, "Runs/Enqueue", "too many runs", runs("t", filling/5))
	sendMessage(t, "Runs/Enqueue", "most runs", runs("t", 131_000))
	sendMessage(t, "Runs/Enqueue", "default metadata", runs("m", 131_000))

	reports := slices.Repeat([]*pb.Report{{Outcome: pb.Report_SUCCEEDED}}, 1_000_000)
	sendMessage(t, "Workers/Report", "too many reports", &pb.ReportRequest{Reports: reports})
	sendMessage(t, "Workers/Report", "most reports", &pb.ReportRequest{Reports: reports[:150_000]})
	sendMessage(t, "Workers/Report", "ended session", &pb.ReportRequest{Session: 1 << 40, Reports: reports})

	names := strings.Split(repeated("#", filling/6), ",")
	sendMessage(t, "Workers/Open", "too many tasks", &pb.OpenRequest{Tasks: names})
	sendMessage(t, "Workers/Open", "tasks", &pb.OpenRequest{Tasks: names[:100_000]})
	sendMessage(t, "Workers/Open", "queues", &pb.OpenRequest{Queues: names[:100_000]}) // each is stored, which takes about 2 KB

	for name, text := range map[string]string{"files": "{}", "invalid files": `{"schedules":[` + repeated("1", 50_000) + "]}"} {
		files := slices.Repeat([]*pb.ScheduleFile{{Data: []byte(text)}}, filling/(len(text)+4))
		sendMessage(t, "Declarations/Declare", name, &pb.DeclareRequest{Files: files})
	}

	withCappedNode(t, "Workers/Say lines", func(n *cappedNode) string {
		c := n.connect()
		speech := &pb.Speech{Run: c.lease.Run, Fence: c.lease.Fence, Attempt: 1, Lines: slices.Repeat([]*pb.Line{{}}, 1_000_000)}
		return fmt.Sprint(c.send("Workers/Say", &pb.SayRequest{Speeches: []*pb.Speech{speech, speech}}))
	})
}
