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
	applyScheduler(any) // a *config, hidden as [inside] is
}

type option func(*config)

func (f option) applyScheduler(c any) { f(c.(*config)) }

// config is what the options of New add up to: what the process is made of, and what the application declares.
type config struct {
	node.Config

	bases   map[string]*settings                // the defaults of the tasks that have handlers here
	decodes map[string]func(input []byte) error // whether their handlers can read an input

	codec        Codec // of the application; Config.Codec is the same for the node
	calendars    map[string][]store.Exclusion
	schedules    []*reconcile.Definition
	scheduleFile string
	sources      []reconcile.Source
	prune        bool
	zone         string // of cron expressions that name none; "" is UTC

	drainTimeout time.Duration
	background   []func(ctx context.Context, s *Scheduler) error

	faults []error
}

// The defaults of [New].
const (
	defaultMaxPayload   = 256 << 10
	defaultDrainTimeout = 5 * time.Second
)

// Retention limits how much history of ended runs and decided ticks is kept. Zero is no limit.
// History is dropped in whole segments of up to a million rows, so a little more than the limit
// is kept, never less. What live workflows need of their steps is kept beside it.
type Retention struct {
	MaxAge   time.Duration
	MaxRuns  int64
	MaxTicks int64 // rows of the ledger; a span of ticks with the same outcome is one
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

	c.settleSchedules() // options come in any order
	if c.prune && c.App == "" {
		c.fault(fmt.Errorf("WithPrune needs WithApp, which says whose schedules it may delete: %w", ErrInvalid))
	}
	c.checkCluster()
	if c.OpenLog != nil && c.Dir == "" && c.Storage == nil {
		c.fault(fmt.Errorf("WithLog needs WithDataDir: %w", ErrInvalid))
	}
	if c.Backups.Dir != "" && c.Dir == "" && c.Storage == nil {
		c.fault(fmt.Errorf("WithBackups needs WithDataDir: %w", ErrInvalid))
	}

	for i, fault := range c.faults {
		c.faults[i] = fmt.Errorf("scheduler: %w", fault)
	}
	return c, errors.Join(c.faults...)
}

// process returns what the node of a scheduler is made of.
func (c *config) process(s *Scheduler) node.Config {
	p := c.Config
	p.Host = s
	if s != nil { // a worker has the tasks that it was let in for, and no others
		p.Handlers = maps.Clone(c.Handlers)
		p.Handlers[reconcile.StepsTask] = handler(handsOver(writtenSteps))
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

// workerOf returns what the options say of a process that only executes runs. Options that such a process cannot follow are faults.
func workerOf(opts []Option) (bridge.Worker, error) {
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
			faults = append(faults, fmt.Errorf("scheduler: %s is for nodes, and not for a worker: %w", o.name, ErrInvalid))
		}
	}

	if err == nil && (len(c.Handlers) == 0 || c.Slots == 0) { // a handler that is at fault is missing too
		faults = append(faults, fmt.Errorf("scheduler: a worker needs handlers, and a concurrency of 1 or more: %w", ErrInvalid))
	}
	return bridge.Worker{Config: c.process(nil), Drain: c.drainTimeout}, errors.Join(faults...)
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

// fault notes what is wrong with the options.
func (c *config) fault(err error) {
	if err != nil {
		c.faults = append(c.faults, err)
	}
}

// WithDataDir keeps everything in a folder, which is made if it does not exist
// and belongs to one Scheduler at a time. Without this option everything is in
// memory and is lost with the process, which suits tests.
func WithDataDir(dir string) Option {
	return option(func(c *config) {
		if dir == "" {
			c.fault(fmt.Errorf("data folder: empty path: %w", ErrInvalid))
		}
		c.Dir = dir
	})
}

// WithLog sets what keeps the Raft log in the data folder: boltlog.Open of package
// cluster/boltlog does so with hashicorp/raft-boltdb. Default: preallocated segments, with one
// write and one fsync an entry. A folder stays with the kind of log that it began with, and
// [Restore] makes segments. Nodes of a cluster may differ.
func WithLog(open func(dir string) (cluster.LogStore, error)) Option {
	return option(func(c *config) {
		if open == nil {
			c.fault(fmt.Errorf("log is nil: %w", ErrInvalid))
		}
		c.OpenLog = open
		if isDefaultLog(open) {
			c.OpenLog = nil
		}
	})
}

// WithNodeID names this node. Default: a random name that is kept in the data
// folder. It must differ between nodes.
func WithNodeID(id string) Option {
	return option(func(c *config) {
		c.fault(reconcile.Name("node ID", id))
		c.ID = id
	})
}

// WithHandler registers the function that does a task's work. Up to [WithConcurrency] handlers run at
// the same time. The first ones may be called before Start returns, since runs of an earlier process may
// be waiting. A handler that asks for runs itself has the scheduler by [Execution.Client].
func WithHandler[In, Out any](task Task[In, Out], f func(ctx context.Context, in In) (Out, error)) Option {
	if f == nil {
		return refusal(fmt.Errorf("handler of task %q is nil: %w", task.name, ErrInvalid))
	}
	return handles(task.name, task.base, handler(f), decodes[In])
}

// WithFunc registers a handler of a task without a result; see [NewJob].
func WithFunc[In any](task Task[In, None], f func(ctx context.Context, in In) error) Option {
	if f == nil {
		return WithHandler[In, None](task, nil)
	}
	return WithHandler(task, func(ctx context.Context, in In) (None, error) { return None{}, f(ctx, in) })
}

// refusal returns an option for which [New] fails.
func refusal(err error) Option { return option(func(c *config) { c.fault(err) }) }

// handles returns the option that registers a handler. Functions with type parameters call it, since their bodies are compiled
// where they are called: they name no type that reaches the whole node, see [inside].
func handles(name string, base *settings, h worker.Handler, decodes func(input []byte) error) Option {
	return option(func(c *config) { c.addHandler(name, base, h, decodes) })
}

func (c *config) addHandler(name string, base *settings, h worker.Handler, decodes func(input []byte) error) {
	switch {
	case base == nil:
		c.fault(fmt.Errorf("handler of a zero Task: %w", ErrInvalid))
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

// WithTasks declares tasks that this process asks for without having handlers
// of them.
func WithTasks(names ...string) Option {
	return option(func(c *config) {
		for _, name := range names {
			c.fault(reconcile.Name("task name", name))
		}
		c.Tasks = append(c.Tasks, names...)
	})
}

// WithSchedule declares a schedule in code. When the scheduler starts, the schedule is created, or changed
// to this definition; see [Scheduler.Schedule].
//
// A declaration counts when it is new or has changed. So a change by hand, by [Scheduler.Schedule] or
// [Scheduler.RollbackSchedule] or by the end of a trial, stays when a process starts again with the same
// declaration; the log says so. A schedule that is no longer declared stays too, unless [WithPrune] is
// given. A schedule that was deleted by hand is created again.
//
// Runs that the schedule has made before and no handler has had yet get the new input and options. So a tick that
// came while no scheduler ran, and runs late, runs as it is declared now. If the trigger has changed too, ticks that
// came before and wait for their turn still run, unless it has turned from times of day to an interval, or back.
func WithSchedule(id string, trigger Trigger, call Call, opts ...ScheduleOption) Option {
	return option(func(c *config) {
		c.addSchedule(newDefinition(id, trigger, call, opts))
	})
}

// WithCron declares a task without input or result, its handler, and the schedule that runs
// it, all in one: a line of a crontab. The name is the task's and the schedule's. expr is
// read as by [Cron], in the zone of [WithZone]. It takes the options of [WithSchedule], such
// as [Zone], [Timeout] and [Overlap]. An error is retried as that of any run, for hours if no [Retry] says
// otherwise.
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

// WithZone names the IANA time zone of all cron expressions that name none, in code, in files
// and in calls of this scheduler. [Zone] and a TZ= prefix win over it. Other triggers, such as
// "@every 90s", ignore it. Default: UTC.
//
// The zone is stored with each schedule. When WithZone changes, the schedules that are declared again
// change with it; all others keep their zone. Nodes that declare the same schedules need the same zone.
func WithZone(name string) Option {
	return option(func(c *config) {
		if _, err := cron.Parse("* * * * *", cron.WithZone(name)); err != nil {
			c.fault(fmt.Errorf("%w: %w", ErrInvalid, err))
			return
		}
		c.zone = name
	})
}

// WithApp names the application that declares schedules in code, and its generation, a number that grows
// with every release. When an older release restarts during a rollout, it does not overwrite the
// definitions of the newer one. So an earlier release that is to take the place of a bad one needs a higher
// generation too; the log names the schedules that stay as they are.
//
// Applications that share a cluster need a name each. Otherwise each of them takes the schedules of the
// others for schedules that it does not declare any more.
func WithApp(name string, generation uint64) Option {
	return option(func(c *config) {
		c.fault(reconcile.Name("application name", name))
		c.App, c.Generation = name, generation
	})
}

// WithPrune deletes, at the start, the schedules that this application ([WithApp]) has declared before and
// does not declare now, in code or in files. So a schedule that is renamed does not run twice. Default: they
// stay and go on running, and the log and [Scheduler.Lint] name them.
//
// Runs that such a schedule has made go on. Only those for ticks that came while no scheduler ran are canceled, unless a
// handler has had them, and [WithOnMissed] tells of these ticks.
//
// Each node deletes what it does not declare itself. So all nodes of an application must declare the same
// schedules; a process that declares others needs a name of its own.
//
// Schedules that a later generation declares stay. As long as nodes of an earlier generation are members of the
// cluster, nothing is deleted, so that a release can be taken back.
func WithPrune() Option {
	return option(func(c *config) { c.prune = true })
}

// NoWorkers as the argument of [WithConcurrency] makes a node that asks for runs
// and executes none.
const NoWorkers = 0

// maxSlots is how many handlers may run at a time. Whoever counts them can add to that.
const maxSlots = 1 << 20

// WithConcurrency sets how many handlers run at a time on this node. If n is 4 or more, a few more handlers
// may run for [Critical] runs: n/8, and at least one. Default: 32, or four times GOMAXPROCS if that is more,
// since most handlers wait for a network. More than a million, such as [math.MaxInt], means a million.
func WithConcurrency(n int) Option {
	return option(func(c *config) {
		if n < 0 {
			c.fault(fmt.Errorf("concurrency %d: %w", n, ErrInvalid))
		}
		c.Slots = min(n, maxSlots)
	})
}

// WithLogger sets where the scheduler logs. Default: [slog.Default], which gets warnings and
// errors alone, and all that handlers of tasks write. [slog.DiscardHandler] makes it silent.
//
// A failed attempt is a warning with its error and the time of the next attempt. A panic, and a run that
// has failed for good, are errors. Equal lines of one task come once a second at most, with the number of
// those that were left out. In a cluster only the leader logs this. Texts are cut at 1 KiB.
//
// Inputs and results are never logged, but the text of an error may have data in it. If such data must
// not get into the log, let the logger's handler drop the attribute "error", as the example does.
//
// The logger's handler is called on a goroutine of its own, one line at a time and in order. So it may
// block, and may call the scheduler. Up to a thousand lines wait for it; more are dropped, and a line says
// how many. When its level changes, that counts after a second. Lines that a task's handler writes
// ([Execution.Logger]) do not wait.
func WithLogger(l *slog.Logger) Option {
	return option(func(c *config) {
		if l == nil {
			c.fault(fmt.Errorf("nil logger: %w", ErrInvalid))
			return
		}
		c.HandlerLogger, c.LogTo = l, l.Handler()
	})
}

// WithTracerProvider makes the scheduler trace calls and attempts. Each attempt has a link to the call that
// asked for its run. Only calls and handlers wait for the tracer. Default: no traces.
func WithTracerProvider(p trace.TracerProvider) Option {
	return option(func(c *config) { c.Tracers = p })
}

// WithMeterProvider makes the scheduler measure itself. It never waits for the
// provider's instruments. Default: no metrics.
func WithMeterProvider(p metric.MeterProvider) Option {
	return option(func(c *config) { c.Meters = p })
}

// WithDrainTimeout sets how long [Scheduler.Run] lets handlers finish. Default:
// 5 s, so that all is over before Docker kills the process, after 10 s.
func WithDrainTimeout(d time.Duration) Option {
	return option(func(c *config) {
		if d < 0 {
			c.fault(fmt.Errorf("drain timeout %v: %w", d, ErrInvalid))
		}
		c.drainTimeout = d
	})
}

// WithRetention bounds the history. Default: seven days, ten million runs, twenty
// million rows of the ledger and 8 GiB, whichever is reached first.
func WithRetention(r Retention) Option {
	return option(func(c *config) {
		if r.MaxAge < 0 || r.MaxRuns < 0 || r.MaxTicks < 0 || r.MaxBytes < 0 {
			c.fault(fmt.Errorf("retention %+v: %w", r, ErrInvalid))
		}
		c.Retention = dispatch.Retention(r)
	})
}

// WithMaxPayload limits the encoded size of each input, result and checkpoint, and of all [Meta] of a run
// together, in bytes. A larger call is refused with [ErrPayloadTooLarge]. A run with a larger result fails
// for good: a retry would only do the work again. Default: 256 KiB; at most 1 MiB.
func WithMaxPayload(n int) Option {
	return option(func(c *config) {
		if n < 1 || n > 1<<20 {
			c.fault(fmt.Errorf("payload limit %d is not within 1 … 1048576: %w", n, ErrInvalid))
		}
		c.MaxPayload = n
	})
}

// WithMiddleware sets a function around each attempt of each handler of this node, for what all handlers need: a value in
// the context, a metric, a report of errors. If the option is given several times, the first function is the outermost.
// Default: none.
//
// next calls the handler, with a context that is made from ctx. It returns the handler's error, also that of an input that
// cannot be decoded. What the function returns counts in its place: after nil the run has succeeded, without a result if
// next failed or was not called. Not each error is a failure: see [IsSnooze], and [ErrShutdown] and [ErrCanceled] as causes of ctx. A panic
// passes through the function, which may recover from it and return an error. If the handler leaves, since it waits for a step
// that takes long, next does not return, and only deferred calls run. A deadline that the function sets also bounds such waits,
// so use [Timeout] for how long an attempt may work. [Current] tells which run it is. next must be called on the function's own
// goroutine.
func WithMiddleware(f func(ctx context.Context, next func(ctx context.Context) error) error) Option {
	return option(func(c *config) {
		if f == nil {
			c.fault(fmt.Errorf("middleware is nil: %w", ErrInvalid))
			return
		}
		c.Middleware = append(c.Middleware, f)
	})
}

// WithBackups makes this node write a backup into a folder of yours at an interval, and remove
// all but the newest ones. It also keeps the log between them, so every moment since the oldest
// one can be opened: [Scheduler.At] looks at it, [RestoreAt] goes back to it. In a cluster each
// node that has this option writes its own files; one is enough, and a second one fills its gaps.
// The folder may be the same for all of them, and should be on another disk. It needs [WithDataDir].
//
// The files of a cluster are in a folder of their own, named by the beginning of its ID. The name of
// a file has the time in UTC, the index of the log and the node, so that the last by name is the
// newest: 20260102T030405Z-4711-a.backup. A file of that name is complete, and was read again
// after it was written. The log is in files that end with .log, and is written once a second. Of
// other nodes only the files of those that are no members any more are removed, once they are older
// than keep intervals. A process that starts again goes on with the interval.
//
// A folder that cannot be written, or is full or slow, costs no run and holds up no call. It is a
// warning in the log and in [Health], and is tried again: a backup after a tenth of the interval, a
// minute at least. What the folder lacks stays in the data folder, up to 1 GiB more than otherwise,
// and on Linux, macOS and FreeBSD only while 256 MiB are free there.
// After that the archive of the log has a gap, which [Health] names, and a new backup follows at once.
//
// To restore the newest moment:
//
//  1. Stop all nodes. Keep their folders until all is well: they have what happened since.
//  2. Fill an empty folder by [RestoreAt], under the ID of one of the nodes.
//  3. Start that node with this folder and its usual configuration.
//  4. Start the others with empty folders and their usual configuration: they join.
func WithBackups(dir string, every time.Duration, keep int) Option {
	return option(func(c *config) {
		switch {
		case dir == "":
			c.fault(fmt.Errorf("backups: empty path: %w", ErrInvalid))
		case every < time.Second:
			c.fault(fmt.Errorf("backups every %v: at least a second: %w", every, ErrInvalid))
		case keep < 1:
			c.fault(fmt.Errorf("backups: keep %d: at least 1 is needed: %w", keep, ErrInvalid))
		}
		c.Backups = node.Backups{Dir: dir, Every: every, Keep: keep}
	})
}

// settings says what the options are, for people who look at a scheduler that runs. Nothing of it is secret.
func (c *config) settings() []bridge.Setting {
	usual, _ := newConfig(nil) // it has no options that could be wrong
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
		{Name: "WithBackups", Value: given(c.Backups.Dir != "", "every %v into %s, %d are kept", c.Backups.Every, c.Backups.Dir, c.Backups.Keep)},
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

// withParts has the node made of other parts, for tests.
func withParts(p bridge.Parts) Option {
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
