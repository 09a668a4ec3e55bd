package scheduler

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// WithCluster makes the scheduler one node of several, which share one state and
// all work: any of them takes any call, each of them executes runs of the tasks it
// has handlers for, and every acknowledged call outlives the loss of a minority of
// them. It needs [WithDataDir]. All nodes of a cluster should declare the same
// schedules and queues.
//
// The ID of c may be left out if [WithNodeID] or the folder says it.
func WithCluster(c cluster.Config) Option {
	return option(func(o *config) {
		if c.ID != "" {
			o.fault(reconcile.Name("node ID", c.ID))
		}
		o.Cluster = &c
	})
}

// checkCluster settles what other options say of the cluster too.
func (c *config) checkCluster() {
	if c.Cluster == nil {
		return
	}
	switch {
	case c.ID == "":
		c.ID = c.Cluster.ID
	case c.Cluster.ID != "" && c.Cluster.ID != c.ID:
		c.fault(fmt.Errorf("node ID is %q and, by WithCluster, %q: %w", c.ID, c.Cluster.ID, ErrInvalid))
	}
	if err := c.Cluster.Validate(c.ID); err != nil {
		c.fault(fmt.Errorf("%w: %w", ErrInvalid, err))
	}
	if c.Dir == "" && c.Storage == nil {
		c.fault(fmt.Errorf("a node of several needs WithDataDir: one that forgets could undo what the others have promised: %w", ErrInvalid))
	}
}

// A Node is a member of the cluster, as the node that is asked knows it.
type Node struct {
	ID       string `json:"id"`
	Address  string `json:"address,omitzero"` // "" if unknown, and on a lone node
	Voter    bool   `json:"voter,omitzero"`   // it counts for the majority; false while it catches up, and for an observer
	Leader   bool   `json:"leader,omitzero"`
	Observer bool   `json:"observer,omitzero"`

	// Only the leader knows the following. Contact is the time since the leader last heard from the node,
	// negative if it never has. ClockOffset is how far the node's clock is ahead of the leader's. It may be
	// wrong by ClockError; if that is 0 the offset is not known. ClockDrift is by how many seconds the offset
	// grows each second; it is 0 in the first minute.
	Contact     time.Duration `json:"contact,omitzero"`
	ClockOffset time.Duration `json:"clock_offset,omitzero"`
	ClockError  time.Duration `json:"clock_error,omitzero"`
	ClockDrift  float64       `json:"clock_drift,omitzero"`
}

// MarshalJSON implements [json.Marshaler]. Durations are texts such as "1m30s".
func (n Node) MarshalJSON() ([]byte, error) {
	type plain Node
	return json.Marshal(struct {
		plain
		Contact     string `json:"contact,omitempty"`
		ClockOffset string `json:"clock_offset,omitempty"`
		ClockError  string `json:"clock_error,omitempty"`
	}{plain(n), duration(n.Contact), duration(n.ClockOffset), duration(n.ClockError)})
}

// Nodes returns the nodes of the cluster, by ID.
func (s *Scheduler) Nodes(ctx context.Context) (list []Node, err error) {
	defer during(&err, "nodes")
	if err := s.reading(ctx); err != nil {
		return nil, err
	}
	for _, m := range in(s).node.Members() {
		list = append(list, Node{
			ID: m.ID, Address: m.Address, Voter: m.Voter, Leader: m.Leader, Observer: m.Observer,
			Contact: m.Contact, ClockOffset: m.Offset, ClockError: m.Error, ClockDrift: m.Drift,
		})
	}
	return list, nil
}

// A Worker executes runs: it is the part of a node that has handlers, or a process of package worker/remote.
type Worker struct {
	Node       string    `json:"node"`            // the ID of the node, or the name of the process
	Remote     bool      `json:"remote,omitzero"` // it is a process of package worker/remote
	App        string    `json:"app,omitzero"`    // the application that it is of, and its release; see [WithApp]
	Generation uint64    `json:"generation,omitzero"`
	Connected  bool      `json:"connected,omitzero"` // to the leader; false also while none is known
	Runs       int       `json:"runs,omitzero"`      // that it has now, also those that are about to start
	Slots      int       `json:"slots"`              // handlers at a time; a few more may run for Critical runs
	Tasks      []string  `json:"tasks,omitempty"`    // those that it has handlers for, by name
	Stopping   bool      `json:"stopping,omitzero"`  // it finishes what it has, and gets nothing new
	Since      time.Time `json:"since,omitzero"`

	Labels    map[string]string `json:"labels,omitempty"`    // see [WithLabel]
	Resources map[string]int    `json:"resources,omitempty"` // see [WithResource]

	// Health is how well it can do its work, in percent: it falls while its process has to wait for processors, or is near its memory limit.
	// Below 30 it gets only runs that no other worker can take. 0: it is not known.
	Health int `json:"health,omitzero"`
}

// Workers returns who executes runs, by node. Nodes without handlers are left out. A worker that was lost is listed until its leases end.
func (s *Scheduler) Workers(ctx context.Context) (list []Worker, err error) {
	defer during(&err, "workers")
	if err := s.reading(ctx); err != nil {
		return nil, err
	}
	wall, elapsed := in(s).node.Now()
	for _, w := range in(s).node.Workers(ctx) {
		own := slices.DeleteFunc(slices.Sorted(slices.Values(w.Tasks)), ours)
		one := Worker{
			Node: w.Node, Remote: w.Worker, Connected: w.Attached, Runs: w.Runs, App: w.App, Generation: w.Gen, Slots: int(w.Slots),
			Tasks: own, Stopping: w.Stops, Since: instant(w.Opened + wall - elapsed),
			Health: w.Health,
		}
		for _, l := range w.Labels {
			put(&one.Labels, l.Key, l.Value)
		}
		for _, r := range w.Resources {
			put(&one.Resources, r.Name, int(r.N))
		}
		list = append(list, one)
	}
	return list, nil
}

// RemoveNode takes a node out of the cluster for good, whether it runs or not. Other nodes get its
// runs. It can join again with an empty folder.
//
// Errors: [ErrNotFound]; [ErrNoLeader]; the error of ctx.
func (s *Scheduler) RemoveNode(ctx context.Context, id string) (err error) {
	defer during(&err, "remove node %q", id)
	if err := s.check(); err != nil {
		return err
	}
	return in(s).node.Remove(ctx, id)
}

// Linearizable returns a context for queries that must see everything that any node has acknowledged
// before. Such a query needs a leader, and costs a round trip to the leader and one from there to a majority.
//
// Without it a node answers from its own state. That has everything that this node has acknowledged, and
// may be a little behind the other nodes.
func Linearizable(ctx context.Context) context.Context { return node.Linearizable(ctx) }

// Relaxed returns a context for queries that may miss what has happened in the last seconds, such as those of a report. While thousands of
// runs change each second, [Scheduler.Runs] and [Scheduler.Count] have the disk write all changes before they answer, and runs wait for that.
// With this context they answer by what was written last.
func Relaxed(ctx context.Context) context.Context { return node.Relaxed(ctx) }

// ours reports whether a task is one of which each node has a handler that the application has not registered.
func ours(task string) bool { return task == StepsTask || task == store.Locks }

// put sets a value in a map, which is made for the first one.
func put[V any](in *map[string]V, key string, v V) {
	if *in == nil {
		*in = make(map[string]V)
	}
	(*in)[key] = v
}
