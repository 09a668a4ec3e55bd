package objstore

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"time"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/clock"
)

// maxHeartbeats ends a stream after four hours. In a bucket that keeps versions, each heartbeat
// adds one to the same key. Writes slow as they grow, and some services allow only 10,000.
const maxHeartbeats = 2880

// beatWhileLeading writes heartbeats until ctx is done.
func (w *leaderTermBackupWriter) beatWhileLeading(ctx context.Context) {
	for wait := time.Duration(0); clock.Sleep(ctx, wait) && w.leadsIn(w.term); {
		err := w.putHeartbeat(ctx, w.newHeartbeat())
		w.recordResult(ctx, beating, err)
		if wait = time.Second; err == nil {
			wait = backup.HeartbeatInterval
			w.heartbeats.Add(1)
		}
	}
}

// putLastHeartbeat records that the stream has ended. complete means that the node is
// shutting down and has uploaded everything.
func (w *leaderTermBackupWriter) putLastHeartbeat(ctx context.Context, complete bool) {
	h := w.newHeartbeat()
	h.Running, h.Final = false, complete && w.leadsIn(w.term) && backup.IsOnlyMember(w.node.Raft)
	_ = w.putHeartbeat(ctx, h) // on failure, readers assume a crash
}

func (w *leaderTermBackupWriter) newHeartbeat() backup.Heartbeat {
	h := backup.NewHeartbeat(w.node.Raft, w.node.Clock.Now())
	h.Directory = w.directory
	w.updateStatus(func(s *uploadStatus) { h.Synced = s.synced })
	return h
}

func (w *leaderTermBackupWriter) putHeartbeat(ctx context.Context, h backup.Heartbeat) error {
	data, err := json.Marshal(h)
	if err != nil || w.objectsDeleted.Load() {
		return err
	}
	return put(ctx, w.Bucket, w.id+heartbeatName, bytes.NewReader(data), int64(len(data)))
}

// loadHeartbeat reads the stream's heartbeat, ignoring a missing or corrupt one.
func (s *leaderTermBackup) loadHeartbeat(ctx context.Context, b Bucket) error {
	data, err := download(ctx, b, s.id+heartbeatName)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, ErrArchived) {
		return nil
	}
	if h := new(backup.Heartbeat); err == nil && json.Unmarshal(data, h) == nil {
		s.heartbeat = h
	}
	return err
}

// heartbeats returns the stream's heartbeat, if any, followed by those of its ancestors
// that did not end. A copied data directory continues the stream of a running leader.
func (s *leaderTermBackup) heartbeats() (list []backup.Heartbeat) {
	for a := range s.ancestry() {
		if h := a.heartbeat; h != nil && (a == s || h.Running) {
			list = append(list, *h)
		}
	}
	return list
}

// lastActive returns a time, in Unix ns, at which the stream's writer was still the
// leader, or 0. A margin keeps a deposed leader's last heartbeat, which may have been in
// flight or stamped by a fast clock, from looking like a second instance.
func (s *leaderTermBackup) lastActive() int64 {
	if s.heartbeat == nil || !s.heartbeat.Running {
		return 0
	}
	return s.heartbeat.Time.Add(-time.Minute).UnixNano()
}
