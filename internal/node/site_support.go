package node

import (
	"context"
	"sync"

	"github.com/escapement-go/scheduler/internal/format"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/store"
)

// Site returns [Config].Site.
func (n *Node) Site() string { return n.cfg.Site }

// Stopping returns a channel that is closed when a started node begins to shut down.
func (n *Node) Stopping() <-chan struct{} { return n.connector.serving.Done() }

// Overloaded reports whether backpressure rejects all new runs that are due now, but critical ones.
func (n *Node) Overloaded() bool {
	sample := n.backpressure.sample()
	if sample == nil {
		return false
	}
	n.backpressure.scheduleSample()
	now, _ := n.Replica.Now()
	r := sample.at(now)
	return r != nil && r.level == red
}

// WhileLeading calls lead for each term in which this node is the leader, until ctx is
// done. lead must block until its context is done, which happens when the term ends.
func (n *Node) WhileLeading(ctx context.Context, lead func(ctx context.Context)) {
	c := n.connector
	for ctx.Err() == nil {
		changed := c.termChanged.Next()
		c.mu.Lock()
		term := c.termCtx
		c.mu.Unlock()

		if term != nil {
			leading, cancel := context.WithCancel(ctx)
			stop := context.AfterFunc(term, cancel) //nolint:contextcheck // merges two contexts
			lead(leading)
			stop()
			cancel()
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// Connected reports whether a remote worker's session is attached to the leader.
func (p *PeerClient) Connected(ctx context.Context, session uint64) (bool, error) {
	if p.replica.Raft().Leading() {
		return p.sessions.Connected(session), nil
	}
	res, err := p.request(ctx, "", peerRequest{Connected: session})
	return res.Connected, nodeerr.CallError(err)
}

// RemoveSite removes a site from this hub; see [store.Command].SiteOffline.
func (n *Node) RemoveSite(ctx context.Context, name string) error {
	if err := n.Replica.AwaitAllWrites(ctx); err != nil { // waits for a leader
		return err
	}
	var ses store.Session
	n.Replica.View(func(st *store.State) { ses, _ = st.Site(name) })

	c := store.Command{Kind: store.KindRemoveSite, RemoveSite: name}
	if ses.ID != 0 && format.SiteRestores.Open(n.Replica) {
		connected, err := n.Peers.Connected(ctx, ses.ID)
		if err != nil {
			return err
		}
		c.SiteOffline = !connected
	}
	return n.Replica.Call(ctx, c)
}

// LocateLogs returns, for those of the runs that have logs, the reachable nodes that store
// them. It makes one request per node.
func (n *Node) LocateLogs(ctx context.Context, runs []store.RunID) map[store.RunID][]string {
	var mu sync.Mutex
	nodes := make(map[store.RunID][]string)
	add := func(node string, logged []store.RunID) {
		mu.Lock()
		defer mu.Unlock()
		for _, id := range logged {
			nodes[id] = append(nodes[id], node)
		}
	}

	var requests sync.WaitGroup
	for _, node := range n.Replica.OtherNodes() {
		requests.Go(func() {
			if res, err := n.Peers.requestBriefly(ctx, node, peerRequest{Logged: runs}); err == nil {
				add(node, res.Logged)
			}
		})
	}
	add(n.Replica.ID(), n.logs.logged(ctx, runs))
	requests.Wait()
	return nodes
}

// logged returns those of the runs that have readable lines on this node.
func (l *runLogService) logged(ctx context.Context, runs []store.RunID) (found []store.RunID) {
	_ = l.sender.Flush(ctx) // write errors are logged
	for _, id := range runs {
		page, err := l.store.Read(runlog.Query{Run: id, Last: 1})
		if err == nil && len(page.Chunks) > 0 {
			found = append(found, id)
		}
	}
	return found
}
