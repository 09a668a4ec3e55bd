// Command stress looks for tests that fail by chance. It compiles each package's tests
// once, and repeats them in shuffled order while it loads every core and the disk.
// Run it with "make stress".
//
// Usage:
//
//	stress [flags] -since COMMIT    the tests that changed since the commit
//	stress [flags] PACKAGES...      the tests of the packages
//
// It continues after a failure, saves the output, and ends with a summary.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"
)

func main() {
	r := runner{out: os.Stdout}
	since := flag.String("since", "", "without packages, select the tests that changed since this `commit`")
	tests := flag.String("run", "", "with packages, select the tests that match this `regexp`")
	flag.IntVar(&r.rounds, "rounds", 10, "how often to run each test")
	flag.IntVar(&r.processes, "processes", runtime.NumCPU(), "how many test binaries run at once")
	flag.DurationVar(&r.timeout, "timeout", 10*time.Minute, "time limit of one package in one round")
	flag.StringVar(&r.reports, "reports", ".cache/stress", "`directory` for the output of failures")
	flag.Parse()

	if err := run(&r, *since, *tests, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "stress:", err)
		os.Exit(1)
	}
}

func run(r *runner, since, tests string, patterns []string) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	var targets []target
	switch {
	case r.rounds < 1 || r.processes < 1:
		err = fmt.Errorf("-rounds and -processes must be positive, got %d and %d", r.rounds, r.processes)
	case len(patterns) > 0:
		targets, err = packageTests(ctx, patterns, tests)
	case since == "" || tests != "":
		err = errors.New("name packages, or use -since without -run")
	default:
		targets, err = changedTests(ctx, ".", since)
	}
	if err != nil {
		return err
	}
	if len(targets) == 0 {
		fmt.Println("no tests changed since", since)
		return nil
	}
	return r.run(ctx, targets)
}
