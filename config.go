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

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/inputfields"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/sandbox"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/setting"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

type schedulerConfig struct {
	node.Config

	taskDefaults map[string]*runSettings // run defaults of locally handled tasks
	inputs       map[string]inputChecker // of those tasks
	stubs        map[string]handlerStub  // by task; see schedulertest.Stub
	cronTasks    map[string]bool         // those of WithCron
	inMemory     bool                    // see WithoutDataDir
	sandbox      *sandbox.Sandbox        // nil outside of schedulertest.Run

	codec          Codec // Config.Codec is its internal adapter
	calendars      map[string][]store.Exclusion
	schedules      []*reconcile.ScheduleDefinition
	scheduleFile   string
	sources        []reconcile.ScheduleFileSource
	prune          bool
	strictFiles    bool
	strictInputs   bool
	zone           string // default cron time zone; empty means UTC
	zoneUnverified bool   // see localZoneName

	drainTimeout time.Duration
	background   []func(ctx context.Context, s *Scheduler) error

	errs []error

	strictValues bool
	replaced     []string       // options that discarded an earlier value
	calls        []declaredCall // those that may deserve a warning

	router Router

	checkWorkflows bool // see WithWorkflowCheck
}

const (
	defaultMaxPayload   = 256 << 10
	defaultDrainTimeout = 5 * time.Second
)

func newSchedulerConfig(opts []Option) (*schedulerConfig, error) {
	c := defaultConfig()
	return c, c.apply(opts)
}

func defaultConfig() *schedulerConfig {
	return &schedulerConfig{
		Config: node.Config{
			Registry: node.Registry{
				Handlers: make(map[string]worker.Handler),
				Queues:   make(map[string]store.Queue),
				Tenants:  make(map[string]store.Queue),
			},
			Slots:      max(32, 4*runtime.GOMAXPROCS(0)),
			MaxPayload: defaultMaxPayload,
			Retention:  dispatch.RetentionPolicy(defaultRetention),

			Clock:         clock.System,
			HandlerLogger: slog.New(telemetry.Standard(math.MinInt)),
			LogHandler:    telemetry.Standard(slog.LevelWarn),
		},
		taskDefaults: make(map[string]*runSettings),
		inputs:       make(map[string]inputChecker),
		stubs:        make(map[string]handlerStub),
		cronTasks:    make(map[string]bool),
		drainTimeout: defaultDrainTimeout,
	}
}

// apply applies opts to c and validates the result. It returns all errors.
func (c *schedulerConfig) apply(opts []Option) error {
	finalized := len(c.schedules)
	for _, o := range opts {
		if o == nil {
			c.addError(fmt.Errorf("option must not be nil: %w", ErrInvalid))
			continue
		}
		o.applyScheduler(c)
	}

	c.finalizeSchedules(c.schedules[finalized:]) // after all options, since their order is arbitrary
	if c.prune && c.App == "" {
		c.addError(fmt.Errorf("WithPrune requires WithApp to identify the schedules it may delete: %w", ErrInvalid))
	}
	c.errs = append(c.errs, c.checkTimeouts()...)
	c.checkCluster()
	c.checkStandby()
	if c.OpenLog != nil && c.Dir == "" && c.Storage == nil {
		c.addError(fmt.Errorf("WithLog requires WithDataDir: %w", ErrInvalid))
	}
	if c.Backups.Dir != "" && c.Dir == "" && c.Storage == nil {
		c.addError(fmt.Errorf("WithBackups requires WithDataDir: %w", ErrInvalid))
	}
	if c.Site != "" && c.Dir == "" && c.Storage == nil {
		c.addError(fmt.Errorf("remote.WithHub requires WithDataDir: %w", ErrInvalid))
	}
	if c.Offsite != nil && c.Dir == "" {
		c.addError(fmt.Errorf("offsite.WithBackups requires WithDataDir: %w", ErrInvalid))
	}
	if c.AutoRestore && c.Backups.Dir == "" && c.Offsite == nil {
		c.addError(setting.Errorf("%v requires %v or %v: %w", setting.AutoRestore, setting.LocalBackups, setting.OffsiteBackups, ErrInvalid))
	}

	if c.Usage == nil {
		c.Usage = &usage.Reporter{Strict: c.strictValues}
	}
	c.errs = append(c.errs, reportOptions(c.Usage.DryRun(), c)...)

	for i, err := range c.errs {
		c.errs[i] = fmt.Errorf("scheduler: %w", err)
	}
	return errors.Join(c.errs...)
}

// nodeConfig returns the node configuration for s. s is nil for a remote worker.
func (c *schedulerConfig) nodeConfig(s *Scheduler) node.Config {
	p := c.Config
	p.Host, p.Zone, p.DrainTimeout = s, cmp.Or(c.zone, "UTC"), c.drainTimeout
	if s != nil { // remote workers handle only the tasks they are authorized for
		p.Handlers = maps.Clone(c.Handlers)
		p.Handlers[reconcile.StepsTask] = withBroadcast(handler(graphHandler(declareFileSteps), workflowHandler))
	}
	c.applyStubs(&p.Registry)
	p.Declare = func(ctx context.Context) error {
		if err := componentsOf(s).cfg.checkStubs(); err != nil { // only now, since Add may supply the handlers
			return err
		}
		reportOptions(c.Usage, componentsOf(s).cfg) // apply has returned the errors
		c.Usage.Start(componentsOf(s).node.Logger())
		return componentsOf(s).reconciler.Start(ctx)
	}
	p.Redeclare = func() { componentsOf(s).reconciler.Reload() }
	p.DescribeInput = func(task string, input []byte) (string, bool) {
		return componentsOf(s).reconciler.DescribeInput(task, input)
	}
	p.Undeclared = func() []health.Problem { return componentsOf(s).reconciler.Problems() }

	if c.router != nil {
		p.Background = append(p.Background, func(ctx context.Context) error {
			if !componentsOf(s).node.BecomesOwner(ctx) {
				return nil
			}
			componentsOf(s).node.RunRouter(ctx, func() node.WorkerScoreFunc { return c.router.forNode(s) })
			return nil
		})
	}
	for _, f := range c.background {
		p.Background = append(p.Background, func(ctx context.Context) error { return f(ctx, s) })
	}

	p.Defaults = make(map[string]*store.TaskDefaults, len(c.taskDefaults))
	for task, base := range c.taskDefaults {
		p.Defaults[task] = base.asDefaults()
		p.Defaults[task].Command = c.inputs[task].command
		if t := c.inputs[task].inputType; t != nil {
			p.Defaults[task].Handler = inputfields.Describe(t)
		}
		if name := base.spec.Queue; name != DefaultQueue {
			p.HandlerQueues = append(p.HandlerQueues, name)
		}
	}
	return p
}

// newWorkerConfig builds a remote worker's configuration, rejecting node-only options.
func newWorkerConfig(opts []Option) (node.Config, *reconcile.WorkerDeclarations, error) {
	c, err := newSchedulerConfig(opts)
	errs := []error{err, c.checkStubs()}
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
		{"WithTenant", len(c.Tenants) > 0},
		{"WithScheduleSource", len(c.sources) > 0},
		{"WithTrigger", len(c.Triggers) > 0},
		{"WithStrictScheduleFiles", c.strictFiles},
		{"WithMaxPayload", c.MaxPayload != defaultMaxPayload},
		{"WithRunCache", c.RunCache != 0},
		{"WithDiskReserve", c.DiskReserve != nil},
		{"WithRetention", c.Retention != dispatch.RetentionPolicy(defaultRetention)},
		{"WithBackups", c.Backups.Dir != "" || c.Offsite != nil},
		{"WithAutoRestore", c.AutoRestore},
		{"WithBackupKeys", c.BackupKeys.ID() != ""},
		{"WithOnFailed", c.Failed != nil},
		{"WithOnRecovered", c.Recovered != nil},
		{"WithOnMissed", c.Missed != nil},
		{"WithStandby", c.Standby != nil},
		{"WithHub", c.Site != ""},
		{"WithBackground", len(c.background) > 0 && c.Site == ""},
		{"WithRouter", c.router != nil},
		{"WithoutOvertaking", c.NoOvertaking},
	} {
		if o.given {
			errs = append(errs, fmt.Errorf("scheduler: %s is not supported on a remote worker: %w", o.name, ErrInvalid))
		}
	}

	if err == nil && (len(c.Handlers) == 0 || c.Slots == 0) { // an invalid handler was already reported
		errs = append(errs, fmt.Errorf("scheduler: a remote worker requires a handler and a concurrency of at least 1: %w", ErrInvalid))
	}

	var declared *reconcile.WorkerDeclarations
	if err == nil || c.App == "" { // without an application, it reads no invalid schedule
		if declared, err = c.declarations().ForWorker(); err != nil {
			errs = append(errs, fmt.Errorf("scheduler: %w", err))
		}
	}
	reportOptions(c.Usage, c) // err has the errors
	return c.nodeConfig(nil), declared, errors.Join(errs...)
}

// clone returns a copy of c to which declarations can be applied without changing c.
func (c *schedulerConfig) clone() *schedulerConfig {
	d := *c
	d.Handlers, d.taskDefaults, d.inputs = maps.Clone(c.Handlers), maps.Clone(c.taskDefaults), maps.Clone(c.inputs)
	d.calendars, d.Queues, d.Triggers = maps.Clone(c.calendars), maps.Clone(c.Queues), maps.Clone(c.Triggers)
	d.Tenants, d.Batched, d.stubs = maps.Clone(c.Tenants), maps.Clone(c.Batched), maps.Clone(c.stubs)
	d.FeedTasks, d.cronTasks = maps.Clone(c.FeedTasks), maps.Clone(c.cronTasks)
	d.Tasks, d.schedules, d.sources = slices.Clip(c.Tasks), slices.Clip(c.schedules), slices.Clip(c.sources)
	d.background, d.Middleware = slices.Clip(c.background), slices.Clip(c.Middleware)
	return &d
}

func (c *schedulerConfig) addError(err error) {
	if err != nil {
		c.errs = append(c.errs, err)
	}
}

func withOverrides(p bridge.TestOverrides) Option {
	return optionFunc(func(c *schedulerConfig) {
		c.Clock = cmp.Or(p.Clock, c.Clock)
		if p.Storage != nil {
			c.OpenLog, c.Storage = func(string) (cluster.LogStore, error) { return p.OpenLog() }, p.Storage
		}
		c.TrailingBytes = cmp.Or(p.TrailingBytes, c.TrailingBytes)
		c.MaxLevel = cmp.Or(p.MaxLevel, c.MaxLevel)
		if p.Dispatch != nil {
			c.AdjustDispatch = p.Dispatch
		}
		if p.Load != nil {
			c.Load = p.Load
		}
	})
}

// withCommands makes the commands of "escapement serve" known to the console, and
// records each in the log of its attempts.
func withCommands(commands *taskinfo.Catalog) Option {
	record := WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		x := worker.Current(ctx)
		if c, ok := commands.All()[x.Run().Spec.Task]; ok {
			x.Say(taskinfo.SourceCommand, c.CommandLine)
			if c.Description != "" {
				x.Say(taskinfo.SourceDescription, c.Description)
			}
		}
		return next(ctx)
	})
	return optionFunc(func(c *schedulerConfig) {
		c.Commands = commands
		record.applyScheduler(c)
	})
}

// describeCommand returns an option that applies handler, and then lets describe complete
// the description of its task.
func describeCommand(handler Option, task string, describe func(*store.CommandInfo)) Option {
	return declaration(func(c *schedulerConfig) {
		handler.applyScheduler(c)
		in := c.inputs[task]
		in.command = new(*cmp.Or(in.command, new(store.CommandInfo)))
		describe(in.command)
		c.inputs[task] = in
	})
}

// settings describes the options for display in the console, omitting secrets.
func (c *schedulerConfig) settings() []bridge.Setting {
	defaults, _ := newSchedulerConfig(nil) // the defaults are valid
	all := c.describe()
	for i, s := range defaults.describe() {
		all[i].Usual = all[i].Value == s.Value
	}
	return all
}

func (c *schedulerConfig) describe() []bridge.Setting {
	formatIf := func(set bool, format string, args ...any) string {
		if !set {
			return ""
		}
		return fmt.Sprintf(format, args...)
	}

	nodes := ""
	if m := c.Cluster; m != nil {
		nodes = fmt.Sprintf("at %s, %d peers", cmp.Or(m.Advertise, m.Bind), len(m.Peers)) + formatIf(m.TLS != nil, ", TLS")
	}
	var labels, resources []string
	for _, l := range c.Labels {
		labels = append(labels, l.Key+" = "+l.Value)
	}
	for _, r := range c.Resources {
		resources = append(resources, fmt.Sprintf("%d %s", r.N, r.Name))
	}
	retention := c.Retention
	return []bridge.Setting{
		{Name: "WithApp", Value: formatIf(c.App != "", "%s, generation %d", c.App, c.Generation)},
		{Name: "WithEdition", Value: c.Edition.String()},
		{Name: "WithDataDir", Value: c.Dir},
		{Name: "WithNodeID", Value: c.ID},
		{Name: "WithCluster", Value: nodes},
		{Name: "WithConcurrency", Value: fmt.Sprint(c.Slots)},
		{Name: "WithLabel", Value: strings.Join(labels, ", ")},
		{Name: "WithResource", Value: strings.Join(resources, ", ")},
		{Name: "WithHandler", Value: formatIf(len(c.Handlers) > 0, "%d tasks", len(c.Handlers))},
		{Name: "WithTasks", Value: strings.Join(c.Tasks, ", ")},
		{Name: "WithQueue", Value: strings.Join(slices.Sorted(maps.Keys(c.Queues)), ", ")},
		{Name: "WithTenant", Value: formatIf(len(c.Tenants) > 0, "%d tenants", len(c.Tenants))},
		{Name: "WithoutOvertaking", Value: formatIf(c.NoOvertaking, "on")},
		{Name: "WithSchedule", Value: formatIf(len(c.schedules) > 0, "%d schedules", len(c.schedules))},
		{Name: "WithScheduleFile", Value: c.scheduleFile},
		{Name: "WithScheduleSource", Value: formatIf(len(c.sources) > 0, "%d functions", len(c.sources))},
		{Name: "WithCalendar", Value: strings.Join(slices.Sorted(maps.Keys(c.calendars)), ", ")},
		{Name: "WithTrigger", Value: strings.Join(slices.Sorted(maps.Keys(c.Triggers)), ", ")},
		{Name: "WithPrune", Value: formatIf(c.prune, "on")},
		{Name: "WithZone", Value: cmp.Or(c.zone, "UTC")},
		{Name: "WithMaxPayload", Value: fmt.Sprintf("%d KiB", c.MaxPayload>>10)},
		{Name: "WithRunCache", Value: fmt.Sprintf("%d KiB", cmp.Or(c.RunCache, store.DefaultCacheBytes)>>10)},
		{Name: "WithRetention", Value: fmt.Sprintf("%v h, %d runs, %d ticks, %d MiB", retention.MaxAge.Hours(), retention.MaxRuns, retention.MaxTicks, retention.MaxBytes>>20) +
			formatIf(retention.FailedMaxAge > 0, ", %v h if unsuccessful", retention.FailedMaxAge.Hours())},
		{Name: "WithBackups", Value: formatIf(c.Backups.Dir != "", "every %v to %s, retaining %d", c.Backups.Every, c.Backups.Dir, c.Backups.Keep)},
		{Name: "WithSelfContainedBackups", Value: formatIf(c.Backups.SelfContained, "on")},
		{Name: "offsite.WithBackups", Value: formatIf(c.Offsite != nil, "%v", c.Offsite)},
		{Name: "encryption.WithBackupKeys", Value: formatIf(c.BackupKeys.ID() != "", "key %s", c.BackupKeys.ID())},
		{Name: "WithAutoRestore", Value: formatIf(c.AutoRestore, "on")},
		{Name: "WithCodec", Value: formatIf(c.codec != nil, "on")},
		{Name: "WithDrainTimeout", Value: c.drainTimeout.String()},
		{Name: "WithMiddleware", Value: formatIf(len(c.Middleware) > 0, "%d functions", len(c.Middleware))},
		{Name: "WithBackground", Value: formatIf(len(c.background) > 0, "%d functions", len(c.background))},
		{Name: "WithOnFailed", Value: formatIf(c.Failed != nil, "on")},
		{Name: "WithOnRecovered", Value: formatIf(c.Recovered != nil, "on")},
		{Name: "WithOnMissed", Value: formatIf(c.Missed != nil, "on")},
		{Name: "WithMeterProvider", Value: formatIf(c.Meters != nil || c.ScrapedMeters != nil, "on")},
		{Name: "WithTracerProvider", Value: formatIf(c.Tracers != nil, "on")},
	}
}

// newHandlerSet validates options that register handlers, as [New] would.
func newHandlerSet(handlers []Option) (*node.HandlerSet, error) {
	c, err := newSchedulerConfig(handlers)
	if err != nil {
		return nil, err
	}
	return &node.HandlerSet{Registry: c.nodeConfig(nil).Registry, Source: c}, nil
}

// withHandlerFeed makes a node or remote worker take handlers from feed. It must precede
// those registered in code, which replace the feed's handlers for the same tasks.
func withHandlerFeed(feed *node.HandlerFeed) Option {
	return optionFunc(func(c *schedulerConfig) {
		c.Feed = feed
		c.FeedTasks = make(map[string]bool)
		initial := feed.Installed().Source.(*schedulerConfig)
		for task, h := range initial.Handlers {
			c.FeedTasks[task] = true
			c.Handlers[task], c.taskDefaults[task], c.inputs[task] = h, initial.taskDefaults[task], initial.inputs[task]
		}
	})
}

// hasAuthoritativeFiles reports whether files define all jobs; see reconcile.Config.
func (c *schedulerConfig) hasAuthoritativeFiles() bool {
	return c.Feed != nil && !c.Feed.Supplemental && len(c.schedules) == 0
}

// handlerSource returns the configuration that holds the current handler of task.
func (c *schedulerConfig) handlerSource(task string) *schedulerConfig {
	inCode := c.taskDefaults[task] != nil && !c.FeedTasks[task] // a dry run has no Handlers
	if inCode || !c.FromFeed(task) {
		return c
	}
	return c.Feed.Installed().Source.(*schedulerConfig)
}
