package cluster_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/cluster"
)

// Failover time must not depend on the phase of Raft's timers, apart from an
// occasional split vote.
func TestLongElection_ReplacesSilentLeaderPromptly(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		const rounds, limit = 40, 7 * cluster.DefaultHeartbeat / 4
		inTime := 0
		rnd := rand.New(rand.NewPCG(1, 1))
		for range rounds {
			time.Sleep(time.Duration(rnd.Int64N(int64(10 * time.Second))))
			old := c.leader().Status().ID
			others := c.followers()
			started := time.Now()
			c.partition(old, true)
			for led := false; !led; {
				time.Sleep(time.Millisecond)
				for _, id := range others {
					led = led || c.nodes[id].Leading()
				}
			}
			if time.Since(started) <= limit {
				inTime++
			}
			c.partition(old, false)
			for c.nodes[old].Leading() {
				time.Sleep(time.Millisecond)
			}
		}
		if inTime < rounds*9/10 {
			t.Errorf("replaced within %v: %d of %d leaders", limit, inTime, rounds)
		}
	}, "a", "b", "c")
}
