package site

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/settle"
)

const (
	defaultFile = "default.yaml"
	maxFileName = 255 // bytes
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
	name := s.selectFile(site)
	if name == "" {
		_, err := os.Stat(s.dir)
		return File{}, err
	}
	entry, _ := s.files.LoadOrStore(name, newServedFile(filepath.Join(s.dir, name)))
	served := entry.(*servedFile)

	f, settled, err := served.read(version)
	if !settled && clock.Sleep(ctx, settle.PollInterval) {
		f, settled, err = served.read(version)
	}
	if !settled {
		return File{}, fmt.Errorf("%s %w: it is still changing", served.path, settle.ErrIncomplete)
	}
	return f, err
}

// confirm declares that the files are complete; see [settle.Reader.Confirm].
func (s *fileServer) confirm() {
	for _, entry := range s.files.Range {
		served := entry.(*servedFile)
		served.reader.Confirm(served.path)
	}
}

// selectFile returns the name of a site's file, or "". An unreadable file or a dangling
// link counts as present, so that it causes an error rather than a fallback.
func (s *fileServer) selectFile(site string) string {
	for _, name := range []string{site + ".yaml", defaultFile} {
		if !filepath.IsLocal(name) || strings.ContainsAny(name, `/\`) || len(name) > maxFileName {
			continue
		}
		if _, err := os.Lstat(filepath.Join(s.dir, name)); !errors.Is(err, fs.ErrNotExist) {
			return name
		}
	}
	return ""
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
	s.reader.Accept(s.reader.Read()) // sites may be running, so the file counts as added rather than read at startup
	return s
}

// read returns the response to a site that has the given version, if the file has settled.
func (s *servedFile) read(version string) (f File, settled bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f = File{Name: filepath.Base(s.path), Version: version}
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
		if !reading.Settled || reading.Incomplete != nil {
			return File{}, reading.Settled, reading.Incomplete
		}
		f.Data = data
	}

	if f.Version != s.version {
		if _, err := schedfile.Parse(f.Name, data); err == nil { // the site reports an invalid file
			s.reader.Accept(reading)
		}
	}
	s.version, s.readAt = f.Version, time.Now()
	return f, true, nil
}
