package store

import (
	"cmp"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// TriggerKind identifies the type of a [Trigger].
type TriggerKind uint8

// The kinds of triggers.
const (
	_               TriggerKind = iota
	TriggerCron                 // Expr in Zone
	TriggerEvery                // fixed interval Every on the elapsed clock
	TriggerTimes                // the listed instants
	TriggerCustom               // a Go trigger registered as Name, with Params
	TriggerDelay                // fixed delay Every after the previous run finishes
	TriggerAfterAll             // once all schedules in After have succeeded since the previous tick
)

// A Trigger specifies when a schedule ticks. It is plain replicated data, evaluated
// outside this package.
type Trigger struct {
	Kind    TriggerKind `msg:"k"`
	Expr    string      `msg:"e,omitempty"`
	Zone    string      `msg:"z,omitempty"` // IANA name; "" is UTC
	Dialect uint32      `msg:"d,omitempty"` // cron syntax that Expr may use
	Version uint32      `msg:"v,omitempty"` // version of the dialect's semantics
	DST     uint8       `msg:"s,omitempty"` // policy for daylight saving time transitions
	HashKey string      `msg:"h,omitempty"` // seeds jitter and the H cron syntax; "" is the schedule's ID

	After  []string `msg:"a,omitempty"` // IDs of schedules, sorted
	Every  int64    `msg:"i,omitempty"` // ns
	Times  []int64  `msg:"t,omitempty"` // ns wall, sorted
	Jitter int64    `msg:"j,omitempty"` // maximum delay in ns; see [Schedule.Jitter]
	From   int64    `msg:"f,omitempty"` // ns wall; no tick before it
	Until  int64    `msg:"u,omitempty"` // ns wall; no tick at or after it

	Name   string `msg:"n,omitempty"`
	Params []byte `msg:"p,omitempty"`

	Except []Exclusion `msg:"x,omitempty"` // no tick within any of them

	// OncePer holds through changes of the trigger; see [PeriodPlan]. Level 7.
	OncePer Period `msg:"o,omitempty" json:",omitempty"`
}

// A Period is a unit of a trigger's local calendar in which it ticks at most once.
type Period uint8

// The periods. The zero value means no limit.
const (
	_           Period = iota
	PeriodDay          // from midnight
	PeriodWeek         // from Monday
	PeriodMonth        // from the 1st
)

// String returns "day", "week" or "month", or "" for the zero Period.
func (p Period) String() string { return enumName([]string{"", "day", "week", "month"}, p) }

// TickClock returns the clock, wall or monotonic, on which the trigger's ticks are timed.
func (t *Trigger) TickClock() Clock {
	if t.Kind == TriggerEvery || t.Kind == TriggerDelay || t.Kind == TriggerAfterAll {
		return Elapsed
	}
	return Wall
}

// Uses reports whether the trigger skips the times in the named calendar.
func (t *Trigger) Uses(calendar string) bool {
	return slices.ContainsFunc(t.Except, func(x Exclusion) bool { return x.Calendar == calendar })
}

// An Exclusion is a set of times at which a schedule must not fire. The times are
// given by one of Days, Spans, ICS and Calendar, or by Expr and Length.
type Exclusion struct {
	Days     []int32 `msg:"d,omitempty"` // whole days in the trigger's zone, counted from 1970-01-01, sorted
	Spans    []Span  `msg:"s,omitempty"` // ns wall, To not included, sorted
	Expr     string  `msg:"e,omitempty"` // cron expression in the trigger's zone: a window begins at each of its firings
	Length   int64   `msg:"l,omitempty"` // window length, ns
	ICS      []byte  `msg:"i,omitempty"` // the events of an iCalendar file
	Calendar string  `msg:"c,omitempty"` // the times of the named calendar

	// WorkingDays makes the entry add ticks instead of removing them: on each day
	// that it overlaps, a cron trigger ignores its day-of-week field. It requires [Level2].
	WorkingDays bool `msg:"w,omitempty" json:",omitempty"`

	// DefinesZones means that ICS depends on a VTIMEZONE. It requires [Level2].
	DefinesZones bool `msg:"z,omitempty" json:",omitempty"`
}

func storesExclusion(matches func(Exclusion) bool) func(*Command) bool {
	return func(c *Command) bool {
		return c.Schedule != nil && slices.ContainsFunc(c.Schedule.Schedule.Trigger.Except, matches) ||
			c.Calendar != nil && slices.ContainsFunc(c.Calendar.Calendar.Except, matches)
	}
}

// A Calendar is a named set of times, such as holidays, that schedules can skip.
type Calendar struct {
	Name    string      `msg:"n"`
	Version uint64      `msg:"v"`           // incremented by every change
	Except  []Exclusion `msg:"x,omitempty"` // must not refer to other calendars
	Changed int64       `msg:"h"`           // ns wall

	Author string `msg:"u,omitempty" json:",omitempty"` // of the last change; level 7
}

// Overlap is the policy for a tick while an earlier run of its schedule is unfinished.
type Overlap uint8

// The overlap policies.
const (
	OverlapSkip    Overlap = iota // skip the tick, or merge it into a pending run
	OverlapAllow                  // run concurrently
	OverlapQueue                  // queue up to QueueMax starts
	OverlapReplace                // cancel the earlier run
)

// CatchUp is the policy for missed ticks.
type CatchUp uint8

// The catch-up policies.
const (
	CatchUpLatest CatchUp = iota // run the latest and merge the others into it
	CatchUpNone                  // run none
	CatchUpAll                   // run the last MaxCount in order
)

// String returns the policy's name.
func (c CatchUp) String() string { return enumName([]string{"latest", "none", "all"}, c) }

// A Schedule is a recurring job's definition and tick state. Records are immutable
// once they are in a [State].
type Schedule struct {
	ID      string  `msg:"i"` // earlier releases require ID and Spec to come first
	Spec    *Spec   `msg:"p"`
	Number  uint64  `msg:"#"` // sequential, never reused
	Version uint64  `msg:"v"` // increases when the definition changes
	Trigger Trigger `msg:"t"`

	Input []byte `msg:"n,omitempty"`
	Meta  []Pair `msg:"m,omitempty"`

	Overlap   Overlap `msg:"o,omitempty"`
	CatchUp   CatchUp `msg:"c,omitempty"`
	MaxAge    int64   `msg:"a,omitempty"`  // ns; older ticks never run; 0 = no limit
	QueueMax  uint32  `msg:"ql,omitempty"` // maximum queued starts under OverlapQueue
	MaxCount  uint32  `msg:"mc,omitempty"` // maximum missed ticks that CatchUpAll runs; 0 = no limit
	Pace      int64   `msg:"pc,omitempty"` // ns between catch-up starts
	MaxRuns   uint64  `msg:"mr,omitempty"` // limit on Fired; 0 = no limit
	Paused    bool    `msg:"z,omitempty"`
	PausedAt  int64   `msg:"w,omitempty"`  // ns wall
	App       string  `msg:"y,omitempty"`  // the application that declares it
	Gen       uint64  `msg:"g,omitempty"`  // generation of that application
	Declared  uint64  `msg:"dc,omitempty"` // hash of the definition last declared in code; 0 if there was none
	CreatedAt int64   `msg:"b"`            // ns wall
	ChangedAt int64   `msg:"h"`            // ns wall
	Deleted   int64   `msg:"e,omitempty"`  // ns elapsed; nonzero marks a tombstone

	// Next is the scheduled time of the next tick on the trigger's clock, or 0 if
	// there is none. Processing must start with this tick.
	Next int64 `msg:"x,omitempty"`

	// Decided holds the time ranges, on the trigger's clock, whose ticks have been
	// processed and must not fire again. The last one grows; others result from
	// clock steps, trigger changes and backfills.
	Decided []Span `msg:"s,omitempty"`

	// Loose holds the latest provisional outcomes, of missed or merged ticks, in
	// order. They are not in Decided, so they can still fire if a wrong clock is set back.
	Loose []Tick `msg:"q,omitempty"`

	// Ledger is the ID of the tick history; 0 means Number. Wall-clock and interval
	// triggers have separate histories, because their times may collide. Other
	// retains the inactive one in case the trigger switches back.
	Ledger uint64   `msg:"lg,omitempty"`
	Other  *Decided `msg:"oc,omitempty"`

	// Pause is the latest pause on the trigger's clock, with To = 0 while it lasts.
	// Pauses with no decided tick between them are merged. CatchUp applies to its ticks.
	Pause Span `msg:"ps,omitzero"`

	// Live holds the schedule's unfinished runs, oldest first.
	Live []RunID `msg:"l,omitempty"`

	// Waiting holds the queued starts in order. Their ticks are in Decided.
	Waiting []Wait `msg:"wt,omitempty"`

	// Earlier holds the replaced triggers that ticks in Waiting still refer to.
	Earlier []EarlierTrigger `msg:"et,omitempty"`

	// Fired counts the runs created by ticks.
	Fired uint64 `msg:"fd,omitempty"`

	// Done is the latest nominal time of a successful run, on the trigger's clock.
	// A manual run counts with its creation time. Initially it is the tick before
	// the first.
	Done int64 `msg:"dn,omitempty"`

	// Failing counts the failed runs since the last success.
	Failing uint32 `msg:"fl,omitempty"`

	// Succeeded are the schedules of Trigger.After that have succeeded since the last tick.
	Succeeded []string `msg:"su,omitempty"`

	// Skips counts the consecutive ticks skipped because of runs that are still live.
	Skips uint32 `msg:"sk,omitempty"`

	// Since is the version that introduced the current trigger.
	Since uint64 `msg:"si,omitempty"`

	// Last is the highest assigned version, which is the Canary's if there is one.
	Last   uint64  `msg:"lv,omitempty"`
	Canary *Canary `msg:"cn,omitempty"`

	// Backfills counts the accepted backfill commands.
	Backfills uint64 `msg:"bf,omitempty"`

	// Pruned is set in the tombstone of a schedule that its application deleted. Level 5.
	Pruned *PrunedSchedule `msg:"pr,omitempty" json:",omitempty"`

	// Deletion is set in a tombstone. Level 7.
	Deletion *ScheduleDeletion `msg:"dl,omitempty" json:",omitempty"`

	// PausedBy is set by a [PauseSchedule] command, and DeletedBy in the tombstone that a
	// bulk deletion leaves. Level 7.
	PausedBy  *PauseOrigin  `msg:"pb,omitempty" json:",omitempty"`
	DeletedBy *BulkDeletion `msg:"db,omitempty" json:",omitempty"`

	// Period is set when a trigger with OncePer replaces or is replaced by another. Level 7.
	Period *PeriodState `msg:"pd,omitempty" json:",omitempty"`

	// KeepUntil is set in a tombstone that has outlived retention, and remains only so that its
	// period gets no second tick. It is the end of that period, in ns wall. Level 8.
	KeepUntil int64 `msg:"ku,omitempty" json:",omitempty"`

	// Declaration describes the definition whose hash is Declared. It may be nil. Level 9.
	Declaration *Declaration `msg:"de,omitempty" json:",omitempty"`

	// HasOlderRun is set if the last tick was blocked by, or merged into, a run that
	// differs from the definition and is still live. Level 9.
	HasOlderRun bool `msg:"or,omitempty" json:",omitempty"`

	// SkipsDrain makes CatchUpNone apply to the ticks that a leader cannot start because it is
	// shutting down. It is not part of the definition; see [PutSchedule]. Level 10.
	SkipsDrain bool `msg:"sd,omitempty" json:",omitempty"`
}

// A Declaration describes what code or a file last declared for a schedule, so that later
// edits can be told from it. It is immutable.
type Declaration struct {
	Own    uint64   `msg:"o"`           // hash of all but the options that come from tasks
	Fields []uint64 `msg:"f,omitempty"` // a hash of each field, opaque to this package
	Input  uint64   `msg:"i"`           // xxHash64 of the input

	// InputSince is the version as of which a declaration last changed the input, or 0.
	// [State.Apply] sets it.
	InputSince uint64 `msg:"s,omitempty"`

	// PauseIgnored is set from a change of Paused that had no effect until the next
	// [PauseSchedule] command.
	Paused       bool `msg:"p,omitempty"`
	PauseIgnored bool `msg:"g,omitempty"`

	// ByWorker is set if a remote worker sent it, rather than a node. Level 10.
	ByWorker bool `msg:"w,omitempty" json:",omitempty"`
}

// A ScheduleDeletion records who deleted a schedule, and when.
type ScheduleDeletion struct {
	Author string `msg:"u,omitempty"`
	At     int64  `msg:"a"` // ns wall
}

// A PauseOrigin records who paused a schedule.
type PauseOrigin struct {
	Author    string `msg:"u,omitempty"`
	Operation RunID  `msg:"o,omitzero"` // zero unless it was a bulk pause
	Last      uint64 `msg:"v"`          // [Schedule].Last at the time, or after it began to follow its task
}

// A BulkDeletion holds what an [UndoSchedule] command needs to restore a deleted schedule.
type BulkDeletion struct {
	Operation RunID          `msg:"o"`
	Saved     PrunedSchedule `msg:"s"`
	Owed      *OwedTicks     `msg:"w,omitempty" json:",omitempty"` // nil if there were none; level 8

	// Earlier lists the operations that had already deleted the schedule, the latest first. An
	// [UndoSchedule] then only makes that one the Operation, and sets Result.N to 1. Level 8.
	Earlier []RunID `msg:"eo,omitempty" json:",omitempty"`
}

// OwedTicks holds the paused and queued ticks that a [BulkDeletion] has dropped.
type OwedTicks struct {
	// These are the fields of the [Schedule] before the deletion. Waiting omits runs.
	Decided []Span           `msg:"s,omitempty"`
	Waiting []Wait           `msg:"w,omitempty"`
	Earlier []EarlierTrigger `msg:"e,omitempty"`

	Paused []Span `msg:"p,omitempty"` // the rows with [TickPaused] that the deletion wrote
}

// A PrunedSchedule holds the fields of a [Schedule] that its tombstone lacks, so that it
// can be restored; see [DeleteSchedule].
type PrunedSchedule struct {
	Spec   *Spec   `msg:"p"`
	Input  []byte  `msg:"n,omitempty"`
	Meta   []Pair  `msg:"m,omitempty"`
	Canary *Canary `msg:"c,omitempty"`
	Next   int64   `msg:"x,omitempty"`
}

// Jitter returns the pseudorandom delay, in ns, for the run scheduled at time tick.
// It depends only on that time, the maximum jitter, and the schedule's ID or
// Trigger.HashKey.
func (sc *Schedule) Jitter(tick int64) int64 {
	if sc.Trigger.Jitter <= 0 {
		return 0
	}
	h := xxhash.Sum64String(cmp.Or(sc.Trigger.HashKey, sc.ID))
	return int64((h ^ uint64(tick)*0x9e3779b97f4a7c15) * 0xd6e8feb86659fd93 >> 1 % uint64(sc.Trigger.Jitter))
}

// Decided records which ticks a schedule processed under its previous kind of
// trigger. Wall-clock and interval triggers use different clocks, so their ticks
// are tracked separately. The record is restored if the schedule switches back, so
// that no tick runs twice.
type Decided struct {
	Ledger uint64 `msg:"l"`           // ID of the tick history
	Spans  []Span `msg:"s,omitempty"` // see [Schedule].Decided
	Loose  []Tick `msg:"q,omitempty"` // see [Schedule].Loose
}

// Ledgers returns the IDs of the schedule's ledgers, which record its ticks. Wall-clock
// and interval triggers use separate ledgers. current is for the kind of trigger in use.
// other is for the other kind, or 0 if the schedule never used that kind.
func (sc *Schedule) Ledgers() (current, other uint64) {
	if sc.Other != nil {
		other = sc.Other.Ledger
	}
	return cmp.Or(sc.Ledger, sc.Number), other
}

func (sc *Schedule) ledgerID(c Clock) uint64 {
	current, other := sc.Ledgers()
	if c == sc.Trigger.TickClock() {
		return current
	}
	return other
}

// A Canary is a schedule version that runs for a share of the ticks until it is
// promoted or reverted.
type Canary struct {
	Version uint64 `msg:"v"`
	Spec    *Spec  `msg:"p"`
	Input   []byte `msg:"n,omitempty"`
	Meta    []Pair `msg:"m,omitempty"`

	Share   uint32 `msg:"s"`           // ticks per thousand
	Allowed uint32 `msg:"a,omitempty"` // tolerated failures; one more reverts it
	MaxTook int64  `msg:"t,omitempty"` // ns; slower runs count as failures; 0 = no limit
	Need    uint32 `msg:"d,omitempty"` // runs until automatic promotion; 0 = manual
	Author  string `msg:"u,omitempty"`
	Note    string `msg:"o,omitempty"`
	At      int64  `msg:"b,omitempty"` // creation time, ns wall

	Ended    uint32 `msg:"e,omitempty"` // finished runs
	Failures uint32 `msg:"f,omitempty"` // finished runs that count against it
	Retried  uint32 `msg:"r,omitempty"` // unsuccessful attempts since a run last finished; level 4
}

// A ScheduleVersion is an entry in a schedule's version history.
type ScheduleVersion struct {
	Number   uint64    `msg:"#"` // Schedule.Number
	Version  uint64    `msg:"v"`
	At       int64     `msg:"a"` // ns wall
	Author   string    `msg:"u,omitempty"`
	Note     string    `msg:"n,omitempty"`
	Trial    string    `msg:"t,omitempty"` // canary outcome
	Schedule *Schedule `msg:"s"`           // definition only

	// Follows is the deletion of the previous schedule with this ID, if this version
	// created the schedule again. Level 7.
	Follows *ScheduleDeletion `msg:"f,omitempty" json:",omitempty"`
}

// MaxVersions is the number of versions retained per schedule.
const MaxVersions = 50

// WaitKind is the reason that a schedule's run or tick is waiting to start. It also sets
// the priority: lower values start first, so [WaitManual] goes ahead of [WaitBackfill].
type WaitKind uint8

// The reasons a run or tick waits in its schedule. They are stored and never renumbered.
const (
	WaitManual   WaitKind = iota // a manual start blocked by a live run
	WaitRetried                  // a retried run blocked by a live run
	WaitQueued                   // a tick blocked by a live run
	WaitMissed                   // catch-up ticks
	WaitBackfill                 // backfilled ticks
)

// OfRun reports whether a [Wait] of kind k refers to an existing run, such as a manual
// start or a retry. The other kinds refer to ticks whose runs do not exist yet.
func (k WaitKind) OfRun() bool { return k <= WaitRetried }

// OfTrigger reports whether a queued start came from the schedule's trigger, not a caller.
func (k WaitKind) OfTrigger() bool { return k == WaitQueued || k == WaitMissed }

// A Wait is an item in a schedule's backlog of work that has not started. It is either
// one existing run, or a range of ticks whose runs have yet to be created.
type Wait struct {
	Kind WaitKind `msg:"k,omitempty"`
	From int64    `msg:"f,omitempty"` // first tick, ns on the trigger's clock; 0 for a run
	To   int64    `msg:"t,omitempty"` // last tick
	At   int64    `msg:"a,omitempty"` // earliest start, ns elapsed
	Pace int64    `msg:"p,omitempty"` // ns between starts
	Run  RunID    `msg:"i,omitzero"`  // set if Kind.OfRun

	// Since selects the ticks' trigger in Schedule.Earlier; 0 means the current one.
	Since uint64 `msg:"s,omitempty"`

	// Queued is how many of these catch-up ticks count against Schedule.QueueMax, because
	// they became due during the catch-up. Level 9.
	Queued uint32 `msg:"q,omitempty" json:",omitempty"`
}

// An EarlierTrigger is a trigger that a schedule used before it was edited. It is kept
// while ticks that the old trigger produced are still waiting to start.
type EarlierTrigger struct {
	Since   uint64  `msg:"s"` // the version that introduced it
	Trigger Trigger `msg:"t"`
}

// TriggerOf returns the trigger that produced the ticks of w, an item in the schedule's
// backlog. That is sc.Trigger, unless the trigger was replaced while the ticks waited.
func (sc *Schedule) TriggerOf(w *Wait) *Trigger {
	for i := range sc.Earlier {
		if sc.Earlier[i].Since == w.Since {
			return &sc.Earlier[i].Trigger
		}
	}
	return &sc.Trigger
}

func (sc *Schedule) usesCalendar(calendar string) bool {
	return sc.Trigger.Uses(calendar) ||
		slices.ContainsFunc(sc.Earlier, func(t EarlierTrigger) bool { return t.Trigger.Uses(calendar) })
}

// MaxMadeUp limits the concurrency of catch-up and backfill runs. A schedule that
// allows overlap starts no more of them while it has this many unfinished runs.
const MaxMadeUp = 64

// Room returns how many runs the schedule may start now from its backlog, sc.Waiting.
// The backlog stalls while sc.Live holds a run, or [MaxMadeUp] runs if overlap is
// allowed. A pause blocks ticks, but not existing runs such as manual starts or retries.
func (sc *Schedule) Room() int {
	switch {
	case len(sc.Waiting) == 0, sc.Paused && !sc.Waiting[0].Kind.OfRun():
		return 0
	case sc.Overlap == OverlapAllow:
		return max(MaxMadeUp-len(sc.Live), 0)
	case len(sc.Live) > 0:
		return 0
	}
	return 1
}

// Contended reports whether the schedule forbids overlapping runs and already has
// one that is unfinished or queued.
func (sc *Schedule) Contended() bool {
	return sc.Overlap != OverlapAllow && (len(sc.Live) > 0 || sc.queuedStarts() > 0)
}

// queuedStarts returns how many backlog items count against sc.QueueMax: manual starts
// and on-time ticks that are waiting for an earlier run to finish.
func (sc *Schedule) queuedStarts() (n int) {
	for i := range sc.Waiting {
		switch sc.Waiting[i].Kind {
		case WaitManual, WaitQueued:
			n++
		case WaitRetried:
		case WaitMissed:
			n += int(sc.Waiting[i].Queued)
		case WaitBackfill:
			return n
		}
	}
	return n
}

// WaitsFor reports whether run is in the schedule's backlog. If so, blocker is the
// schedule's oldest live run, or run itself if there is no live run left to wait for.
func (sc *Schedule) WaitsFor(run RunID) (blocker RunID, ok bool) {
	if !slices.ContainsFunc(sc.Waiting, func(w Wait) bool { return w.Run == run }) {
		return RunID{}, false
	}
	if len(sc.Live) > 0 {
		return sc.Live[0], true
	}
	return run, true
}

// A Span is an inclusive time range, in ns.
type Span struct {
	From int64 `msg:"f"`
	To   int64 `msg:"t"`
}

// IsZero reports whether s is the zero Span.
func (s Span) IsZero() bool { return s == Span{} }

// TickOutcome records whether a schedule ran at one of its scheduled times, or why not.
type TickOutcome uint8

// The tick outcomes. The zero value is no outcome.
const (
	_           TickOutcome = iota
	TickRan                 // a run was created
	TickSkipped             // the overlap policy rejected it
	TickMerged              // a pending run, a later tick or an earlier one of its period covers it
	TickMissed              // it was too late to run, or its schedule changed or ended first
	TickPaused              // the schedule was paused
	TickBlocked             // its run could not be created, for example because of a quota
)

var tickOutcomeNames = [...]string{"", "ran", "skipped", "merged", "missed", "paused", "blocked"}

// String returns the outcome's name.
func (o TickOutcome) String() string { return enumName(tickOutcomeNames[:], o) }

// A Tick records the outcome of one schedule tick, or of a range with the same outcome.
// From level 8, a row without an outcome replaces one that an [UndoSchedule] has withdrawn.
type Tick struct {
	Schedule uint64      `msg:"s"` // ID of the tick history, usually the schedule's Number; see [Schedule.Ledgers]
	Version  uint64      `msg:"v"`
	From     int64       `msg:"f"` // nominal time of the first tick, ns on the trigger's clock
	To       int64       `msg:"t"` // nominal time of the last; equal to From for a single tick
	Outcome  TickOutcome `msg:"o"`
	Reason   string      `msg:"r,omitempty"`
	Run      RunID       `msg:"i,omitzero"`  // the created or blocking run; for a merged tick, Reason describes this run
	Decided  int64       `msg:"d"`           // ns wall at which the outcome was recorded
	Index    uint64      `msg:"x"`           // log index at which it was recorded
	Backfill bool        `msg:"b,omitempty"` // a backfill row, stored alongside the original outcome
	Late     int64       `msg:"l,omitempty"` // ns from the scheduled time until the run was created
}

// LetGo reports whether t's ticks were dropped without a run: they were missed, or
// superseded by a later tick ([TickMerged] with a zero Run). Such ticks can still fire
// if the clock is set back.
func (t *Tick) LetGo() bool {
	return t.Outcome == TickMissed || t.Outcome == TickMerged && t.Run.IsZero()
}

// A Session is the registration of one node or worker process. It identifies the
// holder of leases, and caches command results so that retries are idempotent.
type Session struct {
	ID    uint64   `msg:"i"`
	Node  string   `msg:"n"`
	Tasks []string `msg:"t,omitempty"`  // tasks it has handlers for; immutable
	Slots uint32   `msg:"c,omitempty"`  // concurrency
	Packs bool     `msg:"pk,omitempty"` // has batch handlers, which execute many runs per slot
	App   string   `msg:"y,omitempty"`  // application name
	Gen   uint64   `msg:"g,omitempty"`  // application generation

	Labels    []Pair `msg:"lb,omitempty"` // see [OpenSession]; immutable, like Resources
	Resources []Use  `msg:"rs,omitempty"`

	Defaults []uint64 `msg:"td,omitempty"` // sorted IDs of its [TaskVersion] values; immutable; level 3

	Updated bool   `msg:"up,omitempty"` // a [SessionUpdate] has replaced Tasks; level 4
	Warning string `msg:"wn,omitempty"` // a problem that a remote worker reports; level 4

	Lost bool         `msg:"ls,omitempty"` // see [LoseSession]; level 5
	Exit *ProcessExit `msg:"ex,omitempty"` // how its process died, if known; level 5
	Site *SiteBinding `msg:"si,omitempty"` // nil unless the worker is a site; level 5

	Edition uint16 `msg:"ed,omitempty"` // the year of its process's edition; level 10

	// CountsCanceled makes its handlers count toward limits and overlap policies after a cancellation
	// or total timeout, until they are reported or exceed [StopTimeout]. It requires format level 10.
	CountsCanceled bool `msg:"cc,omitempty"`

	// ReloadFence is the cluster's last fencing token when the process last reloaded its commands. Level 10.
	ReloadFence uint64 `msg:"rf,omitempty" json:",omitempty"`

	Opened  int64  `msg:"o"`           // ns elapsed
	Seen    int64  `msg:"s"`           // ns elapsed of its last command
	Acked   uint64 `msg:"a"`           // results with a lower Seq were discarded
	Ended   bool   `msg:"e,omitempty"` // superseded, or its node was removed; its commands are rejected
	Stops   bool   `msg:"p,omitempty"` // its worker is stopping: it gets no more leases
	Results []Kept `msg:"r,omitempty"`

	Worker   bool   `msg:"w,omitempty"` // a remote worker, whose name is in Node
	Process  uint64 `msg:"k,omitempty"` // identifies the remote worker's process
	Patience int64  `msg:"z,omitempty"` // ns for which a remote worker's leases survive a disconnect
}

// Kept is a command's cached result, which is returned if the command is sent again.
type Kept struct {
	Seq    uint64 `msg:"q"`
	Result Result `msg:"r"`
}

// Segment is the unit of history that retention deletes. It holds finished runs
// whose IDs fall in one hour, or the schedule ticks of one day.
type Segment struct {
	Kind  SegmentKind `msg:"k"`
	Time  uint32      `msg:"t"` // hours (runs) or days (ticks) since the Unix epoch
	Part  uint32      `msg:"p"` // distinguishes the segments of one hour or day
	Rows  int64       `msg:"n"`
	Bytes int64       `msg:"b"`
	Last  int64       `msg:"l"` // ns elapsed at which its last row was added

	// Steps and StepBytes count the rows of steps, which may outlive the segment;
	// see [Keep].
	Steps     int64 `msg:"s,omitempty"`
	StepBytes int64 `msg:"v,omitempty"`

	Torn bool `msg:"x,omitempty"` // retention may have deleted steps of its workflows, so they cannot be retried

	// The following fields require format level 3.

	Opened  uint64         `msg:"o,omitempty"` // log index at which it was created
	Class   RetentionClass `msg:"c,omitempty"`
	Retain  int64          `msg:"r,omitempty"` // ns for which its runs are kept; 0 means the cluster's setting
	KeptFor uint64         `msg:"h,omitempty"` // if it holds only moved steps, a nonzero hash of their workflows
	KeptAt  int64          `msg:"a,omitempty"` // ns elapsed at which those steps were moved
	Pages   int64          `msg:"g,omitempty"` // how many of Rows, and of Steps, are stream pages

	Workflows *SegmentWorkflows `msg:"w,omitempty"` // immutable; may be nil

	// Revised is set if its runs were changed after they had finished. It is 1 + the hour of that
	// change on the elapsed clock. Level 10.
	Revised uint32 `msg:"e,omitempty" json:",omitempty"`
}

// Records returns the number of runs or ticks in the segment, which excludes stream pages.
func (s *Segment) Records() int64 { return s.Rows - s.Pages }

// RetentionClass specifies the outcomes of the runs in a [Segment].
type RetentionClass uint8

// The retention classes. A step is in ClassSucceeded whatever its outcome.
const (
	ClassMixed     RetentionClass = iota // ticks, and runs that finished before format level 3
	ClassSucceeded                       // successful runs
	ClassFailed                          // failed, canceled and expired runs
)

// SegmentWorkflows lists the workflows of a [Segment] whose steps are in other segments.
// Retention keeps those steps for as long as their workflows.
type SegmentWorkflows struct {
	IDs   []RunID `msg:"i"`
	Steps int64   `msg:"s"`           // total of their [Steps].Added, plus Pages
	Pages int64   `msg:"g,omitempty"` // total of their stream pages
	Sum   uint64  `msg:"h"`           // sum of the hashes of IDs
}

// SegmentKind specifies whether a history [Segment] holds runs or schedule ticks.
type SegmentKind uint8

// The kinds of history: finished runs and schedule ticks.
const (
	RunSegment SegmentKind = iota
	TickSegment
)

// SegmentKey identifies a [Segment] of the run or tick history.
type SegmentKey struct {
	Kind SegmentKind `msg:"k"`
	Time uint32      `msg:"t"`
	Part uint32      `msg:"p"`
}

// IsZero reports whether k is the zero key.
func (k SegmentKey) IsZero() bool { return k == SegmentKey{} }

func (k SegmentKey) compare(o SegmentKey) int {
	return cmp.Or(cmp.Compare(k.Kind, o.Kind), cmp.Compare(k.Time, o.Time), cmp.Compare(k.Part, o.Part))
}

// Key returns the kind, time and part number that together identify s.
func (s *Segment) Key() SegmentKey { return SegmentKey{s.Kind, s.Time, s.Part} }

// tickDay is one day in ns, the unit in which tick history is stored and deleted.
const tickDay = int64(86_400e9)

// SegmentRows is the maximum number of rows in a history [Segment]. A busy hour is
// split into several segments, so that retention can delete part of it.
const SegmentRows = 1 << 20
