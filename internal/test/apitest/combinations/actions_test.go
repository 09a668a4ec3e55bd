package combinations_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// An action is something that the client or an operator does.
type action struct {
	after time.Duration
	do    func(*world)
}

// operations lists how to draw each kind of action other than enqueueing. A seed
// performs an operation at most limit times.
var operations = map[string]struct {
	limit int
	draw  func(*plan) func(*world)
}{
	"cancel": {12, onRun("Cancel", (*scheduler.Scheduler).Cancel)},
	"send signal": {8, onRun("Send", func(s *scheduler.Scheduler, ctx context.Context, id scheduler.RunID) error {
		return nudge.Send(ctx, s, id, 1)
	})},
	"call update": {4, drawCallUpdate},
	"retry":       {6, func(*plan) func(*world) { return (*world).retry }},
	"bulk retry":  {3, func(*plan) func(*world) { return (*world).retryFailed }},
	"bulk cancel": {2, drawBulkCancel},
	"reschedule":  {6, drawReschedule},
	"pause":       {8, drawPause},
	"set queue":   {3, drawSetQueue},
	"set tenant":  {2, drawSetTenant},
	"schedule":    {2, drawSchedule},
	"churn":       {3, drawChurn},
	"deploy":      {2, drawDeploy},
	"crash":       {2, drawCrash},
	"partition":   {1, drawPartition},
}

func (p *plan) drawActions() {
	pace := pick(p, 100*time.Millisecond, 500*time.Millisecond, time.Second)
	counts := make(map[string]int)
	add := func(do func(*world)) {
		p.actions = append(p.actions, action{pace * time.Duration(pick(p, 0, 0, 1, 1, 4)), do})
	}

	rounds := 15 + p.rng.IntN(25)
	for round := range rounds {
		calls := []*call{p.drawCall(byClient, 0)}
		for p.use("EnqueueMany") && len(calls) < 4 && p.chance(0.5) {
			calls = append(calls, p.drawCall(byClient, 0))
		}
		add(func(w *world) { w.enqueue(calls) })

		for _, name := range slices.Sorted(maps.Keys(operations)) {
			if o := operations[name]; counts[name] < o.limit && p.chance(2*float64(o.limit)/float64(rounds)) && p.use(name) {
				counts[name]++
				add(o.draw(p))
			}
		}
		if round%4 == 3 {
			add((*world).probe)
		}
	}
	if p.use("bulk retry") {
		p.actions = append(p.actions, action{20 * time.Second, (*world).retryFailed})
	}
}

// accepted records the outcome of a call, and reports whether it succeeded. The call
// may fail only with one of the given errors.
func (w *world) accepted(r *run, what string, err error, allowed ...error) bool {
	switch {
	case err == nil:
		w.note(r, "%s", what)
		return true
	case slices.ContainsFunc(allowed, func(target error) bool { return errors.Is(err, target) }), r != nil && w.gone(r) && errors.Is(err, scheduler.ErrNotFound):
		w.note(r, "%s: %v", what, err)
	case r != nil && errors.Is(err, scheduler.ErrNotFound):
		w.violate("found", "%s of %v: %v", what, r, err)
	case errors.Is(err, scheduler.ErrOutcomeUnknown) && w.disturbed(span{now(), now()}):
		w.note(r, "%s: %v", what, err)
		w.locked(func() { w.uncertain = true })
	default:
		w.must(what, err)
	}
	return false
}

func (w *world) enqueue(calls []*call) {
	bound := make([]scheduler.Call, len(calls))
	for i, c := range calls {
		bound[i] = c.bind("")
	}
	began := now()
	ids, err := w.client().EnqueueMany(withCallerTrace(w.context(), calls[0].n), bound)
	if err != nil {
		w.accepted(nil, fmt.Sprint("enqueue #", calls[0].n), err, scheduler.ErrInvalid, scheduler.ErrConflict, scheduler.ErrOverloaded)
		w.checkRejection(calls, began, err)
		return
	}

	for i, c := range calls {
		e := &enqueue{span: span{began, now()}, call: c}
		w.locked(func() {
			e.index, e.run = len(w.enqueues), w.runLocked(ids[i])
			if e.run.call = c; e.run.enqueue == nil {
				e.run.enqueue = e
			}
			w.enqueues = append(w.enqueues, e)
		})
		w.note(e.run, "enqueued as %v", c)
		w.checkUnique(e)
		w.lookUp(e)
	}
	w.checkMaxDelay(w.enqueues[len(w.enqueues)-1])
	w.checkQuotas(calls, began)
}

// anyRun returns a run that exists, often the one that was acknowledged last, or nil.
func (w *world) anyRun() *run {
	if r := w.anyKnownRun(); r != nil && !w.gone(r) {
		return r
	}
	return nil
}

func (w *world) anyKnownRun() *run {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch n := len(w.enqueues); {
	case n == 0:
		return nil
	case w.choices.IntN(3) == 0:
		return w.enqueues[n-1].run
	case w.choices.IntN(2) == 0 && len(w.executions) > 0:
		return w.executions[len(w.executions)-1-w.choices.IntN(min(len(w.executions), 6))].run
	default:
		return w.enqueues[n-1-w.choices.IntN(min(n, 10))].run
	}
}

func onRun(what string, f func(*scheduler.Scheduler, context.Context, scheduler.RunID) error) func(*plan) func(*world) {
	return func(*plan) func(*world) {
		return func(w *world) {
			if r := w.anyRun(); r != nil {
				w.accepted(r, what, f(w.client(), w.context(), r.id), scheduler.ErrConflict, scheduler.ErrInvalid)
			}
		}
	}
}

// change performs a retry or a rescheduling, and records it if it may have had an effect.
func (w *world) change(r *run, c change, what string, f func() error) {
	w.locked(func() { c.from, c.after = now(), len(w.executions) })
	err := f()
	if w.accepted(r, what, err, scheduler.ErrConflict, scheduler.ErrInvalid, scheduler.ErrOverloaded) || errors.Is(err, scheduler.ErrOutcomeUnknown) {
		c.revived = c.revived && err == nil
		w.locked(func() { w.addChangeLocked(r, c) })
	}
}

func (w *world) retry() {
	r := w.anyRun()
	if r == nil {
		return
	}
	revived := w.choices.IntN(2) == 0 && w.get(r).State.Final() // reading first would hide a stale replica
	w.change(r, change{kind: "retry", revived: revived}, "RetryNow", func() error { return w.client().RetryNow(w.context(), r.id) })
}

func drawReschedule(p *plan) func(*world) {
	name := pick(p, "In", "priority", "queue")
	o := options{name: pick(p, valuesOf(name)...)}
	return func(w *world) {
		if r := w.anyRun(); r != nil {
			w.change(r, change{kind: "reschedule"}, fmt.Sprint("Reschedule ", o), func() error { return w.client().Reschedule(w.context(), r.id, rescheduleOption(o)) })
		}
	}
}

func rescheduleOption(o options) scheduler.RunOption {
	var class scheduler.PriorityClass
	switch {
	case o.has("In"):
		return scheduler.In(o.duration("In"))
	case class.UnmarshalText([]byte(o.text("priority"))) == nil:
		return scheduler.Priority(class)
	}
	return scheduler.InQueue(o.text("queue"))
}

func (w *world) retryFailed() {
	w.retryMany(scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}})
}

func (w *world) retryMany(f scheduler.RunFilter) {
	listed := now()
	w.list()
	c := change{kind: "bulk retry"}
	w.locked(func() { c.from, c.after = now(), len(w.executions) })
	n, err := w.client().RetryMany(scheduler.Linearizable(w.context()), f)
	w.accepted(nil, fmt.Sprintf("RetryMany%s retried %d", nonZero(f), n), err, scheduler.ErrConflict)

	w.locked(func() {
		during := span{listed - slack, now()}
		for _, r := range w.order {
			if r.outermost().deleted {
				continue
			}
			c.revived = r.last.State == scheduler.Failed
			mayHaveFailed := !r.last.State.Final() && (r.last.Steps > 0 || r.last.Options["total_timeout"] != nil || w.disturbed(during) ||
				slices.ContainsFunc(r.executions, func(x *execution) bool { return during.contains(x.to) }))
			if c.revived || mayHaveFailed || f.Retrying && !r.last.State.Final() {
				w.addChangeLocked(r, c)
			}
		}
	})
}

func drawBulkCancel(p *plan) func(*world) {
	f := scheduler.RunFilter{Queues: []string{pick(p, queueNames...)}, Limit: pick(p, 0, 3)}
	return func(w *world) {
		n, err := w.client().CancelMany(w.context(), f)
		w.accepted(nil, fmt.Sprintf("CancelMany%s canceled %d", nonZero(f), n), err)
	}
}

// drawPause pauses a run, queue or tenant, or lifts the oldest pause.
func drawPause(p *plan) func(*world) {
	target := pick(p, pause{}, pause{queue: pick(p, queueNames...)}, pause{tenant: pick(p, tenantNames...)})
	lift := p.chance(0.4)
	return func(w *world) {
		if at := slices.IndexFunc(w.pauses, func(p *pause) bool { return p.to == never }); lift && at >= 0 {
			w.resume(w.pauses[at])
			return
		}

		var err error
		switch s := w.client(); {
		case target.queue != "":
			err = s.PauseQueue(w.context(), target.queue)
		case target.tenant != "":
			err = s.PauseTenant(w.context(), target.tenant)
		default:
			if target.run = w.anyRun(); target.run == nil {
				return
			}
			err = s.PauseRun(w.context(), target.run.id)
		}
		if target.run == nil && errors.Is(err, scheduler.ErrNotFound) {
			return // not in use
		}
		if w.siteHost != nil && target.run != nil && errors.Is(err, scheduler.ErrInvalid) {
			return // a site's runs cannot be paused
		}
		if w.accepted(target.run, "pause "+target.queue+target.tenant, err, scheduler.ErrConflict) || errors.Is(err, scheduler.ErrOutcomeUnknown) {
			target.span = span{now(), never}
			w.locked(func() { w.pauses = append(w.pauses, &target) })
		}
	}
}

func (w *world) resume(lifted *pause) {
	w.locked(func() {
		for _, p := range w.pauses {
			if p.queue == lifted.queue && p.tenant == lifted.tenant && p.run == lifted.run {
				p.to = min(p.to, now())
			}
		}
	})
	for err := scheduler.ErrOutcomeUnknown; errors.Is(err, scheduler.ErrOutcomeUnknown); {
		switch s := w.client(); {
		case lifted.queue != "":
			err = s.ResumeQueue(w.context(), lifted.queue)
		case lifted.tenant != "":
			err = s.ResumeTenant(w.context(), lifted.tenant)
		default:
			id := lifted.run.id
			if next := w.get(lifted.run).ContinuedAs; !next.IsZero() {
				id = next // it inherits the pause
			}
			err = s.ResumeRun(w.context(), id)
		}
		w.accepted(lifted.run, "resume "+lifted.queue+lifted.tenant, err, scheduler.ErrConflict)
	}
}

func drawSetQueue(p *plan) func(*world) {
	name, q := pick(p, queueNames...), drawSettings[scheduler.Queue](p)
	return func(w *world) {
		var err error
		w.changeSettings(func() { err = w.client().SetQueue(w.context(), name, q) })
		if w.accepted(nil, "SetQueue "+name, err, scheduler.ErrInvalid) {
			w.checkQueue(name, q)
		}
	}
}

func drawSetTenant(p *plan) func(*world) {
	name := pick(p, "t1", "t2", tier, scheduler.AnyTenant)
	t := p.drawTenant(name)
	return func(w *world) {
		w.changeSettings(func() { w.accepted(nil, "SetTenant "+name, w.client().SetTenant(w.context(), name, t)) })
	}
}

func drawSchedule(p *plan) func(*world) {
	c := p.drawCall(bySchedule, 0)
	id := fmt.Sprint("schedule", c.n)
	when := pick(p, scheduler.Every(3*time.Second), scheduler.After(2*time.Second), scheduler.Cron("*/5 * * * * *"))
	overlap := pick(p, scheduler.OverlapSkip, scheduler.OverlapAllow, scheduler.OverlapReplace, scheduler.OverlapQueue(2))
	catchUp := scheduler.CatchUp{Policy: pick(p, scheduler.CatchUpLatest, scheduler.CatchUpNone, scheduler.CatchUpAll)}
	return func(w *world) {
		set := func(when scheduler.Trigger) error {
			return w.client().Schedule(w.context(), id, when, c.bind(""), scheduler.Overlap(overlap), catchUp, scheduler.MaxRuns(5))
		}
		var err error
		if c.n%4 == 0 {
			err = w.setAndMoveTick(id, c.n/4, set)
		} else {
			err = set(when)
		}
		if w.accepted(nil, fmt.Sprintf("Schedule %s, overlap %v: %v", id, overlap, c), err, scheduler.ErrInvalid, scheduler.ErrOverloaded) || errors.Is(err, scheduler.ErrOutcomeUnknown) {
			w.schedules = append(w.schedules, schedule{id, c.opts.text("tenant"), overlap})
		}
		if limit := w.current().tenants[c.opts.text("tenant")].MaxSchedules; err == nil && limit == 1 && !w.uncertain &&
			len(w.schedules) > 1 && w.schedules[0].tenant == c.opts.text("tenant") && w.active(w.schedules[0]) {
			w.violate("quotas", "%s was accepted although its tenant may have only one schedule", id)
		}
	}
}

type schedule struct {
	id, tenant string
	overlap    scheduler.OverlapPolicy
}

// active reports whether the schedule still exists.
func (w *world) active(s schedule) bool {
	for _, err := range w.client().Schedules(scheduler.Linearizable(w.context()), s.id) {
		return err == nil
	}
	return false
}

// drawChurn enqueues, cancels and deletes unrelated runs, which leaves garbage to compact.
func drawChurn(p *plan) func(*world) {
	c := &call{n: len(p.calls), task: workTask.Name(), opts: options{"In": "24h", "queue": "churn"}}
	p.calls = append(p.calls, c)
	return func(w *world) {
		_, err := w.client().EnqueueMany(w.context(), slices.Repeat([]scheduler.Call{c.bind("")}, 4))
		w.accepted(nil, "churn", err, scheduler.ErrOverloaded, scheduler.ErrInvalid)
		for err = scheduler.ErrOutcomeUnknown; errors.Is(err, scheduler.ErrOutcomeUnknown); {
			_, err = w.client().CancelMany(scheduler.Linearizable(w.context()), scheduler.RunFilter{Queues: []string{"churn"}})
		}
		w.must("CancelMany", err)
		for err = scheduler.ErrOutcomeUnknown; errors.Is(err, scheduler.ErrOutcomeUnknown); {
			_, err = w.client().DeleteMany(w.context(), scheduler.RunFilter{Queues: []string{"churn"}, Limit: 3})
		}
		if !errors.Is(err, scheduler.ErrFormatLevel) {
			w.must("DeleteMany", err)
		}
	}
}

func drawDeploy(p *plan) func(*world) {
	next := *p.first
	if p.use("new settings") {
		next = *p.drawRelease()
	}
	next.strict = p.enabled("undecodable") && p.chance(0.8)
	downtime := pick(p, 0, time.Second, 8*time.Second)
	overnight := next.strict && len(p.hosts) == 1 && p.chance(0.3)
	return func(w *world) {
		w.deploy(&next, downtime)
		if overnight && w.siteHost == nil { // hours of heartbeats are slow
			w.sleep(16 * time.Hour) // longer than undecodable runs are retried
		}
	}
}

// deploy replaces the processes one at a time.
func (w *world) deploy(next *release, downtime time.Duration) {
	previous := w.release
	w.adopt(next)
	w.changeSettings(func() {
		w.disturb(true, func() {
			for i, p := range w.processes {
				w.stop(p)
				time.Sleep(downtime)
				w.start(i)
				w.note(nil, "%s has started", p.name)
			}
		})

		// A node prunes in the background once the sessions of the older release have ended.
		if w.release.prune && len(w.hosts) > 1 {
			recovered := w.faults[len(w.faults)-1].to
			time.Sleep(recovered - now() + 10*time.Second)
		}
	})
	w.checkDeclared(previous)
}

func drawCrash(p *plan) func(*world) {
	i, machine, downtime := p.rng.IntN(len(p.hosts)), p.chance(0.5), pick(p, 0, 2*time.Second, 15*time.Second)
	return func(w *world) {
		if !w.dataDir {
			w.crash(i, machine, downtime)
		}
	}
}

func (w *world) crash(i int, machine bool, downtime time.Duration) {
	w.disturb(false, func() {
		w.kill(w.processes[i], machine)
		time.Sleep(downtime)
		w.start(i)
		w.note(nil, "%s has started", w.hosts[i].name)
	})
}

func drawPartition(p *plan) func(*world) {
	isolated, d := pick(p, p.hosts...), pick(p, 2*time.Second, 15*time.Second)
	return func(w *world) {
		if len(w.hosts) == 1 {
			return
		}
		w.disturb(false, func() {
			w.note(nil, "%s is isolated for %v", isolated.name, d)
			for _, h := range w.hosts {
				w.net.SetCut(isolated.name, h.name, h != isolated)
				w.net.SetCut(h.name, isolated.name, h != isolated)
			}
			time.Sleep(d)
			w.net.Heal()
		})
	}
}
