package store

import "slices"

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

	// A cleanup step can outlive its workflow, whose streams have then ended. Rejecting
	// its items would keep the cleanup from ever succeeding, so they are discarded.
	if owner = s.streamOwner(r); owner != nil {
		st := s.streams.edit(owner)
		if !st.fits(a.Items) {
			return nil, CodeFull
		}
		s.addItems(owner, st, r, own.Attempt, a.Items)
	}
	own.Fence, own.Seq, own.Position, own.Epoch = a.Fence, a.Seq, a.Position, r.StreamEpoch()
	return owner, OK
}

// streamOwner returns the outermost workflow of r, or r if it is not a step. It returns
// nil if that workflow has finished.
func (s *State) streamOwner(r *Run) *Run {
	for r != nil && r.Step != nil {
		r = s.LiveRun(r.Step.root())
	}
	return r
}

func (st *Streams) fits(items []StreamItem) bool {
	var added []string
	bytes := st.Bytes
	for i := range items {
		if name := items[i].Stream; st.find(name) == nil && !slices.Contains(added, name) {
			added = append(added, name)
		}
		if bytes += int64(items[i].Size()); bytes > MaxStreamBytes || len(st.List)+len(added) > MaxStreams {
			return false
		}
	}
	return true
}

// addItems appends the items of writer's attempt to st, the streams of owner. Those
// from outside of inline steps are labeled with firstAttempt; see [Streams].Attempt.
func (s *State) addItems(owner *Run, st *Streams, writer *Run, firstAttempt uint32, items []StreamItem) {
	for i := range items {
		item := &items[i]
		stream := st.find(item.Stream)
		if stream == nil {
			st.List = append(st.List, Stream{Name: item.Stream, Since: s.meta.Index})
			stream = &st.List[len(st.List)-1]
		}

		source := ItemSource{Run: writer.ID, Attempt: writer.Attempt, Step: item.Step}
		if item.Step == "" {
			source.Attempt = firstAttempt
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
