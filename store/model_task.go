package store

// TaskDefaults holds the options that a task was declared with. They apply to runs
// that are enqueued or scheduled by name. A value is immutable once it is stored.
type TaskDefaults struct {
	Task   string `msg:"t"`
	Spec   *Spec  `msg:"s,omitempty"` // nil if all its options are the built-in ones
	Meta   []Pair `msg:"m,omitempty"`
	Unique string `msg:"u,omitempty"`
	Clock  Clock  `msg:"k,omitempty"` // with Due, as in [NewRun]
	Due    int64  `msg:"d,omitempty"`

	// Debounce has no Key if it only supplies MaxDelay to debounced calls.
	Debounce *Debounce `msg:"db,omitempty"`

	Command *CommandInfo `msg:"c,omitempty"` // nil for other tasks; level 6
	Handler *HandlerInfo `msg:"h,omitempty"` // nil unless the handler is written in Go; level 7

	// ChosenAttempts is as in [Spec]. It is ignored below format level 10.
	ChosenAttempts bool `msg:"ca,omitempty" json:",omitempty"`

	Objective *Objective `msg:"ob,omitempty" json:",omitempty"` // never copied to runs or schedules; level 10

	// Varying is the task's [TaskVersions].Varying, in the defaults that a [State] returns.
	Varying []string `msg:"-" json:"-"`

	// Marks is likewise its [TaskVersions].Marks.
	Marks *PlacementMarks `msg:"-" json:"-"`
}

// An Objective states what is normal for the runs of a task.
type Objective struct {
	Within   int64   `msg:"w,omitempty"` // ns from when a run is first due until it should have succeeded; 0 for no limit
	Tolerate float64 `msg:"t,omitempty"` // the share of runs that may fail, expire or be late
	Every    int64   `msg:"e,omitempty"` // ns between successes; 0 for no limit
}

// HandlerInfo describes which JSON fields of its input a handler reads, so that another
// release can be compared with it.
//
// The objects of the input's type are numbered from 1, since a type may contain itself. The
// number 0 stands for a value that is read as a whole. A list has the number of its elements.
type HandlerInfo struct {
	Input  uint32       `msg:"i,omitempty"` // the number of the input itself
	Fields []InputField `msg:"f,omitempty"` // sorted by Object

	// Nullable tells for each of Fields whether it can be nil. It is empty below level 8.
	Nullable []bool `msg:"nl,omitempty"`
}

// An InputField is a member of an object in a [HandlerInfo].
type InputField struct {
	Object uint32 `msg:"o"`
	Name   string `msg:"n,omitempty"` // matches regardless of case; empty for every member of a map
	Value  uint32 `msg:"v,omitempty"` // the number of its value
}

// CommandInfo describes a task that runs a program or sends an HTTP request, so that nodes
// without its handler can list it and check its input.
type CommandInfo struct {
	Description string `msg:"d,omitempty"` // with secrets masked
	Params      []Pair `msg:"p,omitempty"` // the pattern of each parameter, sorted by name
}

// Empty reports whether d sets no option of a run.
func (d *TaskDefaults) Empty() bool {
	return d.Spec == nil && len(d.Meta) == 0 && d.Unique == "" && d.Due == 0 && d.Debounce == nil
}

// SetDefaults registers the defaults of a session's tasks, in place of any that the
// session registered before. It requires format level 3.
type SetDefaults struct {
	Session uint64         `msg:"s,omitempty"` // ignored in an [OpenSession]
	Tasks   []TaskDefaults `msg:"t"`
	Started bool           `msg:"f,omitempty"` // the process has just started, rather than reconnected

	// Update, if set, also changes the session. It requires format level 4, and is
	// ignored in an [OpenSession].
	Update *SessionUpdate `msg:"u,omitempty"`

	Edition uint16 `msg:"ed,omitempty"` // see [Session]; requires format level 10

	CountsCanceled bool `msg:"cc,omitempty"` // see [Session]; requires format level 10
}

// A SessionUpdate replaces the tasks of an open session, which keeps its leases.
type SessionUpdate struct {
	Tasks   []string `msg:"t,omitempty"` // as in [OpenSession], like Asks and Uses
	Asks    []string `msg:"a,omitempty"`
	Uses    []string `msg:"q,omitempty"`
	Warning string   `msg:"w,omitempty"` // see [Session]
	Slots   uint32   `msg:"c,omitempty"` // 0 keeps the current number; level 5
	Reload  string   `msg:"r,omitempty"` // an edit of the commands file, for the audit log; level 6
}

// TaskDefaultsSpace is the [Record] namespace of task defaults. The record's key is the
// task's name, and its data is an encoded [TaskVersions].
const TaskDefaultsSpace = "\x01task-defaults"

// TaskVersions lists the competing definitions of a task, the preferred one first.
// Only the first can be without a session.
type TaskVersions struct {
	All []TaskVersion `msg:"v"`

	// First has the options, metadata and generation with which the task was first
	// registered. It is nil if that was before level 7.
	First *TaskVersion `msg:"f,omitempty"`

	// Earlier holds the last versions that have left All, the latest first. Their defaults
	// have only a Task and a Handler. Level 7.
	Earlier []TaskVersion `msg:"e,omitempty"`

	// Recent is like Earlier, but has the last distinct options and metadata. Level 8.
	Recent []TaskVersion `msg:"r,omitempty" json:",omitempty"`

	// Varying lists, sorted, on what live processes of one generation have disagreed:
	// "tenant", or a label such as "requires=region". Schedules do not follow the task in
	// those; see [CallerOptions]. Level 8.
	Varying []string `msg:"p,omitempty" json:",omitempty"`

	// Unconfirmed lists the entries of Varying that await a [SettleVarying]. Level 8.
	Unconfirmed []string `msg:"u,omitempty" json:",omitempty"`

	// Marks is nil unless the task has varied. Level 9.
	Marks *PlacementMarks `msg:"m,omitempty" json:",omitempty"`
}

// PlacementMarks describes how a task varies by process. A value is immutable once it is stored.
type PlacementMarks struct {
	All  []PlacementMark `msg:"a,omitempty"` // sorted by Option; none for what began to vary at level 8
	Last uint64          `msg:"n,omitempty"` // the highest Number so far

	// Omitted lists the varying labels that a live process does not require. A schedule without
	// a value for one of them does not inherit it.
	Omitted []string `msg:"o,omitempty"`

	LeftAt int64 `msg:"e,omitempty"` // ns elapsed at which a version was last removed
}

// A PlacementMark describes one entry of [TaskVersions].Varying.
type PlacementMark struct {
	Option string `msg:"o"`

	// Pinned is the value that schedules inherited when the disagreement began. Those whose
	// [CallerOptions].Mark is below Number keep it, unless they were set with one of Regions.
	Number uint64         `msg:"n,omitempty"`
	Pinned PlacementValue `msg:"p"`

	// Regions has the values that processes have declared since, except in superseded generations.
	Regions []PlacementValue `msg:"r,omitempty"`

	// Unreplaced has the values that any process has declared since, and that no reload has
	// replaced. The mark ends when one is left.
	Unreplaced []PlacementValue `msg:"u,omitempty"`
}

// A PlacementValue is a tenant, or the accepted values of one label. The zero value is none.
type PlacementValue struct {
	Tenant string `msg:"t,omitempty"`
	Labels []Pair `msg:"l,omitempty"`
}

// SettleVarying is the leader's decision on entries of [TaskVersions].Varying. It requires
// format level 8.
type SettleVarying struct {
	Task      string   `msg:"t"`
	Confirmed []string `msg:"c,omitempty"` // connected processes disagree on these
	Withdrawn []string `msg:"w,omitempty"` // the process that disagreed was gone; ignored once confirmed

	// Ended is an operator's decision instead: these no longer vary. Level 9.
	Ended []string `msg:"e,omitempty" json:",omitempty"`
}

// A TaskVersion is a task's defaults as one release of an application declares them.
type TaskVersion struct {
	ID       uint64       `msg:"i"` // hash of the next three fields; see [Session].Defaults
	Defaults TaskDefaults `msg:"d"`
	App      string       `msg:"y,omitempty"`
	Gen      uint64       `msg:"g,omitempty"`

	Unused bool  `msg:"x,omitempty"` // no session has this version
	Since  int64 `msg:"e,omitempty"` // ns elapsed at which Unused last changed

	// The kinds of sessions that have registered the version. A site counts as a worker. Level 7.
	OnNode   bool `msg:"n,omitempty"`
	OnWorker bool `msg:"w,omitempty"`

	Last *LastHandler `msg:"l,omitempty"` // set with Unused; level 7
}

// A LastHandler describes the last process that had a [TaskVersion].
type LastHandler struct {
	Node   string   `msg:"n"`
	Remote bool     `msg:"r,omitempty"`
	Pool   uint64   `msg:"p"`           // hash of its labels and resources
	Peers  []string `msg:"t,omitempty"` // some of its other tasks
}
