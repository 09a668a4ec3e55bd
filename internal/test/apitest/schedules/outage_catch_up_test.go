package schedules_test

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A tickLog is an application whose runs record the times of their ticks, one at a time.
type tickLog struct {
	*installation

	queue scheduler.Queue
}

// A loggedSchedule is a schedule of a [tickLog].
type loggedSchedule struct {
	cron    string
	options []scheduler.ScheduleOption
}

type loggedSchedules map[string]loggedSchedule

func logged(cron string, options ...scheduler.ScheduleOption) loggedSchedule {
	return loggedSchedule{cron, options}
}

var logTick = scheduler.NewJob[string]("log", scheduler.InQueue("log"), scheduler.Key("log"))

func (l tickLog) declare(schedules loggedSchedules) {
	l.t.Helper()
	opts := []scheduler.Option{
		scheduler.WithQueue("log", l.queue),
		scheduler.WithFunc(logTick, func(ctx context.Context, _ string) error {
			l.done.Add("%s", scheduler.Current(ctx).ScheduledAt().UTC().Format("15:04"))
			time.Sleep(time.Second)
			return nil
		}),
	}
	for _, id := range slices.Sorted(maps.Keys(schedules)) {
		opts = append(opts, scheduler.WithSchedule(id, scheduler.Cron(schedules[id].cron), logTick.With(id), schedules[id].options...))
	}
	l.release(opts...)
}

// endure stops the application from midnight until 05:00, and lets it catch up.
func (l tickLog) endure(before, after, atRunTime loggedSchedules) {
	l.t.Helper()
	l.declare(before)
	for id, s := range atRunTime {
		apitest.NoError(l.t, l.Schedule(l.t.Context(), id, scheduler.Cron(s.cron), logTick.With(id), s.options...))
	}
	l.stop()

	time.Sleep(time.Until(apitest.Epoch.Add(5 * time.Hour)))
	l.declare(after)
	time.Sleep(10 * time.Minute)
}

func TestLongOutage_MadeUpTicksStartInTheirTurn(t *testing.T) {
	type set = loggedSchedules
	paced := scheduler.CatchUp{Policy: scheduler.CatchUpAll, Pace: time.Minute}
	several, single := set{"several": logged("0 1,3 * * *", allTicks)}, set{"single": logged("0 2 * * *")}
	both := set{"several": several["several"], "single": single["single"]}
	late := set{"late": logged("0 4 * * *")}
	three := []string{"01:00", "02:00", "03:00"}

	for name, c := range map[string]struct {
		before, after, atRunTime set
		want                     []string
	}{
		"set at run time": {single, single, several, three},
		"none declared":   {nil, nil, both, three},
		"all declared":    {both, both, nil, three},
		"overlapping": {
			late, late,
			set{"several": logged("0 1,3 * * *", allTicks, scheduler.Overlap(scheduler.OverlapAllow)), "single": single["single"]},
			[]string{"01:00", "02:00", "03:00", "04:00"},
		},
		"paced": {late, late, set{"several": logged("0 1,3 * * *", paced, scheduler.Overlap(scheduler.OverlapAllow))}, []string{"01:00", "04:00", "03:00"}},
	} {
		for kind, queue := range map[string]scheduler.Queue{"ordered": {Ordered: true}, "one slot": {Limit: 1}} {
			install(t, name+", "+kind, func(_ *testing.T, in *installation) {
				tickLog{in, queue}.endure(c.before, c.after, c.atRunTime)
				in.wantDone(c.want...)
			})
		}
	}

	// An edit delays the schedule's runs by a nanosecond. In virtual time, only an ordered queue hides that.
	moved := logged("0 23 * * *", allTicks)
	install(t, "its trigger changes", func(_ *testing.T, in *installation) {
		tickLog{in, scheduler.Queue{Ordered: true}}.endure(both, set{"several": moved, "single": single["single"]}, nil)
		in.wantDone(three...)
	})
	install(t, "another trigger changes", func(_ *testing.T, in *installation) {
		tickLog{in, scheduler.Queue{Ordered: true}}.endure(single, set{"single": moved}, several)
		in.wantDone(three...)
	})

	install(t, "a tick on time keeps its room in a full queue", func(_ *testing.T, in *installation) {
		schedules := set{"several": several["several"], "on time": logged("0 5 * * *")}
		tickLog{in, scheduler.Queue{Limit: 1, MaxWaiting: 1}}.endure(schedules, schedules, nil)
		in.wantDone("05:00", "01:00", "03:00")
	})
}

func TestLongOutage_HeldTickOutlivesExpiredRun(t *testing.T) {
	install(t, "set at run time", func(t *testing.T, in *installation) {
		l, declared := tickLog{in, scheduler.Queue{Ordered: true}}, loggedSchedules{"declared": logged("0 2 * * *")}
		l.declare(declared)
		apitest.NoError(t, l.PauseQueue(t.Context(), "log"))
		apitest.NoError(t, l.Schedule(t.Context(), "brief", scheduler.Cron("10 0,3 * * *"), logTick.With("", scheduler.ExpireAfter(time.Hour))))
		time.Sleep(20 * time.Minute)
		l.stop()

		time.Sleep(3 * time.Hour)
		l.declare(declared)
		apitest.NoError(t, l.ResumeQueue(t.Context(), "log"))
		time.Sleep(time.Minute)
		in.wantDone("02:00", "03:10")
	})
}
