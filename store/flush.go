package store

//msgp:ignore Flush VersionKey ChangedRun TickRow PackedEvents Image

// A Flush is all that changed since the last one: what a backend must write, in
// one durable transaction, to be at Index. Its records are immutable; the maps
// belong to the Flush.
type Flush struct {
	Meta Meta

	// Runs are in no order of IDs. An ID that comes twice (it has ended, and was
	// taken up again) has its changes in order.
	Runs []ChangedRun

	Schedules map[string]*Schedule            // nil: deleted
	Queues    map[string]*Queue               //
	Sessions  map[uint64]*Session             // nil: gone
	Uniques   map[string]*Unique              // nil: free
	Paces     map[string]*Rated               // nil: forgotten
	Calendars map[string]*Calendar            // nil: deleted
	Records   map[string]*Record              // nil: deleted
	Versions  map[VersionKey]*ScheduleVersion // nil: forgotten
	Tasks     []string                        // newly known
	Segments  map[SegmentKey]*Segment         // nil: gone
	Arrivals  map[uint64]*Arrivals            // by number; nil: forgotten
	Dropped   []SegmentKey                    // dropped in this order with all their rows, before this flush adds new ones
	Keeps     map[SegmentKey]*Keep            // by dropped segment: which rows move to another one instead
	Ticks     []TickRow                       // in the order of deciding
	Events    []PackedEvents                  // one row of the journal per entry

	ended   ended            // of Runs
	room    int              // for how many runs some is made with the first
	resting map[string]*cell // see Rest
}

// VersionKey identifies a version of a schedule.
type VersionKey struct {
	Number  uint64 // of the schedule
	Version uint64
}

// A ChangedRun is the newest version of a run that changed, and what is to become
// of its row.
type ChangedRun struct {
	ID  RunID
	Run *Run // nil: there is nothing to write

	// Final rows go to the history, into Segment; the others are live rows.
	Final   bool
	Segment SegmentKey

	// Gone says that an earlier flush may have written a live row, which is to go.
	Gone bool
}

// Before returns the segment that may have an older row of a run that had ended, and was taken up again. That row is to go:
// a run has one row, be it live or not.
func (c *ChangedRun) Before() (at SegmentKey, had bool) {
	if c.Run == nil || c.Run.More == nil || c.Run.More.Home == 0 {
		return SegmentKey{}, false
	}
	return SegmentKey{RunSegment, c.ID.hour(), c.Run.More.Home - 1}, true
}

// TickRow is a ledger row and the segment it goes to.
type TickRow struct {
	Segment SegmentKey
	Tick    Tick
}

// PackedEvents is the journal row of one log entry, see [UnpackEvents].
type PackedEvents struct {
	Index uint64
	Data  []byte
}

// Meta is the part of the state that is one small row.
type Meta struct {
	Format   uint16 `msg:"f"` // format level required to read the state; 0 if nothing was committed
	Level    uint16 `msg:"l"`
	Index    uint64 `msg:"i"` // last applied log index
	Term     uint64 `msg:"t"` // its term
	Elapsed  int64  `msg:"e"`
	Wall     int64  `msg:"w"`
	Fence    uint64 `msg:"g"`           // last fence given
	Session  uint64 `msg:"s"`           // last session number given
	Schedule uint64 `msg:"c"`           // last schedule number given
	Record   uint64 `msg:"d,omitempty"` // last version of a record given

	Leap  *Leap   `msg:"j,omitempty"` // of the elapsed clock, that is not settled; never changed in place
	Known *Moment `msg:"k,omitempty"` // when a lone node last knew its clocks to be right; nil: never; never changed in place

	Named     uint64 `msg:"r,omitempty"` // last index at which runs were enqueued under IDs of their callers' making
	Forgotten uint64 `msg:"b,omitempty"` // index up to which [Arrivals] are forgotten

	// Pruned is the end of the latest day of which retention has dropped rows of the ledger, ns. A tick before it may
	// have run although it has no row.
	Pruned int64 `msg:"p,omitempty"`
	// Dropped is when the newest row was written, ns elapsed, of the segments of runs that retention has dropped. A run that ended
	// before it may have been, although nobody knows it any more.
	Dropped int64 `msg:"h,omitempty"`

	Cluster string       `msg:"n,omitempty"` // ID of the cluster, be it of one node; "" until its first leader has named it
	Nodes   []NodeRecord `msg:"m,omitempty"` // by ID; never changed in place
	Origin  *Origin      `msg:"o,omitempty"` // nil: it did not begin with a copy; never changed in place

	Legacy *Legacy `msg:"lg,omitempty"` // nil unless a migration is unfinished; never changed in place
}

// Origin says which cluster another one was before it was restored from a copy: all up to
// Index is common to both.
type Origin struct {
	Cluster string `msg:"n"` // its ID
	Index   uint64 `msg:"i"` // log index of the copy
}

// Arrivals are some of the runs that have become live lately, in the order of the log:
// new ones, and ended ones that were taken up again.
type Arrivals struct {
	Number  uint64    `msg:"n"` // they are counted up
	Runs    []RunID   `msg:"r"`
	Entries []Arrived `msg:"e"`
}

// Arrived says how many of the runs are of the entry at Index.
type Arrived struct {
	Index uint64 `msg:"i"`
	Runs  uint32 `msg:"r"`
}

// Unique is a unique key that is held by a run that has ended (UniqueFor), or of
// a live run. Only the former are rows of their own.
type Unique struct {
	Key    string `msg:"k"` // task, NUL, key
	Holder RunID  `msg:"h"`
	Until  int64  `msg:"u"` // ns elapsed
}

// TakeFlush takes what changed since the last call, or nil if nothing did. The
// state goes on answering for the taken rows until [State.Flushed]; a flush that
// failed is retried by its taker, which must not take another meanwhile.
// Cost: O(sessions + queues), however much changed.
func (s *State) TakeFlush() *Flush {
	if s.taken != nil {
		panic("store: TakeFlush before the last one was flushed")
	}
	if s.dirty.empty() && s.dirty.Meta.Index == s.meta.Index {
		return nil
	}

	f := s.dirty
	s.queues.meters.take(f)
	f.Meta = s.meta
	s.sessions.take(f)
	s.history.take(f)
	s.runs.lately.take(f)

	s.queues.forgetIdle()

	s.taken, s.dirty = f, newFlush(len(f.Runs))
	s.dirty.Meta.Index = f.Meta.Index
	s.window++
	return f
}

// Flushed notes that f, the last taken flush, is on disk.
func (s *State) Flushed(f *Flush) {
	if s.taken != f {
		panic("store: Flushed with another flush than the one taken")
	}
	s.taken = nil
	s.schedules.rest(f)
}

// maxForeseen bounds the room that is made for changed runs before there are any.
const maxForeseen = 1 << 17

// newFlush returns an empty flush that is expected to have as many changed runs as the one before it.
func newFlush(runs int) *Flush {
	return &Flush{
		room:      min(runs, maxForeseen),
		Schedules: make(map[string]*Schedule), Queues: make(map[string]*Queue),
		Sessions: make(map[uint64]*Session), Uniques: make(map[string]*Unique), Paces: make(map[string]*Rated),
		Segments: make(map[SegmentKey]*Segment), Calendars: make(map[string]*Calendar), Records: make(map[string]*Record),
		Versions: make(map[VersionKey]*ScheduleVersion), Arrivals: make(map[uint64]*Arrivals), Keeps: make(map[SegmentKey]*Keep),
	}
}

// addRun returns the place of another changed run. Room is made with the first: a list that grows step by step would copy them all several times,
// and a scheduler that rests needs none.
func (f *Flush) addRun() uint32 {
	if f.Runs == nil {
		f.Runs, f.ended = make([]ChangedRun, 0, f.room), newEnded(f.room)
	}
	f.Runs = append(f.Runs, ChangedRun{})
	return uint32(len(f.Runs) - 1)
}

func (f *Flush) rows() int {
	return len(f.Runs) + len(f.Schedules) + len(f.Queues) + len(f.Sessions) + len(f.Uniques) + len(f.Paces) +
		len(f.Calendars) + len(f.Records) + len(f.Versions) + len(f.Tasks) + len(f.Segments) + len(f.Arrivals) + len(f.Ticks) + len(f.Events)
}

func (f *Flush) empty() bool { return f.rows() == 0 }

// An Image is a whole state at one index, read from a backend by [State.Load].
// Its functions call yield with each record until it returns an error, and
// return that error or their own; records become the state's.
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

	NumSchedules int // with those that were deleted
}
