package scheduler

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/runspec"
)

// WithSchedule declares a schedule, which is created or updated at startup; see
// [Scheduler.Schedule].
//
// A declaration is applied only when it is new or has changed. A restart with the same
// declaration therefore keeps runtime edits, rollbacks and canary rollouts. It only
// logs that the stored schedule differs. A declared schedule that was deleted is
// recreated. One that is no longer declared keeps running unless [WithPrune] is set.
//
// A changed declaration replaces runtime edits, and logs a warning if there were any. If only
// options of the task have changed, the edits stay and the other options are updated.
//
// When a change is applied, runs that have never started, including catch-up runs,
// receive the new input and options. Ticks that came due under the old trigger and
// are waiting to start still run. They are dropped only if the trigger changes from
// wall-clock times ([Cron]) to an interval ([Every]), or the reverse.
func WithSchedule(id string, trigger Trigger, call Call, opts ...ScheduleOption) Option {
	return declaration(func(c *schedulerConfig) {
		c.addSchedule(newDefinition(id, trigger, call, opts))
		c.noteCall(id, scheduledCall(call, opts))
	})
}

// WithCron declares a task, its handler and its schedule under one name, like a
// crontab line. expr is parsed by [Cron] in the [WithZone] time zone, and opts are
// those of [WithSchedule]. Unlike with crontab, errors are retried, by default for
// several hours; see [Retry].
func WithCron(name, expr string, f func(ctx context.Context) error, opts ...ScheduleOption) Option {
	return declaration(func(c *schedulerConfig) {
		ofTask, ofSchedule := splitObjectives(opts)
		job := NewJob[None](name, ofTask...)
		var work func(context.Context, None) error
		if f != nil {
			work = func(ctx context.Context, _ None) error { return f(ctx) }
		}
		c.cronTasks[name] = true // its ticks have a default timeout
		WithFunc(job, work).applyScheduler(c)
		WithSchedule(name, Cron(expr), job.With(None{}), ofSchedule...).applyScheduler(c)
	})
}

// WithZone sets the default IANA time zone for cron expressions. The default is UTC.
// It applies to schedules from options such as [WithSchedule], from [WithScheduleFile],
// and from methods such as [Scheduler.Schedule]. [Zone] and a TZ= prefix override it.
// Other triggers, including "@every 90s", ignore it.
//
// The zone is stored with each schedule, so a change affects only schedules that
// are declared again. Nodes that declare the same schedules must use the same zone.
//
// "Local" stands for this machine's zone, whose name is read from the TZ variable, the link
// /etc/localtime or FreeBSD's /var/db/zoneinfo, and stored. If it has no IANA name, as on Windows,
// or the link's target holds another zone whose name is unknown, [New] returns [ErrInvalid].
func WithZone(name string) Option {
	return optionFunc(func(c *schedulerConfig) {
		zone, err := name, error(nil)
		verified := true
		if name == "Local" {
			zone, verified, err = localZoneName()
		}
		if err == nil {
			_, err = cron.Parse("* * * * *", cron.WithZone(zone))
		}
		switch {
		case err == nil:
			c.zone, c.zoneUnverified = zone, !verified
		case name == "Local":
			c.addError(fmt.Errorf(`WithZone("Local"): cannot name this machine's time zone: %w; pass a name such as "Europe/Berlin", or set TZ to one: %w`, err, ErrInvalid))
		default:
			c.addError(fmt.Errorf("%w: %w", ErrInvalid, err))
		}
	})
}

// WithApp names the application that owns the declared schedules. generation is a
// release number, which must increase with every release, even a rollback. If a node
// of an older generation restarts during a rollout, it does not overwrite the newer
// generation's declarations, and logs the ones it skips. Nor does it recreate a schedule
// that the newer generation may have renamed; [Scheduler.Health] reports those.
//
// The generation also selects among a task's defaults during a rollout; see [NewTask].
//
// Applications that share a cluster need distinct names. Otherwise each treats the
// others' schedules as its own obsolete ones.
func WithApp(name string, generation uint64) Option {
	return optionFunc(func(c *schedulerConfig) {
		c.addError(runspec.CheckName("application name", name))
		c.App, c.Generation = name, generation
	})
}

// WithPrune deletes, at startup, the schedules that this application ([WithApp]) no
// longer declares in code or files, so that a renamed schedule does not run twice.
// By default they keep running and are reported in the log and by [Scheduler.Lint].
//
// Existing runs continue, except that catch-up runs that have never started are
// canceled and reported to [WithOnMissed]. A schedule that is declared again within an
// hour keeps its counts, pause and edits, and catches up as after downtime.
//
// It also removes the settings of a deleted [WithQueue] or [WithTenant], unless they were
// changed at run time or another tenant inherits them. The runs stay, and so does a pause.
//
// Each node prunes against its own declarations, so all nodes of an application
// must declare the same schedules, queues and tenants. Those declared by a newer release (a higher
// generation in [WithApp]) are kept. To allow rollback, nothing is pruned while a
// node of an older release is a cluster member.
func WithPrune() Option {
	return optionFunc(func(c *schedulerConfig) { c.prune = true })
}
