package reconcile

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/store"
)

// The nodes of a cluster may have different authoritative files, or older copies of the
// same ones, so versions are compared per schedule. Each schedule has a replicated record.
const (
	entrySpacePrefix = "escapement.schedule-entries/" // followed by the owner
	maxEntryVersions = 50                             // an older one counts as new
	removedDigest    = "removed"
)

// An entryHistory orders the versions of one schedule's entry in the nodes' files.
//
// A version that no node has loaded before is the newest. An earlier version becomes the
// newest again only if a node goes back to it from the newest, which is a rollback.
// The removal of the entry is a version too.
type entryHistory struct {
	Versions []entryVersion       `json:"versions"`         // oldest first
	Nodes    map[string]fileEntry `json:"nodes"`            // what each member loaded last
	Paused   bool                 `json:"paused,omitempty"` // the field's first value, or its last applied edit

	version uint64 // of the record
	changed int64  // when the record was written, ns wall
}

type entryVersion struct {
	Digest string `json:"digest"`
	Node   string `json:"node"` // that introduced it
}

// A fileEntry is a schedule as one node's files declare it.
type fileEntry struct {
	Digest string `json:"digest"`
	Paused bool   `json:"paused,omitempty"`
}

// load records that the files of node self declare e. It reports whether that is an
// edit of the paused field. A node's first entry is never one: it may predate an
// operator's pause or resume.
func (h *entryHistory) load(self string, e fileEntry, files node.FileStatus) (pauseEdited bool) {
	if len(h.Versions) == 0 {
		h.Paused = e.Paused
	}
	previous, held := h.Nodes[self]
	h.Nodes[self] = e

	newest := h.newest().Digest
	known := slices.ContainsFunc(h.Versions, func(v entryVersion) bool { return v.Digest == e.Digest })
	restored := !held && newest == removedDigest && files.Newest // such as moved here from another node
	rolledBack := previous.Digest == newest && !files.Superseded
	if !known || rolledBack || restored {
		h.promote(self, e.Digest)
	}

	if !held || h.newest().Digest != e.Digest || e.Paused == previous.Paused || e.Paused == h.Paused {
		return false
	}
	h.Paused = e.Paused
	return true
}

// remove records that the files of node self no longer declare the schedule. That becomes
// the newest version unless another node declares it in files of its own.
func (h *entryHistory) remove(self string, files node.FileStatus) {
	h.Nodes[self] = fileEntry{Digest: removedDigest, Paused: h.Nodes[self].Paused}
	for id := range h.Nodes {
		if h.declaredOn(id) && !slices.Contains(files.Behind, id) {
			return
		}
	}
	h.promote(self, removedDigest)
}

func (h *entryHistory) promote(self, digest string) {
	if h.newest().Digest == digest {
		return
	}
	h.Versions = slices.DeleteFunc(h.Versions, func(v entryVersion) bool { return v.Digest == digest })
	h.Versions = append(h.Versions[max(len(h.Versions)+1-maxEntryVersions, 0):], entryVersion{digest, self})
}

func (h *entryHistory) newest() entryVersion {
	if len(h.Versions) == 0 {
		return entryVersion{}
	}
	return h.Versions[len(h.Versions)-1]
}

func (h *entryHistory) removed() bool { return h.newest().Digest == removedDigest }

func (h *entryHistory) declaredOn(member string) bool {
	e, ok := h.Nodes[member]
	return ok && e.Digest != removedDigest
}

// entryDigest identifies the entry e, which was built as d. It leaves out the defaults of
// tasks, or an edit of the commands file would make an old entry look new.
func (c *Config) entryDigest(e *schedfile.Schedule, d *ScheduleDefinition, ics icsFileImportFunc) uint64 {
	if bare, err := (&Config{MaxPayload: c.MaxPayload}).buildEntry(e, ics); err == nil {
		d = bare // otherwise it is valid only with those defaults
	}
	return xxhash.Sum64String(fmt.Sprint(store.Sum(&d.Schedule, d.Canary), e.Paused, slices.Sorted(maps.Keys(e.Options))))
}

func (d *ScheduleDefinition) fileEntry() fileEntry {
	return fileEntry{Digest: fmt.Sprintf("%x/%d", d.entrySum, d.Schedule.Gen), Paused: d.Schedule.Paused}
}

// members returns the keys of this node and of all members in [entryHistory].Nodes.
func (r *Reconciler) members() (self string, all []string) {
	if r.node.Replica.SingleNode() {
		return "", []string{""} // its ID may change with each start
	}
	self = r.node.Replica.ID()
	return self, append(r.node.Replica.OtherNodes(), self)
}

// recordEntries records what the files declare and what was removed from them, and
// applies edits of the paused field.
func (r *Reconciler) recordEntries(ctx context.Context, set *DeclaredSchedules, files node.FileStatus) error {
	self, _ := r.members()
	for _, d := range set.Definitions {
		err := r.updateEntry(ctx, set.Owner, d.Schedule.ID, func(h *entryHistory) error {
			if r.node.Replica.SingleNode() {
				h.Versions = h.Versions[max(len(h.Versions)-1, 0):] // its files are never outdated
			}
			if h.load(self, d.fileEntry(), files) {
				return r.applyPaused(ctx, d) // before the record is written, so that a failure is retried
			}
			return nil
		})
		if err != nil {
			return err
		}
	}

	declared := set.ids()
	for _, record := range slices.Collect(node.Walk(r.node, (*store.State).Records)) {
		if record.Space != entrySpacePrefix+set.Owner || declared[record.Key] {
			continue
		}
		err := r.updateEntry(ctx, set.Owner, record.Key, func(h *entryHistory) error {
			var forgotten bool
			r.node.Replica.View(func(st *store.State) { forgotten = findWithDeleted(st, record.Key) == nil })
			if h.declaredOn(self) {
				h.remove(self, files)
			} else if forgotten && !slices.ContainsFunc(slices.Collect(maps.Keys(h.Nodes)), h.declaredOn) {
				h.Versions = nil
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return r.node.Replica.AwaitOwnWrites(ctx)
}

// updateEntry changes a schedule's record by compare-and-swap, so it may call change
// repeatedly. It deletes a record that is left without versions.
func (r *Reconciler) updateEntry(ctx context.Context, owner, id string, change func(*entryHistory) error) error {
	err := r.node.Replica.UpdateRecord(ctx, entrySpacePrefix+owner, id, func(old []byte) ([]byte, error) {
		h := decodeEntryHistory(old)
		_, members := r.members()
		maps.DeleteFunc(h.Nodes, func(id string, _ fileEntry) bool { return !slices.Contains(members, id) })
		if err := change(h); err != nil || len(h.Versions) == 0 {
			return nil, err
		}
		return json.Marshal(h)
	})
	if err != nil {
		return fmt.Errorf("schedule %q: %w", id, err)
	}
	return nil
}

// entry returns a schedule's history, which the caller must not modify. It decodes each
// version of the record once, since every call of Health needs it.
func (r *Reconciler) entry(owner, id string) *entryHistory {
	record := r.node.Replica.Record(entrySpacePrefix+owner, id)
	if cached, ok := r.entries.Load(id); ok && cached.(*entryHistory).version == record.Version {
		return cached.(*entryHistory)
	}

	h := decodeEntryHistory(record.Data)
	h.version, h.changed = record.Version, record.Changed
	if record.Version == 0 {
		r.entries.Delete(id)
	} else {
		r.entries.Store(id, h)
	}
	return h
}

func decodeEntryHistory(data []byte) *entryHistory {
	h := &entryHistory{Nodes: make(map[string]fileEntry)}
	_ = json.Unmarshal(data, h) // it is empty, or updateEntry wrote it
	return h
}
