package cluster

import (
	"bytes"
	"slices"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// A voter that was rolled back can elect a second leader in one term. Raft takes
// entries with equal indexes and terms to be equal, so it never repairs that. The
// logs then differ from the term's first command on, so followers report that
// command's checksum, and the leader compares it with its own.

// maxTermMarks is the number of recent terms that are compared.
const maxTermMarks = 16

// A termMark identifies the first command that this process applied in a term.
type termMark struct {
	term, index uint64
	checksum    []byte
}

// termMarks is written by the apply goroutine, and may be read concurrently.
type termMarks struct{ list atomic.Pointer[[]termMark] }

func (m *termMarks) record(l *raft.Log) {
	var list []termMark
	if last := m.list.Load(); last != nil {
		list = *last
		if list[0].term == l.Term {
			return
		}
	}
	next := slices.Concat([]termMark{{l.Term, l.Index, bytes.Clone(l.Extensions)}}, list[:min(len(list), maxTermMarks-1)])
	m.list.Store(&next)
}

// at returns each mark in turn as i rises, or the zero value if there is none.
func (m *termMarks) at(i int) termMark {
	if list := m.list.Load(); list != nil {
		return (*list)[i%len(*list)]
	}
	return termMark{}
}

// compareMark checks a follower's mark against the log, once per connection. It only
// reports a difference, since either side may hold acknowledged writes.
func (s *forwardingServer) compareMark(status *peerStatus) {
	n, index := s.node, status.MarkIndex
	inst := n.inst.Load()
	if inst == nil || index == 0 || index > n.Applied() || !n.Leading() || slices.Contains(s.compared, index) {
		return
	}
	s.compared = append(s.compared, index)

	var own raft.Log
	if readVerified(inst.guard.inner, index, &own) == nil && !bytes.Equal(own.Extensions, status.MarkChecksum) {
		n.diverged.Store(dataDirectory{s.from, status.Incarnation}, index)
		n.log.Error("node applied a different log entry than the leader", keyPeer, s.from, keyIndex, index)
	}
}
