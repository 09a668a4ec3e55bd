package reconcile

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/schedule/icalendar"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/store"
)

// An ICSFile is an imported iCalendar file.
type ICSFile struct {
	icalendar.ImportResult
	verbatim []byte // original text, as earlier releases stored it; nil if filtered or too large
}

// ImportICS imports the events of an iCalendar file that pass the filter.
func ImportICS(file []byte, filter icalendar.EventFilter) (f ICSFile, err error) {
	if f.ImportResult, err = icalendar.Import(file, filter); err != nil {
		return f, fmt.Errorf("%w: %w", store.ErrInvalid, err)
	}
	if filter.IsZero() && len(file) <= icalendar.MaxStored {
		f.verbatim = slices.Clone(file)
	}
	return f, nil
}

// Exclusion returns a rule that suppresses ticks during the file's events.
func (f ICSFile) Exclusion() store.Exclusion {
	return store.Exclusion{ICS: f.Data, DefinesZones: f.DefinesZones}
}

// AttachICSSources returns a copy of list with each iCalendar file's original text
// attached, so that users can retrieve it. Use it for shared, named calendars: the text
// is too large to copy into every schedule.
func AttachICSSources(list []store.Exclusion, files []ICSFile) []store.Exclusion {
	list = slices.Clone(list)
	for i := range list {
		if len(files) > 0 && bytes.Equal(list[i].ICS, files[0].Data) { // both are in the same order
			list[i].ICS, files = icalendar.AttachSource(files[0].Data, files[0].verbatim), files[1:]
		}
	}
	return list
}

// readICS imports the file that x refers to. The path is confined to dir, so that
// schedule authors cannot read arbitrary files.
func readICS(dir string, x *schedfile.Exclusion) (ICSFile, error) {
	data, err := schedfile.ReadWithin(dir, x.ICS, icalendar.MaxFile)
	if err != nil {
		return ICSFile{}, err
	}
	f, err := ImportICS(data, icalendar.EventFilter{Match: x.Match, Skip: x.Skip})
	if cause, ok := errors.AsType[*icalendar.Error](err); ok { // do not leak the file's contents
		err = fmt.Errorf("%s: %w: %w", x.ICS, store.ErrInvalid, cause.Redacted())
	}
	return f, err
}

// inlineICS imports an exclusion's inline iCalendar data. It rejects paths, so that
// API callers cannot read local files.
func inlineICS(x *schedfile.Exclusion) (ICSFile, error) {
	if !x.Inline() {
		return ICSFile{}, fmt.Errorf("ics %.64q must be inline iCalendar data: %w", x.ICS, store.ErrInvalid)
	}
	return ImportICS([]byte(x.ICS), icalendar.EventFilter{Match: x.Match, Skip: x.Skip})
}

// inlineICSWithSource returns a function that imports an inline iCalendar file and
// keeps its original text, so that API callers can read back what they sent. old is
// the existing schedule, or nil.
func inlineICSWithSource(old *store.Schedule) icsFileImportFunc {
	var stored []store.Exclusion
	if old != nil {
		stored = old.Trigger.Except
	}
	return func(x *schedfile.Exclusion) (ICSFile, error) {
		f, err := inlineICS(x)
		// If old has these times without the text, adding it would change the trigger.
		sameTimes := func(x store.Exclusion) bool { return bytes.Equal(x.ICS, f.Data) }
		if err == nil && !bytes.Equal(f.Data, f.verbatim) && !slices.ContainsFunc(stored, sameTimes) {
			f.Data = icalendar.AttachSource(f.Data, f.verbatim)
		}
		return f, err
	}
}

// scheduleToStore returns d.Schedule in the form to save. stored is the schedule being
// replaced, or nil.
func (d *ScheduleDefinition) scheduleToStore(stored *store.Schedule) store.Schedule {
	if len(d.ICSFiles) == 0 || stored == nil || store.SameTrigger(&stored.Trigger, &d.Schedule.Trigger) {
		return d.Schedule
	}
	// Earlier releases stored iCalendar files as raw text. Rebuild that form, and keep it
	// if nothing changed: converting it would count as a new definition and overwrite
	// manual edits.
	old := d.Schedule
	old.Trigger.Except = slices.Clone(old.Trigger.Except)
	for _, f := range d.ICSFiles {
		i := slices.IndexFunc(old.Trigger.Except, func(x store.Exclusion) bool { return bytes.Equal(x.ICS, f.Data) })
		// A Corrected file gives wrong times when loaded as raw text, so convert it
		// anyway, unless d is a canary. A canary must not change the trigger.
		if i < 0 || f.verbatim == nil || f.Corrected && d.Canary == nil {
			return d.Schedule
		}
		old.Trigger.Except[i].ICS = f.verbatim
	}
	if store.SameTrigger(&stored.Trigger, &old.Trigger) || stored.Declared == declarationSum(stored, &old, d.Canary) {
		return old
	}
	return d.Schedule
}
