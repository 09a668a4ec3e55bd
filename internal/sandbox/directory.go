package sandbox

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// processStart allows for the coarse clock that stamps files.
var processStart = time.Now().Add(-50 * time.Millisecond)

// randomNumber matches the 32-bit number that [os.MkdirTemp] puts in a name.
var randomNumber = regexp.MustCompile(`\d{5}`)

// OwnsDir reports whether dir is within a temporary directory of the test: one from
// its TempDir method, or one that this process has made with [os.MkdirTemp].
//
// A checkout or a service may use the system's temporary directory too. Age alone
// cannot rule that out, since the service may be running, or may start after the test.
func (s *Sandbox) OwnsDir(dir string) bool {
	// TempDir names a directory after the test, cut to 64 bytes.
	test, _, _ := strings.Cut(s.test.Name(), "/")
	test = test[:min(len(test), 64)]

	for _, root := range []string{os.Getenv("GOTMPDIR"), os.TempDir()} {
		rel, err := filepath.Rel(resolve(root), resolve(dir))
		if root == "" || err != nil || !filepath.IsLocal(rel) {
			continue
		}
		top, _, _ := strings.Cut(rel, string(filepath.Separator))
		path := filepath.Join(resolve(root), top)
		if _, err := os.Stat(path); err != nil || !randomNumber.MatchString(top) {
			return false
		}
		return strings.HasPrefix(top, test) || !hasOldDirectory(path)
	}
	return false
}

// resolve returns path in absolute form and without symbolic links, as far as it exists.
func resolve(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		path = abs
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(resolve(parent), filepath.Base(path))
	}
	return path
}

// hasOldDirectory reports whether dir or a directory in it may predate this process.
// Files prove nothing, because backups are stamped with the test's clock.
func hasOldDirectory(dir string) (old bool) {
	if createdBefore(dir, processStart) {
		return true
	}

	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error { // the function returns no error
		old = !os.IsNotExist(err) && (err != nil || info.IsDir() && info.ModTime().Before(processStart))
		if old {
			return filepath.SkipAll
		}
		return nil
	})
	return old
}
