package postmortem

import (
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/escapement-go/scheduler/internal/memlimit"
)

// SetSupervisor makes the next recorder that starts write its directory to w, a pipe to the
// parent process. A restarted container has a new cgroup, so only its first process can see
// an OOM kill; see [RecordKill].
func SetSupervisor(w io.Writer) {
	process.mu.Lock()
	defer process.mu.Unlock()
	process.supervisor = w
}

func (c *crashOutput) notifySupervisorLocked(dir string) {
	if c.supervisor != nil {
		_, _ = io.WriteString(c.supervisor, dir) // it fails only if the parent is gone
		c.supervisor = nil
	}
}

// RecordKill marks the record in dir if its process, a child in the caller's cgroup that
// has just received SIGKILL, ran out of memory.
func RecordKill(dir string) error { return recordKill(dir, false) }

// RecordUnitExit is like [RecordKill] for the main process of a systemd unit, and does nothing
// unless that was killed. The caller must be the unit's ExecStopPost, which runs before
// systemd deletes the cgroup. SERVICE_RESULT alone is not enough: it names an OOM kill only
// under an OOMPolicy that also stops the unit when one of its commands is killed.
func RecordUnitExit(dir string, getenv func(string) string) error {
	if dir == "" || getenv("EXIT_STATUS") != "KILL" {
		return nil
	}
	return recordKill(dir, getenv("SERVICE_RESULT") == "oom-kill")
}

func recordKill(dir string, knownOOM bool) error {
	st, err := readStatus(dir)
	if err != nil || !knownOOM && !memlimit.OOMKills().Exceeds(st.OOM) {
		return err
	}
	f, err := os.OpenFile(filepath.Join(dir, StatusFile), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	st.OOMKilled = true
	return errors.Join(st.write(f), f.Close())
}
