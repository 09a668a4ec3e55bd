package reconcile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/breakage"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// Check compares the configured build, which is not deployed, with all schedules and
// unfinished runs of an offline node, as they would be once the build has applied its
// declarations. It adds the problems to tally.
func (r *Reconciler) Check(ctx context.Context, tally *breakage.Tally, progress func(stage string, done, total int64)) error {
	p, err := r.Plan(ctx, r.cfg, true, 0)
	if err != nil {
		return err
	}
	p.work = newWorkLinter(r, r.cfg, false)
	p.pruneAtStart()
	p.countRejections(tally)

	var schedules, runs int
	r.node.Replica.View(func(st *store.State) { schedules, runs = st.NumSchedules(), st.Live() })
	check := scheduleCheck{work: p.work, tally: tally, triggers: r.node.Triggers.Query(ctx), built: make(map[[2]string]error)}
	for _, id := range slices.Sorted(maps.Keys(p.changes)) {
		if next := p.changes[id]; next != nil {
			check.add(next.Schedule)
		}
	}
	done := 0
	for ref := range node.Walk(r.node, (*store.State).Schedules) {
		if done++; done%runBatch == 0 {
			progress("checking schedules", int64(done), int64(schedules))
			if err := ctx.Err(); err != nil {
				return err
			}
		}
		sc := ref.Schedule()
		if _, replaced := p.changes[sc.ID]; !replaced {
			check.add(sc)
		}
	}

	failed, err := r.node.Runs.Count(ctx, &store.Query{States: store.StatesOf(store.Failed)}, store.ByState)
	if err != nil {
		return err
	}
	for _, counted := range failed {
		tally.Skipped.Add(breakage.FailedRuns, int(counted.N))
	}

	scan := &runScan{plan: p, tally: tally}
	return scan.run(ctx, func(done int) { progress("checking runs", int64(done), int64(runs)) })
}

// pruneAtStart removes the schedules that starting the build would delete.
func (p *Plan) pruneAtStart() {
	r, files := p.stored, p.files
	if files == nil {
		files = new(DeclaredSchedules)
	}
	byDefault := r.cfg.Authoritative && p.files != nil && !files.keepsRemoved // see [Reconciler.deletes]
	for _, o := range findUndeclared(r.declaredSchedules(), r.cfg.InCode(), files) {
		if o.owner.Prune || byDefault && o.sc.App == files.Owner && !r.definedManually(o.sc, true) {
			p.changes[o.sc.ID] = nil
		}
	}
}

// countRejections adds the declarations that the cluster would reject or ignore.
func (p *Plan) countRejections(tally *breakage.Tally) {
	for _, f := range p.Rejected {
		next := p.changes[f.Schedule]
		if f.Rule != forecast.RuleRefused || next == nil {
			continue
		}
		problem := breakage.Problem{Name: breakage.Name("declaration", next.Spec.Task), Severity: f.Severity, Rule: f.Rule, Task: next.Spec.Task, Cause: f.Text, Remedy: "correct the declaration"}
		if p.stored.cfg.Authoritative { // a schedule may precede its task
			problem.Severity = cron.Warning
		}
		tally.Add(problem, breakage.Schedule, func() string { return f.Schedule })
	}
}

// maxBuiltTriggers limits the cached results of custom triggers' factories.
const maxBuiltTriggers = 10_000

type scheduleCheck struct {
	work     *workLinter
	tally    *breakage.Tally
	triggers *triggereval.TriggerPreviewEvaluator
	built    map[[2]string]error // by name and parameters
}

func (c *scheduleCheck) add(sc *store.Schedule) {
	if isSpent(sc) {
		return
	}
	calls := callsOf(sc.Spec, sc.Input)
	if sc.Canary != nil {
		calls = append(slices.Clip(calls), callsOf(sc.Canary.Spec, sc.Canary.Input)...)
	}

	problems := []breakage.Problem{c.lintTrigger(sc)}
	for i := range calls {
		for _, p := range c.work.checkCall(&calls[i]) {
			if !slices.Contains(problems, p) {
				problems = append(problems, p)
			}
		}
	}
	c.tally.Cover(breakage.Schedules, c.work.examines(sc.Spec))
	for _, p := range problems {
		c.tally.Add(p, breakage.Schedule, func() string { return sc.ID })
	}
}

// lintTrigger applies [forecast.RuleBlocked] to a custom trigger. It omits the factory's
// error, which may quote the parameters.
func (c *scheduleCheck) lintTrigger(sc *store.Schedule) breakage.Problem {
	t := &sc.Trigger
	if t.Kind != store.TriggerCustom {
		return breakage.Problem{}
	}
	key := [2]string{t.Name, string(t.Params)}
	err, known := c.built[key]
	if !known {
		_, err = c.triggers.Build(sc.ID, t.Name, t.Params)
		if len(c.built) < maxBuiltTriggers {
			c.built[key] = err
		}
	}

	p := breakage.Problem{Severity: cron.Fault, Rule: forecast.RuleBlocked, Task: sc.Spec.Task}
	switch missing := errors.Is(err, triggereval.ErrMissing); {
	case err == nil, missing && c.work.taskOwners().ofTrigger(sc) == foreign:
	case missing:
		p.Name = breakage.Name("trigger", p.Task, t.Name)
		p.Cause = fmt.Sprintf("the application no longer has the custom trigger %q", t.Name)
		p.Remedy = "keep it registered with WithTrigger until its schedules have another trigger"
	default:
		p.Name = breakage.Name("trigger-parameters", p.Task, t.Name)
		p.Cause = fmt.Sprintf("the custom trigger %q rejects the stored parameters, panics or hangs", t.Name)
		p.Remedy = "accept the stored parameters too, or register the changed trigger under a new name"
	}
	return p
}
