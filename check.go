package scheduler

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/breakage"
	"github.com/escapement-go/scheduler/internal/node"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/workflowcheck"
)

// A CheckFinding summarizes the stored items in which [Check] found the same problem. It has
// the names of fields and steps, but no values.
type CheckFinding struct {
	Severity Severity  `json:"severity"` // a [Fault] fails the check, a [Warning] does not, and a [Note] was accepted
	Rule     cron.Rule `json:"rule"`     // "handler", "workflow", "acceptance", [RuleInput], [RuleBlocked] or [RuleRefused]
	Task     string    `json:"task"`
	Cause    string    `json:"cause"`
	Kind     string    `json:"kind"` // of the items: "run", "step", "schedule" or "workflow"
	Count    int       `json:"count"`
	Example  string    `json:"example"` // the ID of one item
	Remedy   string    `json:"remedy"`

	// Name identifies the problem for [WithAcceptedFindings], and does not change between
	// checks or releases. It is empty if the finding cannot be accepted.
	Name string `json:"name,omitzero"`
}

// String formats f on three lines, or on two if it affects no item.
func (f CheckFinding) String() string {
	if f.Count == 0 {
		return fmt.Sprintf("%v: %s\n  remedy:  %s", f.Severity, f.Cause, f.Remedy)
	}
	if f.Name != "" && f.Severity == Note {
		f.Remedy = fmt.Sprintf("none, since %q is accepted", f.Name)
	} else if f.Name != "" {
		f.Remedy += fmt.Sprintf("; or accept %q", f.Name)
	}
	items := fmt.Sprintf("%d %ss of task %q, such as %s", f.Count, f.Kind, f.Task, f.Example)
	if f.Count == 1 {
		items = fmt.Sprintf("1 %s of task %q: %s", f.Kind, f.Task, f.Example)
	}
	return fmt.Sprintf("%v: %s\n  affects: %s\n  remedy:  %s", f.Severity, f.Cause, items, f.Remedy)
}

// A CheckResult is the result of [Scheduler.Check].
type CheckResult struct {
	Findings []CheckFinding `json:"findings"`

	// Examined and Skipped count stored items under the keys "runs", "schedules", "workflows",
	// "results" and "typed_errors". Skipped also has "checkpoints", "failed_runs",
	// "unread_signals" and "fields_of_custom_decoders". Zeros are omitted.
	Examined map[string]int `json:"examined"`
	Skipped  map[string]int `json:"skipped"`
}

// Check reports the stored work that a release of the application would break, before it is
// deployed or rolled back to. opts are the release's options for [New]. source is a
// [Scheduler.Backup] file, a [WithBackups] directory, or the data directory of a stopped node.
//
// It examines every unfinished run and step, and every schedule as it would be once the
// declarations are applied. These are faults:
//
//   - The application ([WithApp]) no longer has the task or the custom trigger. Tasks of other
//     programs are accepted, and so are those in [WithTasks].
//   - The input, or a command's parameter, no longer decodes.
//   - The handler ignores a stored field that the last release read. If that release recorded
//     no fields, as below format level 7, an ignored field is a warning.
//   - A stored field is null, and is no longer a pointer.
//   - A result or typed error in an unfinished workflow would lose data in one of these ways.
//   - A declared schedule would be rejected.
//
// A new field that stored inputs lack is a warning. [WithAcceptedFindings] accepts a change
// that is intended. [Scheduler.Check] also returns how much was examined.
//
// Check calls decoders, the codec and the factories of custom triggers, but no handler; see
// [WithWorkflowCheck]. It opens no port and does not modify source, which it copies to
// [os.TempDir]. An encrypted backup needs encryption.WithBackupKeys. Progress is logged at
// level Info every two seconds.
//
// The findings are sorted by severity. If any is a [Fault], they are returned with an error
// that lists the faults and matches [ErrConflict].
//
// Other errors: those of New; [ErrNotFound], [ErrCorrupt], [ErrNewer]; [ErrInUse] if a node
// is using the directory; the context's error.
func Check(ctx context.Context, source string, opts ...Option) (found []CheckFinding, err error) {
	defer annotate(&err, "check %s", source)
	cfg, err := newSchedulerConfig(slices.Concat([]Option{WithDataDir(os.TempDir())}, opts)) // some options require one; it is never opened
	if err != nil {
		return nil, err
	}
	result, err := checkSource(ctx, cfg, source)
	return result.Findings, err
}

// Check is like the function [Check] for the options of s, including those from [Scheduler.Add].
// opts apply to this call only, and are usually [WithWorkflowCheck] and [WithAcceptedFindings].
// The result is also valid with an error that matches [ErrConflict].
//
// Call it in place of Start: it neither starts nor changes s. A replayed workflow that calls s
// itself outside of a step gets the errors of an unstarted scheduler. If s has started, such a
// call takes effect.
func (s *Scheduler) Check(ctx context.Context, source string, opts ...Option) (result CheckResult, err error) {
	defer annotate(&err, "check %s", source)
	if s == nil {
		return result, fmt.Errorf("the Scheduler is nil: %w", ErrInvalid)
	}
	cfg := componentsOf(s).cfg.clone()
	if err := cfg.apply(opts); err != nil {
		return result, err
	}
	return checkSource(ctx, cfg, source)
}

// checkSource checks the build that cfg describes. It modifies cfg.
func checkSource(ctx context.Context, cfg *schedulerConfig, source string) (result CheckResult, err error) {
	dir, err := os.MkdirTemp("", "escapement-check-")
	if err != nil {
		return result, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // temporary files
	cfg.Dir = dir

	tally := breakage.Tally{Examined: breakage.Counts{}, Skipped: breakage.Counts{}}
	tally.Accept(cfg.AcceptedFindings...)
	if err := checkCopy(ctx, cfg, source, dir, &tally); err != nil {
		return result, nodeerr.WithRemedy(nodeerr.StorageError(err), source)
	}
	result.Examined, result.Skipped = tally.Examined, tally.Skipped

	var faults []string
	for _, f := range tally.Findings() {
		public := CheckFinding{f.Severity, f.Rule, f.Task, f.Cause, string(f.Kind), f.Count, f.Example, f.Remedy, f.Name}
		result.Findings = append(result.Findings, public)
		if f.Severity == Fault {
			faults = append(faults, public.String())
		}
	}
	if len(faults) > 0 {
		return result, fmt.Errorf("stored work would break: %w\n%s", ErrConflict, strings.Join(faults, "\n"))
	}
	return result, nil
}

// WithAcceptedFindings makes [Check] report the findings with the given names as a [Note], so
// that an intended change passes. A final "*" matches any rest of a name. A name that matches
// no finding causes a warning. Repeated options add up.
//
// Under [WithEdition], a node or remote worker also executes an accepted new step, such as
// "new-step:order:take payment", where its workflow would wait because it seems to repeat work.
func WithAcceptedFindings(names ...string) Option {
	if slices.Contains(names, "") {
		return errorOption(fmt.Errorf("the name of an accepted finding must not be empty: %w", ErrInvalid))
	}
	names = slices.Clone(names)
	return optionFunc(func(c *schedulerConfig) { c.AcceptedFindings = slices.Concat(c.AcceptedFindings, names) })
}

// WithWorkflowCheck makes [Check] also replay unfinished workflows, one for each distinct
// position. It is a fault if one would repeat a renamed step, run a new step before one that
// it has recorded, be unable to use a recorded result or wait, or panic. [New] ignores it.
// A replay that finds a new step is repeated, to tell a change from the order of a map.
//
// No step is executed, but the middleware and the handler's code outside of steps are, with a
// read-only client. A replay that takes more than ten seconds, or returns an error early,
// causes a warning. As always, a panic on a goroutine that the handler starts ends the process.
func WithWorkflowCheck() Option {
	return optionFunc(func(c *schedulerConfig) { c.checkWorkflows = true })
}

// checkCopy copies source to dir, and adds the problems that cfg has with it to tally.
func checkCopy(ctx context.Context, cfg *schedulerConfig, source, dir string, tally *breakage.Tally) (err error) {
	log := slog.New(cfg.LogHandler)
	progress := breakage.StartProgress(log)
	defer progress.Stop()

	past, warnings, err := storageops.CopySource{Path: source, Keys: cfg.BackupKeys, OpenLog: cfg.OpenLog, Progress: progress.Set}.Copy(ctx, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, past.Storage.Close()) }()
	progress.Loaded(past.State.Meta().Wall, past.State.Live(), past.State.NumSchedules(), warnings)

	view := newScheduler(&schedulerComponents{cfg: cfg})
	n, err := node.NewOfflineView(ctx, cfg.nodeConfig(view), past)
	if err != nil {
		return err
	}
	view.components.Store(componentsFor(cfg, n))
	if err := componentsOf(view).reconciler.Check(ctx, tally, progress.Set); err != nil {
		return err
	}

	build := workflowcheck.Config{Replay: cfg.checkWorkflows, ResultType: func(task string) reflect.Type { return cfg.inputs[task].resultType }}
	if err := workflowcheck.Run(ctx, n, build, tally, progress.Set); err != nil {
		return err
	}
	progress.Finished(tally)
	return nil
}
