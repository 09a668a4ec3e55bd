package main

import (
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// slowNetwork is loopback TCP with latency on the connections of the distant node. The
// dialing side's writes are delayed by a whole round trip.
type slowNetwork struct {
	self    string
	distant *atomic.Pointer[string]
}

func (slowNetwork) Listen(address string) (net.Listener, error) { return net.Listen("tcp", address) }

func (n slowNetwork) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if distant := n.distant.Load(); err != nil || distant == nil || *distant != address && *distant != n.self {
		return conn, err
	}
	c := &slowConn{Conn: conn, inFlight: make(chan delayedWrite, maxWritesInFlight), closed: make(chan struct{})}
	go c.deliver() // until Close
	return c, nil
}

// maxWritesInFlight is high enough that the link never limits the bandwidth.
const maxWritesInFlight = 4096

type slowConn struct {
	net.Conn
	inFlight chan delayedWrite
	closed   chan struct{}
	once     sync.Once
}

type delayedWrite struct {
	arrival time.Time
	data    []byte
}

func (c *slowConn) Write(data []byte) (int, error) {
	select {
	case c.inFlight <- delayedWrite{time.Now().Add(*rtt), bytes.Clone(data)}:
		return len(data), nil
	case <-c.closed:
		return 0, net.ErrClosed
	}
}

func (c *slowConn) deliver() {
	for {
		select {
		case w := <-c.inFlight:
			time.Sleep(time.Until(w.arrival))
			_, _ = c.Conn.Write(w.data) // the next read reports a broken connection
		case <-c.closed:
			return
		}
	}
}

func (c *slowConn) Close() error {
	c.once.Do(func() { close(c.closed) })
	return c.Conn.Close()
}
