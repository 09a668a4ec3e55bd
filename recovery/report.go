package recovery

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// A Report describes the scheduler state found in a data directory or backup.
type Report struct {
	Node    string   `json:"node,omitzero"`
	Cluster string   `json:"cluster,omitzero"`  // ID of the source's cluster
	Members []string `json:"members,omitempty"` // its node IDs; empty if it was not clustered
	Level   int      `json:"level"`             // format level

	// Index, Term and Time identify the last log entry in the state. Later writes are lost.
	Index    uint64    `json:"index"`
	Term     uint64    `json:"term"`
	Time     time.Time `json:"time,omitzero"`
	Replayed uint64    `json:"replayed"` // log entries applied to the snapshot or state.db

	UnfinishedRuns int64 `json:"unfinished_runs"`
	RunningRuns    int64 `json:"running_runs"` // unfinished runs leased to a worker
	FinishedRuns   int64 `json:"finished_runs"`
	Schedules      int64 `json:"schedules"`

	Problems []string `json:"problems,omitempty"` // corruption in the source
	Remedy   string   `json:"remedy,omitzero"`    // what to run next; set by Inspect and Verify if there are problems
	Warnings []string `json:"warnings,omitempty"` // what a recovery or restore may lose or repeat
}

// A History is one sequence of backups and Raft log entries in a backup location.
// Every restore starts a new one.
type History struct {
	ID        string     `json:"id"`
	From      time.Time  `json:"from,omitzero"` // first restorable time; zero if there is none
	To        time.Time  `json:"to,omitzero"`   // last restorable time
	Current   bool       `json:"current"`       // no other history continues or replaces it
	Snapshots []Snapshot `json:"snapshots,omitempty"`

	// Held means that a history has changes which its replacement lacks. It
	// does not expire until [ReleaseHold].
	Held bool `json:"held"`

	Cluster string `json:"cluster,omitzero"` // the first part of the cluster's ID
	Index   uint64 `json:"index,omitzero"`   // of the last log entry

	// These come from the heartbeats of the nodes that wrote it, and are unset if there
	// are none.
	Nodes          []string  `json:"nodes,omitempty"`
	Heartbeat      time.Time `json:"heartbeat,omitzero"` // the latest
	UnfinishedRuns *int64    `json:"unfinished_runs,omitempty"`
}

// A Snapshot is a full backup.
type Snapshot struct {
	Name  string    `json:"name"` // path or object key
	Time  time.Time `json:"time"`
	Index uint64    `json:"index"` // last log entry it includes; 0 if unknown
	Bytes int64     `json:"bytes"` // including the stored parts that it shares with other backups

	// MissingParts counts the files of an incremental backup that are absent, or in an archive
	// storage class.
	MissingParts int `json:"missing_parts,omitzero"`
}

func (r *Report) fillFromDB(db *boltstore.Store) error {
	img, err := db.Image()
	if err != nil {
		return err
	}
	state := store.NewEvictingState(&store.Eviction{CacheBytes: store.DefaultCacheBytes, Source: db})
	if err := state.Load(img); err != nil {
		return err
	}

	meta := img.Meta
	r.Cluster, r.Level, r.Index, r.Term = meta.Cluster, int(meta.Level), meta.Index, meta.Term
	r.Time = time.Unix(0, meta.Wall).UTC()
	for _, n := range meta.Nodes {
		r.Members = append(r.Members, n.ID)
	}

	r.UnfinishedRuns, r.FinishedRuns, r.Schedules = int64(state.Live()), db.Stats().FinalRuns, int64(state.NumSchedules())
	for seg := range state.Segments() {
		r.FinishedRuns = max(r.FinishedRuns-seg.Pages, 0) // the database counts rows
	}
	for range state.LeasedRuns() {
		r.RunningRuns++
	}
	if r.RunningRuns > 0 {
		r.warnf("runs that were executing may execute again: %d", r.RunningRuns)
	}
	return nil
}

func (r *Report) warnf(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}

func (r *Report) warnOfLoss() {
	r.warnf("any writes acknowledged after %s (log index %d) are lost, and runs that finished since then execute again",
		r.Time.Format(time.RFC3339Nano), r.Index)
}
