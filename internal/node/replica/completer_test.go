package replica_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// Each step changes one input, so that a remembered result would be stale.
func TestCompleter_MatchesInherit(t *testing.T) {
	var defaults []*store.TaskDefaults
	for _, tenant := range []string{"", "acme"} {
		for _, queue := range []string{runspec.Default("task").Queue, "reports"} {
			for _, timeout := range []int64{5, 7} {
				spec := runspec.Default("task")
				spec.Tenant, spec.Queue, spec.Timeout = tenant, queue, timeout
				d := &store.TaskDefaults{Task: "task", Spec: &spec}
				defaults = append(defaults, d, runspec.ForHub(d))
			}
		}
	}

	var completer replica.Completer
	rng := rand.New(rand.NewPCG(1, 2))
	own, set, d := runspec.Default("task"), store.Inherits, defaults[0]
	changes := []func(){
		func() { own.Tenant = []string{"", "a", "acme", "initech"}[rng.IntN(4)] },
		func() { own.Timeout = []int64{0, 5, 7}[rng.IntN(3)] },
		func() { own.Key = []string{"", "key"}[rng.IntN(2)] },
		func() { own.Labels = [][]store.Pair{nil, {{Key: store.SiteLabel, Value: "north"}}}[rng.IntN(2)] },
		func() { set ^= store.OwnQueue },
		func() { set ^= store.OwnIdentity },
		func() { d = defaults[rng.IntN(len(defaults))] },
	}
	for step := range 5000 {
		changes[rng.IntN(len(changes))]()
		want, err := runspec.Inherit(&own, set, d)
		if err != nil {
			t.Fatal(err)
		}
		want.Key = own.Key

		raw := own.Encode()
		got, changed, err := completer.Complete(raw, set, d)
		if err != nil || !bytes.Equal(got, want.Encode()) || changed == bytes.Equal(got, raw) {
			t.Fatalf("step %d: Complete(%+v, %b) = %q, %t, %v; want %q", step, own, set, got, changed, err, want.Encode())
		}
	}
}

func TestCompleter_DoesNotDecodeForAnotherTenant(t *testing.T) {
	spec := runspec.Default("task")
	spec.Timeout = 5
	d := &store.TaskDefaults{Task: "task", Spec: spec.Copy()}
	var raws [][]byte
	for _, spec.Tenant = range []string{"a", "acme", "initech"} {
		raws = append(raws, spec.Encode())
	}

	var completer replica.Completer
	allocations := testing.AllocsPerRun(10, func() {
		for _, raw := range raws {
			if _, changed, err := completer.Complete(raw, store.Inherits, d); changed || err != nil {
				t.Fatalf("Complete = %t, %v; want no change", changed, err)
			}
		}
	})
	if allocations != 0 {
		t.Errorf("got %v allocations, want none", allocations)
	}
}

func TestCompleter_RejectsTruncatedSpec(t *testing.T) {
	spec := runspec.Default("task")
	spec.Tenant = "acme"
	raw, d := spec.Encode(), &store.TaskDefaults{Task: "task"}

	var completer replica.Completer
	if _, _, err := completer.Complete(raw, store.Inherits, d); err != nil {
		t.Fatal(err)
	}
	for size := range len(raw) {
		if _, _, err := completer.Complete(raw[:size], store.Inherits, d); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%d of %d bytes: got %v, want ErrInvalid", size, len(raw), err)
		}
	}
}
