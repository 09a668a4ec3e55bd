package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// supervisor runs one instance of raft after the other until the node stops or is parked.
//
// After a failed write nobody knows what the disk holds, and raft would go on as if it had been
// told: it leads again, without the entry. So the first fault ends the instance. The supervisor
// waits until the folder takes writes again, and opens the log and raft on it from the start, as
// a restart of the process would.
type supervisor struct {
	node *Node
	log  logSource
}

func newSupervisor(n *Node) *supervisor {
	return &supervisor{node: n, log: newLogSource(&n.cfg, n.stop)}
}

// start opens the first instance and runs it, and its successors, in the background.
func (s *supervisor) start() error {
	inst, err := s.open()
	if err != nil {
		return err
	}
	s.node.workers.Go(func() { s.run(inst) })
	return nil
}

// open opens the log, checks that it fits the state, and starts raft on it.
func (s *supervisor) open() (*instance, error) {
	log, err := s.log.open()
	if err != nil {
		return nil, err
	}
	inst, err := s.node.startRaft(log)
	if err != nil {
		_ = log.Close() // the error that led here says more
		return nil, err
	}
	s.node.inst.Store(inst)
	return inst, nil
}

// run runs inst and its successors. It returns at once if inst is nil.
func (s *supervisor) run(inst *instance) {
	n := s.node
	for inst != nil {
		s.serve(inst)

		fault := inst.guard.failed()
		renew := errors.Is(fault, errTail)
		if fault != nil && !renew {
			n.log.Error("log fails, it is opened again once it can be written", keyError, fault)
			n.health.failed(&StorageError{fault})
		}
		n.standDown(s.refusal(inst))

		// Closing waits for the fate of each entry in flight. From a disk that hangs there is
		// none, so the callers are answered before.
		if errors.Is(fault, errHung) {
			n.batcher.abandon(unknown(&StorageError{fault}))
		}
		if err := s.close(inst); err != nil { // waits for a disk that hangs
			n.log.Error("log does not close", keyError, err)
		}

		if fault == nil || n.ending() {
			return
		}
		inst = s.next(fault, renew)
	}
}

// next returns the instance after one that has ended by a fault; nil if the node ends first, or
// if the log turns out to be damaged. With renew nothing is wrong with the disk, and raft only
// has to begin again on the log as it is now.
func (s *supervisor) next(fault error, renew bool) *instance {
	n := s.node
	if renew {
		n.log.Debug("raft begins again", keyError, fault)
		inst, err := s.open()
		if err == nil {
			return inst
		}
		n.log.Error("log cannot be opened again yet", keyError, err)
		n.health.failed(&StorageError{err})
		n.standDown(n.unfit(&StorageError{err}))
	}

	inst := s.reopen()
	if inst != nil {
		n.log.Info("log works again")
		n.health.works()
		n.batcher.refuse(ErrNotLeader) // no longer for the log's sake
	}
	return inst
}

// The pauses between two tries to open a log that has latched.
const (
	reopenFirst = 100 * time.Millisecond
	reopenMost  = 5 * time.Second
)

// reopen waits until the folder takes writes again and starts another instance.
// It returns nil if the node ends before, or if the log turns out to be damaged.
func (s *supervisor) reopen() *instance {
	n := s.node
	for wait := reopenFirst; ; wait = min(2*wait, reopenMost) {
		timer := time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-n.stop:
			timer.Stop()
			return nil
		}

		err := probe(n.cfg.Dir)
		if err == nil {
			var inst *instance
			if inst, err = s.open(); err == nil {
				return inst
			}
		}
		if errors.Is(err, ErrDamaged) {
			n.standDown(n.parking.park(err))
			return nil
		}
		n.log.Debug("log still fails", keyError, err)
	}
}

// refusal returns what callers get after inst.
func (s *supervisor) refusal(inst *instance) error {
	if err := s.node.down(); err != nil {
		return err
	}
	fault := inst.guard.failed()
	if errors.Is(fault, errTail) {
		return ErrNotLeader
	}
	return s.node.unfit(&StorageError{fault})
}

// close waits for what is in flight, ends raft and closes the log. The batcher
// must refuse.
//
// raft forgets the entries whose turn to be applied had not come when it shuts
// down, and their senders would wait for ever: so they are waited for first.
// While raft runs, each entry has an end, if only by a lost leadership.
func (s *supervisor) close(inst *instance) error {
	<-s.node.batcher.idle()
	inst.stop(s.node.links != nil)
	s.node.inst.Store(nil) // first: nobody is to read from a closed log

	if err := inst.guard.inner.Close(); err != nil {
		return fmt.Errorf("close log: %w", err)
	}
	return nil
}

// serve follows the leadership of inst until it is over.
func (s *supervisor) serve(inst *instance) {
	n := s.node
	if n.links != nil {
		ctx, stop := context.WithCancel(n.links.ctx)
		var watching sync.WaitGroup
		watching.Go(func() { hastenElection(ctx, inst.raft, n.cfg.ID, n.cfg.Heartbeat) }) // ends with ctx
		defer watching.Wait()
		defer stop()
	}
	ends := func() {} // what leading began
	defer func() { ends() }()

	for {
		select {
		case leads := <-inst.raft.LeaderCh():
			// The channel keeps the newest word alone: a true after a true is a
			// leadership lost and won again.
			n.standDown(ErrNotLeader)
			ends()
			ends = func() {}
			if leads && s.takeLead(inst) {
				ends = s.lead(inst)
			}
		case <-inst.leaders:
			_, id := inst.raft.LeaderWithID()
			if seen := n.cfg.Observe.Leader; seen != nil {
				seen(string(id), inst.raft.CurrentTerm())
			}
			n.changes.send()
		case <-inst.guard.faulted:
			return
		case <-n.parking.parked:
			return
		case <-n.stop:
			return
		}
	}
}

// takeLead begins to lead once all entries of earlier leaders are applied. It
// reports whether the node leads.
func (s *supervisor) takeLead(inst *instance) bool {
	n := s.node
	term := inst.raft.CurrentTerm()

	// Whatever an earlier leader has acknowledged must be in the state before the host decides
	// anything by it.
	err := inst.await(n.life, func() raft.Future { return inst.raft.Barrier(0) })
	if err == nil {
		err = n.finishMigration(inst)
	}
	if err != nil {
		if !errors.Is(err, raft.ErrLeadershipLost) && !errors.Is(err, raft.ErrNotLeader) && !errors.Is(err, errPoisoned) && !n.ending() {
			n.log.Warn("barrier failed", keyTerm, term, keyError, err)
		}
		return false // another word comes by LeaderCh
	}
	check := &clockCheck{n, inst}
	leads, right := check.beforeLeading()
	if !leads {
		return false
	}

	if n.ending() || inst.raft.State() != raft.Leader || inst.raft.CurrentTerm() != term {
		return false // of a leadership lost and won again word comes too
	}

	begin := func() {
		now := time.Now()
		n.term.Store(term)
		n.ledSince.Store(&now)
		n.clocks.start(n.replica.state.Meta(), right)
	}
	if !n.replica.lead(true, begin) {
		return false
	}
	n.batcher.lead(inst.raft)
	n.log.Info("leading", slog.Uint64(keyTerm, term), slog.Uint64(keyIndex, n.Applied()))
	n.changes.send()
	n.workers.Go(func() { check.settleLeap(term) }) // ends with the term, or at once if there is none
	return true
}

// lead runs what a leader of several nodes does besides proposing, until the
// returned function is called. A lone leader only has to be quiet.
func (s *supervisor) lead(inst *instance) (end func()) {
	n := s.node
	if n.links == nil {
		return inst.guard.quiet()
	}

	ctx, cancel := context.WithCancel(n.links.ctx)
	n.contacts.forget() // who was silent while this node led before is not dead now
	var work sync.WaitGroup
	work.Go(func() { n.commits.run(ctx, inst) })
	work.Go(func() { (&caretaker{n, inst}).run(ctx) })
	return func() {
		cancel()
		work.Wait()
	}
}
