package boltstore

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// ownerName is the file with the PID and host of the directory's user. It is only
// informational; the lock is on the database.
const ownerName = "in-use-by"

// writeOwner records this process as the user of a locked directory.
func writeOwner(dir string) {
	host, _ := os.Hostname()
	_ = os.WriteFile(filepath.Join(dir, ownerName), fmt.Appendf(nil, "%d %s\n", os.Getpid(), host), 0o600) // best effort
}

// Owner describes the process that has locked dir, such as "process 4711".
func Owner(dir string) string {
	content, _ := os.ReadFile(filepath.Join(dir, ownerName))
	pid, host, _ := strings.Cut(strings.TrimSpace(string(content)), " ")
	localHost, _ := os.Hostname()
	switch {
	case pid == "":
		return "another process"
	case host != localHost:
		return fmt.Sprintf("process %s on %s", pid, host)
	case pid == fmt.Sprint(os.Getpid()):
		return "another Scheduler of this process"
	default:
		return "process " + pid
	}
}
