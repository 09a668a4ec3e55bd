package sim

import "github.com/escapement-go/scheduler/internal/test/simnet"

// The simulated network; see package simnet.
type (
	Network    = simnet.Network
	LinkConfig = simnet.LinkConfig
	Host       = simnet.Host
)

// NewNetwork calls [simnet.NewNetwork].
func NewNetwork(seed uint64, fallback LinkConfig) *Network { return simnet.NewNetwork(seed, fallback) }
