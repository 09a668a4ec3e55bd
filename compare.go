package scheduler

import (
	"cmp"
	"context"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/store"
)

// A RunComparison describes how a run differs from the last success before it.
type RunComparison struct {
	Run         RunID     `json:"run"`
	LastSuccess RunID     `json:"last_success,omitzero"` // zero, like the fields below, if none is retained
	SucceededAt time.Time `json:"succeeded_at,omitzero"`

	// Changes lists the fields that are known for both runs and differ: "command" (from
	// a commands file), "schedule_version", "release" (the worker's generation; see
	// [WithApp]) and "worker". Releases are recorded from format level 6.
	Changes []Change `json:"changes,omitempty"`

	// NewLines holds the first and last ten log lines that the success did not have,
	// ignoring times, durations and IDs. Of new lines that differ only in their values,
	// only the first is listed. OmittedLines counts the other new lines.
	NewLines     []string `json:"new_lines,omitempty"`
	OmittedLines int      `json:"omitted_lines,omitzero"`

	// LogsIncomplete reports that part of either log was dropped or unreachable.
	LogsIncomplete bool `json:"logs_incomplete,omitzero"`
}

// CompareWithLastSuccess returns what changed between a run and the newest earlier
// success of its schedule or, if it has no schedule, of its task and queue. Both runs have
// the same tenant, and the success is not one that [Scheduler.Resolve] recorded. A step
// without a task of its own, such as an inline step, has no last success.
//
// It reads the log of each run's last attempt, or of the last unsuccessful one if the run
// is retrying. Like [Scheduler.Logs], it does not redact the lines.
//
// Errors: [ErrNotFound], [ErrCorrupt], or the context's error.
func (s *Scheduler) CompareWithLastSuccess(ctx context.Context, id RunID) (RunComparison, error) {
	run, stored, err := getRun(ctx, s, id)
	if err != nil {
		return RunComparison{}, err
	}
	c := RunComparison{Run: run.ID}
	success, err := findLastSuccess(ctx, s, &run)
	if err != nil {
		return c, opError(err, "find the last success before run %v", id)
	}
	if success == nil {
		return c, nil
	}

	lines := runlog.NewDiff()
	before, err := readAttemptFacts(ctx, s, success, lines.AddBaseline)
	if err != nil {
		return c, err
	}
	after, err := readAttemptFacts(ctx, s, stored, lines.Add)
	if err != nil {
		return c, err
	}

	c.LastSuccess, c.SucceededAt = RunID(success.ID), timeFromNanos(success.Finished)
	c.NewLines, c.OmittedLines, c.LogsIncomplete = lines.New, lines.Omitted, before.hasGap || after.hasGap
	for _, change := range []Change{
		{"command", before.command, after.command},
		{"schedule_version", formatNonzero(before.scheduleVersion), formatNonzero(after.scheduleVersion)},
		{"release", formatNonzero(before.generation), formatNonzero(after.generation)},
		{"worker", before.worker, after.worker},
	} {
		if change.From != "" && change.To != "" && change.From != change.To {
			c.Changes = append(c.Changes, change)
		}
	}
	return c, nil
}

// findLastSuccess returns nil if there is none.
func findLastSuccess(ctx context.Context, s *Scheduler, run *Run) (*store.Run, error) {
	if run.StepKind != "" { // unrelated workflows share the task of such steps
		return nil, nil
	}

	f := RunFilter{Schedule: run.Schedule, Tenants: []string{run.Tenant}, States: []RunState{Succeeded}, Before: run.ID}
	if run.Schedule == "" {
		f.Tasks, f.Queues = []string{run.Task}, []string{run.Queue}
	}
	n := componentsOf(s).node
	for r, err := range n.Runs.List(ctx, f.query(n.Replica.Now())) {
		if err != nil || r.Resolution() == nil {
			return r, err
		}
	}
	return nil, nil
}

// attemptFacts holds the circumstances of an attempt. Unknown ones are zero.
type attemptFacts struct {
	command, worker             string
	scheduleVersion, generation uint64
	hasGap                      bool // in its log
}

// readAttemptFacts describes the attempt of r to compare, and passes its log to addLine.
func readAttemptFacts(ctx context.Context, s *Scheduler, r *store.Run, addLine func(string)) (attemptFacts, error) {
	more := cmp.Or(r.More, new(store.RunMore))
	facts := attemptFacts{worker: r.Worker, scheduleVersion: more.Version, generation: r.Gen}
	number := r.Attempt
	if !r.State.Final() && len(more.Attempts) > 0 {
		failed := more.Attempts[len(more.Attempts)-1]
		number, facts.worker = failed.Number, failed.Worker
		if failed.Session != r.Session { // only the latest lease has a generation
			facts.generation = 0
		}
	}

	for line, err := range s.Logs(ctx, RunID(r.ID), LogFilter{Attempt: int(number)}) {
		switch {
		case err != nil:
			return facts, err
		case line.Source == runlog.Gap:
			facts.hasGap = true
		case line.Source == taskinfo.SourceCommand: // a long one takes several lines
			facts.command += line.Text
		case !taskinfo.IsHeader(line.Source):
			addLine(line.Text)
		}
	}
	return facts, nil
}

func formatNonzero(n uint64) string {
	if n == 0 {
		return ""
	}
	return strconv.FormatUint(n, 10)
}
