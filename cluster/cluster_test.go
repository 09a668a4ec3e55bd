package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
)

// several is a cluster of nodes with their folders: in virtual time over a network of the test's, outside of a bubble on loopback ports.
type several struct {
	t     *testing.T
	net   *sim.Network // nil outside of a bubble
	ports int          // that the network has given
	peers []cluster.Peer
	dirs  map[string]string
	nodes map[string]*cluster.Node
}

func newSeveral(t *testing.T) *several {
	t.Helper()
	c := &several{t: t, dirs: make(map[string]string), nodes: make(map[string]*cluster.Node)}
	if clock.Virtual() {
		c.net = sim.NewNetwork(1, sim.Path{Latency: time.Millisecond})
		t.Cleanup(func() { time.Sleep(time.Minute) }) // raft's goroutines that nobody waits for
	}
	return c
}

// address returns one that is free.
func (c *several) address(id string) string {
	if c.net == nil {
		return harness.FreeAddress()
	}
	c.ports++
	return fmt.Sprintf("%s:%d", id, c.ports)
}

// config returns cfg with the network, and with the timeouts of tests. On real ports it leaves the usual ones: under the race detector and on
// one core, a handshake may take seconds.
func (c *several) config(id string, cfg cluster.Config) *cluster.Config {
	if c.net == nil {
		return trusting(cfg)
	}
	cfg.Network = c.net.Host(id)
	return quick(cfg)
}

// founded starts nodes that found a cluster together.
func founded(t *testing.T, ids ...string) *several {
	t.Helper()
	c := newSeveral(t)
	for _, id := range ids {
		c.peers = append(c.peers, cluster.Peer{ID: id, Address: c.address(id)})
	}
	for _, p := range c.peers {
		c.start(p.ID, cluster.Config{Bind: p.Address, Peers: c.peers})
	}
	c.ready(ids...)
	return c
}

// start starts a node on its folder.
func (c *several) start(id string, cfg cluster.Config) *cluster.Node {
	c.t.Helper()
	if c.dirs[id] == "" {
		c.dirs[id] = c.t.TempDir()
	}
	n := start(c.t, cluster.Setup{ID: id, Dir: c.dirs[id], Cluster: c.config(id, cfg)})
	c.nodes[id] = n
	return n
}

func (c *several) ready(ids ...string) {
	c.t.Helper()
	for _, id := range ids {
		if err := c.nodes[id].Ready(deadline(c.t)); err != nil {
			c.t.Fatalf("node %s does not get ready: %v; %+v", id, err, c.nodes[id].Status())
		}
	}
}

// leader waits for the node that leads.
func (c *several) leader() *cluster.Node {
	c.t.Helper()
	ctx := deadline(c.t)
	for {
		for _, n := range c.nodes {
			if n.Leading() {
				return n
			}
		}
		select {
		case <-tick():
		case <-ctx.Done():
			c.t.Fatal("nobody leads")
		}
	}
}

// stop shuts a node down.
func (c *several) stop(id string) {
	c.t.Helper()
	shutdown(c.t, c.nodes[id])
	delete(c.nodes, id)
}

// call commits a command through a node until it works.
func (c *several) call(n *cluster.Node, cmd store.Command) {
	c.t.Helper()
	res, err := n.Call(deadline(c.t), cmd)
	if err != nil || res.Code != store.OK {
		c.t.Fatalf("call: %+v, %v", res, err)
	}
}

// agree waits until all nodes have the same state, with so many live runs.
func (c *several) agree(runs int) {
	c.t.Helper()
	ctx := deadline(c.t)
	for {
		sums := make(map[uint64]bool)
		all := true
		for _, n := range c.nodes {
			sums[digest(n)] = true
			all = all && live(n) == runs
		}
		if all && len(sums) == 1 {
			return
		}
		select {
		case <-tick():
		case <-ctx.Done():
			for id, n := range c.nodes {
				c.t.Errorf("node %s: %d runs, digest %x, %+v", id, live(n), digest(n), n.Status())
			}
			c.t.Fatalf("the nodes do not agree on %d runs", runs)
		}
	}
}

func sessionOf(c *several, id string) {
	c.t.Helper()
	if _, err := c.nodes[id].OpenSession(deadline(c.t), store.OpenSession{Node: id, Tasks: []string{"test"}}); err != nil {
		c.t.Fatalf("open session of %s: %v", id, err)
	}
}

func TestSeveral_any_node_takes_calls_and_all_agree(t *testing.T) {
	t.Parallel()
	c := founded(t, "a", "b", "c")
	for i, id := range []string{"a", "b", "c"} {
		sessionOf(c, id)
		for j := range 50 {
			c.call(c.nodes[id], enqueue(100*i+j, 10))
			if err := c.nodes[id].Promised(deadline(t)); err != nil {
				t.Fatal(err)
			}
			if got := live(c.nodes[id]); got != 50*i+j+1 {
				t.Fatalf("node %s shows %d runs after its call of run %d", id, got, 50*i+j+1)
			}
		}
	}
	c.agree(150)
	for id, n := range c.nodes {
		if err := n.Confirmed(deadline(t)); err != nil {
			t.Errorf("node %s: %v", id, err)
		}
	}
}

func TestSeveral_loses_no_call_when_the_leader_goes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := founded(t, "a", "b", "c")
		for _, p := range c.peers {
			sessionOf(c, p.ID)
		}
		n := 0
		for range 3 {
			lead := c.leader().Status().ID
			for id := range c.nodes {
				c.call(c.nodes[id], enqueue(n, 10))
				n++
			}
			c.stop(lead)
			for id := range c.nodes {
				c.call(c.nodes[id], enqueue(n, 10))
				n++
			}
			for i, p := range c.peers {
				if p.ID == lead { // it comes back under another address
					c.peers[i].Address = c.address(lead)
					c.start(lead, cluster.Config{Bind: c.peers[i].Address, Peers: c.peers})
				}
			}
			c.ready(lead)
			sessionOf(c, lead)
		}
		c.agree(n)
	})
}

func TestSeveral_all_come_back_under_new_addresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := founded(t, "a", "b", "c")
		sessionOf(c, "a")
		c.call(c.nodes["a"], enqueue(1, 10))
		for _, p := range c.peers {
			c.stop(p.ID)
		}
		for i := range c.peers {
			c.peers[i].Address = c.address(c.peers[i].ID)
		}
		for _, p := range c.peers {
			c.start(p.ID, cluster.Config{Bind: p.Address, Peers: c.peers})
		}
		c.ready("a", "b", "c")
		sessionOf(c, "b")
		c.call(c.nodes["b"], enqueue(2, 10))
		c.agree(2)
	})
}

func TestSeveral_grows_from_a_lone_node_and_shrinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newSeveral(t)
		c.dirs["a"] = t.TempDir()
		lone := open(t, cluster.Setup{ID: "a", Dir: c.dirs["a"]})
		c.nodes["a"] = lone
		sessionOf(c, "a")
		for i := range 20 {
			c.call(lone, enqueue(i, 10))
		}
		shutdown(t, lone)

		first := c.address("a")
		c.start("a", cluster.Config{Bind: first})
		c.ready("a")
		for _, id := range []string{"b", "c", "d", "e"} {
			c.start(id, cluster.Config{Bind: c.address(id), Join: []string{first}})
			c.ready(id)
		}
		sessionOf(c, "e")
		c.call(c.nodes["e"], enqueue(100, 10))
		c.agree(21)
		c.voters(5)

		for _, id := range []string{"a", "b"} {
			if err := c.nodes["e"].Remove(deadline(t), id); err != nil {
				t.Fatalf("remove %s: %v", id, err)
			}
			c.stop(id)
		}
		c.voters(3)
		c.call(c.nodes["e"], enqueue(101, 10))
		c.agree(22)
		if err := c.nodes["e"].Remove(deadline(t), "zz"); !errors.Is(err, cluster.ErrNotMember) {
			t.Errorf("remove a stranger: %v", err)
		}
	})
}

// voters waits until the leader knows so many voters.
func (c *several) voters(want int) {
	c.t.Helper()
	ctx := deadline(c.t)
	for {
		got := 0
		list := c.leader().Members()
		for _, m := range list {
			if m.Voter {
				got++
			}
		}
		if got == want && len(list) == want {
			return
		}
		select {
		case <-tick():
		case <-ctx.Done():
			c.t.Fatalf("want %d voters, have %+v", want, list)
		}
	}
}

func TestSeveral_a_node_without_its_folder_is_taken_in_anew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := founded(t, "a", "b", "c")
		sessionOf(c, "a")
		c.call(c.nodes["a"], enqueue(1, 10))
		for _, p := range c.peers { // each once, so that the one that founded is among them
			c.stop(p.ID)
			c.dirs[p.ID] = t.TempDir()
			c.start(p.ID, cluster.Config{Bind: p.Address, Peers: c.peers})
			c.ready(p.ID)
			c.voters(3)
			c.agree(1)
		}
	})
}

func TestSeveral_a_second_process_with_the_same_ID_is_refused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := founded(t, "a", "b", "c")
		n := start(t, cluster.Setup{ID: "b", Dir: t.TempDir(), Cluster: c.config("b", cluster.Config{Bind: c.address("b"), Peers: c.peers})})
		if err := n.Ready(deadline(t)); !errors.Is(err, cluster.ErrDuplicateID) {
			t.Errorf("the second process gets %v, want %v", err, cluster.ErrDuplicateID)
		}
		c.voters(3)
	})
}

func TestSeveral_a_node_of_another_cluster_is_refused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := founded(t, "a")
		other := founded(t, "b")
		c.leader()
		sessionOf(c, "a")
		sessionOf(other, "b")
		waitCluster(t, c.nodes["a"])
		waitCluster(t, other.nodes["b"])
		other.stop("b")
		n := start(t, cluster.Setup{ID: "b", Dir: other.dirs["b"], Cluster: c.config("b", cluster.Config{
			Bind: c.address("b"), Peers: []cluster.Peer{{ID: "b", Address: "b:1000"}, c.peers[0]},
		})})
		if err := n.Ready(deadline(t)); err != nil {
			t.Fatal(err)
		}
		if got := len(n.Members()); got != 1 {
			t.Errorf("it has %d members, want itself alone", got)
		}
	})
}

func waitCluster(t *testing.T, n *cluster.Node) {
	t.Helper()
	ctx := deadline(t)
	for {
		id := ""
		n.View(func(st *store.State) { m := st.Meta(); id = m.Cluster })
		if id != "" {
			return
		}
		select {
		case <-tick():
		case <-ctx.Done():
			t.Fatal("the cluster has no ID")
		}
	}
}

// leftBehind is a cluster whose others have gone on without one node, away, for longer than they keep their logs. A node
// without a folder gets one when it is started; replaced is called when a copy takes the place of a node's state.
func leftBehind(t *testing.T, replaced func(id string)) (c *several, away cluster.Peer, begin func(p cluster.Peer)) {
	t.Helper()
	c = newSeveral(t)
	logs := make(map[string]cluster.LogStore) // in memory: a thousand entries take a thousand writes
	begin = func(p cluster.Peer) {
		if c.dirs[p.ID] == "" {
			c.dirs[p.ID], logs[p.ID] = t.TempDir(), cluster.NewMemLog()
		}
		log := logs[p.ID]
		c.nodes[p.ID] = start(t, cluster.Setup{
			ID: p.ID, Dir: c.dirs[p.ID], TrailingBytes: 64 << 10, Cluster: c.config(p.ID, cluster.Config{Bind: p.Address, Peers: c.peers}),
			OpenLog: func(string) (cluster.LogStore, error) { return log, nil }, OnReplace: func() { replaced(p.ID) },
		})
	}
	for _, id := range []string{"a", "b", "c"} {
		c.peers = append(c.peers, cluster.Peer{ID: id, Address: c.address(id)})
	}
	for _, p := range c.peers {
		begin(p)
	}
	c.ready("a", "b", "c")
	lead := c.leader()
	sessionOf(c, lead.Status().ID)

	away = c.peers[0]
	if lead.Status().ID == away.ID {
		away = c.peers[1]
	}
	c.stop(away.ID)
	for i := range leftBehindBy {
		c.call(lead, enqueue(i, 100))
	}

	// Whoever leads from now on has to send a copy.
	end, err := logs[away.ID].LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	for id, n := range c.nodes {
		if err := n.Flush(deadline(t)); err != nil {
			t.Fatal(err)
		}
		for first := uint64(0); first <= end; <-tick() {
			if first, err = logs[id].FirstIndex(); err != nil {
				t.Fatal(err)
			}
		}
	}
	return c, away, begin
}

// leftBehindBy is more entries than a log keeps at least.
const leftBehindBy = 1200

func TestSeveral_a_node_far_behind_gets_a_copy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, away, begin := leftBehind(t, func(string) {})
		delete(c.dirs, away.ID)
		begin(away)
		c.ready(away.ID)
		c.agree(leftBehindBy)
		c.voters(3)
	})
}

func TestSeveral_a_copy_is_installed_under_load(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		replaced := make(chan string, 16) // more than there can be
		c, away, begin := leftBehind(t, func(id string) { replaced <- id })
		lead := c.leader()
		stop := make(chan struct{})
		runs := leftBehindBy
		var load sync.WaitGroup
		load.Go(func() {
			for ; ; runs++ {
				select {
				case <-stop:
					return
				default:
					c.call(lead, enqueue(runs, 100))
				}
			}
		})
		begin(away) // with its folder, which is behind the others' logs
		select {
		case id := <-replaced:
			if id != away.ID {
				t.Errorf("the state of %s was replaced, the state of %s is behind", id, away.ID)
			}
		case <-deadline(t).Done():
			t.Error("no copy was installed")
		}
		c.ready(away.ID)
		close(stop)
		load.Wait()
		c.agree(runs)
	})
}

func TestConfig_refuses_what_cannot_work(t *testing.T) {
	for name, cfg := range map[string]cluster.Config{
		"no address":     {},
		"no host":        {Bind: ":7000"},
		"not its peer":   {Bind: "127.0.0.1:0", Peers: []cluster.Peer{{ID: "x", Address: "x:1"}}},
		"twice":          {Bind: "127.0.0.1:0", Peers: []cluster.Peer{{ID: "one", Address: "x:1"}, {ID: "one", Address: "x:2"}}},
		"slow election":  {Bind: "127.0.0.1:0", Heartbeat: time.Second},
		"long lease":     {Bind: "127.0.0.1:0", Lease: 600 * time.Millisecond},
		"negative":       {Bind: "127.0.0.1:0", Heartbeat: -time.Second, Election: -time.Second, Lease: -time.Second},
		"found and join": {Bind: "127.0.0.1:0", Peers: []cluster.Peer{{ID: "one", Address: "x:1"}}, Join: []string{"x:2"}},
	} {
		n, err := cluster.Open(t.Context(), cluster.Setup{ID: "one", Storage: storage(t, ""), Cluster: trusting(cfg)})
		if err == nil {
			t.Errorf("%s: accepted", name)
			shutdown(t, n)
		}
	}
}

func TestConfig_takes_what_works(t *testing.T) {
	for name, cfg := range map[string]cluster.Config{
		"open port":  {Bind: "0.0.0.0:7000", Advertise: "host:7000"},
		"all timers": {Bind: "127.0.0.1:0", Heartbeat: time.Second, Election: time.Second, Lease: time.Second},
	} {
		if err := trusting(cfg).Validate("one"); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestReady_of_a_follower_waits_for_its_state(t *testing.T) {
	t.Parallel()
	c := founded(t, "a", "b", "c")
	lead := c.leader()
	sessionOf(c, lead.Status().ID)
	behind := "a"
	if lead.Status().ID == behind {
		behind = "b"
	}
	c.stop(behind)
	for i := range 50 {
		c.call(lead, enqueue(i, 10))
	}
	last := c.leader().Status().Applied
	reached, release := make(chan struct{}), make(chan struct{})
	cfg := cluster.Config{Peers: c.peers}
	for _, p := range c.peers {
		if p.ID == behind {
			cfg.Bind = p.Address
		}
	}
	n := start(t, cluster.Setup{
		ID: behind, Dir: c.dirs[behind], Cluster: &cfg,
		OnApply: func(_ *store.State, index uint64, _ *store.Batch, _ []store.Result, _ []store.Event) {
			if index == last {
				close(reached)
				<-release
			}
		},
	})
	select {
	case <-reached:
	case <-deadline(t).Done():
		t.Fatal("the last entry does not come")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if err := n.Ready(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("ready while an entry is being applied: got %v, want %v", err, context.DeadlineExceeded)
	}
	close(release)
	if err := n.Ready(deadline(t)); err != nil {
		t.Error(err)
	}
}
