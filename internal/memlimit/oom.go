package memlimit

import (
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
	"sync"

	"github.com/escapement-go/scheduler/internal/disk"
)

// An OOMCount is the number of processes that the kernel's OOM killer has killed in a cgroup.
type OOMCount struct {
	Cgroup string `json:"cgroup"` // differs if the cgroup is created again; empty if unknown
	Kills  uint64 `json:"kills"`
}

// Exceeds reports whether the cgroup of an earlier count has had another kill since.
func (c OOMCount) Exceeds(earlier OOMCount) bool {
	return c.Cgroup != "" && c.Cgroup == earlier.Cgroup && c.Kills > earlier.Kills
}

var ownOOMCounter = sync.OnceValues(func() (file, cgroup string) {
	file = findOOMCounter(os.DirFS("/"))
	return file, disk.Identity(path.Dir(file))
})

// OOMKills returns the count of this process's cgroup, or zero if it is unavailable.
func OOMKills() OOMCount {
	file, cgroup := ownOOMCounter()
	kills, ok := readOOMCounter(os.DirFS("/"), file)
	if !ok {
		return OOMCount{}
	}
	return OOMCount{cgroup, kills}
}

// findOOMCounter returns the control file that counts the kills nearest to this process, or "".
func findOOMCounter(root fs.FS) string {
	for _, file := range controlFiles(root, "memory.oom_control", "memory.events") {
		if _, ok := readOOMCounter(root, file); ok {
			return file
		}
	}
	return ""
}

func readOOMCounter(root fs.FS, file string) (kills uint64, ok bool) {
	for line := range strings.SplitSeq(readText(root, file), "\n") {
		if number, ok := strings.CutPrefix(line, "oom_kill "); ok {
			kills, err := strconv.ParseUint(number, 10, 64)
			return kills, err == nil
		}
	}
	return 0, false
}
