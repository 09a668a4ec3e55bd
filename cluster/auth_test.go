package cluster_test

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
)

// intruder returns a client on the simulated host "web" that claims to be node id.
func (c *simCluster) intruder(id string, cfg cluster.Config) cluster.Intruder {
	cfg.ID, cfg.Advertise, cfg.Peers, cfg.Network = id, "web:1", c.peers, c.net.Host("web")
	return cluster.NewIntruder(c.t.Context(), &cfg, "", "foreign incarnation")
}

// assertLockedOut checks that every node rejects each stream and request without
// revealing anything.
func (c *simCluster) assertLockedOut(intruder cluster.Intruder, as string) {
	c.t.Helper()
	ctx := deadline(c.t)
	trans := intruder.Transport()
	for _, p := range c.peers {
		for _, kind := range "RCSJPA" {
			if revealed, err := intruder.Dial(ctx, p.Address, byte(kind)); err == nil || revealed != "" {
				c.t.Errorf("stream %c as %q: error %v, revealed %q", kind, as, err, revealed)
			}
		}
		if err := intruder.RequestRemoval(ctx, p.Address, "c"); err == nil {
			c.t.Errorf("removal as %q succeeded", as)
		}
		req := &raft.AppendEntriesRequest{RPCHeader: header(as), Term: maxTerm}
		if err := trans.AppendEntries(raft.ServerID(p.ID), raft.ServerAddress(p.ID), req, new(raft.AppendEntriesResponse)); err == nil {
			c.t.Errorf("Raft access as %q succeeded", as)
		}
	}
	if err := trans.(raft.WithClose).Close(); err != nil {
		c.t.Error(err)
	}
}

func TestLongAuth_RejectsOtherCertificateFromSameCA(t *testing.T) {
	for name, shared := range map[string]string{"by host": "", "by ServerName": "cluster"} {
		t.Run(name, func(t *testing.T) {
			var ca *authority
			runSimulatedWith(t, func(c *simCluster, id string) cluster.Config {
				if ca == nil {
					ca = newAuthority(t)
				}
				if shared != "" {
					id = shared
				}
				conf := ca.configOf(id)
				conf.ServerName = shared
				return cluster.Config{Peers: c.peers, TLS: conf}
			}, func(t *testing.T, c *simCluster) {
				t.Helper()
				for _, as := range []string{"a", "b", "web"} {
					cert := ca.configOf("web")
					cert.ServerName = shared
					c.assertLockedOut(c.intruder(as, cluster.Config{TLS: cert}), as)
				}
				c.assertHealthy(3)
			}, "a", "b", "c")
		})
	}
}

func TestAuth_RejectsWrongSecret(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		for _, has := range []string{"", "something else that is long enough"} {
			c.assertLockedOut(c.intruder("a", cluster.Config{Secret: has}), "a")
		}
		c.assertHealthy(3)
	}, "a", "b", "c")
}

// The secret allows joining, but not acting as a member.
func TestAuth_RaftAndRemovalRequireMembership(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		lead, other := c.leader().Status().ID+":1", c.followers()[0]
		for _, as := range []string{"new", "b"} {
			intruder := c.intruder(as, cluster.Config{Secret: secret})
			if err := intruder.RequestRemoval(deadline(t), lead, other); err == nil {
				t.Errorf("removal as %q succeeded", as)
			}
			if _, err := intruder.Dial(deadline(t), "a:1", 'R'); err == nil {
				t.Errorf("Raft access as %q succeeded", as)
			}
		}
		c.assertHealthy(3)
	}, "a", "b", "c")
}

const preambleSize = 4 + 32

// unverifiedTLS encrypts conn without checking certificates.
func unverifiedTLS(t *testing.T, conn net.Conn, dials bool) *tls.Conn {
	t.Helper()
	conf := newAuthority(t).config()
	conf.InsecureSkipVerify = true
	if dials {
		return tls.Client(conn, conf)
	}
	return tls.Server(conn, conf)
}

func TestAuth_ProofCannotBeReplayedOrReflected(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		ln, err := c.net.Host("web").Listen("web:1")
		if err != nil {
			t.Fatal(err)
		}
		defer ln.Close()
		joiner := c.start("new", cluster.Config{Join: []string{"web:1"}})

		raw, err := ln.Accept()
		if err != nil {
			t.Fatal(err)
		}
		conn := unverifiedTLS(t, raw, false)
		reported := make([]byte, preambleSize)
		if _, err := io.ReadFull(conn, reported); err != nil {
			t.Fatal(err)
		}

		// Replay the proof to another node.
		other, err := c.net.Host("web").Dial(t.Context(), "a:1")
		if err != nil {
			t.Fatal(err)
		}
		replay := unverifiedTLS(t, other, true)
		if _, err := replay.Write(reported); err != nil {
			t.Fatal(err)
		}
		revealed, err := io.ReadAll(replay)
		if err != nil || string(revealed) != "ESC\x01"+strings.Repeat("\x00", 32) {
			t.Errorf("replay: got %q, %v, want the rejection preamble", revealed, err)
		}
		_ = replay.Close()

		// Reflect it to its sender.
		if _, err := conn.Write(reported); err != nil {
			t.Fatal(err)
		}
		if more, err := io.ReadAll(conn); len(more) > 0 {
			t.Errorf("reflection: node continued with %q, %v", more, err)
		}
		_ = conn.Close()
		time.Sleep(time.Second)
		if reason := joiner.Status().Waits; !strings.Contains(reason, "Secret") {
			t.Errorf("Waits = %q, want it to mention Secret", reason)
		}
	}, "a")
}

func TestAuth_IdleConnectionsDoNotBlockPeers(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		started := time.Now()
		var silent []net.Conn
		for range 100 {
			conn, err := c.net.Host("web").Dial(t.Context(), "a:1")
			if err != nil {
				t.Fatal(err)
			}
			silent = append(silent, conn)
		}
		synctest.Wait()

		if _, err := silent[0].Read(make([]byte, 1)); err == nil || time.Since(started) > 2*time.Second {
			t.Errorf("oldest connection ended after %v with %v, want immediate eviction", time.Since(started), err)
		}
		member := c.intruder("new", cluster.Config{Secret: secret})
		if _, err := member.Dial(t.Context(), "a:1", 'P'); err != nil || time.Since(started) > 2*time.Second {
			t.Errorf("legitimate dial took %v: %v", time.Since(started), err)
		}
		noError(t, silent[99].SetReadDeadline(time.Now().Add(time.Minute)))
		if _, err := silent[99].Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("newest connection did not time out: %v", err)
		}
		for _, conn := range silent {
			_ = conn.Close()
		}
	}, "a")
}

func TestLongAuth_JoinRequirements(t *testing.T) {
	for _, test := range []struct {
		name           string
		shared, secret string
		founders       []string // if d is included, it rejoins empty
		want           bool
	}{
		{"by ServerName", "cluster", "", []string{"a"}, true},
		{"by the secret", "", secret, []string{"a"}, true},
		{"as one of the peers", "", "", []string{"a", "b", "d"}, true},
		{"by a certificate alone", "", "", []string{"a"}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			var ca *authority
			conf := func(c *simCluster, id string) cluster.Config {
				if ca == nil {
					ca = newAuthority(t)
				}
				host := id
				if test.shared != "" {
					host = test.shared
				}
				cfg := cluster.Config{Peers: c.peers, TLS: ca.configOf(host), Secret: test.secret}
				cfg.TLS.ServerName = test.shared
				return cfg
			}
			runSimulatedWith(t, conf, func(t *testing.T, c *simCluster) {
				t.Helper()
				if c.nodes["d"] != nil {
					c.stop("d")
				}
				cfg := conf(c, "d")
				cfg.Peers, cfg.Join = nil, []string{"a:1"}
				joiner := c.start("d", cfg)
				ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
				defer cancel()
				if err := joiner.Ready(ctx); (err == nil) != test.want {
					t.Errorf("Ready = %v; Waits = %q", err, joiner.Status().Waits)
				}
				if !test.want && !strings.Contains(joiner.Status().Waits, "Peers") {
					t.Errorf("Waits = %q, want it to mention Peers", joiner.Status().Waits)
				}
			}, test.founders...)
		})
	}
}

// The partitioned node can learn of the new leader only from its peers.
func TestLongAuth_FollowsLeaderThatJoinedDuringPartition(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		absent := c.followers()[0]
		c.partition(absent, true)
		time.Sleep(time.Second)
		lead := c.leader()
		c.start("d", cluster.Config{Join: []string{lead.Status().ID + ":1"}})
		c.net.SetCut("d", absent, true)
		c.net.SetCut(absent, "d", true)
		c.ready("d")
		for range 10 {
			time.Sleep(time.Second) // allow time for the election
			if c.nodes["d"].Leading() {
				break
			}
			noError(t, lead.RawTransport().TimeoutNow("d", "d", &raft.TimeoutNowRequest{RPCHeader: header("d")}, new(raft.TimeoutNowResponse)))
		}
		if !c.nodes["d"].Leading() {
			t.Fatal("the new node was not elected")
		}
		openSessionOn(c.testCluster, "d")
		c.call(c.nodes["d"], enqueue(1, 10))

		c.net.Heal()
		c.awaitConvergence(1)
		if !c.nodes["d"].Leading() {
			t.Error("the new node lost leadership")
		}
	}, "a", "b", "c")
}
