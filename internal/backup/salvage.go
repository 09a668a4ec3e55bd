package backup

import (
	"context"

	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/store"
)

// ScanPayloads searches the local log archive for the payloads of runs; see
// [archive.Archive.ScanPayloads]. Unlike [Service.OpenArchive], it does not bring
// the archive up to date first, because that could block on a database flush.
func (s *Service) ScanPayloads(ctx context.Context, runs []*store.Run, found func(data []byte)) error {
	a, err := archive.Open(clusterDir(s.replica, s.policy.Dir))
	if err != nil {
		return err
	}
	return a.ScanPayloads(ctx, runs, found)
}
