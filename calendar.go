package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// A Calendar is a set of times in which a trigger has no ticks: give it to [Except],
// or keep it in the cluster under a name with [Scheduler.SetCalendar]. Make one with
// [Days], [Blackout], [BlackoutWindow], [ICS], [NamedCalendar], or several of them with
// [Calendars]. Faults are reported by whatever uses it.
type Calendar struct {
	except []store.Exclusion
	err    error
}

// MarshalJSON writes the calendar as "except" has it in a schedule file.
func (c Calendar) MarshalJSON() ([]byte, error) {
	if c.err != nil {
		return nil, c.err
	}
	return reconcile.Except(c.except)
}

// Except takes the ticks that are in any of the calendars out of the trigger. They
// leave no trace in the ledger: they are no ticks. Not for intervals.
func Except(calendars ...Calendar) TriggerOption {
	return triggerOption(func(t *Trigger) {
		c := Calendars(calendars...)
		t.data.Except = slices.Concat(t.data.Except, c.except) // the trigger that this one was made from keeps its own list
		t.err = cmp.Or(t.err, c.err)
	})
}

// Calendars are the times of all the calendars.
func Calendars(calendars ...Calendar) (all Calendar) {
	var faults []error
	for _, c := range calendars {
		if len(c.except) == 0 && c.err == nil {
			c.err = fmt.Errorf("zero Calendar: %w", ErrInvalid)
		}
		all.except = append(all.except, c.except...)
		faults = append(faults, c.err)
	}
	all.err = errors.Join(faults...)
	return all
}

// Days are whole days in the trigger's zone, such as "2026-12-25".
func Days(days ...string) Calendar {
	return newCalendar(reconcile.Days(days))
}

// Blackout is the time from one instant up to another, which is not in it.
func Blackout(from, to time.Time) Calendar {
	return newCalendar(reconcile.Blackout(from, to))
}

// BlackoutWindow is a stretch of the given length from each time of a cron expression on, by
// the clock of the trigger's zone: BlackoutWindow("0 22 * * FRI", 8*time.Hour) is each night
// from Friday on Saturday, until the clock shows six. An hour that comes twice is in it both
// times.
func BlackoutWindow(expr string, length time.Duration) Calendar {
	return newCalendar(reconcile.Window(expr, length))
}

// ICS are the events of an iCalendar file (RFC 5545), of which DTSTART, DTEND,
// DURATION, RRULE, RDATE and EXDATE are read; days and times without a zone are in the
// trigger's. At most 256 KiB and 5,000 events, which recur daily at most and take place
// 20,000 times a year at most, all together.
func ICS(file []byte) Calendar {
	return newCalendar(reconcile.ICS(file))
}

func newCalendar(x store.Exclusion, err error) Calendar {
	if err != nil {
		return Calendar{err: err}
	}
	return Calendar{except: []store.Exclusion{x}}
}

// NamedCalendar is what [WithCalendar] or [Scheduler.SetCalendar] has set under the name,
// whatever that is at the time: a change of the calendar moves the next ticks of the schedules that
// exclude it.
func NamedCalendar(name string) Calendar {
	return newCalendar(store.Exclusion{Calendar: name}, reconcile.Name("calendar name", name))
}

// WithCalendar makes a named calendar when the scheduler starts, before schedules are declared.
// A calendar of that name that exists already stays as it is: only [Scheduler.SetCalendar] changes it.
func WithCalendar(name string, c Calendar) Option {
	return option(func(o *config) {
		c := Calendars(c)
		o.fault(cmp.Or(reconcile.Name("calendar name", name), c.err))
		if slices.ContainsFunc(c.except, func(x store.Exclusion) bool { return x.Calendar != "" }) {
			o.fault(fmt.Errorf("calendar %q holds a named one: %w", name, ErrInvalid))
		}
		if _, twice := o.calendars[name]; twice {
			o.fault(fmt.Errorf("calendar %q: %w", name, ErrDuplicate))
		}
		if o.calendars == nil {
			o.calendars = make(map[string][]store.Exclusion)
		}
		o.calendars[name] = c.except
	})
}

// SetCalendar keeps a calendar in the cluster under a name, or replaces it. The next
// ticks of schedules that exclude it move at once; what was decided stays. It cannot
// hold named ones.
//
// Leave the times of the past as they were: which ticks a span of [Scheduler.Ticks] has, and which of a span still
// wait to be made up, is found by the calendar as it is now.
// Errors: [ErrInvalid], and those of every call.
func (s *Scheduler) SetCalendar(ctx context.Context, name string, c Calendar) (err error) {
	defer during(&err, "set calendar %q", name)
	c = Calendars(c)
	if err := cmp.Or(s.check(), reconcile.Name("calendar name", name), c.err); err != nil {
		return err
	}
	return in(s).node.Call(ctx, store.Command{Kind: store.KindPutCalendar, Calendar: &store.PutCalendar{
		Calendar: store.Calendar{Name: name, Except: c.except},
	}})
}

// DeleteCalendar deletes a named calendar. Errors: [ErrNotFound]; [ErrConflict] if a
// schedule excludes it.
func (s *Scheduler) DeleteCalendar(ctx context.Context, name string) (err error) {
	defer during(&err, "delete calendar %q", name)
	if err := s.check(); err != nil {
		return err
	}
	return in(s).node.Call(ctx, store.Command{Kind: store.KindPutCalendar, Calendar: &store.PutCalendar{
		Calendar: store.Calendar{Name: name}, Delete: true,
	}})
}

// Calendars returns the names of the calendars kept in the cluster, sorted.
func (s *Scheduler) Calendars(ctx context.Context) ([]string, error) {
	if err := s.reading(ctx); err != nil {
		return nil, failure(err, "calendars")
	}
	var names []string
	for c := range node.Walk(in(s).node, (*store.State).AllCalendars) {
		names = append(names, c.Name)
	}
	slices.Sort(names)
	return names, nil
}

// Calendar returns the calendar that is kept in the cluster under a name. Errors: [ErrNotFound].
//
// To bring back a calendar that was changed or deleted, read it from a scheduler of [Scheduler.At], and give it to [Scheduler.SetCalendar].
func (s *Scheduler) Calendar(ctx context.Context, name string) (c Calendar, err error) {
	defer during(&err, "calendar %q", name)
	if err := s.reading(ctx); err != nil {
		return Calendar{}, err
	}
	err = ErrNotFound
	in(s).node.View(func(st *store.State) {
		if kept := st.Calendar(name); kept != nil {
			c, err = Calendar{except: kept.Except}, nil
		}
	})
	return c, err
}
