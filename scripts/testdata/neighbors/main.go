// Command neighbors is an application that uses the scheduler beside libraries with which it
// shares dependencies or global registries. It executes one job and exits.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net/http"

	"github.com/prometheus/client_golang/prometheus/promhttp"
	"go.opentelemetry.io/contrib/bridges/otelslog"
	"go.opentelemetry.io/contrib/bridges/otelzap"
	"go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc"
	"go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp"
	_ "go.opentelemetry.io/otel/bridge/opentracing"
	_ "go.opentelemetry.io/otel/exporters/stdout/stdoutlog"
	_ "go.opentelemetry.io/proto/otlp/collector/logs/v1"
	"go.uber.org/zap"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/escapement-go/scheduler"
	_ "github.com/escapement-go/scheduler/recovery"
	_ "github.com/escapement-go/scheduler/service"
)

func main() {
	flag.Parse()
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	// Generated code registers its file in the same way, and a conflict panics.
	for _, name := range []string{"workers.proto", "status.proto", "v1/workers.proto"} {
		file, err := protodesc.NewFile(&descriptorpb.FileDescriptorProto{Name: &name, Package: new("shop")}, nil)
		if err != nil {
			return err
		}
		if err := protoregistry.GlobalFiles.RegisterFile(file); err != nil {
			return err
		}
	}
	http.Handle("/metrics", otelhttp.NewHandler(promhttp.Handler(), "metrics"))
	otelgrpc.NewServerHandler()
	if err := describeService(); err != nil {
		return err
	}

	greet := scheduler.NewJob[string]("greet")
	s, err := scheduler.New(scheduler.WithLogger(otelslog.NewLogger("shop")), scheduler.WithFunc(greet, func(_ context.Context, name string) error {
		zap.New(otelzap.NewCore("shop")).Info("greeted", zap.String("name", name))
		return nil
	}))
	if err != nil {
		return err
	}
	if err := s.Start(ctx); err != nil {
		return err
	}
	job, err := greet.Enqueue(ctx, s, "neighbor")
	if err != nil {
		return err
	}
	if _, err := job.Wait(ctx); err != nil {
		return err
	}
	fmt.Println("the job succeeded")
	return s.Shutdown(ctx)
}
