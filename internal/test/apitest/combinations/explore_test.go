package combinations_test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

const (
	minutesEnv   = "ESCAPEMENT_COMBINATIONS_MINUTES"
	processesEnv = "ESCAPEMENT_COMBINATIONS_PROCESSES"
	reportsEnv   = "ESCAPEMENT_COMBINATIONS_REPORTS" // directory for the output of failed seeds
)

var violationLine = regexp.MustCompile(violationPrefix + `([a-z ]+): .*`)

// Runs new seeds until the time is spent, and summarizes the failures. Each seed gets
// its own process, so that a panic or a hang ends only that seed.
func TestCombinations_Explore(t *testing.T) {
	minutes := envInt(t, minutesEnv, 0)
	if minutes == 0 {
		t.Skip("run make combinations")
	}
	reports := cmp.Or(os.Getenv(reportsEnv), t.ArtifactDir())
	if err := os.MkdirAll(reports, 0o750); err != nil {
		t.Fatal(err)
	}

	deadline, first := time.Now().Add(time.Duration(minutes)*time.Minute), envInt(t, seedEnv, int(time.Now().Unix())*1000)
	var started atomic.Int64
	var mu sync.Mutex // guards failed
	failed := make(map[string][]int)
	var processes sync.WaitGroup
	for range envInt(t, processesEnv, 1) {
		processes.Go(func() {
			for time.Now().Before(deadline) {
				seed := first + int(started.Add(1)) - 1
				for _, checker := range exploreSeed(t, seed, reports) {
					mu.Lock()
					failed[checker] = append(failed[checker], seed)
					mu.Unlock()
				}
			}
		})
	}
	processes.Wait()

	t.Logf("ran %d seeds from %d; reports are in %s", started.Load(), first, reports)
	for _, checker := range slices.Sorted(maps.Keys(failed)) {
		t.Errorf("%s: %d seeds, such as %v", checker, len(failed[checker]), failed[checker][:min(len(failed[checker]), 10)])
	}
}

// exploreSeed runs a seed in a new process and returns the checkers that failed.
func exploreSeed(t *testing.T, seed int, reports string) (checkers []string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestLongCombinations_Seeds$", "-test.v", "-test.timeout=2m")
	cmd.Env = append(os.Environ(), fmt.Sprint(seedEnv, "=", seed), seedsEnv+"=1")
	out, err := cmd.CombinedOutput()
	if err == nil {
		return nil
	}
	if err := os.WriteFile(filepath.Join(reports, fmt.Sprint(seed, ".txt")), out, 0o600); err != nil {
		t.Error(err)
	}

	for _, m := range violationLine.FindAllStringSubmatch(string(out), -1) {
		t.Logf("seed %d: %.200s", seed, m[0])
		checkers = append(checkers, m[1])
	}
	if checkers == nil {
		_, reason, _ := strings.Cut(string(out), "panic: ")
		t.Logf("seed %d: %v: %.100q", seed, err, reason)
		return []string{"crash or hang"}
	}
	return checkers
}
