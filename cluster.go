package scheduler

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// WithCluster makes the scheduler a node of a Raft cluster. Every node accepts
// calls and executes the tasks it has handlers for. Acknowledged writes survive the
// loss of any minority of nodes. It requires [WithDataDir], and all nodes should
// declare the same schedules and queues.
//
// c.ID may be empty if [WithNodeID] or the data directory provides it.
func WithCluster(c cluster.Config) Option {
	return optionFunc(func(o *schedulerConfig) {
		if c.ID != "" {
			o.addError(runspec.CheckName("node ID", c.ID))
		}
		o.Cluster = &c
	})
}

func (c *schedulerConfig) checkCluster() {
	if c.Cluster == nil {
		return
	}
	switch {
	case c.ID == "":
		c.ID = c.Cluster.ID
	case c.Cluster.ID != "" && c.Cluster.ID != c.ID:
		c.addError(fmt.Errorf("WithNodeID %q differs from the WithCluster ID %q: %w", c.ID, c.Cluster.ID, ErrInvalid))
	}
	if err := c.Cluster.Validate(c.ID); err != nil {
		c.addError(fmt.Errorf("%w: %w", ErrInvalid, err))
	}
	if c.Dir == "" && c.Storage == nil {
		c.addError(fmt.Errorf("WithCluster requires WithDataDir, because Raft state must survive restarts: %w", ErrInvalid))
	}
}

// A Node describes a cluster member, as seen by the queried node.
type Node struct {
	ID       string `json:"id"`
	Address  string `json:"address,omitzero"` // empty if unknown or not clustered
	Voter    bool   `json:"voter,omitzero"`   // counts toward the quorum; false for observers and while catching up
	Leader   bool   `json:"leader,omitzero"`
	Observer bool   `json:"observer,omitzero"`

	// The remaining fields are set only on the leader. Contact is the time since
	// the node's last message, or negative if there was none. ClockOffset is how
	// far its clock is ahead of the leader's, within ±ClockError; a zero
	// ClockError means unknown. ClockDrift is the change in offset in seconds per
	// second, and is zero for the first minute.
	Contact     time.Duration `json:"contact,omitzero"`
	ClockOffset time.Duration `json:"clock_offset,omitzero"`
	ClockError  time.Duration `json:"clock_error,omitzero"`
	ClockDrift  float64       `json:"clock_drift,omitzero"`
}

// MarshalJSON implements [json.Marshaler]. Durations are strings like "1m30s".
func (n Node) MarshalJSON() ([]byte, error) {
	type nodeJSONFields Node
	return json.Marshal(struct {
		nodeJSONFields
		Contact     string `json:"contact,omitempty"`
		ClockOffset string `json:"clock_offset,omitempty"`
		ClockError  string `json:"clock_error,omitempty"`
	}{nodeJSONFields(n), formatDuration(n.Contact), formatDuration(n.ClockOffset), formatDuration(n.ClockError)})
}

// Nodes returns the cluster's members, sorted by ID.
func (s *Scheduler) Nodes(ctx context.Context) (list []Node, err error) {
	defer annotate(&err, "nodes")
	if err := s.awaitReadable(ctx); err != nil {
		return nil, err
	}
	for _, m := range componentsOf(s).node.Replica.Members() {
		list = append(list, Node{
			ID: m.ID, Address: m.Address, Voter: m.Voter, Leader: m.Leader, Observer: m.Observer,
			Contact: m.Contact, ClockOffset: m.Offset, ClockError: m.Error, ClockDrift: m.Drift,
		})
	}
	return list, nil
}

// A Worker executes runs, either inside a node or as a separate process (package
// worker/remote).
type Worker struct {
	Node       string    `json:"node"`            // node ID or remote worker name
	Remote     bool      `json:"remote,omitzero"` // true for a remote worker
	App        string    `json:"app,omitzero"`    // see [WithApp]
	Generation uint64    `json:"generation,omitzero"`
	Edition    int       `json:"edition,omitzero"`   // see [WithEdition]; 0 without one, or below format level 10
	Connected  bool      `json:"connected,omitzero"` // connected to the leader; false if there is no leader
	Runs       int       `json:"runs,omitzero"`      // leased runs, including prefetched ones
	Slots      int       `json:"slots"`              // concurrency, excluding the reserve for Critical runs
	Tasks      []string  `json:"tasks,omitempty"`    // sorted names of the tasks it handles
	Stopping   bool      `json:"stopping,omitzero"`  // draining; receives no new runs
	Since      time.Time `json:"since,omitzero"`

	Labels    map[string]string `json:"labels,omitempty"`    // see [WithLabel]
	Resources map[string]int    `json:"resources,omitempty"` // see [WithResource]

	// Health is a score from 1 to 100, or 0 if unknown. It drops under CPU
	// contention, when memory is low and when heartbeats are late. Below 30, the worker
	// receives only runs for which no other has room. It also drops if the worker fails a task more
	// often than other workers do, which affects only that task's runs.
	Health int `json:"health,omitzero"`

	// HealthCause is what lowered Health the most, if known: "cpu", "memory",
	// "heartbeat_latency", "missed_heartbeats" or "failures".
	HealthCause string `json:"health_cause,omitzero"`

	// Site is nil unless the worker is a site. A router receives it empty.
	Site *SiteStatus `json:"site,omitempty"`
}

// Workers returns the workers, sorted by name. Nodes without handlers are omitted.
// A lost worker is listed until its leases expire. It returns [ErrNoLeader] if there is a
// leader that does not answer within five seconds.
func (s *Scheduler) Workers(ctx context.Context) (list []Worker, err error) {
	defer annotate(&err, "workers")
	if err := s.awaitReadable(ctx); err != nil {
		return nil, err
	}

	workers, err := componentsOf(s).node.Peers.Workers(ctx)
	if err != nil {
		return nil, err
	}
	return s.describeWorkers(ctx, workers)
}

// describeWorkers converts workers, and fetches the status of those that are sites.
func (s *Scheduler) describeWorkers(ctx context.Context, workers []node.WorkerInfo) (list []Worker, _ error) {
	reports, err := componentsOf(s).node.Sites.Reports(ctx, workers)
	if err != nil {
		return nil, err
	}
	for _, w := range workers {
		info := s.publicWorker(&w)
		if report, ok := reports[w.ID]; ok {
			info.Site = publicSiteStatus(report)
		}
		list = append(list, info)
	}
	return list, nil
}

func (s *Scheduler) publicWorker(w *node.WorkerInfo) Worker {
	wall, elapsed := componentsOf(s).node.Replica.Now()
	tasks := slices.DeleteFunc(slices.Sorted(slices.Values(w.Tasks)), isBuiltinTask)
	info := Worker{
		Node: w.Node, Remote: w.Worker, Connected: w.Attached, Runs: w.Runs, App: w.App, Generation: w.Gen, Slots: int(w.Slots),
		Tasks: tasks, Stopping: w.Stops, Since: timeFromNanos(w.Opened + wall - elapsed),
		Health: w.Health, HealthCause: w.HealthCause, Edition: int(w.Edition),
	}
	if w.Site != nil {
		info.Site = new(SiteStatus)
	}
	for _, l := range runspec.ReplaceLabel(w.Labels, runspec.BroadcastLabel) {
		setMapEntry(&info.Labels, l.Key, l.Value)
	}
	for _, r := range w.Resources {
		setMapEntry(&info.Resources, r.Name, int(r.N))
	}
	return info
}

// RemoveNode permanently removes a node, running or not, from the cluster and
// reassigns its runs. It can rejoin with an empty data directory.
//
// Errors: [ErrNotFound], [ErrConflict] for the only node, [ErrNoLeader], or the
// context's error.
func (s *Scheduler) RemoveNode(ctx context.Context, id string) (err error) {
	defer annotate(&err, "remove node %q", id)
	if err := s.checkAsOwner(ctx); err != nil {
		return err
	}
	return componentsOf(s).node.Replica.Remove(ctx, id)
}

// Linearizable returns a context whose queries observe every write acknowledged by
// any node. Such a query requires a leader and costs one round trip to it plus one
// from the leader to a quorum.
//
// By default, queries read local state, which includes this node's acknowledged
// writes but may lag behind other nodes. Writes never need Linearizable.
func Linearizable(ctx context.Context) context.Context { return replica.Linearizable(ctx) }

// Relaxed returns a context whose queries are cheaper but may be a few seconds
// stale. Under heavy load, [Scheduler.Runs] and [Scheduler.Count] normally write
// recent changes to the database before reading it, which delays runs. Relaxed
// queries skip that write.
func Relaxed(ctx context.Context) context.Context { return replica.Relaxed(ctx) }

func isBuiltinTask(task string) bool { return task == StepsTask || task == store.Locks }

func setMapEntry[V any](in *map[string]V, key string, v V) {
	if *in == nil {
		*in = make(map[string]V)
	}
	(*in)[key] = v
}
