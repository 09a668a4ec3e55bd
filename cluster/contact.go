package cluster

import (
	"encoding/binary"
	"io"
	"net"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

// A contact is a standing connection to a peer's process. It carries only small
// messages, in both directions: pings for the [processRegistry], and receipts for
// each [progressConn]. Because all voters dial each other, they also have each
// other's addresses and connection errors before an election needs them.
//
// Releases before 0.9.0 accept the stream and close it.
type contact struct {
	process  *peerProcess
	outgoing chan contactMessage
}

// A contactMessage is encoded as its kind and a big-endian value. Unknown kinds
// are ignored.
type contactMessage struct {
	kind  byte
	value uint64
}

const (
	contactPing    = 'P' // the value numbers a challenge, or is 0
	contactAnswer  = 'A' // the value is that of the ping
	contactReceipt = 'R' // the value is a connID
)

const (
	// contactInterval is the time between pings, and between dials.
	contactInterval = 3 * time.Second

	// contactBacklog exceeds the number of connections to a peer, each of which may
	// queue a message at once.
	contactBacklog = 64
)

// send queues a message, or drops it if the connection is stuck.
func (c *contact) send(m contactMessage) {
	select {
	case c.outgoing <- m:
	default:
	}
}

// maintainContacts keeps a contact with each of contactPeers until the node stops.
func (m *connManager) maintainContacts() {
	n := m.node
	var dialers sync.WaitGroup
	defer dialers.Wait()
	ticker := time.NewTicker(time.Second) // changes does not signal new members
	defer ticker.Stop()

	var active sync.Map // by node ID
	for !n.stopping() {
		changed := n.changes.Next()
		for _, id := range n.contactPeers() {
			if _, ok := active.LoadOrStore(id, nil); ok {
				continue
			}
			dialers.Go(func() {
				defer active.Delete(id)
				if conn, err := m.dial(n.ctx, id, streamContact); err == nil {
					m.serveContact(conn)
				}
				clock.Sleep(n.ctx, contactInterval)
			})
		}

		select {
		case <-changed:
		case <-ticker.C:
		case <-n.stop:
		}
	}
}

// contactPeers returns the other members, or only the voters if this node is not one.
func (n *Node) contactPeers() (ids []string) {
	members := n.latestMembers()
	voters := voterSet(members)
	for _, s := range members.Servers {
		if id := string(s.ID); id != n.cfg.ID && (voters[id] || voters[n.cfg.ID]) {
			ids = append(ids, id)
		}
	}
	return ids
}

// serveContact runs either end of a contact, and closes conn. A node that has
// stopped answers no pings, so it cannot keep a successor out.
func (m *connManager) serveContact(conn net.Conn) {
	raw := progressOf(conn)
	defer raw.Close() //nolint:errcheck // no message needs to arrive
	c := &contact{process: raw.process, outgoing: make(chan contactMessage, contactBacklog)}
	remove := m.registry.addContact(c)
	defer remove()

	ended := make(chan struct{})
	go func() { // awaited below
		defer close(ended)
		m.readContact(conn, c)
	}()
	m.writeContact(conn, c, ended)
	_ = raw.Close()
	<-ended
}

func (m *connManager) readContact(conn net.Conn, c *contact) {
	var buf [9]byte
	for {
		_ = conn.SetReadDeadline(time.Now().Add(readTimeout)) // the read reports any failure
		if _, err := io.ReadFull(conn, buf[:]); err != nil {
			return
		}

		switch value := binary.BigEndian.Uint64(buf[1:]); buf[0] {
		case contactPing:
			if value != 0 {
				c.send(contactMessage{contactAnswer, value})
			}
		case contactAnswer:
			m.registry.recordAnswer(c.process, value)
		case contactReceipt:
			m.registry.recordReceipt(c.process, connID(value))
		}
	}
}

func (m *connManager) writeContact(conn net.Conn, c *contact, ended <-chan struct{}) {
	n := m.node
	ticker := time.NewTicker(contactInterval)
	defer ticker.Stop()

	for {
		next := contactMessage{kind: contactPing}
		select {
		case next = <-c.outgoing:
		case <-ticker.C:
		case <-n.stop:
		case <-n.haltState.halted:
		case <-ended:
			return
		}
		if n.stopping() {
			return
		}

		_ = conn.SetWriteDeadline(time.Now().Add(writeTimeout)) // Write reports any failure
		if _, err := conn.Write(binary.BigEndian.AppendUint64([]byte{next.kind}, next.value)); err != nil {
			return
		}
	}
}
