package dispatch

// A standing orders lines of equal priority: by the fewest slots, then by the longest wait
// for a start. With only a position, it orders them by due time.
type standing struct {
	held int
	turn int64 // the later of the line's last start and its first run's due time, elapsed ns
	queuePosition
}

func (s *standing) before(other *standing) bool {
	if s.held != other.held {
		return s.held < other.held
	}
	if s.turn != other.turn {
		return s.turn < other.turn
	}
	return s.compare(other.queuePosition) < 0
}

// A standingHeap is a min-heap whose nodes can be updated, and moved to another heap. It
// is not generic, for the reason given in wheels.go.
type standingHeap []*standingNode

// A standingNode is in at most one [standingHeap].
type standingNode struct {
	key   standing
	in    *standingHeap // nil if there is none
	at    int
	owner any
}

// put sets the node's key, and moves it to h.
func (n *standingNode) put(h *standingHeap, key standing) {
	if n.in != h {
		n.remove()
		n.in, n.at = h, len(*h)
		*h = append(*h, n)
	}
	n.key = key
	h.sift(n)
}

// lower is like put, but keeps a key that sorts earlier. The heap's keys are then only
// lower bounds, and its reader must correct the one at the top.
func (n *standingNode) lower(h *standingHeap, key standing) {
	if n.in != h || key.before(&n.key) {
		n.put(h, key)
	}
}

func (n *standingNode) remove() {
	h := n.in
	if h == nil {
		return
	}
	end := len(*h) - 1
	last := (*h)[end]
	(*h)[end] = nil
	*h, n.in = (*h)[:end], nil
	if last != n {
		last.at = n.at
		h.sift(last)
	}
}

// sift stores n at its place in the order, starting from the vacant index n.at.
func (h standingHeap) sift(n *standingNode) {
	i := n.at
	for i > 0 && n.key.before(&h[(i-1)/2].key) {
		h[i] = h[(i-1)/2]
		h[i].at = i
		i = (i - 1) / 2
	}
	for kid := 2*i + 1; kid < len(h); kid = 2*i + 1 {
		if kid+1 < len(h) && h[kid+1].key.before(&h[kid].key) {
			kid++
		}
		if !h[kid].key.before(&n.key) {
			break
		}
		h[i] = h[kid]
		h[i].at = i
		i = kid
	}
	h[i], n.at = n, i
}
