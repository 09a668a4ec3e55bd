package releasedata_test

// This file is also compiled into the fixture generator of every release.

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

var (
	echo  = scheduler.NewTask[string, string]("echo")
	flaky = scheduler.NewTask[string, string]("flaky") // fails in the generator
	hold  = scheduler.NewTask[string, string]("hold")  // checkpoints and blocks in the generator
	email = scheduler.NewTask[map[string]string, string]("email.send")
)

// declarations returns the schedules that the application declares at startup.
func declarations() []scheduler.Option {
	unlimited := scheduler.Retry(scheduler.Backoff{Attempts: scheduler.Unlimited})
	return []scheduler.Option{
		scheduler.WithSchedule("declared", scheduler.Cron("0 9 1 * *", scheduler.Zone("Asia/Tokyo")), echo.With("declared", unlimited)),
		scheduler.WithSchedule("edited", scheduler.Cron("0 9 1 * *"), echo.With("as declared")),
	}
}

// A snapshot holds everything the public API returns, independent of the JSON
// encoding and named types of a release.
type snapshot struct {
	Taken  time.Time
	Fields map[string]string // by path, such as "run/<id>/Task"
}

func takeSnapshot(ctx context.Context, s *scheduler.Scheduler) (snapshot, error) {
	snap := snapshot{Taken: time.Now(), Fields: make(map[string]string)}
	var errs error
	add := func(v any, err error, path string, args ...any) {
		errs = errors.Join(errs, err)
		snap.flatten(fmt.Sprintf(path, args...), reflect.ValueOf(v))
	}

	for r, err := range s.Runs(ctx, scheduler.RunFilter{}) {
		add(r, err, "run/%v", r.ID)
	}
	for sc, err := range s.Schedules(ctx) {
		add(sc, err, "schedule/%s", sc.ID)
		for v, err := range s.ScheduleVersions(ctx, sc.ID) {
			v.Changes = nil // computed on read
			add(v, err, "version/%s/%d", sc.ID, v.Version)
		}
		for tick, err := range s.Ticks(ctx, sc.ID, sc.Created.AddDate(-1, 0, 0), sc.Created.Add(time.Minute)) {
			add(tick, err, "tick/%s/%v", sc.ID, tick.Run)
		}
	}
	position := make(map[uint64]int)
	for e, err := range s.Events(ctx, scheduler.EventFilter{}) {
		add(e, err, "event/%d.%d", e.Index, position[e.Index])
		position[e.Index]++
	}

	calendars, err := s.Calendars(ctx)
	add(calendars, err, "calendar")
	stats, err := s.Stats(ctx)
	for _, q := range stats.Queues {
		add(fmt.Sprint(q.Limit, q.Paused), nil, "queue/%s", q.Name)
	}
	return snap, errors.Join(errs, err)
}

func (s snapshot) flatten(path string, v reflect.Value) {
	switch t, isTime := v.Interface().(time.Time); {
	case isTime:
		s.Fields[path] = t.UTC().Format(time.RFC3339Nano)
	case v.Kind() == reflect.Pointer && strings.HasSuffix(path, "/Resolution") && !v.IsNil():
		s.flatten(path, v.Elem())
	case v.Kind() == reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() {
				s.flatten(path+"/"+field.Name, value)
			}
		}
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		s.Fields[path] = string(v.Bytes())
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			s.flatten(fmt.Sprint(path, "/", i), v.Index(i))
		}
	case v.CanUint():
		s.Fields[path] = fmt.Sprint(v.Uint())
	default:
		s.Fields[path] = fmt.Sprint(v.Interface())
	}
}
