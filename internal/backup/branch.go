package backup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A Branch is a sequence of backups that one instance of a scheduler wrote: a subdirectory of
// a backup directory, or a stream in a bucket. Both kinds of location only describe their
// branches. A [Survey] decides which is current, a [Custodian] where a node may write, and a
// [Retention] what has expired.
//
// Times are Unix ns. Began orders the branches of a lineage even if clocks are wrong, because
// a writer chooses it to follow every write that it found.
type Branch struct {
	ID      string
	Lineage string // shared by a cluster, its copies and the clusters restored from it
	Cluster string // short ID; empty if unknown
	Key     string // ID of the key that encrypts the latest writes, or ""

	Head     Position  // end of the log
	Index    uint64    // last restorable entry; a snapshot may be ahead of Head
	From, To time.Time // restorable range

	Began            int64 // when its latest writer started
	LastWrite        int64 // including heartbeats; at least Began
	PreviousSnapshot int64 // when the snapshot before the newest was taken, or 0

	Restorable bool // it has a snapshot
	Held       bool // it has changes that a later writer lacked, and does not expire
	Kept       bool // it does not expire either: a directory keeps replaced branches unless they are released
	Superseded bool // set by [NewSurvey]

	// These describe the branch to the node that wants to write.
	Continuable bool // a writer that has its log could append to it
	Busy        bool // another process with this node's ID is writing it
	Foreign     bool // it is known that this data directory was not its last writer

	Beat time.Time // of the last heartbeat with this node's ID, if Busy
}

// A Position identifies a point in a log. The timestamp distinguishes logs that have diverged.
type Position struct {
	Index uint64
	Wall  int64 // of the last command entry up to Index
}

// takeover returns a time such that b replaces the branches that were last written before it.
func (b *Branch) takeover() int64 {
	// Even an idle instance writes heartbeats and snapshots. So another instance has
	// stopped if it wrote nothing while b took two snapshots, and for a minute before.
	outlasted := min(b.PreviousSnapshot-int64(time.Minute), b.LastWrite) // the clock may have been set back
	return max(b.Began, outlasted)
}

// Current reports whether b is restorable and not replaced.
func (b *Branch) Current() bool { return b.Restorable && !b.Superseded }

// Expired reports whether b may be deleted if the location retains the times since cutoff.
// However old a branch is, it stays unless it was replaced and is neither held nor kept.
func (b *Branch) Expired(cutoff int64) bool {
	return b.Superseded && !b.Held && !b.Kept && b.LastWrite < cutoff
}

// A Survey lists the branches of a location in the order in which they began.
type Survey []*Branch

// NewSurvey orders branches and sets their Superseded fields.
func NewSurvey(branches []*Branch) Survey {
	takeovers := make(map[string]int64) // the latest of each lineage
	for _, b := range branches {
		if b.Restorable {
			takeovers[b.Lineage] = max(takeovers[b.Lineage], b.takeover())
		}
	}
	for _, b := range branches {
		b.Superseded = takeovers[b.Lineage] > b.LastWrite
	}
	return slices.SortedStableFunc(slices.Values(branches), func(a, b *Branch) int { return cmp.Compare(a.Began, b.Began) })
}

func (s Survey) where(keep func(*Branch) bool) Survey {
	return slices.DeleteFunc(slices.Clone(s), func(b *Branch) bool { return !keep(b) })
}

func (s Survey) ofLineage(lineage string) Survey {
	return s.where(func(b *Branch) bool { return b.Lineage == lineage })
}

func (s Survey) find(id string) *Branch {
	if i := slices.IndexFunc(s, func(b *Branch) bool { return b.ID == id }); i >= 0 {
		return s[i]
	}
	return nil
}

// Choose returns the branch to restore: the one with the given ID, or else the current one.
// Errors: [store.ErrNotFound]; [store.ErrInvalid] if several are current.
func (s Survey) Choose(id string) (*Branch, error) {
	current := s.where((*Branch).Current)
	switch b := s.find(id); {
	case len(current) == 0:
		return nil, fmt.Errorf("the storage location has no backups: %w", store.ErrNotFound)
	case b != nil && b.Restorable:
		return b, nil
	case id != "":
		return nil, fmt.Errorf("no restorable backup history has the ID %q; the current ones are %s: %w", id, current.describe(), store.ErrNotFound)
	case len(current) > 1:
		return nil, fmt.Errorf("this location has backups from several instances; choose one by passing its ID to `escapement restore --history`; available IDs: %s: %w", current.describe(), store.ErrInvalid)
	}
	return current[0], nil
}

func (s Survey) describe() string {
	var ranges []string
	for _, b := range s {
		ranges = append(ranges, fmt.Sprintf("%s (%s to %s)", b.ID, formatTime(b.From), formatTime(b.To)))
	}
	return strings.Join(ranges, ", ")
}

// Omissions describes the changes of its lineage that a restore of the current branch, chosen,
// to the time until leaves out: those of held branches, and of later ones without a snapshot.
func (s Survey) Omissions(l Location, chosen *Branch, until int64) (warnings []string) {
	for _, b := range s.ofLineage(chosen.Lineage) {
		switch {
		case b == chosen:
		case b.Held:
			warnings = append(warnings, l.HeldProblem(b.ID).Reason)
		case !b.Restorable && !b.Superseded && b.Began <= until:
			warnings = append(warnings, fmt.Sprintf("changes from %s to %s are lost because backup history %s has no snapshot",
				formatTime(time.Unix(0, b.Began)), formatTime(time.Unix(0, b.LastWrite)), b.ID))
		}
	}
	return warnings
}

// Release lets a held branch expire. Errors: [store.ErrNotFound].
func (s Survey) Release(ctx context.Context, l Location, id string) error {
	if b := s.find(id); b == nil || !b.Held {
		return fmt.Errorf("no backup history with the ID %q is held: %w", id, store.ErrNotFound)
	}
	return l.SetHold(ctx, id, false)
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
