package sim_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/internal/test/sim"
)

const latency = 5 * time.Millisecond

// pair returns both ends of a connection from a to b.
func pair(t *testing.T) (n *sim.Network, hostB *sim.Host, a, b net.Conn) {
	t.Helper()
	n = sim.NewNetwork(1, sim.LinkConfig{Latency: latency})
	hostA, hostB := n.Host("a"), n.Host("b")
	l, err := hostB.Listen("b:1")
	if err != nil {
		t.Fatal(err)
	}
	accepted := make(chan net.Conn, 1)
	go func() {
		c, err := l.Accept()
		if err != nil {
			t.Error(err)
		}
		accepted <- c
	}()
	a, err = hostA.Dial(t.Context(), "b:1")
	if err != nil {
		t.Fatal(err)
	}
	return n, hostB, a, <-accepted
}

func read(t *testing.T, c net.Conn, n int) []byte {
	t.Helper()
	b := make([]byte, n)
	if _, err := io.ReadFull(c, b); err != nil {
		t.Fatalf("read: %v", err)
	}
	return b
}

func wantReadError(t *testing.T, what string, c net.Conn, want error) {
	t.Helper()
	if _, err := c.Read(make([]byte, 1)); !errors.Is(err, want) {
		t.Errorf("%s: got %v, want %v", what, err, want)
	}
}

func write(t *testing.T, c net.Conn, s string) {
	t.Helper()
	if _, err := c.Write([]byte(s)); err != nil {
		t.Fatalf("write: %v", err)
	}
}

func TestNetwork_DeliversInOrderWithLatency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, _, a, b := pair(t)
		began := time.Now()
		write(t, a, "hel")
		write(t, a, "lo")
		if got := read(t, b, 5); !bytes.Equal(got, []byte("hello")) {
			t.Errorf("read: got %q", got)
		}
		if took := time.Since(began); took != latency {
			t.Errorf("took: got %v, want %v", took, latency)
		}
		_ = a.Close()
		wantReadError(t, "read after the peer's close", b, io.EOF)
		if _, err := b.Write([]byte("x")); !errors.Is(err, syscall.EPIPE) {
			t.Errorf("write after the peer's close: got %v, want %v", err, syscall.EPIPE)
		}
	})
}

func TestNetwork_PartitionIsOneWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, _, a, b := pair(t)
		n.SetCut("a", "b", true)
		write(t, a, "late")
		write(t, b, "ok")
		read(t, a, 2)
		_ = b.SetReadDeadline(time.Now().Add(time.Second))
		wantReadError(t, "read over the cut", b, os.ErrDeadlineExceeded)
		_ = b.SetReadDeadline(time.Time{})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := n.Host("c").Dial(ctx, "b:1"); err != nil {
			t.Errorf("dial from a third host: %v", err)
		}
		n.Heal()
		if got := read(t, b, 4); string(got) != "late" {
			t.Errorf("read after the cut: got %q", got)
		}
	})
}

func TestNetwork_PartitionHoldsDataInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, _, a, b := pair(t)
		write(t, a, "x")
		n.SetCut("a", "b", true)
		_ = b.SetReadDeadline(time.Now().Add(time.Hour))
		wantReadError(t, "read", b, os.ErrDeadlineExceeded)
	})
}

func TestNetwork_KillResetsButPowerLossIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, host, a, b := pair(t)
		host.Kill(false)
		wantReadError(t, "read from a killed process", a, syscall.ECONNRESET)
		if _, err := b.Read(make([]byte, 1)); err == nil {
			t.Error("the killed process can still read")
		}
		if _, err := host.Listen("b:2"); err == nil {
			t.Error("the killed process can still listen")
		}
	})
	synctest.Test(t, func(t *testing.T) {
		n, host, a, _ := pair(t)
		host.Kill(true)
		write(t, a, "anybody?")
		_ = a.SetReadDeadline(time.Now().Add(time.Minute))
		wantReadError(t, "read from a lost machine", a, os.ErrDeadlineExceeded)
		if _, err := n.Host("a").Dial(t.Context(), "b:1"); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("dial a lost machine: got %v, want %v", err, os.ErrDeadlineExceeded)
		}
		n.Host("b")
		wantReadError(t, "read once the machine is back", a, syscall.ECONNRESET)
		if _, err := n.Host("a").Dial(t.Context(), "b:1"); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("dial without a listener: got %v, want %v", err, syscall.ECONNREFUSED)
		}
	})
}

func TestNetwork_ResolvesNameOnEachDial(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := sim.NewNetwork(1, sim.LinkConfig{Latency: latency})
		n.SetName("b.internal", "b:1")
		if _, err := n.Host("b").Listen("b:2"); err != nil {
			t.Fatal(err)
		}
		a := n.Host("a")
		if _, err := a.Dial(t.Context(), "b.internal"); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("dial of the old address: got %v, want %v", err, syscall.ECONNREFUSED)
		}
		n.SetName("b.internal", "b:2")
		if _, err := a.Dial(t.Context(), "b.internal"); err != nil {
			t.Errorf("dial of the new address: %v", err)
		}
	})
}

func TestNetwork_WriteBlocksOnFullWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, _, a, b := pair(t)
		n.SetCut("a", "b", true)
		_ = a.SetWriteDeadline(time.Now().Add(time.Second))
		var err error
		for range 100 {
			if _, err = a.Write(make([]byte, 64<<10)); err != nil {
				break
			}
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("write over a cut: got %v, want %v", err, os.ErrDeadlineExceeded)
		}
		n.Heal()
		read(t, b, 64<<10)
		_ = a.SetWriteDeadline(time.Time{})
		if _, err := a.Write(make([]byte, 64<<10)); err != nil {
			t.Errorf("write into the window again: %v", err)
		}
	})
}

func TestNetwork_SeveredConnectionLosesResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, _, a, b := pair(t)
		const late = 10 * time.Second
		n.SetPath("a", "b", sim.LinkConfig{Latency: latency, Severs: 100, Late: late})
		began := time.Now()
		write(t, a, "ask")
		if _, err := a.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) || time.Since(began) > time.Second {
			t.Errorf("read response: got %v after %v, want %v promptly", err, time.Since(began), syscall.ECONNRESET)
		}
		if _, err := a.Write([]byte("again")); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("write: got %v, want %v", err, syscall.ECONNRESET)
		}
		if got := read(t, b, 3); string(got) != "ask" {
			t.Errorf("arrived: got %q", got)
		}
		if took := time.Since(began); took < latency || took > latency+late {
			t.Errorf("arrived after %v, want %v to %v", took, latency, latency+late)
		}
		write(t, b, "answer")
		wantReadError(t, "read after the request", b, io.EOF)
		if n.Severed() != 1 {
			t.Errorf("severed: got %d, want 1", n.Severed())
		}
	})
}
