package reconcile

import (
	"context"
	"encoding/json"

	"github.com/escapement-go/scheduler/store"
)

// This file decides whether a declaration replaces a calendar under [Config].AppliesChanges.

// calendarReleaseSpace holds the calendarReleases of each calendar. They are apart from its
// [calendarRecord], which any process overwrites, even one of an older generation.
const calendarReleaseSpace = "scheduler.calendar-releases"

// calendarReleases holds the newest declaration of a calendar by each application.
type calendarReleases map[string]calendarRelease

type calendarRelease struct {
	Generation uint64 `json:"generation,omitempty"`

	// Applied is the digest of the last declaration that applied its changes, if HasApplied.
	Applied    uint64 `json:"applied,omitempty"`
	HasApplied bool   `json:"has_applied,omitempty"`
}

func (c calendarRelease) applied(digest uint64) bool { return c.HasApplied && c.Applied == digest }

func decodeCalendarReleases(data []byte) calendarReleases {
	releases := make(calendarReleases)
	_ = json.Unmarshal(data, &releases) // a missing record leaves the map empty
	return releases
}

func (r *Reconciler) calendarRelease(name string) calendarRelease {
	return decodeCalendarReleases(r.node.Replica.Record(calendarReleaseSpace, name).Data)[r.cfg.App]
}

func (r *Reconciler) isOlderCalendarRelease(name string) bool {
	return r.cfg.Generation < r.calendarRelease(name).Generation
}

// NoteCalendarSet records that a standby has set a calendar. That call follows the standby's
// declaration, so Start does not replace its result.
func (r *Reconciler) NoteCalendarSet(name string) { r.calendarsSet.Store(name, nil) }

// changesCalendar reports whether declaring the given times replaces stored. That includes a change
// that was ignored when a process without [Config].AppliesChanges declared it, unless the calendar
// has been set since.
func (r *Reconciler) changesCalendar(stored *store.Calendar, except []store.Exclusion) bool {
	_, alreadySet := r.calendarsSet.Load(stored.Name)
	if !r.cfg.AppliesChanges || alreadySet || r.isOlderCalendarRelease(stored.Name) {
		return false
	}
	record := r.reviewCalendar(stored.Name, except)
	return record.IgnoredAt != 0 && !r.calendarRelease(stored.Name).applied(record.Digest)
}

// isEditedCalendar reports whether stored was set at run time to times that were not declared last.
func (r *Reconciler) isEditedCalendar(stored *store.Calendar) bool {
	var last calendarRecord
	_ = json.Unmarshal(r.node.Replica.Record(calendarSpace, stored.Name).Data, &last) // it may be missing
	digest := calendarDigest(stored.Except)
	return stored.Version > 1 && digest != last.Digest && !r.calendarRelease(stored.Name).applied(digest)
}

// recordCalendarRelease records this process's declaration of a calendar, unless a newer
// generation has declared it.
func (r *Reconciler) recordCalendarRelease(ctx context.Context, name string, except []store.Exclusion) {
	err := r.node.Replica.UpdateRecord(ctx, calendarReleaseSpace, name, func(old []byte) ([]byte, error) {
		releases := decodeCalendarReleases(old)
		last := releases[r.cfg.App]
		next := last
		next.Generation = r.cfg.Generation
		if r.cfg.AppliesChanges {
			next.Applied, next.HasApplied = calendarDigest(except), true
		}
		if next == last || next.Generation < last.Generation {
			return old, nil
		}
		releases[r.cfg.App] = next
		return json.Marshal(releases)
	})
	if err != nil && ctx.Err() == nil {
		r.log.Warn("cannot record the declared calendar", keyCalendar, name, keyError, err)
	}
}

// warnOfOlderCalendar logs that an older generation's declaration differs from the calendar.
func (r *Reconciler) warnOfOlderCalendar(name string, except []store.Exclusion) {
	digest := calendarDigest(except)
	stored := r.storedCalendar(name)
	if stored != nil && digest != calendarDigest(stored.Except) && !r.calendarRelease(name).applied(digest) {
		r.log.Warn("calendar declaration ignored because a newer release of the app has declared the calendar; to override it, raise the generation number", keyCalendar, name)
	}
}
