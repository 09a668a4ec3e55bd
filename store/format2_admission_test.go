package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestFormat2_AdmissionRecordsMatchGoldens(t *testing.T) {
	checkGoldens(t, store.Level2, map[string]record{
		"admission_queue": &store.Queue{Name: "q", Ordered: true, MaxActive: 1, KeyMaxActive: 2, KeyBreaker: store.Breaker{Share: 0.5, Min: 3, Within: 4}},
		"admission_run":   &store.RunMore{OrderOffset: 1, ActiveFrom: 2, OwnAdmission: true},
		"strict_rate":     &store.Queue{Name: "q", StrictRate: true},
		"cost_spec":       &store.Spec{Task: "t", Queue: "q", Cost: 5},
	})
}
