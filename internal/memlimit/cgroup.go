package memlimit

import (
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// cgroupLimit returns the lowest memory limit, in bytes, of this process's cgroup
// and its visible ancestors, or unlimited. root is the root file system.
func cgroupLimit(root fs.FS) uint64 {
	limit := uint64(unlimited)
	for line := range strings.Lines(readText(root, "/proc/self/cgroup")) {
		// The format is "ID:controllers:path", without controllers in version 2.
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		switch {
		case len(fields) != 3:
		case fields[1] == "":
			limit = min(limit, hierarchyLimit(root, "cgroup2", fields[2], "memory.max"))
		case slices.Contains(strings.Split(fields[1], ","), "memory"):
			limit = min(limit, hierarchyLimit(root, "cgroup", fields[2], "memory.limit_in_bytes"))
		}
	}
	if limit > unlimited/2 { // version 1 rounds "unlimited" down to a page boundary
		return unlimited
	}
	return limit
}

// mountEscapes decodes the paths in mountinfo; see proc(5).
var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\134`, `\`)

// hierarchyLimit returns the lowest memory limit of a cgroup and its ancestors.
// file names the control file that holds each limit, such as "memory.max". It
// searches every mount of type fsType.
func hierarchyLimit(root fs.FS, fsType, group, file string) uint64 {
	limit := uint64(unlimited)
	for line := range strings.Lines(readText(root, "/proc/self/mountinfo")) {
		mount, _, matches := strings.Cut(line, " - "+fsType+" ")
		fields := strings.Fields(mount)
		if !matches || len(fields) < 5 {
			continue
		}

		// A container may have only its own subtree mounted.
		subtree, mountPoint := mountEscapes.Replace(fields[3]), mountEscapes.Replace(fields[4])
		relative, visible := strings.CutPrefix(group+"/", strings.TrimSuffix(subtree, "/")+"/")
		for dir := path.Clean("/" + relative); visible; dir, visible = path.Dir(dir), dir != "/" {
			if n, err := strconv.ParseUint(readText(root, path.Join(mountPoint, dir, file)), 10, 64); err == nil {
				limit = min(limit, n)
			}
		}
	}
	return limit
}

func readText(root fs.FS, name string) string {
	data, _ := fs.ReadFile(root, strings.TrimPrefix(name, "/"))
	return strings.TrimSpace(string(data))
}
