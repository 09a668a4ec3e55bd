package postmortem

import (
	"path/filepath"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestRecordUnitExit_NeedsEvidenceOfOOMKill(t *testing.T) {
	for name, tc := range map[string]struct {
		status, result string
		want           bool
	}{
		"main process": {"KILL", "oom-kill", true},
		"a command":    {"1", "oom-kill", false},
		"an operator":  {"KILL", "signal", false},
		"slow stop":    {"KILL", "timeout", false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			f, err := createFile(filepath.Join(dir, StatusFile))
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()
			if err := new(status).write(f); err != nil {
				t.Fatal(err)
			}

			env := map[string]string{"EXIT_STATUS": tc.status, "SERVICE_RESULT": tc.result}
			if err := RecordUnitExit(dir, func(name string) string { return env[name] }); err != nil {
				t.Fatal(err)
			}
			if exit, _, err := readExit(dir); err != nil || (exit.Cause == store.ExitOutOfMemory) != tc.want {
				t.Errorf("got %+v, %v; want out of memory: %t", exit, err, tc.want)
			}
		})
	}
}
