package archive

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// The ends of the names of files.
const (
	CopySuffix  = ".backup"
	pieceSuffix = ".log"
)

const stamp = "20060102T150405Z"

// A Name says what a file of an archive is: TIME-INDEX-NODE, and what kind of file.
type Name struct {
	Begun time.Time // to the second
	Index uint64    // of the log, at which the copy is or the piece begins
	Node  string
}

// File returns the name of a file.
func (n Name) File(suffix string) string {
	return fmt.Sprintf("%s-%d-%s%s", n.Begun.UTC().Format(stamp), n.Index, Escape(n.Node), suffix)
}

// parse reads the name of a file; ok is false for one that is none of ours.
func parse(file, suffix string) (n Name, ok bool) {
	base, is := strings.CutSuffix(filepath.Base(file), suffix)
	parts := strings.SplitN(base, "-", 3)
	if !is || len(parts) != 3 {
		return n, false
	}
	var errs [3]error
	n.Begun, errs[0] = time.Parse(stamp, parts[0])
	n.Index, errs[1] = strconv.ParseUint(parts[1], 10, 64)
	n.Node, errs[2] = url.QueryUnescape(parts[2])
	return n, errs == [3]error{}
}

// A File is a file of an archive.
type File struct {
	Name
	Path string
}

// List returns the files of a kind, the oldest first by their names. A folder that does not exist has none.
func List(dir, suffix string) (files []File, err error) {
	all, err := os.ReadDir(dir) // sorted
	if os.IsNotExist(err) {
		return nil, nil
	}
	for _, f := range all {
		if n, ok := parse(f.Name(), suffix); ok {
			files = append(files, File{n, filepath.Join(dir, f.Name())})
		}
	}
	return files, err
}

// Of keeps the files of a node.
func Of(node string, files []File) (own []File) {
	for _, f := range files {
		if f.Node == node {
			own = append(own, f)
		}
	}
	return own
}

// NextName returns the name of a node's next file. The names are in the order of the files, also if the clock was set back since the
// last one.
func NextName(dir, suffix string, n Name) (string, error) {
	files, err := List(dir, suffix)
	if own := Of(n.Node, files); len(own) > 0 {
		if next := own[len(own)-1].Begun.Add(time.Second); n.Begun.Before(next) {
			n.Begun = next
		}
	}
	return n.File(suffix), err
}

// Escape returns the name of a node as it stands in names of files, on Windows too.
func Escape(node string) string { return url.QueryEscape(node) }

// Folder returns the name of a cluster's folder.
func Folder(cluster string) string {
	short, _, _ := strings.Cut(cluster, "-")
	return url.PathEscape(short)
}
