package cluster

import (
	"crypto/tls"
	"encoding/binary"
	"net"
	"sync"
	"time"
)

// A progressConn is the connection beneath TLS. After trackProgress, its deadlines
// limit the time without progress instead of the duration of a transfer.
//
// A write is weak evidence of progress, since socket buffers and proxies absorb
// megabytes. So the receiver also sends receipts, over a [contact].
type progressConn struct {
	net.Conn
	registry *processRegistry

	// These are set during the handshake.
	id              connID
	process         *peerProcess
	receiptInterval time.Duration // 0 unless progress is tracked

	// TLS serializes reads, and likewise writes.
	read, written int // bytes since the last progress
	lastReceipt   time.Time

	mu                        sync.Mutex
	readTimeout, writeTimeout time.Duration // of the last deadlines; not positive if there is none to extend
	roundTrip                 bool          // one deadline covers a request and its response
}

// A connID identifies a connection to both of its ends.
type connID uint64

// progressBytes is the amount of data that counts as progress. With the default
// timeouts, a link slower than about 30 kbit/s counts as broken.
const progressBytes = 16 << 10

// progressOf returns the connection beneath one that a connManager established.
func progressOf(conn net.Conn) *progressConn { return conn.(*tls.Conn).NetConn().(*progressConn) }

// assignConnID derives the ID of conn from its completed TLS handshake.
func assignConnID(conn *tls.Conn) error {
	state := conn.ConnectionState()
	id, err := state.ExportKeyingMaterial("EXPERIMENTAL escapement connection", nil, 8)
	if err != nil {
		return err
	}
	progressOf(conn).id = connID(binary.BigEndian.Uint64(id))
	return nil
}

// trackProgress applies to the streams that carry log entries or their contents.
// The deadlines of a worker session guard its leases, so they stay fixed.
func (c *progressConn) trackProgress(kind streamKind, heartbeat time.Duration) {
	if kind == streamRaft || kind == streamCalls || kind == streamQueries {
		c.receiptInterval = min(heartbeat, statusInterval)
	}
}

func (c *progressConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.read += n
	if c.receiptInterval == 0 || c.read < progressBytes {
		return n, err
	}

	c.read = 0
	if now := time.Now(); now.Sub(c.lastReceipt) >= c.receiptInterval {
		c.lastReceipt = now
		c.registry.sendReceipt(c)
		c.mu.Lock()
		extendDeadline(c.Conn.SetReadDeadline, c.readTimeout)
		c.mu.Unlock()
	}
	return n, err
}

// Write gets one TLS record at a time, of at most 16 KiB.
func (c *progressConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.written += n
	if c.receiptInterval == 0 || c.written < progressBytes {
		return n, err
	}

	c.written = 0
	c.mu.Lock()
	defer c.mu.Unlock()
	extendDeadline(c.Conn.SetWriteDeadline, c.writeTimeout)
	if c.roundTrip {
		extendDeadline(c.Conn.SetReadDeadline, c.readTimeout)
	}
	return n, err
}

func (c *progressConn) SetDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	timeout := time.Until(t)
	c.readTimeout, c.writeTimeout, c.roundTrip = timeout, timeout, true
	return c.Conn.SetDeadline(t)
}

func (c *progressConn) SetReadDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readTimeout, c.roundTrip = time.Until(t), false
	return c.Conn.SetReadDeadline(t)
}

func (c *progressConn) SetWriteDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.writeTimeout, c.roundTrip = time.Until(t), false
	return c.Conn.SetWriteDeadline(t)
}

// extendDeadlines restarts both timeouts, because the peer is receiving data.
func (c *progressConn) extendDeadlines() {
	c.mu.Lock()
	defer c.mu.Unlock()
	extendDeadline(c.Conn.SetReadDeadline, c.readTimeout)
	extendDeadline(c.Conn.SetWriteDeadline, c.writeTimeout)
}

func (c *progressConn) Close() error {
	c.registry.unbind(c)
	return c.Conn.Close()
}

func (c *progressConn) remoteHost() string {
	address := c.RemoteAddr().String()
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}

func extendDeadline(set func(time.Time) error, timeout time.Duration) {
	if timeout > 0 {
		_ = set(time.Now().Add(timeout)) // fails only if the connection is closed
	}
}
