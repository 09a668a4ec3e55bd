package console

import (
	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
)

// A Cluster lists all nodes and workers, with the health of the serving node.
type Cluster struct {
	Nodes   []Node             `json:"nodes"`
	Workers []scheduler.Worker `json:"workers"`
	Health  scheduler.Health   `json:"health"`
	Stats   scheduler.Stats    `json:"stats"`

	DiskUsed int64 `json:"disk_used,omitempty"` // bytes in the serving node's data directory
	DiskFree int64 `json:"disk_free,omitempty"` // bytes available on that volume
}

// A Node is a cluster member. The contact, lag and clock fields are set only when
// the leader serves the request.
type Node struct {
	ID       string `json:"id"`
	Address  string `json:"address,omitempty"`
	Voter    bool   `json:"voter"`
	Leader   bool   `json:"leader,omitempty"`
	Observer bool   `json:"observer,omitempty"`
	Self     bool   `json:"self,omitempty"` // this node served the request

	Contact     string  `json:"contact,omitempty"`      // time since its last contact with the leader
	Behind      uint64  `json:"behind,omitempty"`       // log entries not yet applied
	ClockOffset string  `json:"clock_offset,omitempty"` // how far its clock is ahead of the leader's
	ClockError  string  `json:"clock_error,omitempty"`  // uncertainty of the offset
	ClockDrift  float64 `json:"clock_drift,omitempty"`  // in seconds per second
}

type nodePathParams struct {
	ID string `path:"id"`
}

// Settings lists the options configured on the serving node.
type Settings struct {
	Settings []bridge.Setting `json:"settings"`
}
