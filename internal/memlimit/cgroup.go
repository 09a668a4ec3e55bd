package memlimit

import (
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// limitFiles are the control files that hold the memory limits of this process.
type limitFiles struct {
	root    fs.FS    // the root file system
	visible []string // of its cgroup and the visible ancestors
	stat    string   // version 1's statistics, which include hidden ancestors; may be empty
}

// cgroupLimits are in bytes, or unlimited.
type cgroupLimits struct {
	visible  uint64 // the lowest of the cgroup and its visible ancestors
	enforced uint64 // the lowest, including hidden ancestors if the kernel reports them
}

// findLimitFiles returns the files that exist now.
func findLimitFiles(root fs.FS) limitFiles {
	f := limitFiles{root: root}
	for _, file := range controlFiles(root, "memory.limit_in_bytes", "memory.max") {
		if _, ok := parseLimit(readText(root, file)); ok {
			f.visible = append(f.visible, file)
		}
	}
	for _, file := range controlFiles(root, "memory.stat", "memory.stat") {
		if _, ok := readHierarchicalLimit(root, file); ok {
			f.stat = file
			break
		}
	}
	return f
}

// read returns the current limits. ok is false if a file could not be read.
func (f limitFiles) read() (limits cgroupLimits, ok bool) {
	limits, ok = cgroupLimits{unlimited, unlimited}, true
	for _, file := range f.visible {
		limit, valid := parseLimit(readText(f.root, file))
		limits.visible, ok = min(limits.visible, limit), ok && valid
	}

	limits.enforced = limits.visible
	if f.stat != "" {
		limit, valid := readHierarchicalLimit(f.root, f.stat)
		limits.enforced, ok = min(limits.enforced, limit), ok && valid
	}
	return limits, ok
}

func readHierarchicalLimit(root fs.FS, stat string) (limit uint64, ok bool) {
	for line := range strings.SplitSeq(readText(root, stat), "\n") {
		if number, ok := strings.CutPrefix(line, "hierarchical_memory_limit "); ok {
			return parseLimit(number)
		}
	}
	return unlimited, false
}

// parseLimit returns unlimited and false if text is not a limit.
func parseLimit(text string) (limit uint64, ok bool) {
	limit, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return unlimited, text == "max"
	}
	if limit > unlimited/2 { // version 1 rounds "unlimited" down to a page boundary
		return unlimited, true
	}
	return limit, true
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
