package site

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

const (
	// useDefault is the extension of a file that returns its site to the default file. Deleting
	// the site's own is not enough, because that also happens by accident.
	useDefault = ".default"

	maxFileName = 255 // bytes

	listInterval   = 10 * time.Second // between listings of the directory
	maxListedFiles = 10               // in a health problem
)

var defaultFiles = []string{"default.yaml", "default.yml"}

// ownFiles returns the names that a site's file can have, in order of precedence.
func ownFiles(site string) []string {
	return []string{site + ".yaml", site + ".yml", site + useDefault}
}

// selectFile returns the name of a site's file, or "".
func selectFile(dir, site string) string {
	return firstFile(dir, append(ownFiles(site), defaultFiles...))
}

// firstFile returns the first of the names that is in dir, or "". An unreadable file or a
// dangling link counts as present, so that it causes an error rather than a fallback.
func firstFile(dir string, names []string) string {
	for _, name := range names {
		if !filepath.IsLocal(name) || strings.ContainsAny(name, `/\`) || len(name) > maxFileName {
			continue
		}
		if _, err := os.Lstat(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			return name
		}
	}
	return ""
}

// An unusedFileCheck reports the schedule files that match no site. Requests of sites refresh
// it, so that a health check never waits for the disk. It is safe for concurrent use.
type unusedFileCheck struct {
	node   *node.Node
	dir    string
	latest atomic.Pointer[fileListing]

	mu sync.Mutex // held while listing
}

type fileListing struct {
	at     time.Time
	unused []string
}

func (c *unusedFileCheck) refresh() {
	if c.dir == "" || !c.mu.TryLock() {
		return
	}
	defer c.mu.Unlock()
	if last := c.latest.Load(); last != nil && time.Since(last.at) < listInterval {
		return
	}

	used := make(map[string]bool)
	markUsed := func(name string) {
		used[name] = true
		if target, err := os.Readlink(filepath.Join(c.dir, name)); err == nil { // sites can share a file
			used[filepath.Base(target)] = true
		}
	}
	markUsed(firstFile(c.dir, defaultFiles))

	var names []string
	entries, _ := os.ReadDir(c.dir) // each site reports the error
	for _, entry := range entries {
		name, ext := entry.Name(), filepath.Ext(entry.Name())
		if strings.HasPrefix(name, ".") || !slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(ext)) {
			continue
		}
		names = append(names, name)
		site, registered := strings.TrimSuffix(name, ext), false
		c.node.Replica.View(func(st *store.State) { _, registered = st.Site(site) })
		if registered {
			markUsed(selectFile(c.dir, site))
		}
	}
	c.latest.Store(&fileListing{time.Now(), slices.DeleteFunc(names, func(name string) bool { return used[name] })})
}

func (c *unusedFileCheck) problems() []health.Problem {
	const maxAge = 3 * time.Minute // after which no site is polling this node
	l := c.latest.Load()
	if l == nil || len(l.unused) == 0 || time.Since(l.at) > maxAge {
		return nil
	}
	listed := l.unused[:min(len(l.unused), maxListedFiles)]
	return []health.Problem{health.SiteFilesUnused.New("", len(l.unused), strings.Join(listed, ", "))}
}
