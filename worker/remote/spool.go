package remote

import (
	"errors"
	"iter"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
)

// A spool keeps reports on disk until a node has taken them: the present batch, and what has ended since. Each file has the entry of the log that
// its reports are to become.
//
// To send a report twice does no harm: the log takes it from the holder of the run's present lease alone. So nothing is locked here, and
// a file that could not be removed is only sent again.
type spool struct {
	dir   string // "" keeps nothing
	log   *slog.Logger
	files []string
	n     int    // reports in them
	as    uint64 // the session under which they are there
}

const spooled = "*.reports"

// keep writes those reports that are not on disk yet. It is given the same ones each time, and behind them what has been added. A disk that fails
// costs nothing but the safety.
//
// The log takes a report from the session alone that has the run. So after a change of sessions all are written again: some may be of runs that the
// new one has got, and have been written under the old one.
func (s *spool) keep(session uint64, reports []store.Report) {
	if session != s.as {
		s.n, s.as = 0, session
	}
	if s.dir == "" || len(reports) <= s.n {
		return
	}
	data, err := encode(session, reports[s.n:])
	file := ""
	if err == nil {
		file, err = s.write(data)
	}
	if err != nil {
		s.log.Warn("results are kept in memory alone: the folder cannot be written", keyError, err)
		return
	}
	s.files, s.n = append(s.files, file), len(reports)
}

// encode returns the entry of the log that reports are to become, and decode what it reports.
func encode(session uint64, reports []store.Report) ([]byte, error) {
	return store.EncodeCommand(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: session, Reports: reports}})
}

func decode(data []byte) (*store.Complete, error) {
	entry, err := store.DecodeBatch(data)
	if err != nil {
		return nil, err
	}
	if len(entry.Commands) != 1 || entry.Commands[0].Complete == nil {
		return nil, errors.New("there are no reports")
	}
	return entry.Commands[0].Complete, nil
}

// write writes a file that is there as a whole or not at all.
func (s *spool) write(data []byte) (name string, err error) {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return "", err
	}
	f, err := os.CreateTemp(s.dir, "*.new")
	if err != nil {
		return "", err
	}

	_, err = f.Write(data)
	if err == nil {
		err = f.Sync()
	}
	if wrong := f.Close(); err == nil {
		err = wrong
	}
	name = f.Name() + filepath.Ext(spooled)
	if err == nil {
		err = os.Rename(f.Name(), name)
	}
	if err == nil {
		err = disk.SyncDir(s.dir)
	}
	if err != nil {
		_ = os.Remove(f.Name()) // the first error says more
	}
	return name, err
}

// forget removes the files, since a node has taken the batch. What has ended since is the next one, and is written again if it has to wait.
func (s *spool) forget() {
	for _, file := range s.files {
		_ = os.Remove(file)
	}
	s.files, s.n = nil, 0
}

// left yields what earlier processes have kept, file by file. Each is the present one until the next.
func (s *spool) left() iter.Seq[*store.Complete] {
	return func(yield func(*store.Complete) bool) {
		if s.dir == "" {
			return
		}
		files, _ := filepath.Glob(filepath.Join(s.dir, spooled)) // the pattern is right
		for _, file := range slices.Sorted(slices.Values(files)) {
			data, err := os.ReadFile(file)
			var reports *store.Complete
			if err == nil {
				reports, err = decode(data)
			}
			if err != nil {
				s.log.Warn("results of an earlier process cannot be read: their runs are executed again", keyFile, file, keyError, err)
				_ = os.Remove(file)
				continue
			}

			s.files = []string{file}
			if !yield(reports) {
				return
			}
		}
	}
}
