package service

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	otelprometheus "go.opentelemetry.io/otel/exporters/prometheus"
	"go.opentelemetry.io/otel/sdk/metric"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestMetrics_ServedBesideApplicationsProvider(t *testing.T) {
	for name, isDefault := range map[string]bool{"own registry": false, "default registry": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				registry := prometheus.NewRegistry()
				if isDefault {
					defer func(g prometheus.Gatherer) { prometheus.DefaultGatherer = g }(prometheus.DefaultGatherer)
					prometheus.DefaultGatherer = registry
				}
				exporter, err := otelprometheus.New(otelprometheus.WithRegisterer(registry), otelprometheus.WithoutScopeInfo())
				apitest.NoError(t, err)
				handler, option, err := newMetricsHandler()
				apitest.NoError(t, err)

				job := scheduler.NewJob[int]("job")
				s, err := scheduler.New(option, scheduler.WithMeterProvider(metric.NewMeterProvider(metric.WithReader(exporter))),
					scheduler.WithFunc(job, func(context.Context, int) error { return nil }))
				apitest.NoError(t, err)
				apitest.NoError(t, s.Start(t.Context()))
				defer s.Shutdown(t.Context())
				_, err = job.Enqueue(t.Context(), s, 1)
				apitest.NoError(t, err)
				time.Sleep(time.Second)

				for _, h := range []http.Handler{handler, promhttp.HandlerFor(registry, promhttp.HandlerOpts{})} {
					res := httptest.NewRecorder()
					h.ServeHTTP(res, httptest.NewRequest(http.MethodGet, "/metrics", nil))
					for _, series := range []string{`runs_started_total{task="job"}`, `run_wait_seconds_count{task="job"}`, "leader"} {
						apitest.WantEqual(t, series, strings.Count(res.Body.String(), "\nescapement_"+series+" 1\n"), 1)
					}
					// The exporter derives these suffixes from each instrument's kind and unit.
					for _, family := range []string{
						"runs_enqueued_total counter", "commit_duration_seconds histogram", "commit_batch_size histogram",
						"commit_entry_size_bytes histogram", "queue_depth gauge", "queue_oldest_age_seconds gauge", "worker_slots gauge",
					} {
						apitest.WantEqual(t, family, strings.Count(res.Body.String(), "# TYPE escapement_"+family+"\n"), 1)
					}
				}
			})
		})
	}
}
