package reconcile

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/internal/schedule/icalendar"
	"github.com/escapement-go/scheduler/store"
)

// If a calendar differs from its declaration, either it was set at run time on purpose, or the
// declaration has changed, which is ignored without [Config].AppliesChanges. One replicated
// record per calendar tells which of them changed last.
const calendarSpace = "scheduler.calendars"

const keyCalendar = "calendar"

// calendarGrace lets a program set its calendars after Start without a warning.
const calendarGrace = 10 * time.Second

// A calendarRecord describes the last declaration of a calendar.
type calendarRecord struct {
	Digest uint64 `json:"digest"`

	// IgnoredAt is the calendar's version when that declaration was ignored, or 0.
	IgnoredAt uint64 `json:"ignored_at,omitempty"`
}

// declareCalendars creates the declared calendars that do not exist yet, and applies or reports
// the changes of the others.
func (r *Reconciler) declareCalendars(ctx context.Context) error {
	if len(r.cfg.Calendars) == 0 {
		return nil
	}
	if err := r.node.Replica.AwaitAllWrites(ctx); err != nil { // the local state may be stale
		return err
	}

	for name, except := range r.cfg.Calendars {
		if err := r.declareCalendar(ctx, name, except); err != nil {
			return fmt.Errorf("calendar %q: %w", name, err)
		}
	}
	r.trackCalendars(ctx)
	return nil
}

func (r *Reconciler) declareCalendar(ctx context.Context, name string, except []store.Exclusion) error {
	stored := r.storedCalendar(name)
	if stored == nil || r.changesCalendar(stored, except) {
		edited := stored != nil && r.isEditedCalendar(stored)
		put := &store.PutCalendar{Calendar: store.Calendar{Name: name, Except: except}}
		if err := r.node.Replica.Call(ctx, store.Command{Kind: store.KindPutCalendar, Calendar: put}); err != nil {
			return err
		}
		if edited {
			r.log.Warn("changed declaration replaced an edit of the calendar; to keep the edit, add it to the declaration", keyCalendar, name)
		}
	}
	r.recordCalendarRelease(ctx, name, except)
	return nil
}

func (r *Reconciler) storedCalendar(name string) (c *store.Calendar) {
	r.node.Replica.View(func(st *store.State) { c = st.Calendar(name) })
	return c
}

// trackCalendars records the declared calendars, and logs those whose changes are ignored.
func (r *Reconciler) trackCalendars(ctx context.Context) {
	declared, anyIgnored := r.cfg.Calendars, false
	for name, except := range declared {
		if r.cfg.AppliesChanges && r.isOlderCalendarRelease(name) {
			r.warnOfOlderCalendar(name, except)
			continue
		}
		err := r.node.Replica.UpdateRecord(ctx, calendarSpace, name, func([]byte) ([]byte, error) {
			record := r.reviewCalendar(name, except)
			if r.cfg.AppliesChanges {
				record.IgnoredAt = 0 // a difference that remains is an edit
			}
			anyIgnored = anyIgnored || record.IgnoredAt != 0
			return json.Marshal(record)
		})
		if err != nil && ctx.Err() == nil {
			r.log.Warn("cannot record the declared calendar", keyCalendar, name, keyError, err)
		}
	}
	if !anyIgnored {
		return
	}

	r.node.Go(func(ctx context.Context) {
		clock.Sleep(ctx, calendarGrace) // a program that stops earlier is warned then
		for _, name := range r.ignoredCalendars(declared) {
			r.log.Warn("change of a declared calendar is ignored because the calendar exists; to apply it, adopt edition 2027 or call SetCalendar after Start", keyCalendar, name)
		}
	})
}

// reviewCalendar returns the record that a calendar has once it is declared with the given times.
func (r *Reconciler) reviewCalendar(name string, except []store.Exclusion) calendarRecord {
	stored := r.storedCalendar(name)
	record := calendarRecord{Digest: calendarDigest(except)}
	if stored == nil || calendarDigest(stored.Except) == record.Digest {
		return record
	}

	var last calendarRecord
	ignored := stored.Version == 1 // without a record, any later version was set on purpose
	if err := json.Unmarshal(r.node.Replica.Record(calendarSpace, name).Data, &last); err == nil {
		ignored = last.Digest != record.Digest || last.IgnoredAt == stored.Version
	}
	if ignored {
		record.IgnoredAt = stored.Version
	}
	return record
}

// calendarDigest hashes the times of a calendar, regardless of their order and of the rest of an
// iCalendar file, such as the time of its download.
func calendarDigest(except []store.Exclusion) (sum uint64) {
	for _, x := range except {
		if len(x.ICS) > 0 {
			if file, err := icalendar.Import(icalendar.Source(x.ICS), icalendar.EventFilter{}); err == nil {
				x.ICS, x.DefinesZones = file.Data, file.DefinesZones
			}
		}
		encoded, _ := x.MarshalMsg(nil) // encoding cannot fail
		sum += xxhash.Sum64(encoded)
	}
	return sum
}

// ignoredCalendars returns the sorted names of those declared calendars whose changes are ignored.
func (r *Reconciler) ignoredCalendars(declared map[string][]store.Exclusion) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(declared)), func(name string) bool {
		return r.reviewCalendar(name, declared[name]).IgnoredAt == 0
	})
}

// LintCalendars reports the declared calendars whose changes are ignored.
func (p *Plan) LintCalendars() (found []forecast.LintFinding) {
	if p.stored == nil {
		return nil
	}
	for _, name := range p.stored.ignoredCalendars(p.calendars) {
		text := fmt.Sprintf(message.LintCalendarIgnored, name)
		found = append(found, forecast.LintFinding{Finding: cron.Finding{Severity: cron.Note, Rule: ruleIgnored, Text: text}})
	}
	return found
}
