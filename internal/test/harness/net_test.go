//go:build unix

package harness_test

import (
	"bufio"
	"io"
	"net"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/harness"
)

// echo starts an echo server and returns its address.
func echo(t *testing.T) string {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan struct{})
	go func() { // exits with the listener
		defer close(served)
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				_, _ = io.Copy(conn, conn)
			}()
		}
	}()
	t.Cleanup(func() {
		_ = ln.Close()
		<-served
	})
	return ln.Addr().String()
}

// An echoClient is a connection from a to b.
type echoClient struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
}

func dial(t *testing.T, n *harness.ProxyNetwork) *echoClient {
	t.Helper()
	conn, err := net.Dial("tcp", n.Address("a", "b"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return &echoClient{t, conn, bufio.NewReader(conn)}
}

func (c *echoClient) send() {
	c.t.Helper()
	if _, err := c.conn.Write([]byte("hello\n")); err != nil {
		c.t.Fatal(err)
	}
}

// receives reports whether a line arrives within d, or within testTimeout if d is 0.
func (c *echoClient) receives(d time.Duration) bool {
	c.t.Helper()
	if d == 0 {
		d = testTimeout
	}
	if err := c.conn.SetReadDeadline(time.Now().Add(d)); err != nil {
		c.t.Fatal(err)
	}
	_, err := c.in.ReadBytes('\n')
	return err == nil
}

func newNet(t *testing.T) *harness.ProxyNetwork {
	t.Helper()
	n, err := harness.NewProxyNetwork("a", "b")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
	n.SetAddress("b", echo(t))
	return n
}

func TestNet_PartitionDelaysWithoutLoss(t *testing.T) {
	for name, cut := range map[string]func(n *harness.ProxyNetwork){
		"there":     func(n *harness.ProxyNetwork) { n.Cut("a", "b") },
		"back":      func(n *harness.ProxyNetwork) { n.Cut("b", "a") },
		"both ways": func(n *harness.ProxyNetwork) { n.Isolate("b") },
	} {
		t.Run(name, func(t *testing.T) {
			n := newNet(t)
			old := dial(t, n)
			old.send()
			if !old.receives(0) {
				t.Fatal("no response before the partition")
			}
			cut(n)
			fresh := dial(t, n)
			for _, k := range []*echoClient{old, fresh} {
				k.send()
				if k.receives(20 * time.Millisecond) {
					t.Error("response crossed the partition")
				}
			}
			n.Heal()
			for _, k := range []*echoClient{old, fresh} {
				if !k.receives(0) {
					t.Error("no response after healing")
				}
			}
		})
	}
}

func TestNet_FollowsAddressChange(t *testing.T) {
	n := newNet(t)
	old := dial(t, n)
	old.send()
	if !old.receives(0) {
		t.Fatal("no response before the move")
	}
	n.SetAddress("b", echo(t))
	if _, err := old.in.ReadByte(); err == nil {
		t.Error("connection to the old address is still open")
	}
	k := dial(t, n)
	k.send()
	if !k.receives(0) {
		t.Error("no response from the new address")
	}
	n.Reset("a")
	if _, err := k.in.ReadByte(); err == nil {
		t.Error("connection survived Reset")
	}
}
