package workflow

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/breakage"
)

// A skipSign is evidence that a replay would repeat the work of a recorded step that it skips. A
// skip alone is not enough, since correct code removes, moves and defers steps.
type skipSign uint8

const (
	signSameInput   skipSign = iota + 1 // the new step has the skipped step's task and input
	signVersion                         // the skipped step is the marker of a version above 0
	signInlineError                     // it followed an inline error, which a replay returns as another value
)

// A stepSkip describes a sign that a replay has shown. The zero value means no sign. Identical
// replays produce equal values.
type stepSkip struct {
	sign            skipSign
	added, recorded string // step names; added is empty if the handler failed instead
	failed          string // the inline step of a signInlineError
}

// findSkipLocked returns the sign that u shows, if any. inlineUnfinished means that an inline
// step may yet declare the records inside it.
func (t *StepTracker) findSkipLocked(u unknownStep, inlineUnfinished bool) stepSkip {
	if !t.work.departed && !t.hasGoroutinesLocked() {
		version, displaced := t.findDisplacedLocked(u, inlineUnfinished)
		switch {
		case version != nil && u.name != "":
			return stepSkip{sign: signVersion, added: u.name, recorded: version.name}
		case displaced != nil && u.inlineError != nil:
			return stepSkip{sign: signInlineError, added: u.name, recorded: displaced.name, failed: u.inlineError.Name}
		}
	}
	if repeated := t.findRepeatedLocked(u); repeated != nil {
		return stepSkip{sign: signSameInput, added: u.name, recorded: repeated.name}
	}
	return stepSkip{}
}

// findDisplacedLocked returns the first work that is recorded in the place of u, and a version
// that the replay has skipped on its way there. Either may be nil.
func (t *StepTracker) findDisplacedLocked(u unknownStep, inlineUnfinished bool) (version, displaced *skippedStep) {
	var passed *skippedStep // an earlier version, which counts only if u displaces work
	next := u.position + 1  // the place of u ends at a record that the replay has reached
	for i := range t.work.skipped.steps {
		s := &t.work.skipped.steps[i]
		if t.history.reached(s.number) {
			continue
		}
		if s.number > next {
			break
		}
		inPlace := s.number == next
		next = max(next, s.number+1)

		switch {
		case s.mayBeNested && (inlineUnfinished || !inPlace):
		case s.role == skippedVersion && inPlace:
			version = s
		case s.role == skippedVersion:
			passed = s
		case s.role == skippedWork && inPlace:
			return cmp.Or(version, passed), s
		}
	}
	return version, nil
}

// findRepeatedLocked returns the skipped step whose task and input u has, or nil.
func (t *StepTracker) findRepeatedLocked(u unknownStep) *skippedStep {
	replaced := -1 // how many of them have a stand-in
	for _, s := range t.work.skipped.byInput[u.input] {
		if s.number <= u.after || t.history.reached(s.number) {
			continue
		}
		if replaced < 0 {
			replaced = t.work.countStandIns(s)
		}
		if replaced == 0 {
			return s
		}
		replaced--
	}
	return nil
}

func (g *workGuard) countStandIns(s *skippedStep) (count int) {
	for _, number := range g.standIns[s.input] {
		if number > s.number {
			count++
		}
	}
	return count
}

// accepts reports whether the application has accepted the finding that Check reports for skip.
func (t *StepTracker) accepts(skip stepSkip) bool {
	finding := skip.finding(t.run.Spec.Task)
	return slices.ContainsFunc(t.host.AcceptedFindings(), func(accepted string) bool { return breakage.Matches(accepted, finding) })
}

func (s stepSkip) finding(task string) string {
	if s.added == "" {
		return breakage.ReplayError(task)
	}
	return breakage.NewStep(task, s.added)
}

// describe returns an error that explains why a workflow of task waits, and names the remedy. It
// quotes no input or error.
func (s stepSkip) describe(task string) error {
	var cause, remedy string
	switch s.sign {
	case signSameInput:
		cause = fmt.Sprintf("the new step %q would repeat the recorded step %q, which has the same task and input", s.added, s.recorded)
		remedy = "restore the step's name, put the change behind Version"
	case signVersion:
		cause = fmt.Sprintf("the new step %q would run without the recorded step %q, a call of Version that selected newer code", s.added, s.recorded)
		remedy = "deploy code that has this call"
	case signInlineError:
		action := "fails"
		if s.added != "" {
			action = fmt.Sprintf("declares the new step %q", s.added)
		}
		cause = fmt.Sprintf("after the error of inline step %q, the replay %s instead of reaching the recorded step %q", s.failed, action, s.recorded)
		remedy = "test that error with errors.Is or inside the step, put a change behind Version"
	}
	return fmt.Errorf("%s; %s, or pass %q to WithAcceptedFindings", cause, remedy, s.finding(task))
}
