// Package remotepb contains the gRPC protocol defined in workers.proto, for use in
// interceptors and custom workers. Go applications should use worker/remote.
package remotepb

import "google.golang.org/protobuf/reflect/protoreflect"

//go:generate go run -C gen .

// File_workers_proto is the descriptor of workers.proto.
//
// Deprecated: Use [File_escapement_v1_workers_proto].
var File_workers_proto = func() protoreflect.FileDescriptor {
	file_escapement_v1_workers_proto_init() // variables are initialized before init functions run
	return File_escapement_v1_workers_proto
}()
