package store_test

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

func TestEviction_KeepsOptionsOfRareTenants(t *testing.T) {
	r, rng, e := newEvictingReplica(), rand.New(rand.NewPCG(1, 1)), new(store.Enqueue)
	r.do(t, store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{"task"}}})
	r.do(t, store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "0", KeyLimit: 1}})
	const runs = 600 // pages split
	for i := range runs {
		spec := store.Spec{Task: "task", Queue: fmt.Sprint(i % 2), Tenant: fmt.Sprint(strings.Repeat("x", i%80), i), Timeout: int64(i % 3)}
		id := store.NewRunID(time.UnixMilli(rng.Int64N(1e6)), store.Entropy(0, rng.Uint64()))
		e.Specs = append(e.Specs, spec.Encode())
		e.Runs = append(e.Runs, store.NewRun{ID: id, Spec: uint32(i), Key: strings.Repeat("k", i%5)})
	}
	r.do(t, store.Command{Kind: store.KindEnqueue, Enqueue: e})
	r.advance(t, flushStages)
	r.checkFlushedRuns(t)
	if v := storeops.Table.PendingVariety(r.State).Total(); v.Tenants != runs || v.Queues != 2 || v.Groups == 0 {
		t.Errorf("variety = %+v, want %d tenants, 2 queues and some groups", v, runs)
	}

	if hours := maps.Collect(storeops.Table.PendingVariety(r.State).CrowdedHours()); len(hours) != 1 {
		t.Errorf("crowded hours = %+v, want one", hours)
	}

	waiting := 0
	for tenant := range r.AllTenants() {
		waiting += tenant.Waiting
	}
	if one := r.Queue(store.TenantQueue("0")).Waiting; one != 1 || waiting != runs {
		t.Errorf("pending runs: %d of one tenant and %d of all, want 1 and %d", one, waiting, runs)
	}

	for i, want := range e.Runs { // pages are compacted meanwhile
		got := r.LiveRun(want.ID)
		if !bytes.Equal(got.Spec.Copy().Encode(), e.Specs[i]) || got.Key != want.Key {
			t.Fatalf("run %d has the key %q and the options %+v", i, got.Key, got.Spec)
		}
		if got.Spec == r.LiveRun(want.ID).Spec {
			t.Fatalf("run %d keeps its own options in memory", i)
		}
		r.do(t, store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: want.ID}})
	}
	if v := storeops.Table.PendingVariety(r.State).Total(); v != (storebridge.Variety{}) {
		t.Errorf("variety without runs = %+v", v)
	}
	if hours := maps.Collect(storeops.Table.PendingVariety(r.State).CrowdedHours()); len(hours) > 0 {
		t.Errorf("crowded hours without runs = %+v", hours)
	}
}
