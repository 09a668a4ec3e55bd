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

	// Remote means that From is the address of an application, not of an operator. Level 7.
	Remote bool `msg:"r,omitempty" json:",omitempty"`
}

// encodedAuditAuthor carries the generated codec for [Author]. Generating the codec on
// Author itself would change its public methods from value to pointer receivers.
type encodedAuditAuthor struct {
	Name      string `msg:"n"`
	Note      string `msg:"t,omitempty"`
	From      string `msg:"f,omitempty"`
	Operation uint64 `msg:"op,omitempty"`
	Filter    string `msg:"fi,omitempty"`
	Remote    bool   `msg:"r,omitempty"`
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
	case len(a.Note) > maxNoteBytes:
		return fmt.Errorf("note of %d bytes is longer than %d: %w", len(a.Note), maxNoteBytes, ErrInvalid)
	case !utf8.ValidString(a.Name) || strings.ContainsFunc(a.Name, unicode.IsControl):
		return fmt.Errorf("author %q has a control character: %w", a.Name, ErrInvalid)
	}
	return nil
}

// maxNoteBytes limits [Author].Note, which is stored with every schedule version.
const maxNoteBytes = 1 << 10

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
	ValueOmitted bool   `msg:"vo,omitempty"` // the value exceeded 2 KiB, or its run was deleted
	Task         string `msg:"k,omitempty"`
	Queue        string `msg:"q,omitempty"`
	Tenant       string `msg:"n,omitempty"`
	Schedule     string `msg:"s,omitempty"`

	// Operation identifies a bulk change of schedules for [UndoSchedule]. Level 7.
	Operation RunID `msg:"p,omitzero" json:",omitzero"`
}

const (
	// MaxChanges is how many rows the audit log retains. It retains as many again for
	// denials, and for the application's own calls on single runs. There is no age
	// limit, because a briefly wrong clock would delete rows.
	MaxChanges = 20_000

	// auditMergeWindow is the longest gap between actions that share a row.
	auditMergeWindow = int64(time.Minute)
)

// canMergeInto reports whether audit entry n repeats a recent entry's author and action,
// so that the two can share one record. It does not compare their Target fields.
func (n *Change) canMergeInto(before *Change) bool {
	since := n.At - max(before.At, before.Until)
	return n.Author == before.Author && n.Action == before.Action && n.Refused == before.Refused &&
		(n.Refused || n.Detail == "") && 0 <= since && since < auditMergeWindow
}

// decodeChange decodes a row of the audit log. The backend has verified its checksum.
func (r *Record) decodeChange() (c Change) {
	if _, err := c.UnmarshalMsg(r.Data); err != nil {
		return Change{Action: "unreadable"}
	}
	return c
}

func (c *Command) authorName() string {
	if c.By == nil {
		return ""
	}
	return c.By.Name
}

func (c *Command) auditEntry() Change {
	n := Change{Count: 1, Operation: c.Operation}
	set := func(action, target, detail string) { n.Action, n.Target, n.Detail = action, target, detail }
	pauseAction := func(p bool, subject string) string {
		if p {
			return "pause " + subject
		}
		return "resume " + subject
	}

	switch c.Kind {
	case KindEnqueue:
		set("enqueue", c.Enqueue.Runs[0].ID.String(), "")
		n.Count = uint32(len(c.Enqueue.Runs))
	case KindCancel:
		set("cancel", c.Run.ID.String(), "")
	case KindRetryNow:
		set("retry", c.Run.ID.String(), "")
	case KindResolve:
		set("resolve", c.Resolve.Run.ID.String(), "") // without the result, so that deleting the run erases it
	case KindReschedule:
		set("reschedule", c.Reschedule.ID.String(), c.Reschedule.describe())
	case KindChangeRun:
		set("change run", c.ChangeRun.Run.ID.String(), c.ChangeRun.Detail)
	case KindPauseRun, KindResumeRun:
		set(pauseAction(c.Kind == KindPauseRun, "run"), c.Run.ID.String(), "")
	case KindSignal:
		set("signal", c.Signal.Run.String(), c.Signal.Signal.Name)
		if c.Signal.Signal.Request != 0 {
			n.Action = auditUpdate
		}
	case KindRunNow:
		set("run schedule", c.RunNow.Schedule, "run "+c.RunNow.Run.String())
	case KindPutSchedule:
		set("set schedule", c.Schedule.Schedule.ID, "")
	case KindPauseSchedule:
		set(pauseAction(c.Pause.Paused, "schedule"), c.Pause.ID, "")
	case KindDeleteSchedule:
		set("delete schedule", c.Delete.ID, "")
	case KindUndoSchedule:
		set("undo schedule change", c.Undo.ID, "operation "+c.Undo.Operation.String())
	case KindBackfill:
		set("backfill schedule", c.Backfill.Schedule, "")
	case KindCanary:
		if set("revert schedule", c.Canary.Schedule, ""); c.Canary.Promote {
			n.Action = "promote schedule"
		}
	case KindPutQueue:
		if set("set queue", c.Queue.Name, ""); c.QueuePart == QueuePause {
			set(pauseAction(c.Queue.Paused, "queue"), c.Queue.Name, "")
		}
		if tenant, ok := c.Queue.OfTenant(); ok {
			n.Action, n.Target = strings.Replace(n.Action, "queue", "tenant", 1), tenant
		}
	case KindPutCalendar:
		if set("set calendar", c.Calendar.Calendar.Name, ""); c.Calendar.Delete {
			n.Action = "delete calendar"
		}
	case KindDeleteRuns:
		set("delete run", c.DeleteRuns.Runs[0].ID.String(), "")
		n.Count = c.DeleteRuns.topLevel()
	case KindPurge:
		set("purge", "", "")
	case KindSetCluster:
		set("remove node", strings.Join(c.Cluster.Remove, ", "), "")
	case KindSettleVarying:
		set("follow task", c.Varying.Task, strings.ReplaceAll(strings.Join(c.Varying.Ended, ", "), "=", "."))
	case KindRemoveSite:
		set("remove site", c.RemoveSite, "")
	case KindRefused:
		n = *c.Refused
		n.Refused, n.Count = true, max(n.Count, 1)
	default:
		set(fmt.Sprintf("command %d", c.Kind), "", "")
	}
	return n
}

// describeChanges describes a configuration change, such as "limit: 4 → 20; rate: none
// → 90/1m0s".
func (q *Queue) describeChanges(updated *Queue) string {
	var parts []string
	compare := func(subject, before, after string) {
		if before != after {
			parts = append(parts, subject+": "+before+" → "+after)
		}
	}

	compare("like", cmp.Or(q.Like, "none"), cmp.Or(updated.Like, "none"))
	compare("weight", formatLimit(q.Weight), formatLimit(updated.Weight))
	compare("limit", formatLimit(q.Limit), formatLimit(updated.Limit))
	compare("key limit", formatLimit(q.KeyLimit), formatLimit(updated.KeyLimit))
	compare("rate", q.Rate.describe(), updated.Rate.describe())
	compare("key rate", q.KeyRate.describe(), updated.KeyRate.describe())
	compare("max waiting", formatLimit(q.MaxWaiting), formatLimit(updated.MaxWaiting))
	compare("max schedules", formatLimit(q.MaxSchedules), formatLimit(updated.MaxSchedules))
	compare("max uses", describeQuota(q.MaxUses), describeQuota(updated.MaxUses))
	compare("max uses per run", describeQuota(q.MaxUsesPerRun), describeQuota(updated.MaxUsesPerRun))
	compare("calls", q.Calls.describe(), updated.Calls.describe())
	compare("breaker", q.Breaker.describe(), updated.Breaker.describe())
	compare("key breaker", q.KeyBreaker.describe(), updated.KeyBreaker.describe())
	compare("strict rate", strconv.FormatBool(q.StrictRate), strconv.FormatBool(updated.StrictRate))
	compare("ordered", strconv.FormatBool(q.Ordered), strconv.FormatBool(updated.Ordered))
	compare("max active", formatLimit(q.MaxActive), formatLimit(updated.MaxActive))
	compare("key max active", formatLimit(q.KeyMaxActive), formatLimit(updated.KeyMaxActive))
	compare("routing", cmp.Or(q.Routing, "least_loaded"), cmp.Or(updated.Routing, "least_loaded"))
	return strings.Join(parts, "; ")
}

func formatLimit(n uint32) string {
	switch n {
	case 0:
		return "none"
	case Unlimited:
		return "unlimited"
	}
	return strconv.FormatUint(uint64(n), 10)
}

func (r Rate) describe() string { // such as "90/1m0s"
	switch {
	case r.N == 0:
		return "none"
	case r.Burst > 1:
		return fmt.Sprintf("%d/%v, burst %d", r.N, time.Duration(r.Per), r.Burst)
	}
	return fmt.Sprintf("%d/%v", r.N, time.Duration(r.Per))
}

func (b Breaker) describe() string {
	switch {
	case b.Min == 0:
		return "none"
	case b.OnRetryAfter:
		return "on_retry_after"
	case b.MaxPause != 0:
		return fmt.Sprintf("%g/%d/%v, max_pause %v", b.Share, b.Min, time.Duration(b.Within), time.Duration(b.MaxPause))
	}
	return fmt.Sprintf("%g/%d/%v", b.Share, b.Min, time.Duration(b.Within))
}
