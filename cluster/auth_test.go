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

// intruder is a process at the host "web" that has what cfg has, and says that it is
// node id.
func (c *world) intruder(id string, cfg cluster.Config) cluster.Intruder {
	cfg.ID, cfg.Advertise, cfg.Peers, cfg.Network = id, "web:1", c.peers, c.net.Host("web")
	return cluster.NewIntruder(c.t.Context(), &cfg, "", "memory of the web server")
}

// attack does what ended a cluster, with each of its nodes, and fails if it learns
// anything.
func (c *world) attack(who cluster.Intruder, as string) {
	c.t.Helper()
	ctx := deadline(c.t)
	trans := who.Transport()
	for _, p := range c.peers {
		for _, kind := range "RCSJPA" {
			if said, err := who.Dial(ctx, p.Address, byte(kind)); err == nil || said != "" {
				c.t.Errorf("connection of kind %c as %q: %v, it was told %q", kind, as, err, said)
			}
		}
		if err := who.Expel(ctx, p.Address, "c"); err == nil {
			c.t.Errorf("as %q it took a node out", as)
		}
		req := &raft.AppendEntriesRequest{RPCHeader: header(as), Term: impossible}
		if err := trans.AppendEntries(raft.ServerID(p.ID), raft.ServerAddress(p.ID), req, new(raft.AppendEntriesResponse)); err == nil {
			c.t.Errorf("as %q it spoke to raft", as)
		}
	}
	if err := trans.(raft.WithClose).Close(); err != nil {
		c.t.Error(err)
	}
}

func TestTrust_the_certificate_of_a_web_server_opens_nothing(t *testing.T) {
	for name, shared := range map[string]string{"by host": "", "by one name": "cluster"} {
		t.Run(name, func(t *testing.T) {
			var ca *authority
			inBubbleWith(t, func(c *world, id string) cluster.Config {
				if ca == nil {
					ca = newAuthority(t)
				}
				if shared != "" {
					id = shared
				}
				conf := ca.configOf(id)
				conf.ServerName = shared
				return cluster.Config{Peers: c.peers, TLS: conf}
			}, func(t *testing.T, c *world) {
				t.Helper()
				for _, as := range []string{"a", "b", "web"} {
					cert := ca.configOf("web")
					cert.ServerName = shared
					c.attack(c.intruder(as, cluster.Config{TLS: cert}), as)
				}
				c.unharmed(3)
			}, "a", "b", "c")
		})
	}
}

func TestTrust_a_process_without_the_secret_gets_nothing(t *testing.T) {
	inBubble(t, func(t *testing.T, c *world) {
		t.Helper()
		for _, has := range []string{"", "something else that is long enough"} {
			c.attack(c.intruder("a", cluster.Config{Secret: has}), "a")
		}
		c.unharmed(3)
	}, "a", "b", "c")
}

// A node that may join is not one yet.
func TestTrust_raft_and_removal_are_for_members(t *testing.T) {
	inBubble(t, func(t *testing.T, c *world) {
		t.Helper()
		lead, other := c.leader().Status().ID+":1", c.followers()[0]
		for _, as := range []string{"new", "b"} {
			who := c.intruder(as, cluster.Config{Secret: secret})
			if err := who.Expel(deadline(t), lead, other); err == nil {
				t.Errorf("as %q it took a node out", as)
			}
			if _, err := who.Dial(deadline(t), "a:1", 'R'); err == nil {
				t.Errorf("as %q it spoke to raft", as)
			}
		}
		c.unharmed(3)
	}, "a", "b", "c")
}

// openingSize is the size of what each end of a connection says first.
const openingSize = 4 + 32

// bare is one end of a connection of which TLS knows nothing but that it is encrypted.
func bare(t *testing.T, conn net.Conn, dials bool) *tls.Conn {
	t.Helper()
	conf := newAuthority(t).config()
	conf.InsecureSkipVerify = true
	if dials {
		return tls.Client(conn, conf)
	}
	return tls.Server(conn, conf)
}

// A hostile process listens where a node is expected. What it hears there is worth nothing,
// neither on a connection of its own nor said back.
func TestTrust_proofs_cannot_be_used_again(t *testing.T) {
	inBubble(t, func(t *testing.T, c *world) {
		t.Helper()
		ln, err := c.net.Host("web").Listen("web:1")
		if err != nil {
			t.Fatal(err)
		}
		defer ln.Close()
		joins := c.start("new", cluster.Config{Join: []string{"web:1"}})

		raw, err := ln.Accept()
		if err != nil {
			t.Fatal(err)
		}
		conn := bare(t, raw, false)
		heard := make([]byte, openingSize)
		if _, err := io.ReadFull(conn, heard); err != nil {
			t.Fatal(err)
		}

		// Replayed to a node.
		other, err := c.net.Host("web").Dial(t.Context(), "a:1")
		if err != nil {
			t.Fatal(err)
		}
		replay := bare(t, other, true)
		if _, err := replay.Write(heard); err != nil {
			t.Fatal(err)
		}
		said, err := io.ReadAll(replay)
		if err != nil || string(said) != "ESC\x01"+strings.Repeat("\x00", 32) {
			t.Errorf("replayed: the node says %q, %v, want a proof of nothing", said, err)
		}
		_ = replay.Close()

		// Reflected to the one that gave it.
		if _, err := conn.Write(heard); err != nil {
			t.Fatal(err)
		}
		if more, err := io.ReadAll(conn); len(more) > 0 {
			t.Errorf("reflected: the node goes on with %q, %v", more, err)
		}
		_ = conn.Close()
		time.Sleep(time.Second)
		if why := joins.Status().Waits; !strings.Contains(why, "Secret") {
			t.Errorf("the node waits as %q, want it to name the Secret", why)
		}
	}, "a")
}

// Who proves nothing has a connection for a few seconds, and keeps nobody else out.
func TestTrust_silent_strangers_keep_nobody_out(t *testing.T) {
	inBubble(t, func(t *testing.T, c *world) {
		t.Helper()
		began := time.Now()
		var silent []net.Conn
		for range 100 {
			conn, err := c.net.Host("web").Dial(t.Context(), "a:1")
			if err != nil {
				t.Fatal(err)
			}
			silent = append(silent, conn)
		}
		synctest.Wait()

		if _, err := silent[0].Read(make([]byte, 1)); err == nil || time.Since(began) > 2*time.Second {
			t.Errorf("the oldest of 100 ended after %v with %v, want it to make room at once", time.Since(began), err)
		}
		member := c.intruder("new", cluster.Config{Secret: secret})
		if _, err := member.Dial(t.Context(), "a:1", 'P'); err != nil || time.Since(began) > 2*time.Second {
			t.Errorf("a node is heard after %v: %v", time.Since(began), err)
		}
		if err := silent[99].SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
			t.Fatal(err)
		}
		if _, err := silent[99].Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the newest lasts for a minute: %v", err)
		}
		for _, conn := range silent {
			_ = conn.Close()
		}
	}, "a")
}

// What a node that joins must prove: the secret, the common name, or that it is at the
// host of one of the Peers.
func TestTrust_who_may_join(t *testing.T) {
	for _, test := range []struct {
		name           string
		shared, secret string
		founders       []string // with d among them it has lost its folder
		want           bool
	}{
		{"by one name", "cluster", "", []string{"a"}, true},
		{"by the secret", "", secret, []string{"a"}, true},
		{"as one of the peers", "", "", []string{"a", "b", "d"}, true},
		{"by a certificate alone", "", "", []string{"a"}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			var ca *authority
			conf := func(c *world, id string) cluster.Config {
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
			inBubbleWith(t, conf, func(t *testing.T, c *world) {
				t.Helper()
				if c.nodes["d"] != nil {
					c.stop("d")
				}
				cfg := conf(c, "d")
				cfg.Peers, cfg.Join = nil, []string{"a:1"}
				joins := c.start("d", cfg)
				ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
				defer cancel()
				if err := joins.Ready(ctx); (err == nil) != test.want {
					t.Errorf("ready: %v; it waits as %q", err, joins.Status().Waits)
				}
				if !test.want && !strings.Contains(joins.Status().Waits, "Peers") {
					t.Errorf("it waits as %q, want it to say what to do", joins.Status().Waits)
				}
			}, test.founders...)
		})
	}
}

// The node that was away has never heard of the one that leads now, and knows no reason
// to believe it but the word of the others.
func TestTrust_a_leader_that_joined_meanwhile_is_followed(t *testing.T) {
	inBubble(t, func(t *testing.T, c *world) {
		t.Helper()
		away := c.followers()[0]
		c.cut(away, true)
		time.Sleep(time.Second)
		lead := c.leader()
		c.start("d", cluster.Config{Join: []string{lead.Status().ID + ":1"}})
		c.net.SetCut("d", away, true)
		c.net.SetCut(away, "d", true)
		c.ready("d")
		for range 10 {
			time.Sleep(time.Second) // it may not vote yet
			if c.nodes["d"].Leading() {
				break
			}
			if err := lead.Wire().TimeoutNow("d", "d", &raft.TimeoutNowRequest{RPCHeader: header("d")}, new(raft.TimeoutNowResponse)); err != nil {
				t.Fatal(err)
			}
		}
		if !c.nodes["d"].Leading() {
			t.Fatal("the new node does not come to lead")
		}
		sessionOf(c.several, "d")
		c.call(c.nodes["d"], enqueue(1, 10))

		c.net.Heal()
		c.agree(1)
		if !c.nodes["d"].Leading() {
			t.Error("another one leads now")
		}
	}, "a", "b", "c")
}
