package postmortem

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/memlimit"
	"github.com/escapement-go/scheduler/store"
)

const (
	statusVersion = 1
	statusBytes   = 512     // padded to one sector, so that an update is atomic
	maxFileBytes  = 8 << 20 // the goroutine that crashed comes first
)

// A status is the content of [StatusFile].
type status struct {
	Version   int               `json:"version"`
	Recorder  string            `json:"recorder"`
	Cluster   string            `json:"cluster"`
	Session   uint64            `json:"session"`
	BootID    string            `json:"boot_id"`
	Uptime    time.Duration     `json:"uptime"` // of the session
	OOM       memlimit.OOMCount `json:"oom"`
	OOMKilled bool              `json:"oom_killed,omitzero"` // see [RecordKill]
}

func (s *status) write(f *os.File) error {
	s.Version = statusVersion
	data, err := json.Marshal(s)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(fmt.Appendf(nil, "%-*s", statusBytes, data), 0)
	return err
}

func readStatus(dir string) (*status, error) {
	path := filepath.Join(dir, StatusFile)
	data, err := readHead(path)
	if err != nil {
		return nil, err
	}
	s := new(status)
	if err := json.Unmarshal(data, s); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if s.Version != statusVersion {
		return nil, fmt.Errorf("%s: unsupported version %d", path, s.Version)
	}
	return s, nil
}

// readExit interprets the files that a process left in dir.
func readExit(dir string) (exit *store.ProcessExit, cluster string, err error) {
	st, err := readStatus(dir)
	if err != nil {
		return nil, "", err
	}
	output, err := readHead(filepath.Join(dir, CrashFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, "", err
	}
	return st.explain(string(output), disk.BootID(), memlimit.OOMKills()), st.Cluster, nil
}

// explain compares a dead process's status and crash output with the machine's current state.
func (s *status) explain(output, bootID string, oom memlimit.OOMCount) *store.ProcessExit {
	exit := parseCrash(output, s.Recorder)
	exit.Session = s.Session

	rebooted := s.BootID != "" && bootID != "" && s.BootID != bootID
	switch {
	case exit.Cause != 0:
	case s.OOMKilled, !rebooted && oom.Exceeds(s.OOM):
		exit.Cause = store.ExitOutOfMemory
	case rebooted:
		exit.Cause = store.ExitReboot
	}

	if !rebooted { // updates are not synced
		exit.Lived = int64(s.Uptime + 3*statusInterval/2) // the next one may have been late
	}
	return exit
}

func readHead(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(f, maxFileBytes))
	return data, errors.Join(err, f.Close())
}
