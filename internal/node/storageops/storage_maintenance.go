package storageops

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/schedtable"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// StartMaintenance starts the purger and the data directory's background work with spawn.
func (s *Service) StartMaintenance(spawn func(func(context.Context))) {
	if s.cfg.Dir != "" {
		s.reportRestore()
	}
	spawn(s.purger.run)
	db, onDisk := s.replica.Storage().(*boltstore.Store)
	if !onDisk {
		return
	}
	spawn(func(ctx context.Context) {
		ctx = schedtable.WithMigrationProgress(ctx, func(done, total int) {
			s.log.Info("moving schedules to the current storage format", keyDone, done, keyTotal, total)
		})
		db.Maintain(ctx, func(err error) { s.log.Warn("storage maintenance failed; retrying later", keyError, err) })
	})

	repairer := &historyRepairer{db: db, replica: s.replica, peers: s.peers, keys: s.cfg.BackupKeys, offsite: s.cfg.Offsite, log: s.log, catchUp: &s.catchUp, unreadableCopies: &s.unreadableCopies}
	if s.cfg.Backups.Dir != "" {
		repairer.backups = s.Backups
	}
	spawn(repairer.run)
}

// CorruptHistory reports the history files that are missing or corrupt, and corruption
// that a start did not look for in the database.
func (s *Service) CorruptHistory() (problems []health.Problem) {
	db, onDisk := s.replica.Storage().(*boltstore.Store)
	if !onDisk {
		return nil
	}
	for _, f := range db.CorruptFiles() {
		if err, ok := s.unreadableCopies.Load(f.Name); ok {
			f.Reason += fmt.Sprintf(", and its backup is unreadable: %v", err)
		}
		problems = append(problems, health.HistoryCorrupt.New(f.Name, f.Name, f.Reason))
	}
	problems = health.Summarize(problems, health.MoreCorruptHistory)
	if err := db.Corruption(); err != nil {
		problems = append(problems, health.DatabaseCorrupt.New("", err.Error()))
	}
	return problems
}

// UnreadableFiles names the history files that are missing or known to be corrupt.
func (s *Service) UnreadableFiles() (names []string) {
	db, onDisk := s.replica.Storage().(*boltstore.Store)
	if !onDisk {
		return nil
	}
	s.filesChecked.Do(db.CheckFiles) // maintenance may not have looked yet
	for _, f := range db.CorruptFiles() {
		names = append(names, f.Name)
	}
	return names
}

// MissingHistory reports, as an error, a history file that a snapshot lacked and that
// another node may still have.
func (s *Service) MissingHistory() []health.Problem {
	db, onDisk := s.replica.Storage().(*boltstore.Store)
	if !onDisk || !s.catchUp.pending() {
		return nil
	}
	files := db.CorruptFiles()
	if len(files) == 0 {
		return nil
	}
	p := health.HistoryCorrupt.New("", files[0].Name, files[0].Reason)
	p.Severity = health.Error
	return []health.Problem{p}
}

// FindPayloads looks for intact copies of corrupt run payloads on the other nodes,
// and then in local backups. It fails if the backups are inaccessible.
func (s *Service) FindPayloads(ctx context.Context, runs []*store.Run, found func(data []byte) (done bool)) error {
	for _, m := range s.replica.Meta().Nodes {
		if m.ID != s.replica.ID() && s.peers.FetchRuns(ctx, m.ID, runs, found) {
			return nil
		}
	}

	if s.cfg.Backups.Dir == "" {
		return nil
	}
	return s.Backups.ScanPayloads(ctx, runs, func(data []byte) { found(data) })
}
