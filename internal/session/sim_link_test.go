package session_test

import (
	"net"
	"sync"
	"time"
)

// A simLink is a connection with latency that can be stalled or cut.
type simLink struct {
	near, far net.Conn // worker's end, leader's end

	mu      sync.Mutex
	latency time.Duration
	held    chan struct{} // non-nil while stalled; closed on release
	left    int           // bytes the leader may still send; < 0: unlimited
	gone    sync.WaitGroup
}

type chunk struct {
	data []byte
	at   time.Time
}

// newSimLink returns a link. Closing one end closes the other after the latency.
func newSimLink(latency time.Duration) *simLink {
	s := &simLink{latency: latency, left: -1}
	var near, far net.Conn // internal ends
	s.near, near = net.Pipe()
	far, s.far = net.Pipe()
	s.carry(near, far, false)
	s.carry(far, near, true)
	return s
}

// carry forwards data in one direction.
func (s *simLink) carry(from, to net.Conn, counted bool) {
	chunks := make(chan chunk, 1<<10) // more than any test writes within the latency
	s.gone.Go(func() {                // exits when either end is closed
		defer close(chunks)
		for {
			buf := make([]byte, 16<<10)
			n, err := from.Read(buf)
			if err != nil {
				return
			}
			s.mu.Lock()
			cut := false
			if counted && s.left >= 0 {
				cut = n >= s.left
				n = min(n, s.left)
				s.left -= n
			}
			chunks <- chunk{buf[:n], time.Now().Add(s.latency)}
			s.mu.Unlock()
			if cut {
				return
			}
		}
	})
	s.gone.Go(func() { // exits with the reader
		for c := range chunks {
			time.Sleep(time.Until(c.at))
			s.mu.Lock()
			held := s.held
			s.mu.Unlock()
			if held != nil {
				<-held
			}
			if _, err := to.Write(c.data); err != nil {
				break
			}
		}
		_ = to.Close()
		_ = from.Close()
	})
}

// hold stalls both directions until release.
func (s *simLink) hold() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held == nil {
		s.held = make(chan struct{})
	}
}

func (s *simLink) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held != nil {
		close(s.held)
		s.held = nil
	}
}

// cutAfter closes the link after the leader sends n more bytes.
func (s *simLink) cutAfter(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.left = n
}
