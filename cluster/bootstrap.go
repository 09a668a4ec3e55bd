package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// founding is how a node with an empty folder begins: it founds a cluster together with its Peers,
// or it is let into one that exists.
//
// The danger is a second cluster. A node that has lost its folder looks like a new one, and so do
// two of three that have. If they founded a cluster beside what is left, both would take calls
// under one name. So only the lowest ID of the Peers founds, and only once it has reached all the
// others and each of them is as empty as itself. One that has a log makes all others ask to be let
// in. Rejected were founding by whoever comes up first, and founding by a majority: a majority with
// empty disks would forget everything and say so to nobody.
type founding struct {
	node     *Node
	founders []store.NodeRecord // of the cluster that this node founds; set before begun
	begun    atomic.Bool        // the node takes part in a cluster
}

// incarnationKey is the stable key of a random name that a folder has for life: a
// node that comes back with another one has lost its memory, and must not vote as
// if it had not.
var incarnationKey = []byte("escapement.incarnation")

// read reads from the log how the node began, and reports whether it has not begun yet. A folder
// without an incarnation gets one.
func (f *founding) read() (empty bool, err error) {
	n := f.node
	log, err := n.supervisor.log.open()
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, log.Close()) }()

	if empty, err = isEmpty(log); err != nil {
		return false, err
	}
	meta := n.replica.meta()
	empty = empty && meta.Index == 0
	if meta.Cluster == "" {
		if err := f.readFounders(log); err != nil {
			return false, err
		}
	}
	f.begun.Store(!empty)

	kept, err := log.Get(incarnationKey)
	if err != nil && !isNotFound(err) {
		return false, damaged("read incarnation: %v", err)
	}
	if len(kept) > 0 {
		n.incarnation = string(kept)
		return empty, nil
	}
	n.incarnation = uuid.NewString()
	if err := log.Set(incarnationKey, []byte(n.incarnation)); err != nil {
		return false, fmt.Errorf("write incarnation: %w", err)
	}
	return empty, nil
}

func isEmpty(log LogStore) (bool, error) {
	last, err := log.LastIndex()
	if err != nil {
		return false, damaged("read last index of the log: %v", err)
	}
	term, err := log.GetUint64(termKey)
	if err != nil && !isNotFound(err) {
		return false, damaged("read term of the log: %v", err)
	}
	return last == 0 && term == 0, nil // raft writes the key before it does anything
}

// isNotFound reports whether a stable store has no such key. Raft goes by the text
// too.
func isNotFound(err error) bool { return err.Error() == "not found" }

// begin opens the log of a node that was empty, once it knows how. It returns nil
// if the node ends before, or parks it if it can never be.
func (f *founding) begin() *instance {
	n := f.node
	founders, err := f.find(n.life)
	if err == nil {
		f.founders = founders
		f.begun.Store(true)
		n.waits.none()
		var inst *instance
		if inst, err = n.supervisor.open(); err == nil {
			return inst
		}
	}
	if !n.ending() {
		n.standDown(n.parking.park(err))
	}
	return nil
}

// foundPause is between two rounds of asking who is there.
const foundPause = 200 * time.Millisecond

// find finds out how the node begins: as one of the founders of a cluster,
// which then have to be in its first configuration, or as one that the cluster
// has let in, for which founders is nil.
func (f *founding) find(ctx context.Context) (founders []store.NodeRecord, err error) {
	n := f.node
	if cfg := n.cfg.Cluster; len(cfg.Peers) == 0 && len(cfg.Join) == 0 {
		return []store.NodeRecord{n.record()}, nil
	}

	for {
		founders, waits, err := f.ask(ctx)
		switch {
		case errors.Is(err, ErrDuplicateID), errors.Is(err, ErrOtherCluster):
			return nil, err
		case waits == "":
			return founders, nil
		case n.waits.set(waits, complainAfter):
			n.changes.send()
		}

		if !clock.Sleep(ctx, foundPause) {
			return nil, ctx.Err()
		}
	}
}

// greeting is what came of dialing one of those who are asked.
type greeting struct {
	peer Peer
	conn net.Conn // nil after an error
	w    welcome
	err  error
}

// greet dials all at once, for some may be mute: a greeting comes of each. The
// returned function ends those whose greetings were not taken.
func (f *founding) greet(ctx context.Context, asked []Peer) (come <-chan greeting, end func()) {
	ctx, cancel := context.WithCancel(ctx)
	var dialing sync.WaitGroup
	out := make(chan greeting, len(asked)) // one of each
	for _, p := range asked {
		dialing.Go(func() { // ends with ctx
			conn, w, err := f.node.links.dialAddress(ctx, p.Address, p.ID, streamJoin)
			out <- greeting{p, conn, w, err}
		})
	}

	return out, func() {
		cancel()
		dialing.Wait()
		close(out)
		for g := range out {
			if g.conn != nil {
				_ = g.conn.Close() // nothing was asked by it
			}
		}
	}
}

// answers are what those who were asked have said.
type answers struct {
	founders []store.NodeRecord // this node, and those that are as empty as it is
	missing  []string           // who does not answer, and why
	refused  []string           // who is in a cluster and does not let this node in, and why
}

// ask asks everybody once. It returns what the node waits for, "" if it is done.
func (f *founding) ask(ctx context.Context) (founders []store.NodeRecord, waits string, err error) {
	n := f.node
	asked := slices.DeleteFunc(slices.Clone(n.cfg.Cluster.Peers), func(p Peer) bool { return p.ID == n.cfg.ID })
	for _, address := range n.cfg.Cluster.Join {
		asked = append(asked, Peer{Address: address})
	}
	come, end := f.greet(ctx, asked)
	defer end()

	heard := answers{founders: []store.NodeRecord{n.record()}}
	for range asked {
		g := <-come
		switch {
		case g.err != nil:
			heard.missing = append(heard.missing, away(g.peer.ID, g.err))
			if errors.Is(g.err, ErrDuplicateID) || errors.Is(g.err, ErrOtherCluster) {
				err = g.err
			}
			continue
		case !g.w.Founded && !g.w.Member:
			heard.founders = append(heard.founders, store.NodeRecord{ID: g.w.From, Incarnation: g.w.Incarnation, Address: g.peer.Address, Level: g.w.Level})
			_ = g.conn.Close() // nothing was asked by it
			continue
		}

		text, done := "", g.w.Member
		if !done {
			text, done = f.askToJoin(ctx, g.conn, &g.w)
		}
		_ = g.conn.Close() // nothing is written any more
		if done {
			return nil, "", nil
		}
		heard.refused = append(heard.refused, away(g.w.From, &dialError{g.peer.Address, errors.New(text)}))
	}
	if err != nil {
		return nil, err.Error(), err
	}

	if waits = f.lacking(&heard); waits != "" {
		return nil, waits, nil
	}
	return heard.founders, "", nil
}

// lacking says what is lacking for the node to found its cluster, "" if nothing is.
func (f *founding) lacking(heard *answers) string {
	cfg := f.node.cfg.Cluster
	slices.Sort(heard.missing)
	slices.Sort(heard.refused)
	lowest := ""
	if len(cfg.Peers) > 0 {
		lowest = slices.MinFunc(cfg.Peers, func(a, b Peer) int { return strings.Compare(a.ID, b.ID) }).ID
	}

	switch {
	case len(heard.refused) > 0:
		return fmt.Sprintf(message.AwaitingAdmission, strings.Join(append(heard.refused, heard.missing...), "; "))
	case len(cfg.Join) > 0 && len(heard.missing) > 0:
		return fmt.Sprintf(message.AwaitingMember, strings.Join(heard.missing, "; "))
	case len(cfg.Join) > 0:
		return message.AwaitingCluster
	case len(heard.missing) > 0:
		return fmt.Sprintf(message.AwaitingPeers, count(len(heard.founders), len(cfg.Peers), heard.missing))
	case lowest != f.node.cfg.ID:
		return fmt.Sprintf(message.AwaitingBootstrap, lowest)
	}
	return ""
}

// askToJoin asks for membership over conn, which leads to the node of w, or at
// the leader that this node names.
func (f *founding) askToJoin(ctx context.Context, conn net.Conn, w *welcome) (text string, done bool) {
	if w.Leader == "" {
		return "it knows no leader", false
	}
	if w.Leader != w.From {
		to, _, err := f.node.links.dialAddress(ctx, w.LeaderAddress, w.Leader, streamJoin)
		if err != nil {
			return err.Error(), false
		}
		defer to.Close() //nolint:errcheck // nothing is written any more
		conn = to
	}

	reply, err := request(ctx, conn, &joinRequest{Level: f.node.cfg.MaxLevel, Observer: f.node.cfg.Cluster.Observer})
	if err != nil {
		return err.Error(), false
	}
	return reply.Text, reply.Done
}

// foundersKey is the stable key of the founders' records, kept by the one that
// founds until the state has them.
var foundersKey = []byte("escapement.founders")

// keep makes the founders' records durable before the log has its first entry.
func (f *founding) keep(log LogStore) error {
	b, err := (&store.SetCluster{Put: f.founders}).MarshalMsg(nil)
	if err == nil {
		err = log.Set(foundersKey, b)
	}
	if err != nil {
		return fmt.Errorf("write founders: %w", err)
	}
	return nil
}

// readFounders reads them again after a restart.
func (f *founding) readFounders(log LogStore) error {
	var set store.SetCluster
	b, err := log.Get(foundersKey)
	switch {
	case err != nil && !isNotFound(err):
		return damaged("read founders: %v", err)
	case len(b) == 0:
		return nil
	}
	if _, err := set.UnmarshalMsg(b); err != nil {
		return damaged("read founders: %v", err)
	}
	f.founders = set.Put
	return nil
}

// includes reports whether a node, under the incarnation it has now, is one of the founders of the
// cluster that this node takes part in.
func (f *founding) includes(h *hello) bool {
	return f.begun.Load() && slices.ContainsFunc(f.founders, func(r store.NodeRecord) bool {
		return r.ID == h.From && r.Incarnation == h.Incarnation
	})
}
