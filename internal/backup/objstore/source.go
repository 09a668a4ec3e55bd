package objstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/backup/parts"
	"github.com/escapement-go/scheduler/store"
)

// A RestoreSource implements [backup.RestoreSource] for a bucket. Each leader term
// uploads its own backup, which may continue the log of an earlier term's backup. One
// backup and the earlier ones that it continues form a [backup.RestoreTimeline].
type RestoreSource struct {
	Bucket Bucket
	Keys   crypt.Keys
}

func (src RestoreSource) String() string { return src.Bucket.String() }

func (src RestoreSource) catalog(ctx context.Context) (backupCatalog, error) {
	c, err := loadCatalog(ctx, src.Bucket, nil)
	if err != nil {
		return nil, err
	}
	return c, c.checkVersion()
}

// Histories implements [backup.RestoreSource].
func (src RestoreSource) Histories(ctx context.Context) ([]backup.RestoreTimeline, error) {
	c, err := src.catalog(ctx)
	return c.histories(), err
}

func (c backupCatalog) histories() (list []backup.RestoreTimeline) {
	for _, s := range c {
		continues := func(child *leaderTermBackup) bool {
			return child.parent == s && (child.Start == s.head || child.started > s.lastWrite())
		}
		if !s.branch.Superseded || s.branch.Held || !slices.ContainsFunc(c, continues) {
			list = append(list, c.history(s))
		}
	}
	return list
}

func (c backupCatalog) history(s *leaderTermBackup) backup.RestoreTimeline {
	h := backup.RestoreTimeline{
		ID: s.id, From: s.branch.From, To: s.branch.To, Current: s.branch.Current(), Held: s.branch.Held, Cluster: s.branch.Cluster,
		Index: s.end().Index, Wall: s.end().Wall, Heartbeats: s.heartbeats(),
	}
	if h.Cluster != s.lineage {
		h.Earlier = append(h.Earlier, s.lineage)
	}
	for _, earlier := range c[:slices.Index(c, s)] {
		if name := archive.DirName(earlier.Cluster); earlier.lineage == s.lineage && name != "" && !h.Includes(name) {
			h.Earlier = append(h.Earlier, name)
		}
	}

	for _, b := range slices.Backward(s.baseSnapshots()) {
		h.Snapshots = append(h.Snapshots, backup.Snapshot{Name: b.key(), Time: utc(b.created), Index: b.Index, Bytes: b.size})
	}
	return h
}

func (c backupCatalog) describe() string {
	var ranges []string
	for _, h := range c.histories() {
		if !h.To.IsZero() {
			ranges = append(ranges, fmt.Sprintf("%s (%s to %s)", h.ID, h.From.Format(time.RFC3339Nano), h.To.Format(time.RFC3339Nano)))
		}
	}
	return strings.Join(ranges, ", ")
}

// Open implements [backup.RestoreSource].
func (src RestoreSource) Open(ctx context.Context, history string, t time.Time) (*backup.RestorePlan, error) {
	c, err := src.catalog(ctx)
	if err != nil {
		return nil, err
	}
	survey := c.survey()
	branch, err := survey.Choose(history)
	if err != nil {
		return nil, err
	}
	chosen := c.find(branch.ID)
	until := int64(math.MaxInt64)
	if !t.IsZero() {
		until = int64(t.Sub(utc(0))) // saturates, unlike UnixNano
	}

	lineage := c.ofLineage(chosen.lineage)
	plan := &backup.RestorePlan{Issued: lineage.issuedIDs()}
	candidates := backupCatalog{chosen}
	if history == "" { // t may precede a restore or a gap
		candidates = lineage[:slices.Index(lineage, chosen)+1]
		if err := lineage.checkManifests(until); err != nil {
			return nil, err
		}
		plan.Warnings = survey.Omissions(src, branch, until)
	}

	for _, s := range slices.Backward(candidates) {
		bases, last := s.baseSnapshots(), s.end().Index
		if !t.IsZero() {
			bases = s.basesFor(until)
		}
		if len(bases) == 0 {
			continue
		}
		if !t.IsZero() {
			cut, err := src.cutAt(ctx, s, bases[0].logPosition, until)
			warnings := cut.Warnings()
			if err == nil && !cut.Passed {
				warnings, err = lineage.checkReaches(s, &cut, until)
			}
			if err != nil {
				return nil, err
			}
			last, plan.Warnings = cut.Index, append(plan.Warnings, warnings...)
		}

		plan.Entries = func(after store.Meta) iter.Seq2[store.Entry, error] {
			return src.entries(ctx, s, logPosition{after.Index, after.Wall}, last)
		}
		return plan, src.openSnapshots(ctx, plan, bases)
	}
	return nil, fmt.Errorf("no backup covers %s; the available backup histories are %s: %w", t.UTC().Format(time.RFC3339), c.describe(), store.ErrNotFound)
}

// openSnapshots sets plan.Snapshot to the first of bases, and plan.Fallbacks.
func (src RestoreSource) openSnapshots(ctx context.Context, plan *backup.RestorePlan, bases []snapshotObject) error {
	type openFunc func(context.Context, backup.PartStore, *parts.Index) (io.ReadCloser, error)
	opens := func(s snapshotObject, openParts openFunc) func() (io.ReadCloser, error) {
		return func() (io.ReadCloser, error) {
			if !s.incremental {
				return s.openWhole(ctx, src)
			}
			index, err := s.readIndex(ctx, src.Bucket)
			if err != nil {
				return nil, err
			}
			stored, err := listParts(ctx, src.Bucket, index.Dir)
			if err != nil {
				return nil, err
			}
			return openParts(ctx, stored, index)
		}
	}

	opener := &backup.Opener{Keys: src.Keys}
	for _, older := range bases[1:] {
		plan.Fallbacks = append(plan.Fallbacks, opens(older, opener.Open))
	}
	if bases[0].incremental {
		plan.Fallbacks = append(plan.Fallbacks, opens(bases[0], opener.OpenReadable))
	}
	return plan.OpenSnapshot(opens(bases[0], opener.Open))
}

// checkManifests fails if a stream that started before until (Unix ns) and was not replaced
// lacks a snapshot only because its manifest is unreadable.
func (c backupCatalog) checkManifests(until int64) error {
	for _, s := range c {
		if !s.branch.Restorable && !s.branch.Superseded && s.started <= until && s.manifestErr != nil {
			return s.manifestErr
		}
	}
	return nil
}

// issuedIDs returns upper bounds on the fencing tokens and session IDs issued so far.
// Each backup records only the last IDs issued before it started. issuedIDs assumes
// that both counters then grew by at most 2²⁰ per second until the backup's last write.
func (c backupCatalog) issuedIDs() (ids backup.IDHighWaterMarks) {
	for _, s := range c {
		issued := uint64(time.Duration(s.lastWrite()-s.started)/time.Second+1) << 20
		ids.Fence, ids.Session = max(ids.Fence, s.Fence+issued), max(ids.Session, s.Session+issued)
	}
	return ids
}

// entries downloads and yields the Raft log entries of s that follow the given
// position, up to index last.
func (src RestoreSource) entries(ctx context.Context, s *leaderTermBackup, at logPosition, last uint64) iter.Seq2[store.Entry, error] {
	return func(yield func(store.Entry, error) bool) {
		chunks, failure := src.chunksAfter(ctx, s, at.Index)
		chunks = slices.DeleteFunc(chunks, func(c logChunk) bool { return c.first > last })
		read := func(ctx context.Context, c logChunk) ([]store.Entry, error) { return c.read(ctx, src) }
		for entries, err := range backup.Prefetch(ctx, chunks, maxDownloads, read) {
			if err != nil {
				failure = err
				break
			}
			for _, e := range entries {
				if e.Index <= at.Index || e.Index > last {
					continue
				}
				if at.advance(e); !yield(e, nil) {
					return
				}
			}
		}

		switch {
		case at.Index >= last:
		case failure == nil:
			yield(store.Entry{}, dataLossError(at.Wall, missingEntriesError(s, at.Index)))
		case errors.Is(failure, store.ErrCorrupt) && !errors.Is(failure, ErrArchived):
			yield(store.Entry{}, dataLossError(at.Wall, failure))
		default:
			yield(store.Entry{}, failure)
		}
	}
}

func dataLossError(wall int64, cause error) error {
	return fmt.Errorf("changes after %s may be lost; restore to that time instead: %w", utc(wall).Format(time.RFC3339Nano), cause)
}

func missingEntriesError(s *leaderTermBackup, after uint64) error {
	return &store.CorruptError{Reason: fmt.Sprintf("backup history %s is missing log entries after index %d", s.id, after)}
}

// chunksAfter returns the chunks that continue the log of s from an index, oldest
// first. At a gap, it returns the preceding chunks and [store.ErrCorrupt].
func (src RestoreSource) chunksAfter(ctx context.Context, s *leaderTermBackup, index uint64) (chunks []logChunk, err error) {
	for a, last := range s.ancestry() {
		if last <= index {
			break
		}
		for c, err := range a.chunks(ctx, src.Bucket, last, maxPageSize) {
			if err != nil {
				return nil, err
			}
			if c.last.Index <= index {
				break
			}
			chunks = append(chunks, c)
		}
	}
	slices.Reverse(chunks)

	n := 0
	for ; n < len(chunks) && chunks[n].first <= index+1; n++ {
		index = chunks[n].last.Index
	}
	if index < s.head.Index {
		err = missingEntriesError(s, index)
	}
	return chunks[:n], err
}

// Verify implements [backup.RestoreSource].
func (src RestoreSource) Verify(ctx context.Context, progress backup.ProgressFunc) (corrupt []error, err error) {
	c, err := src.catalog(ctx)
	if err != nil {
		return nil, err
	}

	checks, err := src.partChecks(ctx, c)
	if err != nil {
		return nil, err
	}
	for _, h := range c.histories() {
		if len(h.Snapshots) > 0 {
			checks = append(checks, func() error { _, err := src.chunksAfter(ctx, c.find(h.ID), h.Snapshots[0].Index); return err })
		}
	}
	for _, s := range c {
		checks = append(checks, func() error { return s.manifestErr })
		for _, snap := range s.snapshots {
			checks = append(checks, func() error { return src.verifySnapshot(ctx, snap) })
		}
		for chunk, err := range s.chunks(ctx, src.Bucket, math.MaxUint64, maxPageSize) {
			if err != nil {
				return nil, err
			}
			checks = append(checks, func() error { _, err := chunk.read(ctx, src); return err })
		}
	}
	return backup.RunChecks(ctx, checks, maxDownloads, progress)
}

func (src RestoreSource) verifySnapshot(ctx context.Context, s snapshotObject) error {
	if s.incremental {
		_, err := s.readIndex(ctx, src.Bucket)
		return err
	}
	r, err := s.openWhole(ctx, src)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, r)
	return errors.Join(err, r.Close())
}

func utc(ns int64) time.Time { return time.Unix(0, ns).UTC() }
