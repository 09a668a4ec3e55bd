package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"runtime"
	"slices"
	"strings"
	"time"

	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// An Option configures a [Scheduler].
type Option interface {
	applyScheduler(any) // takes a *config; see [inside] for why it is untyped
}

type option func(*config)

func (f option) applyScheduler(c any) { f(c.(*config)) }

// config holds the resolved options passed to New.
type config struct {
	node.Config

	bases   map[string]*settings                // run defaults of locally handled tasks
	decodes map[string]func(input []byte) error // input validators of those tasks

	codec        Codec // Config.Codec is its internal adapter
	calendars    map[string][]store.Exclusion
	schedules    []*reconcile.Definition
	scheduleFile string
	sources      []reconcile.Source
	prune        bool
	zone         string // default cron time zone; empty means UTC

	drainTimeout time.Duration
	background   []func(ctx context.Context, s *Scheduler) error

	faults []error
}

// Defaults for [New].
const (
	defaultMaxPayload   = 256 << 10
	defaultDrainTimeout = 5 * time.Second
)

// Retention limits the history of finished runs and ticks. A zero field means no
// limit. History is deleted in segments of up to a million rows, so more than the
// limit may be retained, but never less. Steps that unfinished workflows still need
// are always retained.
type Retention struct {
	MaxAge   time.Duration
	MaxRuns  int64
	MaxTicks int64 // ledger rows; consecutive ticks with the same outcome share a row
	MaxBytes int64
}

var defaultRetention = Retention{MaxAge: 7 * 24 * time.Hour, MaxRuns: 10_000_000, MaxTicks: 20_000_000, MaxBytes: 8 << 30}

func newConfig(opts []Option) (*config, error) {
	c := &config{
		Config: node.Config{
			Handlers:   make(map[string]worker.Handler),
			Queues:     make(map[string]store.Queue),
			Tenants:    make(map[string]store.Queue),
			Slots:      max(32, 4*runtime.GOMAXPROCS(0)),
			MaxPayload: defaultMaxPayload,
			Retention:  dispatch.Retention(defaultRetention),

			Clock:         clock.System,
			HandlerLogger: slog.New(telemetry.Standard(math.MinInt)),
			LogTo:         telemetry.Standard(slog.LevelWarn),
		},
		bases:        make(map[string]*settings),
		decodes:      make(map[string]func([]byte) error),
		drainTimeout: defaultDrainTimeout,
	}

	for _, o := range opts {
		if o == nil {
			c.fault(fmt.Errorf("nil option: %w", ErrInvalid))
			continue
		}
		o.applyScheduler(c)
	}

	c.settleSchedules() // after all options, since their order is arbitrary
	if c.prune && c.App == "" {
		c.fault(fmt.Errorf("WithPrune requires WithApp to identify the schedules it may delete: %w", ErrInvalid))
	}
	c.checkCluster()
	if c.OpenLog != nil && c.Dir == "" && c.Storage == nil {
		c.fault(fmt.Errorf("WithLog requires WithDataDir: %w", ErrInvalid))
	}
	if c.Backups.Dir != "" && c.Dir == "" && c.Storage == nil {
		c.fault(fmt.Errorf("WithBackups requires WithDataDir: %w", ErrInvalid))
	}

	for i, fault := range c.faults {
		c.faults[i] = fmt.Errorf("scheduler: %w", fault)
	}
	return c, errors.Join(c.faults...)
}

// process returns the node configuration for s, which is nil for a remote worker.
func (c *config) process(s *Scheduler) node.Config {
	p := c.Config
	p.Host, p.Zone, p.Drain = s, cmp.Or(c.zone, "UTC"), c.drainTimeout
	if s != nil { // remote workers handle only the tasks they are authorized for
		p.Handlers = maps.Clone(c.Handlers)
		p.Handlers[reconcile.StepsTask] = handler(graphHandler(declareFileSteps))
	}
	p.Declare = func(ctx context.Context) error { return in(s).keeper.Start(ctx) }
	p.Undeclared = func() []string { return in(s).keeper.Reasons() }

	for _, f := range c.background {
		p.Background = append(p.Background, func(ctx context.Context) error { return f(ctx, s) })
	}

	for _, base := range c.bases {
		if name := base.spec.Queue; name != DefaultQueue {
			p.Uses = append(p.Uses, name)
		}
	}
	return p
}

// workerOf builds a remote worker's configuration, rejecting node-only options.
func workerOf(opts []Option) (node.Config, error) {
	c, err := newConfig(opts)
	faults := []error{err}
	for _, o := range []struct {
		name  string
		given bool
	}{
		{"WithDataDir", c.Dir != ""},
		{"WithLog", c.OpenLog != nil},
		{"WithNodeID", c.ID != ""},
		{"WithCluster", c.Cluster != nil},
		{"WithTasks", len(c.Tasks) > 0},
		{"WithCalendar", len(c.calendars) > 0},
		{"WithQueue", len(c.Queues) > 0},
		{"WithTenant", len(c.Tenants) > 0},
		{"WithSchedule or WithCron", len(c.schedules) > 0},
		{"WithScheduleFile", c.scheduleFile != ""},
		{"WithScheduleSource", len(c.sources) > 0},
		{"WithTrigger", len(c.Triggers) > 0},
		{"WithPrune", c.prune},
		{"WithZone", c.zone != ""},
		{"WithMaxPayload", c.MaxPayload != defaultMaxPayload},
		{"WithRetention", c.Retention != dispatch.Retention(defaultRetention)},
		{"WithBackups", c.Backups.Dir != ""},
		{"WithOnFailed", c.Failed != nil},
		{"WithOnRecovered", c.Recovered != nil},
		{"WithOnMissed", c.Missed != nil},
		{"WithBackground", len(c.background) > 0},
	} {
		if o.given {
			faults = append(faults, fmt.Errorf("scheduler: %s is not supported on a remote worker: %w", o.name, ErrInvalid))
		}
	}

	if err == nil && (len(c.Handlers) == 0 || c.Slots == 0) { // an invalid handler was already reported
		faults = append(faults, fmt.Errorf("scheduler: a remote worker requires a handler and a concurrency of at least 1: %w", ErrInvalid))
	}
	return c.process(nil), errors.Join(faults...)
}

// clone returns a copy to which further options can be applied.
func (c *config) clone() *config {
	d := *c
	d.Handlers, d.bases, d.decodes = maps.Clone(c.Handlers), maps.Clone(c.bases), maps.Clone(c.decodes)
	d.calendars, d.Queues, d.Triggers = maps.Clone(c.calendars), maps.Clone(c.Queues), maps.Clone(c.Triggers)
	d.Tenants = maps.Clone(c.Tenants)
	d.Tasks, d.schedules, d.sources = slices.Clip(c.Tasks), slices.Clip(c.schedules), slices.Clip(c.sources)
	d.background = slices.Clip(c.background)
	return &d
}

// fault records a validation error, if err is not nil.
func (c *config) fault(err error) {
	if err != nil {
		c.faults = append(c.faults, err)
	}
}

// WithDataDir persists all state in dir, creating it if necessary. Only one
// Scheduler can use a directory at a time. By default, state is held in memory and
// lost when the process exits.
func WithDataDir(dir string) Option {
	return option(func(c *config) {
		if dir == "" {
			c.fault(fmt.Errorf("WithDataDir: empty path: %w", ErrInvalid))
		}
		c.Dir = dir
	})
}

// WithLog selects the Raft log store; for example, boltlog.Open uses
// hashicorp/raft-boltdb. The default uses preallocated segments, with one write and
// one fsync per entry. An existing data directory cannot switch stores, and
// [Restore] always creates segments. Nodes in a cluster may differ.
func WithLog(open func(dir string) (cluster.LogStore, error)) Option {
	return option(func(c *config) {
		if open == nil {
			c.fault(fmt.Errorf("WithLog: nil function: %w", ErrInvalid))
		}
		c.OpenLog = open
		if isDefaultLog(open) {
			c.OpenLog = nil
		}
	})
}

// WithNodeID sets the node's ID, which must be unique in the cluster. The default
// is a random ID stored in the data directory.
func WithNodeID(id string) Option {
	return option(func(c *config) {
		c.fault(reconcile.Name("node ID", id))
		c.ID = id
	})
}

// WithHandler registers the function that executes a task. Handlers run
// concurrently, up to [WithConcurrency], and may be called before Start returns if
// runs are already pending. They reach the scheduler through [Execution.Client].
func WithHandler[In, Out any](task Task[In, Out], f func(ctx context.Context, in In) (Out, error)) Option {
	if f == nil {
		return refusal(fmt.Errorf("handler of task %q is nil: %w", task.name, ErrInvalid))
	}
	return handles(task.name, task.base, handler(f), decodes[In])
}

// WithFunc registers the handler for a task without a result; see [NewJob].
func WithFunc[In any](task Task[In, None], f func(ctx context.Context, in In) error) Option {
	if f == nil {
		return WithHandler[In, None](task, nil)
	}
	return WithHandler(task, func(ctx context.Context, in In) (None, error) { return None{}, f(ctx, in) })
}

// refusal returns an option that makes [New] fail with err.
func refusal(err error) Option { return option(func(c *config) { c.fault(err) }) }

// handles returns an option that registers a handler. It keeps *config out of
// generic functions, which are compiled in the caller's package; see [inside].
func handles(name string, base *settings, h worker.Handler, decodes func(input []byte) error) Option {
	return option(func(c *config) { c.addHandler(name, base, h, decodes) })
}

func (c *config) addHandler(name string, base *settings, h worker.Handler, decodes func(input []byte) error) {
	switch {
	case base == nil:
		c.fault(fmt.Errorf("handler for a zero Task; use NewTask: %w", ErrInvalid))
	case base.err != nil:
		c.fault(fmt.Errorf("task %q: %w", name, base.err))
	case c.Handlers[name] != nil || ours(name):
		c.fault(fmt.Errorf("task %q: %w", name, ErrDuplicate))
	default:
		c.Handlers[name] = h
		c.bases[name] = base
		c.decodes[name] = decodes
	}
}

// WithTasks declares tasks that this process enqueues but does not handle.
func WithTasks(names ...string) Option {
	return option(func(c *config) {
		for _, name := range names {
			c.fault(reconcile.Name("task name", name))
		}
		c.Tasks = append(c.Tasks, names...)
	})
}

// WithSchedule declares a schedule, which is created or updated at startup; see
// [Scheduler.Schedule].
//
// A declaration is applied only when it is new or has changed. Runtime edits,
// rollbacks and canary outcomes therefore survive a restart with the same
// declaration, and the difference is logged. A deleted schedule is recreated. One
// that is no longer declared keeps running unless [WithPrune] is set.
//
// Runs that have never started, including catch-up runs, receive the new input and
// options. Queued ticks still run after a trigger change, unless it switches
// between wall-clock times and an interval.
func WithSchedule(id string, trigger Trigger, call Call, opts ...ScheduleOption) Option {
	return option(func(c *config) {
		c.addSchedule(newDefinition(id, trigger, call, opts))
	})
}

// WithCron declares a task, its handler and its schedule under one name, like a
// crontab line. expr is parsed by [Cron] in the [WithZone] time zone, and opts are
// those of [WithSchedule]. Unlike with crontab, errors are retried, by default for
// several hours; see [Retry].
func WithCron(name, expr string, f func(ctx context.Context) error, opts ...ScheduleOption) Option {
	return option(func(c *config) {
		job := NewJob[None](name)
		var work func(context.Context, None) error
		if f != nil {
			work = func(ctx context.Context, _ None) error { return f(ctx) }
		}
		WithFunc(job, work).applyScheduler(c)
		WithSchedule(name, Cron(expr), job.With(None{}), opts...).applyScheduler(c)
	})
}

// WithZone sets the default IANA time zone for cron expressions in code, files and
// calls. [Zone] and a TZ= prefix override it, and other triggers, including "@every
// 90s", ignore it. The default is UTC.
//
// The zone is stored with each schedule, so a change affects only schedules that
// are declared again. Nodes that declare the same schedules must use the same zone.
func WithZone(name string) Option {
	return option(func(c *config) {
		if _, err := cron.Parse("* * * * *", cron.WithZone(name)); err != nil {
			c.fault(fmt.Errorf("%w: %w", ErrInvalid, err))
			return
		}
		c.zone = name
	})
}

// WithApp names the application that owns the declared schedules and sets its
// generation, which must increase with every release. An older generation that
// restarts during a rollout does not overwrite newer declarations, and logs the
// ones it skips. A rollback therefore also needs a higher generation.
//
// Applications that share a cluster need distinct names. Otherwise each treats the
// others' schedules as its own obsolete ones.
func WithApp(name string, generation uint64) Option {
	return option(func(c *config) {
		c.fault(reconcile.Name("application name", name))
		c.App, c.Generation = name, generation
	})
}

// WithPrune deletes, at startup, the schedules that this application ([WithApp]) no
// longer declares in code or files, so that a renamed schedule does not run twice.
// By default they keep running and are reported in the log and by [Scheduler.Lint].
//
// Existing runs continue, except that catch-up runs that have never started are
// canceled and reported to [WithOnMissed].
//
// Each node prunes against its own declarations, so all nodes of an application
// must declare the same schedules. Schedules from a later generation are kept. To
// allow rollback, nothing is pruned while a node of an earlier generation is a
// cluster member.
func WithPrune() Option {
	return option(func(c *config) { c.prune = true })
}

// NoWorkers, passed to [WithConcurrency], prevents a node from executing runs.
const NoWorkers = 0

// maxSlots caps concurrency so that arithmetic on slot counts cannot overflow.
const maxSlots = 1 << 20

// WithConcurrency sets the maximum number of concurrent handlers on this node,
// capped at 2^20. If n is at least 4, another max(1, n/8) slots are reserved for
// [Critical] runs. The default is max(32, 4*GOMAXPROCS), since most handlers are I/O-bound.
func WithConcurrency(n int) Option {
	return option(func(c *config) {
		if n < 0 {
			c.fault(fmt.Errorf("concurrency %d must not be negative: %w", n, ErrInvalid))
		}
		c.Slots = min(n, maxSlots)
	})
}

// WithLogger sets the logger. By default, the scheduler's warnings and errors and
// all handler logs go to [slog.Default]. Use [slog.DiscardHandler] to disable logging.
//
// The leader logs failed attempts at Warn, and panics and permanent failures at
// Error. Identical records for a task are limited to one per second, with a count
// of those suppressed. Strings are truncated to 1 KiB. Inputs and results are never
// logged, but error messages may contain user data; the example shows how to drop them.
//
// Records are delivered in order on a dedicated goroutine, so the logger may block
// or call the scheduler. Up to 1,000 are buffered; the rest are dropped and
// counted. Level changes take effect within a second. [Execution.Logger] bypasses
// the buffer.
func WithLogger(l *slog.Logger) Option {
	return option(func(c *config) {
		if l == nil {
			c.fault(fmt.Errorf("nil logger: %w", ErrInvalid))
			return
		}
		c.HandlerLogger, c.LogTo = l, l.Handler()
	})
}

// WithTracerProvider enables tracing of calls and attempts. An attempt's span links
// to the call that enqueued the run. A slow tracer blocks only callers and handlers.
func WithTracerProvider(p trace.TracerProvider) Option {
	return option(func(c *config) { c.Tracers = p })
}

// WithMeterProvider enables metrics. The scheduler never blocks on the provider.
func WithMeterProvider(p metric.MeterProvider) Option {
	return option(func(c *config) { c.Meters = p })
}

// WithDrainTimeout sets how long [Scheduler.Run] waits for handlers at shutdown.
// The default, 5 seconds, fits within Docker's 10-second grace period.
func WithDrainTimeout(d time.Duration) Option {
	return option(func(c *config) {
		if d < 0 {
			c.fault(fmt.Errorf("drain timeout must not be negative, got %v: %w", d, ErrInvalid))
		}
		c.drainTimeout = d
	})
}

// WithRetention limits the history. The default is 7 days, 10 million runs, 20
// million ledger rows or 8 GiB, whichever is reached first.
func WithRetention(r Retention) Option {
	return option(func(c *config) {
		if r.MaxAge < 0 || r.MaxRuns < 0 || r.MaxTicks < 0 || r.MaxBytes < 0 {
			c.fault(fmt.Errorf("retention limits must not be negative, got %+v: %w", r, ErrInvalid))
		}
		c.Retention = dispatch.Retention(r)
	})
}

// WithMaxPayload limits the encoded size, in bytes, of each input, result and
// checkpoint, and of a run's combined [Meta]. Oversized calls return
// [ErrPayloadTooLarge]. An oversized result fails the run permanently, since a
// retry would only repeat the work. The default is 256 KiB and the maximum 1 MiB.
func WithMaxPayload(n int) Option {
	return option(func(c *config) {
		if n < 1 || n > 1<<20 {
			c.fault(fmt.Errorf("payload limit must be between 1 and 1048576 bytes, got %d: %w", n, ErrInvalid))
		}
		c.MaxPayload = n
	})
}

// WithMiddleware wraps every attempt on this node in f. If the option is repeated,
// the first function is outermost. [Current] identifies the run.
//
// next runs the handler and returns its error, or an input decoding error. It must
// be called on f's goroutine, with a context derived from ctx. The error that f
// returns decides the attempt: nil means success, without a result if next failed
// or was not called. Not every error is a failure; see [IsSnooze] and the context
// causes [ErrShutdown] and [ErrCanceled]. Panics propagate through f, which may
// recover them.
//
// If a workflow is suspended during a long wait, next does not return and only
// deferred calls run. A deadline set by f also applies to such waits, so prefer
// [Timeout] to limit an attempt.
func WithMiddleware(f func(ctx context.Context, next func(ctx context.Context) error) error) Option {
	return option(func(c *config) {
		if f == nil {
			c.fault(fmt.Errorf("middleware is nil: %w", ErrInvalid))
			return
		}
		c.Middleware = append(c.Middleware, f)
	})
}

// WithBackups writes a backup to dir at the given interval and retains the newest
// keep. It also archives the Raft log once per second, so [Scheduler.At] and
// [RestoreAt] can reach any time since the oldest backup. It requires
// [WithDataDir], and dir should be on another disk. The interval carries over restarts.
//
// In a cluster, one node with this option is enough; a second fills gaps in the
// archive. Nodes may share dir. Each deletes only its own files, and those of
// former members that are older than keep intervals.
//
// Files go in a subdirectory named after the cluster ID. A backup is named by UTC
// time, log index and node, as in 20260102T030405Z-4711-a.backup, and gets that
// name only after verification. Archive segments end in .log.
//
// A slow, full or unwritable dir never blocks runs or calls. The failure is logged,
// reported by [Health] and retried after a tenth of the interval, but at least a
// minute. Meanwhile the data directory retains up to 1 GiB of unarchived log (on
// Linux, macOS and FreeBSD, only while 256 MiB remain free). Beyond that the
// archive has a gap, which Health reports, and a new backup starts immediately.
//
// To restore, stop all nodes and set their data directories aside. Call [RestoreAt]
// with an empty directory and one node's ID, and start that node. Then start the
// others with empty directories; they join automatically.
func WithBackups(dir string, every time.Duration, keep int) Option {
	return option(func(c *config) {
		switch {
		case dir == "":
			c.fault(fmt.Errorf("backups: empty path: %w", ErrInvalid))
		case every < time.Second:
			c.fault(fmt.Errorf("backups: interval must be at least 1s, got %v: %w", every, ErrInvalid))
		case keep < 1:
			c.fault(fmt.Errorf("backups: keep must be at least 1, got %d: %w", keep, ErrInvalid))
		}
		c.Backups = backup.Policy{Dir: dir, Every: every, Keep: keep}
	})
}

// settings describes the options for display in the console, omitting secrets.
func (c *config) settings() []bridge.Setting {
	usual, _ := newConfig(nil) // the defaults are valid
	all := c.say()
	for i, s := range usual.say() {
		all[i].Usual = all[i].Value == s.Value
	}
	return all
}

func (c *config) say() []bridge.Setting {
	given := func(yes bool, format string, args ...any) string {
		if !yes {
			return ""
		}
		return fmt.Sprintf(format, args...)
	}

	nodes := ""
	if m := c.Cluster; m != nil {
		nodes = fmt.Sprintf("at %s, %d peers", cmp.Or(m.Advertise, m.Bind), len(m.Peers)) + given(m.TLS != nil, ", TLS")
	}
	var labels, resources []string
	for _, l := range c.Labels {
		labels = append(labels, l.Key+" = "+l.Value)
	}
	for _, r := range c.Resources {
		resources = append(resources, fmt.Sprintf("%d %s", r.N, r.Name))
	}
	keep := c.Retention
	return []bridge.Setting{
		{Name: "WithApp", Value: given(c.App != "", "%s, generation %d", c.App, c.Generation)},
		{Name: "WithDataDir", Value: c.Dir},
		{Name: "WithNodeID", Value: c.ID},
		{Name: "WithCluster", Value: nodes},
		{Name: "WithConcurrency", Value: fmt.Sprint(c.Slots)},
		{Name: "WithLabel", Value: strings.Join(labels, ", ")},
		{Name: "WithResource", Value: strings.Join(resources, ", ")},
		{Name: "WithHandler", Value: given(len(c.Handlers) > 0, "%d tasks", len(c.Handlers))},
		{Name: "WithTasks", Value: strings.Join(c.Tasks, ", ")},
		{Name: "WithQueue", Value: strings.Join(slices.Sorted(maps.Keys(c.Queues)), ", ")},
		{Name: "WithTenant", Value: given(len(c.Tenants) > 0, "%d tenants", len(c.Tenants))},
		{Name: "WithSchedule", Value: given(len(c.schedules) > 0, "%d schedules", len(c.schedules))},
		{Name: "WithScheduleFile", Value: c.scheduleFile},
		{Name: "WithScheduleSource", Value: given(len(c.sources) > 0, "%d functions", len(c.sources))},
		{Name: "WithCalendar", Value: strings.Join(slices.Sorted(maps.Keys(c.calendars)), ", ")},
		{Name: "WithTrigger", Value: strings.Join(slices.Sorted(maps.Keys(c.Triggers)), ", ")},
		{Name: "WithPrune", Value: given(c.prune, "on")},
		{Name: "WithZone", Value: cmp.Or(c.zone, "UTC")},
		{Name: "WithMaxPayload", Value: fmt.Sprintf("%d KiB", c.MaxPayload>>10)},
		{Name: "WithRetention", Value: fmt.Sprintf("%v h, %d runs, %d ticks, %d MiB", keep.MaxAge.Hours(), keep.MaxRuns, keep.MaxTicks, keep.MaxBytes>>20)},
		{Name: "WithBackups", Value: given(c.Backups.Dir != "", "every %v to %s, retaining %d", c.Backups.Every, c.Backups.Dir, c.Backups.Keep)},
		{Name: "WithCodec", Value: given(c.codec != nil, "on")},
		{Name: "WithDrainTimeout", Value: c.drainTimeout.String()},
		{Name: "WithMiddleware", Value: given(len(c.Middleware) > 0, "%d functions", len(c.Middleware))},
		{Name: "WithBackground", Value: given(len(c.background) > 0, "%d functions", len(c.background))},
		{Name: "WithOnFailed", Value: given(c.Failed != nil, "on")},
		{Name: "WithOnRecovered", Value: given(c.Recovered != nil, "on")},
		{Name: "WithOnMissed", Value: given(c.Missed != nil, "on")},
		{Name: "WithMeterProvider", Value: given(c.Meters != nil, "on")},
		{Name: "WithTracerProvider", Value: given(c.Tracers != nil, "on")},
	}
}

// withParts replaces node components in tests.
func withParts(p bridge.Overrides) Option {
	return option(func(c *config) {
		if p.Clock != nil {
			c.Clock = p.Clock
		}
		if p.Storage != nil {
			c.OpenLog, c.Storage = func(string) (cluster.LogStore, error) { return p.OpenLog() }, p.Storage
		}
		c.Behind = cmp.Or(p.Behind, c.Behind)
		c.MaxLevel = cmp.Or(p.MaxLevel, c.MaxLevel)
		if p.Alone {
			c.Cluster = nil
		}
	})
}
