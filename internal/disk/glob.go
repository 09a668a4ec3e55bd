package disk

import (
	"io/fs"
	"os"
	"path/filepath"
)

// Glob returns the sorted paths of the entries of dir that match pattern, ignoring
// errors. Unlike with [filepath.Glob], wildcard characters in dir are literal.
func Glob(dir, pattern string) []string {
	paths, _ := fs.Glob(os.DirFS(filepath.Clean(dir)), pattern)
	for i, name := range paths {
		paths[i] = filepath.Join(dir, name)
	}
	return paths
}
