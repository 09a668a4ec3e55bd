package backup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// A Heartbeat is a small record that a node keeps rewriting next to its backups,
// even while idle. It shows that the cluster is running, and how current the backups are.
type Heartbeat struct {
	Node   string    `json:"node"`
	Time   time.Time `json:"time"`
	Synced time.Time `json:"synced,omitzero"` // the backups have all changes up to this time
	Index  uint64    `json:"index"`           // last applied log entry
	Runs   int64     `json:"runs"`            // unfinished runs

	Purge    uint64 `json:"purge,omitzero"`    // see [store.Meta]
	Unpurged int64  `json:"unpurged,omitzero"` // likewise

	Running bool `json:"running,omitzero"` // more heartbeats follow, unless the node crashes
	Final   bool `json:"final,omitzero"`   // the whole cluster stopped, and the backups are complete

	HandedOver bool `json:"handed_over,omitzero"` // the node left, and its cluster continued on another

	// Directory is the disk.Identity of the node's data directory, off-site. It tells a
	// restart from a copy, since only one process can have that directory open.
	Directory string `json:"directory,omitzero"`
}

// HeartbeatInterval is the time between heartbeats.
const HeartbeatInterval = 5 * time.Second

const (
	heartbeatDelay   = 2 * time.Second // allowed for writing one
	heartbeatTimeout = 2*HeartbeatInterval + heartbeatDelay
	maxHeartbeatAge  = time.Hour // allows for a writer with a wrong clock

	// Earlier releases write no heartbeats, and can be noticed only while they are busy.
	quietPeriod  = 3 * time.Second
	maxChangeAge = time.Minute
)

// NewHeartbeat returns the heartbeat of a running node, without Synced.
func NewHeartbeat(log RaftLogReader, now time.Time) Heartbeat {
	h := Heartbeat{Node: log.Status().ID, Time: now.UTC(), Running: true}
	log.View(func(st *store.State) {
		meta := st.Meta()
		h.Index, h.Runs, h.Purge, h.Unpurged = meta.Index, int64(st.Live()), meta.Purge, meta.Unpurged
	})
	return h
}

// Recent reports whether h's writer was running so shortly before now that it may still be.
func (h *Heartbeat) Recent(now time.Time) bool {
	return h.Running && now.Sub(h.Time).Abs() < heartbeatTimeout
}

// ActiveTimeline returns one of the selected timelines that a running cluster is still
// writing, or nil. It watches for changes rather than trusting the writer's clock, which
// takes up to twelve seconds unless the cluster is known to have stopped.
func ActiveTimeline(ctx context.Context, source RestoreSource, now clock.Clock, selected func(*RestoreTimeline) bool) (*RestoreTimeline, error) {
	if _, isFile := source.(FileSource); isFile {
		return nil, nil
	}
	var first []RestoreTimeline
	for waited := time.Duration(0); ; waited += quietPeriod {
		list, err := source.Histories(ctx)
		if err != nil {
			return nil, err
		}
		if waited == 0 {
			first = list
		}

		var timeout time.Duration
		for i := range list {
			h := &list[i]
			silence := h.requiredSilence(now.Now())
			if silence == 0 || !selected(h) {
				continue
			}
			if !slices.ContainsFunc(first, h.unchangedSince) {
				return h, nil
			}
			timeout = max(timeout, silence)
		}
		if waited >= timeout {
			return nil, nil
		}
		if !clock.Sleep(ctx, quietPeriod) {
			return nil, ctx.Err()
		}
	}
}

// requiredSilence returns how long h must stay unchanged to show that nothing writes it.
func (h *RestoreTimeline) requiredSilence(now time.Time) time.Duration {
	switch {
	case slices.ContainsFunc(h.Heartbeats, func(b Heartbeat) bool { return !b.Final && now.Sub(b.Time) < maxHeartbeatAge }):
		return heartbeatTimeout
	case len(h.Heartbeats) == 0 && now.Sub(h.To) < maxChangeAge:
		return quietPeriod
	}
	return 0
}

func (h *RestoreTimeline) unchangedSince(old RestoreTimeline) bool {
	return h.ID == old.ID && h.Index == old.Index && slices.EqualFunc(h.Heartbeats, old.Heartbeats, func(a, b Heartbeat) bool { return a.Time.Equal(b.Time) })
}

// CheckReaches decides whether backups whose log ends at the given index and time can be
// restored to the later time t. The log alone does not show whether the cluster was idle
// since, or its backups had stopped. Errors: [store.ErrNotFound].
func CheckReaches(t time.Time, index uint64, end time.Time, heartbeats []Heartbeat) (warnings []string, err error) {
	if !t.After(end) {
		return nil, nil
	}
	if len(heartbeats) == 0 {
		return []string{fmt.Sprintf("the backups end at %s, before the requested time", end.UTC().Format(time.RFC3339Nano))}, nil
	}

	for _, h := range heartbeats {
		if h.Final && h.Index >= index {
			return nil, nil
		}
		if h.Synced.After(end) {
			end = h.Synced
		}
	}
	if t.Sub(end) <= HeartbeatInterval+heartbeatDelay {
		return nil, nil
	}
	return nil, UnreachedError(t, end)
}

// UnreachedError reports that the backups lack the changes between end and t.
func UnreachedError(t, end time.Time) error {
	return fmt.Errorf("cannot restore to %s, because changes after %s were not backed up; restore to that time instead: %w",
		t.UTC().Format(time.RFC3339), end.UTC().Format(time.RFC3339Nano), store.ErrNotFound)
}

// HandedOver reports whether h ends where its writer handed the cluster over to a node
// that does not write here. The cluster then has changes that h lacks.
func (h *RestoreTimeline) HandedOver() bool {
	return slices.ContainsFunc(h.Heartbeats, func(last Heartbeat) bool {
		return last.HandedOver && !slices.ContainsFunc(h.Heartbeats, func(b Heartbeat) bool { return !b.HandedOver && b.Index >= last.Index })
	})
}

// Nodes returns the sorted IDs of the nodes that wrote h's heartbeats.
func (h *RestoreTimeline) Nodes() (ids []string) {
	for _, b := range h.Heartbeats {
		ids = append(ids, b.Node)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
