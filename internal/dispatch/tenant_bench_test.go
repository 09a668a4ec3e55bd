package dispatch_test

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// Changing one tenant's rate must not get slower as more tenants have pending runs.
func BenchmarkDispatcher_SetTenant(b *testing.B) {
	for _, tenants := range []int{1000, 10000} {
		b.Run(fmt.Sprint(tenants), func(b *testing.B) {
			w := &fixture{st: store.NewState(), wall: noon, elapsed: noon}
			w.d = dispatch.New(dispatch.Config{Now: func() (int64, int64) { return noon, noon }, Logger: slog.New(slog.DiscardHandler), LostAfter: time.Hour})
			w.d.Lead(w.st, true)
			apply := func(c store.Command) {
				batch := w.prepare(c)
				w.index++
				results, events := w.st.Apply(w.index, 1, batch)
				if results[0].Code != store.OK {
					b.Fatal(results[0])
				}
				w.d.Applied(w.st, batch, results, events)
			}

			apply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n", Tasks: []string{"work"}}})
			for i := range tenants {
				s := spec(func(s *store.Spec) { s.Tenant = fmt.Sprint(i) })
				apply(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{s.Encode()}, Runs: []store.NewRun{{ID: w.id()}}}})
			}
			for n := uint32(1); b.Loop(); n++ {
				apply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: store.TenantQueue("0"), Rate: store.Rate{N: n, Per: minute}}})
			}
		})
	}
}
