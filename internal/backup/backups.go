package backup

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
)

// Backups say where a node writes backups by itself, how often, and how many it keeps. None are written if Dir is "".
type Policy struct {
	Dir   string
	Every time.Duration
	Keep  int
}

// A Backup is the newest file of a node, and what became of the last attempt to write one.
type Status struct {
	Time  time.Time // when it was begun; zero if there is none
	File  string
	Error string    // why the last attempt has failed; "" if it has not
	Since time.Time // from when on every moment can be opened and restored; zero while that takes another copy
}

// keep writes a backup whenever one is due, until ctx ends. A slow one puts off the next. The archive comes first: it has to reach back
// to each copy.
func (s *Service) keep(ctx context.Context) {
	select {
	case <-s.archiver.begun:
	case <-ctx.Done():
		return
	}
	last := s.newest()
	s.last.Store(last)

	wait := s.untilNext(last)
	select {
	case <-s.archiver.gap: // no copy can be brought up to now
		wait = 0
	default:
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	for began := time.Now(); ; {
		select {
		case <-s.archiver.gap:
			timer.Reset(max(time.Minute-time.Since(began), 0)) // an archive that never keeps up is no reason to write nothing but copies
			continue
		case <-timer.C:
		case <-ctx.Done():
			return
		}

		began = time.Now()
		next, err := s.write(ctx)
		if ctx.Err() != nil || errors.Is(err, cluster.ErrClosed) {
			return
		}
		took := time.Since(began)
		wait = max(s.policy.Every-took, took)
		if err != nil {
			wait = min(s.policy.Every, max(s.policy.Every/10, time.Minute))
			s.log.Warn("backup fails", keyError, err, keyNext, wait)
		} else {
			s.log.Info("backup is written", keyFile, next.File, keyTook, took)
		}
		last = next.after(last, err)
		s.last.Store(last)
		written := time.Now()
		s.archiver.prove(s.throttle.Context(ctx))
		timer.Reset(max(wait-time.Since(written), 0))
	}
}

// newest returns the newest backup of this node, which an earlier process may have written. It is zero if there is none.
func (s *Service) newest() *Status {
	b := new(Status)
	own, err := s.own()
	if err != nil || len(own) == 0 {
		return b
	}
	b.File = own[len(own)-1].Path
	if f, err := os.Stat(b.File); err == nil {
		b.Time = f.ModTime().UTC() // the time in the name stays ahead if the clock ever was
	}
	return b
}

// untilNext returns how long it is until the first backup of this process.
func (s *Service) untilNext(last *Status) time.Duration {
	age := s.clock.Now().Sub(last.Time)
	if age < 0 { // the clock was wrong once, and nobody knows how old the backup is
		return 0
	}
	return max(s.policy.Every-age, 0)
}

// after returns what is known once an attempt has ended: if it wrote no file, the last one is still the newest. The value is new,
// since [Node.Health] may be reading the last one.
func (b Status) after(last *Status, err error) *Status {
	if b.File == "" {
		b.File, b.Time = last.File, last.Time
	}
	if err != nil {
		b.Error = err.Error()
	}
	return &b
}

// own returns this node's backups, the oldest first.
func (s *Service) own() ([]archive.File, error) {
	files, err := archive.List(clusterDir(s.replica, s.policy.Dir), archive.CopySuffix)
	return archive.Of(s.replica.ID(), files), err
}

// write writes a backup, whole or not at all, and removes the oldest ones if there are too many, with the log before them. If only the
// removal fails, it returns the file and an error.
func (s *Service) write(ctx context.Context) (done Status, err error) {
	dir := clusterDir(s.replica, s.policy.Dir)
	if dir == "" {
		return done, errors.New("cluster ID is not assigned yet")
	}
	if misfit := s.archiver.misfit.Load(); misfit != nil { // nobody could tell this copy from those of the other life
		return done, *misfit
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return done, err
	}

	// Whatever ends the process, there is one unfinished file at most.
	began := s.clock.Now().UTC().Truncate(time.Second)
	part := filepath.Join(dir, archive.Escape(s.replica.ID())+".unfinished")
	at, err := s.toFile(ctx, part)
	if err != nil {
		_ = os.Remove(part) // it is written over by the next one
		return done, err
	}
	_ = os.Chtimes(part, began, began) // a disk that cannot do this has the time of the writing, which is as good
	newest := began
	if last := time.Unix(0, at.Wall); last.After(newest) { // it has what came while it was begun
		newest = last
	}
	name, err := archive.NextName(dir, archive.CopySuffix, archive.Name{Begun: newest, Index: at.Index, Node: s.replica.ID()})
	if err == nil {
		err = os.Rename(part, filepath.Join(dir, name))
	}
	if err != nil {
		return done, err
	}
	done.File, done.Time = filepath.Join(dir, name), began
	err = errors.Join(disk.SyncDir(dir), s.prune(dir))
	s.archiver.look()
	return done, err
}

// prune removes the backups that are too many, and the log before the others.
func (s *Service) prune(dir string) error {
	own, err := s.own()
	if len(own) == 0 {
		return err
	}
	times := make([]time.Time, len(own)) // as in newest: the names may be ahead
	for i, f := range own {
		if info, err := os.Stat(f.Path); err == nil {
			times[i] = info.ModTime()
		}
	}

	for len(own) > s.policy.Keep {
		i := s.policy.spare(times)
		err = errors.Join(err, os.Remove(own[i].Path))
		own, times = slices.Delete(own, i, i+1), slices.Delete(times, i, i+1)
	}
	members := s.replica.Log().Members()
	gone := func(node string) bool {
		return node != s.replica.ID() && !slices.ContainsFunc(members, func(m cluster.Member) bool { return m.ID == node })
	}

	// A new node has no old backups yet. Those of the one that it has replaced are all that there is from before.
	before := own[0].Begun
	if planned := s.clock.Now().Add(-s.policy.reach()); planned.Before(before) {
		before = planned
	}
	return errors.Join(err, archive.Prune(dir, s.replica.ID(), own[0].Index), archive.Forget(dir, gone, before))
}

// reach returns how far back the backups go, once there are as many as planned.
func (b *Policy) reach() time.Duration {
	if b.Every > math.MaxInt64/time.Duration(b.Keep) {
		return math.MaxInt64
	}
	return b.Every * time.Duration(b.Keep)
}

// spare returns which of the backups of these times goes first, if there are too many: the oldest, unless one was written out of turn, since
// the archive had a gap. Without such a one, those beside it are no further apart than planned. Else a bad hour of the disk, with a gap
// each minute, would cost all old backups.
func (b *Policy) spare(times []time.Time) int {
	for i := 1; i < len(times)-1; i++ {
		if apart := times[i+1].Sub(times[i-1]); apart >= 0 && apart <= b.Every { // below 0 the clock was set back
			return i
		}
	}
	return 0
}

// toFile writes a durable copy into a file, reads it again, and returns where in the log it is.
func (s *Service) toFile(ctx context.Context, path string) (at store.Meta, err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return at, err
	}
	at, err = s.replica.WriteSnapshot(ctx, f)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return at, err
	}
	return at, s.replica.VerifySnapshot(path)
}
