// Package testmain runs the tests of a package.
package testmain

import (
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"testing"

	"go.uber.org/goleak"

	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// Run runs a package's tests and ends the process. They fail if they leave goroutines behind.
func Run(m *testing.M) {
	flag.Parse()
	given := make(map[string]bool)
	flag.Visit(func(f *flag.Flag) { given[f.Name] = true })

	if !given["test.bench"] && !given["test.fuzz"] {
		if err := hurry(given["test.parallel"]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
	code := m.Run()
	if err := left(); err != nil && code == 0 {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// left says which goroutines are left. On a busy machine they need some seconds to end, and one look gives them half a second.
func left() (err error) {
	for range 20 {
		if err = goleak.Find(); err == nil {
			break
		}
	}
	return err
}

// hurry has tests take less time. A benchmark would say something else then.
func hurry(parallel bool) error {
	debug.SetGCPercent(400) // little lives for long: many tests start a scheduler
	if !parallel {
		if err := flag.Set("test.parallel", "8"); err != nil { // those that run in parallel wait more than they work
			return err
		}
	}

	// Nearly each scheduler has a folder, and most of the time would go by waiting for the disk. Where all rounds are played, the folders
	// lie on a real one.
	if memory := "/dev/shm"; os.Getenv("TMPDIR") == "" && !thorough.All() && roomy(memory) {
		return os.Setenv("TMPDIR", memory)
	}
	return nil
}
