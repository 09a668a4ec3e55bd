package remote_test

import (
	"testing"

	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/escapement-go/scheduler/internal/test/apitest"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

func TestProtocol_RegistersBesideApplicationsFile(t *testing.T) {
	var files protoregistry.Files // a copy, since a conflict in the global registry panics
	protoregistry.GlobalFiles.RangeFiles(func(f protoreflect.FileDescriptor) bool {
		apitest.NoError(t, files.RegisterFile(f))
		return true
	})
	own, err := protodesc.NewFile(&descriptorpb.FileDescriptorProto{Name: new("workers.proto"), Package: new("shop")}, nil)
	apitest.NoError(t, err)
	apitest.NoError(t, files.RegisterFile(own))

	released := pb.File_workers_proto //nolint:staticcheck // the deprecated name must keep working
	apitest.WantEqual(t, "file of a message", released == new(pb.Report).ProtoReflect().Descriptor().ParentFile(), true)
	apitest.WantEqual(t, "package", released.Package(), "escapement.v1")
	apitest.WantEqual(t, "path for gRPC reflection", pb.Workers_ServiceDesc.Metadata.(string), released.Path())
}
