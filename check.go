package scheduler

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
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
	Severity Severity  `json:"severity"` // a [Fault] fails the check, and a [Warning] does not
	Rule     cron.Rule `json:"rule"`     // "handler", "workflow", [RuleInput], [RuleBlocked] or [RuleRefused]
	Task     string    `json:"task"`
	Cause    string    `json:"cause"`
	Kind     string    `json:"kind"` // of the items: "run", "step", "schedule" or "workflow"
	Count    int       `json:"count"`
	Example  string    `json:"example"` // the ID of one item
	Remedy   string    `json:"remedy"`
}

// String formats f on three lines.
func (f CheckFinding) String() string {
	items := fmt.Sprintf("%d %ss of task %q, such as %s", f.Count, f.Kind, f.Task, f.Example)
	if f.Count == 1 {
		items = fmt.Sprintf("1 %s of task %q: %s", f.Kind, f.Task, f.Example)
	}
	return fmt.Sprintf("%v: %s\n  affects: %s\n  remedy:  %s", f.Severity, f.Cause, items, f.Remedy)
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
//   - A declared schedule would be rejected.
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
	dir, err := os.MkdirTemp("", "escapement-check-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // temporary files

	cfg, err := newSchedulerConfig(slices.Concat([]Option{WithDataDir(dir)}, opts)) // some options require one
	if err != nil {
		return nil, err
	}
	var tally breakage.Tally
	if err := checkCopy(ctx, cfg, source, dir, &tally); err != nil {
		return nil, nodeerr.WithRemedy(nodeerr.StorageError(err), source)
	}

	var faults []string
	for _, f := range tally.Findings() {
		public := CheckFinding{f.Severity, f.Rule, f.Task, f.Cause, string(f.Kind), f.Count, f.Example, f.Remedy}
		if found = append(found, public); f.Severity == Fault {
			faults = append(faults, public.String())
		}
	}
	if len(faults) > 0 {
		return found, fmt.Errorf("stored work would break: %w\n%s", ErrConflict, strings.Join(faults, "\n"))
	}
	return found, nil
}

// WithWorkflowCheck makes [Check] also replay unfinished workflows, one for each distinct
// position. It is a fault if one would repeat a renamed step, run a new step before one that
// it has recorded, be unable to use a recorded result or wait, or panic. [New] ignores it.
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
	if err := componentsOf(view).reconciler.Check(ctx, tally, progress.Set); err != nil || !cfg.checkWorkflows {
		return err
	}
	return workflowcheck.Run(ctx, n, tally, progress.Set)
}
