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
	Alerts  []Need             `json:"alerts,omitempty"` // the errors and warnings of all nodes

	DiskUsed int64 `json:"disk_used,omitempty"` // bytes in the serving node's data directory
	DiskFree int64 `json:"disk_free,omitempty"` // bytes available on that volume
}

// A Status describes the whole cluster, whichever node serves it.
type Status struct {
	Nodes   []Node `json:"nodes"`
	Alerts  []Need `json:"alerts"`            // most severe first
	Partial bool   `json:"partial,omitempty"` // alerts about runs and schedules may be missing: the node is not ready, or is loading its history
}

// A Node is a cluster member. The contact, lag and clock fields are set only if the
// serving node can reach the leader.
type Node struct {
	ID       string `json:"id"`
	Address  string `json:"address,omitempty"`
	Voter    bool   `json:"voter"`
	Leader   bool   `json:"leader,omitempty"`
	Observer bool   `json:"observer,omitempty"`
	Self     bool   `json:"self,omitempty"`    // this node served the request
	Edition  int    `json:"edition,omitempty"` // the year given to WithEdition, if any

	Contact     string  `json:"contact,omitempty"`      // time since its last contact with the leader
	Behind      uint64  `json:"behind,omitempty"`       // log entries not yet applied
	ClockOffset string  `json:"clock_offset,omitempty"` // how far its clock is ahead of the leader's
	ClockError  string  `json:"clock_error,omitempty"`  // uncertainty of the offset
	ClockDrift  float64 `json:"clock_drift,omitempty"`  // in seconds per second

	// The overview omits these fields.
	Status string            `json:"status,omitempty"` // ok, warning, not_ready, or unreachable from the serving node
	Health *scheduler.Health `json:"health,omitempty"` // the node's own report, without leader_since, volatile and pressure
}

type clusterQuery struct {
	tenantsOption
	OmitQueues *bool `query:"omit_queues"` // leave out the queues, which may be very many
	OmitSites  *bool `query:"omit_sites"`  // leave out the workers that are sites, which may be very many
}

type nodePathParams struct {
	ID string `path:"id"`
}

// Settings lists the options configured on the serving node.
type Settings struct {
	Settings []bridge.Setting `json:"settings"`
}
