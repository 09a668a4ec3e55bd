package workflow

import "github.com/escapement-go/scheduler/store"

// A replayProgress tracks how far a workflow's handler has advanced through the steps
// that earlier attempts declared.
//
// Steps are numbered as they are first declared, normally in code order. But if a run
// has steps A (1) and B (2), and new code inserts X between them, X gets number 3. To
// mark its true place, X stores the number of B in [store.StepMore].Precedes.
type replayProgress struct {
	replayed []bool   // by step number
	position uint32   // highest number of a replayed sequential step
	inOrder  uint32   // like position, but of the steps without a Precedes value
	last     uint32   // highest number that has not been replayed
	ahead    []uint32 // Precedes values of replayed steps, until they are reached
}

func newReplayProgress(total uint32) replayProgress {
	return replayProgress{replayed: make([]bool, total+1), last: total}
}

func (p *replayProgress) advance(step *store.Step, order stepNumberingMode) {
	if int(step.Number) >= len(p.replayed) { // written by this attempt
		return
	}
	p.replayed[step.Number] = true
	for p.last > 0 && p.replayed[p.last] {
		p.last--
	}

	if order == sequential {
		if wasInserted(step) {
			p.ahead = append(p.ahead, step.More.Precedes)
		} else {
			p.inOrder = max(p.inOrder, step.Number)
			if step.Number > p.position {
				p.ahead = nil
			}
		}
		p.position = max(p.position, step.Number)
	}
	for len(p.ahead) > 0 && p.replayed[p.ahead[len(p.ahead)-1]] {
		p.ahead = p.ahead[:len(p.ahead)-1]
	}
}

// wasInserted reports whether a step was first declared before an older one had been reached.
func wasInserted(step *store.Step) bool {
	return step.More != nil && step.More.Precedes != 0 && step.More.Precedes < step.Number
}

// reached reports whether the current attempt has declared the step with a number.
func (p *replayProgress) reached(number uint32) bool {
	return int(number) >= len(p.replayed) || p.replayed[number]
}

// replaying reports whether the current attempt has yet to reach the last step
// that an earlier attempt recorded.
func (p *replayProgress) replaying() bool { return p.last > p.position }

// laterStep returns the number of a recorded step that lies ahead of the replay's
// current position in the handler's code, or 0 if no attempt has gone further.
func (p *replayProgress) laterStep() uint32 {
	switch {
	case p.replaying():
		return p.last
	case len(p.ahead) > 0:
		return p.ahead[len(p.ahead)-1]
	}
	return 0
}
