package remote

import (
	"context"
	"slices"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/escapement-go/scheduler/internal/inputlimit"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A limitingRegistrar registers services so that each request is checked against
// [inputlimit.OfProtocol] as it is decoded. The server's interceptors are the application's.
type limitingRegistrar struct{ grpc.ServiceRegistrar }

func (r limitingRegistrar) RegisterService(desc *grpc.ServiceDesc, impl any) {
	limited := *desc
	limited.Methods, limited.Streams = slices.Clone(desc.Methods), slices.Clone(desc.Streams)
	for i, m := range desc.Methods {
		limited.Methods[i].Handler = func(srv any, ctx context.Context, decode func(any) error, interceptor grpc.UnaryServerInterceptor) (any, error) {
			return m.Handler(srv, ctx, func(request any) error { return decodeLimited(decode, request) }, interceptor)
		}
	}
	for i, s := range desc.Streams {
		limited.Streams[i].Handler = func(srv any, stream grpc.ServerStream) error {
			checked := &limitedStream{ServerStream: stream}
			err := s.Handler(srv, checked)
			if refusal := checked.refusal.Load(); refusal != nil {
				return *refusal
			}
			return err
		}
	}
	r.ServiceRegistrar.RegisterService(&limited, impl)
}

// A limitedStream keeps the reason for which it refused a frame, since a session takes
// every error for a closed connection.
type limitedStream struct {
	grpc.ServerStream
	refusal atomic.Pointer[error]
}

func (s *limitedStream) RecvMsg(request any) error {
	if err := s.ServerStream.RecvMsg(request); err != nil {
		return err
	}
	err := checkRequest(request)
	if err != nil {
		s.refusal.Store(new(err))
	}
	return err
}

func decodeLimited(decode func(any) error, request any) error {
	if err := decode(request); err != nil {
		return err
	}
	return checkRequest(request)
}

func checkRequest(request any) error { return statusOf(checkMessage(request.(proto.Message))) }

// checkMessage returns an error for a string, list or map in m that is above its limit.
func checkMessage(m proto.Message) (err error) {
	if proto.Size(m) <= inputlimit.Smallest { // much faster than reflection
		return nil
	}
	if run, ok := m.(*pb.NamedRun); ok {
		if err := inputlimit.CheckJSON([]byte(run.Options), nil); err != nil {
			return err
		}
	}
	m.ProtoReflect().Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		err = checkField(f, v)
		return err == nil
	})
	return err
}

func checkField(f protoreflect.FieldDescriptor, v protoreflect.Value) (err error) {
	name := string(f.Parent().Name()) + "." + string(f.Name())
	limit := inputlimit.OfProtocol(name)
	switch {
	case f.IsMap():
		if err := limit.CheckItems(name, v.Map().Len()); err != nil {
			return err
		}
		v.Map().Range(func(key protoreflect.MapKey, value protoreflect.Value) bool {
			if err = checkValue(name, limit, f.MapKey(), key.Value()); err == nil {
				err = checkValue(name, limit.MapValue(), f.MapValue(), value)
			}
			return err == nil
		})
	case f.IsList():
		list := v.List()
		err = limit.CheckItems(name, list.Len())
		for i := 0; i < list.Len() && err == nil; i++ {
			err = checkValue(name, limit, f, list.Get(i))
		}
	default:
		err = checkValue(name, limit, f, v)
	}
	return err
}

func checkValue(name string, limit inputlimit.Limit, f protoreflect.FieldDescriptor, v protoreflect.Value) error {
	switch f.Kind() {
	case protoreflect.StringKind:
		return limit.CheckText(name, v.String())
	case protoreflect.MessageKind:
		return checkMessage(v.Message().Interface())
	default:
		return nil
	}
}
