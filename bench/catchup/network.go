package main

import (
	"time"

	"github.com/escapement-go/scheduler/bench/internal/slownet"
)

// network returns the network of the node at address self. Only connections to and from
// the distant node have latency.
func (c *testCluster) network(self string) slownet.Network {
	return slownet.Network{RTT: func(address string) time.Duration {
		distant := c.distant.Load()
		if distant == nil || *distant != address && *distant != self {
			return 0
		}
		return *rtt
	}}
}
