package backup

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/disk"
)

// heartbeatSuffix follows the node's ID in the name of its heartbeat file.
const heartbeatSuffix = ".heartbeat"

func heartbeatPath(dir, node string) string {
	return filepath.Join(dir, archive.Escape(node)+heartbeatSuffix)
}

// beat writes the node's heartbeat if one is due. It follows an attempt to archive
// the log, which began at started and returned archiveErr.
func (a *logArchiver) beat(started time.Time, archiveErr error, running bool) error {
	log := a.replica.Log()
	current := archiveErr == nil && log.Status().LeaderID != "" // a node without a leader may be behind
	if current {
		a.synced = started.UTC()
	}
	c := a.claim.Load()
	if c == nil || running && time.Since(a.beatAt) < HeartbeatInterval-archiveInterval/2 {
		return nil
	}

	h := NewHeartbeat(log, a.clock.Now())
	h.Synced, h.Running, h.Final = a.synced, running, !running && current && IsOnlyMember(log)
	if a.handedOver.Load() {
		h.Running, h.Final, h.HandedOver = false, false, true
	}
	err := writeHeartbeat(c.dir, &h)
	if err == nil {
		a.beatAt = time.Now()
	}
	return err
}

// MarkHandedOver makes the last heartbeat record that the node has left its cluster.
func (s *Service) MarkHandedOver() { s.archiver.handedOver.Store(true) }

// writeHeartbeat overwrites the file in place, padded to a size that is constant for the
// node. Only a handover is synced, since any other stale heartbeat only makes a restore
// more cautious.
func writeHeartbeat(dir string, h *Heartbeat) error {
	data, err := json.Marshal(h)
	if err != nil {
		return err
	}
	// JSON escapes a byte of the ID to at most 6, and the other fields get 320 bytes.
	data = append(data, bytes.Repeat([]byte(" "), max(320+6*len(h.Node)-len(data), 0))...)
	f, err := os.OpenFile(heartbeatPath(dir, h.Node), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if _, err = f.Write(data); err == nil && h.HandedOver {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// IsOnlyMember reports whether the node is its cluster's only member.
func IsOnlyMember(log RaftLogReader) bool {
	id := log.Status().ID
	return !slices.ContainsFunc(log.Members(), func(m cluster.Member) bool { return m.ID != id })
}

// readHeartbeats returns the readable heartbeats in a cluster's directory, newest first.
func readHeartbeats(dir string) (list []Heartbeat) {
	for _, path := range disk.Glob(dir, "*"+heartbeatSuffix) {
		var h Heartbeat
		if data, err := os.ReadFile(path); err == nil && json.Unmarshal(data, &h) == nil {
			list = append(list, h)
		}
	}
	slices.SortStableFunc(list, func(a, b Heartbeat) int { return b.Time.Compare(a.Time) })
	return list
}
