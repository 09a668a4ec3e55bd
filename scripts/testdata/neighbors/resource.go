package main

import (
	"flag"
	"fmt"

	"go.opentelemetry.io/otel/sdk/resource"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	released "go.opentelemetry.io/otel/semconv/v1.45.0" // the schema of the last release's SDK
)

var withSchema = flag.Bool("schema", false, "also merge a resource that names its schema")

// describeService builds a resource as the upgrade notes advise, which must work with
// every SDK. With -schema, it also builds one as the SDK's own example does.
func describeService() error {
	res, err := resource.Merge(resource.Default(), resource.NewSchemaless(semconv.ServiceName("shop")))
	if err != nil {
		return err
	}
	fmt.Println("the SDK's schema is", res.SchemaURL())

	if *withSchema {
		_, err = resource.Merge(resource.Default(), resource.NewWithAttributes(released.SchemaURL, released.ServiceName("shop")))
	}
	return err
}
