package workflow

import (
	"cmp"
	"context"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// Steps are looked up by name, so finding the ones that a replay has not declared requires listing
// the run's steps. A worker caches the listing in the run's [replayComparison].

// maxShortHistory is the number of steps up to which a run is listed again whenever the cached
// listing lacks a step. A longer run must first grow by 1/relistGrowth, so that all its listings
// together cost as much as a fixed number of replays. This does not delay the check after a deploy,
// since new workers have no cached listing.
var maxShortHistory = threshold.New(256, 32)

const relistGrowth = 16

func isShortHistory(steps uint32) bool { return int(steps) <= maxShortHistory.Get() }

// A workFingerprint identifies a task with an input, as it is before the codec. It is zero if
// there is no such input, and is valid only in this process.
type workFingerprint uint64

func fingerprintWork(task string, input []byte) workFingerprint {
	if len(input) == 0 {
		return 0
	}
	return workFingerprint(maphash.Comparable(recentInputSeed, task) ^ maphash.Bytes(recentInputSeed, input))
}

func (t *StepTracker) fingerprintRecordLocked(ctx context.Context, r *store.Run) workFingerprint {
	task := r.Spec.Task
	if started := r.Step.Started(); started != nil {
		task = started.Task
	}
	return fingerprintWork(task, t.recordedInputLocked(ctx, r))
}

// skippedSteps describes the records that a replay had not reached when it listed them. It
// is immutable.
type skippedSteps struct {
	total   uint32        // steps that the run had
	steps   []skippedStep // by number
	byInput map[workFingerprint][]*skippedStep
}

type skippedStep struct {
	name        string
	number      uint32
	role        skippedRole
	mayBeNested bool
	input       workFingerprint
}

type skippedRole uint8

const (
	skippedExempt  skippedRole = iota // unchanged code may omit it
	skippedWork                       // a task, inline step, timer or signal wait
	skippedVersion                    // the marker of a version above 0
)

// loadSkippedLocked gives the guard a listing with the unreached records numbered above after.
func (t *StepTracker) loadSkippedLocked(ctx context.Context, after uint32) error {
	g, table := &t.work, &t.memory().comparisons
	if g.skipped != nil {
		return nil
	}
	if g.comparison = table.find(t.comparisonKey("")); g.comparison == nil {
		g.comparison = table.add(t.comparisonKey(""))
	}
	if s := g.comparison.listing(); s != nil && s.suffices(&t.history, after) {
		g.skipped = s
		return nil
	}

	s, err := t.listSkippedLocked(ctx)
	if err != nil {
		return err
	}
	g.skipped = s
	g.comparison.setListing(s)
	return nil
}

// suffices reports whether the replay h can do without a newer listing.
func (s *skippedSteps) suffices(h *stepHistory, after uint32) bool {
	if !isShortHistory(s.total) && h.total < s.total+s.total/relistGrowth {
		return true
	}
	for number := after + 1; number <= h.last; number++ {
		if !h.reached(number) && s.find(number) == nil {
			return false
		}
	}
	return true
}

func (s *skippedSteps) find(number uint32) *skippedStep {
	at, ok := slices.BinarySearchFunc(s.steps, number, func(step skippedStep, number uint32) int { return cmp.Compare(step.number, number) })
	if !ok {
		return nil
	}
	return &s.steps[at]
}

func (t *StepTracker) listSkippedLocked(ctx context.Context) (*skippedSteps, error) {
	h := &t.history
	s := &skippedSteps{total: h.total, byInput: make(map[workFingerprint][]*skippedStep)}
	for number := uint32(1); number <= h.last; number++ {
		if !h.reached(number) {
			s.steps = append(s.steps, skippedStep{number: number})
		}
	}

	missing := len(s.steps)
	isDeclaredNow := func(id store.RunID) bool { return t.declared[id] != "" }
	for r, err := range t.log.StepsExcept(ctx, isDeclaredNow) {
		if err != nil {
			return nil, err
		}
		if step := s.find(r.Step.Number); step != nil {
			*step = t.describeSkippedLocked(ctx, r)
			missing--
		}
		if missing == 0 {
			break
		}
	}

	for i := range s.steps {
		if step := &s.steps[i]; step.input != 0 {
			s.byInput[step.input] = append(s.byInput[step.input], step)
		}
	}
	return s, nil
}

func (t *StepTracker) describeSkippedLocked(ctx context.Context, r *store.Run) skippedStep {
	s := skippedStep{number: r.Step.Number}
	predatesRetry := r.ID != t.history.id(r.Step.Name)
	switch {
	case predatesRetry, isNested(r.Step), r.Step.When != store.StepNow:
		return s
	case isDeclared(r):
		s.role = skippedWork
	case strings.HasPrefix(r.Step.Name, retryplan.InternalName("version", "")) && r.More != nil && string(r.More.Result) != "0":
		s.role = skippedVersion
	default:
		return s
	}

	s.name, s.mayBeNested = strings.Clone(r.Step.Name), hasUnknownNesting(r.Step) && t.run.Waits().Inline
	if r.Step.Kind == store.StepTask || r.Step.Started() != nil {
		s.input = t.fingerprintRecordLocked(ctx, r)
	}
	return s
}
