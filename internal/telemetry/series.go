package telemetry

import (
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/escapement-go/scheduler/store"
)

// A metricSeries is a counter with its precomputed attribute set.
type metricSeries struct {
	n              atomic.Int64
	observeOptions []metric.ObserveOption
	recordOptions  []metric.RecordOption
}

func newSeries(attrs ...attribute.KeyValue) *metricSeries {
	set := metric.WithAttributeSet(attribute.NewSet(attrs...))
	return &metricSeries{observeOptions: []metric.ObserveOption{set}, recordOptions: []metric.RecordOption{set}}
}

func (s *metricSeries) report(o metric.Observer, c metric.Int64Observable) {
	o.ObserveInt64(c, s.n.Load(), s.observeOptions...)
}

// The number of counters for each enum: one per enum value, plus one for unknown values.
const (
	numOutcomeSeries = int(store.Outcomes) + 1
	numTickSeries    = int(store.TickBlocked) + 2
	numStateSeries   = int(store.Skipped) + 2
)

// countersByEnumValue holds a counter for each value of the enum E, created on first use.
type countersByEnumValue[E stringerEnum] struct {
	key    string               // attribute key of the enum
	attrs  []attribute.KeyValue // the other attributes
	series []atomic.Pointer[metricSeries]
}

type stringerEnum interface {
	~uint8
	String() string
}

func newEnumLabeledCounters[E stringerEnum](size int, key string, attrs ...attribute.KeyValue) *countersByEnumValue[E] {
	return &countersByEnumValue[E]{key: key, attrs: attrs, series: make([]atomic.Pointer[metricSeries], size)}
}

func (e *countersByEnumValue[E]) get(value E) *metricSeries {
	if int(value) >= len(e.series)-1 {
		value = math.MaxUint8
	}
	slot := &e.series[min(int(value), len(e.series)-1)]
	if s := slot.Load(); s != nil {
		return s
	}
	slot.CompareAndSwap(nil, newSeries(append(slices.Clip(e.attrs), attribute.String(e.key, value.String()))...))
	return slot.Load()
}

func (e *countersByEnumValue[E]) report(o metric.Observer, c metric.Int64Observable) {
	for i := range e.series {
		if s := e.series[i].Load(); s != nil {
			s.report(o, c)
		}
	}
}

// A boundedLabelMap caps the cardinality of a metric label. Each name gets its own
// V until the limit is reached, and further names share one overflow V. Reads are
// lock-free, and entries are never removed.
type boundedLabelMap[V any] struct {
	limit    int
	overflow V
	build    func(name string) V

	snap atomic.Pointer[labelMapSnapshot[V]]
	mu   sync.Mutex // serializes the replacing of snap
}

type labelMapSnapshot[V any] struct {
	byName map[string]V
	all    []V  // in insertion order, so the SDK's cardinality limit always affects the same series
	full   bool // the overflow entry is in use, and comes last
}

func newBoundedLabelMap[V any](limit int, build func(name string) V) *boundedLabelMap[V] {
	m := &boundedLabelMap[V]{limit: limit, overflow: build(Other), build: build}
	m.snap.Store(new(labelMapSnapshot[V]))
	return m
}

func (m *boundedLabelMap[V]) get(name string) V {
	snap := m.snap.Load()
	if v, ok := snap.byName[name]; ok {
		return v
	}
	if snap.full {
		return m.overflow
	}
	return m.add(name)
}

// add creates the value for name, or returns the overflow value if the map is full.
// It copies the map so that readers need no lock; the size limit bounds that cost.
func (m *boundedLabelMap[V]) add(name string) V {
	m.mu.Lock()
	defer m.mu.Unlock()
	old := m.snap.Load()
	if v, ok := old.byName[name]; ok {
		return v
	}
	switch {
	case old.full:
		return m.overflow
	case len(old.byName) == m.limit:
		m.snap.Store(&labelMapSnapshot[V]{byName: old.byName, all: append(old.all, m.overflow), full: true})
		return m.overflow
	}
	name = strings.Clone(name) // it may alias a large buffer
	v := m.build(toValidUTF8(name))
	byName := make(map[string]V, len(old.byName)+1)
	maps.Copy(byName, old.byName)
	byName[name] = v
	// Appending in place is safe: readers of the older snapshots do not look beyond their length.
	m.snap.Store(&labelMapSnapshot[V]{byName: byName, all: append(old.all, v)})
	return v
}

// all returns every value in insertion order.
func (m *boundedLabelMap[V]) all() []V { return m.snap.Load().all }
