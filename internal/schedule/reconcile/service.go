package reconcile

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/store"
)

// A Service manages schedules for a client: it is a [Manager], or a connection to one.
type Service interface {
	// Apply performs an action on at most [MaxEdits] schedules, and returns a result for
	// each. The edits are independent, except that those of one ID apply in order.
	Apply(ctx context.Context, action Action, edits []Edit) ([]EditResult, error)

	// Read returns the first selected schedules by ID, and whether others follow.
	Read(ctx context.Context, q Selection) (page []View, more bool, err error)
}

// MaxEdits is the size of the largest batch.
const MaxEdits = 1000

// An Action is a change to a schedule. Its text is part of the protocol.
type Action string

// The actions of a [Service].
const (
	Set    Action = "Set"
	Pause  Action = "Pause"
	Resume Action = "Resume"
	Run    Action = "Run"
	Delete Action = "Delete"
)

// An Edit holds the arguments of an [Action] for one schedule.
type Edit struct {
	ID string

	// For Set, the whole definition: from Go, or else as a JSON schedule file entry.
	Definition *ScheduleDefinition
	Fields     []byte

	// HandlerTenant is the tenant of the handler that calls Set, if any. It is ignored if the
	// definition names a tenant.
	HandlerTenant string

	Run     store.RunID // the ID of the run that Run starts
	Invalid error       // why the edit could not be built; it becomes the result
}

// An Outcome is the effect of [Set]. Its text is part of the API.
type Outcome string

// The outcomes of [Set].
const (
	Created   Outcome = "created"
	Updated   Outcome = "updated"
	Unchanged Outcome = "unchanged"
	Failed    Outcome = "failed"
)

// An EditResult has an error if its outcome is [Failed].
type EditResult struct {
	Outcome Outcome
	Err     error

	Moved          bool // [Set] gave an existing schedule another tenant
	PreviousTenant string

	Warnings []Warning // of a successful [Set]
}

// noteMove records in the result of a successful [Set] that it changed the schedule's tenant.
// It also logs that, since the cause is often two tenants that use the same ID. old may be nil.
func (r *Reconciler) noteMove(result *EditResult, old *store.Schedule, d *ScheduleDefinition) {
	if old == nil {
		return
	}
	from, to := r.Resolved(old).Spec.Tenant, r.Resolved(&d.Schedule).Spec.Tenant
	if from == to {
		return
	}
	result.Moved, result.PreviousTenant = true, from

	const keyFrom, keyTo = "previous_tenant", "tenant"
	r.log.Warn("schedule moved to another tenant", keyScheduleID, old.ID, keyFrom, from, keyTo, to)
}

// Cause returns the invalid field, if there is one, and r.Err without a position in
// [Edit].Fields, which the application did not write. Every mistake in a cron expression
// or zone matches [store.ErrInvalid], whose own text is omitted so that a form can show it.
func (r EditResult) Cause() (field string, err error) {
	if r.Err == nil {
		return "", nil
	}
	out := rewordedError{r.Err, r.Err.Error()}
	if located, ok := errors.AsType[*schedfile.Error](r.Err); ok {
		field, out.text = located.Field, located.Err.Error()
	}
	if errors.Is(r.Err, cron.ErrSyntax) || errors.Is(r.Err, cron.ErrUnknownZone) {
		out.cause = errors.Join(r.Err, store.ErrInvalid)
	}
	if errors.Is(out, store.ErrInvalid) {
		sentinel := store.ErrInvalid.Error()
		out.text = strings.TrimSuffix(strings.TrimPrefix(out.text, sentinel+": "), ": "+sentinel)
	} else if out.text == r.Err.Error() {
		return field, r.Err // a wrapped gRPC status would repeat its code in its message
	}
	return field, out
}

type rewordedError struct {
	cause error
	text  string
}

func (e rewordedError) Error() string { return e.text }
func (e rewordedError) Unwrap() error { return e.cause }

// A Selection names one schedule, which must exist, or else filters all.
type Selection struct {
	ID string

	Query   store.ScheduleQuery
	Failing bool
	Limit   int // 0 means no limit
}

// A View is a schedule with the facts that only a node can derive.
type View struct {
	Record     *store.Schedule // see [Reconciler.Resolved]
	Next       int64           // see [NextTick]
	Definition json.RawMessage // see [Fields]
	Inherited  map[string]any  // see [Options]
}

// NextTick returns the wall time of a schedule's next tick, given the time on both clocks.
// It returns 0 if there is none or the schedule is paused.
func NextTick(sc *store.Schedule, wall, elapsed int64) int64 {
	if sc.Paused || sc.Next == 0 {
		return 0
	}
	return sc.Next + wall - selectClock(sc.Trigger.TickClock(), wall, elapsed)
}
