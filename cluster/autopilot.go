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

// caretaker looks after a cluster of several while its node leads: it tells the state what the
// nodes say of themselves, makes voters of those that have caught up, removes the dead, and hands
// leadership over when this node's disk or clock is not fit to lead.
type caretaker struct {
	*Node
	inst *instance
}

// careEvery is how often the leader looks after the cluster.
const careEvery = 500 * time.Millisecond

func (c *caretaker) run(ctx context.Context) {
	ticker := time.NewTicker(careEvery)
	defer ticker.Stop()

	for {
		if err := c.look(ctx); err != nil && ctx.Err() == nil {
			c.log.Debug("cluster is not looked after now", keyError, err)
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// look does once what there is to do. A disk that fails comes first, since nothing else can be
// written then.
func (c *caretaker) look(ctx context.Context) error {
	if err := c.membership.busy.lock(ctx); err != nil {
		return err
	}
	defer c.membership.busy.unlock()

	members := c.inst.members()
	if err := c.checkDisk(ctx, members); err != nil {
		return err
	}
	meta := c.replica.meta()
	if set := c.news(meta, members); set != nil {
		if err := c.membership.set(ctx, set); err != nil {
			return err
		}
	}
	c.logContact(members)
	return errors.Join(c.promote(ctx, meta, members), c.removeDead(ctx, members), c.checkClock(ctx, members))
}

// news returns what the state should know and does not, or nil.
func (c *caretaker) news(meta *store.Meta, members raft.Configuration) *store.SetCluster {
	set := new(store.SetCluster)
	if meta.Cluster == "" {
		set.ID = uuid.NewString()
		set.Put = append(set.Put, c.founding.founders...)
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
		level = min(level, now.Level) // 0 for one that nothing is known of
	}
	if level > meta.Level {
		set.Level = level
		c.log.Info("format level rises", slog.Int(keyLevel, int(level)))
	}

	for _, rec := range meta.Nodes {
		if !isMember(members, rec.ID) { // its removal was cut short
			set.Remove = append(set.Remove, rec.ID)
		}
	}
	if set.ID == "" && set.Level == 0 && len(set.Put) == 0 && len(set.Remove) == 0 {
		return nil
	}
	return set
}

// recordOf returns what the state should know of a member: what it said of itself lately, or what the
// state has. The word of another folder under its ID does not count.
func (c *caretaker) recordOf(id string, meta *store.Meta) store.NodeRecord {
	if id == c.cfg.ID {
		return c.record()
	}
	rec, known := meta.Node(id)
	heard, ok := c.contacts.recent(id)
	if !ok || known && heard.Incarnation != rec.Incarnation {
		return rec
	}
	return store.NodeRecord{ID: id, Incarnation: heard.Incarnation, Address: heard.Address, Level: heard.Level, Observer: heard.Observer}
}

// logContact logs which nodes are out of contact, once each time.
func (c *caretaker) logContact(members raft.Configuration) {
	was := c.contacts.silent
	c.contacts.silent = make(map[string]bool)
	for _, s := range members.Servers {
		id := string(s.ID)
		silent := c.silence(id) > 0
		c.contacts.silent[id] = silent
		if silent && !was[id] {
			c.log.Warn("node is out of contact", keyPeer, id)
		} else if !silent && was[id] {
			c.log.Info("node is in contact again", keyPeer, id)
		}
	}
}

// maxPromotionLag is how many entries a node may lack to become a voter.
const maxPromotionLag = 1024

// promote makes voters of those that have caught up.
func (c *caretaker) promote(ctx context.Context, meta *store.Meta, members raft.Configuration) error {
	for _, s := range members.Servers {
		rec, known := meta.Node(string(s.ID))
		heard, ok := c.contacts.recent(string(s.ID))
		if s.Suffrage == raft.Voter || !known || rec.Observer || !ok || heard.Incarnation != rec.Incarnation ||
			!c.contacts.caughtUp(rec.ID) {
			continue
		}

		err := c.inst.await(ctx, func() raft.Future { return c.inst.raft.AddVoter(s.ID, s.Address, 0, joinTime) })
		if err != nil {
			return fmt.Errorf("make node %q a voter: %w", s.ID, err)
		}
		c.log.Info("node votes", keyPeer, s.ID)
	}
	return nil
}

// removeDead takes out one node that this leader has not heard of for too long.
func (c *caretaker) removeDead(ctx context.Context, members raft.Configuration) error {
	bound := c.cfg.Cluster.RemoveDead
	if bound == 0 {
		return nil
	}

	for _, s := range members.Servers {
		since := *c.ledSince.Load() // before, others heard of it
		if last, ok := c.contacts.of(string(s.ID)); ok && last.at.After(since) {
			since = last.at
		}
		alive, left := c.membership.alive(members, string(s.ID))
		if string(s.ID) == c.cfg.ID || time.Since(since) < bound || left < 2 || 2*alive <= left {
			continue
		}
		c.log.Warn("node is dead, it is taken out", keyPeer, s.ID, keyBound, bound)
		return c.membership.removeLocked(ctx, string(s.ID))
	}
	return nil
}

// checkClock hands leadership over if this node's wall clock is off the median of
// the nodes' by more than the bound: what it stamps decides when cron ticks come.
func (c *caretaker) checkClock(ctx context.Context, members raft.Configuration) error {
	bound := int64(c.cfg.Cluster.MaxClockSkew)
	offsets := []int64{0}
	for _, s := range members.Servers {
		if heard, ok := c.contacts.recent(string(s.ID)); ok && string(s.ID) != c.cfg.ID && heard.Error > 0 {
			offsets = append(offsets, atLeast(heard.Offset, heard.Error))
		}
	}

	off := median(offsets)
	if max(off, -off) <= bound {
		c.skewed.Store(false)
		return nil
	}
	if !c.skewed.Swap(true) {
		c.log.Error("the wall clock differs from the other nodes': leadership is handed over", keyBound, time.Duration(bound), keyOffset, -time.Duration(off))
	}
	return c.StepAside(ctx)
}

// checkDisk hands leadership over if Storage fails here, to a voter whose disk works: a
// leader that refuses calls refuses them from all nodes.
func (c *caretaker) checkDisk(ctx context.Context, members raft.Configuration) error {
	if c.flusher.refuse() == nil {
		return nil
	}

	for _, s := range members.Servers {
		heard, ok := c.contacts.recent(string(s.ID))
		if s.Suffrage != raft.Voter || string(s.ID) == c.cfg.ID || !ok || heard.DiskFails {
			continue
		}
		c.log.Warn("storage fails here: leadership is handed over", keyPeer, s.ID)
		err := c.inst.await(ctx, func() raft.Future { return c.inst.raft.LeadershipTransferToServer(s.ID, s.Address) })
		if err != nil {
			return fmt.Errorf("hand leadership to node %q: %w", s.ID, err)
		}
		return nil
	}
	return nil
}
