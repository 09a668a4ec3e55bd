package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"time"
)

// A runner repeats test binaries under load.
type runner struct {
	rounds, processes int
	timeout           time.Duration
	reports           string // directory

	mu       sync.Mutex // guards the fields below
	out      io.Writer
	failures []string
}

// A binary is a compiled target.
type binary struct {
	target
	path string
}

// run returns an error if any test failed in any round.
func (r *runner) run(ctx context.Context, targets []target) (err error) {
	work, err := os.MkdirTemp("", "stress")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	if err := os.Chmod(work, 0o755); err != nil { // some tests run a command as another user
		return err
	}

	binaries, err := r.compile(ctx, targets, work)
	if err != nil {
		return err
	}

	stopLoad := startLoad(ctx, work)
	for round := 1; round <= r.rounds && ctx.Err() == nil && err == nil; round++ {
		began, before := time.Now(), len(r.failures)
		rand.Shuffle(len(binaries), func(i, j int) { binaries[i], binaries[j] = binaries[j], binaries[i] })
		err = r.forEach(binaries, func(b binary) error { return r.test(ctx, b, work) })
		r.printf("round %d of %d: %d of %d packages failed in %v\n",
			round, r.rounds, len(r.failures)-before, len(binaries), time.Since(began).Round(time.Second))
	}
	err = errors.Join(err, stopLoad(), context.Cause(ctx))

	for _, failure := range r.failures {
		r.printf("%s", failure)
	}
	if len(r.failures) > 0 {
		err = errors.Join(err, fmt.Errorf("%d failures", len(r.failures)))
	}
	return err
}

// compile builds the targets in work. It omits those whose tests are for other platforms.
func (r *runner) compile(ctx context.Context, targets []target, work string) (built []binary, _ error) {
	r.printf("compiling %d packages\n", len(targets))
	var all []binary
	for i, t := range targets {
		all = append(all, binary{t, filepath.Join(work, strconv.Itoa(i)+".test")})
	}
	err := r.forEach(all, func(b binary) error {
		_, err := output(ctx, b.dir, "go", "test", "-c", "-vet=off", "-ldflags=-w", "-o", b.path)
		return err
	})
	for _, b := range all {
		if _, err := os.Stat(b.path); err == nil {
			built = append(built, b)
		}
	}
	return built, err
}

// failedTest matches the lines of a test binary's output that summarize a failure.
var failedTest = regexp.MustCompile(`(?m)^(--- FAIL|panic|fatal error): .*$`)

// test runs a binary once and records a failure. It returns an error only if it cannot.
func (r *runner) test(ctx context.Context, b binary, work string) error {
	seed := strconv.FormatInt(rand.Int64(), 10)
	cmd := exec.CommandContext(ctx, b.path, "-test.shuffle", seed, "-test.timeout", r.timeout.String(), "-test.paniconexit0")
	if b.tests != "" {
		cmd.Args = append(cmd.Args, "-test.run", b.tests)
	}
	// Without TMPDIR, the tests would keep their files in memory.
	cmd.Dir, cmd.Env = b.dir, append(os.Environ(), "TMPDIR="+filepath.Dir(work))
	cmd.WaitDelay = 10 * time.Second // a leaked child process may hold the output open
	out, failure := cmd.CombinedOutput()
	if failure == nil || ctx.Err() != nil {
		return nil //nolint:nilerr // an interrupted test did not fail, and run reports the interruption
	}

	repeat := fmt.Sprintf("go -C '%s' test -count 1 -shuffle %s", b.dir, seed)
	if b.tests != "" {
		repeat += fmt.Sprintf(" -run '%s'", b.tests)
	}
	report := filepath.Join(r.reports, filepath.Base(b.dir)+"-"+seed+".log")
	summary := fmt.Sprintf("FAIL %s (%v), see %s\n\t%s\n", b.dir, failure, report, bytes.Join(failedTest.FindAll(out, 10), []byte("\n\t")))

	r.printf("%s", summary)
	r.mu.Lock()
	r.failures = append(r.failures, summary)
	r.mu.Unlock()
	return errors.Join(os.MkdirAll(r.reports, 0o755), os.WriteFile(report, fmt.Appendf(nil, "%s\n\n%s", repeat, out), 0o644))
}

// forEach calls f for each binary, r.processes at a time.
func (r *runner) forEach(binaries []binary, f func(binary) error) error {
	var wg sync.WaitGroup
	errs, slots := make([]error, len(binaries)), make(chan struct{}, r.processes)
	for i, b := range binaries {
		slots <- struct{}{}
		wg.Go(func() {
			errs[i] = f(b)
			<-slots
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

func (r *runner) printf(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, _ = fmt.Fprintf(r.out, format, args...)
}
