// Command behavior reports programs that behave differently than with a release.
//
// It generates programs from seeds, and executes each in virtual time with two
// builds of the library: the baseline, and the candidate, which is by default the
// working tree. Both must give the same handler calls, states, errors and kinds of
// health warning, as far as the baseline repeats them. The exceptions are listed
// in intended.go. Run it with "make compat-behavior".
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"iter"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
)

const (
	maxFailures = 5  // end a pass, since confirming a difference takes many executions
	minPrograms = 20 // fewer are for debugging, and may compare little
)

func main() {
	repo := flag.String("repo", ".", "root of the repository")
	baseline := flag.String("baseline", "", "released commit to compare with")
	candidate := flag.String("candidate", "", "commit to compare, instead of the working tree")
	seed := flag.Uint64("seed", 1, "seed of the first program")
	programs := flag.Uint64("programs", 1, "number of programs")
	selfTest := flag.Bool("self-test", false, "instead, verify that the programs find the known regressions of 0.10.0")
	flag.Parse()
	if (*baseline == "") != *selfTest || *programs == 0 || flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}

	root, err := filepath.Abs(*repo)
	switch {
	case err != nil:
	case *selfTest:
		err = findKnownRegressions(context.Background(), root, *seed, *programs)
	default:
		err = run(context.Background(), root, *baseline, *candidate, *seed, *programs)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "behavior:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, repo, baseline, candidate string, seed, programs uint64) error {
	c, err := newComparison(ctx, repo, baseline, candidate)
	if err != nil {
		return err
	}

	var total summary
	failures := 0
	for r := range judgeSeeds(seed, programs, c.judge) {
		switch d := r.difference; {
		case r.err != nil:
			fmt.Printf("FAIL seed %d: %v\n", r.seed, r.err)
			failures++
		case d != nil:
			path := filepath.Join(repo, ".cache", "behavior", fmt.Sprint("seed-", r.seed, ".json"))
			if err := writeJSON(path, map[string]any{"Plan": d.plan, "Baseline": d.baseline, "Candidate": d.candidate}); err != nil {
				return err
			}
			fmt.Printf("FAIL seed %d (- baseline, + candidate; the plan and the traces are in %s)\n%s", r.seed, path, d.timeline())
			failures++
		}
		total.add(r.verdict)
		if failures == maxFailures {
			break
		}
	}

	fmt.Print(&total)
	switch {
	case failures > 0:
		return errors.New(`programs behave differently; see "The comparison of behavior" in CONTRIBUTING.md`)
	case programs >= minPrograms:
		return total.checkCoverage()
	}
	return nil
}

// newComparison compiles both builds. An empty candidate is the working tree.
func newComparison(ctx context.Context, repo, baseline, candidate string) (*comparison, error) {
	hash, err := output(exec.CommandContext(ctx, "git", "-C", repo, "rev-parse", "--verify", baseline+"^{commit}"))
	if err != nil {
		return nil, fmt.Errorf("find commit %s (a full clone is required): %w", baseline, err)
	}

	var runs []runFunc
	for _, commit := range []string{baseline, candidate} {
		b, err := compileRunner(ctx, repo, commit, baseline)
		if err != nil {
			return nil, err
		}
		runs = append(runs, func(p *plan, round int) (trace, error) { return b.run(ctx, p, round) })
	}
	return &comparison{baseline: runs[0], candidate: runs[1], intended: intendedSince(string(hash))}, nil
}

type seedResult struct {
	verdict

	seed uint64
	err  error
}

// judgeSeeds judges the programs of n seeds, one on each core, and yields the results in order.
func judgeSeeds(from, n uint64, judge func(*plan) (verdict, error)) iter.Seq[seedResult] {
	return func(yield func(seedResult) bool) {
		var running sync.WaitGroup
		defer running.Wait()
		stop := make(chan struct{})
		defer close(stop)

		// The buffer keeps the other cores busy while one program is repeated.
		pending := make(chan chan seedResult, 4*maxRounds)
		cores := make(chan struct{}, runtime.GOMAXPROCS(0))
		running.Go(func() {
			defer close(pending)
			for i := range n {
				result := make(chan seedResult, 1)
				select {
				case pending <- result:
				case <-stop:
					return
				}
				select {
				case cores <- struct{}{}:
				case <-stop:
					return
				}
				running.Go(func() {
					v, err := judge(generate(from + i))
					result <- seedResult{v, from + i, err}
					<-cores
				})
			}
		})

		for result := range pending {
			if !yield(<-result) {
				return
			}
		}
	}
}
