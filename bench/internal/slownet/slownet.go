// Package slownet adds latency to the connections between nodes.
package slownet

import (
	"bytes"
	"context"
	"net"
	"sync"
	"time"
)

// Network is TCP with latency. The dialing side's writes are delayed by a whole round trip.
type Network struct {
	RTT func(address string) time.Duration // called for each new connection
}

// Listen listens on a TCP address.
func (Network) Listen(address string) (net.Listener, error) { return net.Listen("tcp", address) }

// Dial connects to a TCP address.
func (n Network) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	rtt := n.RTT(address)
	if err != nil || rtt <= 0 {
		return conn, err
	}
	c := &slowConn{Conn: conn, rtt: rtt, inFlight: make(chan delayedWrite, maxWritesInFlight), closed: make(chan struct{})}
	go c.deliver() // until Close
	return c, nil
}

// maxWritesInFlight is high enough that the link never limits the bandwidth.
const maxWritesInFlight = 4096

type slowConn struct {
	net.Conn
	rtt      time.Duration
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
	case c.inFlight <- delayedWrite{time.Now().Add(c.rtt), bytes.Clone(data)}:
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
