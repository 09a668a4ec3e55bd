package settle

import (
	"fmt"
	"os"
	"path/filepath"
)

// Stamp identifies a file's version without reading it. It includes the symlink target and
// the inode, which can change while the size and modification time do not.
func Stamp(path string) string {
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return fmt.Sprintln(path, err)
	}
	info, err := os.Stat(target)
	if err != nil {
		return fmt.Sprintln(path, err)
	}
	return fmt.Sprintln(path, target, inode(target), info.Mode(), info.Size(), info.ModTime().UnixNano())
}

// An identity tells a file from another that later has its path. It is zero for a missing file.
type identity struct {
	info  os.FileInfo
	inode string
}

func identify(path string) identity {
	info, err := os.Stat(path)
	if err != nil {
		return identity{}
	}
	os.SameFile(info, info) // Windows looks up the file by its path at the first comparison
	return identity{info, inode(path)}
}

func (id identity) equal(other identity) bool {
	return os.SameFile(id.info, other.info) && id.inode == other.inode
}
