package main

import (
	"context"
	"fmt"
	"io"
	"io/fs"

	"github.com/bufbuild/protocompile"
	"google.golang.org/protobuf/reflect/protoreflect"
)

const protocolFile = "worker/remote/remotepb/workers.proto"

// protocolContract returns the methods, fields and enum values of the gRPC
// protocol. Names count as well as numbers, because users generate clients.
func protocolContract(ctx context.Context, tree fs.FS) (apiContract, error) {
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(&protocompile.SourceResolver{
		Accessor: func(path string) (io.ReadCloser, error) { return tree.Open(path) },
	})}
	files, err := compiler.Compile(ctx, protocolFile)
	if err != nil {
		return nil, err
	}

	c := apiContract{}
	addProtoTypes(c, files[0].Messages(), files[0].Enums())
	services := files[0].Services()
	for i := range services.Len() {
		methods := services.Get(i).Methods()
		for j := range methods.Len() {
			m := methods.Get(j)
			c[string(m.FullName())] = fmt.Sprintf("(%s) returns (%s)",
				describePayload(m.Input(), m.IsStreamingClient()), describePayload(m.Output(), m.IsStreamingServer()))
		}
	}
	return c, nil
}

func addProtoTypes(c apiContract, messages protoreflect.MessageDescriptors, enums protoreflect.EnumDescriptors) {
	for i := range messages.Len() {
		m := messages.Get(i)
		c[string(m.FullName())] = "message"
		for j := range m.Fields().Len() {
			f := m.Fields().Get(j)
			c[string(f.FullName())] = describeField(f)
		}
		addProtoTypes(c, m.Messages(), m.Enums())
	}
	for i := range enums.Len() {
		e := enums.Get(i)
		for j := range e.Values().Len() {
			v := e.Values().Get(j)
			c[string(e.FullName().Append(v.Name()))] = fmt.Sprint(v.Number())
		}
	}
}

func describePayload(m protoreflect.MessageDescriptor, streaming bool) string {
	if streaming {
		return "stream " + string(m.FullName())
	}
	return string(m.FullName())
}

func describeField(f protoreflect.FieldDescriptor) string {
	typ := f.Kind().String()
	switch {
	case f.Message() != nil:
		typ = string(f.Message().FullName())
	case f.Enum() != nil:
		typ = string(f.Enum().FullName())
	}

	text := fmt.Sprintf("%v %s %s = %d", f.Cardinality(), typ, f.JSONName(), f.Number())
	if oneof := f.ContainingOneof(); oneof != nil {
		text += " in oneof " + string(oneof.Name())
	}
	return text
}
