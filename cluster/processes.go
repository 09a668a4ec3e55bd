package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
)

// A processRegistry admits one process per data directory. Two processes with
// copies of one directory could each give its vote to a different leader.
//
// Every connection but a probe is admitted here, whichever side dialed it. A second
// process is refused if the first answers a ping that was sent after the second
// appeared, which proves that both are running. Otherwise it replaces the first, whose
// connections are closed. A process that exits closes its own, so a restart
// waits for nothing.
//
// The zero value is ready, and safe for concurrent use.
type processRegistry struct {
	changes chansync.Broadcast // a challenge was answered, or a contact ended

	mu       sync.Mutex // also guards each peerProcess
	admitted map[dataDirectory]*peerProcess
}

type dataDirectory struct{ node, incarnation string }

type peerProcess struct {
	id       string
	conns    map[connID]*progressConn
	contacts map[*contact]struct{}

	challenged, answered uint64 // numbers of the last challenge and answer

	duplicate string // address of the last process that was refused in its favor
	refusedAt time.Time
}

const (
	// challengeTimeout is how long a process has to show that it is still running.
	challengeTimeout = 2 * time.Second

	// duplicateReportedFor spans the restarts of a duplicate under a supervisor.
	duplicateReportedFor = 10 * time.Minute
)

// errDuplicateProcess concerns a peer. [ErrDuplicateID] would halt this node.
var errDuplicateProcess = errors.New("another process is running with a copy of the same data directory")

// admit binds conn to a process, or returns errDuplicateProcess or the error of
// ctx. If no other process is running, it calls authorize, and changes nothing
// unless that returns true.
func (r *processRegistry) admit(ctx context.Context, dir dataDirectory, process string, conn *progressConn, authorize func() bool) error {
	for {
		r.mu.Lock()
		first := r.admitted[dir]
		r.mu.Unlock()

		if first != nil && first.id != process && r.challenge(ctx, first) {
			r.mu.Lock()
			first.duplicate, first.refusedAt = conn.remoteHost(), time.Now()
			r.mu.Unlock()
			return errDuplicateProcess
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if !authorize() || r.bind(dir, first, process, conn) {
			return nil
		}
	}
}

// challenge reports whether p answers a new ping.
func (r *processRegistry) challenge(ctx context.Context, p *peerProcess) bool {
	ctx, cancel := context.WithTimeout(ctx, challengeTimeout)
	defer cancel()

	r.mu.Lock()
	p.challenged++
	number := p.challenged
	p.sendLocked(contactMessage{contactPing, number})
	r.mu.Unlock()

	for {
		changed := r.changes.Next()
		r.mu.Lock()
		answered, connected := p.answered >= number, len(p.contacts) > 0
		r.mu.Unlock()
		if answered || !connected {
			return answered
		}

		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// bind assigns conn to a process, which replaces first if they differ. It
// returns false if first has itself been replaced.
func (r *processRegistry) bind(dir dataDirectory, first *peerProcess, process string, conn *progressConn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.admitted[dir]
	if p != first {
		return false
	}

	if p != nil && p.id != process {
		for _, old := range p.conns {
			_ = old.Conn.Close() // does not block; its user unbinds it
		}
		p = nil
	}
	if p == nil {
		if r.admitted == nil {
			r.admitted = make(map[dataDirectory]*peerProcess)
		}
		p = &peerProcess{id: process, conns: make(map[connID]*progressConn), contacts: make(map[*contact]struct{})}
		r.admitted[dir] = p
	}
	p.conns[conn.id], conn.process = conn, p
	return true
}

func (r *processRegistry) unbind(conn *progressConn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if conn.process != nil {
		delete(conn.process.conns, conn.id)
	}
}

// addContact makes c available for messages to its process until remove is called.
func (r *processRegistry) addContact(c *contact) (remove func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c.process.contacts[c] = struct{}{}
	if p := c.process; p.challenged > p.answered {
		c.send(contactMessage{contactPing, p.challenged})
	}
	return func() {
		r.mu.Lock()
		delete(c.process.contacts, c)
		r.mu.Unlock()
		r.changes.Send()
	}
}

func (r *processRegistry) recordAnswer(p *peerProcess, number uint64) {
	r.mu.Lock()
	p.answered = max(p.answered, number)
	r.mu.Unlock()
	r.changes.Send()
}

// sendReceipt tells the other end of conn that its data is arriving.
func (r *processRegistry) sendReceipt(conn *progressConn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	conn.process.sendLocked(contactMessage{contactReceipt, uint64(conn.id)})
}

func (r *processRegistry) recordReceipt(p *peerProcess, id connID) {
	r.mu.Lock()
	conn := p.conns[id]
	r.mu.Unlock()
	if conn != nil {
		conn.extendDeadlines()
	}
}

// duplicateOf returns the host of a recently refused process, or "".
func (r *processRegistry) duplicateOf(dir dataDirectory) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p := r.admitted[dir]; p != nil && time.Since(p.refusedAt) < duplicateReportedFor {
		return p.duplicate
	}
	return ""
}

func (p *peerProcess) sendLocked(m contactMessage) {
	for c := range p.contacts {
		c.send(m)
	}
}
