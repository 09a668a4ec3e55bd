package objstore_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// offsiteGauge returns the value of a gauge for the off-site destination.
func offsiteGauge(t *testing.T, reader metric.Reader, name string) float64 {
	t.Helper()
	var all metricdata.ResourceMetrics
	noError(t, reader.Collect(t.Context(), &all))
	for _, m := range all.ScopeMetrics[0].Metrics {
		gauge, _ := m.Data.(metricdata.Gauge[float64])
		for _, p := range gauge.DataPoints {
			if destination, _ := p.Attributes.Value("destination"); m.Name == name && destination.AsString() == "offsite" {
				return p.Value
			}
		}
	}
	t.Fatalf("%s is missing", name)
	return 0
}

func TestUploader_GaugesReportOutages(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		reader := metric.NewManualReader()
		b.hang.Store(true)
		s := b.start(t.TempDir(), scheduler.WithMeterProvider(metric.NewMeterProvider(metric.WithReader(reader))))

		// One outage precedes the first upload, and one follows it.
		for i, want := range []struct{ age, failing float64 }{{41, 1}, {0, 0}, {41, 1}, {0, 0}} {
			b.hang.Store(want.failing == 1)
			enqueue(t, s, 1)
			time.Sleep(40 * time.Second)
			age, failing := offsiteGauge(t, reader, "escapement.backup.age"), offsiteGauge(t, reader, "escapement.backup.failing")
			if age < want.age || age > want.age+2 || failing != want.failing {
				t.Errorf("step %d: got age %v and failing %v, want %+v", i, age, failing, want)
			}
		}
	})
}

func TestUploader_ReportsOutdatedDataDirectory(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		run := func(name, dir string, want bool) {
			var log strings.Builder
			s := b.start(dir, scheduler.WithAutoRestore(), scheduler.WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
			enqueue(t, s, 1)
			apitest.Shutdown(t, s)
			if got := strings.Contains(log.String(), "changes that this node lacks"); got != want {
				t.Errorf("%s: reported %v, want %v", name, got, want)
			}
		}
		dir := t.TempDir()
		run("first start", dir, false)
		old := apitest.CrashCopy(t, dir)
		run("restart", dir, false)
		run("older copy", old, true)
		run("restore", t.TempDir(), false)
		run("directory from before the restore", old, true)
	})
}
