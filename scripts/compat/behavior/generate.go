package main

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

// maxRuns ends a program's backlogs, since each run costs CPU time.
const maxRuns = 300

var (
	taskNames   = []string{exportTask, mailTask, batchTask, workflowTask}
	queueNames  = []string{"default", "q1", "q2"}
	tenantNames = []string{"t1", "t2"}
)

// themes lists features that interact. Most programs enable one or two themes
// as a whole, which independent choices would almost never do.
var themes = [][]string{
	{"backlogs", "queue", "Queue.Limit", "priority"},
	{"bulk work", "queue", "Queue.Limit", "priority"},
	{"backlogs", "queue", "batches", "tenant", "Tenant.Limit", "Tenant.Weight"},
	{"queue", "key", "Queue.Ordered", "Queue.KeyLimit", "errors", "run actions"},
	{"queue", "key", "Queue.Rate", "Queue.KeyRate", "Queue.MaxWaiting", "priority", "backlogs"},
	{"schedules", "deploys", "edits", "errors", "snoozes"},
	{"schedules", "schedule actions", "deploys", "downtime", "edits", "few slots"},
	{"schedules", "schedule actions", "deploys", "downtime", "catch-up", "overlap", "MaxAge"},
	{"workflows", "cleanup", "waits", "errors", "run actions", "deploys"},
	{"workflows", "races", "queue", "Queue.Limit", "Queue.MaxActive", "queue actions"},
}

// A generator draws a plan. As in the combination test, each seed enables a
// random subset of the features and uses those often (swarm testing).
//
// Whatever happens at the same instant happens in any order, and a release
// cannot be compared beyond the point where that matters. So delays have no
// jitter, and durations are not round.
type generator struct {
	rng     *rand.Rand
	density float64
	odds    map[string]float64 // by feature; 0 if it is disabled

	plan      *plan
	now       time.Duration
	release   *release
	runs      int      // enqueued
	inputs    []string // of some enqueued runs
	schedules []string // all IDs so far
	resumes   []action // that end a pause, and are not planned yet
}

func generate(seed uint64) *plan {
	g := &generator{
		rng: rand.New(rand.NewPCG(seed, 0)), odds: make(map[string]float64),
		plan: &plan{Seed: seed, Jobs: make(map[string]job)},
	}
	g.density = pick(g, 0.03, 0.1, 0.3)
	for range pick(g, 0, 1, 1, 1, 1, 2, 2) {
		for _, feature := range pick(g, themes...) {
			g.odds[feature] = pick(g, 0.6, 0.9, 0.9)
		}
	}

	g.release = g.drawRelease()
	g.add(action{Kind: deploy, Release: g.release})
	pace := pick(g, 20*time.Second, time.Minute, 3*time.Minute)
	for range 6 + g.rng.IntN(14) {
		g.now += g.about(pick(g, pace/10, pace, 2*pace))
		g.drawAction()
	}
	for _, resume := range g.resumes {
		g.now += g.about(pace)
		g.add(resume)
	}
	g.plan.End = g.now + g.about(20*time.Minute+time.Duration(g.runs)*5*time.Second)
	return g.plan
}

func pick[T any](g *generator, values ...T) T { return values[g.rng.IntN(len(values))] }

// maybe returns one of the values if the feature is used this time, or else zero.
func maybe[T any](g *generator, feature string, values ...T) (value T) {
	if g.use(feature) {
		return pick(g, values...)
	}
	return value
}

func (g *generator) chance(odds float64) bool { return g.rng.Float64() < odds }

// use reports whether to use the feature this time.
func (g *generator) use(feature string) bool {
	if _, decided := g.odds[feature]; !decided {
		g.odds[feature] = 0
		if g.chance(g.density) {
			g.odds[feature] = pick(g, 0.15, 0.5, 0.9)
		}
	}
	return g.chance(g.odds[feature])
}

// about returns d, give or take a quarter.
func (g *generator) about(d time.Duration) time.Duration {
	return time.Duration(float64(d) * (0.75 + g.rng.Float64()/2))
}

func (g *generator) add(a action) {
	a.At = g.now
	g.plan.Actions = append(g.plan.Actions, a)
}

// Declarations

func (g *generator) drawRelease() *release {
	r := &release{
		Number: 1, Slots: cmp.Or(maybe(g, "few slots", 1, 1, 2), pick(g, 2, 4, 4, 4, 8, 8, 16)), Prune: g.use("prune"),
		BatchSize: pick(g, 3, 10, 50), BatchWait: g.about(pick(g, time.Second, 20*time.Second)),
		Tasks: make(map[string]options), Queues: make(map[string]queue), Tenants: make(map[string]tenant),
	}
	for _, name := range taskNames {
		r.Tasks[name] = g.drawTaskDefaults()
	}
	for _, name := range queueNames[1:] {
		r.Queues[name] = g.drawQueue()
	}
	for _, name := range tenantNames {
		r.Tenants[name] = tenant{Weight: maybe(g, "Tenant.Weight", 2, 5), Limit: maybe(g, "Tenant.Limit", 1, 2, 6)}
	}
	for range 4 {
		if g.use("schedules") {
			r.Schedules = append(r.Schedules, g.drawSchedule(g.newScheduleID()))
		}
	}
	return r
}

// editRelease returns a copy of the current release with changed declarations.
func (g *generator) editRelease() *release {
	r := *g.release
	r.Number++
	r.Tasks, r.Queues, r.Schedules = maps.Clone(r.Tasks), maps.Clone(r.Queues), nil
	if g.chance(0.3) {
		r.Tasks[pick(g, taskNames...)] = g.drawTaskDefaults()
	}
	if g.chance(0.3) {
		r.Queues[pick(g, queueNames[1:]...)] = g.drawQueue()
	}
	if g.chance(0.1) {
		delete(r.Queues, pick(g, queueNames[1:]...))
	}
	if g.chance(0.1) {
		r.Slots = pick(g, 1, 4, 8)
	}

	for _, sc := range g.release.Schedules {
		other := g.drawSchedule(sc.ID)
		switch g.rng.IntN(9) {
		case 0:
			continue
		case 1:
			sc = other
		case 2:
			sc.Cron, sc.Every = other.Cron, other.Every
		case 3:
			sc.Call.Options = other.Call.Options
		case 4:
			sc.Overlap, sc.CatchUp, sc.MaxAge, sc.Pace = other.Overlap, other.CatchUp, other.MaxAge, other.Pace
		case 5, 6, 7:
			sc.Call.Job = g.drawJob(sc.Call.Task)
		}
		r.Schedules = append(r.Schedules, sc)
	}
	if g.chance(0.2) && g.use("schedules") {
		r.Schedules = append(r.Schedules, g.drawSchedule(g.newScheduleID()))
	}
	return &r
}

func (g *generator) drawTaskDefaults() options {
	return options{
		Backoff:  g.about(pick(g, 2*time.Second, 30*time.Second, 5*time.Minute)),
		Attempts: maybe[uint32](g, "attempts", 1, 2, 4),
		Timeout:  g.about(maybe(g, "timeout", 10*time.Second, 2*time.Minute)),
		Queue:    maybe(g, "task's queue", queueNames...),
	}
}

func (g *generator) drawQueue() queue {
	q := queue{
		Limit:        maybe(g, "Queue.Limit", 1, 1, 2, 4, 6),
		KeyLimit:     maybe(g, "Queue.KeyLimit", 1, 2),
		MaxActive:    maybe(g, "Queue.MaxActive", 1, 3),
		KeyMaxActive: maybe(g, "Queue.KeyMaxActive", 1, 2),
		MaxWaiting:   maybe(g, "Queue.MaxWaiting", 5, 100),
		PerMinute:    maybe(g, "Queue.Rate", 7, 53),
		KeyPerMinute: maybe(g, "Queue.KeyRate", 3, 17),
		Ordered:      g.use("Queue.Ordered"),
		Breaker:      g.use("Queue.Breaker"),
	}
	if q.Ordered {
		q.KeyLimit, q.KeyMaxActive = 0, 0
	}
	return q
}

func (g *generator) newScheduleID() string {
	id := fmt.Sprint("s", len(g.schedules)+1)
	g.schedules = append(g.schedules, id)
	return id
}

func (g *generator) drawSchedule(id string) schedule {
	sc := schedule{
		ID: id, Call: g.drawCall(),
		Overlap: maybe(g, "overlap", "allow", "replace", "queue"),
		CatchUp: maybe(g, "catch-up", "none", "all", "all"),
		MaxAge:  g.about(maybe(g, "MaxAge", 2*time.Minute, 10*time.Minute)),
	}
	if sc.CatchUp == "all" && g.chance(0.3) {
		sc.Pace = g.about(30 * time.Second)
	}

	minutes := pick(g, 2, 3, 5, 10)
	if g.chance(0.3) {
		sc.Every = g.about(time.Duration(minutes) * time.Minute)
	} else {
		sc.Cron = fmt.Sprintf("%d %d/%d * * * *", g.rng.IntN(60), g.rng.IntN(minutes), minutes)
	}
	return sc
}

// Calls and handlers

func (g *generator) drawCall() call {
	task := pick(g, exportTask, mailTask)
	switch {
	case g.chance(0.7) && g.use("workflows"):
		task = workflowTask
	case g.chance(0.5) && g.use("batches"):
		task = batchTask
	}
	return call{Task: task, Job: g.drawJob(task), Options: g.drawOptions()}
}

func (g *generator) drawOptions() options {
	o := options{
		Queue:        maybe(g, "queue", queueNames...),
		Key:          maybe(g, "key", "k1", "k1", "k2"),
		Tenant:       maybe(g, "tenant", tenantNames...),
		Priority:     maybe(g, "priority", "low", "low", "normal", "high", "critical"),
		TotalTimeout: g.about(maybe(g, "total timeout", time.Minute, 10*time.Minute)),
		ExpireAfter:  g.about(maybe(g, "expiry", 30*time.Second, 10*time.Minute)),
		Exclusive:    g.use("exclusive"),
	}
	switch {
	case g.chance(0.5) && g.use("at most once"):
		o.AtMostOnce = true
	case g.use("retry"):
		o.Backoff, o.Attempts = g.about(pick(g, time.Second, time.Minute)), pick[uint32](g, 0, 2, 5)
	}
	return o
}

// drawJob adds a job for the task, and returns its name.
func (g *generator) drawJob(task string) string {
	j := job{
		Work:   g.about(pick(g, 300*time.Millisecond, 2*time.Second, 2*time.Second, 15*time.Second, time.Minute, 4*time.Minute)),
		Spread: pick(g, 0.02, 0.1, 0.9),
		Linger: g.about(maybe(g, "lingering", time.Second)),
		Delay:  g.about(pick(g, 5*time.Second, time.Minute, 5*time.Minute)),
	}
	for range pick(g, 0, 1, 2, 4) {
		if g.use("errors") {
			j.Script = append(j.Script, pick(g, fails, fails, fails, panics, asksToRetry, givesUp))
		}
		if g.use("snoozes") {
			j.Script = append(j.Script, snoozes)
		}
	}
	j.Repeats = len(j.Script) > 0 && g.chance(0.15)

	if task == workflowTask {
		j.Work /= 20
		for range 1 + g.rng.IntN(4) {
			j.Steps = append(j.Steps, g.drawStep())
		}
	}

	name := fmt.Sprint("job", len(g.plan.Jobs)+1)
	g.plan.Jobs[name] = j
	return name
}

func (g *generator) drawStep() step {
	kinds := []stepKind{awaitedStep, awaitedStep, parallelStep, inlineStep}
	if g.use("cleanup") {
		kinds = append(kinds, undoStep, undoStep, finallyStep, deferredStep)
	}
	if g.use("waits") {
		kinds = append(kinds, sleepStep, signalStep)
	}
	if g.use("races") {
		kinds = append(kinds, racedStep, branchStep)
	}

	task := pick(g, exportTask, mailTask)
	return step{
		Kind:  pick(g, kinds...),
		Call:  call{Task: task, Job: g.drawJob(task), Options: g.drawOptions()},
		Delay: g.about(pick(g, 3*time.Second, time.Minute, 10*time.Minute)),
	}
}

// Actions

func (g *generator) drawAction() {
	draws := []func(){g.drawEnqueue}
	if g.runs < maxRuns && g.use("bulk work") {
		draws = append(draws, g.drawBulk)
	}
	if g.use("deploys") {
		draws = append(draws, g.drawDeploy)
	}
	if len(g.inputs) > 0 && g.use("run actions") {
		draws = append(draws, g.drawRunAction, g.drawRunAction)
	}
	if g.use("queue actions") {
		draws = append(draws, g.drawQueueAction)
	}
	if g.use("schedule actions") {
		draws = append(draws, g.drawScheduleAction)
	}
	if len(g.resumes) > 0 {
		draws = append(draws, g.drawResume)
	}
	pick(g, draws...)()
}

func (g *generator) drawEnqueue() {
	a := action{Kind: enqueue, Call: g.drawCall(), Count: pick(g, 1, 1, 2, 5)}
	if a.Call.Task != workflowTask && g.runs < maxRuns && g.use("backlogs") {
		a.Count = pick(g, 40, 120)
	}
	g.runs += a.Count
	switch o := &a.Call.Options; {
	case g.use("delay"):
		o.In = g.about(pick(g, 10*time.Second, 5*time.Minute))
	case a.Count == 1 && g.use("unique"):
		o.Unique = pick(g, "u1", "u2")
	case a.Count == 1 && g.use("debounce"):
		o.Debounce = g.about(pick(g, time.Second, time.Minute))
	}

	g.inputs = append(g.inputs, fmt.Sprint(a.Call.Job, "/", g.rng.IntN(a.Count)))
	g.add(a)
}

// drawBulk draws bulk work as the guide advises: many short runs of low priority
// in a queue of their own. Other work arrives while they execute.
func (g *generator) drawBulk() {
	bulk := call{Task: exportTask, Job: g.drawJob(exportTask), Options: options{Queue: pick(g, queueNames[1:]...), Priority: "low"}}
	j := g.plan.Jobs[bulk.Job]
	j.Work = g.about(pick(g, 2*time.Second, 5*time.Second))
	g.plan.Jobs[bulk.Job] = j
	g.add(action{Kind: enqueue, Call: bulk, Count: 120})

	g.now += g.about(pick(g, 10*time.Second, 2*time.Minute))
	other := action{Kind: enqueue, Call: call{Task: mailTask, Job: g.drawJob(mailTask)}, Count: pick(g, 5, 40, 120)}
	g.add(other)
	g.runs += 120 + other.Count
}

func (g *generator) drawDeploy() {
	if g.use("edits") {
		g.release = g.editRelease()
	}
	downtime := g.about(max(time.Second, maybe(g, "downtime", time.Minute, 10*time.Minute, 40*time.Minute)))
	g.add(action{Kind: deploy, Release: g.release, Downtime: downtime})
	g.now += downtime + 10*time.Second // the shutdown takes time too
}

func (g *generator) drawRunAction() {
	a := action{
		Kind:   pick(g, cancelRun, cancelRun, retryRun, retryRun, repeatRun, pauseRun, rescheduleRun, resolveRun, deleteRun, signalRun),
		Target: pick(g, g.inputs[max(len(g.inputs)-4, 0):]...),
	}
	if a.Kind == rescheduleRun {
		a.Options = pick(g, options{In: g.about(time.Minute)}, options{Priority: "high"}, options{Queue: pick(g, queueNames...)})
	}
	g.addWithResume(a)
}

func (g *generator) drawQueueAction() {
	a := action{Kind: pick(g, cancelMany, retryMany, changeRuns, setQueue, pauseQueue, pauseTenant), Target: pick(g, queueNames...)}
	switch a.Kind {
	case changeRuns:
		a.Options = pick(g, options{Timeout: g.about(time.Minute)}, options{Priority: "high"}, options{Queue: pick(g, queueNames...)})
	case setQueue:
		a.Queue = g.drawQueue()
	case pauseTenant:
		a.Target = pick(g, tenantNames...)
	default:
	}
	g.addWithResume(a)
}

func (g *generator) drawScheduleAction() {
	if len(g.schedules) == 0 || g.chance(0.4) {
		id := g.newScheduleID()
		g.add(action{Kind: setSchedule, Target: id, Schedule: g.drawSchedule(id)})
		return
	}

	a := action{Kind: pick(g, setSchedule, pauseSchedule, runSchedule, runSchedule, deleteSchedule), Target: pick(g, g.schedules...)}
	if a.Kind == setSchedule {
		a.Schedule = g.drawSchedule(a.Target)
	}
	g.addWithResume(a)
}

var resumeOf = map[actionKind]actionKind{
	pauseRun: resumeRun, pauseQueue: resumeQueue, pauseTenant: resumeTenant, pauseSchedule: resumeSchedule,
}

// addWithResume adds an action, and ends it later if it is a pause.
func (g *generator) addWithResume(a action) {
	g.add(a)
	if kind, ok := resumeOf[a.Kind]; ok {
		g.resumes = append(g.resumes, action{Kind: kind, Target: a.Target})
	}
}

func (g *generator) drawResume() {
	g.add(g.resumes[0])
	g.resumes = slices.Delete(g.resumes, 0, 1)
}
