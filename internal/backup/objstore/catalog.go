package objstore

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"math"
	"regexp"
	"slices"
	"strconv"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/store"
)

// A leaderTermBackup describes a backup stream: the snapshots and log chunks
// uploaded in one leader term.
type leaderTermBackup struct {
	id      string
	lineage string // shared by a cluster and all clusters restored from it
	started int64  // Unix ns

	leaderTermBackupManifest
	manifestErr error // the stream's own snapshots are usable even without a manifest

	parent    *leaderTermBackup // nil if there is none or it was pruned
	snapshots []snapshotObject  // oldest first
	head      logPosition       // end of the newest chunk, or Start

	heartbeat *backup.Heartbeat // nil if there is none

	restorable bool // it or an ancestor has a snapshot
	superseded bool // a later stream of its lineage has replaced it
	held       bool // a marker object protects its latest state from pruning
}

var streamDirPattern = regexp.MustCompile(`^(([0-9a-f]{8})-(\d{1,19})-[0-9a-f]{8})/$`)

func (s *leaderTermBackup) load(ctx context.Context, b Bucket) error {
	if err := s.loadManifest(ctx, b); err != nil {
		return err
	}

	if err := s.loadHeartbeat(ctx, b); err != nil { // before the log, which then has all that it promises
		return err
	}

	for o, err := range listObjects(ctx, b, s.id+snapshotsDir, "", maxPageSize) {
		if err != nil {
			return err
		}
		if snap, ok := parseSnapshot(s.id, o); ok {
			s.snapshots = append(s.snapshots, snap)
		}
	}
	slices.SortFunc(s.snapshots, snapshotObject.compare)

	s.head = s.Start
	for newest, err := range s.chunks(ctx, b, math.MaxUint64, 1) {
		s.head = newest.last
		return err
	}
	return nil
}

func (s *leaderTermBackup) loadManifest(ctx context.Context, b Bucket) error {
	key := s.id + manifestName
	data, err := download(ctx, b, key)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	var m leaderTermBackupManifest
	switch err := cmp.Or(err, json.Unmarshal(data, &m)); {
	case m.Version > formatVersion:
		s.manifestErr = fmt.Errorf("%w: %s has version %d, this build reads up to %d", store.ErrNewer, key, m.Version, formatVersion)
	case err != nil || m.Version < 1:
		s.manifestErr = corruptObject(key, cmp.Or(err, errors.New("manifest version is missing")))
	default:
		s.leaderTermBackupManifest = m
	}
	return nil
}

// chunks yields the uploaded log chunks that end at or before index last, newest first.
func (s *leaderTermBackup) chunks(ctx context.Context, b Bucket, last uint64, pageSize int) iter.Seq2[logChunk, error] {
	return func(yield func(logChunk, error) bool) {
		for o, err := range listObjects(ctx, b, s.id+chunksDir, chunkKeyPrefix(s.id, last), pageSize) {
			c, ok := parseChunk(s.id, o)
			if (err != nil || ok && c.last.Index <= last) && !yield(c, err) {
				return
			}
		}
	}
}

// ancestry yields s, then the backup stream that s continues, and so on. With each
// stream it yields the log index at which its successor took over, or
// math.MaxUint64 for s itself.
func (s *leaderTermBackup) ancestry() iter.Seq2[*leaderTermBackup, uint64] {
	return func(yield func(*leaderTermBackup, uint64) bool) {
		for a, last := s, uint64(math.MaxUint64); a != nil && yield(a, last); {
			a, last = a.parent, a.Start.Index
		}
	}
}

// baseSnapshots returns the snapshots from which a restore of s can start, newest first.
func (s *leaderTermBackup) baseSnapshots() (list []snapshotObject) {
	for a, last := range s.ancestry() {
		for _, snap := range slices.Backward(a.snapshots) {
			if snap.Index <= last {
				list = append(list, snap)
			}
		}
	}
	return list
}

// end returns the last position that s can restore. A snapshot can be ahead of the log.
func (s *leaderTermBackup) end() logPosition {
	if n := len(s.snapshots); n > 0 && s.snapshots[n-1].Index > s.head.Index {
		return s.snapshots[n-1].logPosition
	}
	return s.head
}

// lastWrite returns the time at which s was last written, in Unix ns.
func (s *leaderTermBackup) lastWrite() int64 {
	last := max(s.started, s.head.Wall, s.lastActive())
	if n := len(s.snapshots); n > 0 {
		return max(last, s.snapshots[n-1].created)
	}
	return last
}

// takeoverTime returns a cutoff in Unix ns. Any other backup of the same scheduler
// that was last written before the cutoff counts as abandoned and replaced by s.
func (s *leaderTermBackup) takeoverTime() int64 {
	// Even an idle instance takes snapshots. So another instance must have stopped
	// if it wrote nothing in the time that s needed for its last two snapshots.
	if n := len(s.snapshots); n > 1 {
		return min(max(s.started, s.snapshots[n-2].created), s.lastWrite()) // the clock may have been set back
	}
	return s.started
}

// A backupCatalog lists a bucket's backups, grouped by leader term, oldest first.
type backupCatalog []*leaderTermBackup

func loadCatalog(ctx context.Context, b Bucket) (c backupCatalog, err error) {
	streams, err := listStreams(ctx, b)
	if err != nil {
		return nil, err
	}

	load := func(ctx context.Context, s *leaderTermBackup) (*leaderTermBackup, error) { return s, s.load(ctx, b) }
	takeovers := make(map[string]int64) // the latest of each lineage
	for s, err := range backup.Prefetch(ctx, streams, maxDownloads, load) {
		if err != nil {
			return nil, err
		}
		if errors.Is(s.manifestErr, store.ErrCorrupt) && len(s.snapshots) == 0 && s.head.Index == 0 {
			continue // some stores list directories whose objects were all deleted
		}
		s.parent = c.find(s.Parent) // an earlier stream, so there are no cycles
		if s.restorable = len(s.baseSnapshots()) > 0; s.restorable {
			takeovers[s.lineage] = max(takeovers[s.lineage], s.takeoverTime())
		}
		c = append(c, s)
	}

	for _, s := range c {
		s.superseded = takeovers[s.lineage] > s.lastWrite()
	}
	return c, nil
}

func listStreams(ctx context.Context, b Bucket) (streams []*leaderTermBackup, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	keys := make(map[string]bool)
	for o, err := range b.List(ctx, "", "", maxPageSize) {
		if err != nil {
			return nil, err
		}
		keys[o.Key] = true
		if m := streamDirPattern.FindStringSubmatch(o.Key); m != nil {
			started, _ := strconv.ParseInt(m[3], 10, 64) // saturates on overflow
			streams = append(streams, &leaderTermBackup{id: m[1], lineage: m[2], started: started})
		}
	}

	for _, s := range streams {
		s.held = keys[s.holdKey()]
	}
	slices.SortStableFunc(streams, func(a, b *leaderTermBackup) int { return cmp.Compare(a.started, b.started) })
	return streams, nil
}

func (c backupCatalog) find(id string) *leaderTermBackup {
	for _, s := range slices.Backward(c) {
		if s.id == id {
			return s
		}
	}
	return nil
}

func (c backupCatalog) ofLineage(lineage string) backupCatalog {
	return slices.DeleteFunc(slices.Clone(c), func(s *leaderTermBackup) bool { return s.lineage != lineage })
}

// current returns the restorable backups that no newer backup has replaced.
func (c backupCatalog) current() backupCatalog {
	return slices.DeleteFunc(slices.Clone(c), func(s *leaderTermBackup) bool { return s.superseded || !s.restorable })
}

func (c backupCatalog) checkVersion() error {
	for _, s := range c {
		if errors.Is(s.manifestErr, store.ErrNewer) {
			return s.manifestErr
		}
	}
	return nil
}
