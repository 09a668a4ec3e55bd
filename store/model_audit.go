package store

//msgp:ignore Author

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// An Author identifies who issued a command, and why. A command with an author that
// changes something adds a [Change] to the audit log, atomically.
type Author struct {
	Name string `msg:"n"`
	Note string `msg:"t,omitempty"`
	From string `msg:"f,omitempty"` // client address

	// The following fields require format level 2.

	Operation uint64 `msg:"op,omitempty"` // random ID shared by the commands of a bulk operation
	Filter    string `msg:"fi,omitempty"` // how that operation selected its runs
}

// encodedAuditAuthor carries the generated codec for [Author]. Generating it on Author
// would turn its released value-receiver methods into pointer-receiver ones.
type encodedAuditAuthor struct {
	Name      string `msg:"n"`
	Note      string `msg:"t,omitempty"`
	From      string `msg:"f,omitempty"`
	Operation uint64 `msg:"op,omitempty"`
	Filter    string `msg:"fi,omitempty"`
}

// MarshalMsg implements msgp.Marshaler.
func (a Author) MarshalMsg(b []byte) ([]byte, error) { return (*encodedAuditAuthor)(&a).MarshalMsg(b) }

// UnmarshalMsg implements msgp.Unmarshaler.
func (a *Author) UnmarshalMsg(b []byte) ([]byte, error) {
	return (*encodedAuditAuthor)(a).UnmarshalMsg(b)
}

// Msgsize implements msgp.Sizer.
func (a Author) Msgsize() int { return (*encodedAuditAuthor)(&a).Msgsize() }

// Check validates the author's name and note. A nil Author is valid.
func (a *Author) Check() error {
	switch {
	case a == nil:
		return nil
	case len(a.Name) > 255:
		return fmt.Errorf("author of %d bytes is longer than 255: %w", len(a.Name), ErrInvalid)
	case len(a.Note) > maxNote:
		return fmt.Errorf("note of %d bytes is longer than %d: %w", len(a.Note), maxNote, ErrInvalid)
	case !utf8.ValidString(a.Name) || strings.ContainsFunc(a.Name, unicode.IsControl):
		return fmt.Errorf("author %q has a control character: %w", a.Name, ErrInvalid)
	}
	return nil
}

// maxNote limits a note, in bytes. Every schedule version stores one.
const maxNote = 1 << 10

// A Change is an audit log entry. It records who performed, or was denied, an action.
type Change struct {
	Author  Author `msg:"a"`
	Action  string `msg:"o"` // such as "cancel" or "pause schedule"
	Target  string `msg:"t"` // ID or name of the first affected object
	Detail  string `msg:"d,omitempty"`
	Refused bool   `msg:"r,omitempty"` // the action was denied

	Count uint32 `msg:"c"`           // affected objects, or denials
	At    int64  `msg:"w"`           // ns wall, first occurrence
	Until int64  `msg:"u,omitempty"` // ns wall, last occurrence; 0 if there is only one
	Index uint64 `msg:"i"`           // log index of the last occurrence

	// From format level 2, a signal has its value and the attributes of its
	// recipient, which decide who may read the value after the run is gone.

	Value        string `msg:"v,omitempty"`
	ValueOmitted bool   `msg:"vo,omitempty"` // the value exceeded 2 KiB
	Task         string `msg:"k,omitempty"`
	Queue        string `msg:"q,omitempty"`
	Tenant       string `msg:"n,omitempty"`
	Schedule     string `msg:"s,omitempty"`
}

const (
	// MaxChanges is how many rows the audit log retains. It retains as many again for
	// denials, and for the application's own calls on single runs. There is no age
	// limit, because a briefly wrong clock would delete rows.
	MaxChanges = 20_000

	// auditMergeWindow is the longest gap between actions that share a row.
	auditMergeWindow = int64(time.Minute)
)

// continues reports whether the audit entry n can be merged into an earlier one.
// They must have the same author and action and be close in time. Unless it is a
// denial, n must have no Detail. Their targets may differ.
func (n *Change) continues(before *Change) bool {
	since := n.At - max(before.At, before.Until)
	return n.Author == before.Author && n.Action == before.Action && n.Refused == before.Refused &&
		(n.Refused || n.Detail == "") && 0 <= since && since < auditMergeWindow
}

// change decodes a row of the audit log. The backend has verified its checksum.
func (r *Record) change() (c Change) {
	if _, err := c.UnmarshalMsg(r.Data); err != nil {
		return Change{Action: "unreadable"}
	}
	return c
}

func (c *Command) change() Change {
	n := Change{Count: 1}
	one := func(action, target, detail string) { n.Action, n.Target, n.Detail = action, target, detail }
	paused := func(p bool, what string) string {
		if p {
			return "pause " + what
		}
		return "resume " + what
	}

	switch c.Kind {
	case KindEnqueue:
		one("enqueue", c.Enqueue.Runs[0].ID.String(), "")
		n.Count = uint32(len(c.Enqueue.Runs))
	case KindCancel:
		one("cancel", c.Run.ID.String(), "")
	case KindRetryNow:
		one("retry", c.Run.ID.String(), "")
	case KindReschedule:
		one("reschedule", c.Reschedule.ID.String(), c.Reschedule.describe())
	case KindPauseRun, KindResumeRun:
		one(paused(c.Kind == KindPauseRun, "run"), c.Run.ID.String(), "")
	case KindSignal:
		one("signal", c.Signal.Run.String(), c.Signal.Signal.Name)
	case KindRunNow:
		one("run schedule", c.RunNow.Schedule, "run "+c.RunNow.Run.String())
	case KindPutSchedule:
		one("set schedule", c.Schedule.Schedule.ID, "")
	case KindPauseSchedule:
		one(paused(c.Pause.Paused, "schedule"), c.Pause.ID, "")
	case KindDeleteSchedule:
		one("delete schedule", c.Delete.ID, "")
	case KindBackfill:
		one("backfill schedule", c.Backfill.Schedule, "")
	case KindCanary:
		if one("revert schedule", c.Canary.Schedule, ""); c.Canary.Promote {
			n.Action = "promote schedule"
		}
	case KindPutQueue:
		if one("set queue", c.Queue.Name, ""); c.QueuePart == QueuePause {
			one(paused(c.Queue.Paused, "queue"), c.Queue.Name, "")
		}
		if tenant, is := c.Queue.OfTenant(); is {
			n.Action, n.Target = strings.Replace(n.Action, "queue", "tenant", 1), tenant
		}
	case KindPutCalendar:
		if one("set calendar", c.Calendar.Calendar.Name, ""); c.Calendar.Delete {
			n.Action = "delete calendar"
		}
	case KindSetCluster:
		one("remove node", strings.Join(c.Cluster.Remove, ", "), "")
	case KindRefused:
		n = *c.Refused
		n.Refused, n.Count = true, max(n.Count, 1)
	default:
		one(fmt.Sprintf("command %d", c.Kind), "", "")
	}
	return n
}

// difference describes a configuration change, such as "limit: 4 → 20; rate: none
// → 90/1m0s".
func (q *Queue) difference(is *Queue) string {
	var parts []string
	differs := func(what, before, after string) {
		if before != after {
			parts = append(parts, what+": "+before+" → "+after)
		}
	}

	differs("like", cmp.Or(q.Like, "none"), cmp.Or(is.Like, "none"))
	differs("weight", limitText(q.Weight), limitText(is.Weight))
	differs("limit", limitText(q.Limit), limitText(is.Limit))
	differs("key limit", limitText(q.KeyLimit), limitText(is.KeyLimit))
	differs("rate", q.Rate.text(), is.Rate.text())
	differs("key rate", q.KeyRate.text(), is.KeyRate.text())
	differs("max waiting", limitText(q.MaxWaiting), limitText(is.MaxWaiting))
	differs("max schedules", limitText(q.MaxSchedules), limitText(is.MaxSchedules))
	differs("calls", q.Calls.text(), is.Calls.text())
	differs("breaker", q.Breaker.text(), is.Breaker.text())
	differs("key breaker", q.KeyBreaker.text(), is.KeyBreaker.text())
	differs("strict rate", strconv.FormatBool(q.StrictRate), strconv.FormatBool(is.StrictRate))
	differs("ordered", strconv.FormatBool(q.Ordered), strconv.FormatBool(is.Ordered))
	differs("max active", limitText(q.MaxActive), limitText(is.MaxActive))
	differs("key max active", limitText(q.KeyMaxActive), limitText(is.KeyMaxActive))
	differs("routing", cmp.Or(q.Routing, "least_loaded"), cmp.Or(is.Routing, "least_loaded"))
	return strings.Join(parts, "; ")
}

func limitText(n uint32) string {
	switch n {
	case 0:
		return "none"
	case Unlimited:
		return "unlimited"
	}
	return strconv.FormatUint(uint64(n), 10)
}

func (r Rate) text() string { // such as "90/1m0s"
	switch {
	case r.N == 0:
		return "none"
	case r.Burst > 1:
		return fmt.Sprintf("%d/%v, burst %d", r.N, time.Duration(r.Per), r.Burst)
	}
	return fmt.Sprintf("%d/%v", r.N, time.Duration(r.Per))
}

func (b Breaker) text() string {
	if b.Min == 0 {
		return "none"
	}
	return fmt.Sprintf("%g/%d/%v", b.Share, b.Min, time.Duration(b.Within))
}
