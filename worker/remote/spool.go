package remote

import (
	"crypto/rand"
	"errors"
	"iter"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/inputlimit"
	"github.com/escapement-go/scheduler/store"
)

// A runResultSpool persists attempt results until a node acknowledges them.
// Each file holds one encoded Complete command.
//
// Resending is harmless, because a lease's report is applied at most once.
// So it needs no file locks and tolerates failed deletions.
type runResultSpool struct {
	dir     string // "" disables the spool
	log     *slog.Logger
	files   []spoolFile
	n       int    // number of reports in files
	session uint64 // session they were saved under
}

type spoolFile struct {
	name string
	end  int // number of unacknowledged reports up to its last one
}

const spoolPattern = "*.reports"

// save writes the attempt reports that are not yet on disk. reports must start with
// the reports passed to the previous call. Disk errors are only logged.
//
// Nodes accept a report only from the worker session that holds the lease. So when
// the session changes, save writes all reports again under the new one.
func (s *runResultSpool) save(session uint64, reports []store.Report) {
	if session != s.session {
		s.n, s.session = 0, session
	}
	if s.dir == "" || len(reports) <= s.n {
		return
	}
	data, err := encodeReports(session, reports[s.n:])
	file := ""
	if err == nil {
		file, err = s.write(data)
	}
	if err != nil {
		s.log.Warn("cannot save undelivered results to disk; keeping them in memory only", keyError, err)
		return
	}
	s.files, s.n = append(s.files, spoolFile{file, len(reports)}), len(reports)
}

func encodeReports(session uint64, reports []store.Report) ([]byte, error) {
	c := store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: session, Reports: reports}}
	if !c.Complete.HasTypedErrors() {
		return store.EncodeCommand(c)
	}

	// Typed errors do not raise the level. An older node must accept the reports without them.
	untyped := store.Command{Kind: store.KindComplete, Complete: &store.Complete{Reports: slices.Clone(reports)}}
	for i := range reports {
		untyped.Complete.Reports[i].Typed = nil
	}
	level, _ := untyped.RequiredLevel()
	return store.EncodeBatch(nil, &store.Batch{Level: level, Commands: []store.Command{c}})
}

func decodeReports(data []byte) (*store.Complete, error) {
	entry, err := inputlimit.DecodeBatch(data)
	if err != nil {
		return nil, err
	}
	if len(entry.Commands) != 1 || entry.Commands[0].Complete == nil {
		return nil, errors.New("data must contain exactly one batch of attempt results")
	}
	return entry.Commands[0].Complete, nil
}

// write atomically saves encoded attempt results to a new file.
func (s *runResultSpool) write(data []byte) (name string, err error) {
	if err := disk.MkdirAll(s.dir); err != nil {
		return "", err
	}
	name = filepath.Join(s.dir, rand.Text()+filepath.Ext(spoolPattern))
	return name, disk.Replace(name, data)
}

// acknowledge notes that a node has the first n unacknowledged reports, and deletes the
// files that hold no others.
func (s *runResultSpool) acknowledge(n int) {
	kept := s.files[:0]
	for _, file := range s.files {
		if file.end > n {
			kept = append(kept, spoolFile{file.name, file.end - n})
		} else {
			_ = os.Remove(file.name)
		}
	}
	s.files, s.n = kept, max(s.n-n, 0)
}

// recovered yields the batches of attempt results that earlier processes left on
// disk. Call [runResultSpool.acknowledge] to delete the batch last yielded.
func (s *runResultSpool) recovered() iter.Seq[*store.Complete] {
	return func(yield func(*store.Complete) bool) {
		if s.dir == "" {
			return
		}
		for _, file := range disk.Glob(s.dir, spoolPattern) {
			data, err := os.ReadFile(file)
			var reports *store.Complete
			if err == nil {
				reports, err = decodeReports(data)
			}
			if err != nil {
				s.log.Warn("cannot read results saved on disk; their runs will execute again", keyFile, file, keyError, err)
				_ = os.Remove(file)
				continue
			}

			s.files = []spoolFile{{file, len(reports.Reports)}}
			if !yield(reports) {
				return
			}
		}
	}
}
