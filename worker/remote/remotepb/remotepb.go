// Package remotepb contains the gRPC protocol defined in workers.proto, for use in
// interceptors and custom workers. Go applications should use worker/remote.
package remotepb

//go:generate go run -C gen .
