package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/store"
)

// WorkerDeclarations holds what a remote worker declares for its application.
type WorkerDeclarations struct {
	Prune     bool
	Zone      string // default for the cron expressions in Files
	Schedules []*ScheduleDefinition
	Files     []WorkerFile
	Queues    map[string]store.Queue

	AppliesChanges bool // see [Config]
}

// A WorkerFile is a schedule file that a worker has read.
type WorkerFile struct {
	Name string
	Data []byte
}

var errWorkerWithoutApp = fmt.Errorf("on a remote worker, WithSchedule, WithCron, WithScheduleFile and WithQueue require WithApp to name their owner: %w", store.ErrInvalid)

// ForWorker returns the declarations that a remote worker with the configuration c sends
// to the cluster, or nil if there are none. It reads and checks the schedule files.
func (c *Config) ForWorker() (*WorkerDeclarations, error) {
	switch {
	case len(c.Schedules)+len(c.Queues) == 0 && c.File == "" && !c.Prune:
		return nil, nil
	case c.App == "":
		return nil, errWorkerWithoutApp
	}

	w := &WorkerDeclarations{Prune: c.Prune, Zone: c.Zone, Queues: c.Queues, AppliesChanges: c.AppliesChanges}
	for _, d := range c.Schedules {
		if id := d.Schedule.ID; c.localTask(d.Schedule.Spec.Task) != nil { // the node has the defaults of other tasks
			var err error
			if d, err = c.Complete(d); err != nil {
				return nil, fmt.Errorf("schedule %q: %w", id, err)
			}
		}
		w.Schedules = append(w.Schedules, d)
	}

	if _, err := c.ReadFiles(c.File); err != nil {
		return nil, err
	}
	for _, name := range listFiles(c.File).names {
		data, err := schedfile.ReadFile(name)
		if err != nil {
			return nil, err
		}
		w.Files = append(w.Files, WorkerFile{name, data})
	}
	return w, nil
}

// A WorkerRequest applies a remote worker's declarations once. It starts no goroutine and
// keeps no state: the worker repeats what has to wait, through any node.
type WorkerRequest struct {
	r        *Reconciler
	files    *DeclaredSchedules
	warnings strings.Builder // one log record per line

	pauseEdits []*ScheduleDefinition // see [WorkerRequest.TrackPaused]
}

// NewWorkerRequest decodes and checks the declarations w of the worker with the session
// ses, without changing anything. Errors include [store.ErrInvalid].
func (r *Reconciler) NewWorkerRequest(ctx context.Context, ses *store.Session, w *WorkerDeclarations) (*WorkerRequest, error) {
	if ses.App == "" {
		return nil, errWorkerWithoutApp
	}
	if err := r.node.Replica.AwaitAllWrites(ctx); err != nil {
		return nil, err
	}

	cfg := &Config{
		App: ses.App, Generation: ses.Gen, Prune: w.Prune, Zone: w.Zone, MaxPayload: r.cfg.MaxPayload, Queues: w.Queues,
		HasTask: func(string) bool { return false }, ofWorker: true, AppliesChanges: w.AppliesChanges,
		SkipsDrain: edition.Edition(ses.Edition).Has(edition.DrainIsOutage),
	}
	cfg.workerDefaults = func(task string) runspec.RunTemplate {
		for _, v := range r.taskVersions(task).All { // during a deploy, another one may be in force
			if slices.Contains(ses.Defaults, v.ID) {
				return runspec.TemplateOf(&v.Defaults)
			}
		}
		return cfg.taskDefaults(task).template()
	}
	for _, f := range w.Files {
		cfg.Sources = append(cfg.Sources, ScheduleFileSource{Name: cmp.Or(f.Name, "schedules"), Read: func(context.Context) ([]byte, error) { return f.Data, nil }})
	}
	q := &WorkerRequest{r: New(cfg, r.node)}
	q.r.log = slog.New(slog.NewMultiHandler(r.log.With(keyWorker, ses.Node).Handler(), q.warningHandler()))

	ids := make(map[string]bool)
	for _, sent := range w.Schedules {
		d, err := cfg.readSent(sent)
		if ids[d.Schedule.ID] {
			err = fmt.Errorf("%w: %w", store.ErrInvalid, store.ErrDuplicate)
		}
		if err != nil {
			return nil, fmt.Errorf("schedule %q: %w", d.Schedule.ID, err)
		}
		cfg.Schedules, ids[d.Schedule.ID] = append(cfg.Schedules, d), true
	}
	if err := q.readFiles(ctx); err != nil {
		return nil, fmt.Errorf("%w: %w", store.ErrInvalid, err)
	}

	for _, d := range q.definitions() {
		if d.steps == nil && d.Schedule.Spec.Task == StepsTask { // Tasks could not list its steps
			return nil, fmt.Errorf("schedule %q: task %s is reserved; list the steps instead: %w", d.Schedule.ID, StepsTask, store.ErrInvalid)
		}
	}
	return q, nil
}

// settableCopy returns a definition with only those fields of sent that a client can set.
func settableCopy(sent *ScheduleDefinition) *ScheduleDefinition {
	d := &ScheduleDefinition{ByName: sent.ByName, Origin: sent.Origin, ZoneResolved: sent.ZoneResolved, ICSFiles: sent.ICSFiles}
	d.Schedule, d.Note = definitionOf(&sent.Schedule), sent.Note
	d.Schedule.SkipsDrain = sent.Schedule.SkipsDrain
	d.Schedule.Spec = d.Schedule.Spec.Copy()
	d.Schedule.Spec.Own, d.Schedule.Spec.Assumed, d.Schedule.Spec.AssumedEntries = 0, 0, nil // only the node derives them
	d.Schedule.Spec.Caller = nil
	if canary := sent.Canary; canary != nil {
		d.Canary = &store.Canary{Share: canary.Share, Allowed: canary.Allowed, MaxTook: canary.MaxTook, Need: canary.Need}
	}
	return d
}

// readSent validates a definition that a worker declares, and marks it as the application's.
func (c *Config) readSent(sent *ScheduleDefinition) (*ScheduleDefinition, error) {
	d := settableCopy(sent)
	d.ZoneResolved = true
	d.Schedule.App, d.Schedule.Gen = c.App, c.Generation
	if err := d.Check(); err != nil {
		return d, err
	}
	return d, c.Finalize(d)
}

func (q *WorkerRequest) readFiles(ctx context.Context) (err error) {
	cfg := q.r.cfg
	for _, source := range q.r.sources { // they are in memory, so they need no goroutine or timeout
		source.data, _ = source.Read(ctx)
		source.changes = 1
	}
	if q.files, err = cfg.ReadFiles("", q.r.sources...); err != nil {
		return err
	}
	if q.files.Owner != cfg.App {
		return fmt.Errorf("the owner %q of the schedule files differs from the worker's application %q", q.files.Owner, cfg.App)
	}
	return nil
}

// warningHandler returns a log handler that adds records to q.warnings.
func (q *WorkerRequest) warningHandler() slog.Handler {
	return slog.NewTextHandler(&q.warnings, &slog.HandlerOptions{Level: slog.LevelWarn, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey || a.Key == slog.LevelKey {
			return slog.Attr{}
		}
		return a
	}})
}

func (q *WorkerRequest) definitions() []*ScheduleDefinition {
	return slices.Concat(q.r.cfg.Schedules, q.files.Definitions)
}

// Schedules returns the IDs of the declared schedules and the tasks that they run, sorted.
func (q *WorkerRequest) Schedules() (ids, tasks []string) {
	for _, d := range q.definitions() {
		ids, tasks = append(ids, d.Schedule.ID), append(tasks, d.tasks()...)
	}
	slices.Sort(ids)
	slices.Sort(tasks)
	return ids, slices.Compact(tasks)
}

// Prunes reports whether the request deletes what the application no longer declares.
func (q *WorkerRequest) Prunes() bool { return q.r.cfg.Prune || q.files.Prune }

// Apply stores the declarations, unless one is invalid. pending, if not empty, is why the
// request must be repeated later. Errors include [store.ErrInvalid],
// [store.ErrUnknownTask], and [store.ErrConflict] for another application's schedule.
func (q *WorkerRequest) Apply(ctx context.Context) (pending string, err error) {
	r, defs := q.r, q.definitions()
	if err := schedfile.Join(r.validate(ctx, defs)...); err != nil {
		return "", err
	}
	for _, w := range q.files.Warnings[:min(len(q.files.Warnings), schedfile.MaxReported)] {
		r.log.Warn("possible mistake in schedule file", keyPath, w.Pos.String(), keyError, w.Text)
	}

	ctx = cluster.By(ctx, &store.Author{Name: r.cfg.Author()})
	if err := r.node.Replica.DeclareQueues(ctx, slices.Collect(maps.Values(r.cfg.Queues)), r.cfg.App, r.cfg.Generation, r.log); err != nil {
		return "", err
	}
	if err := q.applyPauseEdits(ctx); err != nil {
		return "", err
	}
	if _, err := r.declareAll(ctx, defs, &r.codeDeferred); err != nil {
		return "", err
	}
	if err := q.applyPauseEdits(ctx); err != nil { // of schedules that have just returned
		return "", err
	}

	waits, err := r.pruneOnce(ctx, q.files, r.sources, true)
	if err == nil && r.reviewQueues() {
		var done bool
		done, err = r.pruneQueuesOnce(ctx)
		waits = waits || !done
	}
	switch cause := r.codeDeferred.Load(); {
	case err != nil:
		return "", err
	case cause != nil:
		return (*cause).Error(), nil
	case waits:
		return "nothing is pruned while an older release of the application is running", nil
	}
	return "", nil
}

// Warnings returns what [WorkerRequest.Apply] has logged for the attention of the
// worker's operator.
func (q *WorkerRequest) Warnings() []string {
	return strings.FieldsFunc(q.warnings.String(), func(r rune) bool { return r == '\n' })
}
