package postmortem

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
)

// labelsSetting makes the runtime print profiler labels in stack traces. Only the variable
// GODEBUG can enable it.
const labelsSetting = "tracebacklabels=1"

var process crashOutput

// crashOutput owns the runtime's global settings. A process has one crash output, so the
// crash files of its recorders are hard links to one file.
type crashOutput struct {
	mu         sync.Mutex
	recorders  []*Recorder
	supervisor io.Writer // see [SetSupervisor]
}

// add directs the crash output to the directory of r too.
func (c *crashOutput) add(r *Recorder) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.notifySupervisorLocked(r.dir)

	path := filepath.Join(r.dir, CrashFile)
	if len(c.recorders) == 0 {
		err = enableCrashOutput(path)
	} else {
		err = os.Link(filepath.Join(c.recorders[0].dir, CrashFile), path)
	}
	if err == nil {
		c.recorders = append(c.recorders, r)
	}
	return err
}

// remove undoes add. The last recorder reverts the settings.
func (c *crashOutput) remove(r *Recorder) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	at := slices.Index(c.recorders, r)
	if at < 0 {
		return nil
	}
	c.recorders = slices.Delete(c.recorders, at, at+1)
	if len(c.recorders) > 0 {
		return nil
	}

	others := strings.TrimPrefix(os.Getenv("GODEBUG"), labelsSetting)
	return errors.Join(debug.SetCrashOutput(nil, debug.CrashOptions{}), setGODEBUG(others))
}

func enableCrashOutput(path string) error {
	f, err := createFile(path)
	if err != nil {
		return err
	}
	if err := errors.Join(debug.SetCrashOutput(f, debug.CrashOptions{}), f.Close()); err != nil {
		return err
	}
	return setGODEBUG(labelsSetting + "," + os.Getenv("GODEBUG")) // a later setting wins
}

func setGODEBUG(value string) error {
	value = strings.Trim(value, ",")
	if value == "" {
		return os.Unsetenv("GODEBUG")
	}
	return os.Setenv("GODEBUG", value)
}
