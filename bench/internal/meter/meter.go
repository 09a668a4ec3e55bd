// Package meter is a low-overhead metric provider that records the raw values of
// selected histograms.
package meter

import (
	"context"
	"slices"
	"sync"
	"time"

	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/embedded"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/escapement-go/scheduler/bench/internal/spread"
)

// Names of the scheduler's histogram metrics that benchmarks read.
const (
	EntryBytes = "escapement.commit.entry_size"
	FlushTime  = "escapement.flush.duration"
	FlushRows  = "escapement.flush.rows"
)

// A RecordingProvider keeps the scheduler's histogram values in memory for a
// benchmark to read. Pass it to scheduler.WithMeterProvider.
type RecordingProvider struct {
	noop.MeterProvider
	keep []string

	mu     sync.Mutex // guards values
	values map[string][]float64
}

// New returns a provider that records the named histograms.
func New(keep ...string) *RecordingProvider {
	return &RecordingProvider{keep: keep, values: make(map[string][]float64)}
}

// Meter implements [metric.MeterProvider].
func (m *RecordingProvider) Meter(string, ...metric.MeterOption) metric.Meter {
	return histogramFactory{of: m}
}

// Take returns and clears a histogram's values.
func (m *RecordingProvider) Take(name string) []float64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	v := m.values[name]
	m.values[name] = nil
	return v
}

// TakeTimes returns and clears the values of a histogram measured in seconds,
// converting them to sorted durations.
func (m *RecordingProvider) TakeTimes(name string) spread.SortedDurations {
	values := m.Take(name)
	ds := make([]time.Duration, len(values))
	for i, v := range values {
		ds[i] = time.Duration(v * float64(time.Second))
	}
	return spread.Of(ds)
}

func (m *RecordingProvider) add(name string, v float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.values[name] = append(m.values[name], v)
}

type histogramFactory struct {
	noop.Meter
	of *RecordingProvider
}

func (i histogramFactory) Float64Histogram(name string, _ ...metric.Float64HistogramOption) (metric.Float64Histogram, error) {
	if !slices.Contains(i.of.keep, name) {
		return noop.Float64Histogram{}, nil
	}
	return floatHistogram{of: i.of, name: name}, nil
}

func (i histogramFactory) Int64Histogram(name string, _ ...metric.Int64HistogramOption) (metric.Int64Histogram, error) {
	if !slices.Contains(i.of.keep, name) {
		return noop.Int64Histogram{}, nil
	}
	return intHistogram{of: i.of, name: name}, nil
}

type floatHistogram struct {
	embedded.Float64Histogram
	of   *RecordingProvider
	name string
}

func (f floatHistogram) Record(_ context.Context, v float64, _ ...metric.RecordOption) {
	f.of.add(f.name, v)
}
func (f floatHistogram) Enabled(context.Context) bool { return true }

type intHistogram struct {
	embedded.Int64Histogram
	of   *RecordingProvider
	name string
}

func (i intHistogram) Record(_ context.Context, v int64, _ ...metric.RecordOption) {
	i.of.add(i.name, float64(v))
}
func (i intHistogram) Enabled(context.Context) bool { return true }
