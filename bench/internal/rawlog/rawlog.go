// Package rawlog runs a bare Raft log as a baseline for the scheduler.
package rawlog

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/cluster/seglog"
)

// A RaftCluster is a cluster with a state machine that does nothing.
type RaftCluster struct {
	leader *raft.Raft
	nodes  []*raft.Raft
	stores []*seglog.Log
	dir    string
}

type noopFSM struct{ raft.FSM }

func (noopFSM) Apply(*raft.Log) any { return nil }

// Open starts a Raft cluster in a new subdirectory of parent and waits for a leader.
// It uses the same log store and unpipelined TCP transport as the scheduler.
func Open(parent string, nodes int) (l *RaftCluster, err error) {
	l = new(RaftCluster)
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("benchmark the raw Raft log: %w", err), l.Close())
		}
	}()

	if l.dir, err = os.MkdirTemp(parent, "raw-"); err != nil {
		return l, err
	}

	trans := make([]raft.Transport, nodes)
	var members raft.Configuration
	for i := range trans {
		id := strconv.Itoa(i)
		if _, trans[i] = raft.NewInmemTransport(""); nodes > 1 {
			tcp, err := raft.NewTCPTransportWithConfig("127.0.0.1:0", nil, &raft.NetworkTransportConfig{
				MaxPool: 3, MaxRPCsInFlight: 1, Timeout: 5 * time.Second, Logger: hclog.NewNullLogger(), MsgpackUseNewTimeFormat: true,
			})
			if err != nil {
				return l, err
			}
			trans[i] = tcp
		}
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(id), Address: trans[i].LocalAddr()})
	}

	for i := range trans {
		if err := l.add(i, trans[i], members); err != nil {
			return l, err
		}
	}

	for l.leader == nil {
		for _, r := range l.nodes {
			if r.State() == raft.Leader {
				l.leader = r
			}
		}
		time.Sleep(time.Millisecond)
	}
	return l, nil
}

func (l *RaftCluster) add(i int, trans raft.Transport, members raft.Configuration) error {
	store, err := seglog.Open(filepath.Join(l.dir, strconv.Itoa(i)))
	if err != nil {
		return err
	}
	l.stores = append(l.stores, store)
	c := raft.DefaultConfig()
	c.LocalID, c.Logger, c.NoLegacyTelemetry = members.Servers[i].ID, hclog.NewNullLogger(), true
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = 500*time.Millisecond, 500*time.Millisecond, 400*time.Millisecond
	if len(members.Servers) == 1 {
		c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = 50*time.Millisecond, 50*time.Millisecond, 50*time.Millisecond
	}
	c.SnapshotInterval, c.SnapshotThreshold, c.TrailingLogs = 365*24*time.Hour, math.MaxUint64, math.MaxUint64
	snaps := raft.NewInmemSnapshotStore()
	if err := raft.BootstrapCluster(c, store, store, snaps, trans, members); err != nil {
		return err
	}
	r, err := raft.NewRaft(c, noopFSM{}, store, store, snaps, trans)
	if err != nil {
		return err
	}
	l.nodes = append(l.nodes, r)
	return nil
}

// Close shuts Raft down and removes its files.
func (l *RaftCluster) Close() error {
	var errs []error
	for _, r := range l.nodes {
		errs = append(errs, r.Shutdown().Error())
	}
	for _, s := range l.stores {
		errs = append(errs, s.Close())
	}
	return errors.Join(append(errs, os.RemoveAll(l.dir))...)
}

// Append returns once data is durable and applied. It takes ownership of data.
func (l *RaftCluster) Append(data []byte) error {
	if err := l.leader.Apply(data, 0).Error(); err != nil {
		return fmt.Errorf("benchmark the raw Raft log: %w", err)
	}
	return nil
}

// Throughput is the measured append rate of a Raft log.
type Throughput struct {
	Entries float64 // per second
	Bytes   float64 // per second
}

// Measure appends entries of size bytes for the duration d and returns the
// throughput. The parameter appliers is the number of goroutines that append concurrently.
func (l *RaftCluster) Measure(d time.Duration, appliers, size int) (Throughput, error) {
	var appended atomic.Int64
	began := time.Now()
	err := program.Concurrently(appliers, func(i int) (err error) {
		for err == nil && time.Since(began) < d {
			err = l.Append(noise(size, i))
			appended.Add(1)
		}
		return err
	})
	n := float64(appended.Load()) / time.Since(began).Seconds()
	return Throughput{n, n * float64(size)}, err
}

func noise(size, seed int) []byte {
	b := make([]byte, size)
	for i := range b {
		b[i] = byte(i*31 + seed)
	}
	return b
}
