package store

import (
	"encoding/binary"
	"fmt"

	"github.com/escapement-go/scheduler/internal/chainid"
	"github.com/escapement-go/scheduler/internal/format"
)

// finishedChainSpace is the [Record] namespace of a [finishedChainTable]. A record's key is
// the chain's tag, its data the last run's ID, and its version the part of that run's segment.
const finishedChainSpace = "\x01finished-chains"

// A finishedChainTable lists the last run of each finished continue-as-new chain, since
// retention deletes the earlier runs that link to it first. An entry lasts as long as the
// run's history segment.
type finishedChainTable struct {
	*stateMachineContext
	byTag map[chainid.Tag]chainEnd
}

type chainEnd struct {
	run  RunID
	part uint32 // of its segment
}

func (t *finishedChainTable) load(r *Record) error {
	if len(r.Key) != 8 || len(r.Data) != len(RunID{}) {
		return fmt.Errorf("%w: malformed record of a finished chain", ErrFormat)
	}
	tag := chainid.Tag(binary.BigEndian.Uint64([]byte(r.Key)))
	t.byTag[tag] = chainEnd{RunID(r.Data), uint32(r.Version)}
	return nil
}

// archived updates the table for the finished run r, which was just stored in seg.
func (t *finishedChainTable) archived(r *Run, seg SegmentKey) {
	w := r.Waits()
	if w.Origin.IsZero() || !format.FinishedChains.Open(t) {
		return
	}

	tag := chainid.Of(w.Origin)
	switch listed := t.byTag[tag].run; {
	case w.ContinuedAs.IsZero() && r.ID.Compare(listed) >= 0: // a lower ID is of an earlier chain with the same first ID
		t.byTag[tag] = chainEnd{r.ID, seg.Part}
		row := t.record(tag)
		t.dirty.Records[row.ID()] = row
	case r.ID == listed: // it was retried, and has continued
		t.remove(tag)
	}
}

// forget removes the chain that began with id, if any, because another run has used that ID.
func (t *finishedChainTable) forget(id RunID) {
	if len(t.byTag) > 0 {
		t.remove(chainid.Of(id))
	}
}

// prune removes the chains whose last run is in none of the retained segments.
func (t *finishedChainTable) prune(retained map[SegmentKey]*Segment) {
	for tag, end := range t.byTag { // order does not matter
		if retained[SegmentKey{Kind: RunSegment, Time: end.run.hour(), Part: end.part}] == nil {
			t.remove(tag)
		}
	}
}

func (t *finishedChainTable) remove(tag chainid.Tag) {
	if _, listed := t.byTag[tag]; listed {
		t.dirty.Records[t.record(tag).ID()] = nil
		delete(t.byTag, tag)
	}
}

func (t *finishedChainTable) record(tag chainid.Tag) *Record {
	end := t.byTag[tag]
	key := binary.BigEndian.AppendUint64(nil, uint64(tag))
	return &Record{Space: finishedChainSpace, Key: string(key), Version: uint64(end.part), Data: end.run[:]}
}

func (t *finishedChainTable) records() (all []*Record) {
	for tag := range t.byTag {
		all = append(all, t.record(tag))
	}
	return all
}

// ChainEnd returns the ID of the last run of the continue-as-new chain that id may belong
// to, or zero. A finished run may have been deleted since, or belong to a later chain with
// the same first ID, so the caller must check its record. Chains that finished below format
// level 5 are unknown.
func (s *State) ChainEnd(id RunID) RunID {
	if live := s.LiveSuccessor(id); live != nil {
		return live.ID
	}
	if end, ok := s.chains.byTag[chainid.Of(id)]; ok {
		return end.run
	}
	return s.chains.byTag[chainid.In(id)].run
}
