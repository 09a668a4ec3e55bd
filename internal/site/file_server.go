package site

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/settle"
	"github.com/escapement-go/scheduler/internal/textparse"
)

// A File is a hub's response to a request for a schedule file. Zero means no file.
type File struct {
	Name    string
	Version string // a digest of the contents
	Data    []byte // omitted if the site has this version
	Error   string // why the file cannot be served
}

// A fileServer reads the schedule files of sites. It is safe for concurrent use.
type fileServer struct {
	dir   string
	files sync.Map // *servedFile by name, since all sites may poll one file
}

// fetch returns the file of a site that has the given version. A new version may take a second.
func (s *fileServer) fetch(ctx context.Context, site, version string) (File, error) {
	if s.dir == "" {
		return File{}, nil
	}
	name := selectFile(s.dir, site)
	if name == "" {
		_, err := os.Stat(s.dir)
		return File{}, err
	}
	source := name
	if name == site+useDefault {
		source = cmp.Or(firstFile(s.dir, defaultFiles), defaultFiles[0])
	}
	entry, _ := s.files.LoadOrStore(source, newServedFile(filepath.Join(s.dir, source)))
	served := entry.(*servedFile)

	f, settled, err := served.read(version)
	if !settled && clock.Sleep(ctx, settle.PollInterval) {
		f, settled, err = served.read(version)
	}
	if !settled {
		return File{}, fmt.Errorf("%s %w: it is still changing", served.path, settle.ErrIncomplete)
	}
	f.Name = name
	return f, err
}

// A servedFile is a file that sites have requested.
type servedFile struct {
	path   string
	reader settle.Reader

	mu      sync.Mutex
	version string // last served
	readAt  time.Time
}

func newServedFile(path string) *servedFile {
	s := &servedFile{path: path, reader: settle.Reader{ReadFile: schedfile.ReadFile}}
	s.reader.EndStartup() // sites may be running, so an open file waits until it is closed
	return s
}

// read returns the response to a site that has the given version, if the file has settled.
func (s *servedFile) read(version string) (f File, settled bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f = File{Version: version}
	if version == s.version && time.Since(s.readAt) < settle.PollInterval {
		return f, true, nil
	}

	reading := s.reader.Read(s.path)
	data, err := reading.File(s.path)
	if err != nil {
		return File{}, reading.Settled, err
	}
	f.Version = fmt.Sprintf("%.8x", sha256.Sum256(data))
	if f.Version != version {
		// A hub reads a file only on request and keeps no copy across restarts, so it cannot
		// tell a cut from an edit as a watcher can.
		text, _ := textparse.UTF8(data) // the site reports an invalid encoding
		if settle.EndsMidLine(text) {
			return File{}, reading.Settled, fmt.Errorf("%s %w: it must end with a newline", s.path, settle.ErrIncomplete)
		}
		if !reading.Settled || reading.Incomplete != nil {
			return File{}, reading.Settled, reading.Incomplete
		}
		f.Data = data
	}

	s.version, s.readAt = f.Version, time.Now()
	return f, true, nil
}
