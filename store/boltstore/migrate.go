package boltstore

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
)

const (
	// migrationBatchBytes bounds the rows converted in one transaction, and with
	// them the memory that a migration needs.
	migrationBatchBytes = 4 << 20

	maxCachedTasks = 1 << 16

	// prunedTask is the task name for events of runs that retention has deleted.
	// The journal cannot encode an empty name.
	prunedTask = "(unknown)"
)

var errLegacy = errors.New("database has the legacy layout")

// A migration converts a database from the first release's layout (commit a39920b).
// This is the first phase described at [store.Legacy].
//
// The old file is only read. The result is written to a temporary file, synced and
// renamed over it, so after a crash or a full disk the directory holds one complete
// database, old or new.
type migration struct {
	batchBytes int
	progress   func() // called between steps that write; may be nil

	old, next databaseHeader
	db        *bbolt.DB // the new file
	chunks    sync.Pool
	runs      runReader
	block     []encodedRun
	tasks     map[store.RunID]string // cache of lookupTask
}

// readOrMigrate reads the header of the database f at path, first migrating it if it has
// the legacy layout. Use the returned file: f is closed after a migration or an error.
func readOrMigrate(f *databaseFile, path string) (*databaseFile, databaseHeader, error) {
	h, err := readHeader(f)
	if errors.Is(err, errLegacy) {
		m := migration{batchBytes: migrationBatchBytes}
		if err := m.replace(f, path); err != nil {
			return nil, h, fmt.Errorf("migrate database from an earlier release: %w", err)
		}
		if f, err = openFile(path); err != nil {
			return nil, h, err
		}
		h, err = readHeader(f)
	}
	if err != nil {
		return nil, h, errors.Join(err, f.close(false))
	}
	return f, h, nil
}

// replace overwrites the database at path with a migrated copy, and closes old.
func (m *migration) replace(old *databaseFile, path string) error {
	defer old.close(false) //nolint:errcheck // it was only read

	dir := filepath.Dir(path)
	if filepath.Base(path) == fileName {
		removeTempFiles(dir) // reclaim the space of an interrupted attempt
	}
	temp, err := createTempFile(dir)
	if err != nil {
		return err
	}
	defer os.Remove(temp.Name()) //nolint:errcheck // gone after the rename
	if err := m.write(temp, old); err != nil {
		return err
	}
	m.reportProgress()

	if !canRenameOpenFiles {
		_ = old.close(false)
	}
	if err := os.Rename(temp.Name(), path); err != nil {
		return err
	}
	m.reportProgress()
	return disk.SyncDir(dir)
}

func (m *migration) reportProgress() {
	if m.progress != nil {
		m.progress()
	}
}

func (m *migration) write(to *os.File, old *databaseFile) (err error) {
	if m.db, err = openBolt(to, 0); err != nil {
		_ = to.Close() // bbolt may have closed it
		return err
	}
	m.db.NoSync = true // the file is discarded after a crash

	err = recoverFaults(func() error {
		return old.db.View(func(tx *bbolt.Tx) error { return m.copyAll(tx) })
	})
	if err == nil {
		err = m.db.Sync()
	}
	return errors.Join(err, m.db.Close())
}

func (m *migration) copyAll(tx *bbolt.Tx) error {
	if err := m.old.readLegacy(tx); err != nil {
		return err
	}

	m.next = databaseHeader{meta: m.old.meta, config: m.old.config, sums: make(map[string]bucketChecksum)}
	if err := m.db.Update(initLayout); err != nil {
		return err
	}

	// Live runs follow the history, because writing a retried run deletes the stale
	// row that a39920b left there. The journal needs both to look up tasks.
	rank := func(path string) int {
		parent, _ := splitPath(path)
		return slices.Index([]string{historyBucket, runsBucket, journalBucket}, parent)
	}
	byRank := func(a, b string) int { return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a, b)) }
	for _, path := range slices.SortedFunc(maps.Keys(m.old.sums), byRank) {
		if err := m.copyBucket(tx, path); err != nil {
			return err
		}
	}
	return m.commit(func(*stateWriteTransaction) error { return nil }) // an empty database needs its header too
}

// copyBucket converts a bucket to the current format, verifying its checksums.
func (m *migration) copyBucket(tx *bbolt.Tx, path string) error {
	want := m.old.sums[path]
	if want.rows == 0 {
		return nil
	}

	got := bucketChecksum{runs: want.runs}
	c := bucketAt(tx, path).Cursor()
	for key, row := c.First(); key != nil; releasePages(tx) {
		err := m.commit(func(w *stateWriteTransaction) error {
			var runs store.Flush
			for end := got.bytes + uint64(m.batchBytes); key != nil && got.bytes < end; key, row = c.Next() {
				got.add(key, row)
				if err := m.copyRow(w, &runs, path, key, row); err != nil {
					return err
				}
			}
			return w.writeRuns(&runs)
		})
		if err != nil {
			return err
		}
	}
	if got != want {
		return &CorruptError{Bucket: displayPath(path), Reason: "rows do not match the bucket's checksum"}
	}
	return nil
}

// commit runs fill in one transaction on the migrated file and updates its checksums.
func (m *migration) commit(fill func(*stateWriteTransaction) error) error {
	w := &stateWriteTransaction{
		rows: &rowArena{pool: &m.chunks}, oldSums: m.next.sums, next: &m.next,
		buckets: make(map[string]*checksummedBucket), added: make(map[string][]runChange),
	}
	defer w.rows.release()

	err := m.db.Update(func(tx *bbolt.Tx) error {
		w.tx = tx
		if err := fill(w); err != nil {
			return err
		}
		return w.flush(new(store.Flush))
	})
	if err != nil {
		return err
	}
	for path, t := range w.buckets {
		m.next.sums[path] = t.sum
	}
	m.reportProgress()
	return nil
}

// copyRow writes one key and value in the current format. Runs are added to pending
// instead, to be packed several to a value.
func (m *migration) copyRow(w *stateWriteTransaction, pending *store.Flush, path string, key, row []byte) error {
	body, err := verifyRow(displayPath(path), key, row)
	if err != nil {
		return err
	}

	legacy := m.old.meta.Legacy
	switch parent, _ := splitPath(path); parent {
	case runsBucket, historyBucket:
		return m.addRuns(pending, path, key, body)
	case journalBucket:
		body, err = convertLegacyEvents(body, func(id store.RunID) (string, error) { return m.lookupTask(w.tx, id) })
	case schedulesBucket: // encoding also puts the fields in their new order
		body, err = reencode(body, func(sc *store.Schedule) { *sc = *legacy.ConvertSchedule(*sc) })
	case versionsBucket:
		body, err = reencode(body, func(v *store.ScheduleVersion) { v.Schedule = legacy.ConvertSchedule(*v.Schedule) })
	case queuesBucket:
		body, err = reencode(body, func(q *store.Queue) { q.Known = true })
	}
	if err != nil {
		return corruptRow(path, key, err)
	}

	t, err := w.openBucket(path, appendFill)
	if err != nil {
		return err
	}
	return t.put(key, w.rows.newRow(key, body))
}

func (m *migration) addRuns(pending *store.Flush, path string, key, block []byte) error {
	packed, err := unpackLegacyBlock(block)
	if err != nil {
		return corruptRow(path, key, err)
	}

	var c store.ChangedRun
	if _, segment := splitPath(path); segment != "" {
		c.Final, c.Segment.Kind = true, store.RunSegment
		c.Segment.Time, c.Segment.Part = parseSegmentName([]byte(segment))
	}
	for i := range packed {
		if c.Run, err = m.runs.read(path, &packed[i]); err != nil {
			return err
		}
		c.ID, c.Run.Spec = c.Run.ID, m.old.meta.Legacy.ConvertSpec(c.Run.Spec)
		pending.Runs = append(pending.Runs, c)
	}
	return nil
}

// lookupTask returns the task name of a run that has already been migrated.
func (m *migration) lookupTask(tx *bbolt.Tx, id store.RunID) (string, error) {
	if task, ok := m.tasks[id]; ok {
		return task, nil
	}
	if m.tasks == nil || len(m.tasks) > maxCachedTasks {
		m.tasks = make(map[store.RunID]string)
	}

	// Neighboring events mostly concern neighboring runs, so cache whole blocks.
	m.tasks[id] = prunedTask
	parts := periodCursors(tx.Bucket([]byte(historyBucket)), historyBucket, hourOf(keyTime(id[:])))
	for _, p := range append(parts, &historyBucketCursor{path: runsBucket, c: tx.Bucket([]byte(runsBucket)).Cursor()}) {
		key, row := seekAtOrBefore(p.c, id[:])
		if key == nil {
			continue
		}
		var err error
		if m.block, err = decodeBlock(m.block[:0], p.path, key, row); err != nil {
			return "", err
		}
		if _, found := searchRun(m.block, id[:]); found {
			m.runs.decodeSpecs(m.block)
			for _, r := range m.block {
				m.tasks[store.RunID(r.id)] = r.decodedSpec.Task
			}
			break
		}
	}
	return m.tasks[id], nil
}

func reencode[T any, P interface {
	msgpUnmarshaler[T]
	sizedMarshaler
}](body []byte, convert func(P)) ([]byte, error) {
	rec := P(new(T))
	if _, err := rec.UnmarshalMsg(body); err != nil {
		return nil, err
	}
	convert(rec)
	return rec.MarshalMsg(nil)
}
