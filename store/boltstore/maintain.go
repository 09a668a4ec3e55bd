package boltstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/threshold"
)

var (
	// compactFreeBytes is the least free space in state.db that is worth a compaction.
	compactFreeBytes = threshold.New(4<<20, 4<<10)

	// compactDelayMillis is the time for which state.db must stay mostly free before it is compacted.
	// A busy store frees and refills much of the file within seconds.
	compactDelayMillis = threshold.New(30_000, 1)
)

const (
	idleMaintenanceInterval = time.Hour
	maintenanceRetryDelay   = time.Minute

	// scrubPeriod is the time in which every sealed file is verified once.
	scrubPeriod = 24 * time.Hour
)

// Maintain does the store's background work until ctx is done or the store is closed. It seals
// finished runs into files, deletes the files that retention has dropped, verifies the others once
// a day, and compacts state.db when most of it is free. It also completes the checks of
// [Options].DeferChecks, and a migration. It does not block commits or queries.
//
// Failed work loses nothing. Its error is passed to report, and it is retried a minute later.
// A store also works without Maintain, but state.db then keeps growing and never shrinks.
func (s *Store) Maintain(ctx context.Context, report func(error)) {
	s.maintainers.Add(1)
	defer s.maintainers.Add(-1)

	m := newMaintainer(s)
	timer := time.NewTimer(0)
	defer timer.Stop()

	for {
		select {
		case <-s.wakeup:
		case <-timer.C:
		case <-s.closed:
			return
		case <-ctx.Done():
			return
		}

		if err := s.maintain(ctx, m.run); err != nil && s.interrupted(ctx) == nil {
			report(err)
		}
		timer.Reset(time.Until(m.next))
	}
}

// A maintainer decides which background work is due.
type maintainer struct {
	store *Store
	jobs  []maintenanceJob
	next  time.Time // when to run again, unless a commit comes first

	unsealable map[string]bucketChecksum // history buckets that were corrupt in this version
	sealing    bool                      // this run has sealed something, so more may be due
	rewritten  listVersion               // when last searched for files to rewrite
	repaired   map[uint64]bool           // serial numbers of files that became intact since then
	swept      listVersion               // when last swept; zero to sweep again
	sweptAt    time.Time
	checked    *databaseFile // whose sealed files have been checked to exist
	scrubbed   uint64        // serial number of the last file verified
	scrubbedAt time.Time     // advances by a share of scrubPeriod for each file
	checkAt    time.Time     // when to validate the buckets that Open skipped
	compactAt  time.Time     // zero unless state.db is mostly free
	schedules  scheduleMigration
}

// A maintenanceJob is retried on its own, so that a full disk does not delay the jobs that free space.
type maintenanceJob struct {
	name    string
	run     func(context.Context) error
	retryAt time.Time
}

// A listVersion changes whenever the list of sealed files does.
type listVersion struct {
	file    *databaseFile
	changes uint64
	length  uint64
}

func newMaintainer(s *Store) *maintainer {
	m := &maintainer{store: s, unsealable: make(map[string]bucketChecksum), repaired: make(map[uint64]bool), scrubbed: rand.Uint64(), scrubbedAt: time.Now()}
	m.checkAt = time.Now().Add(time.Duration(checkDelayMillis.Get()) * time.Millisecond)
	m.jobs = []maintenanceJob{
		{name: "validate " + fileName, run: m.finishChecks},
		{name: "verify sealed files", run: m.scrub},
		{name: "seal finished runs", run: m.seal},
		{name: "convert data of an earlier release", run: m.convert},
		{name: "move schedules to pages", run: m.migrateSchedules},
		{name: "rewrite a sealed file", run: m.rewrite},
		{name: "delete sealed files", run: m.sweep},
		{name: "compact " + fileName, run: m.compact},
	}
	return m
}

// run does the work that is due. The caller holds the store's maintenance lock.
func (m *maintainer) run(ctx context.Context) (failures error) {
	m.next, m.sealing = time.Now().Add(idleMaintenanceInterval), false
	for i := range m.jobs {
		job := &m.jobs[i]
		if !time.Now().Before(job.retryAt) && m.store.interrupted(ctx) == nil {
			if err := job.run(ctx); err != nil {
				failures = errors.Join(failures, fmt.Errorf("%s: %w", job.name, err))
				job.retryAt, m.swept = time.Now().Add(maintenanceRetryDelay), listVersion{} // it may have left a file
			}
		}
		if job.retryAt.After(time.Now()) {
			m.runAgainBy(job.retryAt)
		}
	}
	return failures
}

func (m *maintainer) runAgainBy(t time.Time) {
	if t.Before(m.next) {
		m.next = t
	}
}

func (s *Store) listVersion() listVersion {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return listVersion{s.file, s.listChanges, s.header.sums[sealedBucket].rows}
}

func (s *Store) checksumOf(path string) bucketChecksum {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.header.sums[path]
}

// scrub looks for missing files after a start or a restore, and verifies the others in turn. It
// begins with a random one, so that frequent restarts do not keep it from reaching them all.
func (m *maintainer) scrub(ctx context.Context) error {
	s, now := m.store, m.store.listVersion()
	if s.files.recheckCorrupt(); len(s.files.knownCorrupt()) > 0 {
		m.runAgainBy(time.Now().Add(maintenanceRetryDelay))
	}
	if now.length == 0 {
		m.checked, m.scrubbedAt = now.file, time.Now()
		return nil
	}
	share := scrubPeriod / time.Duration(now.length)
	if m.checked == now.file && time.Since(m.scrubbedAt) < share {
		return nil
	}

	files, err := s.listSealed()
	if err != nil || len(files) == 0 {
		return err
	}
	if m.checked != now.file {
		for _, f := range files {
			_ = s.files.checkSize(f) // corruption is recorded
		}
		m.checked = now.file
	}

	// Do not make up for a long time without maintenance at once.
	if earliest := time.Now().Add(-share - idleMaintenanceInterval); m.scrubbedAt.Before(earliest) {
		m.scrubbedAt = earliest
	}
	slices.SortFunc(files, func(a, b *sealedFile) int { return cmp.Compare(a.id.serial-m.scrubbed-1, b.id.serial-m.scrubbed-1) }) // wraps around
	for _, f := range files {
		if time.Since(m.scrubbedAt) < share || s.interrupted(ctx) != nil {
			break
		}
		_ = s.files.reverify(f) // likewise
		m.scrubbed, m.scrubbedAt = f.id.serial, m.scrubbedAt.Add(share)
	}
	return nil //nolint:nilerr // an interrupted pass continues later
}

// seal writes one file for each bucket that is due.
func (m *maintainer) seal(ctx context.Context) error {
	s := m.store
	due, failures := s.dueForSealing()
	for _, path := range due {
		sum := s.checksumOf(path)
		if m.unsealable[path] == sum {
			continue
		}
		switch err := s.seal(ctx, path); {
		case errors.Is(err, ErrCorrupt): // its intact runs stay readable where they are
			m.unsealable[path], failures = sum, errors.Join(failures, err)
		case err != nil:
			return err
		default:
			m.swept = listVersion{} // the file stays unlisted if its runs were deleted concurrently
			m.sealing = true
		}
	}
	if m.sealing {
		m.runAgainBy(time.Now())
	}
	return failures
}

func (m *maintainer) rewrite(ctx context.Context) error {
	s, now := m.store, m.store.listVersion()
	maps.Copy(m.repaired, s.files.takeRepaired())
	if now == m.rewritten && len(m.repaired) == 0 || now.length == 0 {
		return nil
	}

	// A repaired file may bring back runs that a purge has removed since.
	err := s.rewriteIf(ctx, func(f *sealedFile) bool {
		return (f.needsRewrite() || m.repaired[f.id.serial] && len(f.tombstones) > 0) && !s.files.isCorrupt(f.id)
	})
	if err == nil {
		m.rewritten = now
		clear(m.repaired)
	}
	return err
}

// rewriteIf rewrites the files for which due returns true. It continues past corrupt ones.
func (s *Store) rewriteIf(ctx context.Context, due func(*sealedFile) bool) error {
	files, failures := s.listSealed()
	for _, f := range files {
		if !due(f) {
			continue
		}
		err := s.rewrite(ctx, f)
		if err == nil {
			_, err = s.sweep() // so that the copies do not add up
		}
		if err != nil && !errors.Is(err, ErrCorrupt) {
			return err
		}
		failures = errors.Join(failures, err)
	}
	return failures
}

func (m *maintainer) sweep(context.Context) error {
	now := m.store.listVersion()
	if now == m.swept && time.Since(m.sweptAt) < idleMaintenanceInterval {
		return nil
	}
	pinned, err := m.store.sweep()
	if pinned {
		m.runAgainBy(time.Now().Add(maintenanceRetryDelay))
	} else {
		m.swept, m.sweptAt = now, time.Now()
	}
	return err
}

func (m *maintainer) compact(ctx context.Context) error {
	if !m.store.deferredChecks().passed() {
		return nil // the free space is unknown
	}
	used, reusable, idle := m.store.pageUsage()
	if reusable+idle < max(used, int64(compactFreeBytes.Get())) {
		m.compactAt = time.Time{}
		return nil
	}
	if m.compactAt.IsZero() {
		m.compactAt = time.Now().Add(time.Duration(compactDelayMillis.Get()) * time.Millisecond)
	}

	// A copy of the history that is about to be sealed would only take time and space.
	if time.Now().Before(m.compactAt) || m.sealing && m.store.Space().HistoryBytes > maxOpenFiles*int64(sealBytes.Get()) {
		m.runAgainBy(m.compactAt)
		return nil
	}
	m.compactAt = time.Time{}
	if err := m.store.compact(ctx); !errors.Is(err, errReplaced) {
		return err
	}
	return nil
}

// Purge removes from the store's files the bytes of everything that earlier commits deleted
// or overwrote. It rewrites state.db and the sealed files that hold such bytes, and waits for
// running backups, which may be copying them. It does not block commits or queries.
//
// Errors: ENOSPC if a copy of the remaining data does not fit, [ErrCorrupt], also for a file
// that cannot be rewritten; [ErrClosed]; I/O errors and the context's error. Nothing is lost in any case.
func (s *Store) Purge(ctx context.Context) error {
	err := errReplaced
	for attempts := 3; attempts > 0 && errors.Is(err, errReplaced); attempts-- {
		err = s.purge(ctx)
	}
	if err != nil {
		return fmt.Errorf("purge deleted data: %w", err)
	}
	return nil
}

func (s *Store) purge(ctx context.Context) error {
	// A file that cannot be rewritten must not keep the rest from being purged.
	failure := s.maintain(ctx, func(ctx context.Context) error {
		_, err := s.sweep()
		return errors.Join(err, s.rewriteIf(ctx, s.files.holdsDeletedRuns), s.compact(ctx))
	})

	for pinned := true; pinned; {
		err := s.backups.wait(ctx)
		if err == nil {
			err = s.maintain(ctx, func(context.Context) (err error) {
				pinned, err = s.sweep()
				return err
			})
		}
		if err != nil {
			return cmp.Or(failure, err)
		}
	}
	return failure
}

func (d *sealedDir) holdsDeletedRuns(f *sealedFile) bool {
	if len(f.tombstones) == 0 {
		return false
	}
	_, err := os.Stat(d.path(f.id))
	return !errors.Is(err, fs.ErrNotExist)
}

// maintain calls work while it holds s.maintenance.
func (s *Store) maintain(ctx context.Context, work func(context.Context) error) error {
	if err := s.maintenance.Lock(ctx); err != nil {
		return err
	}
	defer s.maintenance.Unlock()
	if err := s.interrupted(ctx); err != nil {
		return err
	}
	return work(ctx)
}

// interrupted returns an error if long-running work must stop.
func (s *Store) interrupted(ctx context.Context) error {
	if err := s.checkOpen(); err != nil {
		return err
	}
	return ctx.Err()
}

// checkpoint ends a step of maintenance, and returns an error if the work must stop.
func (s *Store) checkpoint(ctx context.Context) error {
	s.reportStep()
	return s.interrupted(ctx)
}

// checkpointUntilClose is [Store.checkpoint] for work that has no context.
func (s *Store) checkpointUntilClose() error {
	s.reportStep()
	return s.checkOpen()
}

func (s *Store) reportStep() {
	if s.onStep != nil {
		s.onStep()
	}
}
