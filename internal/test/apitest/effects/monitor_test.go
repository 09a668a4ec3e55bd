package effects_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/store"
)

const manyQueues = 100_000

func numbered(i int) string { return fmt.Sprint("customer-", i) }

func lettered(i int) string {
	name, random := []byte("customer-"), rand.New(rand.NewPCG(uint64(i), 0))
	for range 8 {
		name = append(name, byte('a'+random.IntN(26)))
	}
	return string(name)
}

// stateWithQueues returns a state in which "email" and n other queues have limits.
func stateWithQueues(n int, name func(int) string) *store.State {
	b := new(store.Batch)
	add := func(name string) {
		b.Commands = append(b.Commands, store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: name, Limit: 1}, QueuePart: store.QueueConfig})
	}
	for i := range n {
		add(name(i))
	}
	add("email")
	st := store.NewState()
	st.Apply(1, 1, b)
	return st
}

func startMonitor(r *usage.Reporter) *usage.Monitor {
	m := usage.NewMonitor(r, nil)
	m.Start(func(func(context.Context)) {})
	return m
}

func enqueuedIn(queue string) []store.Event {
	return []store.Event{{Kind: store.EventEnqueued, Run: &store.Run{Spec: &store.Spec{Task: "mail", Queue: queue, Tenant: queue}}}}
}

func TestMonitor_ReadsQueuesOfNewSnapshot(t *testing.T) {
	var r usage.Reporter
	m := startMonitor(&r)
	for want, st := range []*store.State{store.NewState(), stateWithQueues(0, nil)} {
		m.Applied(st, nil, nil, enqueuedIn("emial"))
		apitest.WantEqual(t, "warnings", len(r.Warnings()), want)
	}
}

func TestLongMonitor_BoundsMemoryWithManyQueues(t *testing.T) {
	liveBytes := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	var r usage.Reporter
	m, st := startMonitor(&r), stateWithQueues(manyQueues, numbered)

	before := liveBytes()
	m.Applied(st, nil, nil, enqueuedIn("emial"))
	for i := range manyQueues {
		m.Applied(st, nil, nil, enqueuedIn(fmt.Sprint("cutsomer-", i)))
	}
	if grown := liveBytes() - before; grown > 1<<20 {
		t.Errorf("the heap grew by %d bytes, want at most 1 MiB", grown)
	}
	runtime.KeepAlive(m)
	apitest.WantEqual(t, "warnings", len(r.Warnings()), 100)
	apitest.WantEqual(t, "first warning", r.Warnings()[0].Text, misspelled("emial", "email"))
}

// BenchmarkMonitor measures the checks of a run whose queue differs from that of the last.
func BenchmarkMonitor(b *testing.B) {
	for _, c := range []struct {
		name   string
		queues int
		queue  func(int) string
	}{
		{"default", 0, func(int) string { return "default" }},
		{"few", 10, lettered},
		{"numbered", manyQueues, numbered},
		{"lettered", manyQueues, lettered},
	} {
		b.Run(c.name, func(b *testing.B) {
			m, st := startMonitor(new(usage.Reporter)), stateWithQueues(c.queues, c.queue)
			var events [1024][]store.Event
			for i := range events {
				events[i] = enqueuedIn(c.queue(i * 197))
			}
			m.Applied(st, nil, nil, nil)
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				m.Applied(st, nil, nil, events[i%len(events)])
			}
		})
	}
}
