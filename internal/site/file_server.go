package site

import (
	"bytes"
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
	"github.com/escapement-go/scheduler/internal/textparse"
)

const (
	defaultFile = "default.yaml"
	maxFileName = 255 // bytes

	// A file must be unchanged for settleTime before it is sent.
	settleTime = time.Second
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
	dir      string
	versions sync.Map // cachedVersion by file name, since all sites may poll one file
}

type cachedVersion struct {
	version string
	read    time.Time
}

// fetch returns the file of a site that has the given version. A new version takes settleTime.
func (s *fileServer) fetch(ctx context.Context, site, version string) (File, error) {
	if s.dir == "" {
		return File{}, nil
	}
	f := File{Name: s.selectFile(site), Version: version}
	if f.Name == "" {
		_, err := os.Stat(s.dir)
		return File{}, err
	}
	cached, _ := s.versions.Load(f.Name)
	if c, ok := cached.(cachedVersion); ok && c.version == version && time.Since(c.read) < settleTime {
		return f, nil
	}

	path := filepath.Join(s.dir, f.Name)
	data, err := schedfile.Read(path, schedfile.MaxBytes)
	if err != nil {
		return File{}, err
	}
	f.Version = fmt.Sprintf("%.8x", sha256.Sum256(data))
	s.versions.Store(f.Name, cachedVersion{f.Version, time.Now()})
	if f.Version == version {
		return f, nil
	}

	f.Data = data
	return f, checkComplete(ctx, path, data)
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

// checkComplete returns an error if data may be only a part of the file at path. It uses
// no earlier version, which a restarted hub would lack.
func checkComplete(ctx context.Context, path string, data []byte) error {
	text, _ := textparse.UTF8(data) // the site reports an invalid encoding
	if settle.EndsMidLine(text) {
		return fmt.Errorf("%s %w: it must end with a newline", path, settle.ErrIncomplete)
	}
	if !clock.Sleep(ctx, settleTime) {
		return ctx.Err()
	}
	if err := new(settle.Tracker).Check(map[string][]byte{path: data}); err != nil {
		return err
	}

	again, err := schedfile.Read(path, schedfile.MaxBytes)
	if err == nil && !bytes.Equal(again, data) {
		return fmt.Errorf("%s %w: it is still changing", path, settle.ErrIncomplete)
	}
	return err
}
