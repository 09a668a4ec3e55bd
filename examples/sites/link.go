package main

import (
	"context"
	"errors"
	"net"
	"sync"
)

// A breakableLink simulates an unreliable network between a site and the hub.
type breakableLink struct {
	mu    sync.Mutex
	down  bool
	conns []net.Conn
}

func (l *breakableLink) dial(ctx context.Context, address string) (net.Conn, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.down {
		return nil, errors.New("the link is down")
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err == nil {
		l.conns = append(l.conns, conn)
	}
	return conn, err
}

func (l *breakableLink) cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.down = true
	for _, conn := range l.conns {
		conn.Close()
	}
	l.conns = nil
}

func (l *breakableLink) restore() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.down = false
}
