package memstore

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/escapement-go/scheduler/store"
)

// Options configures a Store. Zero fields use defaults.
type Options struct {
	// FinalRuns and Ticks limit the finished runs and tick outcomes. The oldest are
	// evicted first. Unsuccessful runs and their steps are limited separately from the
	// other runs. Default: 100,000 each.
	FinalRuns int
	Ticks     int

	// JournalBytes limits the stored events. The oldest are evicted first. Default: 16 MiB.
	JournalBytes int64
}

func (o Options) withDefaults() Options {
	if o.FinalRuns <= 0 {
		o.FinalRuns = 100_000
	}
	if o.Ticks <= 0 {
		o.Ticks = 100_000
	}
	if o.JournalBytes <= 0 {
		o.JournalBytes = 16 << 20
	}
	return o
}

// A Store holds the scheduler's state in memory. It is safe for concurrent use.
type Store struct {
	opts Options

	mu     sync.RWMutex // guards the fields below
	db     *database
	closed bool
}

// database holds a Store's contents. Its records are immutable, because the
// scheduler's [store.State] may point to them too.
type database struct {
	meta   store.Meta
	config []byte

	runs         map[store.RunID]*store.Run
	schedules    map[string]*store.Schedule
	calendars    map[string]*store.Calendar
	records      map[string]*store.Record
	versions     map[store.VersionKey]*store.ScheduleVersion
	queues       map[string]*store.Queue
	sessions     map[uint64]*store.Session
	uniques      map[string]*store.Unique
	rateLimiters map[string]*store.Rated
	tasks        map[string]struct{}
	segments     map[store.SegmentKey]*store.Segment
	recentRunIDs map[uint64]*store.Arrivals

	history historySegmentSet[store.RunID, *store.Run]
	ticks   historySegmentSet[scheduleTickKey, *store.Tick]

	journal      []store.PackedEvents
	journalBytes int64
}

func newDatabase() *database {
	return &database{
		runs:         make(map[store.RunID]*store.Run),
		schedules:    make(map[string]*store.Schedule),
		calendars:    make(map[string]*store.Calendar),
		records:      make(map[string]*store.Record),
		versions:     make(map[store.VersionKey]*store.ScheduleVersion),
		queues:       make(map[string]*store.Queue),
		sessions:     make(map[uint64]*store.Session),
		uniques:      make(map[string]*store.Unique),
		rateLimiters: make(map[string]*store.Rated),
		tasks:        make(map[string]struct{}),
		segments:     make(map[store.SegmentKey]*store.Segment),
		recentRunIDs: make(map[uint64]*store.Arrivals),
		history:      newHistorySegmentSet[store.RunID, *store.Run](store.RunID.Compare),
		ticks:        newHistorySegmentSet[scheduleTickKey, *store.Tick](scheduleTickKey.compare),
	}
}

// New returns an empty store.
func New(opts Options) *Store {
	return &Store{opts: opts.withDefaults(), db: newDatabase()}
}

// Close discards the contents. Later calls return [store.ErrClosed].
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.db = newDatabase()
	return nil
}

// Commit stores the state changes in f and the cluster configuration at f.Meta.Index.
// A nil configuration means unchanged. Commit is idempotent. The caller may reuse f's
// maps, but must not modify the records in them. Errors: [store.ErrBehind],
// [store.ErrClosed], [store.ErrEvicted].
func (s *Store) Commit(f *store.Flush, configuration []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	db := s.db
	if s.closed {
		return store.ErrClosed
	}

	if f.Evicted() {
		return fmt.Errorf("commit of index %d: %w", f.Meta.Index, store.ErrEvicted)
	}
	hasCommit := db.meta.Format != 0
	if hasCommit && f.Meta.Index < db.meta.Index {
		return fmt.Errorf("commit of index %d: %w", f.Meta.Index, store.ErrBehind)
	}

	if configuration != nil {
		db.config = bytes.Clone(configuration)
	}
	if hasCommit && f.Meta.Index == db.meta.Index {
		return nil
	}

	db.meta = f.Meta
	db.putHistory(f)
	db.putLive(f)
	db.trimRuns(s.opts.FinalRuns)
	db.ticks.trim(s.opts.Ticks)
	db.trimJournal(s.opts.JournalBytes)
	return nil
}

func (db *database) putHistory(f *store.Flush) {
	for _, key := range f.Dropped {
		db.retainSteps(key, f.Keeps[key])
		db.dropSegment(key)
	}
	for key, seg := range f.Segments {
		if seg == nil {
			db.dropSegment(key)
		}
	}

	for i := range f.Runs {
		c := &f.Runs[i]
		if c.Gone || c.Final {
			delete(db.runs, c.ID)
		}

		// Delete the previous row of a retried run.
		if before, ok := c.Before(); ok {
			db.history.remove(before, c.ID)
		}
		switch {
		case c.Deleted:
			db.history.remove(c.Segment, c.ID)
		case c.Run == nil:
		case c.Final:
			db.history.put(c.Segment, c.ID, c.Run)
		default:
			db.runs[c.ID] = c.Run
		}
	}

	for i := range f.Ticks {
		t := f.Ticks[i].Tick
		db.ticks.put(f.Ticks[i].Segment, tickKeyOf(&t), &t)
	}
	for _, e := range f.Events {
		db.journal = append(db.journal, e)
		db.journalBytes += eventBytes(e)
	}
	if len(f.Redacted) > 0 {
		db.redactEvents(f)
	}
}

func (db *database) redactEvents(f *store.Flush) {
	for i, e := range db.journal {
		if data := f.RedactEvents(e); data != nil {
			db.journal[i].Data = data
			db.journalBytes += int64(len(data) - len(e.Data))
		}
	}
}

// retainSteps copies the steps of the workflows in keep.Parents from the history
// segment key, which is about to be deleted, to the segment keep.To.
func (db *database) retainSteps(key store.SegmentKey, keep *store.Keep) {
	seg := db.history.segments[key]
	if seg == nil || keep == nil {
		return
	}
	for id, r := range seg.rows {
		if keep.Has(r) {
			db.history.put(keep.To, id, r)
		}
	}
}

func (db *database) dropSegment(key store.SegmentKey) {
	if key.Kind == store.TickSegment {
		db.ticks.drop(key)
	} else {
		db.history.drop(key)
	}
}

func (db *database) putLive(f *store.Flush) {
	putAll(db.schedules, f.Schedules)
	putAll(db.calendars, f.Calendars)
	putAll(db.records, f.Records)
	putAll(db.versions, f.Versions)
	putAll(db.queues, f.Queues)
	putAll(db.sessions, f.Sessions)
	putAll(db.uniques, f.Uniques)
	putAll(db.rateLimiters, f.Paces)
	putAll(db.segments, f.Segments)
	putAll(db.recentRunIDs, f.Arrivals)
	for _, name := range f.Tasks {
		db.tasks[name] = struct{}{}
	}
}

func putAll[K comparable, R any](stored, changed map[K]*R) {
	for key, rec := range changed {
		if rec == nil {
			delete(stored, key)
		} else {
			stored[key] = rec
		}
	}
}

func eventBytes(e store.PackedEvents) int64 { return int64(len(e.Data)) + 8 }

func (db *database) trimJournal(limit int64) {
	n := 0
	for ; db.journalBytes > limit && n < len(db.journal)-1; n++ {
		db.journalBytes -= eventBytes(db.journal[n])
	}
	db.journal = slices.Delete(db.journal, 0, n)
}

// Configuration returns the cluster configuration of the last commit, nil if there
// was none. The caller must not change it.
func (s *Store) Configuration() []byte {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.config
}

// Stats returns record counts and an estimated size as of the last commit.
func (s *Store) Stats() store.Stats {
	s.mu.RLock()
	defer s.mu.RUnlock()
	db := s.db
	st := store.Stats{
		Index:    db.meta.Index,
		LiveRuns: int64(len(db.runs)), FinalRuns: int64(db.history.rows), Ticks: int64(db.ticks.rows),
		JournalBytes: db.journalBytes,
	}

	const perRun, perTick = 512, 160 // estimates, to avoid a scan
	st.Bytes = (st.LiveRuns+st.FinalRuns)*perRun + st.Ticks*perTick + st.JournalBytes

	if n := len(db.journal); n > 0 {
		st.JournalFirst, st.JournalLast = db.journal[0].Index, db.journal[n-1].Index
	}
	return st
}

// Image returns a snapshot of the committed state, excluding the history. It is a
// deep copy, with a zero Meta before any commit. Errors: [store.ErrClosed].
func (s *Store) Image() (*store.Image, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.closed {
		return nil, store.ErrClosed
	}

	return s.db.image(true), nil
}

func (db *database) image(deepCopy bool) *store.Image {
	tasks := slices.Sorted(maps.Keys(db.tasks))
	return &store.Image{
		Meta:      db.meta,
		Runs:      iterateRecords(db.runs, deepCopy),
		Schedules: iterateEncoded(db.schedules), NumSchedules: len(db.schedules),
		Calendars: iterateRecords(db.calendars, deepCopy),
		Records:   iterateRecords(db.records, deepCopy),
		Queues:    iterateRecords(db.queues, deepCopy),
		Sessions:  iterateRecords(db.sessions, deepCopy),
		Uniques:   iterateRecords(db.uniques, deepCopy),
		Paces:     iterateRecords(db.rateLimiters, deepCopy),
		Segments:  iterateRecords(db.segments, deepCopy),
		Arrivals:  iterateRecords(db.recentRunIDs, deepCopy),
		Tasks: func(yield func(string) error) error {
			for _, name := range tasks {
				if err := yield(name); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

func iterateEncoded[K comparable, T any, P msgpCodec[T]](recs map[K]P) func(func([]byte) error) error {
	each := iterateRecords(recs, false)
	return func(yield func([]byte) error) error {
		var buf []byte
		return each(func(rec *T) (err error) {
			if buf, err = P(rec).MarshalMsg(buf[:0]); err != nil {
				return err
			}
			return yield(buf)
		})
	}
}

func iterateRecords[K comparable, T any, P msgpCodec[T]](recs map[K]P, deepCopy bool) func(func(*T) error) error {
	all := slices.Collect(maps.Values(recs)) // later commits modify the map
	return func(yield func(*T) error) error {
		for _, rec := range all {
			c, err := (*T)(rec), error(nil)
			if deepCopy {
				c, err = clone[T](rec)
			}
			if err == nil {
				err = yield(c)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
}
