package notify

import (
	"context"
	"iter"

	"github.com/escapement-go/scheduler/records"
)

// A MemoryStore is an in-memory [IncidentStore]. It ignores record versions, so only
// one [IncidentTracker] may use it.
type MemoryStore[T any] map[string]Incident[T]

// All yields the incidents in no particular order.
func (m MemoryStore[T]) All(context.Context) iter.Seq2[records.Record[Incident[T]], error] {
	return func(yield func(records.Record[Incident[T]], error) bool) {
		for key, value := range m {
			if !yield(records.Record[Incident[T]]{Key: key, Value: value}, nil) {
				return
			}
		}
	}
}

// Put stores an incident.
func (m MemoryStore[T]) Put(_ context.Context, key string, value Incident[T], _ uint64) (uint64, error) {
	m[key] = value
	return 0, nil
}

// Delete removes an incident.
func (m MemoryStore[T]) Delete(_ context.Context, key string, _ uint64) error {
	delete(m, key)
	return nil
}
