package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/bufbuild/protocompile"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

const (
	pythonDir    = "../../../../python/src/escapement"
	statusFile   = "escapement/python/status.proto"
	pythonHeader = "# Code generated from workers.proto by go generate. DO NOT EDIT.\n\n"
)

// statusProto has the wire format of a gRPC status with details, which carries a Fault.
// Declaring it here spares the Python package a dependency.
const statusProto = `syntax = "proto3";
package escapement.python;
message Status { repeated StatusDetail details = 3; }
message StatusDetail { string type_url = 1; bytes value = 2; }`

// generatePython writes the Python package's message classes and their type stub.
//
// The output of protoc requires a runtime at least as new as protoc, which would conflict
// with the versions that applications pin. This module instead builds its classes from
// descriptors with protobuf's public API, in a private pool.
func generatePython() error {
	compiler := protocompile.Compiler{Resolver: protocompile.CompositeResolver{
		source,
		&protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(map[string]string{statusFile: statusProto})},
	}}
	files, err := compiler.Compile(context.Background(), file, statusFile)
	if err != nil {
		return err
	}

	module := bytes.NewBufferString(pythonHeader + `import base64

from google.protobuf import descriptor_pool, message_factory

_pool = descriptor_pool.DescriptorPool()


def _message(name):
    return message_factory.GetMessageClass(_pool.FindMessageTypeByName(name))

`)
	stub := bytes.NewBufferString(pythonHeader + `import builtins as _b
from collections import abc as _abc

from google.protobuf.message import Message as _Message
`)
	for _, f := range files {
		if err := writeDescriptor(module, protodesc.ToFileDescriptorProto(f)); err != nil {
			return err
		}
		for i := range f.Messages().Len() {
			m := f.Messages().Get(i)
			fmt.Fprintf(module, "%s = _message(%q)\n", m.Name(), m.FullName())
			writeStub(stub, m)
		}
	}
	return errors.Join(
		os.WriteFile(filepath.Join(pythonDir, "_pb.py"), module.Bytes(), 0o644),
		os.WriteFile(filepath.Join(pythonDir, "_pb.pyi"), stub.Bytes(), 0o644),
	)
}

func writeDescriptor(w *bytes.Buffer, f *descriptorpb.FileDescriptorProto) error {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(f)
	if err != nil {
		return err
	}
	w.WriteString("\n_pool.AddSerializedFile(base64.b64decode(\n")
	for line := range slices.Chunk(data, 60) { // a multiple of 3, so only the last line is padded
		fmt.Fprintf(w, "    %q\n", base64.StdEncoding.EncodeToString(line))
	}
	w.WriteString("))\n")
	return nil
}

// pythonKeywords are the field names that cannot be Python attributes.
var pythonKeywords = []protoreflect.Name{"await", "class", "from", "in", "is", "pass", "with"}

func writeStub(w *bytes.Buffer, m protoreflect.MessageDescriptor) {
	fmt.Fprintf(w, "\nclass %s(_Message):\n", m.Name())
	for i := range m.Enums().Len() {
		values := m.Enums().Get(i).Values()
		for j := range values.Len() {
			fmt.Fprintf(w, "    %s: _b.int\n", values.Get(j).Name())
		}
	}

	params := ""
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		if slices.Contains(pythonKeywords, f.Name()) {
			continue
		}
		attribute, param := pythonType(f), pythonType(f)
		switch {
		case f.IsMap():
			attribute = fmt.Sprintf("_abc.Mapping[%s, %s]", pythonType(f.MapKey()), pythonType(f.MapValue()))
			param = attribute
		case f.IsList():
			attribute, param = "_abc.MutableSequence["+attribute+"]", "_abc.Iterable["+param+"]"
		}
		fmt.Fprintf(w, "    %s: %s\n", f.Name(), attribute)
		params += fmt.Sprintf(", %s: %s = ...", f.Name(), param)
	}
	if params != "" {
		params = ", *" + params
	}
	fmt.Fprintf(w, "    def __init__(self%s) -> None: ...\n", params)
}

func pythonType(f protoreflect.FieldDescriptor) string {
	switch f.Kind() {
	case protoreflect.MessageKind:
		return string(f.Message().Name())
	case protoreflect.StringKind:
		return "_b.str"
	case protoreflect.BytesKind:
		return "_b.bytes"
	case protoreflect.BoolKind:
		return "_b.bool"
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		return "_b.float"
	default:
		return "_b.int"
	}
}
