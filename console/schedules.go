package console

import (
	"context"
	"encoding/json"
	"iter"
	"slices"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
)

// target finds the schedule. One that is out of scope does not exist.
func (p *schedulePath) target(a *api, q *request) (Target, error) { //nolint:unparam // serve takes the target, by an interface
	s, err := a.lookUp(q.ctx(), p.ID)
	if err == nil && !q.scope.sees(s.Tenant, s.Queue) {
		s, err = scheduler.Schedule{}, scheduler.ErrNotFound
	}
	p.found = s
	on := scheduleTarget(&s)
	on.Schedule = p.ID
	return on, err
}

// scheduleTarget says what an action on a schedule is about.
func scheduleTarget(s *scheduler.Schedule) Target {
	return Target{Schedule: s.ID, Task: s.Task, Queue: s.Queue, Tenant: s.Tenant}
}

// lookUp finds a schedule, whoever asks.
func (a *api) lookUp(ctx context.Context, id string) (scheduler.Schedule, error) {
	for s, err := range a.s.Schedules(ctx, id) {
		return s, err
	}
	return scheduler.Schedule{}, scheduler.ErrNotFound
}

// seen yields the schedules whose runs the caller sees.
func (a *api) seen(q *request) iter.Seq2[scheduler.Schedule, error] {
	return func(yield func(scheduler.Schedule, error) bool) {
		for s, err := range a.s.Schedules(q.ctx()) {
			if (err != nil || q.scope.sees(s.Tenant, s.Queue)) && !yield(s, err) {
				return
			}
		}
	}
}

// How many ticks of each schedule a list shows.
const (
	pastTicks = 40
	soonTicks = 6
)

// schedules answers with all schedules and how they fared.
func (a *api) schedules(q *request, in schedulesQuery) (Schedules, error) {
	past, coming := between(in.Last, pastTicks, 200), between(in.Soon, soonTicks, 50)
	out := Schedules{Schedules: []Schedule{}}
	findings, err := a.findings(q)
	if err := q.without(err); err != nil {
		return out, err
	}

	for s, err := range a.seen(q) {
		if err != nil {
			return out, err
		}
		row, err := a.fared(q, s, past, coming)
		if err != nil {
			return out, err
		}
		row.Findings = findingsOf(findings, s.ID)
		out.Schedules = append(out.Schedules, row)
	}
	return out, a.sinceThen(q, out.Schedules)
}

// between returns n, the default if n is 0, and the most if it is more.
func between(n, usual, most int) int {
	if n == 0 {
		return usual
	}
	return min(n, most)
}

func findingsOf(all []Finding, id string) []Finding {
	return slices.DeleteFunc(slices.Clone(all), func(f Finding) bool { return f.Schedule != id })
}

// schedule answers with one schedule.
func (a *api) schedule(q *request, in schedulePath) (Schedule, error) {
	row, err := a.fared(q, in.found, pastTicks, soonTicks)
	if err != nil {
		return row, err
	}
	findings, err := a.findings(q)
	if err := q.without(err); err != nil {
		return row, err
	}
	row.Findings = findingsOf(findings, in.ID)
	q.version = strconv.Itoa(in.found.Version)
	row.Definition, err = a.definition(q, &in.found)
	return row, err
}

// fared adds to a schedule what became of its last ticks, and which come next.
func (a *api) fared(q *request, s scheduler.Schedule, past, coming int) (Schedule, error) {
	row := Schedule{Schedule: s, Says: says(s.Trigger), Soon: soonOf(&s, coming)}
	if len(row.Soon) > 0 {
		row.Zone = row.Soon[0].Location().String()
	}

	how, err := a.past.of(pastKey{s.ID, s.Trial, past}).get(q, recent, func(ctx context.Context) (fare, error) { return a.fare(ctx, &s, past) })
	row.Last, row.Took = how.last, how.took
	return row, q.without(err)
}

// A fare is what became of a schedule's last ticks, and how long its runs usually take.
type fare struct {
	last []Mark
	took string
}

func (a *api) fare(ctx context.Context, s *scheduler.Schedule, n int) (f fare, err error) {
	ticks, err := a.lastTicks(ctx, s, n)
	if err != nil {
		return f, err
	}
	var times []time.Duration
	for _, t := range ticks {
		tick, d, err := a.tick(ctx, s, t)
		if err != nil {
			return f, err
		}
		if d > 0 {
			times = append(times, d)
		}
		f.last = append(f.last, tick.Mark)
	}
	f.took = median(times)
	return f, nil
}

// A pastKey names what is remembered for a moment of how a schedule fared: all pages show it, and it is read tick by tick.
type pastKey struct {
	id       string
	trial, n int
}

// soonOf returns the next ticks of a schedule. One whose trigger needs the scheduler to say more has the first of them alone.
func soonOf(s *scheduler.Schedule, n int) []time.Time {
	if s.Next.IsZero() || n == 0 {
		return nil
	}
	more, err := s.Trigger.Next(s.Next, n-1)
	if err != nil {
		more = nil
	}
	return append([]time.Time{s.Next}, more...)
}

// says describes a trigger in each language of the console.
func says(t scheduler.Trigger) Words {
	return Words{English: t.DescribeIn(cron.English), Chinese: t.DescribeIn(cron.Chinese)}
}

// median returns the text of the middle one, "" of none.
func median(times []time.Duration) string {
	if len(times) == 0 {
		return ""
	}
	times = slices.Sorted(slices.Values(times))
	return times[len(times)/2].String()
}

// changed answers with a schedule as it is after a change.
func (a *api) changed(q *request, id string, err error) (Schedule, error) {
	if err != nil {
		return Schedule{}, err
	}
	p := schedulePath{ID: id}
	if _, err := p.target(a, q); err != nil {
		return Schedule{}, err
	}
	return a.schedule(q, p)
}

func (a *api) pauseSchedule(q *request, in schedulePath) (Schedule, error) {
	return a.changed(q, in.ID, a.s.PauseSchedule(q.ctx(), in.ID))
}

func (a *api) resumeSchedule(q *request, in schedulePath) (Schedule, error) {
	return a.changed(q, in.ID, a.s.ResumeSchedule(q.ctx(), in.ID))
}

func (a *api) promote(q *request, in schedulePath) (Schedule, error) {
	if err := a.mayBecome(q, &in.found, in.found.Trial); err != nil {
		return Schedule{}, err
	}
	return a.changed(q, in.ID, a.s.PromoteSchedule(q.ctx(), in.ID))
}

func (a *api) revert(q *request, in schedulePath) (Schedule, error) {
	return a.changed(q, in.ID, a.s.RevertSchedule(q.ctx(), in.ID))
}

func (a *api) deleteSchedule(q *request, in schedulePath) (none, error) {
	return none{}, a.s.DeleteSchedule(q.ctx(), in.ID)
}

func (a *api) runNow(q *request, in schedulePath) (Run, error) {
	id, err := q.key()
	if err != nil {
		return Run{}, err
	}
	same := func(r *scheduler.Run) bool { return r.Schedule == in.ID }
	if _, err := a.s.Get(q.ctx(), id); err == nil {
		return a.repeated(q, id, same)
	}
	return a.enqueued(q, id, id, same, behind.RunNow(q.ctx(), a.s, in.ID, id))
}

func (a *api) backfill(q *request, in backfillInput) (Backfilled, error) {
	var pace time.Duration
	if in.Body.Pace != "" {
		var err error
		if pace, err = time.ParseDuration(in.Body.Pace); err != nil {
			return Backfilled{}, invalid("read pace: %q is not a duration such as 10s", in.Body.Pace)
		}
	}
	n, err := a.s.Backfill(q.ctx(), in.ID, in.Body.From, in.Body.To, pace)
	return Backfilled{Ticks: n}, err
}

func (a *api) rollback(q *request, in rollbackInput) (Schedule, error) {
	if err := a.mayBecome(q, &in.found, in.Body.Version); err != nil {
		return Schedule{}, err
	}
	return a.changed(q, in.ID, a.s.RollbackSchedule(q.ctx(), in.ID, in.Body.Version))
}

// mayBecome reports whether the caller may have a schedule do what one of its versions does.
func (a *api) mayBecome(q *request, s *scheduler.Schedule, version int) error {
	for v, err := range a.s.ScheduleVersions(q.ctx(), s.ID) {
		if err != nil {
			return err
		}
		if v.Version != version {
			continue
		}
		var input Fields
		if v.Task == scheduler.StepsTask {
			_ = json.Unmarshal(v.Input, &input) // it was accepted once
		}
		return q.mayAsk(ChangeSchedule, Target{Schedule: s.ID, Task: v.Task, Queue: v.Queue, Tenant: v.Tenant}, stepsOf(input["steps"]))
	}
	return nil // the scheduler says that it is not there
}

// versions answers with the versions that are kept, the newest first. One from when the schedule was out of scope does not exist.
func (a *api) versions(q *request, in schedulePath) (Versions, error) {
	out := Versions{Versions: []Version{}}
	before := Target{Schedule: in.ID} // what the version before did
	for v, err := range a.s.ScheduleVersions(q.ctx(), in.ID) {
		if err != nil {
			return out, err
		}

		was, on := before, Target{Schedule: in.ID, Task: v.Task, Queue: v.Queue, Tenant: v.Tenant}
		before = on
		if !q.scope.sees(v.Tenant, v.Queue) {
			continue
		}
		row := Version{
			Version: v.Version, At: v.At, Author: v.Author, Note: v.Note, Trial: message.Display(v.Trial), Task: v.Task, Trigger: v.Trigger, Says: says(v.Trigger),
			Current: v.Version == in.found.Version, OnTrial: v.Version == in.found.Trial,
		}

		if q.authorize(ReadInput, on) == nil {
			row.Input = a.shown(q.authorize, on, v.Input)
		}
		for _, c := range v.Changes {
			if q.scope.sees(was.Tenant, was.Queue) {
				row.Changes = append(row.Changes, a.change(q, was, on, c))
			}
		}

		out.Versions = append(out.Versions, row)
	}
	slices.Reverse(out.Versions)
	return out, nil
}

func (p *schedulePath) checkVersion(a *api, q *request) error { return a.matches(q, &p.found) }
