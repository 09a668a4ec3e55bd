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
	"github.com/escapement-go/scheduler/internal/backup/archive"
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

	branch backup.Branch // set by loadCatalog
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
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, ErrArchived) {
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

// describeBranch completes s.branch, once s is loaded and linked to its parent.
func (s *leaderTermBackup) describeBranch() {
	b, bases := &s.branch, s.baseSnapshots()
	b.ID, b.Lineage, b.Cluster, b.Key = s.id, s.lineage, archive.DirName(s.Cluster), s.Key
	b.Head, b.Index, b.Began, b.LastWrite = backup.Position(s.head), s.end().Index, s.started, s.lastWrite()
	if n := len(s.snapshots); n > 1 {
		b.PreviousSnapshot = s.snapshots[n-2].created
	}
	if len(bases) > 0 {
		b.Restorable, b.Continuable, b.From, b.To = true, true, utc(bases[len(bases)-1].Wall), utc(s.end().Wall)
	}
}

// A backupCatalog lists a bucket's backups, grouped by leader term, oldest first.
type backupCatalog []*leaderTermBackup

// loadCatalog lists the streams and their holds, and reads the streams that are not in known.
func loadCatalog(ctx context.Context, b Bucket, known backupCatalog) (c backupCatalog, err error) {
	streams, err := listStreams(ctx, b)
	if err != nil {
		return nil, err
	}

	load := func(ctx context.Context, s *leaderTermBackup) (*leaderTermBackup, error) {
		if cached := known.find(s.id); cached != nil {
			reused := *cached
			reused.branch = s.branch
			return &reused, nil
		}
		return s, s.load(ctx, b)
	}
	for s, err := range backup.Prefetch(ctx, streams, maxDownloads, load) {
		if err != nil {
			return nil, err
		}
		if errors.Is(s.manifestErr, store.ErrCorrupt) && len(s.snapshots) == 0 && s.head.Index == 0 {
			continue // some stores list directories whose objects were all deleted
		}
		s.parent = c.find(s.Parent) // an earlier stream, so there are no cycles
		s.describeBranch()
		c = append(c, s)
	}
	c.survey()
	return c, nil
}

// survey marks the superseded streams, and returns their branches.
func (c backupCatalog) survey() backup.Survey {
	branches := make([]*backup.Branch, len(c))
	for i, s := range c {
		branches[i] = &s.branch
	}
	return backup.NewSurvey(branches)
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
		s.branch.Held = keys[holdKey(s.id)]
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

func (c backupCatalog) checkVersion() error {
	for _, s := range c {
		if errors.Is(s.manifestErr, store.ErrNewer) {
			return s.manifestErr
		}
	}
	return nil
}
