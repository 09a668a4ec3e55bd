package node

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler/internal/backup"
)

// Limits of the time allowed for the final off-site upload.
const (
	minFinalUpload = 5 * time.Second
	maxFinalUpload = time.Minute
)

func (n *Node) startOffsite(ctx context.Context) {
	if n.cfg.Offsite == nil {
		return
	}
	n.cfg.Offsite.Start(ctx, backup.NodeToBackUp{
		DataDir: n.cfg.Dir, Raft: n.Replica.Raft(), WriteSnapshot: n.Replica.WriteSnapshot, Clock: n.cfg.Clock, Logger: n.log,
		UnreadableFiles: n.Storage.UnreadableFiles,
	})
}

// closeOffsite uploads the last changes to the off-site backup. They are already on
// the local disk, so a failure is only logged.
func (n *Node) closeOffsite(ctx context.Context) error {
	if n.cfg.Offsite == nil {
		return nil
	}
	ctx, cancelGrace := withGrace(ctx, minFinalUpload)
	defer cancelGrace()
	ctx, cancel := context.WithTimeout(ctx, maxFinalUpload)
	defer cancel()
	n.cfg.Offsite.Close(ctx)
	return nil
}
