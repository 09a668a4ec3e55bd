package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// hangTimeout ends a runner that hangs. A program takes less than a second.
const hangTimeout = 2 * time.Minute

// A build is the runner, compiled against one version of the library.
type build struct {
	binary string
}

// compileRunner compiles the runner against a commit or, if that is empty, the
// working tree. It includes what the API of the baseline commit allows.
//
// The go command runs in the library's own module, so the runner gets that
// version's dependencies, and shares the build cache with the other checks.
func compileRunner(ctx context.Context, repo, commit, baseline string) (build, error) {
	module, name := repo, "tree"
	if commit != "" {
		dir, err := output(exec.CommandContext(ctx, filepath.Join(repo, "scripts", "release-sources.sh"), commit))
		if err != nil {
			return build{}, fmt.Errorf("extract commit %s: %w", commit, err)
		}
		module, name = string(bytes.TrimSpace(dir)), commit
	}

	home := filepath.Join(repo, "scripts", "compat", "behavior")
	runner := filepath.Join(home, "testdata", "runner")
	files, err := runnerFiles(ctx, runner, baseline)
	if err != nil {
		return build{}, err
	}

	// The files of a package must be in one directory, so an overlay adds the shared ones.
	shared := make(map[string]string)
	for _, file := range []string{"plan.go", "trace.go"} {
		shared[filepath.Join(runner, file)] = filepath.Join(home, file)
		files = append(files, filepath.Join(runner, file))
	}
	binary := filepath.Join(repo, ".cache", "behavior", baseline, name)
	overlay := binary + ".overlay.json"
	if err := writeJSON(overlay, map[string]any{"Replace": shared}); err != nil {
		return build{}, err
	}

	args := append([]string{"-C", module, "test", "-c", "-vet=off", "-overlay", overlay, "-o", binary}, files...)
	if _, err := output(exec.CommandContext(ctx, "go", args...)); err != nil {
		return build{}, fmt.Errorf("compile the runner against %s: %w", name, err)
	}
	return build{binary}, nil
}

// runnerFiles lists the files in dir, except those for releases after the baseline.
func runnerFiles(ctx context.Context, dir, baseline string) (files []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		if commit, ok := strings.CutPrefix(strings.TrimSuffix(entry.Name(), "_test.go"), "since_"); ok {
			missing, err := output(exec.CommandContext(ctx, "git", "-C", dir, "rev-list", "-1", baseline+".."+commit))
			if err != nil {
				return nil, fmt.Errorf("find the commit of %s: %w", entry.Name(), err)
			}
			if len(missing) > 0 {
				continue
			}
		}
		files = append(files, filepath.Join(dir, entry.Name()))
	}
	return files, nil
}

// run executes a plan in a new process. Rounds differ in their number of
// threads, so that a result which depends on Go's scheduler does not repeat.
func (b build) run(ctx context.Context, p *plan, round int) (_ trace, err error) {
	input, err := json.Marshal(p)
	if err != nil {
		return trace{}, err
	}

	// A program syncs its files thousands of times, so prefer memory.
	dir, err := os.MkdirTemp("/dev/shm", "escapement-behavior-")
	if err != nil {
		if dir, err = os.MkdirTemp("", "escapement-behavior-"); err != nil {
			return trace{}, err
		}
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	cmd := exec.CommandContext(ctx, b.binary, "-test.timeout", hangTimeout.String())
	cmd.Stdin = bytes.NewReader(input)
	cmd.Env = append(os.Environ(), "TMPDIR="+dir, "GOTMPDIR="+dir, "GOGC=400", "GOMEMLIMIT=off",
		"TEST_ESCAPEMENT_IGNORE_LOAD=1", fmt.Sprint("GOMAXPROCS=", 1+3*(round%2)))
	out, err := output(cmd)
	if err != nil {
		return trace{}, err
	}

	var t trace
	if err := json.NewDecoder(bytes.NewReader(out)).Decode(&t); err != nil {
		return trace{}, fmt.Errorf("read the trace: %w", err)
	}
	return t, nil
}

// output runs cmd and returns its standard output. An error includes the start of both outputs.
func output(cmd *exec.Cmd) ([]byte, error) {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%w: %.3000s %.1000s", err, bytes.TrimSpace(stderr.Bytes()), bytes.TrimSpace(out))
	}
	return out, nil
}

func writeJSON(path string, value any) error {
	data, err := json.MarshalIndent(value, "", "\t")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return err
	}
	return os.WriteFile(path, data, 0o666)
}
