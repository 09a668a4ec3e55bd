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
// local disk or clock is faulty.
type raftAutopilot struct {
	*Node
	inst *raftInstance
}

const autopilotInterval = 500 * time.Millisecond

func (c *raftAutopilot) run(ctx context.Context) {
	ticker := time.NewTicker(autopilotInterval)
	defer ticker.Stop()

	for {
		if err := c.reconcile(ctx); err != nil && ctx.Err() == nil {
			c.log.Debug("cluster maintenance failed", keyError, err)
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
func (c *raftAutopilot) reconcile(ctx context.Context) error {
	if err := c.membership.busy.lock(ctx); err != nil {
		return err
	}
	defer c.membership.busy.unlock()

	members := c.inst.members()
	if err := c.checkDisk(ctx, members); err != nil {
		return err
	}
	meta := c.replica.meta()
	if set := c.pendingUpdate(meta, members); set != nil {
		if err := c.membership.set(ctx, set); err != nil {
			return err
		}
	}
	c.logContact(members)
	return errors.Join(c.promote(ctx, meta, members), c.removeDead(ctx, members), c.checkClock(ctx, members))
}

// pendingUpdate returns a command that brings the replicated cluster metadata up to
// date, or nil if it is current.
func (c *raftAutopilot) pendingUpdate(meta *store.Meta, members raft.Configuration) *store.SetCluster {
	set := new(store.SetCluster)
	if meta.Cluster == "" {
		set.ID = uuid.NewString()
		set.Put = append(set.Put, c.bootstrapper.initialMembers...)
	}

	level := c.cfg.MaxLevel
	for _, s := range members.Servers {
		rec, _ := meta.Node(string(s.ID))
		now := c.recordOf(string(s.ID), meta)
		if now != rec && !slices.ContainsFunc(set.Put, func(r store.NodeRecord) bool { return r.ID == now.ID }) {
			set.Put = append(set.Put, now)
		}
		if i := slices.IndexFunc(set.Put, func(r store.NodeRecord) bool { return r.ID == string(s.ID) }); i >= 0 && now.Level == 0 {
			now = set.Put[i] // reported during bootstrap, so a new cluster starts at its final level
		}
		level = min(level, now.Level) // 0 for an unknown node
	}
	if level > meta.Level {
		set.Level = level
		c.log.Info("raising format level", slog.Int(keyLevel, int(level)))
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

// recordOf builds a member's metadata from its latest status report. It returns the
// stored metadata instead if the report is stale, or if the sender no longer has
// the data directory that the member joined with.
func (c *raftAutopilot) recordOf(id string, meta *store.Meta) store.NodeRecord {
	if id == c.cfg.ID {
		return c.record()
	}
	rec, known := meta.Node(id)
	reported, ok := c.contacts.recent(id)
	if !ok || known && reported.Incarnation != rec.Incarnation {
		return rec
	}
	return store.NodeRecord{ID: id, Incarnation: reported.Incarnation, Address: reported.Address, Level: reported.Level, Observer: reported.Observer}
}

func (c *raftAutopilot) logContact(members raft.Configuration) {
	was := c.contacts.silent
	c.contacts.silent = make(map[string]bool)
	for _, s := range members.Servers {
		id := string(s.ID)
		silent := c.outOfContactFor(id) > 0
		c.contacts.silent[id] = silent
		if silent && !was[id] {
			c.log.Warn("lost contact with node", keyPeer, id)
		} else if !silent && was[id] {
			c.log.Info("regained contact with node", keyPeer, id)
		}
	}
}

// Limits on how far a node may trail and still be promoted. A voter that is busy
// catching up answers heartbeats late, which can cost the leader its quorum.
const (
	maxPromotionLag   = 1024 // entries
	maxPromotionBytes = 16 << 20
)

func (c *raftAutopilot) promote(ctx context.Context, meta *store.Meta, members raft.Configuration) error {
	for _, s := range members.Servers {
		rec, known := meta.Node(string(s.ID))
		reported, ok := c.contacts.recent(string(s.ID))
		if s.Suffrage == raft.Voter || !known || rec.Observer || !ok || reported.Incarnation != rec.Incarnation ||
			!c.contacts.caughtUp(rec.ID, c.inst.guard.size) {
			continue
		}

		err := c.inst.await(ctx, func() raft.Future { return c.inst.raft.AddVoter(s.ID, s.Address, 0, membershipTimeout) })
		if err != nil {
			return fmt.Errorf("promote node %q: %w", s.ID, err)
		}
		c.log.Info("node promoted to voter", keyPeer, s.ID)
	}
	return nil
}

// removeDead removes at most one node that has been unreachable for RemoveDead.
func (c *raftAutopilot) removeDead(ctx context.Context, members raft.Configuration) error {
	bound := c.cfg.Cluster.RemoveDead
	if bound == 0 {
		return nil
	}

	for _, s := range members.Servers {
		since := *c.leaderSince.Load() // earlier contact went to other leaders
		if last, ok := c.contacts.last(string(s.ID)); ok && last.at.After(since) {
			since = last.at
		}
		alive, left := c.membership.alive(members, string(s.ID))
		if string(s.ID) == c.cfg.ID || time.Since(since) < bound || left < 2 || 2*alive <= left {
			continue
		}
		c.log.Warn("removing dead node", keyPeer, s.ID, keyBound, bound)
		return c.membership.removeLocked(ctx, string(s.ID))
	}
	return nil
}

// checkClock transfers leadership if the local wall clock, which drives cron ticks,
// is more than MaxClockSkew from the cluster median.
func (c *raftAutopilot) checkClock(ctx context.Context, members raft.Configuration) error {
	bound := int64(c.cfg.Cluster.MaxClockSkew)
	offsets := []int64{0}
	for _, s := range members.Servers {
		if reported, ok := c.contacts.recent(string(s.ID)); ok && string(s.ID) != c.cfg.ID && reported.Error > 0 {
			offsets = append(offsets, minimumOffset(reported.Offset, reported.Error))
		}
	}

	off := median(offsets)
	if abs(off) <= bound {
		c.skewed.Store(false)
		return nil
	}
	if !c.skewed.Swap(true) {
		c.log.Error("clock skew exceeds the limit; transferring leadership", keyBound, time.Duration(bound), keyOffset, -time.Duration(off))
	}
	return c.StepAside(ctx)
}

// checkDisk transfers leadership to a voter with a working disk if the local
// Storage is failing. All writes go through the leader, so one bad disk would
// otherwise block the whole cluster.
func (c *raftAutopilot) checkDisk(ctx context.Context, members raft.Configuration) error {
	if c.flusher.failure() == nil {
		return nil
	}

	for _, s := range members.Servers {
		reported, ok := c.contacts.recent(string(s.ID))
		if s.Suffrage != raft.Voter || string(s.ID) == c.cfg.ID || !ok || reported.DiskFails {
			continue
		}
		c.log.Warn("storage is failing; transferring leadership", keyPeer, s.ID)
		err := c.inst.await(ctx, func() raft.Future { return c.inst.raft.LeadershipTransferToServer(s.ID, s.Address) })
		if err != nil {
			return fmt.Errorf("transfer leadership to node %q: %w", s.ID, err)
		}
		return nil
	}
	return nil
}
