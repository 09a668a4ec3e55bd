package cluster

import (
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"github.com/google/uuid"
	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// replica is this node's copy of the state, and the one place that calls the host's hooks on it.
//
// The state changes on raft's apply goroutine alone, one entry after the other. The hooks run
// under the same lock as the change, so a host that keeps books of its own (who has which
// lease, which tick is next) always finds the state exactly where its books are.
//
// The price is that a hook which is slow holds up the log. [Walk] exists for the same reason:
// a long listing must not keep the lock.
type replica struct {
	cfg     *Setup
	clocks  *clocks
	parking *parking
	grown   func(unflushed int) // tells the flusher what Storage lacks; called under mu

	applied atomic.Uint64 // index that the state is at; written under mu
	leading atomic.Bool   // between OnLead(true) and OnLead(false); written under mu

	watchers atomic.Int64 // how many wait for moved: an entry that nobody waits for wakes nobody
	moved    broadcast    // applied has grown

	mu            sync.RWMutex // guards all below
	state         *store.State
	configuration []byte // who is in the cluster, as of the state
}

// meta returns the head of the state.
func (r *replica) meta() *store.Meta {
	r.mu.RLock()
	defer r.mu.RUnlock()

	m := r.state.Meta()
	return &m
}

// voters returns who votes, by what is committed and applied here. Raft would say what its log
// has, committed or not: who goes by that takes one node away before the next one counts.
func (r *replica) voters() map[string]bool {
	r.mu.RLock()
	stored := r.configuration
	r.mu.RUnlock()

	voters := make(map[string]bool)
	if len(stored) == 0 {
		return voters
	}
	if _, members, err := decodeConfiguration(stored); err == nil { // we have encoded or read it
		for _, s := range members.Servers {
			voters[string(s.ID)] = s.Suffrage == raft.Voter
		}
	}
	return voters
}

// has reports whether the state shows all entries of the log up to index; false if index is 0.
//
// Raft's own applied index is no answer: it counts what is only queued for the state. And some
// entries never come to the state, such as the first one of a new leader, so those at the end
// that hold nothing for it are passed over.
func (r *replica) has(log LogStore, index uint64) bool {
	if index == 0 {
		return false
	}
	for ; index > r.applied.Load(); index-- {
		var l raft.Log
		if log.GetLog(index, &l) != nil || l.Type == raft.LogCommand || l.Type == raft.LogConfiguration {
			return false
		}
	}
	return true
}

// prepare stamps a batch with its times and lets the host complete it. It reports false if the
// node does not lead any more: then Prepare must not be called.
func (r *replica) prepare(b *store.Batch) (leading bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	defer r.contain("prepare", &leading)

	if !r.leading.Load() {
		return false
	}
	meta := r.state.Meta()
	b.Level = meta.Level
	r.clocks.stamp(b, meta)

	// Several nodes are named by their leader, who has to hear from all of them first, see
	// caretaker. And of several nodes the elapsed clock needs no proof by one wall clock.
	if r.cfg.Cluster == nil {
		nameCluster(b, meta, r.cfg.MaxLevel)
		b.Known = r.clocks.news(b, meta) && r.clocks.sure(b)
	}

	if r.cfg.Prepare != nil {
		r.cfg.Prepare(b, r.state)
	}
	return true
}

// nameCluster adds the ID of a lone node's cluster and the format level of its build to a batch,
// unless the state has them.
func nameCluster(b *store.Batch, known store.Meta, level uint16) {
	if known.Cluster != "" && known.Level >= level {
		return
	}
	set := &store.SetCluster{ID: uuid.NewString(), Level: level}
	b.Commands = append(b.Commands, store.Command{Kind: store.KindSetCluster, Cluster: set})
}

// synchronised reports whether something keeps a wall clock right.
func synchronised(c Clock) bool {
	s, knows := c.(clock.Synchronised)
	return knows && s.Synchronised()
}

// apply changes the state by an entry. A panic is returned as an error.
func (r *replica) apply(l *raft.Log, b *store.Batch) (results []store.Result, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()

	results, events := r.state.Apply(l.Index, l.Term, b)
	if r.cfg.OnApply != nil {
		r.cfg.OnApply(r.state, l.Index, b, results, events)
	}

	r.moveTo(l.Index)
	r.clocks.applied(b.Wall, r.state.Meta().Elapsed)
	r.grown(r.state.Unflushed())
	return results, nil
}

// configure notes who is in the cluster as of an entry. Its term is 0 if that is not known, and
// then the state stays where it is.
func (r *replica) configure(index, term uint64, c raft.Configuration) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.configuration = encodeConfiguration(index, c)
	if term > 0 {
		r.state.Advance(index, term)
		r.moveTo(index)
	}
	r.grown(r.state.Unflushed())
}

// advance notes that nothing for the state lies before an index that it is not at yet.
func (r *replica) advance(index, term uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.state.Advance(index, term)
	r.moveTo(r.state.Meta().Index)
}

// replace puts another state in place of this one. The first state of all is no news to the
// host, who has heard of nothing yet.
func (r *replica) replace(state *store.State, configuration []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()

	first := r.state == nil
	r.state, r.configuration = state, configuration
	meta := state.Meta()
	r.moveTo(meta.Index)
	r.clocks.applied(meta.Wall, meta.Elapsed)
	if !first && r.cfg.OnReplace != nil {
		r.cfg.OnReplace()
	}
}

// moveTo notes where the state is now.
func (r *replica) moveTo(index uint64) {
	r.applied.Store(index)
	if r.watchers.Load() > 0 {
		r.moved.send()
	}
}

// lead tells the host that the node begins or ends to lead. What first does is done before that,
// under the same lock. It reports false if the host's hook panicked, which parks the node.
func (r *replica) lead(leading bool, first func()) (ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	ok = true
	defer r.contain("on lead", &ok)

	first()
	if r.leading.Swap(leading) != leading && r.cfg.OnLead != nil {
		r.cfg.OnLead(r.state, leading)
	}
	return ok
}

// drop lets the host decide again what it had reserved for an entry that was not applied.
func (r *replica) drop() {
	if r.cfg.OnDrop == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	ok := true
	defer r.contain("on drop", &ok)

	if r.leading.Load() {
		r.cfg.OnDrop(r.state)
	}
}

// contain parks the node if the hook that defers it panics, and sets ok to false. The host's
// process must not end by a fault of ours.
func (r *replica) contain(hook string, ok *bool) {
	if p := recover(); p != nil {
		*ok = false
		_ = r.parking.park(fmt.Errorf("%s panics: %v\n%s", hook, p, debug.Stack())) // shown by Status
	}
}
