package boltstore_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const migrationFaultEnv = "BOLTSTORE_MIGRATION_FAULT"

// A child process migrates in small transactions. After its nth step it is killed,
// or all its writes start to fail as on a full disk. n grows until it succeeds.
func TestLongMigration_SurvivesFaultAtEveryStep(t *testing.T) {
	if spec := os.Getenv(migrationFaultEnv); spec != "" {
		migrateWithFault(t, spec)
		return
	}
	t.Parallel()
	db := legacyFile(t, legacyHistory, "half.db")
	want := readAll(t, mustOpen(t, dirWith(t, db)), nil)

	for fault, symptom := range map[string]string{"kill": "signal: killed", "full": syscall.EFBIG.Error()} {
		for step := 0; ; step++ {
			dir := dirWith(t, db)
			child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
			child.Env = append(os.Environ(), fmt.Sprintf("%s=%s %d %q", migrationFaultEnv, fault, step, dir))
			out, err := child.CombinedOutput()
			if err != nil && !strings.Contains(fmt.Sprint(err, string(out)), symptom) || err == nil && step < 10 {
				t.Fatalf("%s at step %d: got %v, want %q\n%s", fault, step, err, symptom, out)
			}
			if fault == "full" && step == 0 && !bytes.Equal(mustRead(t, stateFile(dir)), db) {
				t.Fatal("a failed start changed the old database")
			}

			s := mustOpen(t, dir)
			interrupted := readAll(t, s, nil)
			convertAll(t, s, func() {})
			if diff := cmp.Diff(want, interrupted) + cmp.Diff(want, readAll(t, s, nil)); diff != "" {
				t.Fatalf("%s at step %d (-want +got):\n%s", fault, step, diff)
			}
			noError(t, s.Verify(t.Context()))
			wantNoTempFiles(t, dir)
			noError(t, s.Close())
			if err == nil {
				break
			}
		}
	}
}

func migrateWithFault(t *testing.T, spec string) {
	var fault, dir string
	var steps int
	_, err := fmt.Sscanf(spec, "%s %d %q", &fault, &steps, &dir)
	noError(t, err)

	var limit syscall.Rlimit
	noError(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit))
	defer func() { noError(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit)) }()

	progress := func() {
		switch steps--; {
		case steps >= 0:
		case fault == "kill":
			noError(t, syscall.Kill(os.Getpid(), syscall.SIGKILL))
		default:
			noError(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Max: limit.Max}))
		}
	}
	shrinkThresholds(t)
	progress()
	s := openDeferring(t, dir)
	progress()
	noError(t, s.FinishChecks(t.Context()))
	convertAll(t, s, progress)
}
