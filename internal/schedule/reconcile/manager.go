package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/inputlimit"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/store"
)

// A Manager serves the calls with which an application manages schedules at run time, for
// every interface. It never changes a declared schedule. Each write is conditional on the
// version that was authorized, and is authorized again if another write came first.
type Manager struct {
	r *Reconciler

	// authorize is called on the caller's goroutine. It may be nil.
	authorize func(Subject) error
}

// A Subject is a schedule, or one of its steps, that a call reads or changes.
type Subject struct {
	Schedule, Task, Queue, Tenant string

	Proposed bool // as it will be after the change
}

// Manager returns a Manager whose calls fail with the errors of authorize, which may be nil.
func (r *Reconciler) Manager(authorize func(Subject) error) Manager { return Manager{r, authorize} }

// maxConcurrentEdits is large enough for a batch to share a few log entries.
const maxConcurrentEdits = 500

// ErrDeclared rejects an [Edit] of a declared schedule.
var ErrDeclared = fmt.Errorf("it is declared in code or in a file, so change it there: %w", store.ErrConflict)

// Apply implements [Service].
func (m Manager) Apply(ctx context.Context, action Action, edits []Edit) ([]EditResult, error) {
	if len(edits) > MaxEdits {
		return nil, fmt.Errorf("a batch may have at most %d schedules, got %d: %w", MaxEdits, len(edits), store.ErrInvalid)
	}
	ctx, err := m.r.node.Replica.CatchUp(ctx) // an unchanged definition is recognized locally
	if err != nil {
		return nil, err
	}

	results := make([]EditResult, len(edits))
	pending := make([]*pendingEdit, len(edits))
	for i := range edits {
		pending[i] = &pendingEdit{Edit: &edits[i], result: &results[i]}
	}
	for len(pending) > 0 {
		m.applyRound(ctx, action, pending)
		pending = slices.DeleteFunc(pending, func(e *pendingEdit) bool { return e.done })
	}
	return results, nil
}

type pendingEdit struct {
	*Edit
	result *EditResult
	done   bool
}

func (e *pendingEdit) finish(outcome Outcome, err error) {
	if err != nil {
		outcome = Failed
	}
	*e.result, e.done = EditResult{Outcome: outcome, Err: err}, true
}

// applyRound tries the first pending edit of each schedule.
func (m Manager) applyRound(ctx context.Context, action Action, pending []*pendingEdit) {
	var writing sync.WaitGroup
	defer writing.Wait()
	slots := make(chan struct{}, maxConcurrentEdits)
	tried := make(map[string]bool, len(pending))

	readErr := m.r.node.Replica.AwaitOwnWrites(ctx)
	for _, e := range pending {
		if err := cmp.Or(readErr, ctx.Err()); err != nil {
			e.finish(Failed, err)
			continue
		}
		if tried[e.ID] {
			continue
		}
		tried[e.ID] = true

		old, d, err := m.prepare(action, e.Edit)
		if err != nil || m.changesNothing(old, d) {
			e.finish(Unchanged, err)
			if err == nil {
				e.result.Warnings = m.warnings(e.Edit, old, d, m.r.tickWarnings(old, &d.Schedule, nil))
			}
			continue
		}
		slots <- struct{}{}
		writing.Go(func() {
			defer func() { <-slots }()
			m.write(ctx, action, e, old, d)
		})
	}
}

// changesNothing reports whether setting d needs no write. old and d may be nil.
func (m Manager) changesNothing(old *store.Schedule, d *ScheduleDefinition) bool {
	if old == nil || d == nil || !store.SameDefinition(old, &d.Schedule) {
		return false
	}
	return old.CatchUp != store.CatchUpNone || old.SkipsDrain == m.r.skipsDrain(d)
}

// prepare validates and authorizes e. It returns the current schedule, if there is one,
// and for [Set] its new definition.
func (m Manager) prepare(action Action, e *Edit) (old *store.Schedule, d *ScheduleDefinition, err error) {
	if err := cmp.Or(e.Invalid, runspec.CheckName("schedule ID", e.ID)); err != nil {
		return nil, nil, err
	}
	var declared bool
	var tombstone *store.Schedule
	m.r.node.Replica.View(func(st *store.State) {
		old, tombstone, declared = st.Schedule(e.ID), st.DeletedSchedule(e.ID), st.ScheduleDeclared(e.ID)
	})
	if old != nil {
		if err := m.authorizeSchedule(old, false); err != nil {
			return nil, nil, err
		}
	}
	switch {
	case old == nil && action == Delete:
		return nil, nil, m.authorizeFinalDeletion(tombstone)
	case old == nil && action == Run && m.hasStarted(e): // it was deleted since the first try
		return nil, nil, nil
	case old == nil && action != Set:
		return nil, nil, store.ErrNotFound
	case declared:
		return nil, nil, ErrDeclared
	case action != Set:
		return old, nil, nil
	}

	if err := m.checkLimits(e, old); err != nil {
		return nil, nil, err
	}
	d, err = m.r.redefine(m.r.adHocConfig(e.ID), old, func(cfg *Config) (*ScheduleDefinition, error) { return m.define(cfg, e, old) })
	if err != nil {
		return nil, nil, err
	}
	if d.steps == nil && d.Schedule.Spec.Task == StepsTask {
		return nil, nil, fmt.Errorf("task %s is reserved; list the steps instead: %w", StepsTask, store.ErrInvalid)
	}
	return old, d, m.authorizeSchedule(&d.Schedule, true)
}

// hasStarted reports whether an earlier try of e has started its manual run.
func (m Manager) hasStarted(e *Edit) bool {
	run, err := m.r.node.Runs.Find(e.Run)
	return err == nil && run.More != nil && run.More.Schedule == e.ID
}

// checkLimits rejects a string or list of e that is above its limit, unless old has it too.
func (m Manager) checkLimits(e *Edit, old *store.Schedule) error {
	if e.Definition != nil {
		return inputlimit.Of("note").CheckText("note", e.Definition.Note)
	}
	return inputlimit.CheckJSON(e.Fields, func() []byte {
		if old == nil {
			return nil
		}
		return m.view(old).Definition
	})
}

// define returns the definition with which e replaces old, which may be nil, as it is stored.
// It modifies cfg.
func (m Manager) define(cfg *Config, e *Edit, old *store.Schedule) (*ScheduleDefinition, error) {
	if e.HandlerTenant != "" {
		if err := runspec.CheckName("handler's tenant", e.HandlerTenant); err != nil {
			return nil, err
		}
	}
	cfg.tenant = m.r.defaultTenant(e.HandlerTenant, old)
	if e.Definition == nil {
		return cfg.Change(e.ID, nil, e.Fields)
	}

	d := settableCopy(e.Definition)
	d.Schedule.ID = e.ID
	if err := d.Check(); err != nil {
		return nil, err
	}
	if err := cfg.Finalize(d); err != nil {
		return nil, err
	}
	return cfg.completeAdHoc(d)
}

// authorizeSchedule authorizes everything that sc can run: its task, canary and steps.
func (m Manager) authorizeSchedule(sc *store.Schedule, proposed bool) error {
	if m.authorize == nil {
		return nil
	}
	templates := []runspec.RunTemplate{templateOf(m.r.Resolved(sc))}
	if c := sc.Canary; c != nil {
		templates = append(templates, templateOf(m.r.Resolved(&store.Schedule{Spec: c.Spec, Input: c.Input})))
	}

	for _, t := range templates {
		specs := []*store.Spec{t.Spec}
		if t.Task == StepsTask {
			steps, err := ReadSteps(t.Input)
			if err != nil {
				return err
			}
			for _, step := range steps.All {
				spec, _, _ := step.RunOptions(m.r.clusterDefaults(step.Spec.Task))
				specs = append(specs, spec)
			}
		}
		for _, spec := range specs {
			subject := Subject{Schedule: sc.ID, Task: spec.Task, Queue: spec.Queue, Tenant: cmp.Or(spec.Tenant, t.Tenant), Proposed: proposed}
			if err := m.authorize(subject); err != nil {
				return err
			}
		}
	}
	return nil
}

// write commits e, or leaves it pending if its schedule is no longer old.
func (m Manager) write(ctx context.Context, action Action, e *pendingEdit, old *store.Schedule, d *ScheduleDefinition) {
	guard, outcome := &store.ScheduleGuard{ID: e.ID}, Created
	if old != nil {
		guard.Version, outcome = old.Version, Updated
		if d != nil && (d.converts != 0 || store.SameDefinition(old, &d.Schedule)) { // written, but no change to the caller
			outcome = Unchanged
		}
	}

	var err error
	var ofTicks []Warning
	switch action {
	case Set:
		ofTicks, err = m.put(ctx, d, guard)
	case Pause, Resume, Delete:
		err = m.r.StopTicks(ctx, stopCommand(action, e.ID, guard))
	case Run:
		err = m.r.node.Runs.RunNowOnce(ctx, e.ID, e.Run, guard)
	}

	if m.r.raced(ctx, err, e.ID, old) {
		return
	}
	e.finish(outcome, err)
	if action == Set && err == nil {
		m.r.noteMove(e.result, old, d)
		m.r.logTenantKept(e.HandlerTenant, old, d)
		e.result.Warnings = m.warnings(e.Edit, old, d, ofTicks)
	}
}

// warnings returns all warnings about the edit e of old to d, given those about its ticks.
func (m Manager) warnings(e *Edit, old *store.Schedule, d *ScheduleDefinition, ofTicks []Warning) []Warning {
	var ofPlacement []Warning
	if e.Definition == nil || e.Definition.ByName != 0 {
		ofPlacement = m.r.placementWarnings(old, &d.Schedule)
	}
	return slices.Concat(m.r.warnOfActiveSchedule(old, d.Schedule.Paused), m.r.tenantWarnings(e.HandlerTenant, old, d), ofPlacement, ofTicks, m.r.checkCron(&d.Schedule).warnings)
}

func (m Manager) put(ctx context.Context, d *ScheduleDefinition, guard *store.ScheduleGuard) ([]Warning, error) {
	d.guard = guard
	if by := cluster.AuthorOf(ctx); by != nil {
		d.Author, d.Note = by.Name, cmp.Or(by.Note, d.Note)
	}
	warnings, err := m.r.put(ctx, d)
	if errors.Is(err, store.ErrInvalid) && d.CheckFires() != nil {
		return nil, &schedfile.Error{Err: err, Field: "cron"}
	}
	return warnings, err
}

// Read implements [Service].
func (m Manager) Read(ctx context.Context, q Selection) (page []View, more bool, _ error) {
	ctx, err := m.r.node.Replica.CatchUp(ctx) // the caller's last write may have gone to another node
	if err != nil {
		return nil, false, err
	}
	if q.ID != "" {
		sc := m.r.stored(q.ID)
		if sc == nil {
			return nil, false, store.ErrNotFound
		}
		if err := m.authorizeSchedule(sc, false); err != nil {
			return nil, false, err
		}
		return []View{m.view(sc)}, false, nil
	}

	size := 0
	for sc, err := range m.r.Find(ctx, q.Query, q.Failing) {
		if err == nil {
			err = m.authorizeSchedule(sc, false)
		}
		if err != nil {
			return nil, false, err
		}
		v := m.view(sc)
		size += len(v.Definition)
		if len(page) > 0 && size > maxPageBytes {
			return page, true, nil
		}
		page = append(page, v)
		if len(page) == q.Limit {
			break
		}
	}
	return page, false, nil
}

// maxPageBytes limits the definitions in a page, which is about a thousand small ones.
const maxPageBytes = 256 << 10

func (m Manager) view(sc *store.Schedule) View {
	wall, elapsed := m.r.node.Replica.Now()
	o := m.r.OptionsOf(sc)
	return View{Record: o.Resolved, Next: NextTick(sc, wall, elapsed), Definition: Fields(o.Own, o.Defaults...), Inherited: o.Inherited}
}
