package store

import (
	"cmp"
	"slices"
	"strings"
)

// NodeRecord describes a cluster member.
type NodeRecord struct {
	ID          string `msg:"i"`
	Incarnation string `msg:"n"`           // identifies the node's data directory
	Address     string `msg:"a"`           // last known address
	Level       uint16 `msg:"l"`           // the newest format its build can read
	Observer    bool   `msg:"o,omitempty"` // never becomes a voter
}

// Node returns the record of a cluster member.
func (m *Meta) Node(id string) (NodeRecord, bool) {
	i, found := findNode(m.Nodes, id)
	if !found {
		return NodeRecord{}, false
	}
	return m.Nodes[i], true
}

func findNode(nodes []NodeRecord, id string) (at int, found bool) {
	return slices.BinarySearchFunc(nodes, id, func(n NodeRecord, id string) int { return strings.Compare(n.ID, id) })
}

func (s *State) setCluster(c *SetCluster) Result {
	if slices.ContainsFunc(c.Put, func(n NodeRecord) bool { return n.ID == "" }) {
		return Result{Code: CodeInvalid, Text: "node has no ID"}
	}

	s.meta.Cluster = cmp.Or(s.meta.Cluster, c.ID)
	if c.Level > s.meta.Level {
		s.meta.Level = c.Level
		s.compareAllPlacements()
	}
	// Format follows the cluster and not the build, so that members that have
	// not been upgraded can still install this node's snapshots.
	s.meta.Format = max(s.meta.Format, s.meta.Level)

	nodes := slices.Clone(s.meta.Nodes) // shared with copies of Meta
	for _, n := range c.Put {
		if i, found := findNode(nodes, n.ID); found {
			nodes[i] = n
		} else {
			nodes = slices.Insert(nodes, i, n)
		}
	}

	for _, id := range c.Remove {
		if i, found := findNode(nodes, id); found {
			nodes = slices.Delete(nodes, i, i+1)
		}
		s.sessionTable.endAll(id, false)
	}

	s.meta.Nodes = nodes
	s.emit(Event{Kind: EventClusterSet})
	return Result{}
}
