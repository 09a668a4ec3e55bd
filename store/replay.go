package store

import "github.com/tinylib/msgp/msgp"

// An Entry is a committed Raft log entry.
type Entry struct {
	Index, Term uint64
	Data        []byte // an encoded [Batch]; empty if it has none, such as the first entry of a leader
}

// Replay decodes and applies the next log entry. Errors: [ErrFormat].
func (s *State) Replay(e Entry) error {
	if len(e.Data) == 0 {
		s.Advance(e.Index, e.Term)
		return nil
	}
	b, err := DecodeBatch(e.Data)
	if err != nil {
		return err
	}
	s.Apply(e.Index, e.Term, b)
	return nil
}

// Rest sets a throttling callback, which lets a background log replay limit its CPU
// use. It is called after every event and periodically during [State.Digest].
func (s *State) Rest(throttle func()) { s.throttle = throttle }

// Wall decodes only the entry's wall time, in ns. It returns 0 for an empty or
// unreadable entry.
func (e Entry) Wall() int64 {
	wall, _, err := msgp.ReadInt64Bytes(seekField(e.Data, "w"))
	if err != nil {
		return 0
	}
	return wall
}
