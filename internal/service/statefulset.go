package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
)

const (
	replicaPollInterval = 10 * time.Second
	removalTimeout      = 10 * time.Second // also the maximum age of the evidence

	keyPeer = "peer"
	keyPath = "path"
)

var errReplicasChanged = errors.New("the StatefulSet's size changed or became readable before the cluster formed; exiting to start with the new size")

// A statefulSetMember keeps the cluster's membership equal to the pods of a Kubernetes
// StatefulSet. Pod 0 creates the cluster, and the others join it.
//
// A pod gets the same signal for a restart, an eviction and a scale-down. A node is
// therefore removed only if the API server has just reported a size that excludes it.
// Without the API server, nodes start and stop but are never removed.
type statefulSetMember struct {
	set           string // name of the StatefulSet
	ordinal       int
	addressSuffix string // follows a pod's name in its Raft address
	dataDir       string
	replicas      func(context.Context) (replicaCount, error)

	log         *slog.Logger
	web         *webServer  // may be nil
	initialSize int         // pods with which to create the cluster; 0 if unknown
	left        atomic.Bool // this node removed itself
}

// loadStatefulSetMember returns nil unless the process is a node that follows a StatefulSet.
func loadStatefulSetMember(env *Env, cfg *Config) *statefulSetMember {
	set := env.Get("STATEFULSET")
	if set == "" || cfg.Worker {
		return nil
	}
	// Without it, a node that lost its volume would create a second cluster.
	env.requiredBy("CLUSTER_JOIN", "STATEFULSET")

	address := net.JoinHostPort(env.Getenv("KUBERNETES_SERVICE_HOST"), env.Getenv("KUBERNETES_SERVICE_PORT"))
	api := kubernetesAPI{address: address, accountDir: serviceAccountDir, statefulSet: set}
	m := &statefulSetMember{set: set, dataDir: cfg.dataDir, replicas: api.replicas}
	m.addressSuffix = strings.TrimPrefix(cfg.cluster.Advertise, cfg.nodeID)

	ordinal, ok := m.ordinalOf(cluster.Peer{ID: cfg.nodeID, Address: cfg.cluster.Advertise})
	if !ok {
		env.errorf("%sSTATEFULSET requires NODE_ID to be the pod's name, such as %s-0, and CLUSTER_ADVERTISE to start with it", Prefix, set)
	}
	m.ordinal = ordinal
	return m
}

// options returns the scheduler options of the node, which replace its cluster settings.
func (m *statefulSetMember) options(ctx context.Context, cfg cluster.Config, log *slog.Logger) []scheduler.Option {
	m.log = log
	if m.ordinal == 0 {
		m.initialSize = m.readInitialSize(ctx)
	}

	cfg.Peers = nil
	for ordinal := range m.initialSize {
		cfg.Peers = append(cfg.Peers, m.peer(ordinal))
	}
	if len(cfg.Peers) > 0 {
		cfg.Join = nil
	}
	return []scheduler.Option{scheduler.WithCluster(cfg), scheduler.WithBackground(m.maintain)}
}

// readInitialSize returns how many pods must be empty for a cluster to be created, or 0
// if none may be. Pods that are still terminating count, since they may have data.
func (m *statefulSetMember) readInitialSize(ctx context.Context) int {
	count := m.readReplicas(ctx)
	if count.desired == 0 {
		return 0
	}
	return max(count.desired, count.existing)
}

// run runs s until ctx is done. If the node is then no longer a member, it moves the data
// directory aside, so that the pod's next start joins as a new node.
func (m *statefulSetMember) run(ctx context.Context, s *scheduler.Scheduler) error {
	ctx, stop := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	if m.ordinal == 0 {
		watching.Go(func() { m.watchInitialSize(ctx, s, stop) })
	}
	err := s.Run(ctx)
	stop(nil)
	watching.Wait()

	switch {
	case m.left.Load():
		return errors.Join(err, m.retireData())
	case errors.Is(err, cluster.ErrNotMember):
		return errors.Join(err, m.preserveData())
	case errors.Is(context.Cause(ctx), errReplicasChanged):
		return errReplicasChanged
	}
	return err
}

// watchInitialSize stops a node that is waiting to create a cluster of the wrong size.
func (m *statefulSetMember) watchInitialSize(ctx context.Context, s *scheduler.Scheduler, stop context.CancelCauseFunc) {
	for clock.Sleep(ctx, replicaPollInterval) && !chansync.IsClosed(s.Ready()) {
		size := m.readInitialSize(ctx)
		if _, err := s.Nodes(ctx); err == nil {
			return // it belongs to a cluster, which may lack a quorum
		}
		if size > 0 && size != m.initialSize {
			stop(errReplicasChanged)
		}
	}
}

// maintain removes surplus nodes. ctx ends at shutdown, when the handlers have drained
// but the node still votes, so even the second of two voters can leave.
func (m *statefulSetMember) maintain(ctx context.Context, s *scheduler.Scheduler) error {
	for clock.Sleep(ctx, replicaPollInterval) {
		m.removeDeparted(ctx, s)
	}

	if m.web != nil { // a removed node cannot serve its last requests
		m.web.awaitDrained(removalTimeout)
	}
	ctx = context.WithoutCancel(ctx)
	if m.ordinal > 0 && m.readReplicas(ctx).excludes(m.ordinal) {
		m.left.Store(m.remove(ctx, s, m.ordinal))
	}
	return nil
}

// removeDeparted removes the surplus nodes whose pods ended without leaving. It acts
// only on the leader.
func (m *statefulSetMember) removeDeparted(ctx context.Context, s *scheduler.Scheduler) {
	nodes, _ := s.Nodes(ctx) // the next poll retries
	leading := false
	var silent []int
	for _, n := range nodes {
		switch ordinal, ok := m.ordinalOf(cluster.Peer{ID: n.ID, Address: n.Address}); {
		case !ok:
		case ordinal == m.ordinal:
			leading = n.Leader
		case n.Contact < 0 || n.Contact > replicaPollInterval:
			silent = append(silent, ordinal)
		}
	}
	if !leading {
		return
	}

	for _, ordinal := range silent {
		count := m.readReplicas(ctx)
		if count.excludes(ordinal) && ordinal >= count.existing {
			m.remove(ctx, s, ordinal)
		}
	}
}

// remove removes a pod's node from the cluster, and reports whether that is confirmed.
func (m *statefulSetMember) remove(ctx context.Context, s *scheduler.Scheduler, ordinal int) bool {
	ctx, cancel := context.WithTimeout(ctx, removalTimeout)
	defer cancel()

	id := m.peer(ordinal).ID
	if err := s.RemoveNode(scheduler.By(ctx, "statefulset/"+m.set, "scaled down"), id); err != nil {
		m.log.Warn("failed to remove a surplus node; the leader will retry", keyPeer, id, keyError, err)
		return false
	}
	m.log.Info("surplus node removed after a scale-down", keyPeer, id)
	return true
}

// retireData moves aside the data of a node that left a working cluster, which has all
// of its writes. It replaces the previous such copy, so that scaling cannot fill the volume.
func (m *statefulSetMember) retireData() error {
	aside := filepath.Clean(m.dataDir) + ".removed"
	if err := os.RemoveAll(aside); err != nil {
		return fmt.Errorf("delete the data from an earlier scale-down: %w", err)
	}
	return m.moveData(aside)
}

// preserveData moves aside the data of a node that did not leave by itself. After a
// recovery it may be the only copy of some writes, so only an operator deletes it.
func (m *statefulSetMember) preserveData() error {
	aside := filepath.Clean(m.dataDir) + ".kept-" + time.Now().UTC().Format("20060102T150405Z")
	if err := m.moveData(aside); err != nil {
		return err
	}
	m.log.Warn("old data directory may have writes that the cluster lacks; delete it when no longer needed", keyPath, aside)
	return nil
}

// moveData renames the data directory. It fails if aside exists.
func (m *statefulSetMember) moveData(aside string) error {
	if err := os.Rename(m.dataDir, aside); err != nil {
		return fmt.Errorf("move the data of a removed node aside: %w", err)
	}
	m.log.Info("data directory moved aside; the next start joins as a new node", keyPath, aside)
	return nil
}

// readReplicas returns the size of the StatefulSet. After an error it returns zero, which
// neither creates a cluster nor excludes a pod.
func (m *statefulSetMember) readReplicas(ctx context.Context) replicaCount {
	count, err := m.replicas(ctx)
	if err != nil {
		m.log.Warn("replica count is unknown, so no cluster is created and no node is removed", keyError, err)
		return replicaCount{}
	}
	return count
}

func (m *statefulSetMember) peer(ordinal int) cluster.Peer {
	id := m.set + "-" + strconv.Itoa(ordinal)
	return cluster.Peer{ID: id, Address: id + m.addressSuffix}
}

// ordinalOf returns the ordinal of a node, and whether it is a pod of the StatefulSet.
func (m *statefulSetMember) ordinalOf(node cluster.Peer) (int, bool) {
	ordinal, err := strconv.Atoi(strings.TrimPrefix(node.ID, m.set+"-"))
	return ordinal, err == nil && ordinal >= 0 && node == m.peer(ordinal)
}
