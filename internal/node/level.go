package node

import "context"

// AtLevel reports whether the given data format version is active on this node. It
// must not be called while holding the state's lock.
func (r *Replica) AtLevel(level uint16) bool { return r.raft.AtLevel(level) }

// RequireLevel returns a *store.LevelError naming the feature unless the given data
// format version is active in the cluster.
func (r *Replica) RequireLevel(ctx context.Context, level uint16, feature string) error {
	return callError(r.raft.RequireLevel(ctx, level, feature))
}
