package cluster_test

import (
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
)

func TestSender_CallWaitsForOneEarlierWrite(t *testing.T) {
	const write = 4 * time.Millisecond
	var cfg cluster.Setup
	log := injectLogFaults(&cfg)
	runVirtual(t, cfg, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		log.onStore(func(_ []*raft.Log, store func() error) error {
			time.Sleep(write)
			return store()
		})
		propose(t, n, enqueue(0, 10)) // the node measures the latency

		var calls sync.WaitGroup
		for i := range 40 {
			calls.Go(func() {
				began := time.Now()
				_, err := n.Propose(t.Context(), enqueue(1+i, 10))
				if took := time.Since(began); err != nil || took > 2*write {
					t.Errorf("call %d: got %v after %v, want a result within %v", i, err, took, 2*write)
				}
			})
			time.Sleep(write / 5)
		}
		calls.Wait()
		log.heal()
	})
}
