// Package combinations_test checks that features work together. Each seed draws
// options, handlers, operator actions and faults at random, runs them in virtual
// time, and compares what the handlers observed with the documented guarantees.
package combinations_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler/internal/invariant"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/internal/threshold"
)

// traceCheckers examine the trace once every run has finished.
var traceCheckers = map[string]func(*world){
	"active":         (*world).checkActive,
	"at most once":   (*world).checkAtMostOnce,
	"attempts":       (*world).checkAttempts,
	"branches":       (*world).checkBranches,
	"breakers":       (*world).checkBreakers,
	"broadcasts":     (*world).checkBroadcasts,
	"checkpoints":    (*world).checkCheckpoints,
	"contexts":       (*world).checkContexts,
	"crashes":        (*world).checkCrashes,
	"debounce":       (*world).checkDebounce,
	"exclusive":      (*world).checkExclusive,
	"failure pauses": (*world).checkFailurePauses,
	"periods":        (*world).checkPeriods,
	"identity":       (*world).checkIdentity,
	"limits":         (*world).checkLimits,
	"order":          (*world).checkOrder,
	"outcomes":       (*world).checkOutcomes,
	"overlap":        (*world).checkOverlap,
	"pauses":         (*world).checkPauses,
	"placement":      (*world).checkPlacement,
	"rates":          (*world).checkRates,
	"replays":        (*world).checkReplays,
	"site":           (*world).checkSite,
	"slots":          (*world).checkSlots,
	"streams":        (*world).checkStreams,
	"strict":         (*world).checkStrictRetries,
	"times":          (*world).checkTimes,
	"traces":         (*world).checkTraces,
	"workflows":      (*world).checkWorkflows,
}

const (
	seedEnv  = "ESCAPEMENT_SEED"  // the first seed
	seedsEnv = "ESCAPEMENT_SEEDS" // the number of seeds
)

// How many seeds go test runs without and with ESCAPEMENT_THOROUGH=1.
const quickSeeds, thoroughSeeds = 16, 300

// The seeds run one at a time, because thresholds are process-wide.
func TestLongCombinations_Seeds(t *testing.T) {
	first, n := envInt(t, seedEnv, 1), 1
	if os.Getenv(seedEnv) == "" {
		n = thorough.Rounds(t, quickSeeds, thoroughSeeds)
	}
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		n = max(n/5, 1)
	}
	total := make(map[string]int)
	uncovered := func(name string) bool { return total["seeds"] >= quickSeeds && total[name] == 0 }

	// A new option changes what each seed draws, so a rare event may need further seeds.
	n = envInt(t, seedsEnv, n)
	for seed := 0; seed < n || seed < 3*quickSeeds && slices.ContainsFunc(wantedCoverage, uncovered); seed++ {
		for name, count := range runSeed(t, uint64(first+seed)) {
			total[name] += count
		}
	}
	t.Log("coverage:", total)
	for _, name := range wantedCoverage {
		if uncovered(name) {
			t.Errorf("the seeds checked no %s", name)
		}
	}
}

// The short tier's sample of TestLongCombinations_Seeds.
func TestCombinations_FirstSeed(t *testing.T) { runSeed(t, 1) }

// wantedCoverage lists events that the default seeds must produce, because their checkers
// would otherwise pass without checking anything.
var wantedCoverage = []string{"awaited replies", "stored replies", "stored rejections", "replayed Now and Signal.Step", "omitted log lines", "broken workers", "moves", "deletions", "expiries", "changed runs", "replayed branches", "replayed Start"}

// These seeds have found bugs. Changing how plans are drawn changes what they do, so
// each bug also has a test of its own.
func TestLongCombinations_RegressionSeeds(t *testing.T) {
	for _, seed := range seedsWithoutBranches {
		runSeed(t, seed)
	}
}

// seedsWithoutBranches found their bugs with sequential workflows, and keep those.
var seedsWithoutBranches = []uint64{
	24,            // a resuming handler reserves the permit that a cleanup step needs
	79,            // a debounced follow-up is overtaken in an ordered queue
	81,            // a rebuilt ready queue keeps discarded heaps
	87,            // several unawaited steps deadlock on MaxActive
	226,           // two ContinueAsNew chains began before their queue became ordered
	315,           // the dispatcher spins while a costly run lacks tokens and a worker
	453,           // the shards of a broadcast deadlock on ordered keys; a cycle passes through a follow-up
	1798259166403, // a new limit makes workflows active while their steps await admission
	1798259166832, // a wait cycle includes a debounce key
	1798260632210, // a run that a worker releases loses its start deadline
}

func runSeed(t *testing.T, seed uint64) (coverage map[string]int) {
	t.Helper()
	t.Run(fmt.Sprint(seed), func(t *testing.T) {
		defer threshold.Shrink(rand.New(rand.NewPCG(seed, 2)).IntN)()
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, seed, newPlan(seed))
			w.play()
			w.locked(func() { coverage = maps.Clone(w.coverage) })
			coverage["seeds"] = 1
			if err := invariant.TakeFault(); err != nil {
				w.violate("indexes", "%v", err)
			}
			if len(w.violations) > 0 {
				t.Error(w.report(seed))
			}
		})
	})
	return coverage
}

// violationPrefix starts the first line of each violation in a report.
const violationPrefix = "violation of "

// report describes the first violation that each checker found.
func (w *world) report(seed uint64) string {
	var b strings.Builder
	fmt.Fprintf(&b, "repeat with %s=%d go test ./internal/test/apitest/combinations -run _Seeds -v -count 10\n%v", seedEnv, seed, w.plan)
	seen := make(map[string]bool)
	for _, v := range w.violations {
		if !seen[v.checker] {
			seen[v.checker] = true
			fmt.Fprintf(&b, "\n%s%s: %s\n%s", violationPrefix, v.checker, v.text, w.timeline(v.runs))
		}
	}
	if len(w.logs) > 0 {
		fmt.Fprintf(&b, "\nlog:\n%s\n", strings.Join(w.logs[:min(len(w.logs), 200)], "\n"))
	}
	return b.String()
}

func envInt(t *testing.T, name string, otherwise int) int {
	t.Helper()
	if os.Getenv(name) == "" {
		return otherwise
	}
	n, err := strconv.Atoi(os.Getenv(name))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}
