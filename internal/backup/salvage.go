package backup

import (
	"context"

	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/store"
)

// ScanPayloads calls [archive.Archive.ScanPayloads] on the local archive. Unlike
// [Service.OpenArchive], it does not wait for the archiver, which may need a flush.
func (s *Service) ScanPayloads(ctx context.Context, runs []*store.Run, found func(data []byte)) error {
	a, err := archive.Open(clusterDir(s.replica, s.policy.Dir))
	if err != nil {
		return err
	}
	return a.ScanPayloads(ctx, runs, found)
}
