package boltstore

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// ownerName names the file that holds the PID and host of the process using the data
// directory. It is only informational; the actual lock is on the database file.
const ownerName = "in-use-by"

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
