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
	// evicted first. Default: 100,000 each.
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

// database holds a Store's contents, as immutable records that a State may share.
type database struct {
	meta   store.Meta
	config []byte

	runs      map[store.RunID]*store.Run
	schedules map[string]*store.Schedule
	calendars map[string]*store.Calendar
	records   map[string]*store.Record
	versions  map[store.VersionKey]*store.ScheduleVersion
	queues    map[string]*store.Queue
	sessions  map[uint64]*store.Session
	uniques   map[string]*store.Unique
	paces     map[string]*store.Rated
	tasks     map[string]struct{}
	segments  map[store.SegmentKey]*store.Segment
	arrivals  map[uint64]*store.Arrivals

	history historySegmentSet[store.RunID, *store.Run]
	ticks   historySegmentSet[tickKey, *store.Tick]

	journal      []store.PackedEvents
	journalBytes int64
}

func newDatabase() *database {
	return &database{
		runs:      make(map[store.RunID]*store.Run),
		schedules: make(map[string]*store.Schedule),
		calendars: make(map[string]*store.Calendar),
		records:   make(map[string]*store.Record),
		versions:  make(map[store.VersionKey]*store.ScheduleVersion),
		queues:    make(map[string]*store.Queue),
		sessions:  make(map[uint64]*store.Session),
		uniques:   make(map[string]*store.Unique),
		paces:     make(map[string]*store.Rated),
		tasks:     make(map[string]struct{}),
		segments:  make(map[store.SegmentKey]*store.Segment),
		arrivals:  make(map[uint64]*store.Arrivals),
		history:   newHistorySegmentSet[store.RunID, *store.Run](store.RunID.Compare),
		ticks:     newHistorySegmentSet[tickKey, *store.Tick](tickKey.compare),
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

// Commit stores a flush (a set of state changes) and the cluster configuration at
// its log index. A nil configuration means unchanged. Commit is idempotent, and
// retains the flush's records but not its maps. Errors: [store.ErrBehind],
// [store.ErrClosed], [store.ErrEvicted].
func (s *Store) Commit(f *store.Flush, configuration []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := s.db
	if s.closed {
		return store.ErrClosed
	}

	if f.Evicted() {
		return fmt.Errorf("commit of index %d: %w", f.Meta.Index, store.ErrEvicted)
	}
	known := k.meta.Format != 0
	if known && f.Meta.Index < k.meta.Index {
		return fmt.Errorf("commit of index %d: %w", f.Meta.Index, store.ErrBehind)
	}

	if configuration != nil {
		k.config = bytes.Clone(configuration)
	}
	if known && f.Meta.Index == k.meta.Index {
		return nil
	}

	k.meta = f.Meta
	k.putHistory(f)
	k.putLive(f)
	k.history.trim(s.opts.FinalRuns)
	k.ticks.trim(s.opts.Ticks)
	k.trimJournal(s.opts.JournalBytes)
	return nil
}

func (k *database) putHistory(f *store.Flush) {
	for _, key := range f.Dropped {
		k.retainSteps(key, f.Keeps[key])
		k.dropSegment(key)
	}
	for key, seg := range f.Segments {
		if seg == nil {
			k.dropSegment(key)
		}
	}

	for i := range f.Runs {
		c := &f.Runs[i]
		if c.Gone || c.Final {
			delete(k.runs, c.ID)
		}

		// Delete the previous row of a retried run.
		if before, had := c.Before(); had {
			k.history.remove(before, c.ID)
		}
		switch {
		case c.Run == nil:
		case c.Final:
			k.history.put(c.Segment, c.ID, c.Run)
		default:
			k.runs[c.ID] = c.Run
		}
	}

	for i := range f.Ticks {
		t := f.Ticks[i].Tick
		k.ticks.put(f.Ticks[i].Segment, keyOf(&t), &t)
	}
	for _, e := range f.Events {
		k.journal = append(k.journal, e)
		k.journalBytes += eventBytes(e)
	}
}

// retainSteps saves workflow steps that are still needed from a history segment
// that is about to be deleted. It copies each step for which keep.Has is true to
// the segment keep.To.
func (k *database) retainSteps(key store.SegmentKey, keep *store.Keep) {
	seg := k.history.segments[key]
	if seg == nil || keep == nil {
		return
	}
	for id, r := range seg.rows {
		if keep.Has(r) {
			k.history.put(keep.To, id, r)
		}
	}
}

func (k *database) dropSegment(key store.SegmentKey) {
	if key.Kind == store.TickSegment {
		k.ticks.drop(key)
	} else {
		k.history.drop(key)
	}
}

func (k *database) putLive(f *store.Flush) {
	putAll(k.schedules, f.Schedules)
	putAll(k.calendars, f.Calendars)
	putAll(k.records, f.Records)
	putAll(k.versions, f.Versions)
	putAll(k.queues, f.Queues)
	putAll(k.sessions, f.Sessions)
	putAll(k.uniques, f.Uniques)
	putAll(k.paces, f.Paces)
	putAll(k.segments, f.Segments)
	putAll(k.arrivals, f.Arrivals)
	for _, name := range f.Tasks {
		k.tasks[name] = struct{}{}
	}
}

func putAll[K comparable, R any](have, changed map[K]*R) {
	for key, rec := range changed {
		if rec == nil {
			delete(have, key)
		} else {
			have[key] = rec
		}
	}
}

func eventBytes(e store.PackedEvents) int64 { return int64(len(e.Data)) + 8 }

func (k *database) trimJournal(bound int64) {
	n := 0
	for ; k.journalBytes > bound && n < len(k.journal)-1; n++ {
		k.journalBytes -= eventBytes(k.journal[n])
	}
	k.journal = slices.Delete(k.journal, 0, n)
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
	k := s.db
	st := store.Stats{
		Index:    k.meta.Index,
		LiveRuns: int64(len(k.runs)), FinalRuns: int64(k.history.rows), Ticks: int64(k.ticks.rows),
		JournalBytes: k.journalBytes,
	}

	const perRun, perTick = 512, 160 // estimates, to avoid a scan
	st.Bytes = (st.LiveRuns+st.FinalRuns)*perRun + st.Ticks*perTick + st.JournalBytes

	if n := len(k.journal); n > 0 {
		st.JournalFirst, st.JournalLast = k.journal[0].Index, k.journal[n-1].Index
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

func (k *database) image(deepCopy bool) *store.Image {
	tasks := slices.Sorted(maps.Keys(k.tasks))
	return &store.Image{
		Meta:      k.meta,
		Runs:      records(k.runs, deepCopy),
		Schedules: encoded(k.schedules), NumSchedules: len(k.schedules),
		Calendars: records(k.calendars, deepCopy),
		Records:   records(k.records, deepCopy),
		Queues:    records(k.queues, deepCopy),
		Sessions:  records(k.sessions, deepCopy),
		Uniques:   records(k.uniques, deepCopy),
		Paces:     records(k.paces, deepCopy),
		Segments:  records(k.segments, deepCopy),
		Arrivals:  records(k.arrivals, deepCopy),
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

func encoded[K comparable, T any, P msgpCodec[T]](recs map[K]P) func(func([]byte) error) error {
	each := records(recs, false)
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

func records[K comparable, T any, P msgpCodec[T]](recs map[K]P, deepCopy bool) func(func(*T) error) error {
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
