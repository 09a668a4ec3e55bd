package store

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
)

// streamTable holds the [Streams] of unfinished runs. Unlike records, its values change
// in place. Their slices of pages and items only grow, so readers may keep those.
type streamTable struct {
	*stateMachineContext
	byRun   map[RunID]*Streams
	changed map[RunID]struct{} // since the last flush
}

func newStreamTable(shared *stateMachineContext) *streamTable {
	return &streamTable{stateMachineContext: shared, byRun: make(map[RunID]*Streams), changed: make(map[RunID]struct{})}
}

func (t *streamTable) load(r *Record) error {
	st := new(Streams)
	id, err := ParseRunID(r.Key)
	if err == nil {
		_, err = st.UnmarshalMsg(r.Data)
	}
	if err != nil {
		return fmt.Errorf("%w: streams of run %s: %w", ErrCorrupt, r.Key, err)
	}
	t.byRun[id] = st
	return nil
}

func (t *streamTable) addToFlush(f *Flush) {
	for id := range t.changed { // order does not matter
		r := streamsRecord(id, t.byRun[id])
		if f.Records[r.ID()] = r; r.Data == nil {
			f.Records[r.ID()] = nil
		}
	}
	clear(t.changed)
}

func (t *streamTable) records() (all []*Record) {
	for id, st := range t.byRun { // order does not matter
		all = append(all, streamsRecord(id, st))
	}
	return all
}

func streamsRecord(id RunID, st *Streams) *Record {
	r := &Record{Space: StreamsSpace, Key: id.String()}
	if st != nil {
		r.Data = mustEncode(st.MarshalMsg(nil))
	}
	return r
}

// edit returns the streams of the unfinished run r for modification.
func (t *streamTable) edit(r *Run) *Streams {
	st := t.byRun[r.ID]
	if st == nil {
		st = new(Streams)
		if earlier := r.Streams(); earlier != nil { // from before a retry
			*st = *earlier
			st.List = slices.Clone(st.List)
			for i := range st.List {
				s := &st.List[i]
				s.Pages, s.Tail = slices.Clip(s.Pages), slices.Clip(s.Tail)
			}
		}
		t.byRun[r.ID] = st
	}
	t.changed[r.ID] = struct{}{}
	return st
}

// lease tells the handler of n, a copy of a run that is being leased, how many appends
// to skip. A run without steps is not replayed, so it starts over.
func (t *streamTable) lease(n *Run) {
	st := t.byRun[n.ID]
	if st != nil && st.Uncovered != 0 && !n.hasSteps() {
		t.edit(n).Uncovered = 0
	}
	switch {
	case st == nil || st.Position == 0 && n.Streams() == nil:
	case n.hasSteps():
		n.More = n.cloneMore()
		n.More.Streams = &Streams{Position: st.Position, Epoch: st.Epoch, Digests: st.Digests}
	default:
		t.edit(n).Position = 0
	}
}

// finish moves the streams of n, a copy of a run in its final state, into its record.
func (t *streamTable) finish(n *Run) {
	st := t.byRun[n.ID]
	if st == nil {
		return
	}
	delete(t.byRun, n.ID)
	t.changed[n.ID] = struct{}{}

	if !n.hasSteps() {
		st.Position, st.Digests = 0, nil
	}
	if len(st.List) > 0 || n.hasSteps() || len(st.Checkpoint) > 0 && n.State != Succeeded {
		n.More = n.cloneMore()
		n.More.Streams = st
	}
}

// retry is the reverse of finish. It modifies n.More in place.
func (t *streamTable) retry(n *Run) {
	if n.More.Streams != nil {
		t.edit(n)
		n.More.Streams = nil
	}
}

// pagesToRetain is like [stepIndex.stepsToRetain] for the pages of unfinished runs.
func (t *streamTable) pagesToRetain(byHour map[uint32]*neededSteps) {
	for id, st := range t.byRun { // order does not matter: only counted
		if needed := byHour[id.hour()]; needed != nil {
			needed.add(id, st.pages())
			needed.pages += int64(st.pages())
		}
	}
}

// StreamsOf returns the streams of an unfinished run, or nil. The next entry may modify
// the result, but a copy of a [Stream] stays valid.
func (s *State) StreamsOf(id RunID) *Streams { return s.streams.byRun[id] }

// Streams returns the streams of a finished run, or nil. For an unfinished run, only
// Position, Epoch and Digests are meaningful; see [State.StreamsOf].
func (r *Run) Streams() *Streams {
	if r.More == nil {
		return nil
	}
	return r.More.Streams
}

// StreamEpoch identifies a leased run's attempt. Unlike the fencing token, it does not
// change when a suspended handler resumes.
func (r *Run) StreamEpoch() uint32 {
	if r.More == nil {
		return r.Attempt
	}
	return r.Attempt + r.More.Revived
}

// StreamPages returns the IDs of the pages of a finished run's streams.
func (r *Run) StreamPages() (ids []RunID) {
	if st := r.Streams(); st != nil {
		for i := range st.List {
			for page := range st.List[i].Pages {
				ids = append(ids, st.List[i].pageID(r.ID, page))
			}
		}
	}
	return ids
}

// stepRows returns the number of rows that have the finished run r as their parent.
func (r *Run) stepRows() uint32 {
	rows := uint32(r.Streams().pages())
	if st := r.Steps(); st != nil {
		rows += st.Added
	}
	return rows
}

// pages counts the pages of all streams. st may be nil.
func (st *Streams) pages() (n int) {
	for i := 0; st != nil && i < len(st.List); i++ {
		n += len(st.List[i].Pages)
	}
	return n
}

// index returns the position of a stream in st.List, or -1.
func (st *Streams) index(name string) int {
	for i := range st.List {
		if st.List[i].Name == name {
			return i
		}
	}
	return -1
}

// pageID returns the ID of a page, which has the same prefix as the IDs of owner's steps.
func (s *Stream) pageID(owner RunID, page int) RunID {
	text := binary.BigEndian.AppendUint64(append([]byte("stream page"), owner[:]...), s.Since)
	sum := sha256.Sum256(append(binary.BigEndian.AppendUint32(text, uint32(page)), s.Name...))
	entropy := [10]byte(sum[:10])
	copy(entropy[:2], owner[6:8])
	return NewRunID(owner.Time(), entropy)
}
