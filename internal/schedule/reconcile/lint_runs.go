package reconcile

import (
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/breakage"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Limits of the pending runs that Lint examines, so that its cost does not follow the backlog.
// A codec may fetch each input from another service.
var (
	maxLintedRuns    = threshold.New(100_000, 1000)
	maxLintedInputs  = threshold.New(1000, 100) // per task
	maxLintedEncoded = threshold.New(20, 10)    // per task
)

// runBatch is the number of runs whose payloads are read together.
const runBatch = 256

// LintRuns checks the oldest pending runs, and returns one finding per task and cause.
func (p *Plan) LintRuns(ctx context.Context) (found []forecast.LintFinding, err error) {
	if p.stored == nil || p.stored.node.Replica.Historical() {
		return nil, nil
	}
	scan := &runScan{plan: p, tally: new(breakage.Tally), inputs: make(map[string]int), encoded: make(map[string]int)}
	if err := scan.run(ctx, func(int) {}); err != nil && !errors.Is(err, store.ErrCorrupt) { // Health reports that
		return nil, err
	}

	for _, f := range scan.tally.Findings() {
		text := fmt.Sprintf(message.LintPendingRuns, f.Count, f.Example, f.Cause)
		found = append(found, forecast.LintFinding{Finding: cron.Finding{Severity: f.Severity, Rule: f.Rule, Text: text}})
	}
	return found, nil
}

// A runScan applies a plan's rules to the unfinished runs. For a deployed build, it takes a sample.
type runScan struct {
	plan  *Plan
	tally *breakage.Tally

	inputs, encoded map[string]int // examined so far, by task; only for a sample
	batch           []*store.Run   // whose inputs are yet to be checked
}

func (s *runScan) run(ctx context.Context, progress func(done int)) error {
	l, seen := s.plan.work, 0
	for r := range node.Walk(l.stored.node, (*store.State).LiveRuns) {
		if seen++; l.deployed && seen > maxLintedRuns.Get() {
			break
		}
		if seen%runBatch == 0 {
			progress(seen)
			if err := s.checkBatch(ctx); err != nil {
				return err
			}
		}
		s.cover(r)
		if !needsHandler(r) || s.plan.supersedes(r) {
			continue
		}

		task := r.Spec.Task
		switch t := l.rules(task); {
		case t.lost.Found():
			s.add(r, t.lost)
		case t.defaults == nil && task != StepsTask:
		case !l.deployed:
			s.batch = append(s.batch, r)
		case s.inputs[task] < maxLintedInputs.Get():
			s.inputs[task]++
			s.batch = append(s.batch, r)
		}
	}
	return s.checkBatch(ctx)
}

// cover counts a run as examined or skipped.
func (s *runScan) cover(r *store.Run) {
	if s.plan.work.deployed || r.Step != nil && r.Step.Kind != store.StepTask {
		return
	}
	s.tally.Cover(breakage.Runs, !r.AtSite() && s.plan.work.examines(r.Spec))
	if steps := r.Steps(); steps != nil {
		s.tally.Skipped.Add(breakage.UnreadSignals, len(steps.Signals))
	}
}

// needsHandler reports whether a process of this cluster may still call r's handler.
func needsHandler(r *store.Run) bool {
	isTask := r.Step == nil || r.Step.Kind == store.StepTask
	return isTask && !r.Becomes().Final() && !r.AtSite() && !runspec.RequiresSite(r.Spec.Labels)
}

// supersedes reports whether applying the plan would rewrite or cancel the run r.
func (p *Plan) supersedes(r *store.Run) bool {
	if r.More == nil || r.More.Schedule == "" {
		return false
	}
	next, changed := p.changes[r.More.Schedule]
	unstarted := r.Attempt == 0 && r.Steps() == nil
	switch {
	case !changed:
		return false
	case next != nil:
		return unstarted && p.redefined[next.ID]
	}
	cfg := p.work.cfg
	return unstarted && r.More.Late || cfg.Authoritative && !cfg.provides(r.Spec.Task) // see cancelStranded
}

func (s *runScan) checkBatch(ctx context.Context) error {
	batch := s.batch
	s.batch = s.batch[:0]
	if err := s.plan.stored.node.Replica.Raft().LoadPayloads(batch); err != nil {
		return err
	}
	for _, r := range batch {
		if r != nil && !r.State.Final() && !r.PayloadLost() && ctx.Err() == nil {
			if err := s.checkInput(ctx, r); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

func (s *runScan) checkInput(ctx context.Context, r *store.Run) error {
	l, task := s.plan.work, r.Spec.Task
	if r.More != nil && len(r.More.Checkpoint) > 0 {
		s.tally.Cover(breakage.Checkpoints, false)
	}
	if l.rules(task).opaque {
		s.tally.Cover(breakage.CustomDecoders, false)
	}
	source, payload, err := l.stored.node.Workflows.StoredInput(r)
	if source == nil {
		return err
	}

	encoded := isEncoded(ctx, payload)
	if encoded && l.deployed {
		if s.encoded[task]++; s.encoded[task] > maxLintedEncoded.Get() || l.cfg.localTask(task) == nil {
			return nil
		}
	}
	input, err := decodePayload(ctx, l.cfg.Codec, source, payload)
	switch {
	case err != nil: // its text may quote the payload
		s.add(r, breakage.Problem{
			Name:     breakage.Name("input-codec", task),
			Severity: cron.Fault, Rule: forecast.RuleInput, Task: task, Cause: fmt.Sprintf(message.InputCodecFailed, task),
			Remedy: "give this build the codec and the keys with which the input was stored",
		})
	case task != StepsTask:
		found := l.rules(task).lintInput(task, input, encoded && l.deployed)
		s.add(r, l.withGaps(found, task, input)...)
	case r.Steps() == nil: // otherwise its steps are runs by now
		for _, call := range callsOf(r.Spec, input) {
			s.add(r, l.checkCall(&call)...)
		}
	}
	return nil
}

// isEncoded reports whether payload can be read only with a codec.
func isEncoded(ctx context.Context, payload []byte) bool {
	_, err := decodePayload(ctx, nil, nil, payload)
	return err != nil
}

func decodePayload(ctx context.Context, codec worker.Codec, r *store.Run, payload []byte) (_ []byte, err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("the codec panicked")
		}
	}()
	return worker.Open(ctx, codec, r, payload)
}

func (s *runScan) add(r *store.Run, problems ...breakage.Problem) {
	kind := breakage.Run
	if r.Step != nil && !s.plan.work.deployed {
		kind = breakage.Step
	}
	for _, p := range problems {
		s.tally.Add(p, kind, func() string { return r.ID.String() })
	}
}
