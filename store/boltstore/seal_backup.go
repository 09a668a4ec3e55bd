package boltstore

import (
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/threshold"
)

// maxSmallFiles limits the small files that frequent backups add to a history segment.
// Every search consults the index of each file.
var maxSmallFiles = threshold.New(16, 1)

// backupSealWait limits a backup's wait for other maintenance. That may be a repair, which
// can depend on the backup's end.
const backupSealWait = 5 * time.Second

// sealForBackup seals the recently finished runs ahead of an incremental backup. They are then
// backed up once, instead of first as rows and again in the backup that follows their sealing.
// The backup is complete either way, so errors are left for [Store.Maintain] to report.
func (s *Store) sealForBackup() {
	timeout := time.NewTimer(backupSealWait)
	defer timeout.Stop()
	select {
	case s.maintenance <- struct{}{}:
		defer s.maintenance.Unlock()
	case <-timeout.C:
		return
	case <-s.closed:
		return
	}

	for _, path := range s.dueBeforeBackup() {
		_ = s.sealInSteps(path, s.checkpointUntilClose)
	}
}

// dueBeforeBackup returns the history buckets for [Store.sealForBackup]. It returns no more than
// maintenance normally leaves unsealed, so that a backup does not wait for the conversion of
// an old history.
func (s *Store) dueBeforeBackup() (due []string) {
	_ = s.view(func(tx *bbolt.Tx) error {
		full, total := uint64(sealBytes.Get()), uint64(0)
		paths, _ := s.header.sealableBuckets()
		for _, path := range paths {
			size := s.header.sums[path].bytes
			if total < maxOpenFiles*full && (size >= full/earlySealDivisor || smallFilesAt(tx, path) < maxSmallFiles.Get()) {
				due, total = append(due, path), total+size
			}
		}
		return nil
	})
	return due
}

// smallFilesAt counts the files of the segment at path that are far from full.
func smallFilesAt(tx *bbolt.Tx, path string) (n int) {
	for f, err := range sealedFilesAt(tx, path) {
		if err != nil || f.size < uint64(sealBytes.Get()/earlySealDivisor/2) { // compressed
			n++
		}
	}
	return n
}
