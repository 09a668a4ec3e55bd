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
	for _, file := range controlFiles(root, "memory.limit_in_bytes", "memory.max") {
		if n, err := strconv.ParseUint(readText(root, file), 10, 64); err == nil {
			limit = min(limit, n)
		}
	}
	if limit > unlimited/2 { // version 1 rounds "unlimited" down to a page boundary
		return unlimited
	}
	return limit
}

// controlFiles returns the possible paths of a memory control file in this process's cgroup
// and then in its visible ancestors. v1 and v2 are the file's names in each cgroup version.
func controlFiles(root fs.FS, v1, v2 string) []string { return controllerFiles(root, "memory", v1, v2) }

// CgroupDirs returns the directories that may hold a controller's files for this process's
// cgroup, and then for its visible ancestors.
func CgroupDirs(root fs.FS, controller string) []string {
	return controllerFiles(root, controller, "", "")
}

func controllerFiles(root fs.FS, controller, v1, v2 string) (files []string) {
	for line := range strings.Lines(readText(root, "/proc/self/cgroup")) {
		// The format is "ID:controllers:path", without controllers in version 2.
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		switch {
		case len(fields) != 3:
		case fields[1] == "":
			files = append(files, hierarchyFiles(root, "cgroup2", fields[2], v2)...)
		case slices.Contains(strings.Split(fields[1], ","), controller):
			files = append(files, hierarchyFiles(root, "cgroup", fields[2], v1)...)
		}
	}
	return files
}

// mountEscapes decodes the paths in mountinfo; see proc(5).
var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\134`, `\`)

// hierarchyFiles returns the paths of a control file in a cgroup and its ancestors. It
// searches every mount of type fsType.
func hierarchyFiles(root fs.FS, fsType, group, file string) (files []string) {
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
			files = append(files, path.Join(mountPoint, dir, file))
		}
	}
	return files
}

func readText(root fs.FS, name string) string {
	data, _ := fs.ReadFile(root, strings.TrimPrefix(name, "/"))
	return strings.TrimSpace(string(data))
}
