package cluster

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// installedKey is the stable key of the index at which a snapshot last replaced
// the state: there alone Storage may be ahead of the log.
var installedKey = []byte("escapement.installed")

// check reports whether raft may go on with the log: whether it fits Storage, has what the state
// has applied, and says a term that can be true.
// Errors: [ErrDamaged].
func (g *guard) check(at position, applied uint64) error {
	if err := g.checkStorage(at.index, at.term); err != nil {
		return err
	}
	if err := g.checkOwn(at.term); err != nil {
		return err
	}

	// A log that was reopened after a fault may have lost its end only if the disk lied.
	last, err := g.inner.LastIndex()
	if err != nil {
		return damaged("read last index of the log: %v", err)
	}
	if applied > max(last, at.index) {
		return damaged("entries up to %d are applied, but the log ends at %d", applied, last)
	}
	return nil
}

// checkStorage compares the log with the position of Storage. The log must reach it, begin not
// later than right after it, and have the same term there.
//
// There is one exception. A crash may come after a leader's copy was installed and before raft has
// emptied the log for it. Then the log is emptied here.
func (g *guard) checkStorage(index, term uint64) error {
	first, err := g.inner.FirstIndex()
	if err != nil {
		return damaged("read first index of the log: %v", err)
	}
	last, err := g.inner.LastIndex()
	if err != nil {
		return damaged("read last index of the log: %v", err)
	}

	if index > last {
		if g.installed(index) {
			return g.empty(first, last)
		}
		return damaged("storage is at index %d, but the log ends at %d", index, last)
	}
	if first > index+1 {
		return damaged("storage is at index %d, but the log begins at %d", index, first)
	}
	if index < first || index == 0 {
		return nil
	}

	var l raft.Log
	if err := g.GetLog(index, &l); err != nil {
		return err
	}
	if l.Term != term && g.installed(index) {
		return g.empty(first, last)
	}
	if l.Term != term {
		return damaged("entry %d has term %d in the log and %d in storage", index, l.Term, term)
	}
	return nil
}

// installed reports whether the last copy that took the place of the state, or was
// about to, was up to index.
func (g *guard) installed(index uint64) bool {
	at, err := g.inner.GetUint64(installedKey)
	return err == nil && at == index
}

// empty does what raft has not come to after it installed a copy.
func (g *guard) empty(first, last uint64) error {
	if last == 0 {
		return nil
	}
	if err := g.inner.DeleteRange(first, last); err != nil {
		return fmt.Errorf("empty log: %w", err)
	}
	return nil
}
