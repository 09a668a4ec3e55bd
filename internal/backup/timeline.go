package backup

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/backup/parts"
	"github.com/escapement-go/scheduler/store"
)

// A RestoreTimeline is one sequence of snapshots and log entries in a [RestoreSource].
type RestoreTimeline struct {
	ID        string
	From, To  time.Time // restorable range; zero if nothing is restorable
	Current   bool      // no other timeline continues or replaces it
	Held      bool      // it was replaced by one that lacks some of its changes, and does not expire
	Snapshots []Snapshot

	// Cluster is the short ID of the cluster that wrote it. Earlier lists the clusters
	// that this one replaced, through any number of restores.
	Cluster string
	Earlier []string

	Index uint64 // of the last entry
	Wall  int64  // timestamp of the last entry that has one, in Unix ns; 0 if unknown

	Heartbeats []Heartbeat // newest first
}

// TimelineOf describes a state as a history that ends with it.
func TimelineOf(m *store.Meta) RestoreTimeline {
	h := RestoreTimeline{Current: true, Cluster: archive.DirName(m.Cluster), Index: m.Index, Wall: m.Wall, To: time.Unix(0, m.Wall).UTC()}
	if name := archive.ReplacedCluster(m.Origin); name != "" {
		h.Earlier = []string{name}
	}
	return h
}

// A Snapshot describes a backup of the whole state.
type Snapshot struct {
	Name  string
	Time  time.Time
	Index uint64

	// Only [RestoreSource.Measure] looks at the parts.
	Bytes        int64 // including the stored parts that it shares with others
	MissingParts int
}

// AddParts counts the parts of an incremental snapshot, given the sizes of the stored ones.
func (s *Snapshot) AddParts(index *parts.Index, stored map[string]int64) {
	for _, p := range index.Parts {
		size, found := stored[p.Name]
		if s.Bytes += size; !found {
			s.MissingParts++
		}
	}
}

// Includes reports whether a cluster, given by its short ID, wrote h or preceded it.
func (h *RestoreTimeline) Includes(cluster string) bool {
	return h.Cluster == cluster || slices.Contains(h.Earlier, cluster)
}

// Related reports whether two timelines descend from one cluster.
func (h *RestoreTimeline) Related(other *RestoreTimeline) bool {
	return h.Includes(other.Cluster) || slices.ContainsFunc(other.Earlier, h.Includes)
}

// Supersedes reports whether h is at least as new as other. It compares log positions
// and the order of restores, since timestamps may come from a wrong clock.
func (h *RestoreTimeline) Supersedes(other *RestoreTimeline) bool {
	if h.Cluster == other.Cluster {
		return h.Index >= other.Index
	}
	return h.Includes(other.Cluster)
}
