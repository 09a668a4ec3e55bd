package combinations_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

const (
	zoneLabel   = "zone"
	gpuResource = "gpu"
	gpus        = 2
	tier        = "tier" // the tenant that others inherit from
)

var (
	queueNames  = []string{"q1", "q2", scheduler.DefaultQueue}
	tenantNames = []string{"t1", "t2"}
)

// A plan is everything that a seed decides. It does not decide the order in which
// goroutines run or the scheduler's own random choices.
//
// Each seed enables a random subset of the features and uses those often (swarm
// testing). If every seed used all of them, each would mask the faults of others.
type plan struct {
	quotaRNG *rand.Rand // separate, so that the regression seeds keep their plans

	rng     *rand.Rand
	density float64
	odds    map[string]float64 // by feature; 0 if it is disabled
	drawn   map[string]bool    // the features that were used

	hosts   []*host // nodes first
	nodes   int
	dataDir bool // real files instead of a simulated disk
	codec   bool
	first   *release
	calls   []*call // by number
	actions []action
	rivals  *contest // may be nil

	siteHost *host // nil in most seeds; see [firstSiteSeed]
}

// A host is the configuration of a node or a remote worker.
type host struct {
	name      string
	remote    bool
	slots     int
	zone      string
	gpus      int
	drain     time.Duration
	patience  time.Duration
	batchSize int
	batchWait time.Duration
	extras    []string // see extraOptions
	editions  uint64   // a bit for each generation; see [plan.drawEditions]
}

// A release is a version of the application.
type release struct {
	queues  map[string]scheduler.Queue
	tenants map[string]scheduler.Tenant
	strict  bool // it cannot decode legacy inputs
	prune   bool
}

// A call is a task with options and a script for its handler.
type call struct {
	n      int
	task   string
	opts   options
	script []act // one per execution; later executions succeed at once
	legacy bool

	child     *call // enqueued by each act
	await     bool  // whether the act waits for the child
	steps     []step
	branches  bool  // see [branchGroup]
	errand    bool  // see [world.startErrand]
	continues *call // see [scheduler.Task.ContinueAsNew]
}

// An act describes the behavior of a handler in one execution.
type act struct {
	work       time.Duration
	linger     time.Duration // how long it ignores cancellation
	checkpoint int           // saved first, unless 0
	outcome    outcome
}

type outcome string

const (
	succeeds    outcome = "succeeds"
	fails       outcome = "fails"
	panics      outcome = "panics"
	givesUp     outcome = "gives up" // Permanent
	asksToRetry outcome = "asks to retry"
	snoozes     outcome = "snoozes"
	crashes     outcome = "crashes" // kills its process

	stopped   outcome = "stopped" // by its context
	suspended outcome = "suspended"
	aborted   outcome = "aborted" // by the error of a step or another call
)

// askedDelay is the delay that handlers pass to Snooze and RetryAfter.
const askedDelay = 1500 * time.Millisecond

// A step is part of a workflow.
type step struct {
	kind  string // task, sleep, signal, update, race or inline
	call  *call
	opts  []string // see stepOptions
	delay time.Duration
	async bool // awaited after the other steps
}

func (s step) cleanup() bool {
	return slices.Contains(s.opts, "Undo") || slices.Contains(s.opts, "Finally")
}

// themes lists features that compete for the same things. Most seeds enable one theme
// as a whole, which independent choices would almost never do.
var themes = [][]string{
	{"Queue.Limit", "Queue.KeyLimit", "workflows", "Undo", "Finally", "steps without keys", "errors", "cancel", "churn"},
	{"Queue.Limit", "Queue.KeyLimit", "Tenant.Limit", "tenant", "children", "cancel", "churn", "pause", "set queue"},
	{"Queue.Ordered", "Debounce", "errors", "bulk retry", "retry", "reschedule"},
	{"Queue.Ordered", "attempts", "errors", "bulk retry", "deploy", "undecodable"},
	{"Queue.MaxActive", "Queue.KeyMaxActive", "workflows", "children", "snoozes", "set queue"},
	{"at_most_once", "WithBatch", "children", "tenant", "timeout", "deploy", "bulk retry"},
	{"Queue.Rate", "Queue.KeyRate", "Tenant.Rate", "cost", "priority", "tenant", "errors", "contest"},
	{"Uses", "WithConcurrency", "priority", "Preemptible", "slow", "checkpoints", "workflows"},
}

func newPlan(seed uint64) *plan {
	p := &plan{rng: rand.New(rand.NewPCG(seed, 0)), odds: make(map[string]float64), drawn: make(map[string]bool), nodes: 1}
	p.quotaRNG = rand.New(rand.NewPCG(seed, 11))
	p.density = pick(p, 0.2, 0.35, 0.5)
	if p.chance(0.6) {
		p.density /= 2
		for _, name := range pick(p, themes...) {
			p.odds[name] = pick(p, 0.5, 0.9, 0.9)
		}
	}

	// Most faults need runs that meet in a queue or key.
	for _, name := range []string{"queue", "key"} {
		p.odds[name] = pick(p, 0.3, 0.9, 1, 1, 1)
	}

	p.drawHosts(hasOutages(seed))
	p.first = p.drawRelease()
	p.drawActions()
	p.rivals = p.drawContest()
	p.drawUpdates()
	p.drawDeletions(seed)
	p.drawResolutions()
	p.drawOutages(seed)
	p.drawSite(seed)
	p.drawRunChanges(seed)
	p.drawBranches(seed)
	p.drawEditions(seed)
	p.drawErrands(seed)
	return p
}

func pick[T any](p *plan, values ...T) T { return values[p.rng.IntN(len(values))] }

func (p *plan) chance(odds float64) bool { return p.rng.Float64() < odds }

// enabled reports whether this seed has the feature.
func (p *plan) enabled(feature string) bool {
	if _, decided := p.odds[feature]; !decided {
		if p.odds[feature] = 0; p.chance(p.density) {
			p.odds[feature] = pick(p, 0.15, 0.5, 0.9)
		}
	}
	return p.odds[feature] > 0
}

// use reports whether to use the feature this time.
func (p *plan) use(feature string) bool {
	use := p.enabled(feature) && p.chance(p.odds[feature])
	if use {
		p.drawn[feature] = true
	}
	return use
}

func (p *plan) drawHosts(onlyRemote bool) {
	workers := 0
	switch p.rng.IntN(12) {
	case 0:
		p.nodes, p.drawn["WithCluster"] = 3, true
		workers = p.rng.IntN(2)
	case 1, 2:
		workers = 1 + p.rng.IntN(2)
	case 3:
		p.dataDir, p.drawn["WithDataDir"] = true, true
	}
	if onlyRemote {
		workers = max(workers, 1)
	}
	p.codec = p.use("WithCodec")

	for i := range p.nodes + workers {
		h := &host{name: fmt.Sprint("node", i), slots: 32, drain: 5 * time.Second, batchSize: pick(p, 2, 5), batchWait: pick(p, 0, 300*time.Millisecond, 3*time.Second)}
		if i >= p.nodes {
			h.name, h.remote = fmt.Sprint("worker", i-p.nodes), true
			h.patience = pick(p, 0, 20*time.Second)
		}
		if p.use("WithConcurrency") {
			h.slots = pick(p, 1, 2, 4)
		}
		if p.use("WithDrainTimeout") {
			h.drain = pick(p, 0, time.Second, 20*time.Second)
		}

		// The last host can execute every run.
		h.zone, h.gpus = "east", gpus
		if i < p.nodes+workers-1 {
			h.zone, h.gpus = pick(p, "", "east", "west"), p.rng.IntN(gpus+2)
			if !h.remote && (onlyRemote || p.chance(0.2)) {
				h.slots = scheduler.NoWorkers
			}
		}
		for _, name := range slices.Sorted(maps.Keys(extraOptions)) {
			if (!h.remote || extraOptions[name].remote) && p.use(name) {
				h.extras = append(h.extras, name)
			}
		}
		p.hosts = append(p.hosts, h)
	}
}

func (p *plan) drawRelease() *release {
	r := &release{queues: make(map[string]scheduler.Queue), tenants: make(map[string]scheduler.Tenant), prune: p.use("WithPrune")}
	for _, name := range queueNames {
		if name == "q1" && p.first == nil || p.chance(0.6) {
			r.queues[name] = drawSettings[scheduler.Queue](p)
		}
	}
	for _, name := range append([]string{tier, scheduler.AnyTenant}, tenantNames...) {
		if name == tier || p.chance(0.5) {
			r.tenants[name] = p.drawTenant(name)
		}
	}
	return r
}

func (p *plan) drawTenant(name string) scheduler.Tenant {
	t := drawSettings[scheduler.Tenant](p)
	if !slices.Contains(tenantNames, name) {
		t.Like = ""
	}
	return t
}

// drawSettings draws each field of a [scheduler.Queue] or [scheduler.Tenant].
func drawSettings[T any](p *plan) (settings T) {
	names, values := settingFields[T]()
	for i, name := range names {
		switch field := reflect.ValueOf(&settings).Elem().Field(i); {
		case field.Type() == reflect.TypeFor[scheduler.Resources]():
			if p.quotaRNG.IntN(3) == 0 {
				p.drawn[name] = true
				field.Set(reflect.ValueOf(values[i][p.quotaRNG.IntN(len(values[i]))]))
			}
		case len(values[i]) > 0 && p.use(name):
			field.Set(reflect.ValueOf(pick(p, values[i]...)))
		}
	}
	return settings
}

// A role is the way in which a call is made.
type role int

const (
	byClient role = iota
	byHandler
	asStep
	bySchedule
)

func (p *plan) drawOptions(as role) options {
	o := make(options)
	for _, name := range runOptionNames() {
		if p.use(name) {
			o[name] = pick(p, valuesOf(name)...)
		}
	}

	// Keep a few invalid combinations, which must be rejected.
	if p.chance(0.95) {
		for name, needed := range prerequisites {
			if !o.has(needed) || as >= asStep {
				delete(o, name)
			}
		}
		if as >= asStep {
			o.remove("Debounce", "Unique", "WithID")
		}
		if as == bySchedule {
			o.remove("In", "At")
		}
		if o.has("Debounce") {
			o.remove("Unique", "unique_for", "unique_per_tenant", "In", "At")
		}
		if o.has("at_most_once") {
			o.remove("attempts", "broadcast", "Preemptible")
		}
	}

	// The order of calls is known only for the client, so others get their own keys.
	if d, ok := o["Debounce"].(debounce); ok && as != byClient {
		o["Debounce"] = debounce{"nested", d.delay}
	}
	if o.has("Unique") && as != byClient {
		o["Unique"] = "nested"
	}
	return o
}

func (o options) remove(names ...string) {
	for _, name := range names {
		delete(o, name)
	}
}

func (p *plan) drawCall(as role, depth int) *call {
	c := &call{n: len(p.calls), task: workTask.Name(), opts: p.drawOptions(as), legacy: p.use("undecodable")}
	p.calls = append(p.calls, c)
	c.script = p.drawScript()

	// Nested broadcasts would multiply into thousands of runs.
	if c.opts.has("broadcast") {
		defer func() {
			for _, nested := range p.calls[c.n+1:] {
				if nested != c.continues {
					nested.opts.remove("broadcast")
				}
			}
		}()
	}

	switch {
	case depth < 2 && p.use("workflows") && (depth == 0 || p.chance(0.3)):
		c.task = flowTask.Name()
		if p.chance(0.95) {
			c.opts.remove("at_most_once")
		}
		for range 1 + p.rng.IntN(3) {
			c.steps = append(c.steps, p.drawStep(depth+1))
		}
		if as == byClient && p.use("ContinueAsNew") {
			c.continues = &call{n: len(p.calls), task: c.task, opts: c.opts, script: p.drawScript()}
			p.calls = append(p.calls, c.continues)
		}
		return c
	case p.use("WithBatch"):
		c.task = batchTask.Name()
	}

	if depth < 2 && p.use("children") && p.chance(0.6) {
		c.child = p.drawCall(byHandler, depth+1)
		if c.await = c.task != batchTask.Name() && p.chance(0.7); c.await {
			c.opts.remove("Uses") // a waiting handler keeps its resources, as documented
		}
	}
	return c
}

func (p *plan) drawScript() (script []act) {
	if !p.dataDir && !p.drawn["poison"] && p.chance(0.1) && p.use("poison") {
		return slices.Repeat([]act{{work: 500 * time.Millisecond, checkpoint: p.rng.IntN(2), outcome: crashes}}, 5)
	}
	for {
		a := act{work: pick(p, 0, 10*time.Millisecond, 300*time.Millisecond, time.Second, time.Second, 3*time.Second), outcome: succeeds}
		if p.use("slow") && p.chance(0.2) {
			a.work = pick(p, 12*time.Second, 30*time.Second, 70*time.Second)
		}
		if p.use("linger") {
			a.linger = 1500 * time.Millisecond
		}
		if p.use("checkpoints") {
			a.checkpoint = 1 + p.rng.IntN(2)
		}
		switch {
		case len(script) == 3:
		case p.use("errors") && p.chance(0.7):
			a.outcome = pick(p, fails, fails, givesUp, givesUp, asksToRetry, panics)
		case p.use("snoozes") && p.chance(0.5):
			a.outcome = snoozes
		}
		if script = append(script, a); a.outcome == succeeds || a.outcome == givesUp {
			return script
		}
	}
}

func (p *plan) drawStep(depth int) step {
	s := step{kind: "task", async: p.use("parallel steps"), delay: pick(p, 100*time.Millisecond, 2*time.Second, 20*time.Second)}
	for _, kind := range []string{"sleep", "signal", "race", "inline"} {
		if p.use(kind) && p.chance(0.3) {
			s.kind = kind
		}
	}
	if s.kind == "signal" && p.use("update") {
		s.kind = "update"
	}
	if s.kind != "task" && s.kind != "race" {
		return s
	}

	s.call = p.drawCall(asStep, depth)
	if p.use("steps without keys") || p.chance(0.3) {
		s.call.opts.remove("key")
	}
	for _, name := range slices.Sorted(maps.Keys(stepOptions)) {
		if s.kind == "task" && p.use(name) && p.chance(0.5) && (!s.cleanup() || name == "Needs" || p.chance(0.03)) {
			s.opts = append(s.opts, name)
		}
	}
	return s
}

func (p *plan) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "features: %s\n", strings.Join(slices.Sorted(maps.Keys(p.drawn)), ", "))
	for _, h := range p.hosts {
		fmt.Fprintf(&b, "host %s\n", nonZero(*h))
	}
	return b.String()
}

func (c *call) String() string {
	parts := []string{fmt.Sprintf("#%d %s %v", c.n, c.task, strings.TrimPrefix(fmt.Sprint(map[string]any(c.opts)), "map"))}
	if c.legacy {
		parts = append(parts, "legacy")
	}
	if c.branches {
		parts = append(parts, "branches")
	}
	if c.child != nil {
		parts = append(parts, fmt.Sprintf("child=#%d await=%t", c.child.n, c.await))
	}
	for _, s := range c.steps {
		if parts = append(parts, "step="+s.kind); s.call != nil {
			parts[len(parts)-1] += fmt.Sprintf("#%d%v", s.call.n, s.opts)
		}
	}
	return strings.Join(parts, " ")
}

// nonZero formats the fields of a struct that are set.
func nonZero(v any) string {
	var parts []string
	for f, value := range reflect.ValueOf(v).Fields() {
		switch {
		case value.IsZero():
		case f.Type == reflect.TypeFor[time.Duration]():
			parts = append(parts, fmt.Sprintf("%s=%v", f.Name, time.Duration(value.Int())))
		default:
			parts = append(parts, fmt.Sprintf("%s=%v", f.Name, value))
		}
	}
	return "{" + strings.Join(parts, " ") + "}"
}
