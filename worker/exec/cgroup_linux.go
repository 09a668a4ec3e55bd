package exec

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/disk"
)

// A cgroup is the cgroup v2 that holds an attempt's processes. A nil cgroup means
// that cgroups are unavailable.
type cgroup struct {
	path string
	dir  *os.File
}

// newCgroup creates a cgroup under parent. It returns nil if parent is empty.
func newCgroup(parent string, m attemptProcessTag, l Limits) (*cgroup, error) {
	if parent == "" {
		return nil, nil
	}
	g := &cgroup{path: filepath.Join(parent, ownPrefix+string(m))}
	if err := os.Mkdir(g.path, 0o755); err != nil {
		return nil, err
	}

	err := g.limit(l)
	if err == nil {
		g.dir, err = os.Open(g.path)
	}
	if err != nil {
		g.remove()
		return nil, fmt.Errorf("set cgroup limits: %w", err)
	}
	return g, nil
}

// ownCgroup returns this process's cgroup directory, or "" if child cgroups cannot
// be created there.
var ownCgroup = sync.OnceValue(func() string {
	own := findCgroup()
	probe := filepath.Join(own, ownPrefix+string(processTag())+"0")
	if own == "" || !clone3Available() || os.Mkdir(probe, 0o755) != nil {
		return ""
	}
	defer os.Remove(probe) //nolint:errcheck // empty probe
	if _, err := os.Stat(filepath.Join(probe, "cgroup.kill")); err != nil {
		return "" // Linux before 5.14
	}
	return own
})

// clone3Available reports whether clone3, which starts a process inside a cgroup,
// is allowed. Container seccomp filters often block it. The probe has no side effects.
func clone3Available() bool {
	_, _, err := syscall.Syscall(unix.SYS_CLONE3, 0, 0, 0)
	return err == syscall.EINVAL
}

// findCgroup returns this process's cgroup directory, or "" if it has none.
func findCgroup() string {
	groups, _ := os.ReadFile("/proc/self/cgroup")
	var path string
	for line := range strings.Lines(string(groups)) {
		if p, ok := strings.CutPrefix(strings.TrimSpace(line), "0::"); ok {
			path = p
		}
	}

	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	for line := range strings.Lines(string(mounts)) {
		mount, kind, _ := strings.Cut(line, " - ")
		fields := strings.Fields(mount)
		if path == "" || !strings.HasPrefix(kind, "cgroup2 ") || len(fields) < 5 {
			continue
		}
		if below, ok := strings.CutPrefix(path, strings.TrimSuffix(fields[3], "/")); ok {
			return filepath.Join(fields[4], below)
		}
	}
	return ""
}

// limitingCgroup returns a cgroup directory whose children can enforce l.
//
// It tries this process's cgroup, then the parent if systemd delegated it. The fallback
// is needed because a non-root cgroup that contains processes cannot enable controllers
// for its children.
func limitingCgroup(l Limits) (string, error) {
	if own := ownCgroup(); own != "" {
		if enableControllers(own, l) {
			return own, nil
		}
		if parent := filepath.Dir(own); delegated(parent) && enableControllers(parent, l) {
			return parent, nil
		}
	}
	return "", fmt.Errorf("limits require a delegated cgroup v2, such as a systemd service with Delegate=yes and DelegateSubgroup=main: %w",
		scheduler.ErrInvalid)
}

// enableControllers reports whether it could enable l's controllers for path's children.
func enableControllers(path string, l Limits) bool {
	var needed []string
	if l.Memory > 0 {
		needed = append(needed, "+memory")
	}
	if l.CPU > 0 {
		needed = append(needed, "+cpu")
	}
	if l.Processes > 0 {
		needed = append(needed, "+pids")
	}
	return os.WriteFile(filepath.Join(path, "cgroup.subtree_control"), []byte(strings.Join(needed, " ")), 0) == nil
}

// delegated reports whether systemd delegated the cgroup to its service.
func delegated(path string) bool {
	for _, name := range []string{"user.delegate", "trusted.delegate"} {
		value := make([]byte, 1)
		if n, err := unix.Getxattr(path, name, value); err == nil && n == 1 && value[0] == '1' {
			return true
		}
	}
	return false
}

func (g *cgroup) limit(l Limits) error {
	set := func(name, value string) error { return os.WriteFile(filepath.Join(g.path, name), []byte(value), 0) }
	var errs []error
	if l.Memory > 0 {
		errs = append(errs, set("memory.max", strconv.FormatInt(l.Memory, 10)), set("memory.oom.group", "1"))
		if err := set("memory.swap.max", "0"); !errors.Is(err, os.ErrNotExist) { // absent on kernels without swap
			errs = append(errs, err)
		}
	}
	if l.CPU > 0 {
		const period = 100_000 // µs
		errs = append(errs, set("cpu.max", fmt.Sprintf("%d %d", max(int64(l.CPU*period), 1000), period)))
	}
	if l.Processes > 0 {
		errs = append(errs, set("pids.max", strconv.Itoa(l.Processes)))
	}
	return errors.Join(errs...)
}

func (g *cgroup) attach(attributes *syscall.SysProcAttr) {
	if g != nil {
		attributes.UseCgroupFD, attributes.CgroupFD = true, int(g.dir.Fd())
	}
}

// kill kills the cgroup's processes and waits until they exit or ctx is done.
func (g *cgroup) kill(ctx context.Context) {
	for wait := (pollBackoff{}); ctx.Err() == nil && g.populated(); wait.sleep() {
		_ = os.WriteFile(filepath.Join(g.path, "cgroup.kill"), []byte("1"), 0) // retried while processes remain
	}
}

// processes returns the PIDs in the cgroup and in any cgroups below it.
func (g *cgroup) processes() (pids []string) {
	_ = filepath.WalkDir(g.path, func(path string, entry os.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			data, _ := os.ReadFile(filepath.Join(path, "cgroup.procs")) // may have been removed
			pids = append(pids, strings.Fields(string(data))...)
		}
		return nil
	})
	return pids
}

func (g *cgroup) populated() bool { return g.count("cgroup.events", "populated") > 0 }

func (g *cgroup) outOfMemory() bool { return g != nil && g.count("memory.events", "oom_kill") > 0 }

// count reads a counter from a cgroup file. A missing counter is 0.
func (g *cgroup) count(file, name string) int {
	data, _ := os.ReadFile(filepath.Join(g.path, file))
	for line := range strings.Lines(string(data)) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			n, _ := strconv.Atoi(strings.TrimSpace(value))
			return n
		}
	}
	return 0
}

func (g *cgroup) remove() {
	if g == nil {
		return
	}
	if g.dir != nil {
		_ = g.dir.Close()
	}
	_ = os.Remove(g.path) // on failure, the next scheduler removes it
}

func clearOrphanedCgroups(ctx context.Context) {
	own := ownCgroup()
	if own == "" {
		return
	}
	for _, parent := range []string{own, filepath.Dir(own)} {
		for _, path := range disk.Glob(parent, ownPrefix+"*") {
			if attemptProcessTag(strings.TrimPrefix(filepath.Base(path), ownPrefix)).orphaned() {
				g := &cgroup{path: path}
				g.kill(ctx)
				g.remove()
			}
		}
	}
}
