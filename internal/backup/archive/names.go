package archive

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// File name suffixes.
const (
	BackupSuffix  = ".backup"
	SegmentSuffix = ".log"

	BeginningSuffix = ".beginning" // follows the node in the name of an incomplete segment
)

const timeLayout = "20060102T150405Z"

// A FileName is a parsed file name of the form TIME-INDEX-NODE.
type FileName struct {
	Started time.Time // to the second
	Index   uint64    // log index of the backup or the segment's start
	Node    string
}

// File returns the file name TIME-INDEX-NODE, followed by suffix.
func (n FileName) File(suffix string) string {
	return fmt.Sprintf("%s-%d-%s%s", n.Started.UTC().Format(timeLayout), n.Index, Escape(n.Node), suffix)
}

func parseFileName(file, suffix string) (n FileName, ok bool) {
	base, hasSuffix := strings.CutSuffix(filepath.Base(file), suffix)
	parts := strings.SplitN(base, "-", 3)
	if !hasSuffix || len(parts) != 3 {
		return n, false
	}
	var errs [3]error
	n.Started, errs[0] = time.Parse(timeLayout, parts[0])
	n.Index, errs[1] = strconv.ParseUint(parts[1], 10, 64)
	n.Node, errs[2] = url.QueryUnescape(parts[2])
	return n, errs == [3]error{}
}

// NodeOf returns the node in the name of a backup or segment, or false for another file.
func NodeOf(file string) (node string, ok bool) {
	n, ok := parseFileName(file, BackupSuffix)
	if !ok {
		n, ok = parseFileName(file, SegmentSuffix)
	}
	return n.Node, ok
}

// A File is a backup or an archived log segment on disk.
type File struct {
	FileName
	Path string
}

// List returns the files with a suffix in log order, since the times in their names
// may come from a wrong clock. A missing directory is empty.
func List(dir, suffix string) (files []File, err error) {
	all, err := os.ReadDir(dir) // sorted
	if os.IsNotExist(err) {
		return nil, nil
	}
	for _, f := range all {
		if n, ok := parseFileName(f.Name(), suffix); ok {
			files = append(files, File{n, filepath.Join(dir, f.Name())})
		}
	}
	slices.SortStableFunc(files, func(a, b File) int { return cmp.Compare(a.Index, b.Index) })
	return files, err
}

// OfNode returns the files written by a node.
func OfNode(node string, files []File) []File {
	return slices.DeleteFunc(slices.Clone(files), func(f File) bool { return f.Node != node })
}

// NextName returns a name that [List] puts after the node's existing files, even if the
// clock was set back and the log has not advanced.
func NextName(dir, suffix string, n FileName) (string, error) {
	files, err := List(dir, suffix)
	if own := OfNode(n.Node, files); len(own) > 0 && own[len(own)-1].Index == n.Index {
		if next := own[len(own)-1].Started.Add(time.Second); n.Started.Before(next) {
			n.Started = next
		}
	}
	return n.File(suffix), err
}

// Escape makes a node ID safe for file names, including on Windows.
func Escape(node string) string { return url.QueryEscape(node) }

// DirName returns the name of a cluster's subdirectory.
func DirName(cluster string) string {
	short, _, _ := strings.Cut(cluster, "-")
	return url.PathEscape(short)
}

const branchInfix = ".branch"

// BranchName returns the name of a cluster's nth subdirectory, counting from 1. A cluster gets
// another when a node's log differs from the archived one. cluster is a result of [DirName].
func BranchName(cluster string, n int) string {
	if n == 1 {
		return cluster
	}
	return cluster + branchInfix + strconv.Itoa(n)
}

// ParseBranchName reverses [BranchName].
func ParseBranchName(name string) (cluster string, n int) {
	cluster, number, _ := strings.Cut(name, branchInfix)
	if n, err := strconv.Atoi(number); err == nil && n > 1 {
		return cluster, n
	}
	return name, 1
}
