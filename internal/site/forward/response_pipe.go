package forward

import (
	"bytes"
	"net/http"
	"time"
)

// linger limits the wait for more data, which saves round trips.
const linger = 10 * time.Millisecond

// A responsePipe is an [http.ResponseWriter] that another goroutine reads as messages.
type responsePipe struct {
	writes    chan Message
	abandoned <-chan struct{}

	header http.Header // owned by the handler, as is begun
	begun  bool

	unsent bytes.Buffer // owned by next
}

func newResponsePipe(abandoned <-chan struct{}) *responsePipe {
	return &responsePipe{writes: make(chan Message), abandoned: abandoned, header: make(http.Header)}
}

// Header implements [http.ResponseWriter].
func (p *responsePipe) Header() http.Header { return p.header }

// WriteHeader implements [http.ResponseWriter].
func (p *responsePipe) WriteHeader(status int) {
	if !p.begun {
		p.begun = true
		_ = p.push(Message{Head: &Head{status, p.header.Clone()}}) // Write fails too
	}
}

// Write implements [http.ResponseWriter].
func (p *responsePipe) Write(data []byte) (int, error) {
	p.Flush()
	return len(data), p.push(Message{Data: bytes.Clone(data)})
}

// Flush implements [http.Flusher]. Data is sent promptly even without it.
func (p *responsePipe) Flush() { p.WriteHeader(http.StatusOK) }

func (p *responsePipe) close(complete bool) {
	p.Flush()
	_ = p.push(Message{End: true, Aborted: !complete}) // fails only if nothing reads it
}

func (p *responsePipe) push(m Message) error {
	select {
	case p.writes <- m:
		return nil
	case <-p.abandoned:
		return errAbandoned
	}
}

// next waits for a message with at most size bytes of data, or returns a keepalive.
func (p *responsePipe) next(size int) *Message {
	m := new(Message)
	due := time.NewTimer(keepalive)
	defer due.Stop()

	for lingering, ready := false, false; !ready && p.unsent.Len() < size; {
		if !lingering && (m.Head != nil || p.unsent.Len() > 0) {
			lingering = true
			due.Reset(linger)
		}
		select {
		case write := <-p.writes:
			if write.Head != nil {
				m.Head = write.Head
			}
			p.unsent.Write(write.Data)
			m.End, m.Aborted = write.End, write.Aborted
			ready = write.End
		case <-due.C:
			ready = true
		case <-p.abandoned:
			ready = true
		}
	}
	m.Data = bytes.Clone(p.unsent.Next(size))
	return m
}
