package node

import (
	"cmp"
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

// eviction returns the settings for dropping run payloads from memory and reloading
// them from source. It returns nil for an in-memory node, which would gain nothing.
func (c *Config) eviction(source store.RunSource) *store.Eviction {
	if c.Dir == "" && c.Storage == nil {
		return nil
	}
	return &store.Eviction{CacheBytes: cmp.Or(c.RunCache, store.DefaultCacheBytes), Source: source}
}

// load returns run with its input and checkpoint, read from disk if needed. The
// result may be a newer version of the run. Errors: [store.ErrNotFound], [ErrCorrupt].
func (r *RunService) load(run *store.Run) (*store.Run, error) {
	run, err := loadRun(r.replica.raft.LoadPayloads, run)
	if err == nil && run == nil {
		err = store.ErrNotFound
	}
	return run, callError(StorageError(err))
}

// A payloadLoader replaces runs with copies that include their on-disk payloads.
type payloadLoader func([]*store.Run) error

func loadRun(load payloadLoader, r *store.Run) (*store.Run, error) {
	if !r.Evicted() {
		return r, nil
	}
	runs := []*store.Run{r}
	if err := load(runs); err != nil {
		return nil, err
	}
	return runs[0], nil
}

// matchRun returns r if it matches q, and otherwise nil. If r's payloads were
// evicted from memory, it loads them only when q searches for text, or when the
// caller requests them by setting withPayloads.
func matchRun(load payloadLoader, r *store.Run, q *store.Query, withPayloads bool) (_ *store.Run, err error) {
	if r.Evicted() && (withPayloads || q.Text != "") {
		withoutText := *q
		if withoutText.Text = ""; !withoutText.Matches(r) {
			return nil, nil
		}
		r, err = loadRun(load, r)
	}
	if r == nil || !q.Matches(r) {
		return nil, err
	}
	return r, nil
}

// ErrPayloadLost means that a run cannot be executed because its stored input or
// checkpoint is lost. It wraps [ErrCorrupt]; see [store.Run.PayloadLost].
var ErrPayloadLost = fmt.Errorf("%w: %s", ErrCorrupt, store.PayloadLostReason)

// findPayloads looks for intact copies of corrupt run payloads on the other nodes,
// and then in local backups. It fails if the backups are inaccessible.
func (n *Node) findPayloads(ctx context.Context, runs []*store.Run, found func(data []byte) (done bool)) error {
	for _, m := range n.Replica.meta().Nodes {
		if m.ID != n.Replica.id && n.Peers.fetchRuns(ctx, m.ID, runs, found) {
			return nil
		}
	}

	if n.cfg.Backups.Dir == "" {
		return nil
	}
	return n.backups.ScanPayloads(ctx, runs, func(data []byte) { found(data) })
}

// fetchRuns requests each run from another node and passes its encoded record to
// the callback. It returns true as soon as the callback does. It gives up at the
// first error, so that an unreachable node costs only one timeout.
func (p *PeerClient) fetchRuns(ctx context.Context, node string, runs []*store.Run, found func(data []byte) (done bool)) bool {
	for _, r := range runs {
		ctx, cancel := context.WithTimeout(ctx, peerTimeout)
		response, err := p.request(ctx, node, peerRequest{Run: &r.ID})
		cancel()
		if err != nil {
			return false
		}
		if found(response.Run) {
			return true
		}
	}
	return false
}

// encodedRun encodes a run with its payloads, for a peer whose own copy is corrupt.
// It returns nil if the local copy is missing or unreadable. It does not try to
// repair that copy, because two nodes could then wait for each other.
func (p *peerServer) encodedRun(id store.RunID) (row []byte) {
	var run *store.Run
	if p.replica.View(func(st *store.State) { run = st.Run(id) }); run == nil || run.Evicted() {
		stored, err := p.replica.storage.StoredRuns([]store.RunID{id})
		if err != nil || stored[0] == nil {
			return nil
		}
		run = stored[0]
	}
	row, _ = run.MarshalMsg(nil) // encoding cannot fail
	return row
}
