package objstore

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/store"
)

// A leaderTermBackupWriter uploads the backups of one leader term. The uploader's goroutine
// writes the log, and a maintenance goroutine writes snapshots and prunes, so that
// a large snapshot does not delay the log.
type leaderTermBackupWriter struct {
	*Uploader
	id, lineage string
	term        uint64

	// Owned by the uploader's goroutine.
	encoder *chunkEncoder
	head    logPosition // end of the uploaded log
	pending *encodedChunk

	// Owned by the maintenance goroutine.
	manifest       leaderTermBackupManifest
	base           snapshotObject // the newest; zero if none
	replaceBase    bool           // base has another key or none, or it or its log has lost objects
	snapshotFailed bool           // the next attempt reuses the parts that the last one uploaded
	swept          uint64         // hash of the snapshots and parts at the last sweep
	incomplete     map[string]int // by key, the parts that each snapshot lacked then
	catalog        backupCatalog  // as of the last check

	firstAttempt      chan struct{} // closed once a snapshot exists or an attempt has failed
	logBytes          atomic.Int64  // uploaded since base
	objectsDeleted    atomic.Bool   // objects that the stream needs were deleted
	headIndex         atomic.Uint64 // of head
	heartbeats        atomic.Int64  // uploaded so far
	uploadingSnapshot atomic.Bool
	stopMaintenance   func()
}

// An encodedChunk is a range of Raft log entries, ready for upload. A retry must send
// the same range: the failed request may have been stored, and chunks must not overlap.
type encodedChunk struct {
	logChunk
	data []byte
}

var errStreamLost = errors.New("previously uploaded backup files are missing from the bucket")

// startStream begins this leader term's backup by uploading its manifest. It
// returns nil unless the node is the leader of an initialized cluster.
func (u *Uploader) startStream(ctx context.Context) (*leaderTermBackupWriter, error) {
	term := u.node.Raft.Term()
	if !u.leadsIn(term) {
		return nil, nil
	}
	if err := u.custodian.Refusal(); err != nil {
		return nil, err
	}
	c, err := loadCatalog(ctx, u.Bucket, nil)
	if err != nil || !u.leadsIn(term) {
		return nil, err
	}

	// Without locks, only its heartbeat shows that a copy of this node is running.
	for _, s := range c {
		h := s.heartbeat
		isOwn := s.id == u.lastStream || h != nil && h.Directory != "" && h.Directory == u.directory
		s.branch.Busy = h != nil && h.Node == u.node.Raft.Status().ID && h.Recent(u.node.Clock.Now()) && !isOwn
		if s.branch.Busy {
			s.branch.Beat = h.Time
		}
	}
	survey := c.survey()
	admission, err := u.custodian.Admit(ctx, u.node.Raft, survey)
	if err != nil {
		return nil, err
	}

	s := u.newStream(c, admission)
	w := &leaderTermBackupWriter{Uploader: u, id: s.id, lineage: s.lineage, term: term, encoder: newChunkEncoder(), head: s.Start, catalog: c, firstAttempt: make(chan struct{})}
	if err := w.putManifest(ctx, s.leaderTermBackupManifest); err != nil {
		return nil, err
	}
	if bases := s.baseSnapshots(); len(bases) > 0 {
		w.setBase(bases[0])
		w.replaceBase = c.find(bases[0].stream).Key != s.Key
	}
	u.updateStatus(func(s *uploadStatus) { s.streaming = true })
	u.lastStream, admission.Own.ID, admission.Own.Began = s.id, s.id, s.started
	u.custodian.Begin(ctx, survey, admission)
	w.startMaintenance(ctx)
	return w, nil
}

func (w *leaderTermBackupWriter) putManifest(ctx context.Context, m leaderTermBackupManifest) error {
	data, err := json.Marshal(m)
	if err == nil {
		err = putBytes(ctx, w.Bucket, w.id+manifestName, data)
	}
	if err == nil {
		w.manifest = m
	}
	return err
}

// newStream prepares this leader term's backup. Unless it continues an earlier one without a
// gap, it starts with a snapshot.
func (u *Uploader) newStream(c backupCatalog, a *backup.Admission) *leaderTermBackup {
	var meta store.Meta
	u.node.Raft.View(func(st *store.State) { meta = st.Meta() })
	s := &leaderTermBackup{
		lineage: a.Own.Lineage, started: a.Own.Began,
		leaderTermBackupManifest: leaderTermBackupManifest{Version: plainVersion, Cluster: meta.Cluster, Start: logPosition{meta.Index, meta.Wall}, Fence: meta.Fence, Session: meta.Session},
	}
	if s.Key = u.Keys.ID(); s.Key != "" {
		s.Version = encryptedVersion
	}
	if a.Parent != nil && !a.Gap {
		s.parent = c.find(a.Parent.ID)
		s.Parent, s.Start = s.parent.id, s.parent.head
	}

	// The previous leader may still be uploading its last entries, which must not
	// look like the writes of a second instance.
	entries, _ := u.node.Raft.Entries(s.Start.Index, chunkBytes) // uploadLog reports errors
	for _, e := range entries {
		s.started = max(s.started, e.Wall()+1)
	}
	s.id = fmt.Sprintf("%s-%d-%08x", s.lineage, s.started, rand.Uint32())
	return s
}

// uploadLog uploads the applied Raft log entries, up to the end of w's leader term.
func (w *leaderTermBackupWriter) uploadLog(ctx context.Context) error {
	if w.objectsDeleted.Load() {
		return errStreamLost
	}

	started := w.node.Clock.Now()
	for applied := w.node.Raft.Applied(); w.head.Index < applied; {
		if w.pending == nil {
			if err := w.encodeNext(); w.pending == nil {
				return err
			}
		}
		size := int64(len(w.pending.data))
		if err := put(ctx, w.Bucket, w.pending.key(), bytes.NewReader(w.pending.data), size); err != nil {
			return err
		}
		w.head, w.pending = w.pending.last, nil
		w.headIndex.Store(w.head.Index)
		w.logBytes.Add(size)
	}
	w.updateStatus(func(s *uploadStatus) { s.synced = started.UTC() })
	return nil
}

// encodeNext encodes the next log entries to upload, if any, into w.pending.
func (w *leaderTermBackupWriter) encodeNext() error {
	entries, err := w.node.Raft.Entries(w.head.Index, chunkBytes)
	entries = slices.DeleteFunc(entries, func(e store.Entry) bool { return e.Term > w.term })
	if len(entries) == 0 {
		return err
	}

	c := logChunk{stream: w.id, first: entries[0].Index, last: w.head}
	for _, e := range entries {
		c.last.advance(e)
	}
	data, err := w.encoder.encode(entries)
	if err == nil {
		data, err = w.Keys.Seal(data)
	}
	if err == nil {
		w.pending = &encodedChunk{c, data}
	}
	return err
}
