package console

import (
	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
)

// A Cluster is all nodes, and how the one is that answers.
type Cluster struct {
	Nodes   []Node             `json:"nodes"`
	Workers []scheduler.Worker `json:"workers"` // who executes runs
	Health  scheduler.Health   `json:"health"`
	Stats   scheduler.Stats    `json:"stats"`

	DiskUsed int64 `json:"disk_used,omitempty"` // bytes in the folder of the node that answers
	DiskFree int64 `json:"disk_free,omitempty"` // bytes that can still be written there
}

// A Node is a member of the cluster. Contact and clock are known to the leader alone, and absent where another node answers.
type Node struct {
	ID       string `json:"id"`
	Address  string `json:"address,omitempty"`
	Voter    bool   `json:"voter"`
	Leader   bool   `json:"leader,omitempty"`
	Observer bool   `json:"observer,omitempty"`
	Self     bool   `json:"self,omitempty"` // it has answered this call

	Contact     string  `json:"contact,omitempty"`      // how long ago the leader last heard from it
	Behind      uint64  `json:"behind,omitempty"`       // how many entries of the log it has not applied yet
	ClockOffset string  `json:"clock_offset,omitempty"` // how far its clock is ahead of the leader's
	ClockError  string  `json:"clock_error,omitempty"`  // give or take this
	ClockDrift  float64 `json:"clock_drift,omitempty"`  // seconds a second
}

type nodePath struct {
	ID string `path:"id"`
}

// Settings are the options that this node's application has given.
type Settings struct {
	Settings []bridge.Setting `json:"settings"`
}
