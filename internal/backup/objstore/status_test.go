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
			noError(t, b.Delete(t.Context(), b.keys(".hold")))
			var log strings.Builder
			s := b.start(dir, scheduler.WithAutoRestore(), scheduler.WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
			enqueue(t, s, 1)
			apitest.Shutdown(t, s)
			if got := strings.Contains(log.String(), "an outdated data directory"); got != want {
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

func TestLongRetention_HoldsHistorySupersededByOutdatedDirectory(t *testing.T) {
	for _, kind := range []string{"restarted", "restored"} {
		t.Run(kind, func(t *testing.T) {
			withBucket(t, func(t *testing.T, b *memBucket) {
				dir := t.TempDir()
				apitest.Shutdown(t, b.start(dir))
				outdated := apitest.CrashCopy(t, dir)
				if kind == "restored" {
					dir = t.TempDir()
				}
				s := b.start(dir, scheduler.WithAutoRestore())
				enqueue(t, s, 2)
				time.Sleep(2 * policy.Retention) // the first stream expires
				apitest.Shutdown(t, s)
				list, err := b.source().Histories(t.Context())
				noError(t, err)
				newer := list[0].ID

				apitest.Shutdown(t, b.start(outdated))
				s = b.start(outdated)
				time.Sleep(2 * policy.Retention)
				wantReason(t, s, newer+".hold")
				b.wantRuns(newer, latest, 2)
				plan, err := b.source().Open(t.Context(), "", latest)
				noError(t, err)
				if plan.Snapshot.Close(); len(plan.Warnings) != 1 {
					t.Errorf("got warnings %q, want one", plan.Warnings)
				}

				noError(t, b.Delete(t.Context(), []string{newer + ".hold"}))
				time.Sleep(policy.Retention)
				wantReason(t, s, "")
				b.wantObjects(newer, 0)
			})
		})
	}
}
