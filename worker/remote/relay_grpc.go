package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/standby/socket"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

var bidiStream = grpc.StreamDesc{ClientStreams: true, ServerStreams: true}

type messageStream interface {
	SendMsg(any) error
	RecvMsg(any) error
}

// newRelayConn returns a lazy connection to a data directory's socket. Between two owners,
// its calls wait.
func newRelayConn(dataDir string) (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///owner", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return socket.Dial(ctx, dataDir) }),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: minBackoff, Multiplier: 2, MaxDelay: maxBackoff / 10}, MinConnectTimeout: ownerWait}),
		grpc.WithDefaultCallOptions(grpc.WaitForReady(true), grpc.MaxCallRecvMsgSize(maxResponseSize)))
}

// A relayingRegistrar registers services so that a standby passes their calls to the owner
// of the data directory, after the application's interceptors and authentication. Like a
// proxy, it leaves retries to the client.
type relayingRegistrar struct {
	grpc.ServiceRegistrar
	svc *service
}

func (r relayingRegistrar) RegisterService(desc *grpc.ServiceDesc, impl any) {
	relayed := *desc
	if r.svc.relays(desc) {
		relayed.Methods, relayed.Streams = slices.Clone(desc.Methods), slices.Clone(desc.Streams)
		for i, m := range desc.Methods {
			relayed.Methods[i].Handler = newRelayedMethod(r.svc, desc, m.MethodName).unaryHandler(m.Handler)
		}
		for i, s := range desc.Streams {
			relayed.Streams[i].Handler = newRelayedMethod(r.svc, desc, s.StreamName).streamHandler(s.Handler)
		}
	}
	r.ServiceRegistrar.RegisterService(&relayed, impl)
}

// relays reports whether the socket grants the same rights to a service as s does. Otherwise
// clients retry until the takeover.
func (s *service) relays(desc *grpc.ServiceDesc) bool {
	if s.authorize != nil {
		return false
	}
	switch desc {
	case &pb.Runs_ServiceDesc, &pb.RunUpdates_ServiceDesc, &pb.NamedRunUpdates_ServiceDesc,
		&pb.RunLookup_ServiceDesc, &pb.Streams_ServiceDesc, &pb.WorkflowUpdates_ServiceDesc:
		return true
	case &pb.Schedules_ServiceDesc:
		return s.allowSchedules
	case &pb.Workers_ServiceDesc, &pb.Declarations_ServiceDesc:
		return s.authorizeDeclarations == nil && s.hub == nil
	}
	return false
}

type relayedMethod struct {
	svc               *service
	path              string
	request, response protoreflect.MessageType
}

func newRelayedMethod(svc *service, desc *grpc.ServiceDesc, name string) *relayedMethod {
	// Package remotepb has registered all three.
	found, _ := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(desc.ServiceName + "." + name))
	method := found.(protoreflect.MethodDescriptor)
	request, _ := protoregistry.GlobalTypes.FindMessageByName(method.Input().FullName())
	response, _ := protoregistry.GlobalTypes.FindMessageByName(method.Output().FullName())
	return &relayedMethod{svc, "/" + desc.ServiceName + "/" + name, request, response}
}

func (m *relayedMethod) unaryHandler(local grpc.MethodHandler) grpc.MethodHandler {
	return func(srv any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
		link, standingBy := m.svc.node.Owner(ctx).(*standbyLink)
		if !standingBy {
			return local(srv, ctx, decode, intercept)
		}

		req := m.request.New().Interface()
		if err := decode(req); err != nil {
			return nil, err
		}
		relay := func(ctx context.Context, req any) (any, error) { return m.relayCall(ctx, link, req) }
		if intercept == nil {
			return relay(ctx, req)
		}
		return intercept(ctx, req, &grpc.UnaryServerInfo{Server: srv, FullMethod: m.path}, relay)
	}
}

func (m *relayedMethod) relayCall(ctx context.Context, link *standbyLink, req any) (any, error) {
	if err := m.svc.authenticate(ctx); err != nil {
		return nil, err
	}
	if edit, ok := req.(*pb.EditSchedulesRequest); ok {
		if err := link.checkOutlastsTakeover(ctx, edit); err != nil {
			return nil, statusOf(err)
		}
	}
	res := m.response.New().Interface()
	err := link.relayConn.Invoke(withClientHeaders(ctx), m.path, req, res)
	if errors.Is(errorOf(err), scheduler.ErrUnknownTask) {
		if err := link.IntroduceTasks(ctx); err != nil {
			return nil, statusOf(fmt.Errorf("%w: %v", scheduler.ErrNoLeader, err))
		}
		err = link.relayConn.Invoke(withClientHeaders(ctx), m.path, req, res)
	}
	if err != nil {
		return nil, relayedStatus(err)
	}
	return res, nil
}

// checkOutlastsTakeover makes the client retry a request whose edits the takeover would undo.
func (l *standbyLink) checkOutlastsTakeover(ctx context.Context, q *pb.EditSchedulesRequest) error {
	kind, ok := reconcile.Action(q.Action).EditKind()
	if !ok {
		return nil
	}
	var edits []reconcile.PlannedEdit
	for _, e := range q.Edits {
		if edit := readEdit(e); edit.Invalid == nil {
			edits = append(edits, reconcile.PlannedEdit{Kind: kind, ID: edit.ID, Fields: edit.Fields, Definition: edit.Definition})
		}
	}

	switch reverted, err := l.RevertsSchedules(ctx, edits...); {
	case err != nil:
		return fmt.Errorf("%w: %v", scheduler.ErrNoLeader, err)
	case reverted:
		return fmt.Errorf("%w: a deploy is under way, and its declarations would undo the change", scheduler.ErrNoLeader)
	}
	return nil
}

func (m *relayedMethod) streamHandler(local grpc.StreamHandler) grpc.StreamHandler {
	return func(srv any, client grpc.ServerStream) error {
		if link, ok := m.svc.node.Owner(client.Context()).(*standbyLink); ok {
			return relayedStatus(m.relayStream(link, client))
		}
		return local(srv, client)
	}
}

func (m *relayedMethod) relayStream(link *standbyLink, client grpc.ServerStream) error {
	ctx, cancel := context.WithCancel(client.Context())
	defer cancel()
	if err := m.svc.authenticate(ctx); err != nil {
		return err
	}
	owner, err := link.relayConn.NewStream(withClientHeaders(ctx), &bidiStream, m.path)
	if err != nil {
		return err
	}

	go func() { // exits with the client's stream, which only returning closes
		if err := copyMessages(owner, client, m.request); err != nil {
			cancel()
		}
		_ = owner.CloseSend() // never fails
	}()
	return copyMessages(client, owner, m.response)
}

// copyMessages returns nil if either stream ends.
func copyMessages(to, from messageStream, kind protoreflect.MessageType) (err error) {
	for err == nil {
		m := kind.New().Interface()
		if err = from.RecvMsg(m); err == nil {
			err = to.SendMsg(m)
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// withClientHeaders identifies the caller to the owner. None of the caller's headers is passed on.
func withClientHeaders(ctx context.Context) context.Context {
	md := metadata.MD{}
	if client, ok := clientOf(ctx); ok {
		md.Set(clientHeader, client.name, client.address)
	}
	if by := cluster.AuthorOf(ctx); by != nil {
		md.Set(authorHeader, by.Name, by.Note)
	}
	return metadata.NewOutgoingContext(ctx, md)
}

// relayedStatus makes the client retry a call that the next owner may serve.
func relayedStatus(err error) error {
	switch {
	case ownerTooOld(err):
		return statusOf(fmt.Errorf("%w: a deploy is under way: %v", scheduler.ErrNoLeader, errorOf(err)))
	case status.Code(err) == codes.Canceled: // one of the two processes is stopping
		return status.Error(codes.Unavailable, "the connection to the owner of the data directory ended")
	}
	return err
}

func ownerTooOld(err error) bool { return errors.Is(errorOf(err), scheduler.ErrFormatLevel) }
