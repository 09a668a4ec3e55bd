package node

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/node/replica"
)

// FileVersions orders the copies of a file that the nodes of a cluster have loaded, so
// that a node can detect that its own is outdated. It compares contents, because a
// deploy or a mount gives an old copy a new modification time.
//
// A version that no node has loaded before is the newest. An earlier version becomes the
// newest again only if a node goes back to it from the newest, which is a rollback.
// A single node's copy is always the newest.
type FileVersions struct {
	replica *replica.Replica
}

// A TrackedFile identifies a file of which each node has a copy.
type TrackedFile struct {
	Name string

	// Shared means that all versions are ordered. Otherwise two versions are compared
	// only if a node has gone from one to the other.
	Shared bool
}

// A FileStatus compares this node's copy of a file with those of the other members.
type FileStatus struct {
	Newest     bool     // no node has loaded a newer version
	Superseded bool     // it is not the newest, and a member has a version derived from it
	Everywhere bool     // every member has this version
	Behind     []string // the members with a version from which this one was derived
}

const (
	fileVersionsSpace = "escapement.file-versions"
	maxFileVersions   = 200 // an older copy counts as new

	// An edited ConfigMap takes up to about two minutes to reach every pod.
	rolloutGrace = 3 * time.Minute
)

// A fileHistory is the stored record of a [TrackedFile].
type fileHistory struct {
	Versions []fileVersion     `json:"versions"` // oldest first
	Nodes    map[string]string `json:"nodes"`    // the digest that each member loaded last
}

type fileVersion struct {
	Digest string `json:"digest"`
	Series string `json:"series,omitempty"` // versions of different series are unrelated
	Parent string `json:"parent,omitempty"` // the digest of the version that it replaced on Node
	Node   string `json:"node"`             // that introduced it
}

// Record notes that this node has loaded the version of file with the given digest.
func (v *FileVersions) Record(ctx context.Context, file TrackedFile, digest string) (FileStatus, error) {
	if v.replica.SingleNode() {
		return FileStatus{Newest: true, Everywhere: true}, nil
	}
	if err := v.replica.AwaitAllWrites(ctx); err != nil {
		return FileStatus{}, err
	}

	var status FileStatus
	err := v.replica.UpdateRecord(ctx, fileVersionsSpace, file.Name, func(old []byte) ([]byte, error) {
		h, members := decodeFileHistory(old), v.replica.Members()
		if h.Nodes[v.replica.ID()] != digest || h.index(digest) < 0 {
			h.add(file, v.replica.ID(), digest)
			maps.DeleteFunc(h.Nodes, func(id, _ string) bool {
				return !slices.ContainsFunc(members, func(m cluster.Member) bool { return m.ID == id })
			})
		}
		status = h.status(digest, members)
		return json.Marshal(h)
	})
	return status, err
}

// NewerOn returns the node that introduced the newest version of file. It returns "" if
// that version has the given digest, or may still be on its way to this node.
func (v *FileVersions) NewerOn(file TrackedFile, digest string) (node string) {
	record := v.replica.Record(fileVersionsSpace, file.Name)
	if v.replica.SingleNode() || v.RollingOut(record.Changed) {
		return ""
	}
	h := decodeFileHistory(record.Data)
	if own := h.index(digest); own >= 0 && h.newest(own) != own {
		return h.Versions[h.newest(own)].Node
	}
	return ""
}

// RollingOut reports whether an edit that a node last loaded at the given time, in ns on
// the leader's wall clock, may still be reaching the other nodes.
func (v *FileVersions) RollingOut(loaded int64) bool {
	now, _ := v.replica.LeaderNow()
	return time.Duration(now-loaded).Abs() < rolloutGrace
}

func decodeFileHistory(data []byte) *fileHistory {
	h := &fileHistory{Nodes: make(map[string]string)}
	_ = json.Unmarshal(data, h) // it is empty, or Record wrote it
	return h
}

func (h *fileHistory) add(file TrackedFile, node, digest string) {
	parent := h.Nodes[node]
	previous, known := h.index(parent), h.index(digest)
	h.Nodes[node] = digest

	next := fileVersion{Digest: digest, Parent: parent, Node: node}
	if previous >= 0 {
		next.Series = h.Versions[previous].Series
	}
	if !file.Shared {
		next.Series = cmp.Or(next.Series, digest)
	}
	if known >= 0 {
		if previous != h.newest(known) {
			return
		}
		h.Versions = slices.Delete(h.Versions, known, known+1)
	}
	h.Versions = append(h.Versions[max(len(h.Versions)+1-maxFileVersions, 0):], next)
}

// status describes the recorded version with the given digest.
func (h *fileHistory) status(digest string, members []cluster.Member) FileStatus {
	own, ancestors := h.index(digest), h.ancestors(digest)
	s := FileStatus{Newest: h.newest(own) == own, Everywhere: true}
	for _, m := range members {
		theirs := h.Nodes[m.ID]
		if m.Observer && theirs == "" {
			continue // it may never have the file
		}
		s.Everywhere = s.Everywhere && theirs == digest
		s.Superseded = s.Superseded || !s.Newest && theirs != digest && h.ancestors(theirs)[digest]
		if ancestors[theirs] {
			s.Behind = append(s.Behind, m.ID)
		}
	}
	return s
}

// ancestors returns the digests of the versions from which the given one was derived.
func (h *fileHistory) ancestors(digest string) map[string]bool {
	found := make(map[string]bool)
	for i := h.index(digest); i >= 0; i = h.index(digest) {
		if digest = h.Versions[i].Parent; digest == "" || found[digest] { // a rollback makes a cycle
			break
		}
		found[digest] = true
	}
	return found
}

func (h *fileHistory) index(digest string) int {
	return slices.IndexFunc(h.Versions, func(v fileVersion) bool { return v.Digest == digest })
}

// newest returns the index of the last version in the series of version i.
func (h *fileHistory) newest(i int) int {
	last := len(h.Versions) - 1
	for h.Versions[last].Series != h.Versions[i].Series {
		last--
	}
	return last
}
