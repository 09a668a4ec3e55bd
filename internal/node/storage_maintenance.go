package node

import (
	"context"

	"github.com/escapement-go/scheduler/store/boltstore"
)

// maintainStorage does the data directory's background work until ctx is done.
func (n *Node) maintainStorage(ctx context.Context) {
	if db, onDisk := n.Replica.storage.(*boltstore.Store); onDisk {
		db.Maintain(ctx, func(err error) { n.log.Warn("storage maintenance failed; retrying later", keyError, err) })
	}
}
