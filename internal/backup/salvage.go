package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/store"
)

// ScanPayloads searches the local log archive and the unarchived Raft log entries
// for the payloads of runs; see [archive.Archive.ScanPayloads]. Unlike
// [Service.OpenArchive], it does not update the archive first, which could block on
// a database flush.
//
// It returns an error if a retry may find more, as after an I/O error. Archive
// corruption is permanent, so it is only logged.
func (s *Service) ScanPayloads(ctx context.Context, runs []*store.Run, found func(data []byte)) error {
	// Entries move from the log to the archive, so this order misses none.
	return errors.Join(s.scanUnarchived(found), s.scanArchive(ctx, runs, found))
}

func (s *Service) scanUnarchived(found func(data []byte)) error {
	log := s.replica.Log()
	for after, last := s.archiver.safeIndex.Load(), log.Status().Applied; after < last; {
		entries, err := log.Entries(after, readBatchBytes)
		for _, e := range entries {
			found(e.Data)
			after = e.Index
		}
		if errors.Is(err, cluster.ErrTruncated) || errors.Is(err, cluster.ErrDamaged) { // permanent
			return nil
		}
		if err != nil || len(entries) == 0 {
			return err
		}
	}
	return nil
}

func (s *Service) scanArchive(ctx context.Context, runs []*store.Run, found func(data []byte)) error {
	a, err := archive.Open(s.Dir(), s.keys)
	if err != nil {
		return err
	}
	if known := s.archiver.files.Load(); known != nil && len(known.Segments) > 0 && len(a.Segments)+len(a.BadSegments) == 0 {
		return fmt.Errorf("the log archive is missing from %s; check that its volume is mounted", a.Dir)
	}

	err = a.ScanPayloads(ctx, runs, found)
	for _, bad := range a.BadSegments {
		if len(a.Segments) == 0 || bad.Index >= a.Segments[len(a.Segments)-1].Index { // older ones are not searched
			err = errors.Join(err, bad.Err)
		}
	}
	if _, isIO := errors.AsType[*fs.PathError](err); err == nil || isIO || ctx.Err() != nil {
		return err
	}
	s.log.Error("failed to search the backups for intact copies of corrupt run inputs", keyError, err)
	return nil
}
