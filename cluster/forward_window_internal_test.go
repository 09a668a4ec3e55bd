package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/store/memstore"
)

func TestForwardWindow_WidensOnlyWithoutExplicitDepth(t *testing.T) {
	for depth, want := range map[int]int64{0: maxForwardedBatches, 1: 1, DefaultDepth: DefaultDepth} {
		synctest.Test(t, func(t *testing.T) {
			cfg, err := Setup{ID: "a", Storage: memstore.New(memstore.Options{}), Depth: depth}.withDefaults()
			if err != nil {
				t.Fatal(err)
			}
			w := forwardWindow{ended: make(chan struct{}, 1)}
			const batches = 2 * maxForwardedBatches
			go func() {
				for range batches {
					w.begin()
					w.awaitRoom(&cfg)
				}
			}()

			time.Sleep(time.Second)
			if got := w.inflight.Load(); got != want {
				t.Errorf("Depth %d: got %d batches in flight, want %d", depth, got, want)
			}
			for range batches {
				w.end()
				time.Sleep(time.Second)
			}
		})
	}
}
