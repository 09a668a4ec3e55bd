package ai

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// actionChange gives the stored runs of a task new options. It goes through the HTTP API, which
// parses them and applies the author's tenant scope.
const actionChange = "change"

func (p *Proposal) changesRuns() bool {
	return p.Action != nil && (p.Action.Do == actionChange || p.Action.Task != "" || p.Action.Options != nil)
}

// planRunChange validates a change of options, and records its dry run for the reviewer.
func (pl *proposalPlanner) planRunChange(ctx context.Context, p *Proposal) error {
	act := p.Action
	hasOtherTarget := p.Schedule != "" || p.Queue != "" || len(act.Runs) > 0 || act.Filter != nil || !act.From.IsZero() || !act.To.IsZero()
	if act.Do != actionChange || act.Task == "" || act.Options == nil || hasOtherTarget {
		return fmt.Errorf("action change needs a task and options and nothing else, and retry takes options only with runs: %w", scheduler.ErrInvalid)
	}

	var preview console.Preview
	query := url.Values{"action": {actionChange}, "task_exact": {act.Task}, "options": {string(act.Options)}}
	access := consoleAccess{Caller: Caller{Name: p.Author, Tenant: p.Tenant}, changeRuns: true}
	if err := pl.console.get(ctx, access, "runs/preview?"+query.Encode(), &preview); err != nil {
		return err
	}
	if preview.Will == 0 {
		return fmt.Errorf("none of the %d pending and failed runs of task %q would change%s: %w", preview.Matching, act.Task, describeSkipped(preview.Left), scheduler.ErrInvalid)
	}

	p.Effect.Count = preview.Will
	differences := make(map[string]int)
	for _, d := range preview.Differences {
		differences[d.Text] = d.N
	}
	p.Evidence = append(p.Evidence, differenceFacts(differences)...)
	for _, left := range preview.Left {
		p.Evidence = append(p.Evidence, Fact{"skipped: " + left.Reason, formatCount(left.N)})
	}
	for _, w := range preview.Warnings {
		p.Evidence = append(p.Evidence, Fact{"warning", w.Text})
	}
	return nil
}

// differenceFacts lists the most common differences of a change, given the number of runs with each.
func differenceFacts(runs map[string]int) (facts []Fact) {
	const maxDifferences = 10 // a proposal must fit in a record
	texts := slices.SortedFunc(maps.Keys(runs), func(a, b string) int { return cmp.Or(runs[b]-runs[a], cmp.Compare(a, b)) })
	for _, text := range texts[:min(len(texts), maxDifferences)] {
		facts = append(facts, Fact{text, formatCount(runs[text])})
	}
	return append(facts, countFact("other differences", max(len(texts)-maxDifferences, 0))...)
}

func describeSkipped(list []console.LeftAlone) (text string) {
	for _, left := range list {
		text += fmt.Sprintf("; %d skipped (%s)", left.N, left.Reason)
	}
	return text
}

// changeRuns applies an approved change of options, and describes the outcome. It fails if many
// more runs would change than the reviewer saw.
func (ca *proposalApplier) changeRuns(ctx context.Context, p *Proposal, by string) (outcome string, _ error) {
	var op console.Operation
	access := consoleAccess{Caller: Caller{Name: by, Tenant: p.Tenant}, changeRuns: true}
	body, err := json.Marshal(map[string]any{"options": p.Action.Options, "count": p.Effect.Count, "note": p.note()})
	if err == nil {
		err = ca.console.call(ctx, access, http.MethodPost, "runs/change?task_exact="+url.QueryEscape(p.Action.Task), bytes.NewReader(body), &op)
	}

	poll := time.NewTicker(100 * time.Millisecond)
	defer poll.Stop()
	for err == nil && op.Ended.IsZero() {
		select {
		case <-poll.C:
			err = ca.console.get(ctx, access, "operations/"+op.ID.String(), &op)
		case <-ctx.Done():
			err = fmt.Errorf("operation %v continues in the background: %w", op.ID, context.Cause(ctx))
		}
	}
	if err == nil && op.State != "done" {
		err = fmt.Errorf("operation %v %s: %s", op.ID, op.State, op.Reason)
	}

	outcome = fmt.Sprintf("%d changed", op.Done)
	if op.Left != nil {
		outcome += describeSkipped(*op.Left)
	}
	if op.Warnings != nil {
		outcome += "; warning: " + (*op.Warnings)[0].Text // a proposal must fit in a record
	}
	return outcome, err
}
