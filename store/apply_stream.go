package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

func (s *State) appendItems(c *AppendItems) Result {
	var res Result
	for i := range c.Appends {
		owner, code := s.appendOne(c.Session, &c.Appends[i])
		if res.setItem(i, len(c.Appends), code); owner != nil {
			res.Runs = append(res.Runs, owner.ID)
		}
	}
	return res
}

// appendOne returns the run whose streams have grown, if any.
func (s *State) appendOne(session uint64, a *Append) (owner *Run, _ Code) {
	r := s.leasedRun(a.Run, a.Fence)
	if r == nil || r.Session != session {
		return nil, CodeStale
	}
	own := s.streams.edit(r)
	if own.Fence == a.Fence && own.Seq >= a.Seq {
		return nil, OK
	}

	if own.Position == 0 {
		own.Attempt = r.Attempt
	}
	if a.StartsOver {
		own.Checkpoint = nil
	}

	// A cleanup step can outlive its workflow, whose streams have then ended. Rejecting
	// its items would keep the cleanup from ever succeeding, so they are discarded.
	if owner = s.runTable.streamOwner(r); owner != nil {
		st := s.streams.edit(owner)
		if !st.fits(a.Items) {
			return nil, CodeFull
		}
		s.addItems(owner, st, r, own, a.Items)
	}
	own.Fence, own.Seq, own.Position, own.Epoch = a.Fence, a.Seq, a.Position, r.StreamEpoch()
	own.Digests = a.Digests
	return owner, OK
}

// checkpointStreams records that a new checkpoint of r covers the items of its attempt.
// If the checkpoint is removed instead, it covers none.
func (t *runTable) checkpointStreams(r *Run, exists bool) {
	own, owner := t.streams.byRun[r.ID], t.streamOwner(r)
	if own == nil || owner == nil || t.streams.byRun[owner.ID] == nil || !format.StreamCheckpoints.Open(t) {
		return
	}
	var offsets []uint32
	for i, list := 0, t.streams.byRun[owner.ID].List; exists && i < len(list); i++ {
		if offsets = append(offsets, own.covered(i)); own.Uncovered&(1<<i) != 0 {
			offsets[i] = list[i].Length
		}
	}
	own = t.streams.edit(r)
	own.Checkpoint, own.Uncovered = offsets, 0
}

// covered returns the element of st.Checkpoint for the owner's stream at index i.
func (st *Streams) covered(i int) uint32 {
	if i < len(st.Checkpoint) {
		return st.Checkpoint[i]
	}
	return 0
}

// streamOwner returns the outermost workflow of r, or r if it is not a step. It returns
// nil if that workflow has finished.
func (t *runTable) streamOwner(r *Run) *Run {
	for r != nil && r.Step != nil {
		r = t.LiveRun(r.Step.root())
	}
	return r
}

func (st *Streams) fits(items []StreamItem) bool {
	var added []string
	bytes := st.Bytes
	for i := range items {
		if name := items[i].Stream; st.index(name) < 0 && !slices.Contains(added, name) {
			added = append(added, name)
		}
		if bytes += int64(items[i].Size()); bytes > MaxStreamBytes || len(st.List)+len(added) > MaxStreams {
			return false
		}
	}
	return true
}

// addItems appends the items of writer's attempt to st, the streams of owner. own is
// the writer's progress, whose Attempt labels the items from outside of inline steps.
func (s *State) addItems(owner *Run, st *Streams, writer *Run, own *Streams, items []StreamItem) {
	for i := range items {
		item := &items[i]
		index := st.index(item.Stream)
		if index < 0 {
			index, st.List = len(st.List), append(st.List, Stream{Name: item.Stream, Since: s.meta.Index})
		}
		stream := &st.List[index]
		if format.StreamCheckpoints.Open(s) {
			own.Uncovered |= 1 << index
		}

		source := ItemSource{Run: writer.ID, Attempt: writer.Attempt, Step: item.Step, Checkpoint: own.covered(index)}
		if item.Step == "" {
			source.Attempt = own.Attempt
			if writer.Step != nil {
				source.Step = writer.Step.Name
			}
		}
		stream.add(source, item.Value)
		st.Bytes += int64(item.Size())
		if len(stream.Tail) >= streamPageBytes {
			s.addPage(owner, stream)
		}
	}
}

// addPage moves a stream's tail to the history.
func (s *State) addPage(owner *Run, stream *Stream) {
	page := &Run{
		ID:    stream.pageID(owner.ID, len(stream.Pages)),
		Spec:  s.specs.internSpec(&Spec{Task: StreamPageTask}),
		State: Succeeded, Created: s.meta.Wall, Finished: s.meta.Wall, Index: s.meta.Index,
		Step: &Step{Parent: owner.ID, Kind: StepValue},
		More: &RunMore{Streams: &Streams{List: []Stream{{Name: stream.Name, Tail: stream.Tail}}}},
	}
	s.rearchive(page, s.historySegmentTable.addRun(page, s.retentionOf(page)))
	if s.runTable.eviction != nil {
		s.dirty.payloadBytes += len(stream.Tail)
	}
	stream.Pages, stream.Tail, stream.Source = append(stream.Pages, stream.Length), nil, nil
}
