package ai

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
)

// An AffectedRun is a run that a proposal would retry or cancel. Its texts are redacted
// and truncated.
type AffectedRun struct {
	ID      scheduler.RunID `json:"id"`
	Task    string          `json:"task,omitzero"`
	Tenant  string          `json:"tenant,omitzero"`
	State   string          `json:"state"` // "unavailable" if the run cannot be read, as after its deletion
	Error   string          `json:"error,omitzero"`
	LastLog string          `json:"last_log,omitzero"`

	// OutcomeUnknown means that the last attempt timed out or ended without an answer from
	// its handler, so a retry may repeat its side effects.
	OutcomeUnknown bool `json:"outcome_unknown,omitzero"`
}

// review returns a proposal that c may see, with the current state of its runs.
func (pl *proposalPlanner) review(ctx context.Context, c Caller, id string) (Proposal, error) {
	p, err := pl.proposals.getVisible(ctx, c, id)
	p.Runs = pl.describeRuns(ctx, &p)
	return p, err
}

// describeRuns returns the value of p.Runs.
func (pl *proposalPlanner) describeRuns(ctx context.Context, p *Proposal) []AffectedRun {
	if p.State != Open || p.Action == nil || len(p.Action.Runs) == 0 {
		return nil
	}

	// Logs are on the nodes that ran them. One that is down must not hold up the others.
	ctx = cpubudget.Unmetered(ctx)
	runs := make([]AffectedRun, len(p.Action.Runs))
	var reading sync.WaitGroup
	for i, id := range p.Action.Runs {
		reading.Go(func() { runs[i] = pl.readRun(ctx, p.Tenant, id) })
	}
	reading.Wait()

	const maxText = 300
	for i := range runs { // on this goroutine, where a panic of [Config.Redact] is recovered
		r := &runs[i]
		r.Error = truncateText(pl.redact.summarizeError(r.Error), maxText)
		r.LastLog = pl.redact.excerpt(r.LastLog, maxText)
	}
	return runs
}

// readRun reads a run of the given tenant, or of any if that is empty. It does not redact.
func (pl *proposalPlanner) readRun(ctx context.Context, tenant string, id scheduler.RunID) AffectedRun {
	const timeout = 5 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	r, err := pl.sched.Get(ctx, id)
	if err != nil || tenant != "" && r.Tenant != tenant {
		return AffectedRun{ID: id, State: "unavailable"}
	}

	lastLog, err := pl.lastLogLine(ctx, id)
	if err != nil {
		lastLog = "(unavailable)"
	}
	return AffectedRun{id, r.Task, r.Tenant, r.State.String(), r.Error, lastLog, outcomeUnknown(&r)}
}

// lastLogLine returns the last line of a run's log that is not blank. It reads through the
// console, which checks its user's right to read that log.
func (pl *proposalPlanner) lastLogLine(ctx context.Context, id scheduler.RunID) (_ string, err error) {
	defer func() {
		if cause := recover(); cause != nil { // the console aborts an incomplete download
			err = fmt.Errorf("read log: %v", cause)
		}
	}()

	var log struct{ Lines []scheduler.LogLine }
	err = pl.console.get(ctx, consoleAccess{readInput: true}, fmt.Sprintf("runs/%v/log?last=5", id), &log)
	for _, line := range slices.Backward(log.Lines) {
		if strings.TrimSpace(line.Text) != "" {
			return line.Text, err
		}
	}
	return "", err
}

// outcomeUnknown reports whether r may have taken effect although it did not succeed.
func outcomeUnknown(r *scheduler.Run) bool {
	if r.OutcomeUnknown {
		return true
	}
	if len(r.Attempts) == 0 || r.State == scheduler.Succeeded {
		return false
	}
	last, timeout := r.Attempts[len(r.Attempts)-1], timeoutOf(r)
	timedOut := timeout > 0 && !last.Started.IsZero() && last.Finished.Sub(last.Started) >= timeout
	return timedOut || last.Outcome == "crashed" || last.Outcome == "interrupted"
}
