package archive

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Newest is a sentinel time far in the future. Pass it in place of a real time to
// request the latest state in the archive.
var Newest = time.Unix(0, math.MaxInt64)

// An ArchivedTimeRange is a period for which the Raft log is archived without gaps.
type ArchivedTimeRange struct {
	From, To time.Time // a zero To means now

	first, last uint64 // covers the entries in (first, last]
}

// Spans returns, in order, the time ranges that [Archive.State] can rebuild.
func (a *Archive) Spans() (list []ArchivedTimeRange) {
	segments := slices.SortedStableFunc(slices.Values(a.Segments), func(x, y Segment) int { return cmp.Compare(x.Index, y.Index) })
	for _, segment := range segments {
		if len(list) == 0 || segment.Index > list[len(list)-1].last {
			list = append(list, ArchivedTimeRange{segment.From, segment.To, segment.Index, segment.Last})
		} else if s := &list[len(list)-1]; segment.Last > s.last {
			s.To, s.last = segment.To, segment.Last
		}
	}
	return list
}

// ResolveEnds keeps a gap in the given node's archived log from looking restorable.
// If there is a gap, it reads the other nodes' newest segments to find their real ends.
func (a *Archive) ResolveEnds(node string) {
	if !slices.ContainsFunc(a.Segments, func(segment Segment) bool {
		return segment.Node == node && segment.Last != math.MaxUint64 && a.next(&segment) == nil
	}) {
		return
	}
	// Open assumes that each node's newest segment is still growing. A dead node's
	// last segment would thus appear to cover any later gap.
	for i := range a.Segments {
		if segment := &a.Segments[i]; segment.Node != node && segment.Last == math.MaxUint64 {
			_ = segment.scanEnd() // a corrupt segment ends at the corruption
		}
	}
}

// Restorable returns the time ranges that a backup plus the archived log can restore.
func (a *Archive) Restorable() (list []ArchivedTimeRange) {
	for _, s := range a.Spans() {
		var first *File
		for i := range a.Backups {
			if backup := &a.Backups[i]; s.contains(backup.Index) && (first == nil || backup.Index < first.Index) {
				first = backup
			}
		}
		if first == nil {
			continue
		}

		if earliest := first.Started.Add(time.Second); earliest.After(s.From) { // names are truncated to seconds
			s.From = earliest
		}
		if s.To.IsZero() || !s.To.Before(s.From) {
			list = append(list, s)
		}
	}
	return list
}

func (s *ArchivedTimeRange) contains(index uint64) bool { return s.first <= index && index <= s.last }

// lineageSpans lists the time ranges covered by a chain of archives, oldest first. Each
// restore creates a cluster with a new archive, which extends the chain. lineageSpans
// calls the spans function on every archive in the receiver's chain. It cuts off an
// older archive's ranges at the time the next archive begins, as [Archive.Covering] does.
func (a *Archive) lineageSpans(spans func(*Archive) []ArchivedTimeRange) (list []ArchivedTimeRange) {
	for a.successor != nil {
		a = a.successor
	}
	list = spans(a)
	for a = a.Predecessor(); a != nil; a = a.Predecessor() {
		end := a.successor.Segments[0].From.Add(-1)
		for _, s := range slices.Backward(spans(a)) {
			if s.To.IsZero() || s.To.After(end) {
				s.To = end
			}
			list = slices.Insert(list, 0, s)
		}
	}
	return list
}

// describeSpans lists the newest time ranges for an error message. It rounds start
// times up and end times down, so that every time shown lies within its range.
func describeSpans(list []ArchivedTimeRange, verb string) string {
	const maxListed = 5
	var parts []string
	for _, s := range list {
		from := s.From.Add(time.Second - 1).Truncate(time.Second)
		switch {
		case s.To.IsZero():
			parts = append(parts, "since "+from.Format(time.RFC3339))
		case !s.To.Before(from):
			parts = append(parts, "from "+from.Format(time.RFC3339)+" to "+s.To.Format(time.RFC3339))
		}
	}
	if len(parts) == 0 {
		return "the archive cannot be " + verb + " yet"
	}
	if more := len(parts) - maxListed; more > 0 {
		parts = slices.Replace(parts, 0, more, "in older ranges")
	}
	return "the archive can be " + verb + " " + strings.Join(parts, " and ")
}

func (a *Archive) notArchivedError(t time.Time, cause error) error {
	available := describeSpans(a.lineageSpans((*Archive).Spans), "opened")
	if cause != nil && !errors.Is(cause, store.ErrNotFound) {
		return fmt.Errorf("%w; %s", cause, available)
	}
	return fmt.Errorf("%s is not in the archive; %s: %w", describeTime(t), available, store.ErrNotFound)
}

func describeTime(t time.Time) string {
	if t.Equal(Newest) {
		return "the latest state"
	}
	return t.UTC().Format(time.RFC3339)
}

// BackupFor plans a restore to time t. It returns the newest backup to start from,
// and the log position up to which to replay. If archiving had failed, the backup may
// be newer than the last archived entry.
//
// Errors: [store.ErrNotFound], listing the restorable ranges; [store.ErrCorrupt],
// including when an unreadable segment may hold the last entries.
func (a *Archive) BackupFor(t time.Time) (from File, cut Cut, err error) {
	cut, err = a.restoreCut(t)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return from, cut, err
	}
	a.scanEnds()

	if err == nil {
		from = a.backupBefore(cut.Index)
	}
	if from.Path == "" {
		return from, cut, fmt.Errorf("no backup covers %s; %s: %w", describeTime(t), describeSpans(a.lineageSpans(restorable), "restored"), store.ErrNotFound)
	}
	return from, cut, nil
}

func (a *Archive) scanEnds() {
	for i := range a.Segments {
		if segment := &a.Segments[i]; segment.Last == math.MaxUint64 {
			_ = segment.scanEnd() // a corrupt segment ends at the corruption
		}
	}
}

// restorable returns the restorable time ranges of an archive that is no longer written.
func restorable(a *Archive) []ArchivedTimeRange {
	a.scanEnds()
	return a.Restorable()
}

func (a *Archive) backupBefore(index uint64) File {
	if usable := a.BackupsBefore(index); len(usable) > 0 {
		return usable[0]
	}
	return File{}
}

// BackupsBefore returns the backups with an unbroken log up to index, newest first.
func (a *Archive) BackupsBefore(index uint64) (usable []File) {
	first := index
	for _, s := range a.Spans() {
		if s.contains(index) {
			first = s.first
		}
	}
	for _, f := range slices.Backward(a.Backups) {
		if first <= f.Index && f.Index <= index {
			usable = append(usable, f)
		}
	}
	slices.SortStableFunc(usable, func(x, y File) int { return cmp.Compare(y.Index, x.Index) })
	return usable
}

// restoreCut returns the log position as of time t. Errors: see [Archive.BackupFor].
func (a *Archive) restoreCut(t time.Time) (Cut, error) {
	segment, err := a.segmentAt(t, math.MaxUint64)
	if err != nil {
		return Cut{}, err
	}
	cut, err := a.cutAt(segment, t)
	last := slices.MaxFunc([]time.Time{time.Unix(0, cut.Wall), segment.From, segment.Started}, time.Time.Compare) // known to be archived
	switch {
	case cut.Passed:
		return cut, nil
	case err == nil:
		return a.cutBeyondLog(cut, last, t)
	case !last.Before(t): // the gap or corruption comes after t
		cut.Passed = true
		return cut, nil
	case errors.Is(err, store.ErrCorrupt):
		return cut, dataLossError(last, err)
	}
	return cut, err
}

// cutBeyondLog returns the position to restore to when the archived log ends before
// the target time t, at cut and at the time last. It fails if an unreadable archive
// file may hold further changes made before t.
func (a *Archive) cutBeyondLog(cut Cut, last, t time.Time) (Cut, error) {
	// If log archiving failed, a backup may be ahead of the archived log.
	for _, backup := range a.Backups {
		if backup.Index > cut.Index && !backup.Started.After(t) {
			cut.Index, cut.Wall, last = backup.Index, backup.Started.UnixNano(), backup.Started
		}
	}
	for _, f := range a.BadSegments {
		if f.Started.After(last) && !f.Started.After(t) {
			return cut, dataLossError(last, f.Err)
		}
	}
	return cut, nil
}

func dataLossError(last time.Time, cause error) error {
	return fmt.Errorf("changes after %s may be lost; restore to that time instead: %w", last.UTC().Format(time.RFC3339Nano), cause)
}
