package sim

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/escapement-go/scheduler/store"
)

type runStatus uint8

const (
	absent runStatus = iota
	alive
	succeeded
	failed
	canceled
	expired
)

func statusOf(s store.RunState) runStatus {
	switch s {
	case store.Succeeded:
		return succeeded
	case store.Failed:
		return failed
	case store.Canceled:
		return canceled
	case store.Expired:
		return expired
	default:
		return alive
	}
}

// linearizabilityInput is an operation in the linearizability model: a client call on one
// run, or the run's completion.
type linearizabilityInput struct {
	op  ClientCallKind
	end runStatus // opEnd
}

// opEnd is the linearizability model's operation for a worker or leader ending a run.
const opEnd ClientCallKind = "end"

type linearizabilityOutput struct {
	outcome CallOutcome
	found   runStatus // OpGet
}

// checkLinearizable verifies that the calls on each run are linearizable. Workflows
// are excluded because they do not finish atomically.
func checkLinearizable(s *Trace) (b Violations) {
	histories := make(map[store.RunID][]porcupine.Operation)
	for i := range s.Calls {
		c := &s.Calls[i]
		if c.Outcome == Rejected || c.Op == OpGet && (!c.Linearizable || c.Outcome == Unknown) || c.Work.isWorkflow() {
			continue
		}
		end := int64(math.MaxInt64)
		if c.Outcome != Unknown {
			end = c.End.UnixNano()
		}
		for _, id := range c.Runs {
			op := porcupine.Operation{ClientId: i, Input: linearizabilityInput{op: c.Op}, Call: c.Begin.UnixNano(), Output: linearizabilityOutput{outcome: c.Outcome}, Return: end}
			if c.Op == OpGet && c.Outcome == Done {
				op.Output = linearizabilityOutput{Done, statusOf(c.State)}
			}
			histories[id] = append(histories[id], op)
		}
	}

	s.addEnds(histories)
	for id, ops := range histories {
		if enqueuedByClient(ops) && porcupine.CheckOperationsTimeout(runModel, ops, 10*time.Second) == porcupine.Illegal {
			b.add("calls on run %v are not linearizable: %s", id, describeOps(ops))
		}
	}
	return b
}

func enqueuedByClient(ops []porcupine.Operation) bool {
	return slices.ContainsFunc(ops, func(op porcupine.Operation) bool { return op.Input.(linearizabilityInput).op == OpEnqueue })
}

// addEnds adds an opEnd operation to histories for each run completion in the Raft log.
// The operation may take effect at any time after its log entry was written.
func (s *Trace) addEnds(histories map[store.RunID][]porcupine.Operation) {
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Events {
			e := &a.Events[j]
			if e.Kind != store.EventFinished || e.Run.State == store.Canceled || histories[e.Run.ID] == nil {
				continue
			}
			histories[e.Run.ID] = append(histories[e.Run.ID], porcupine.Operation{
				ClientId: -1 - i, Input: linearizabilityInput{opEnd, statusOf(e.Run.State)}, Output: linearizabilityOutput{outcome: Done},
				Call: a.At.UnixNano(), Return: math.MaxInt64,
			})
		}
	}
}

// runModel is the sequential specification of a run.
var runModel = (&porcupine.NondeterministicModel{
	Init: func() []any { return []any{absent} },
	Step: func(state, input, output any) []any {
		return step(state.(runStatus), input.(linearizabilityInput), output.(linearizabilityOutput))
	},
	Equal: func(a, b any) bool { return a == b },
}).ToModel()

// step returns the states that a run may be in after a modeled operation.
func step(is runStatus, in linearizabilityInput, out linearizabilityOutput) []any {
	if out.outcome == Unknown { // may or may not have taken effect
		after := []any{is}
		for _, to := range step(is, in, linearizabilityOutput{outcome: Done}) {
			if to != is {
				after = append(after, to)
			}
		}
		return after
	}

	may := func(ok bool, to runStatus) []any {
		if !ok {
			return nil
		}
		return []any{to}
	}

	switch in.op {
	case OpEnqueue:
		return may(is == absent && out.outcome == Done, alive)
	case OpRepeat:
		if out.outcome == Conflict {
			return may(is != absent, is)
		}
		return may(is == absent && out.outcome == Done, alive)
	case opEnd:
		return may(is == alive, in.end)
	case OpGet:
		return may(out.outcome == Missing && is == absent || out.outcome == Done && out.found == is, is)
	case OpCancel:
		switch out.outcome {
		case Missing:
			return may(is == absent, is)
		case Conflict:
			return may(is > alive, is)
		default:
			return may(is == alive, canceled)
		}
	case OpReschedule:
		switch out.outcome {
		case Missing:
			return may(is == absent, is)
		case Conflict: // running or finished
			return may(is != absent, is)
		default:
			return may(is == alive, is)
		}
	case OpRetry:
		switch out.outcome {
		case Missing:
			return may(is == absent, is)
		case Conflict: // succeeded, running, or retried and finished again
			return may(is != absent, is)
		default:
			return may(is == alive || is == failed || is == canceled || is == expired, alive)
		}
	default:
		return nil
	}
}

func describeOps(ops []porcupine.Operation) string {
	var text strings.Builder
	for _, op := range ops {
		in, out := op.Input.(linearizabilityInput), op.Output.(linearizabilityOutput)
		until := "never"
		if op.Return != math.MaxInt64 {
			until = time.Unix(0, op.Return).UTC().Format(clockFormat)
		}
		fmt.Fprintf(&text, "\n      %s … %s %s: %s", time.Unix(0, op.Call).UTC().Format(clockFormat), until, in.op, answerNames[out.outcome])
		switch in.op {
		case opEnd:
			text.WriteString(" " + statusNames[in.end])
		case OpGet:
			text.WriteString(" " + statusNames[out.found])
		default:
		}
	}
	return text.String()
}

var (
	statusNames = [...]string{"absent", "alive", "succeeded", "failed", "canceled", "expired"}
	answerNames = [...]string{"unknown", "done", "refused", "missing", "conflict"}
)
