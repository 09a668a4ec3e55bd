package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/icalendar"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// A Calendar is a set of times. Pass it to [Except] or [WorkingDays], or
// store it under a name with [Scheduler.SetCalendar]. Create one with [Days],
// [Blackout], [BlackoutWindow], [ICS] or [NamedCalendar], and combine several with
// [Calendars]. Validation errors are reported when the calendar is used.
type Calendar struct {
	except   []store.Exclusion
	icsFiles []reconcile.ICSFile
	err      error
}

// MarshalJSON encodes the calendar like a schedule file's "except" field.
func (c Calendar) MarshalJSON() ([]byte, error) {
	if c.err != nil {
		return nil, c.err
	}
	return reconcile.MarshalExclusions(c.withSources())
}

// withSources returns c's periods, with the original text of each imported
// iCalendar file attached so that users can retrieve it.
func (c Calendar) withSources() []store.Exclusion {
	return reconcile.AttachICSSources(c.except, c.icsFiles)
}

// Except excludes the times in the calendars from a trigger. Excluded times are not
// recorded in the tick history. Interval triggers do not support it.
func Except(calendars ...Calendar) TriggerOption {
	return triggerOption(func(t *Trigger) {
		c := Calendars(calendars...)
		except, working := reconcile.SplitWorkingDays(t.data.Except)
		t.data.Except = slices.Concat(except, c.except, working) // copy: the original trigger shares the slice
		t.icsFiles = slices.Concat(t.icsFiles, c.icsFiles)
		t.err = cmp.Or(t.err, c.err)
	})
}

// WorkingDays adds days to a cron trigger, such as working weekends to
// "0 9 * * MON-FRI". Any day that a calendar covers, even partly, counts as matching
// the day-of-week field. The other fields and [Except] still apply.
//
// The day-of-week field must exclude some days, so it cannot be "*". WorkingDays
// requires format level 2; see [ErrFormatLevel].
func WorkingDays(calendars ...Calendar) TriggerOption {
	return triggerOption(func(t *Trigger) {
		c := Calendars(calendars...)
		t.data.Except = slices.Concat(t.data.Except, reconcile.AsWorkingDays(c.except))
		t.err = cmp.Or(t.err, c.err)
	})
}

// Calendars returns the union of the calendars.
func Calendars(calendars ...Calendar) (all Calendar) {
	var errs []error
	for _, c := range calendars {
		if len(c.except) == 0 && c.err == nil {
			c.err = fmt.Errorf("calendar must not be the zero value: %w", ErrInvalid)
		}
		all.except = append(all.except, c.except...)
		all.icsFiles = append(all.icsFiles, c.icsFiles...)
		errs = append(errs, c.err)
	}
	all.err = errors.Join(errs...)
	return all
}

// Days returns a calendar of dates, such as "2026-12-25", in the trigger's zone.
func Days(days ...string) Calendar {
	return newCalendar(reconcile.Days(days))
}

// Blackout returns a calendar that covers [from, to).
func Blackout(from, to time.Time) Calendar {
	return newCalendar(reconcile.Blackout(from, to))
}

// BlackoutWindow returns a calendar of recurring windows, each starting when the
// cron expression matches. The length is wall-clock time in the trigger's zone:
// BlackoutWindow("0 22 * * FRI", 8*time.Hour) always ends at 06:00 on Saturday. An
// hour repeated by daylight saving time is covered both times.
func BlackoutWindow(expr string, length time.Duration) Calendar {
	return newCalendar(reconcile.Window(expr, length))
}

// ICS returns a calendar of the events in an iCalendar file (RFC 5545), with moved
// and canceled occurrences applied. Dates and times without a zone use the trigger's.
// Holiday feeds often list ordinary working days too; use [ICSEvents] to omit them.
//
// The file may be up to 4 MiB. A schedule stores only the event times, up to 256 KiB.
// Events may recur at most daily, with at most 20,000 occurrences per year.
func ICS(file []byte) Calendar { return ICSEvents(file, ICSFilter{}) }

// An ICSFilter selects events of an iCalendar file. A pattern is text to find in
// the event's SUMMARY, ignoring case. To search another property, start with its
// name, as in "DESCRIPTION:Public holiday". DESCRIPTION, CATEGORIES, LOCATION,
// STATUS, TRANSP, CLASS, UID and X- properties are supported.
type ICSFilter struct {
	Match []string // if set, an event must match one of these patterns
	Skip  []string // an event must match none of these patterns
}

// ICSEvents is like [ICS] for the events that pass the filter. A filter that selects
// no event is an error.
func ICSEvents(file []byte, filter ICSFilter) Calendar {
	f, err := reconcile.ImportICS(file, icalendar.EventFilter(filter))
	c := newCalendar(f.Exclusion(), err)
	c.icsFiles = []reconcile.ICSFile{f}
	return c
}

func newCalendar(x store.Exclusion, err error) Calendar {
	if err != nil {
		return Calendar{err: err}
	}
	return Calendar{except: []store.Exclusion{x}}
}

// NamedCalendar refers to a calendar stored by [WithCalendar] or
// [Scheduler.SetCalendar]. Updates to it affect every schedule that uses it.
func NamedCalendar(name string) Calendar {
	return newCalendar(store.Exclusion{Calendar: name}, runspec.CheckName("calendar name", name))
}

// WithCalendar creates a named calendar at startup, before schedules are declared.
// With [WithEdition], a change of c replaces the stored calendar, unless the generation
// is older; see [WithApp]. An unchanged c leaves edits by [Scheduler.SetCalendar] alone.
//
// Without the edition, it never modifies an existing calendar. The log and
// [Scheduler.Lint] report a change of c that is ignored for that reason.
func WithCalendar(name string, c Calendar) Option {
	return declaration(func(o *schedulerConfig) {
		c := Calendars(c)
		o.addError(cmp.Or(runspec.CheckName("calendar name", name), c.err))
		if slices.ContainsFunc(c.except, func(x store.Exclusion) bool { return x.Calendar != "" }) {
			o.addError(fmt.Errorf("calendar %q must not use NamedCalendar to refer to another calendar: %w", name, ErrInvalid))
		}
		if _, exists := o.calendars[name]; exists {
			o.addError(fmt.Errorf("calendar %q: %w", name, ErrDuplicate))
		}
		if o.calendars == nil {
			o.calendars = make(map[string][]store.Exclusion)
		}
		o.calendars[name] = c.withSources()
	})
}

// SetCalendar creates or replaces a named calendar, which must not contain a
// [NamedCalendar]. Schedules that use it recompute their next tick immediately.
// The recorded outcomes of earlier ticks do not change.
//
// Avoid editing past dates. [Scheduler.Ticks] and pending catch-ups work out past
// ticks from the current calendar, so an edit can change which ticks they list or run.
//
// Errors: [ErrInvalid] and the common write errors listed in the package documentation.
func (s *Scheduler) SetCalendar(ctx context.Context, name string, c Calendar) (err error) {
	defer annotate(&err, "set calendar %q", name)
	c = Calendars(c)
	if err := cmp.Or(s.checkOrForward(ctx), runspec.CheckName("calendar name", name), c.err); err != nil {
		return err
	}
	return settingsOf(ctx, s).Call(ctx, store.Command{Kind: store.KindPutCalendar, Calendar: &store.PutCalendar{
		Calendar: store.Calendar{Name: name, Except: c.withSources()},
	}})
}

// DeleteCalendar deletes a named calendar. It returns [ErrNotFound] if there is
// none and [ErrConflict] if a schedule uses it.
func (s *Scheduler) DeleteCalendar(ctx context.Context, name string) (err error) {
	defer annotate(&err, "delete calendar %q", name)
	if err := s.checkOrForward(ctx); err != nil {
		return err
	}
	return settingsOf(ctx, s).Call(ctx, store.Command{Kind: store.KindPutCalendar, Calendar: &store.PutCalendar{
		Calendar: store.Calendar{Name: name}, Delete: true,
	}})
}

// Calendars returns the sorted names of the stored calendars.
func (s *Scheduler) Calendars(ctx context.Context) ([]string, error) {
	if owner := ownerOf(ctx, s); owner != nil {
		names, err := owner.Calendars(ctx)
		annotate(&err, "calendars")
		return names, err
	}
	if err := s.awaitReadable(ctx); err != nil {
		return nil, opError(err, "calendars")
	}
	var names []string
	for c := range node.Walk(componentsOf(s).node, (*store.State).AllCalendars) {
		names = append(names, c.Name)
	}
	slices.Sort(names)
	return names, nil
}

// Calendar returns the named calendar, or [ErrNotFound].
//
// To recover an earlier version, read it from a historical view ([Scheduler.At])
// and pass it to [Scheduler.SetCalendar].
func (s *Scheduler) Calendar(ctx context.Context, name string) (c Calendar, err error) {
	defer annotate(&err, "calendar %q", name)
	if owner := ownerOf(ctx, s); owner != nil {
		kept, err := owner.Calendar(ctx, name)
		if err != nil {
			return Calendar{}, err
		}
		return Calendar{except: kept.Except}, nil
	}
	if err := s.awaitReadable(ctx); err != nil {
		return Calendar{}, err
	}
	err = ErrNotFound
	componentsOf(s).node.Replica.View(func(st *store.State) {
		if kept := st.Calendar(name); kept != nil {
			c, err = Calendar{except: kept.Except}, nil
		}
	})
	return c, err
}
