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
	n       atomic.Int64
	observe []metric.ObserveOption
	record  []metric.RecordOption
}

func newSeries(attrs ...attribute.KeyValue) *metricSeries {
	set := metric.WithAttributeSet(attribute.NewSet(attrs...))
	return &metricSeries{observe: []metric.ObserveOption{set}, record: []metric.RecordOption{set}}
}

func (s *metricSeries) report(o metric.Observer, c metric.Int64Observable) {
	o.ObserveInt64(c, s.n.Load(), s.observe...)
}

// Sizes of an enumLabeledCounters: one element per value, plus one for unknown values.
const (
	outcomePlaces = int(store.Outcomes) + 1
	tickPlaces    = int(store.TickBlocked) + 2
	statePlaces   = int(store.Skipped) + 2
)

// An enumLabeledCounters holds one lazily created counter per outcome or run state.
type enumLabeledCounters[W stringerEnum] struct {
	key  string               // attribute key of the enum
	with []attribute.KeyValue // the other attributes
	of   []atomic.Pointer[metricSeries]
}

type stringerEnum interface {
	~uint8
	String() string
}

func newEnumLabeledCounters[W stringerEnum](places int, key string, with ...attribute.KeyValue) *enumLabeledCounters[W] {
	return &enumLabeledCounters[W]{key: key, with: with, of: make([]atomic.Pointer[metricSeries], places)}
}

// at returns the metric series for an enum value, creating it on first use.
func (f *enumLabeledCounters[W]) at(w W) *metricSeries {
	if int(w) >= len(f.of)-1 {
		w = math.MaxUint8
	}
	place := &f.of[min(int(w), len(f.of)-1)]
	if s := place.Load(); s != nil {
		return s
	}
	place.CompareAndSwap(nil, newSeries(append(slices.Clip(f.with), attribute.String(f.key, w.String()))...))
	return place.Load()
}

func (f *enumLabeledCounters[W]) report(o metric.Observer, c metric.Int64Observable) {
	for i := range f.of {
		if s := f.of[i].Load(); s != nil {
			s.report(o, c)
		}
	}
}

// A boundedLabelMap caps the cardinality of a metric label. Each name gets its own
// V until the limit is reached, and further names share one overflow V. Reads are
// lock-free, and entries are never removed.
type boundedLabelMap[V any] struct {
	limit int
	other V
	build func(name string) V

	snap atomic.Pointer[labelMapSnapshot[V]]
	mu   sync.Mutex // serializes the replacing of snap
}

type labelMapSnapshot[V any] struct {
	byName map[string]V
	all    []V  // in insertion order, so the SDK's cardinality limit always affects the same series
	full   bool // the overflow entry is in use, and comes last
}

func newBoundedLabelMap[V any](limit int, build func(name string) V) *boundedLabelMap[V] {
	t := &boundedLabelMap[V]{limit: limit, other: build(Other), build: build}
	t.snap.Store(new(labelMapSnapshot[V]))
	return t
}

// get returns the value for name, or the shared overflow value.
func (t *boundedLabelMap[V]) get(name string) V {
	snap := t.snap.Load()
	if v, ok := snap.byName[name]; ok {
		return v
	}
	if snap.full {
		return t.other
	}
	return t.add(name)
}

// add creates and returns the value for name, or returns the overflow value if the
// map is full. It copies the map so that readers need no lock. The size limit
// bounds the number of copies.
func (t *boundedLabelMap[V]) add(name string) V {
	t.mu.Lock()
	defer t.mu.Unlock()
	old := t.snap.Load()
	if v, ok := old.byName[name]; ok {
		return v
	}
	switch {
	case old.full:
		return t.other
	case len(old.byName) == t.limit:
		t.snap.Store(&labelMapSnapshot[V]{byName: old.byName, all: append(old.all, t.other), full: true})
		return t.other
	}
	name = strings.Clone(name) // it may alias a large buffer
	v := t.build(utf8(name))
	byName := make(map[string]V, len(old.byName)+1)
	maps.Copy(byName, old.byName)
	byName[name] = v
	// Appending in place is safe: readers of the older snapshots do not look beyond their length.
	t.snap.Store(&labelMapSnapshot[V]{byName: byName, all: append(old.all, v)})
	return v
}

// all returns every value in insertion order.
func (t *boundedLabelMap[V]) all() []V { return t.snap.Load().all }
