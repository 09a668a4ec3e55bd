package node

import (
	"context"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// startStorageMaintenance starts the data directory's background work.
func (n *Node) startStorageMaintenance() {
	db, onDisk := n.Replica.storage.(*boltstore.Store)
	if !onDisk {
		return
	}
	n.Go(func(ctx context.Context) {
		db.Maintain(ctx, func(err error) { n.log.Warn("storage maintenance failed; retrying later", keyError, err) })
	})
	n.Go((&historyRepairer{db: db, replica: n.Replica, peers: n.Peers, backupDir: n.cfg.Backups.Dir, keys: n.cfg.BackupKeys, offsite: n.cfg.Offsite, log: n.log}).run)
}

// corruptHistory reports the history files that are missing or corrupt, and corruption
// that a start did not look for in the database.
func (n *Node) corruptHistory() (problems []health.Problem) {
	db, onDisk := n.Replica.storage.(*boltstore.Store)
	if !onDisk {
		return nil
	}
	for _, f := range db.CorruptFiles() {
		problems = append(problems, health.HistoryCorrupt.New(f.Name, f.Name, f.Reason))
	}
	problems = health.Summarize(problems, health.MoreCorruptHistory)
	if err := db.Corruption(); err != nil {
		problems = append(problems, health.DatabaseCorrupt.New("", err.Error()))
	}
	return problems
}
