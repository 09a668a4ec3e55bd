package schedules_test

import (
	"context"
	"errors"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestMetrics_ReportSchedulesAndStorage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader, release := metric.NewManualReader(), make(chan struct{})
		defer close(release)
		task := scheduler.NewTask[int, scheduler.None]("noop")
		apitest.Start(t, scheduler.WithMeterProvider(metric.NewMeterProvider(metric.WithReader(reader))),
			scheduler.WithDataDir(t.TempDir()), scheduler.WithBackups(t.TempDir(), 2*time.Minute, 2),
			scheduler.WithFunc(task, func(context.Context, int) error { return nil }),
			scheduler.WithSchedule("interval", scheduler.Every(time.Minute), task.With(0)),
			scheduler.WithCron("yearly", "0 0 1 6 *", func(context.Context) error { return nil }),
			scheduler.WithCron("broken", "* * * * *", func(context.Context) error { return scheduler.Permanent(errors.New("broken")) }),
			scheduler.WithCron("hung", "* * * * *", func(context.Context) error { <-release; return nil }))
		time.Sleep(200 * time.Second)

		got := collectMetrics(t, reader)
		for series, want := range map[string]float64{
			"schedule.success_age{schedule=interval}": 20,
			"schedule.success_age{schedule=yearly}":   200,
			"schedule.success_age{schedule=hung}":     200,
			"schedule.skips{schedule=hung}":           2,
			"schedule.failures{schedule=broken}":      3,
			"attempts.failed{task=broken}":            3,
			"attempts.failed{task=noop}":              0,
			"backup.age{destination=local}":           80,
			"backup.failing{destination=local}":       0,
			"node.ready{}":                            1,
		} {
			if value, ok := got["escapement."+series]; !ok || math.Round(value) != want {
				t.Errorf("%s = %v (present: %t), want %v", series, value, ok, want)
			}
		}
		if got["escapement.disk.free{}"] <= 0 {
			t.Error("disk.free is missing")
		}
	})
}

// collectMetrics returns the gauges and counters, keyed by "name{attributes}".
func collectMetrics(t *testing.T, reader metric.Reader) map[string]float64 {
	t.Helper()
	var all metricdata.ResourceMetrics
	apitest.NoError(t, reader.Collect(t.Context(), &all))
	values := make(map[string]float64)
	for _, m := range all.ScopeMetrics[0].Metrics {
		key := func(set attribute.Set) string { return m.Name + "{" + set.Encoded(attribute.DefaultEncoder()) + "}" }
		switch data := m.Data.(type) {
		case metricdata.Gauge[float64]:
			for _, p := range data.DataPoints {
				values[key(p.Attributes)] = p.Value
			}
		case metricdata.Sum[int64]:
			for _, p := range data.DataPoints {
				values[key(p.Attributes)] = float64(p.Value)
			}
		}
	}
	return values
}
