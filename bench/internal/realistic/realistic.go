// Package realistic defines a job as applications write it. It is one of 20 tasks in
// four queues, has a tenant, a unique key and metadata, logs one line, and is
// instrumented with metrics and sampled traces.
package realistic

import (
	"context"
	"crypto/rand"
	"strconv"
	"sync/atomic"

	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/trace"

	"github.com/escapement-go/scheduler"
)

// The numbers of tasks, queues and tenants. Tenants is prime, so that every tenant
// uses every task.
const (
	Tasks   = 20
	Queues  = 4
	Tenants = 5003
)

// A Job holds what varies between jobs, apart from the input.
type Job struct {
	Task      int // below Tasks
	Tenant    string
	UniqueKey string
	RequestID string // stored as metadata
}

var jobs atomic.Int64

// NextJob returns a job with a different task and tenant than the last one.
// It is safe for concurrent use.
func NextJob() Job {
	n := jobs.Add(1)
	return Job{
		Task: int(n % Tasks), Tenant: "t" + strconv.FormatInt(n*7919%Tenants, 10),
		UniqueKey: rand.Text(), RequestID: rand.Text(),
	}
}

// TaskName returns the name of a task.
func TaskName(task int) string { return "task" + strconv.Itoa(task) }

// QueueName returns the name of a task's queue.
func QueueName(task int) string { return "queue" + strconv.Itoa(task%Queues) }

// Telemetry returns providers that aggregate all metrics and sample 1% of the traces.
// They export nothing, and need no shutdown.
func Telemetry() (*metric.MeterProvider, *trace.TracerProvider) {
	return metric.NewMeterProvider(metric.WithReader(metric.NewManualReader())),
		trace.NewTracerProvider(trace.WithSampler(trace.ParentBased(trace.TraceIDRatioBased(0.01))))
}

// A TaskSet runs these jobs on Escapement.
type TaskSet[In any] []scheduler.Task[In, scheduler.None]

// NewTaskSet declares the tasks, with further defaults.
func NewTaskSet[In any](defaults ...scheduler.RunOption) TaskSet[In] {
	set := make(TaskSet[In], Tasks)
	for i := range set {
		set[i] = scheduler.NewJob[In](TaskName(i), append([]scheduler.RunOption{scheduler.InQueue(QueueName(i))}, defaults...)...)
	}
	return set
}

// With returns a call for the next job.
func (set TaskSet[In]) With(in In, opts ...scheduler.RunOption) scheduler.Call {
	job := NextJob()
	return set[job.Task].With(in, append([]scheduler.RunOption{
		scheduler.ForTenant(job.Tenant), scheduler.Unique(job.UniqueKey), scheduler.Meta("request", job.RequestID),
	}, opts...)...)
}

// Options enables telemetry, and registers handlers that log a line and call handle.
func (set TaskSet[In]) Options(handle func(In)) []scheduler.Option {
	meters, tracers := Telemetry()
	opts := []scheduler.Option{scheduler.WithMeterProvider(meters), scheduler.WithTracerProvider(tracers)}

	var sent atomic.Int64
	for _, task := range set {
		opts = append(opts, scheduler.WithFunc(task, func(ctx context.Context, in In) error {
			scheduler.Current(ctx).Logger().InfoContext(ctx, "sent", "number", sent.Add(1))
			handle(in)
			return nil
		}))
	}
	return opts
}
