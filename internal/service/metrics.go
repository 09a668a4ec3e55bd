package service

import (
	"errors"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
	otelprometheus "go.opentelemetry.io/otel/exporters/prometheus"
	"go.opentelemetry.io/otel/sdk/metric"

	"github.com/escapement-go/scheduler"
)

// newMetricsHandler returns the handler of /metrics, and the option that feeds it regardless
// of [scheduler.WithMeterProvider].
func newMetricsHandler() (http.Handler, scheduler.Option, error) {
	registry := prometheus.NewRegistry()
	exporter, err := otelprometheus.New(otelprometheus.WithoutScopeInfo(), otelprometheus.WithRegisterer(registry))
	if err != nil {
		return nil, nil, err
	}
	provider := metric.NewMeterProvider(metric.WithReader(exporter), metric.WithCardinalityLimit(0))
	handler := promhttp.HandlerFor(withDefaultRegistry(registry), promhttp.HandlerOpts{})

	return promhttp.InstrumentMetricHandler(registry, handler), root.ScrapedMeters(provider), nil
}

// withDefaultRegistry adds the metrics of Prometheus's default registry, which replace those
// of the same name: an application's provider may export the scheduler's metrics there.
func withDefaultRegistry(registry prometheus.Gatherer) prometheus.GathererFunc {
	return func() ([]*dto.MetricFamily, error) {
		defaults, defaultsErr := prometheus.DefaultGatherer.Gather()
		own, ownErr := registry.Gather()
		own = slices.DeleteFunc(own, func(f *dto.MetricFamily) bool {
			return slices.ContainsFunc(defaults, func(d *dto.MetricFamily) bool { return d.GetName() == f.GetName() })
		})
		return append(own, defaults...), errors.Join(defaultsErr, ownErr)
	}
}
