package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/schedtable"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

//msgp:ignore Flush VersionKey ChangedRun TickRow PackedEvents Image

// A Flush holds the state changes since the last write to disk, up to log index
// Meta.Index. A backend writes it in one durable transaction. The records are
// immutable; the maps belong to the Flush.
type Flush struct {
	Meta Meta

	// Runs is not sorted. A run that finished and was retried appears more than
	// once, in order.
	Runs []ChangedRun

	// A schedule keeps its Number until its tombstone is pruned. The flush that removes it
	// or reuses its ID also deletes a version of that number.
	Schedules map[string]*Schedule // nil: deleted

	Queues    map[string]*Queue
	Sessions  map[uint64]*Session             // nil: deleted
	Uniques   map[string]*Unique              // nil: free
	Paces     map[string]*Rated               // rate limiter states; nil: deleted
	Calendars map[string]*Calendar            // nil: deleted
	Records   map[string]*Record              // nil: deleted
	Versions  map[VersionKey]*ScheduleVersion // nil: deleted
	Tasks     []string                        // newly registered
	Segments  map[SegmentKey]*Segment         // nil: deleted
	Arrivals  map[uint64]*Arrivals            // pages of recent run IDs, by page number; nil: deleted
	Dropped   []SegmentKey                    // dropped in order, before this flush's rows are added
	Keeps     map[SegmentKey]*Keep            // rows to retain, by dropped segment
	Ticks     []TickRow                       // in decision order
	Events    []PackedEvents                  // one element per log entry that emitted events

	// Redacted maps deleted runs to the log index of their deletion. If it is not empty,
	// the backend passes all stored events, including Events, to [Flush.RedactEvents].
	// The zero ID maps to the log index up to which filters are redacted.
	Redacted map[RunID]uint64

	deleted  map[RunID]uint64     // log index by run that [DeleteRuns] deleted
	finished finishedRunIndex     // index of Runs
	runsHint int                  // initial capacity of Runs
	packed   []packedSchedule     // see Rest
	splitter *schedtable.Splitter // for Rest; only one flush uses it at a time

	payloadBytes int // see [State.DirtyBytes]
	evictNext    int // position of [State.Evict] in Runs

	replaced []*Run // earlier versions of Runs; see [State.FlushedRuns]

	// replacedSchedules holds the earlier versions of Schedules by number, or nil for a new
	// number; see storeops.Table.FlushedSchedule.
	replacedSchedules map[uint64]*scheduleEntry
}

// VersionKey identifies a version of a schedule.
type VersionKey struct {
	Number  uint64 // Schedule.Number
	Version uint64
}

// A ChangedRun is the latest record of a changed run and where the backend stores it.
type ChangedRun struct {
	ID  RunID
	Run *Run // nil: there is nothing to write

	// Final rows go to the history, into Segment; the others are live rows.
	Final   bool
	Segment SegmentKey

	// Gone means that a live row from an earlier flush may exist and must be deleted.
	Gone bool

	// Deleted means that the run's row in Segment, if it has one, must be deleted. Run is nil.
	Deleted bool
}

// Before returns where a retried run was stored before the retry. Finishing wrote the
// run to a history [Segment], and the retry made that record obsolete. The backend must
// delete it, so that each run has only one record. ok is false if there is none.
func (c *ChangedRun) Before() (at SegmentKey, ok bool) {
	if c.Run == nil || c.Run.More == nil || c.Run.More.Home == 0 {
		return SegmentKey{}, false
	}
	return SegmentKey{RunSegment, c.ID.hour(), c.Run.More.Home - 1}, true
}

// TickRow pairs the outcome of a schedule's tick with the [Segment] to store it in.
type TickRow struct {
	Segment SegmentKey
	Tick    Tick
}

// PackedEvents holds the encoded events of one log entry; see [UnpackEvents].
type PackedEvents struct {
	Index uint64
	Data  []byte
}

// Meta holds the state's log position, clocks, counters and cluster metadata.
type Meta struct {
	Format   uint16 `msg:"f"` // format level required to read the state; 0 if nothing was committed
	Level    uint16 `msg:"l"` // the cluster's active format level
	Index    uint64 `msg:"i"` // last applied log index
	Term     uint64 `msg:"t"` // its term
	Elapsed  int64  `msg:"e"`
	Wall     int64  `msg:"w"`
	Fence    uint64 `msg:"g"`           // last assigned fencing token
	Session  uint64 `msg:"s"`           // last assigned session ID
	Schedule uint64 `msg:"c"`           // last assigned schedule number
	Record   uint64 `msg:"d,omitempty"` // last assigned record version

	Leap  *Leap   `msg:"j,omitempty"`  // unverified downtime estimate, or nil; immutable
	Known *Moment `msg:"k,omitempty"`  // last reading of a leader's synchronized clock, or nil; immutable
	Boot  *Boot   `msg:"bt,omitempty"` // of the last leader's machine, or nil; immutable; level 6

	Correction *LeapCorrection `msg:"jc,omitempty"` // nil unless one is in progress; immutable; level 2

	Named     uint64 `msg:"r,omitempty"` // last index that enqueued caller-chosen IDs
	Forgotten uint64 `msg:"b,omitempty"` // log index up to which recent run IDs ([Arrivals]) were discarded

	// Pruned is the end, in ns, of the latest day with pruned tick history. An
	// earlier tick may have run even if it has no row.
	Pruned int64 `msg:"p,omitempty"`
	// Dropped is the latest write time, in ns elapsed, of any pruned run segment.
	// Runs that finished before it may have no record.
	Dropped int64 `msg:"h,omitempty"`

	// FreedIDs is the latest timestamp, in Unix ms, that the ID of a deleted run may have. Level 10.
	FreedIDs int64 `msg:"fi,omitempty" json:",omitempty"`

	// These fields require format level 3; see [Purge].
	Unpurged int64  `msg:"pu,omitempty"` // ns elapsed of the first deletion since the last purge, or 0
	Purge    uint64 `msg:"pi,omitempty"` // log index of the last purge
	PurgeDue int64  `msg:"pd,omitempty"` // ns elapsed at which the nodes perform it

	PurgeRedacts bool `msg:"pr,omitempty"` // the last purge was requested at level 4, so it covers the audit log

	Omitted []OmittedStep `msg:"om,omitempty"` // oldest first; immutable; level 3

	// Unawaited holds the latest workflow of each task that succeeded with [Steps].Unawaited. It
	// is like Omitted, and requires level 10.
	Unawaited []OmittedStep `msg:"ua,omitempty" json:",omitempty"`

	Kept []KeptResultNotice `msg:"kr,omitempty"` // oldest first; immutable; level 6

	Crashing []TaskCrashes `msg:"cr,omitempty"` // sorted by task; immutable; level 4
	Exits    []ProcessExit `msg:"ex,omitempty"` // recent crashes and OOM kills without Report, oldest first; immutable; level 5
	Losses   *LossHistory  `msg:"ls,omitempty"` // nil until a process is lost; level 5

	Cluster string       `msg:"n,omitempty"` // cluster ID, assigned by the first leader
	Nodes   []NodeRecord `msg:"m,omitempty"` // sorted by ID; immutable
	Origin  *Origin      `msg:"o,omitempty"` // nil unless restored from a backup; immutable

	// These fields require format level 6; see [State.HeldRuns].
	RestoredHub bool            `msg:"rh,omitempty"` // set by a restore, until the runs are held
	Unchecked   []UncheckedSite `msg:"us,omitempty"` // nil unless a run is held; immutable

	// Digest identifies the entries applied at format level 8 or later, or is 0. Replicas
	// with the same Index and different digests have diverged.
	Digest uint64 `msg:"dg,omitempty"`

	Legacy *Legacy `msg:"lg,omitempty"` // nil unless a migration is unfinished; never changed in place
}

// An OmittedStep is a workflow step that did not run because its declaration was
// invalid, although the handler did not read the error. The run may still succeed, so
// the latest one of each task is kept apart from the run, for a day.
type OmittedStep struct {
	Task  string `msg:"t"`
	Run   RunID  `msg:"r"`
	Error string `msg:"e"`
	Until int64  `msg:"u"` // ns elapsed

	// Unordered marks a run that omitted no step, but could not keep its goroutines in
	// order. It requires level 4.
	Unordered bool `msg:"uo,omitempty"`
	// Repeated marks a run that omitted no step, but gave a new step the input of a
	// recorded one. It requires level 9.
	Repeated bool `msg:"rp,omitempty"`
	// Blocked marks a run that omitted no step, but has a branch that blocked outside of
	// a wait. It requires level 9.
	Blocked bool `msg:"bl,omitempty"`
}

// Origin identifies the backup from which a cluster was restored. Both clusters
// share the log up to Index.
type Origin struct {
	Cluster string `msg:"n"` // ID of the source cluster
	Index   uint64 `msg:"i"` // log index of the backup
}

// Arrivals is a page of the IDs of recently enqueued or retried runs, in log order.
type Arrivals struct {
	Number  uint64    `msg:"n"` // page number
	Runs    []RunID   `msg:"r"`
	Entries []Arrived `msg:"e"`

	// MergedInto[i], if present and nonzero, is the run that the debounced call with
	// ID Runs[i] updated. It is set from [Level2], for calls that a client may repeat.
	MergedInto []RunID `msg:"m,omitempty"`
}

// Arrived counts the runs that one log entry enqueued or retried; see [Arrivals].
type Arrived struct {
	Index uint64 `msg:"i"`
	Runs  uint32 `msg:"r"`
}

// Unique records which run holds a unique key. It gets its own row on disk only after
// the run finishes. The row is kept until [Spec].UniqueFor after the run's creation.
type Unique struct {
	Key    string `msg:"k"` // task, NUL, key
	Holder RunID  `msg:"h"`
	Until  int64  `msg:"u"` // ns elapsed
}

// TakeFlush returns the changes since the last call, for the caller to write to disk,
// or nil if there are none. The state keeps them in memory for queries until the
// caller calls [State.Flushed]. A failed write must be retried before taking another
// Flush. Cost: O(sessions + changes).
func (s *State) TakeFlush() *Flush {
	if s.flushing != nil {
		panic("store: TakeFlush called with a flush in progress")
	}
	if s.dirty.rows() == 0 && s.dirty.Meta.Index == s.meta.Index {
		return nil
	}

	f := s.dirty
	s.queueTable.usage.addToFlush(f)
	f.Meta, f.splitter = s.meta, &s.scheduleTable.splitter
	s.sessionTable.addToFlush(f)
	s.historySegmentTable.addToFlush(f)
	s.streams.addToFlush(f)
	s.runTable.objectives.addToFlush(f)
	s.runTable.recent.addToFlush(f)

	s.queueTable.evictIdle()

	s.flushing, s.dirty = f, newFlush(len(f.Runs))
	s.dirty.Meta.Index = f.Meta.Index
	s.flushNumber++
	return f
}

// Flushed records that f, the last result of [State.TakeFlush], is on disk.
func (s *State) Flushed(f *Flush) {
	if s.flushing != f {
		panic("store: Flushed must be called with the last result of TakeFlush")
	}
	s.flushing = nil
	s.scheduleTable.installPacked(f)
}

const maxRunsHint = 1 << 17

func newFlush(runs int) *Flush {
	return &Flush{
		runsHint:  min(runs, maxRunsHint),
		Schedules: make(map[string]*Schedule), Queues: make(map[string]*Queue),
		Sessions: make(map[uint64]*Session), Uniques: make(map[string]*Unique), Paces: make(map[string]*Rated),
		Segments: make(map[SegmentKey]*Segment), Calendars: make(map[string]*Calendar), Records: make(map[string]*Record),
		Versions: make(map[VersionKey]*ScheduleVersion), Arrivals: make(map[uint64]*Arrivals), Keeps: make(map[SegmentKey]*Keep),
	}
}

// addRun appends an empty element to Runs and returns its index. Runs is allocated
// on first use, so an idle scheduler allocates nothing.
func (f *Flush) addRun() uint32 {
	if f.Runs == nil {
		f.Runs, f.finished = make([]ChangedRun, 0, f.runsHint), newFinishedRunIndex(f.runsHint)
	}
	if len(f.Runs) == cap(f.Runs) {
		f.Runs = slices.Grow(f.Runs, len(f.Runs)) // append would copy a large slice four times as often
	}
	f.Runs = append(f.Runs, ChangedRun{})
	return uint32(len(f.Runs) - 1)
}

func (f *Flush) rows() int {
	return len(f.Runs) + len(f.Schedules) + len(f.Queues) + len(f.Sessions) + len(f.Uniques) + len(f.Paces) +
		len(f.Calendars) + len(f.Records) + len(f.Versions) + len(f.Tasks) + len(f.Segments) + len(f.Arrivals) + len(f.Ticks) + len(f.Events)
}

// An Image is a snapshot of the stored state at one log index, as read by [State.Load].
// Its function fields are iterators. Each calls yield once per record and stops at the
// first error. The State takes ownership of the records.
type Image struct {
	Meta      Meta
	Runs      func(yield func(*Run) error) error
	Schedules func(yield func(row []byte) error) error // encoded, and valid during the call
	Queues    func(yield func(*Queue) error) error
	Sessions  func(yield func(*Session) error) error
	Uniques   func(yield func(*Unique) error) error
	Paces     func(yield func(*Rated) error) error
	Calendars func(yield func(*Calendar) error) error
	Records   func(yield func(*Record) error) error
	Tasks     func(yield func(string) error) error
	Segments  func(yield func(*Segment) error) error
	Arrivals  func(yield func(*Arrivals) error) error

	NumSchedules int // including tombstones

	// ScanRuns is an optional, faster form of Runs, used by a state that evicts
	// runs. It may reuse the Run and its Input once yield returns.
	ScanRuns func(yield func(*Run) error) error

	scanSchedules storebridge.ScheduleScan // replaces Schedules, unless it is nil
}
