// Package testmain provides the shared TestMain, with goroutine leak detection.
package testmain

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"github.com/escapement-go/scheduler/internal/invariant"
	"github.com/escapement-go/scheduler/internal/load"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// Run runs the tests, checks for goroutine leaks and exits. A fault that production
// code would repair fails the tests; see package invariant. It skips the long tests
// unless they are selected; see package thorough. Any further checks run last.
func Run(m *testing.M, checks ...func() error) {
	flag.Parse()
	given := make(map[string]bool)
	flag.Visit(func(f *flag.Flag) { given[f.Name] = true })

	err := os.Setenv(load.IgnoreVariable, "1")
	if !given["test.bench"] && !given["test.fuzz"] {
		err = errors.Join(err, speedUp(given["test.parallel"]))
	}
	if !given["test.run"] && !thorough.All() {
		err = errors.Join(err, skipLongTests())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	if !invariant.Auditing() && !given["test.bench"] {
		invariant.SetMode(invariant.Strict)
	}
	code := m.Run()
	err = errors.Join(invariant.TakeFault(), findLeaks())
	for _, check := range checks {
		err = errors.Join(err, check())
	}
	if err != nil && code == 0 {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// skipLongTests adds the long tests to those that the -skip flag names.
func skipLongTests() error {
	skip := flag.Lookup("test.skip").Value
	return skip.Set(strings.TrimSuffix("^"+thorough.LongPrefix+"|"+skip.String(), "|"))
}

// findLeaks retries goleak, since goroutines may take seconds to exit on a busy machine.
func findLeaks() (err error) {
	for range 20 {
		if err = goleak.Find(); err == nil {
			break
		}
	}
	return err
}

// speedUp applies settings that shorten tests but would distort benchmarks.
func speedUp(parallel bool) error {
	debug.SetGCPercent(400) // most allocations are short-lived
	if !parallel {
		if err := flag.Set("test.parallel", "8"); err != nil { // parallel tests mostly wait
			return err
		}
	}

	// Use tmpfs to avoid fsync latency, except in thorough runs.
	if memory := "/dev/shm"; os.Getenv("TMPDIR") == "" && !thorough.All() && usableTempDir(memory) {
		return os.Setenv("TMPDIR", memory)
	}
	return nil
}
