package workflow

import (
	"maps"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/store"
)

const (
	// agreeingReplays is the number of equal replays after which a handler counts as
	// deterministic. Few would not do: a map of two items has the same order in seven
	// of eight iterations, so ten agree in one case of four, and 100 in one of 600,000.
	agreeingReplays = 100

	// agreeingSkips is the number of equal replays after which a [workGuard] stops a run.
	// It is higher because that blames the code: such a map passes it once in 500 million.
	agreeingSkips = 150

	// maxStartOvers limits the replays that a nondeterministic handler gets to find the
	// recorded order, until its run next adds a step.
	maxStartOvers = 10

	// comparisonLifetime is how long an unused replayComparison is kept. Its run may
	// have ended on another worker.
	comparisonLifetime = 7 * 24 * time.Hour

	// shortListingLifetime replaces it for a comparison that holds the steps of a short run,
	// as those of healthy runs do. It outlasts the retry delay of a stopped run.
	shortListingLifetime = time.Hour
)

// A replayVerdict is the reaction to a step that would repeat another.
type replayVerdict uint8

const (
	replayStartsOver replayVerdict = iota
	replayStopsRun
	replayContinues
)

// A replayComparison finds out why the replays of a run depart from its records: why the
// steps of one task trade inputs, or why a step is skipped. The code of a process is fixed,
// so if its replays differ in that, the handler is nondeterministic. If they agree, the
// records come from other code or data.
//
// It exists only in memory, and is safe for concurrent use.
type replayComparison struct {
	mu      sync.Mutex
	inputs  map[string]inputHash // by name, of the steps in trades
	differs bool
	replays int // that had a trade, or that showed skip

	steps      uint32 // that the run had at the last of them
	startOvers int    // since that number changed

	skip    stepSkip
	skipped *skippedSteps // the latest listing, or nil
}

// observe compares the input that a replay gives to a step with that of earlier replays.
func (c *replayComparison) observe(s stepInput) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.observeLocked(s)
}

func (c *replayComparison) observeLocked(s stepInput) {
	if earlier, ok := c.inputs[s.name]; ok && earlier != s.input {
		c.differs, c.inputs = true, nil
	}
}

// markDifferent records other evidence that the handler is nondeterministic.
func (c *replayComparison) markDifferent() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.differs, c.inputs = true, nil
}

// judge decides on a trade in a run that has stored the given number of steps.
func (c *replayComparison) judge(trade inputTrade, steps uint32) replayVerdict {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range [...]stepInput{trade.added, trade.recorded.stepInput} {
		c.observeLocked(s)
		if !c.differs {
			c.inputs[s.name] = s.input
		}
	}
	if steps != c.steps {
		c.steps, c.startOvers = steps, 0
	}
	c.replays++

	switch {
	case !c.differs && c.replays >= agreeingReplays:
		return replayContinues
	case c.differs && c.startOvers >= maxStartOvers:
		return replayStopsRun
	}
	c.startOvers++
	return replayStartsOver
}

// judgeSkip decides on a skip in a run that has stored the given number of steps. Unlike a trade,
// it is harmless if replays differ: the handler then reaches the recorded step later.
func (c *replayComparison) judgeSkip(skip stepSkip, steps uint32) (_ replayVerdict, first bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.replays > 0 && skip != c.skip {
		resumed := c.replays >= agreeingSkips && steps != c.steps // so this is another incident
		c.replays = 0
		if !resumed {
			return replayContinues, false
		}
	}

	c.skip, c.steps = skip, steps
	c.replays++
	if c.replays >= agreeingSkips {
		return replayStopsRun, false
	}
	return replayStartsOver, c.replays == 1
}

func (c *replayComparison) listing() *skippedSteps {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.skipped
}

func (c *replayComparison) setListing(s *skippedSteps) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.skipped = s
}

// A comparisonTable holds the comparisons of one worker. It has no size limit, since runs
// that evicted each other would start over forever. Its zero value is ready to use, and it
// is safe for concurrent use.
type comparisonTable struct {
	mu      sync.Mutex
	entries map[comparisonKey]*comparisonEntry
	sweepAt int // size at which expired entries are removed
}

type comparisonKey struct {
	run        store.RunID
	generation uint32 // a manual retry may change inputs
	task       string // of the steps that trade inputs; empty for skipped steps
}

type comparisonEntry struct {
	replayComparison
	used time.Time
}

func (e *comparisonEntry) expired() bool {
	lifetime := comparisonLifetime
	if s := e.listing(); s != nil && isShortHistory(s.total) {
		lifetime = shortListingLifetime
	}
	return time.Since(e.used) > lifetime
}

// find returns nil if the key has no comparison.
func (t *comparisonTable) find(key comparisonKey) *replayComparison {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := t.entries[key]
	if e == nil {
		return nil
	}
	e.used = time.Now()
	return &e.replayComparison
}

func (t *comparisonTable) add(key comparisonKey) *replayComparison {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.entries == nil {
		t.entries = make(map[comparisonKey]*comparisonEntry)
	}
	if len(t.entries) >= t.sweepAt {
		maps.DeleteFunc(t.entries, func(_ comparisonKey, e *comparisonEntry) bool { return e.expired() })
		t.sweepAt = 2 * len(t.entries)
	}

	e := &comparisonEntry{used: time.Now()}
	e.inputs = make(map[string]inputHash)
	t.entries[key] = e
	return &e.replayComparison
}

func (t *comparisonTable) remove(key comparisonKey) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.entries, key)
}
