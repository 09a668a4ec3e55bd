package combinations_test

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	metricnoop "go.opentelemetry.io/otel/metric/noop"
	tracenoop "go.opentelemetry.io/otel/trace/noop"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A world executes a plan. One goroutine, the client, performs its actions in turn.
type world struct {
	*plan
	trace
	observed map[string]string // guarded by trace.mu; see [world.observe]

	t                *testing.T
	choices          *rand.Rand // for decisions that depend on what has happened
	net              *sim.Network
	disks            map[string]*sim.Disk
	dir              string
	release          *release
	generation       uint64
	processes        []*process // by host; written under trace.mu
	site             *process   // of siteHost
	exiting          sync.WaitGroup
	poisoned         chan *process // see [world.requestCrash]
	schedules        []schedule
	limitedSchedules []string // IDs of those with one tick per period
	everStrict       bool
	watchers         []*watcher

	// Half of the seeds have each of these features.
	taskDefaults   bool // handlers are declared with defaults, which calls get by name
	workersDeclare bool // remote workers declare the queues too
}

// A process is one incarnation of a host.
type process struct {
	*host
	release  *release
	edition  bool
	node     *scheduler.Scheduler // nil for a remote worker
	endpoint *sim.Host
	stop     func(drain time.Duration) error

	stoppedAt, killedAt instant // guarded by trace.mu
}

// extraOptions lists the options of a process that do not change what the checkers expect.
var extraOptions = map[string]struct {
	remote bool // remote workers accept it
	option func(*world) scheduler.Option
}{
	"WithRunCache":      {false, func(*world) scheduler.Option { return apitest.TinyRunCache }},
	"WithMaxPayload":    {false, func(*world) scheduler.Option { return scheduler.WithMaxPayload(8 << 10) }},
	"WithDiskReserve":   {false, func(*world) scheduler.Option { return scheduler.WithDiskReserve(0) }},
	"WithoutOvertaking": {false, func(*world) scheduler.Option { return scheduler.WithoutOvertaking() }},
	"WithStrictValues":  {true, func(*world) scheduler.Option { return scheduler.WithStrictValues() }},
	"WithStrictInputs":  {true, func(*world) scheduler.Option { return scheduler.WithStrictInputs() }},
	"WithCrashReports":  {true, func(*world) scheduler.Option { return scheduler.WithCrashReports() }},
	"WithRouter": {false, func(*world) scheduler.Option {
		return scheduler.WithRouter(func(_ context.Context, _ string, candidates []scheduler.RouteCandidate) ([]float64, error) {
			scores := make([]float64, len(candidates))
			scores[0] = 1
			return scores, nil
		})
	}},
	"WithOnFailed": {false, func(w *world) scheduler.Option {
		return scheduler.WithOnFailed(func(_ context.Context, r scheduler.Run) {
			if r.State != scheduler.Failed {
				w.violate("outcomes", "WithOnFailed was called for run %v, which is %v", r.ID, r.State)
			}
		})
	}},
	"WithMiddleware": {true, func(*world) scheduler.Option {
		return scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error { return next(ctx) })
	}},
	"WithMeterProvider":  {true, func(*world) scheduler.Option { return scheduler.WithMeterProvider(metricnoop.NewMeterProvider()) }},
	"WithTracerProvider": {true, func(*world) scheduler.Option { return scheduler.WithTracerProvider(tracenoop.NewTracerProvider()) }},
}

type base64Codec struct{}

func (base64Codec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	return base64.StdEncoding.AppendEncode(nil, plain), nil
}

func (base64Codec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	return base64.StdEncoding.AppendDecode(nil, data)
}

// errAborted is the panic that ends a seed which cannot continue.
var errAborted = errors.New("aborted")

func newWorld(t *testing.T, seed uint64, p *plan) *world {
	t.Helper()
	w := &world{
		plan: p, trace: trace{runs: make(map[scheduler.RunID]*run), coverage: make(map[string]int)}, observed: make(map[string]string),
		t: t, choices: rand.New(rand.NewPCG(seed, 1)), net: sim.NewNetwork(seed, sim.LinkConfig{Latency: time.Millisecond}),
		disks: make(map[string]*sim.Disk), processes: make([]*process, len(p.hosts)), poisoned: make(chan *process),
		taskDefaults: seed&1 == 0, workersDeclare: seed&2 == 0,
	}
	for _, h := range p.hosts[:p.nodes] {
		w.disks[h.name] = sim.NewDisk(seed, time.Millisecond, 0)
	}
	if p.dataDir {
		w.dir = t.TempDir()
	}
	return w
}

// play performs the plan and checks the trace.
func (w *world) play() {
	defer w.stopAll()
	defer w.stopWatchers()
	defer func() {
		if r := recover(); r != nil && r != any(errAborted) {
			panic(r)
		}
	}()

	w.startAll()
	for _, a := range w.actions {
		w.sleep(a.after)
		a.do(w)
		w.checkAlive()
	}
	w.settle()
	w.contest()
	w.checkMoves()
	w.breakWorker()
	w.list()
	w.checkLookups()
	w.checkReplies()
	w.checkObjectives()
	w.locked(func() {
		for _, name := range slices.Sorted(maps.Keys(traceCheckers)) {
			traceCheckers[name](w)
		}
	})
	w.expire()
}

// abort records a violation after which the seed cannot continue.
func (w *world) abort(checker, format string, args ...any) {
	w.violate(checker, format, args...)
	panic(errAborted)
}

func (w *world) checkAlive() {
	for _, p := range w.processes[:w.nodes] {
		if h := p.node.Health(w.t.Context()); h.Role == "stopped" {
			w.abort("halt", "%s halted: %q", p.name, h.Reasons)
		}
	}
}

// adopt makes r the release for processes that start from now on. It leaves out the
// settings that the scheduler rejects.
func (w *world) adopt(r *release) {
	w.release = &release{queues: maps.Clone(r.queues), tenants: r.tenants, strict: r.strict, prune: r.prune}
	w.generation++
	w.everStrict = w.everStrict || r.strict
	maps.DeleteFunc(w.release.queues, func(name string, q scheduler.Queue) bool {
		_, err := scheduler.New(scheduler.WithQueue(name, q))
		if _, conflict := errors.AsType[*scheduler.OptionConflictError](err); err != nil && !conflict {
			w.violate("errors", "WithQueue%s: %v", nonZero(q), err)
		}
		return err != nil
	})
	w.note(nil, "release %d: strict=%t prune=%t", w.generation, r.strict, r.prune)
}

func (w *world) startAll() {
	w.adopt(w.first)
	errs := make([]error, w.nodes)
	var nodes sync.WaitGroup
	for i := range w.nodes {
		nodes.Go(func() { errs[i] = w.startNode(i) })
	}
	if nodes.Wait(); errors.Join(errs...) != nil {
		w.abort("errors", "Start: %v", errors.Join(errs...))
	}
	for i := w.nodes; i < len(w.hosts); i++ {
		w.start(i)
	}
	if w.siteHost != nil {
		w.startSite()
	}
	time.Sleep(time.Second) // the workers connect
	w.readSettings()
	w.checkDeclared(nil)
}

func (w *world) start(i int) {
	start := w.startNode
	if w.hosts[i].remote {
		start = w.startWorker
	}
	if err := start(i); err != nil {
		w.abort("errors", "start %s: %v", w.hosts[i].name, err)
	}
}

// newProcess returns a process with the settings that nodes and remote workers share.
func (w *world) newProcess(h *host) (*process, []scheduler.Option) {
	p := &process{host: h, release: w.release, endpoint: w.net.Host(h.name), stoppedAt: never, killedAt: never}
	opts := []scheduler.Option{scheduler.WithApp("app", w.generation), scheduler.WithConcurrency(h.slots), scheduler.WithDrainTimeout(h.drain)}
	opts = append(opts, scheduler.WithLogger(slog.New(apitest.LogHandler(func(r slog.Record) {
		if r.Message == positionMessage {
			w.notePosition(r)
		}
		if r.Level >= slog.LevelWarn && testing.Verbose() {
			r.Attrs(func(a slog.Attr) bool { r.Message += fmt.Sprintf(" %.80s", a); return true })
			w.locked(func() { w.logs = append(w.logs, fmt.Sprintf("%12v %s: %s", now(), h.name, r.Message)) })
		}
	}))))
	if w.overloads() {
		opts = append(opts, w.overloadOption(p))
	}
	if h.zone != "" {
		opts = append(opts, scheduler.WithLabel(zoneLabel, h.zone))
	}
	if h.gpus > 0 {
		opts = append(opts, scheduler.WithResource(gpuResource, h.gpus))
	}
	if w.codec && !h.remote {
		opts = append(opts, scheduler.WithCodec(base64Codec{}))
	}
	for _, name := range h.extras {
		opts = append(opts, extraOptions[name].option(w))
	}
	edition := h.editionOptions(w.generation)
	p.edition = len(edition) > 0
	return p, append(opts, edition...)
}

func (r *release) queueOptions() (opts []scheduler.Option) {
	for name, q := range r.queues {
		opts = append(opts, scheduler.WithQueue(name, q))
	}
	return opts
}

func (w *world) startNode(i int) (err error) {
	p, opts := w.newProcess(w.hosts[i])
	declarations := append(w.handlers(p), scheduler.WithTasks(workTask.Name(), batchTask.Name(), flowTask.Name(), errand.Name()))
	declarations = append(declarations, w.release.queueOptions()...)
	for name, t := range w.release.tenants {
		declarations = append(declarations, scheduler.WithTenant(name, t))
	}
	if w.release.prune {
		opts = append(opts, scheduler.WithPrune())
	}

	if w.drawn["WithRetention"] {
		opts = append(opts, scheduler.WithRetention(retentionByState))
	}
	if w.dataDir {
		opts = append(opts, scheduler.WithDataDir(w.dir))
	} else {
		mount := w.disks[p.name].Mount()
		opts = append(opts, apitest.WithDisk(mount.OpenLog, func() (replica.Storage, error) { return mount.OpenStorage(nil), nil }))
	}
	if w.nodes == 1 {
		opts = append(opts, scheduler.WithNodeID(p.name))
	} else {
		c := cluster.Config{ID: p.name, Bind: p.name + ":1", Secret: apitest.Secret, Network: p.endpoint}
		for _, h := range w.hosts[:w.nodes] {
			c.Peers = append(c.Peers, cluster.Peer{ID: h.name, Address: h.name + ":1"})
		}
		opts = append(opts, scheduler.WithCluster(c))
	}

	// Nodes and releases differ in which declarations they pass to New, and which to Add.
	split := (3*int(w.generation-1) + i) % (len(declarations) + 1)
	if p.node, err = scheduler.New(append(opts, declarations[:split]...)...); err != nil {
		return err
	}
	for _, d := range declarations[split:] {
		if err := p.node.Add(d); err != nil {
			return err
		}
	}
	stopServing := func() {}
	p.stop = func(drain time.Duration) error {
		defer stopServing()
		ctx, cancel := context.WithTimeout(w.t.Context(), drain)
		defer cancel()
		return p.node.Shutdown(ctx)
	}
	w.locked(func() { w.processes[i] = p })
	if err := p.node.Start(apitest.Context(w.t)); err != nil || len(w.hosts) == w.nodes && w.siteHost == nil {
		return err
	}
	stopServing = remotetest.Serve(w.t, p.endpoint, p.name+":rpc", p.node, remote.AcceptSites(""))
	return nil
}

func (w *world) startWorker(i int) error {
	p, opts := w.newProcess(w.hosts[i])
	cfg := remote.Config{Name: p.name, Patience: p.patience, Dial: remotetest.Dial(p.endpoint)}
	for _, h := range w.hosts[:w.nodes] {
		cfg.Addresses = append(cfg.Addresses, "passthrough:///"+h.name+":rpc")
	}
	if w.codec {
		cfg.Codec = base64Codec{}
	}
	if w.workersDeclare {
		opts = append(opts, w.release.queueOptions()...)
	}
	if w.workersDeclare && w.release.prune {
		opts = append(opts, scheduler.WithPrune())
	}
	worker, err := remote.NewWorker(cfg, append(opts, w.handlers(p)...)...)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(w.t.Context())
	done := make(chan error, 1)
	go func() { done <- worker.Run(ctx) }()
	p.stop = func(time.Duration) error { cancel(); return <-done }
	w.locked(func() { w.processes[i] = p })
	return nil
}

// stop shuts a process down gracefully.
func (w *world) stop(p *process) {
	w.note(nil, "%s shuts down", p.name)
	w.locked(func() { p.stoppedAt = now() })
	if err := p.stop(p.drain); err != nil {
		w.note(nil, "%s: %v", p.name, err)
	}
}

// kill ends a process at once. Its goroutines wind down without effect.
func (w *world) kill(p *process, machine bool) {
	w.note(nil, "%s is killed (with its machine: %t)", p.name, machine)
	w.locked(func() { p.killedAt = now() })
	if !p.remote {
		w.disks[p.name].Crash()
	}
	p.endpoint.Kill(machine)
	w.exiting.Go(func() { _ = p.stop(0) }) // it cannot store anything
}

func (w *world) stopAll() {
	for _, p := range slices.Backward(append(slices.Clip(w.processes), w.site)) {
		if p != nil && p.stoppedAt == never && p.killedAt == never {
			w.exiting.Go(func() { _ = p.stop(0) }) // everything has been checked
			if p.remote {
				w.exiting.Wait()
			}
		}
	}
	w.exiting.Wait()
	time.Sleep(2 * time.Minute) // Raft and handlers leave timers behind
}

// disturb records that f causes a fault.
func (w *world) disturb(graceful bool, f func()) {
	period := &fault{span{now(), never}, graceful}
	leasesPending := !graceful || w.crashed(span{now(), now()}) // a new leader restarts their timeouts
	w.locked(func() { w.faults = append(w.faults, period) })
	f()

	recovery := time.Second
	distributed := len(w.hosts) > 1 || w.siteHost != nil
	if distributed {
		recovery = 5 * time.Second // workers reconnect
	}
	if distributed && leasesPending {
		recovery = 25 * time.Second // leases expire
	}
	w.locked(func() { period.to = now() + recovery })
}

// requestCrash signals the client to kill a process, if it is not busy for long.
func (w *world) requestCrash(p *process) {
	select {
	case w.poisoned <- p:
	case <-time.After(3 * time.Second):
	}
}

// sleep lets time pass, and kills the processes that request a crash.
func (w *world) sleep(d time.Duration) {
	if d == 0 {
		return
	}
	for done := time.After(d); ; {
		select {
		case <-done:
			return
		case p := <-w.poisoned:
			if i := slices.Index(w.processes, p); i >= 0 {
				w.crash(i, false, 0)
			}
		}
	}
}

// client returns any node, so that calls go through followers too.
func (w *world) client() *scheduler.Scheduler { return w.processes[w.choices.IntN(w.nodes)].node }

// context returns the context for one call.
func (w *world) context() context.Context { return apitest.Context(w.t) }

// must aborts the seed if a call failed that has to succeed.
func (w *world) must(what string, err error) {
	if err != nil {
		w.checkAlive()
		w.abort("errors", "%s: %v", what, err)
	}
}

// list reads all runs, updates their records and returns the unfinished ones.
func (w *world) list() (live []*run) {
	var all []scheduler.Run
	for v, err := range w.client().Runs(scheduler.Linearizable(w.context()), scheduler.RunFilter{}) {
		w.must("Runs", err)
		all = append(all, v)
	}
	w.locked(func() {
		for _, v := range slices.Backward(all) {
			if v.Task == errand.Name() {
				continue
			}
			r := w.runLocked(v.ID)
			if r.last = v; !v.Parent.IsZero() {
				r.parent = w.runLocked(v.Parent)
			}
			if !v.State.Final() {
				live = append(live, r)
			}
		}
	})
	return live
}

// get reads a run that is known to exist.
func (w *world) get(r *run) scheduler.Run {
	if w.gone(r) {
		return r.last
	}
	v, err := w.client().Get(scheduler.Linearizable(w.context()), r.id)
	if errors.Is(err, scheduler.ErrNotFound) {
		w.abort("found", "Get of %v: %v", r, err)
	}
	w.must("Get", err)
	return v
}

// changeSettings records that f may change the settings of queues and tenants.
func (w *world) changeSettings(f func()) {
	w.locked(func() { w.current().to = now() })
	f()
	w.readSettings()
}

func (w *world) current() *settings { return w.settings[len(w.settings)-1] }

func (w *world) readSettings() {
	stats, err := w.client().Stats(scheduler.Linearizable(w.context()))
	w.must("Stats", err)

	s := &settings{span{now(), never}, make(map[string]scheduler.Queue), make(map[string]scheduler.Tenant)}
	for _, q := range stats.Queues {
		s.queues[q.Name] = q.Queue()
	}
	for _, t := range stats.Tenants {
		s.tenants[t.Name] = scheduler.Tenant{
			Like: t.Like, Weight: t.Weight, Limit: t.Limit, Rate: t.Rate, MaxWaiting: t.MaxWaiting, MaxSchedules: t.MaxSchedules, Calls: t.Calls,
			MaxUses: t.MaxUses, MaxUsesPerRun: t.MaxUsesPerRun,
		}
	}
	for _, name := range append([]string{""}, tenantNames...) {
		if _, listed := s.tenants[name]; !listed {
			s.tenants[name] = s.tenants[scheduler.AnyTenant]
		}
	}

	var was settings
	if len(w.settings) > 0 {
		was = *w.current()
	}
	for _, name := range slices.Sorted(maps.Keys(s.queues)) {
		if s.queues[name] != was.queues[name] {
			w.note(nil, "queue %s is %s", name, nonZero(s.queues[name]))
		}
	}
	for _, name := range append([]string{""}, tenantNames...) {
		if s.tenants[name] != was.tenants[name] {
			w.note(nil, "tenant %q is %s", name, nonZero(s.tenants[name]))
		}
	}
	w.locked(func() { w.settings = append(w.settings, s) })
}
