package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// A DirSource is a backup directory, or one cluster's subdirectory of it. Each
// subdirectory is a [Branch], and forms one [RestoreTimeline].
type DirSource struct {
	Dir  string
	Keys crypt.Keys
}

func (d DirSource) String() string { return d.Dir }

// Histories implements [RestoreSource]. A missing directory is empty.
func (d DirSource) Histories(context.Context) (list []RestoreTimeline, err error) {
	all, err := archive.OpenAll(d.Dir, d.Keys)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}

	s := surveyDir(all)
	for _, branch := range s.Survey {
		b := s.byID[branch.ID]
		h := RestoreTimeline{ID: b.ID, From: b.From, To: b.To, Current: !b.Superseded, Held: b.Held, Cluster: b.Cluster, Earlier: b.earlier, Heartbeats: b.heartbeats}
		h.Index, h.Wall = b.files.End()
		for _, f := range b.files.Backups {
			h.Snapshots = append(h.Snapshots, Snapshot{Name: f.Path, Time: f.Started, Index: f.Index})
		}
		list = append(list, h)
	}
	return list, nil
}

// Measure implements [RestoreSource].
func (DirSource) Measure(_ context.Context, histories []RestoreTimeline) error {
	for _, h := range histories {
		for i := range h.Snapshots {
			_ = h.Snapshots[i].measureFile() // it was just pruned, or Verify reports it
		}
	}
	return nil
}

// choose returns the archive to restore, all that were considered, and what the restore omits.
func (d DirSource) choose(history string, t time.Time) (chosen *archive.Archive, all []*archive.Archive, warnings []string, err error) {
	dir := d.Dir
	if history != "" { // the other directories need not be readable
		if dir = d.branchDir(history); !exists(dir) {
			return nil, nil, nil, fmt.Errorf("%s has no backup history named %q: %w", d, history, store.ErrNotFound)
		}
	}
	if all, err = archive.OpenAll(dir, d.Keys); err != nil {
		return nil, nil, nil, err
	}
	if !slices.ContainsFunc(all, func(a *archive.Archive) bool { return len(a.Segments) > 0 }) {
		return nil, nil, nil, archive.NoLogError(dir, all)
	}

	s := surveyDir(all)
	b, err := s.Choose("")
	if err != nil {
		return nil, nil, nil, err
	}

	// The survey's archives end at any corruption, which a restore must report instead.
	if chosen, err = archive.Open(s.byID[b.ID].files.Dir, d.Keys); err != nil {
		return nil, nil, nil, err
	}
	if len(chosen.Segments) == 0 {
		return nil, nil, nil, archive.NoLogError(chosen.Dir, []*archive.Archive{chosen})
	}
	return chosen, all, s.Omissions(d, b, t.UnixNano()), nil
}

// Open implements [RestoreSource].
func (d DirSource) Open(ctx context.Context, history string, t time.Time) (*RestorePlan, error) {
	latest := t.IsZero()
	if latest || t.After(archive.Newest) {
		t = archive.Newest
	}
	last, all, omissions, err := d.choose(history, t)
	if err != nil {
		return nil, err
	}
	covering, _ := last.Covering(t)
	from, cut, err := covering.BackupFor(t)
	if err != nil {
		return nil, err
	}

	plan := &RestorePlan{Entries: archivedEntries(covering, cut.Index), Warnings: cut.Warnings()}
	if !latest && !cut.Passed {
		if plan.Warnings, err = CheckReaches(t, cut.Index, time.Unix(0, cut.Wall), readHeartbeats(covering.Dir)); err != nil {
			return nil, err
		}
	}
	plan.Warnings = append(plan.Warnings, omissions...)
	for _, a := range all {
		fence, session := a.Highest()
		plan.Issued = IDHighWaterMarks{max(plan.Issued.Fence, fence), max(plan.Issued.Session, session)}
	}
	opener := &Opener{Keys: d.Keys}
	for _, older := range covering.BackupsBefore(cut.Index)[1:] {
		plan.Fallbacks = append(plan.Fallbacks, func() (io.ReadCloser, error) { return opener.openFile(ctx, older.Path) })
	}
	return plan, plan.openFile(ctx, opener, from.Path)
}

// openFile sets p.Snapshot to a backup file, and adds the last of p.Fallbacks.
func (p *RestorePlan) openFile(ctx context.Context, opener *Opener, path string) error {
	if index, _ := readIndex(path); index != nil { // opening it reports an error
		p.Fallbacks = append(p.Fallbacks, func() (io.ReadCloser, error) { return opener.OpenReadable(ctx, partDirFor(path, index), index) })
	}
	return p.OpenSnapshot(func() (io.ReadCloser, error) { return opener.openFile(ctx, path) })
}

// archivedEntries reads archived log entries up to and including last. Gaps and
// corruption after that entry are ignored.
func archivedEntries(a *archive.Archive, last uint64) RaftEntryIteratorFunc {
	return func(after store.Meta) iter.Seq2[store.Entry, error] {
		return func(yield func(store.Entry, error) bool) {
			if after.Index >= last {
				return
			}
			for e, err := range a.Entries(after.Index) {
				if !yield(e, err) || e.Index >= last {
					return
				}
			}
		}
	}
}

// Verify implements [RestoreSource].
func (d DirSource) Verify(ctx context.Context, progress ProgressFunc) (corrupt []error, err error) {
	all, err := archive.OpenAll(d.Dir, d.Keys)
	if err != nil {
		return nil, err
	}
	var checks []func() error
	for _, a := range all {
		seen := make(map[string]bool)
		for _, f := range slices.Backward(a.Backups) {
			checks = append(checks, FileSource{f.Path, d.Keys}.checks(ctx, seen)...)
		}
		for _, s := range a.Segments {
			checks = append(checks, func() error { return s.Check(ctx) })
		}
		for _, s := range a.BadSegments {
			corrupt = append(corrupt, s.Err)
		}
	}
	more, err := RunChecks(ctx, checks, 1, progress)
	return append(corrupt, more...), err
}

// DeleteHistory implements [HistoryEditor]. It leaves unknown files in place.
func (d DirSource) DeleteHistory(ctx context.Context, id string) error {
	all, err := archive.OpenAll(d.Dir, d.Keys)
	if err != nil {
		return err
	}
	s := surveyDir(all)
	b := s.byID[id]
	if b == nil {
		return fmt.Errorf("%s has no backup history named %q: %w", d, id, store.ErrNotFound)
	}
	continued := slices.ContainsFunc(all, func(a *archive.Archive) bool { return a.RestoredFrom() == b.Cluster })
	if earlier := b.files.Predecessor(); earlier != nil && continued { // the times between them would be restored from it
		return fmt.Errorf("delete the earlier history %s first: %w", filepath.Base(earlier.Dir), store.ErrConflict)
	}

	files, plan := new(dirSeriesStore), make(Plan)
	series, err := files.add(b.files.Dir, &b.Branch)
	if err != nil {
		return err
	}
	for _, s := range series {
		plan.Discard(s)
	}
	return Collect(ctx, files, series, plan)
}

// ReleaseHold implements [HistoryEditor].
func (d DirSource) ReleaseHold(ctx context.Context, id string) error {
	all, err := archive.OpenAll(d.Dir, d.Keys)
	if err != nil {
		return err
	}
	if err := surveyDir(all).Release(ctx, d, id); err != nil {
		return err
	}
	return disk.WriteFile(filepath.Join(d.branchDir(id), expiresFile), strings.NewReader(""))
}

// RunChecks runs file integrity checks concurrently and collects their
// [store.ErrCorrupt] errors. It ignores [os.ErrNotExist], since files may be pruned
// meanwhile, and stops at any other error.
func RunChecks(ctx context.Context, checks []func() error, concurrency int, progress ProgressFunc) (corrupt []error, err error) {
	var done int64
	run := func(_ context.Context, check func() error) (struct{}, error) { return struct{}{}, check() }
	for _, err := range Prefetch(ctx, checks, concurrency, run) {
		switch done++; {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case errors.Is(err, store.ErrCorrupt):
			corrupt = append(corrupt, err)
		case err != nil && !errors.Is(err, os.ErrNotExist):
			return nil, err
		}
		progress.Report("verifying files", done, int64(len(checks)))
	}
	return corrupt, nil
}

// A FileSource is a single backup.
type FileSource struct {
	Path string
	Keys crypt.Keys
}

func (f FileSource) String() string { return f.Path }

// Histories implements [RestoreSource]. It lists one snapshot, dated by the file's mtime.
func (f FileSource) Histories(ctx context.Context) ([]RestoreTimeline, error) {
	info, err := os.Stat(f.Path)
	if err != nil {
		return nil, err
	}
	at := info.ModTime().UTC()
	only := Snapshot{Name: f.Path, Time: at}
	list := []RestoreTimeline{{From: at, To: at, Current: true, Snapshots: []Snapshot{only}}}
	corrupt, err := f.Verify(ctx, nil)
	return list, cmp.Or(append(corrupt, err)...)
}

// Measure implements [RestoreSource].
func (FileSource) Measure(ctx context.Context, histories []RestoreTimeline) error {
	return DirSource{}.Measure(ctx, histories)
}

// Open implements [RestoreSource].
func (f FileSource) Open(ctx context.Context, history string, t time.Time) (*RestorePlan, error) {
	if history != "" || !t.IsZero() {
		return nil, fmt.Errorf("%s is a single backup file; --at and --history require a backup directory or bucket: %w", f, store.ErrInvalid)
	}
	plan := new(RestorePlan)
	return plan, plan.openFile(ctx, &Opener{Keys: f.Keys}, f.Path)
}

// OpenHistoryFiles implements [HistoryFileSource]. It returns all of a self-contained backup.
func (f FileSource) OpenHistoryFiles(ctx context.Context, names []string) (io.ReadCloser, error) {
	index, err := readIndex(f.Path)
	if err != nil {
		return nil, err
	} else if index == nil {
		return f.Keys.Open(f.Path)
	}
	return (&Opener{Keys: f.Keys}).OpenReadable(ctx, partDirFor(f.Path, index), HistoryFilesOf(names, index))
}

// Verify implements [RestoreSource].
func (f FileSource) Verify(ctx context.Context, progress ProgressFunc) ([]error, error) {
	return RunChecks(ctx, f.checks(ctx, make(map[string]bool)), 1, progress)
}

// checks returns the integrity checks of the backup; see [PartChecks].
func (f FileSource) checks(ctx context.Context, seen map[string]bool) []func() error {
	index, err := readIndex(f.Path)
	if index != nil {
		return PartChecks(ctx, partDirFor(f.Path, index), f.Keys, f.Path, index, seen, func() error {
			_, err := os.Stat(f.Path)
			return err
		})
	}
	return []func() error{func() error {
		if err != nil {
			return err
		}
		if err := checkBackup(f.Path, f.Keys, boltstore.CheckCopy); err != nil {
			return fmt.Errorf("%s: %w", f, err)
		}
		return nil
	}}
}

// checkBackup verifies a backup file, with checkPlain unless it is encrypted. Decryption
// authenticates every byte, which subsumes the plaintext's checksum.
func checkBackup(path string, keys crypt.Keys, checkPlain func(path string) error) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // read-only

	plain, encrypted, err := keys.Reader(f)
	if err != nil {
		return err
	}
	if !encrypted {
		return checkPlain(path)
	}
	_, err = io.Copy(io.Discard, plain)
	return err
}

// StreamPlan returns a plan that restores the backup in r, and fails with [crypt.ErrKey] if
// it is encrypted. It consumes nothing until it is applied, when the target has been claimed.
// If r is the open file of an incremental backup, the parts are found next to it.
func StreamPlan(ctx context.Context, r io.Reader) (*RestorePlan, error) {
	if f, ok := r.(*os.File); ok {
		if index, _ := readIndex(f.Name()); index != nil { // otherwise reading r reports any error
			return FileSource{Path: f.Name()}.Open(ctx, "", time.Time{})
		}
	}

	open := sync.OnceValues(func() (io.Reader, error) {
		plain, _, err := crypt.Keys{}.Reader(r)
		return plain, err
	})
	return &RestorePlan{Snapshot: io.NopCloser(readerFunc(func(b []byte) (int, error) {
		plain, err := open()
		if err != nil {
			return 0, err
		}
		return plain.Read(b)
	}))}, nil
}
