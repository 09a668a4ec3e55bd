package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
)

// raftAutopilot maintains the cluster from the leader. It records member metadata,
// promotes caught-up nodes, removes dead ones, and transfers leadership when the
// local disk or clock is faulty, or followers cannot connect.
type raftAutopilot struct {
	*Node
	inst *raftInstance
}

const autopilotInterval = 500 * time.Millisecond

func (a *raftAutopilot) run(ctx context.Context) {
	ticker := time.NewTicker(autopilotInterval)
	defer ticker.Stop()

	for {
		if err := a.reconcile(ctx); err != nil && ctx.Err() == nil {
			a.log.Debug("cluster maintenance failed", keyError, err)
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// reconcile runs one cluster maintenance pass. It checks the disk first because the
// other steps need to write.
func (a *raftAutopilot) reconcile(ctx context.Context) error {
	if err := a.membership.busy.Lock(ctx); err != nil {
		return err
	}
	defer a.membership.busy.Unlock()

	members := a.inst.members()
	if err := a.checkDisk(ctx, members); err != nil {
		return err
	}
	meta := a.replica.meta()
	if set := a.pendingUpdate(meta, members); set != nil {
		if err := a.membership.updateMetadata(ctx, set); err != nil {
			return err
		}
	}
	a.logContactChanges(members)
	return errors.Join(a.promote(ctx, meta, members), a.removeDead(ctx, members), a.checkClock(ctx, members), a.checkReachability(ctx, members))
}

// pendingUpdate returns a command that brings the replicated cluster metadata up to
// date, or nil if it is current.
func (a *raftAutopilot) pendingUpdate(meta *store.Meta, members raft.Configuration) *store.SetCluster {
	set := new(store.SetCluster)
	if meta.Cluster == "" {
		set.ID = uuid.NewString()
		set.Put = append(set.Put, a.bootstrapper.initialMembers...)
	}

	level := a.cfg.MaxLevel
	for _, s := range members.Servers {
		rec, _ := meta.Node(string(s.ID))
		current := a.currentRecord(string(s.ID), meta)
		if current != rec && !slices.ContainsFunc(set.Put, func(r store.NodeRecord) bool { return r.ID == current.ID }) {
			set.Put = append(set.Put, current)
		}
		if i := slices.IndexFunc(set.Put, func(r store.NodeRecord) bool { return r.ID == string(s.ID) }); i >= 0 && current.Level == 0 {
			current = set.Put[i] // reported during bootstrap, so a new cluster starts at its final level
		}
		level = min(level, current.Level) // 0 for an unknown node
	}
	if level > meta.Level {
		set.Level = level
		a.log.Info("upgrading the cluster's data format", slog.Int(keyLevel, int(level)))
	}

	for _, rec := range meta.Nodes {
		if !isMember(members, rec.ID) { // its removal was interrupted
			set.Remove = append(set.Remove, rec.ID)
		}
	}
	if set.ID == "" && set.Level == 0 && len(set.Put) == 0 && len(set.Remove) == 0 {
		return nil
	}
	return set
}

// currentRecord builds a member's metadata from its latest status report. It returns
// the stored metadata if the report is stale or the member's data directory changed.
func (a *raftAutopilot) currentRecord(id string, meta *store.Meta) store.NodeRecord {
	if id == a.cfg.ID {
		return a.localRecord()
	}
	rec, known := meta.Node(id)
	reported, ok := a.peerStatuses.recent(id)
	if !ok || known && reported.Incarnation != rec.Incarnation {
		return rec
	}
	return store.NodeRecord{ID: id, Incarnation: reported.Incarnation, Address: reported.Address, Level: reported.Level, Observer: reported.Observer}
}

func (a *raftAutopilot) logContactChanges(members raft.Configuration) {
	wasSilent := a.peerStatuses.silent
	a.peerStatuses.silent = make(map[string]bool)
	for _, s := range members.Servers {
		id := string(s.ID)
		// An election restarts the timeout, so only a status report ends the silence.
		_, reported := a.peerStatuses.recent(id)
		silent := a.outOfContactFor(id) > 0 || wasSilent[id] && !reported
		a.peerStatuses.silent[id] = silent
		if silent && !wasSilent[id] {
			a.log.Warn("lost contact with node", keyPeer, id)
		} else if !silent && wasSilent[id] {
			a.log.Info("regained contact with node", keyPeer, id)
		}
	}
}

// Limits on how far a node may trail and still be promoted. A voter that is busy
// catching up answers heartbeats late, which can cost the leader its quorum.
const (
	maxPromotionLag   = 1024 // entries
	maxPromotionBytes = 16 << 20
)

func (a *raftAutopilot) promote(ctx context.Context, meta *store.Meta, members raft.Configuration) error {
	for _, s := range members.Servers {
		rec, known := meta.Node(string(s.ID))
		reported, ok := a.peerStatuses.recent(string(s.ID))
		if s.Suffrage == raft.Voter || !known || rec.Observer || !ok || reported.Incarnation != rec.Incarnation ||
			!a.peerStatuses.caughtUp(rec.ID, a.inst.guard.size) {
			continue
		}

		err := a.inst.await(ctx, func() raft.Future { return a.inst.raft.AddVoter(s.ID, s.Address, 0, membershipTimeout) })
		if err != nil {
			return fmt.Errorf("promote node %q: %w", s.ID, err)
		}
		a.log.Info("node promoted to voter", keyPeer, s.ID)
	}
	return nil
}

// removeDead removes at most one node that has been unreachable for longer than
// the [Config.RemoveDead] timeout.
func (a *raftAutopilot) removeDead(ctx context.Context, members raft.Configuration) error {
	limit := a.cfg.Cluster.RemoveDead
	if limit == 0 {
		return nil
	}

	for _, s := range members.Servers {
		since := *a.leaderSince.Load() // earlier contact went to other leaders
		if last, ok := a.peerStatuses.last(string(s.ID)); ok && last.at.After(since) {
			since = last.at
		}
		alive, voters := a.membership.countReachableVoters(members, string(s.ID))
		if string(s.ID) == a.cfg.ID || time.Since(since) < limit || voters < 2 || 2*alive <= voters {
			continue
		}
		a.log.Warn("removing dead node", keyPeer, s.ID, keyBound, limit)
		return a.membership.removeLocked(ctx, string(s.ID))
	}
	return nil
}

// checkClock transfers leadership if the local wall clock, which drives cron ticks,
// is more than MaxClockSkew from the cluster median.
func (a *raftAutopilot) checkClock(ctx context.Context, members raft.Configuration) error {
	limit := int64(a.cfg.Cluster.MaxClockSkew)
	offsets := []int64{0}
	for _, s := range members.Servers {
		if reported, ok := a.peerStatuses.recent(string(s.ID)); ok && string(s.ID) != a.cfg.ID && reported.Error > 0 {
			offsets = append(offsets, minimumOffset(reported.Offset, reported.Error))
		}
	}

	offset := median(offsets)
	if abs(offset) <= limit {
		a.skewed.Store(false)
		return nil
	}
	if !a.skewed.Swap(true) {
		a.log.Error("clock skew exceeds the limit; transferring leadership", keyBound, time.Duration(limit), keyOffset, -time.Duration(offset))
	}
	return a.StepAside(ctx)
}

// checkDisk transfers leadership to a voter with a working disk if the local
// Storage is failing. All writes go through the leader, so one bad disk would
// otherwise block the whole cluster.
func (a *raftAutopilot) checkDisk(ctx context.Context, members raft.Configuration) error {
	if a.flusher.fault.Load() == nil {
		return nil
	}

	for _, s := range members.Servers {
		reported, ok := a.peerStatuses.recent(string(s.ID))
		if s.Suffrage != raft.Voter || string(s.ID) == a.cfg.ID || !ok || reported.DiskFails {
			continue
		}
		a.log.Warn("storage is failing; transferring leadership", keyPeer, s.ID)
		err := a.inst.await(ctx, func() raft.Future { return a.inst.raft.LeadershipTransferToServer(s.ID, s.Address) })
		if err != nil {
			return fmt.Errorf("transfer leadership to node %q: %w", s.ID, err)
		}
		return nil
	}
	return nil
}
